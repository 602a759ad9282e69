/**
 * Validates values in a child process, the checker, which is killed if it exceeds its CPU or memory
 * limit. A worker thread would not do, because one large allocation in a thread can abort the whole
 * process.
 */
import { messageOf } from "../../core/base/assert.ts";
import { err, type Result } from "../../core/base/result.ts";
import { Subprocess } from "../system/subprocess.ts";
import type { Violation } from "./check.ts";
import { checkerProgram, checkMsMax } from "./checker-program.ts";

/**
 * `unusable`: the schema cannot validate these values. `putOff`: validation did not run; retry
 * after `retryMs`.
 */
export type Unchecked =
  | { readonly kind: "unusable"; readonly why: string }
  | { readonly kind: "putOff"; readonly retryMs: number };
/** The first violation of each value, or null for a valid one. */
export type ValidationResult = Result<readonly (Violation | null)[], Unchecked>;

/** A value of 1 MiB takes about 50 MiB once it is parsed. */
const memoryMiBMax = 256;
/**
 * A schema whose check was killed is not retried for this long, because writes under other schemas
 * wait for the same checker.
 */
const suspendMs = 10_000;
/** The wall-clock timeout for a response, whether or not the checker is busy. */
const responseTimeoutMs = 60_000;
const responseTimeout = {
  afterMs: responseTimeoutMs,
  error: () => new Error(`it did not respond within ${responseTimeoutMs} ms`),
};
/**
 * The signals with which a checker kills itself: SIGALRM from its watchdog, and the others from V8
 * when it runs out of memory.
 */
const ownSignals: ReadonlySet<NodeJS.Signals | null> = new Set([
  "SIGALRM",
  "SIGABRT",
  "SIGTRAP",
  "SIGILL",
]);

const overLimit = err({
  kind: "unusable",
  why: `a check took more than ${checkMsMax} ms or ${memoryMiBMax} MiB of memory`,
} as const);
const putOff = (retryMs: number) => err({ kind: "putOff", retryMs } as const);

/** Tests run the node from its TypeScript source. */
const isSource = import.meta.url.endsWith(".ts");
/** The compiled module may be bundled into `dist/bin`, so that path starts at the package. */
const validatorUrl = isSource
  ? new URL("validator.ts", import.meta.url).href
  : new URL("dist/src/node/schemas/validator.js", import.meta.resolve("keyhold/package.json")).href;

/** Starts the checker on the first check, and restarts it on the next check after it exits. */
export class SchemaProcess {
  readonly #onFailed: (why: string) => void;
  #checker: Subprocess | undefined;
  #isClosed = false;
  #last: Promise<unknown> = Promise.resolve();
  /** When each suspended schema may be tried again. */
  readonly #suspendedUntil = new Map<string, number>();

  /**
   * `onFailed` is called if the checker fails to start, or exits for a reason other than a check's
   * limits.
   */
  constructor(onFailed: (why: string) => void = () => undefined) {
    this.#onFailed = onFailed;
  }

  /**
   * Checks run one at a time. A queued check is skipped if `isWanted` returns false when it is due.
   * Never rejects.
   */
  check(
    schema: string,
    values: readonly Uint8Array[],
    isWanted = () => true,
  ): Promise<ValidationResult> {
    const result = this.#last.then(() => (isWanted() ? this.#check(schema, values) : putOff(0)));
    this.#last = result;
    return result;
  }

  /** Kills the checker. The running check and all later ones return `putOff`. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#checker?.kill(new Error("the node is stopping"));
    await this.#last;
  }

  async #check(schema: string, values: readonly Uint8Array[]): Promise<ValidationResult> {
    if (this.#isClosed) return putOff(0);
    const suspendedMs = (this.#suspendedUntil.get(schema) ?? 0) - performance.now();
    if (suspendedMs > 0) return putOff(suspendedMs);

    // It stays undefined if the start fails, which is never the fault of this check.
    let checker: Subprocess | undefined;
    try {
      const last = this.#checker;
      checker = last !== undefined && last.error === undefined ? last : await this.#start();
      return await checker.request<ValidationResult>({ schema, values }, responseTimeout);
    } catch (error) {
      this.#suspend(schema);
      if (ownSignals.has(checker?.signal ?? null)) return overLimit;
      // The checker failed to start or was killed from outside, so these values are not to blame.
      if (!this.#isClosed) this.#onFailed(messageOf(error));
      return putOff(suspendMs);
    }
  }

  async #start(): Promise<Subprocess> {
    const checker = new Subprocess({
      program: checkerProgram,
      args: [validatorUrl],
      // The validator takes several stack frames for each level of a nested value. The main thread
      // has 8 MiB of stack.
      flags: [`--max-old-space-size=${memoryMiBMax}`, "--expose-gc", "--stack-size=4000"],
      // Pass none of the node's secrets and options. Some builds of Node.js need this variable to
      // find their libraries.
      env: { LD_LIBRARY_PATH: process.env["LD_LIBRARY_PATH"] },
      failure: (why) => new Error(why),
    });
    this.#checker = checker;
    await checker.request("ping", responseTimeout);
    return checker;
  }

  #suspend(schema: string): void {
    const nowMs = performance.now();
    for (const [suspended, untilMs] of this.#suspendedUntil)
      if (untilMs <= nowMs) this.#suspendedUntil.delete(suspended);
    this.#suspendedUntil.set(schema, nowMs + suspendMs);
  }
}
