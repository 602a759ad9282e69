import { expect, test } from "vitest";
import { runHeld } from "../../../../src/tools/cli/programs/lock-run.ts";
import { block } from "../../../kit/block.ts";

test("a job that passed its deadline while the CLI was suspended has lost the lock, despite a renewal", async () => {
  let remainingMs = 100;
  const hold = {
    name: "paused",
    fence: 1,
    leaseId: "l1",
    storeId: "s1",
    onReleaseAsked: () => () => undefined,
    remainingMs: () => remainingMs,
    whyNotRenewed: () => "the process was paused",
  };
  const running = runHeld(hold, ["sleep", "30"], {
    connection: { endpoints: [] },
    variables: {},
    graceMs: 10,
    onStart() {},
  });
  remainingMs = 60_000;
  // The watchdog has not heard of the renewal yet.
  block(400);
  await expect(running).rejects.toMatchObject({
    exitCode: 75,
    message: "the lock paused was lost, so the program was stopped: the process was paused",
  });
});
