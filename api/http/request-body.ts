import type { IncomingMessage, ServerResponse } from "node:http";
import { unreachable } from "../../src/base/assert.ts";
import { err, ok, type Result } from "../../src/base/result.ts";
import { type Problem, serviceProblem, tooLarge } from "../contract/problem.ts";
import type { BodyBudget } from "../limits/body-budget.ts";

type BodyFailure =
  /** `drained` is false when the rest was left unread: the connection must be closed. */
  | { readonly kind: "tooLarge"; readonly drained: boolean }
  /** The body was evicted from the budget, so the connection must be closed. */
  | { readonly kind: "evicted" }
  /** The client has disconnected. */
  | { readonly kind: "aborted" };

type BodyOptions = { readonly bytesMax: number; readonly budget: BodyBudget };

/** Bytes beyond the limit that are read and dropped, so that a client that is still sending can read the error. */
const drainBytesMax = 4 * 1024 * 1024;
/** The first allocation for a body that arrives in chunks. */
const storageBytesMin = 1024;

/** A size limit, with the subject and the hint for its error message. */
export type BodySize = { readonly bytesMax: number; readonly what: string; readonly hint: string };

/** Reads the whole body into memory. Resolves with null if the client disconnects first. */
export async function readRequestBody(
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
  { bytesMax, what, hint }: BodySize,
  budget: BodyBudget,
): Promise<Result<Buffer, Problem> | null> {
  const read = await readBody(request, { bytesMax, budget });
  if (read.ok) return read;
  switch (read.error.kind) {
    case "aborted":
      return null;
    case "evicted":
      response.shouldKeepAlive = false;
      return err(serviceProblem({ kind: "overloaded", limit: "unfinishedBodyBytes", max: budget.limits.unfinishedBytesMax }));
    case "tooLarge":
      if (!read.error.drained) response.shouldKeepAlive = false;
      return err(tooLarge({ what, bytesMax, hint }));
    default:
      return unreachable(read.error);
  }
}

function readBody(request: IncomingMessage, { bytesMax, budget }: BodyOptions): Promise<Result<Buffer, BodyFailure>> {
  const declared = Number(request.headers["content-length"] ?? 0);
  if (declared > bytesMax + drainBytesMax) return Promise.resolve(err({ kind: "tooLarge", drained: false }));
  return new Promise((resolve) => {
    const store = new BodyStore(Math.min(bytesMax, declared === 0 ? bytesMax : declared));
    let bytes = 0;
    let settled = false;
    const settle = (result: Result<Buffer, BodyFailure>): void => {
      if (settled) return;
      settled = true;
      account.finished();
      request.off("data", onData).off("end", onEnd).off("close", onClose).off("error", onClose);
      resolve(result);
    };
    const giveUp = (failure: BodyFailure): void => {
      store.clear();
      request.pause();
      settle(err(failure));
    };
    const account = budget.begin(() => giveUp({ kind: "evicted" }));
    const onData = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (bytes > bytesMax + drainBytesMax) {
        giveUp({ kind: "tooLarge", drained: false });
        return;
      }
      if (bytes <= bytesMax) store.add(chunk);
      else store.clear();
      account.grew(chunk.length, store.keptBytes);
    };
    const onEnd = (): void => settle(bytes > bytesMax ? err({ kind: "tooLarge", drained: true }) : ok(store.take()));
    const onClose = (): void => settle(err({ kind: "aborted" }));
    request.on("data", onData).on("end", onEnd).on("close", onClose).on("error", onClose);
  });
}

/**
 * Copies the chunks of a body into one buffer. A kept chunk would pin its whole read buffer, which with tiny chunks can be a
 * thousand times larger.
 */
class BodyStore {
  readonly #bytesMax: number;
  #storage: Buffer = nothing;
  #length = 0;

  /** `bytesMax` is the most bytes that will be added. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** At most twice the added bytes, and at least `storageBytesMin`. */
  get keptBytes(): number {
    return this.#storage.length;
  }

  add(chunk: Buffer): void {
    // The common case: the first chunk is the whole body, so it is not kept for long.
    if (this.#length === 0 && chunk.length === this.#bytesMax) {
      this.#storage = chunk;
      this.#length = chunk.length;
      return;
    }
    const length = this.#length + chunk.length;
    if (length > this.#storage.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(length, Math.min(this.#bytesMax, Math.max(storageBytesMin, 2 * length))));
      this.#storage.copy(larger, 0, 0, this.#length);
      this.#storage = larger;
    }
    chunk.copy(this.#storage, this.#length);
    this.#length = length;
  }

  clear(): void {
    this.#storage = nothing;
    this.#length = 0;
  }

  /** Returns the body without spare capacity. */
  take(): Buffer {
    const whole = this.#storage.subarray(0, this.#length);
    return whole.length === this.#storage.length ? whole : Buffer.from(whole);
  }
}

const nothing = Buffer.alloc(0);
