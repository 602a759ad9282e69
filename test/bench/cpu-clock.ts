import { readdirSync, readFileSync } from "node:fs";

/**
 * Returns a function that reads the CPU seconds of the processes (Linux). It adds up their threads,
 * because a process's own total has steps of 10 ms, which is too coarse for an idle one.
 */
export function cpuClockOf(processIds: readonly number[]): () => number {
  const threadsNs = new Map<string, number>();
  return () => {
    for (const tasks of processIds.map((id) => `/proc/${id}/task`))
      for (const id of readdirSync(tasks)) {
        try {
          threadsNs.set(id, Number.parseInt(readFileSync(`${tasks}/${id}/schedstat`, "utf8"), 10));
        } catch {
          // The thread has just exited, and keeps its last reading.
        }
      }
    return [...threadsNs.values()].reduce((sum, ns) => sum + ns, 0) / 1e9;
  };
}
