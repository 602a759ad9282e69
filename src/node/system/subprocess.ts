/**
 * Supervises a child process that serves the node's requests. The helpers of this module and the
 * schema checker both run in one, because a process can be killed whatever it is doing.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { messageOf } from "../../core/base/assert.ts";
import { TimeLimit } from "./time-limit.ts";

/**
 * Runs before every program. A program calls `serve` when it is ready, and its handler calls
 * `respond` once for each request. Requests that arrive earlier wait.
 */
const prelude = `
"use strict";
const fs = require("node:fs");
// LMDB does not set close-on-exec. An inherited descriptor would keep a replaced state file from
// freeing its disk space.
for (const fd of fs.existsSync("/dev/fd") ? fs.readdirSync("/dev/fd") : []) {
  try {
    if (fs.fstatSync(Number(fd)).isFile()) fs.closeSync(Number(fd));
  } catch {
    // The list includes the descriptor that read it, which is closed by now.
  }
}
function serve(handle) {
  process.on("message", ({ id, request }) =>
    handle(request, (response) => process.send({ id, response }, () => {})),
  );
}
`;

export type SubprocessOptions = {
  /**
   * CommonJS code, which can use `fs` and `serve` from the prelude. It is a string, so that it runs
   * unchanged from source, from `dist` and from the bundle.
   */
  readonly program: string;
  readonly args: readonly string[];
  /** Flags for Node.js. */
  readonly flags: readonly string[];
  /** The whole environment. The process inherits no variable. */
  readonly env: NodeJS.ProcessEnv;
  /** Makes the error for a process that cannot start, or that exits without a call of `kill`. */
  readonly failure: (why: string) => Error;
};

type Timeout = { readonly afterMs: number; readonly error: () => Error };
type Message = { readonly id: number; readonly response: unknown };

/**
 * One process, which starts at once and is never restarted. After it has failed or was killed,
 * every request rejects with the first cause. It keeps the node's process alive only while a
 * request is in flight.
 */
export class Subprocess {
  readonly #pending = new Map<number, (error: Error | undefined, response?: unknown) => void>();
  #child: ChildProcess | undefined;
  #error: Error | undefined;
  #lastId = 0;

  /** Never throws. If the process cannot start, its requests reject. */
  constructor({ program, args, flags, env, failure }: SubprocessOptions) {
    const fail = (why: string) => this.kill(failure(why));
    const code = ["--input-type=commonjs", "--eval", prelude + program];
    try {
      this.#child = spawn(process.execPath, [...flags, ...code, ...args], {
        // The node's working directory may have been deleted.
        cwd: "/",
        stdio: ["ignore", "ignore", "ignore", "ipc"],
        serialization: "advanced",
        env,
      });
      this.#child.on("error", (error) => fail(error.message));
      this.#child.on("exit", (exitCode, signal) => fail(`it exited with ${signal ?? exitCode}`));
      this.#child.on("message", ({ id, response }: Message) =>
        this.#pending.get(id)?.(undefined, response),
      );
      this.#child.unref();
      this.#child.channel?.unref();
    } catch (error) {
      fail(messageOf(error));
    }
  }

  /** Why it serves no more requests. Undefined while it does. */
  get error(): Error | undefined {
    return this.#error;
  }

  /** The signal with which it has exited, if any. */
  get signal(): NodeJS.Signals | null {
    return this.#child?.signalCode ?? null;
  }

  /** This can become true long after `kill`, if the process is in a system call that hangs. */
  get hasExited(): boolean {
    return this.#child?.pid === undefined || this.#child.exitCode !== null || this.signal !== null;
  }

  /** Resolves with the program's response. If none arrives in time, kills the process. */
  request<Response>(request: unknown, timeout: Timeout): Promise<Response> {
    if (this.#error !== undefined) return Promise.reject(this.#error);
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      const limit = new TimeLimit(timeout.afterMs, () => this.kill(timeout.error()));
      this.#pending.set(id, (error, response) => {
        this.#pending.delete(id);
        limit.cancel();
        if (error === undefined) resolve(response as Response);
        else reject(error);
      });
      // A process that failed to start has no channel. Its error event follows.
      if (this.#child?.connected === true) this.#child.send({ id, request });
    });
  }

  /** Sends SIGKILL, and rejects the requests in flight without waiting for the exit. */
  kill(cause: Error): void {
    this.#error ??= cause;
    // Without a PID, the signal would go to the whole process group.
    if (!this.hasExited) this.#child?.kill("SIGKILL");
    for (const settle of this.#pending.values()) settle(this.#error);
  }
}
