/** Moves a benchmark to another Node.js, which its nodes and its load then inherit. */
import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { InvalidArgumentError } from "commander";
import { nodeOfVersion } from "../programs.ts";

/** Resolves a path, or a major version, which is installed if need be. */
export function findNode(text: string): string {
  const path = /^\d+$/.test(text) ? nodeOfVersion(text) : text;
  if (!existsSync(path)) throw new InvalidArgumentError(`${path} does not exist.`);
  return realpathSync(path);
}

/** Unless this process runs on `node`, repeats its command there, and exits when that does. */
export function switchToNode(node: string | undefined): void {
  if (node === undefined || node === realpathSync(process.execPath)) return;
  const { status, error } = spawnSync(node, process.argv.slice(1), { stdio: "inherit" });
  if (error !== undefined) throw error;
  process.exit(status ?? 1);
}
