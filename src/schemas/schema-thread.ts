/**
 * This file checks values against schemas in a thread, and ends the thread when that takes too much of a processor.
 */
import { once } from "node:events";
import { createRequire } from "node:module";
import { Worker } from "node:worker_threads";
import { err, type Result } from "../base/result.ts";
import { threadProgram } from "./thread-program.ts";

/** What is wrong with a value; `path` leads to the place in it, as a JSON pointer. */
export type SchemaFault = { readonly path: string; readonly message: string };
/** Why values were not checked: the schema cannot be used for them, or nothing was tried, which may be repeated after `retryMs`. */
export type Unchecked =
  | { readonly kind: "unusable"; readonly why: string }
  | { readonly kind: "putOff"; readonly retryMs: number };
/** For each value what is wrong with it, null when nothing is; or why they were not checked. */
export type SchemaAnswer = Result<readonly (SchemaFault | null)[], Unchecked>;

/** Milliseconds of a processor for one check, however many values it has: a value of a MiB takes some 20. */
const checkMsMax = 1_000;
/** MiB of memory that a check may take: a value of a MiB takes some 50 once it is parsed. */
const memoryMiBMax = 256;
/** Milliseconds for which a schema is not tried again after a check that was ended: writes under others wait for the same thread. */
const restMs = 10_000;
/** Milliseconds between two looks at how much a check has taken. */
const lookMs = 100;
/** Milliseconds after which a thread that says nothing is given up, busy or not. */
const silenceMsMax = 60_000;

const tooMuch = err({
  kind: "unusable",
  why: `a check took more than ${checkMsMax} ms or ${memoryMiBMax} MiB of memory`,
} as const);
const putOff = (retryMs: number) => err({ kind: "putOff", retryMs } as const);
const { resolve } = createRequire(import.meta.url);

/** The thread; it is started by the first check, and again by the one after a check that had to be ended. */
export class SchemaThread {
  #worker: Worker | undefined;
  #isClosed = false;
  #last: Promise<unknown> = Promise.resolve();
  /** Schemas of which a check had to be ended, and until when they rest. */
  readonly #resting = new Map<string, number>();

  /** One check after the other, but for those that `isWanted` says no to when their turn comes. Never rejects. */
  check(schema: string, values: readonly Uint8Array[], isWanted = () => true): Promise<SchemaAnswer> {
    const answer = this.#last.then(() => (isWanted() ? this.#check(schema, values) : putOff(0)));
    this.#last = answer;
    return answer;
  }

  /** Ends the thread for good: the check under way and later ones are put off. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#end();
  }

  async #end(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    await worker?.terminate();
  }

  async #check(schema: string, values: readonly Uint8Array[]): Promise<SchemaAnswer> {
    if (this.#isClosed) return putOff(0);
    const restingMs = (this.#resting.get(schema) ?? 0) - performance.now();
    if (restingMs > 0) return putOff(restingMs);
    let isSent = false;
    try {
      const worker = this.#worker ?? (await this.#start());
      // Copied: a value may be a small part of the memory that it is in, all of which would be sent.
      const copies = values.map((value) => new Uint8Array(value));
      worker.postMessage(
        { schema, values: copies },
        copies.map(({ buffer }) => buffer),
      );
      isSent = true;
      return await answerOf(worker);
    } catch {
      await this.#end();
      const nowMs = performance.now();
      for (const [rested, untilMs] of this.#resting) if (untilMs <= nowMs) this.#resting.delete(rested);
      this.#resting.set(schema, nowMs + restMs);
      // It is not the fault of these values when the thread did not even start, or was ended by `close`.
      return isSent && !this.#isClosed ? tooMuch : putOff(restMs);
    }
  }

  async #start(): Promise<Worker> {
    const worker = new Worker(threadProgram, {
      eval: true,
      workerData: { ajv: resolve("ajv/dist/2020.js"), formats: resolve("ajv-formats") },
      resourceLimits: { maxOldGenerationSizeMb: memoryMiBMax },
      // Not those of the node, such as a loader for TypeScript.
      execArgv: [],
      env: {},
    });
    this.#worker = worker;
    // It may run out of memory when nobody waits for it, also while it is being ended; an error that nobody hears would end the node.
    worker.on("error", () => undefined);
    worker.once("exit", () => {
      if (this.#worker === worker) this.#worker = undefined;
    });
    worker.unref();
    // Its first message says that it is ready.
    await answerOf(worker);
    return worker;
  }
}

/** The next thing that the thread says. Rejects when it has ended, or has worked for too long. */
async function answerOf(worker: Worker): Promise<SchemaAnswer> {
  const given = new AbortController();
  const [cpu, loop, beganMs] = [process.cpuUsage(), performance.eventLoopUtilization(), performance.now()];
  const looking = setInterval(() => {
    const { user, system } = process.cpuUsage(cpu);
    // What the process took, but for this thread. On a busy machine a second may pass in which the other one did not run at all.
    const takenMs = (user + system) / 1_000 - performance.eventLoopUtilization(loop).active;
    if (takenMs > checkMsMax || performance.now() - beganMs > silenceMsMax) given.abort();
  }, lookMs);
  const end = () => given.abort();
  worker.once("exit", end);
  try {
    const [answer] = await once(worker, "message", { signal: given.signal });
    return answer;
  } finally {
    clearInterval(looking);
    worker.off("exit", end);
  }
}
