import { expect, test, vi } from "vitest";
import { runHeld } from "../../../../src/tools/cli/programs/lock-run.ts";
import { block } from "../../../kit/block.ts";

test("a job that passed its deadline while the CLI was suspended has lost the lock, despite a renewal", async () => {
  using _quiet = vi.spyOn(console, "error").mockReturnValue();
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
  expect(await running).toBe("lockLost");
});
