import { existsSync, mkdtempSync, rmSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** A new directory, removed when the calling test has finished. */
export function temporaryDirectory(): string {
  return folderIn(tmpdir());
}

/**
 * As `temporaryDirectory`, in memory where there is such a file system: for writes whose syncs
 * are not what is tested.
 */
export function memoryDirectory(): string {
  // A mutant may write without end, and its files stay behind when it is stopped.
  const runsMutants = process.env["STRYKER_MUTATOR_WORKER"] !== undefined;
  return folderIn(!runsMutants && hasSpace("/dev/shm") ? "/dev/shm" : tmpdir());
}

/** A container's /dev/shm has 64 MiB by default, which tests that run side by side would fill. */
function hasSpace(path: string): boolean {
  if (!existsSync(path)) return false;
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize >= 512 * 1024 * 1024;
}

function folderIn(parent: string): string {
  const folder = mkdtempSync(join(parent, "keyhold-storage-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
