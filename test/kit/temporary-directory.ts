import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { memoryParent } from "./memory-parent.ts";

/** A new directory, removed when the calling test has finished. */
export function temporaryDirectory(): string {
  return folderIn(tmpdir());
}

/**
 * As `temporaryDirectory`, in memory where there is such a file system: for writes whose syncs
 * are not what is tested.
 */
export function memoryDirectory(): string {
  return folderIn(memoryParent());
}

function folderIn(parent: string): string {
  const folder = mkdtempSync(join(parent, "keyhold-storage-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
