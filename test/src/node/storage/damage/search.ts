import { execFile } from "node:child_process";
import { join } from "node:path";
import { oneScript } from "../../../../kit/one-script.ts";

export type Trial = { number: number; kind: string; what: string; outcome: string; why?: string };

/**
 * Runs `cases` trials of damage to the file of a stopped or a running node, in child processes. A
 * running node exits when it finds damage, or crashes inside LMDB. A new process then starts on its
 * directory, and must not crash.
 */
export async function searchDamage(options: {
  parent: string;
  seed: number;
  when: "stopped" | "running";
  cases: number;
}): Promise<Trial[]> {
  const script = oneScript(join(import.meta.dirname, "trials-process.ts"));
  const trials: Trial[] = [];
  // LMDB can corrupt its process's heap when it reads a damaged page, which would hit a later trial.
  const perProcess = options.when === "running" ? 1 : 240;
  let [hasExited, hasCrashed] = [false, false];
  while (trials.length < options.cases) {
    const from = trials.length;
    const order = {
      ...options,
      from,
      below: Math.min(options.cases, from + perProcess),
      hasExited,
      hasCrashed,
    };
    const { error, output } = await new Promise((resolve) =>
      execFile(
        process.execPath,
        [script, JSON.stringify(order)],
        { timeout: 300_000 },
        (error, output) => resolve({ error, output }),
      ),
    );
    const lines = output
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line));
    trials.push(...lines.filter(({ outcome }) => outcome !== undefined));
    const wasRestart = hasExited && trials.length === from;
    hasExited = false;
    if (error === null) continue;

    const last = lines.at(-1);
    // The trial is complete, and such a heap has crashed the process at its exit.
    if (options.when === "running" && !order.hasExited && last?.outcome !== undefined) continue;
    if (last === undefined || last.outcome !== undefined) throw error;
    hasCrashed = error.signal !== null && !error.killed;
    hasExited = options.when === "running" && !wasRestart && (hasCrashed || error.code === 70);
    if (!hasExited)
      trials.push({
        ...last,
        outcome: "failed",
        why: `it exited with ${error.signal ?? error.code}`,
      });
  }
  return trials;
}
