// Reads the operating system's process table: from /proc on Linux, and from `ps` elsewhere.
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

/** One row of the process table. */
export type ProcessRow = {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** Without /proc this is the group, because the `ps` of macOS does not show session ids. */
  readonly session: number;
  /** It has exited, but its parent has not reaped it. A container's PID 1 may never do so. */
  readonly isZombie: boolean;
};

/** Lists the processes that this user can see. Empty if the table cannot be read. */
export function listProcesses(): readonly ProcessRow[] {
  if (!hasProc()) {
    return ps("-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "stat=")
      .split("\n")
      .map((line) => line.trim().split(/\s+/))
      .filter((fields) => fields.length === 4)
      .map(([pid, parent, group, state = ""]) => ({
        pid: Number(pid),
        parent: Number(parent),
        group: Number(group),
        session: Number(group),
        isZombie: state.startsWith("Z"),
      }));
  }
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      const stat = read(`/proc/${pid}/stat`);
      if (stat === "") return [];
      // The command name, in parentheses, may contain any character. See proc(5) for the fields
      // after it.
      const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      // A process whose main thread has exited shows as Z while its other threads still run.
      const isZombie = fields[0] === "Z" && Number(fields[17]) <= 1;
      return [
        {
          pid: Number(pid),
          parent: Number(fields[1]),
          group: Number(fields[2]),
          session: Number(fields[3]),
          isZombie,
        },
      ];
    });
}

/** Whether the process was started with this environment variable. */
export function hasVariable(pid: number, name: string): boolean {
  return (hasProc() ? read(`/proc/${pid}/environ`) : ps("eww", "-p", String(pid))).includes(
    `${name}=`,
  );
}

/** A /proc that belongs to another PID namespace would name the wrong processes. */
function hasProc(): boolean {
  try {
    return process.platform === "linux" && readlinkSync("/proc/self") === String(process.pid);
  } catch {
    return false;
  }
}

function read(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    // The process has exited, or belongs to another user.
    return "";
  }
}

function ps(...args: readonly string[]): string {
  const { stdout, pid } = spawnSync("ps", args, {
    encoding: "latin1",
    maxBuffer: 64 * 1024 * 1024,
  });
  return (stdout ?? "").replace(new RegExp(`^ *${pid} .*$`, "m"), "");
}
