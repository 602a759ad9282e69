/**
 * Finds and signals the processes of a program. A program can span several process groups:
 * timeout(1) and shells with job control create their own.
 */
import { hasVariable, listProcesses, type ProcessRow } from "./process-table.ts";

/** The processes of one program. */
export type Members = {
  /** Whether any of them is still running. */
  isAlive(): boolean;
  /** With `reachedOurGroup`, skips the processes that got the signal together with the CLI. */
  signal(name: NodeJS.Signals, reachedOurGroup?: boolean): void;
};

/**
 * A program that has a session of its own. `leader` is also the id of that session and of its first
 * process group.
 */
export function ownSession(leader: number): Members {
  const find = () => listProcesses().filter((row) => row.session === leader);
  return {
    isAlive() {
      const rows = find();
      // kill(2) also finds zombies. If it finds a group with no visible member, /proc hides one
      // from us, and it may be running.
      return (
        rows.some((row) => !row.isZombie) ||
        (!rows.some((row) => row.group === leader) && kill(-leader, 0))
      );
    },
    signal(name) {
      for (const group of new Set([leader, ...find().map((row) => row.group)])) kill(-group, name);
    },
  };
}

/**
 * A program that shares the CLI's process group, which may also contain the calling script and the
 * rest of a pipeline. Its members are the program, the program's descendants in the CLI's session,
 * and orphans there that inherited the variable `marker`.
 */
export function sharedGroup(leader: number, marker: string): Members {
  let known = new Set([leader]);
  let ourGroup: number | undefined;
  const find = (): readonly Pick<ProcessRow, "pid" | "group">[] => {
    const table = listProcesses().filter((row) => !row.isZombie);
    const self = table.find((row) => row.pid === process.pid);
    ourGroup = self?.group;
    if (self === undefined) return kill(leader, 0) ? [{ pid: leader, group: 0 }] : [];
    // Where sessions are not visible, at least follow a program that has moved to a group of its
    // own.
    const near = table.filter((row) => row.session === self.session || row.group === leader);
    const found = new Set(near.filter((row) => known.has(row.pid) || hasVariable(row.pid, marker)));
    // A Set's iterator also visits what is added meanwhile.
    for (const { pid } of found) for (const row of near) if (row.parent === pid) found.add(row);
    known = new Set([...found].map((row) => row.pid));
    return [...found];
  };
  return {
    isAlive: () => find().length > 0,
    signal(name, reachedOurGroup = false) {
      for (const { pid, group } of find())
        if (!reachedOurGroup || group !== ourGroup) kill(pid, name);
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
