/**
 * Finds and signals the processes of a job.
 */
import { hasVariable, listProcesses, type ProcessRow } from "./processes.ts";

/** The processes of one job. */
export type Members = {
  /** Whether any of them is still running. */
  isAlive(): boolean;
  /** With `reachedOurGroup`, skips the processes that got the signal together with the CLI. */
  signal(name: NodeJS.Signals, reachedOurGroup?: boolean): void;
};

/** A job that has a process group of its own. */
export function ownGroup(group: number): Members {
  return {
    isAlive() {
      if (!kill(-group, 0)) return false;
      // kill(2) also finds zombies. If no member is visible at all, /proc hides it from us, and it may be running.
      const rows = listProcesses().filter((row) => row.group === group);
      return rows.length === 0 || rows.some((row) => !row.isZombie);
    },
    signal: (name) => void kill(-group, name),
  };
}

/**
 * A job that shares the CLI's process group, which may also contain the calling script and the rest of a pipeline. Its members are the
 * program, the program's descendants in that group, and orphans there that inherited the environment variable `marker`.
 */
export function sharedGroup(leader: number, marker: string): Members {
  let known = new Set([leader]);
  let ourGroup: number | undefined;
  const find = (): readonly ProcessRow[] => {
    const table = listProcesses().filter((row) => !row.isZombie);
    ourGroup = table.find((row) => row.pid === process.pid)?.group;
    if (ourGroup === undefined) return kill(leader, 0) ? [{ pid: leader, parent: process.pid, group: 0, isZombie: false }] : [];
    // An interactive shell moves to a group of its own.
    const near = table.filter((row) => row.group === ourGroup || row.group === leader);
    const found = new Set(near.filter((row) => known.has(row.pid) || hasVariable(row.pid, marker)));
    // A Set's iterator also visits what is added meanwhile.
    for (const { pid } of found) for (const row of near) if (row.parent === pid) found.add(row);
    known = new Set([...found].map((row) => row.pid));
    return [...found];
  };
  return {
    isAlive: () => find().length > 0,
    signal(name, reachedOurGroup = false) {
      for (const { pid, group } of find()) if (!reachedOurGroup || group !== ourGroup) kill(pid, name);
    },
  };
}

/** Returns whether the target exists. */
function kill(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal);
  } catch (error) {
    return error instanceof Error && "code" in error && error.code === "EPERM";
  }
}
