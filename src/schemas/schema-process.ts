/**
 * This file checks values against schemas in a process of their own, the checker, which ends when that takes too much time or memory. A
 * thread would not do: one that asks for much memory at once takes its whole process with it.
 */

import { type ChildProcess, spawn } from "node:child_process";
import { createRequire } from "node:module";
import { messageOf } from "../base/error-message.ts";
import { err, type Result } from "../base/result.ts";
import type { Violation } from "./check.ts";
import { checkerProgram, checkMsMax } from "./checker-program.ts";

/** Why values were not checked: the schema cannot be used for them, or nothing was tried, which may be repeated after `retryMs`. */
export type Unchecked =
  | { readonly kind: "unusable"; readonly why: string }
  | { readonly kind: "putOff"; readonly retryMs: number };
/** For each value what is wrong with it, null when nothing is; or why they were not checked. */
export type ValidationResult = Result<readonly (Violation | null)[], Unchecked>;

/** MiB of memory that a check may take: a value of a MiB takes some 50 once it is parsed. */
const memoryMiBMax = 256;
/** Milliseconds for which a schema is not tried again after a check that was ended: writes under others wait for the same checker. */
const restMs = 10_000;
/** Milliseconds after which a checker that says nothing is given up, busy or not. */
const silenceMsMax = 60_000;
/** The signals by which a checker ends itself: that of its watchdog, and those of V8 when there is no memory. */
const ownSignals: ReadonlySet<NodeJS.Signals | null> = new Set(["SIGALRM", "SIGABRT", "SIGTRAP", "SIGILL"]);

const tooMuch = err({
  kind: "unusable",
  why: `a check took more than ${checkMsMax} ms or ${memoryMiBMax} MiB of memory`,
} as const);
const putOff = (retryMs: number) => err({ kind: "putOff", retryMs } as const);

/** Tests run the node from its TypeScript source, which the checker can load only through tsx. Its `require` hook starts fastest. */
const isSource = import.meta.url.endsWith(".ts");
/** This module is two directories below the root of the source or of `dist`, also when it is bundled into `dist/bin/modules`. */
const validatorUrl = new URL(`../../src/schemas/validator.${isSource ? "ts" : "js"}`, import.meta.url).href;

/** The checker; it is started by the first check, and again by the one after it has ended. */
export class SchemaProcess {
  readonly #onFailed: (why: string) => void;
  #checker: ChildProcess | undefined;
  #isClosed = false;
  #last: Promise<unknown> = Promise.resolve();
  /** Schemas of which a check had to be ended, and until when they rest. */
  readonly #resting = new Map<string, number>();

  /** `onFailed` is told why a checker did not start, or ended by no fault of a check. */
  constructor(onFailed: (why: string) => void = () => undefined) {
    this.#onFailed = onFailed;
  }

  /** One check after the other, but for those that `isWanted` says no to when their turn comes. Never rejects. */
  check(schema: string, values: readonly Uint8Array[], isWanted = () => true): Promise<ValidationResult> {
    const answer = this.#last.then(() => (isWanted() ? this.#check(schema, values) : putOff(0)));
    this.#last = answer;
    return answer;
  }

  /** Ends the checker for good: the check under way and later ones are put off. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#end();
    await this.#last;
  }

  #end(): void {
    this.#checker?.kill("SIGKILL");
    this.#checker = undefined;
  }

  async #check(schema: string, values: readonly Uint8Array[]): Promise<ValidationResult> {
    if (this.#isClosed) return putOff(0);
    const restingMs = (this.#resting.get(schema) ?? 0) - performance.now();
    if (restingMs > 0) return putOff(restingMs);
    let asked: ChildProcess | undefined;
    try {
      asked = this.#checker ?? (await this.#start());
      asked.send({ schema, values });
      return await answerOf<ValidationResult>(asked);
    } catch (error) {
      this.#end();
      const nowMs = performance.now();
      for (const [rested, untilMs] of this.#resting) if (untilMs <= nowMs) this.#resting.delete(rested);
      this.#resting.set(schema, nowMs + restMs);
      if (ownSignals.has(asked?.signalCode ?? null)) return tooMuch;
      // It did not even start, or somebody else ended it: that is not the fault of these values.
      if (!this.#isClosed) this.#onFailed(messageOf(error));
      return putOff(restMs);
    }
  }

  async #start(): Promise<ChildProcess> {
    // The validator takes several stack frames for each level of a nested value. The main thread has 8 MiB of stack.
    const memory = [`--max-old-space-size=${memoryMiBMax}`, "--expose-gc", "--stack-size=4000"];
    const loader = isSource ? [createRequire(import.meta.url).resolve("tsx/cjs")] : [];
    const flags = [...memory, "--input-type=commonjs", "--eval", checkerProgram];
    const checker = spawn(process.execPath, [...flags, validatorUrl, ...loader], {
      // That of the node may have been deleted.
      cwd: "/",
      stdio: ["ignore", "ignore", "ignore", "ipc"],
      serialization: "advanced",
      // None of the node's secrets and options; some builds of Node.js find their libraries by this one.
      env: { LD_LIBRARY_PATH: process.env["LD_LIBRARY_PATH"] },
    });
    this.#checker = checker;
    // An error that nobody hears would end the node.
    checker.on("error", () => undefined);
    checker.once("exit", () => {
      if (this.#checker === checker) this.#checker = undefined;
    });
    checker.unref();
    checker.channel?.unref();
    await answerOf<"ready">(checker);
    return checker;
  }
}

/** The next thing that the checker says. Rejects when it has ended, cannot be reached, or is silent for too long. */
function answerOf<Answer>(checker: ChildProcess): Promise<Answer> {
  return new Promise((settle, reject) => {
    const stop = () => {
      clearTimeout(timer);
      checker.off("message", onMessage).off("exit", onExit).off("error", onError);
    };
    const onMessage = (answer: Answer) => {
      stop();
      settle(answer);
    };
    const onError = (error: Error) => {
      stop();
      reject(error);
    };
    const onExit = () => onError(new Error(`it ended with ${checker.signalCode ?? checker.exitCode}`));
    const timer = setTimeout(() => onError(new Error(`it said nothing for ${silenceMsMax} ms`)), silenceMsMax);
    checker.on("message", onMessage).on("exit", onExit).on("error", onError);
  });
}
