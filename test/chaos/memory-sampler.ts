import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { projectRoot } from "../kit/project-root.ts";

export type MemorySampler = {
  readonly nodeArguments: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
};

/**
 * Compiles the sampler's addon into `directory`, and returns what a node needs to preload
 * `memory-process.ts`. The default interval is shorter than any burst of large writes.
 */
export function buildMemorySampler(
  directory: string,
  { script = join(import.meta.dirname, "memory-process.js"), intervalMs = 3_000 } = {},
): MemorySampler {
  const addon = join(directory, "malloc-statistics.node");
  const source = join(projectRoot(), "test/chaos/malloc-statistics.c");
  execFileSync("cc", ["-shared", "-fPIC", "-o", addon, source]);
  return {
    nodeArguments: ["--expose-gc", "--import", script],
    environment: { MEMORY_SAMPLER: JSON.stringify({ addon, intervalMs }) },
  };
}
