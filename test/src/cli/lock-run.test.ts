import { expect, test, vi } from "vitest";
import { runHeld } from "../../../src/cli/programs/lock-run.ts";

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
  };
  const running = runHeld(hold, ["sleep", "30"], { variables: {}, graceMs: 10, onStart() {} });
  remainingMs = 60_000;
  // Blocks this thread, as SIGSTOP would, before the watchdog has heard of the renewal.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
  expect(await running).toBe("lockLost");
});
