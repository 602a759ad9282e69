import { existsSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";

/** Where to create a directory whose syncs are not what is tested: in memory, if possible. */
export function memoryParent(): string {
  // A mutant may write without end, and its files stay behind when it is stopped.
  const runsMutants = process.env["STRYKER_MUTATOR_WORKER"] !== undefined;
  if (runsMutants || !existsSync("/dev/shm")) return tmpdir();

  // A container has 64 MiB by default, which tests that run side by side would fill.
  const { bavail, bsize } = statfsSync("/dev/shm");
  return bavail * bsize >= 2 ** 30 ? "/dev/shm" : tmpdir();
}
