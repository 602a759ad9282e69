/**
 * Runs system calls that may never return in a child process: name lookups, and file operations
 * outside the data directory.
 *
 * In the node's own process, each such call would hold one of the four threads that also write the
 * log. It could not be cancelled, and `process.exit` would wait for it, in the thread pool and in a
 * worker thread alike. A process can be killed.
 */
import type { LookupAddress, LookupAllOptions } from "node:dns";
import { Subprocess } from "./subprocess.ts";

/**
 * The functions of `node:dns` and `node:fs` that a helper runs, without their callbacks. Paths must
 * be absolute.
 */
type Calls = {
  lookup(hostname: string, options: LookupAllOptions): LookupAddress[];
  stat(path: string): { readonly mode: number; readonly size: number };
  readdir(path: string): string[];
  mkdir(path: string, options: { readonly mode: number }): void;
  rm(path: string, options: { readonly force: true }): void;
  readFile(path: string): Uint8Array;
  open(path: string, flags: string, mode?: number): number;
  /** Returns the next bytes, and none at the end of the file. */
  read(fd: number, bytesMax: number): Uint8Array;
  writeFile(fd: number, bytes: Uint8Array): void;
  fsync(fd: number): void;
  close(fd: number): void;
};

type Response = { readonly value?: unknown; readonly error?: { readonly message: string } };

const program = `
process.title = "keyhold " + process.argv[1];
// Signals to the process group are meant for the node. An ordinary exit would wait for a call that
// hangs.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => {});
process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
const own = {
  lookup: (...args) => require("node:dns").lookup(...args),
  read: (fd, bytesMax, done) => fs.read(fd, Buffer.alloc(bytesMax), (error, count, bytes) => done(error, bytes?.subarray(0, count))),
};
serve(({ name, args }, respond) => {
  const done = (error, value) => respond({ value, error: error && { ...error, message: error.message } });
  try {
    (own[name] ?? fs[name])(...args, done);
  } catch (error) {
    done(error);
  }
});
`;

export type HelperOptions = {
  /** What the helper is for. `ps` shows it. */
  readonly title: string;
  /** The size of its thread pool. libuv runs lookups on at most half of the threads. */
  readonly threads: number;
  /**
   * A call that takes longer kills the process, and all calls in flight reject with the code
   * ETIMEDOUT.
   */
  readonly timeoutMs: number;
};

/** The process could not start, or something else killed it. */
export class HelperUnavailable extends Error {}

const idleMs = 15_000;
/** A process that fails is not replaced sooner than this after its start. */
const restartMs = 1_000;
/**
 * The kernel may keep a killed process until its call returns. No process starts while this many
 * are left.
 */
const lingeringMax = 4;

/**
 * Returns a function that gives the running helper, and starts one if there is none. A helper exits
 * when it is idle.
 */
export function helperOnDemand(options: HelperOptions): () => Helper {
  let helpers: Helper[] = [];
  return () => {
    const last = helpers.at(-1);
    if (last !== undefined && !last.isReplaceable) return last;
    helpers = helpers.filter((helper) => !helper.hasExited);
    if (last !== undefined && helpers.length >= lingeringMax) return last;
    const next = new Helper(options);
    helpers.push(next);
    return next;
  };
}

/**
 * One process. Once it has failed or was killed, every call rejects, so a file descriptor can never
 * reach a later process.
 */
export class Helper {
  readonly #timeoutMs: number;
  readonly #startedAtMs = performance.now();
  readonly #process: Subprocess;
  #users = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor({ title, threads, timeoutMs }: HelperOptions) {
    // The resolver reads variables such as RES_OPTIONS and LOCALDOMAIN. The node's secrets and
    // preloaded modules stay behind.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(KEYHOLD_|AWS_|NODE_)/.test(name),
    );
    this.#timeoutMs = timeoutMs;
    this.#process = new Subprocess({
      program,
      args: [title],
      flags: ["--max-semi-space-size=1", "--v8-pool-size=1"],
      env: { ...Object.fromEntries(inherited), UV_THREADPOOL_SIZE: String(threads) },
      failure: (why) => new HelperUnavailable(`the ${title} process failed: ${why}`),
    });
  }

  get isReplaceable(): boolean {
    const { error } = this.#process;
    return error instanceof HelperUnavailable
      ? performance.now() - this.#startedAtMs >= restartMs
      : error !== undefined;
  }

  get hasExited(): boolean {
    return this.#process.hasExited;
  }

  /** Rejects with the call's own error, with a timeout, or with HelperUnavailable. */
  async call<Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ): Promise<ReturnType<Calls[Name]>> {
    const afterMs = this.#timeoutMs;
    const timedOut = () => {
      const what = typeof args[0] === "string" ? `${name} ${args[0]}` : name;
      const error = new Error(`${what} did not return within ${afterMs / 1000} s`);
      return Object.assign(error, { code: "ETIMEDOUT" });
    };
    const release = this.keepAlive();
    const { value, error } = await this.#process
      .request<Response>({ name, args }, { afterMs, error: timedOut })
      .finally(release);
    if (error) throw Object.assign(new Error(error.message), error);
    return value as ReturnType<Calls[Name]>;
  }

  /**
   * Keeps the process from exiting as idle, for example while a file is open. Call the returned
   * function once.
   */
  keepAlive(): () => void {
    this.#users++;
    clearTimeout(this.#idleTimer);
    return () => {
      if (--this.#users > 0) return;
      const retire = () => this.#process.kill(new Error("the helper was idle"));
      this.#idleTimer = setTimeout(retire, idleMs).unref();
    };
  }
}
