import { spawn } from "node:child_process";
import { say } from "../terminal/messages.ts";

/**
 * Reads one instruction per line. End of input means that the CLI died. Until it is told a session,
 * it finds the program by its marker variable, in several passes because a process may fork during
 * one. The timer reaps its `sleep`, which would otherwise stay a zombie in a container without an
 * init process.
 */
const script = `
marked() {
  if [ -d /proc/self ]; then grep -ls "$marker=" /proc/[0-9]*/environ | cut -d/ -f3
  else ps axeww -o pid= -o command= | while read -r pid rest; do case $rest in *"$marker="*) echo "$pid";; esac; done; fi
}
# A /proc that belongs to another PID namespace would name the wrong processes.
read -r self rest </proc/self/stat
in_session() { [ "$self" != $$ ] || grep -ls ") . [0-9]* [0-9]* \${target#-} [^)]*\\$" /proc/[0-9]*/stat | cut -d/ -f3; }
kill_job() {
  [ -z "$target" ] || kill -s KILL -- "$target"
  case $target in -*) members=in_session;; *) members=marked;; esac
  for pass in 1 2 3; do for pid in $($members); do kill -s KILL "$pid"; done; done
}
cancel() { [ -z "$timer" ] || { kill "$timer"; wait "$timer"; }; }
read -r marker || exit
while read -r word value; do
  case $word in
    target) target=$value;;
    deadline)
      cancel
      (trap 'kill -s KILL $!; wait; exit' TERM; sleep "$value" & wait $! && kill_job) &
      timer=$!;;
    done) cancel; exit;;
  esac
done
kill_job
cancel`;

/**
 * A small shell process that kills a program when the CLI cannot, because the CLI was killed, or is
 * suspended past the program's deadline.
 */
export class Watchdog {
  readonly #input: NodeJS.WritableStream;
  #deadlineAtMs: number | undefined;

  /**
   * Start it before the program, because the CLI may not run again once the program does. `marker`
   * is the name of the environment variable that identifies the program's processes.
   */
  constructor(marker: string, deadlineMs?: number) {
    if (deadlineMs !== undefined) this.#deadlineAtMs = performance.now() + deadlineMs;
    // In a session of its own, so that signals to the CLI's process group do not reach it.
    const env = { PATH: `/usr/bin:/bin:${process.env["PATH"] ?? ""}` };
    const child = spawn("/bin/sh", ["-c", script], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
      env,
    });
    child.on("error", (error) =>
      say(`Warning: the program will keep running if keyhold is killed (${error.message}).`),
    );
    this.#input = child.stdin.on("error", () => {});
    this.#input.write(`${marker}\n`);
    this.#restartTimer();
  }

  get isPastDeadline(): boolean {
    return performance.now() >= (this.#deadlineAtMs ?? Number.POSITIVE_INFINITY);
  }

  /** Names the process to kill, or with a negative number the session. */
  watch(target: number): void {
    this.#input.write(`target ${target}\n`);
    // The running timer is a subshell, which does not see the target. It may also have fired before
    // the program existed.
    this.#restartTimer();
  }

  /** Kills the program in `ms` unless this is called again first. */
  setDeadline(ms: number): void {
    this.#deadlineAtMs = performance.now() + ms;
    this.#restartTimer();
  }

  /** Ends the watchdog and leaves the program alone. */
  dismiss(): void {
    this.#input.end("done\n");
  }

  #restartTimer(): void {
    if (this.#deadlineAtMs === undefined) return;
    const leftMs = Math.max(0, Math.ceil(this.#deadlineAtMs - performance.now()));
    this.#input.write(`deadline ${(leftMs / 1000).toFixed(3)}\n`);
  }
}
