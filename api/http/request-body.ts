import type { IncomingMessage, ServerResponse } from "node:http";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { type Problem, serviceProblem, tooLarge } from "../contract/problem.ts";
import type { BodyBudget, UnfinishedBody } from "../limits/body-budget.ts";

/**
 * Bytes beyond the limit that are read and dropped, so that a client that is still sending can read
 * the error.
 */
const drainBytesMax = 4 * 1024 * 1024;
/** Smaller chunks are copied together into blocks of this size. */
const blockBytes = 1024;

/** A size limit, with the subject and the hint for its error message. */
export type BodySize = { readonly bytesMax: number; readonly what: string; readonly hint: string };

export function mayHaveBody({ headers }: IncomingMessage): boolean {
  return headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
}

type BodyResult = Result<Buffer, Problem> | null;

/** Reads the whole body into memory. Resolves with null if the client disconnects first. */
export function readRequestBody(
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
  size: BodySize,
  budget: BodyBudget,
): Promise<BodyResult> {
  const { bytesMax } = size;
  const declared = Number(request.headers["content-length"] ?? 0);
  let received = 0;
  let whole: Buffer | undefined;
  /** Only a body that arrives in several chunks needs these. */
  let partial: { readonly chunks: Chunks; readonly account: UnfinishedBody } | undefined;
  let resolve: ((result: BodyResult) => void) | undefined;

  // The listeners stay on the request, which may wait for a minute. After `settle` they no longer
  // retain the body.
  const settle = (result: BodyResult = null): void => {
    partial?.account.finished();
    resolve?.(result);
    whole = partial = resolve = undefined;
  };
  /** The rest of the body stays unread, so the connection must be closed. */
  const giveUp = (problem: Problem): void => {
    response.shouldKeepAlive = false;
    request.pause();
    settle(err(problem));
  };
  const evict = (): void => {
    const max = budget.limits.unfinishedBytesMax;
    giveUp(serviceProblem({ kind: "overloaded", limit: "unfinishedBodyBytes", max }));
  };
  const onData = (chunk: Buffer): void => {
    if (resolve === undefined) return;
    received += chunk.length;
    if (received > bytesMax + drainBytesMax) giveUp(tooLarge(size));
    else if (chunk.length === declared) whole = chunk;
    else {
      partial ??= { chunks: new Chunks(), account: budget.begin(evict) };
      const { chunks, account } = partial;
      if (received <= bytesMax) chunks.add(chunk);
      else chunks.clear();
      if (received !== declared) account.grew(chunk.length, chunks.keptBytes);
    }
  };
  const onEnd = (): void => {
    if (received > bytesMax) settle(err(tooLarge(size)));
    else settle(ok(whole ?? partial?.chunks.join() ?? nothing));
  };

  return new Promise((settled) => {
    resolve = settled;
    if (declared > bytesMax + drainBytesMax) giveUp(tooLarge(size));
    // With `optimizeEmptyRequests`, such a request emits no events.
    else if (request.readableEnded && !mayHaveBody(request)) onEnd();
    else request.on("data", onData).on("end", onEnd).on("close", settle);
  });
}

/**
 * Collects the chunks of a body, so that a large one is allocated and copied once, when it is
 * complete. A tiny chunk is not kept: its object, or the read buffer that it is a view of, can be a
 * thousand times larger.
 */
class Chunks {
  /** At most twice the added bytes, plus one block. */
  keptBytes = 0;
  #parts: Buffer[] = [];
  /** Receives tiny chunks. Its first `#used` bytes come after `#parts`. */
  #block: Buffer = nothing;
  #used = 0;

  add(chunk: Buffer): void {
    const pinnedBytes = chunk.buffer.byteLength;
    if (chunk.length >= blockBytes && pinnedBytes <= 2 * chunk.length) {
      this.#flushBlock();
      this.#parts.push(chunk);
      this.keptBytes += pinnedBytes;
      return;
    }

    const copied = chunk.copy(this.#block, this.#used);
    this.#used += copied;
    if (copied === chunk.length) return;
    this.#flushBlock();
    this.#block = Buffer.allocUnsafeSlow(Math.max(blockBytes, chunk.length - copied));
    this.#used = chunk.copy(this.#block, 0, copied);
    this.keptBytes += this.#block.length;
  }

  clear(): void {
    this.keptBytes = this.#used = 0;
    this.#parts = [];
    this.#block = nothing;
  }

  join(): Buffer {
    this.#flushBlock();
    return Buffer.concat(this.#parts);
  }

  #flushBlock(): void {
    if (this.#used === 0) return;
    this.#parts.push(this.#block.subarray(0, this.#used));
    this.#block = this.#block.subarray(this.#used);
    this.#used = 0;
  }
}

const nothing = Buffer.alloc(0);
