/**
 * The supervisor behind `lock run`, `job`, `elect run`, `group join`, `env` and `render`.
 *
 * A program includes the processes that it starts, other than daemons that move to a session of
 * their own. Normally the program gets its own session. That takes away the controlling terminal,
 * so on a terminal the program stays in the CLI's process group, as under flock(1): prompts, Ctrl-C
 * and Ctrl-Z then work as they do without Keyhold.
 */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../../core/base/assert.ts";
import { backoffMs } from "../../../core/base/backoff.ts";
import { expected, fail } from "../terminal/command-error.ts";
import { exitCodes } from "../terminal/exit-codes.ts";
import { say } from "../terminal/messages.ts";
import { type Members, ownSession, sharedGroup } from "./members.ts";
import { exitCodeOf, hasTerminal } from "./signals.ts";
import { Watchdog } from "./watchdog.ts";

export type Variables = Readonly<Record<string, string>>;

export type ProgramOptions = {
  /** Added to the CLI's own environment. */
  readonly variables?: Variables;
  /**
   * The program is killed after this time unless `extendDeadline` is called, even while the CLI is
   * suspended.
   */
  readonly deadlineMs?: number;
  /**
   * A hook gets no standard input and has ended when its first process exits, so it may leave a
   * server running.
   */
  readonly isHook?: boolean;
};

const pollMsMax = 200;
const explainAfterMs = 2_000;

/** One run of a program. */
export class SupervisedProgram {
  /**
   * Resolves when all of the program's processes are gone, with its exit code, or 128 plus
   * the signal that killed it.
   */
  readonly ended: Promise<number>;
  readonly #watchdog: Watchdog;
  /** Undefined if the program did not start or has ended. */
  #members: Members | undefined;
  #isStopping = false;
  #isKilled = false;

  /** Starts `command`. If that fails, prints why, and ends with 126 or 127 like a shell. */
  constructor(command: readonly string[], options: ProgramOptions = {}) {
    const marker = `_KEYHOLD_JOB_${randomBytes(8).toString("hex")}`;
    this.#watchdog = new Watchdog(marker, options.deadlineMs);
    this.ended = this.#run(command, marker, options)
      .catch((error: unknown) => expected(error).print().exitCode)
      .finally(() => {
        this.#members = undefined;
        this.#watchdog.dismiss();
      });
  }

  /**
   * Sends a signal to all of the program's processes. With `reachedOurGroup`, skips those that got
   * it together with the CLI.
   */
  signal(name: NodeJS.Signals, reachedOurGroup = false): void {
    this.#isKilled ||= name === "SIGKILL";
    this.#members?.signal(name, reachedOurGroup);
  }

  /** Moves the deadline to `ms` from now. */
  extendDeadline(ms: number): void {
    if (this.#members !== undefined) this.#watchdog.setDeadline(ms);
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs`. Resolves like `ended`. */
  async stop(graceMs: number): Promise<number> {
    this.#isStopping = true;
    this.signal("SIGTERM");
    const killer = setTimeout(() => this.signal("SIGKILL"), graceMs);
    return this.ended.finally(() => clearTimeout(killer));
  }

  async #run(
    command: readonly string[],
    marker: string,
    { variables, deadlineMs, isHook }: ProgramOptions,
  ): Promise<number> {
    const [file = "", ...args] = command;
    const isShared = hasTerminal();
    // Under a lock, the marker also covers a CLI that dies or is suspended between starting the
    // program and telling the watchdog its session.
    const env = {
      ...process.env,
      ...variables,
      ...(isShared || deadlineMs !== undefined ? { [marker]: "1" } : {}),
    };
    const path = findProgram(file, env);
    // The CLI may have been suspended while it started the watchdog.
    if (this.#watchdog.isPastDeadline) return exitCodes.lockLost;
    let child: ChildProcess;
    try {
      const stdio: SpawnOptions["stdio"] = [
        isHook === true ? "ignore" : "inherit",
        "inherit",
        "inherit",
      ];
      child = spawnProgram(path, args, { argv0: file, stdio, env, detached: !isShared });
      if (child.pid === undefined) throw (await once(child, "error"))[0];
    } catch (error) {
      fail("notExecutable", `cannot start ${file}: ${messageOf(error)}`);
    }
    const members = isShared ? sharedGroup(child.pid, marker) : ownSession(child.pid);
    this.#members = members;
    this.#watchdog.watch(isShared ? child.pid : -child.pid);
    const code = await exitCodeOf(child);
    if (isHook !== true || this.#isStopping) await this.#untilGone(members, file);
    return code;
  }

  async #untilGone(members: Members, file: string): Promise<void> {
    const explain = setTimeout(
      () => say(`${file} has exited. Waiting for the processes that it started.`),
      explainAfterMs,
    );
    // One scan can miss a process that forks and exits while the table is read. The next scan sees
    // its child.
    for (let polls = 0; members.isAlive() || members.isAlive(); polls++) {
      if (this.#isKilled) members.signal("SIGKILL");
      await delay(backoffMs(polls, 5, pollMsMax));
    }
    clearTimeout(explain);
  }
}

/** Fails if a program could not start now, as far as that shows without running it. */
export function checkStart([file = "", ...args]: readonly string[], variables: Variables): void {
  const env = { ...process.env, ...variables };
  const path = findProgram(file, env);
  // The size limits depend on the system and on its stack limit, so let the kernel decide. The
  // padding stands for the marker.
  const { error } = spawnSync("/bin/sh", ["-c", ":", path, file, ...args, " ".repeat(64)], {
    env,
    stdio: "ignore",
  });
  if (error === undefined || !("code" in error) || error.code !== "E2BIG") return;
  const sizes = Object.entries(variables).map(([name, value]) => ({
    name,
    bytes: Buffer.byteLength(value),
  }));
  const [largest] = sizes.toSorted((a, b) => b.bytes - a.bytes);
  fail(
    "notExecutable",
    `the environment exceeds the system's size limit; its largest variable is ${largest?.name} (${largest?.bytes} bytes)`,
  );
}

/** Resolves `file` like a shell, or fails with a shell's exit code. */
export function findProgram(file: string, env: NodeJS.ProcessEnv): string {
  const directories = (env["PATH"] ?? "/usr/local/bin:/usr/bin:/bin").split(delimiter);
  const paths = file.includes("/")
    ? [file]
    : directories.map((directory) => resolve(directory, file));
  const path = paths.find(isExecutable);
  if (path !== undefined) return path;
  if (file !== "" && paths.some(existsSync))
    fail("notExecutable", `${file} is not an executable file`);
  fail("noProgram", `${file}: command not found`);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Runs the program directly, because a shell in between would drop and add environment variables.
 */
function spawnProgram(path: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  try {
    return spawn(path, args, options);
  } catch (error) {
    // A script without a #! line. Only some C libraries fall back to the shell by themselves.
    if (error instanceof Error && "code" in error && error.code === "ENOEXEC")
      return spawn("/bin/sh", [path, ...args], options);
    throw error;
  }
}
