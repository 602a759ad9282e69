/**
 * Receives snapshot chunks on the peer port, with limits on their size, their number and the
 * sender's silence.
 */

import { Buffer } from "node:buffer";
import type { IncomingMessage, ServerResponse } from "node:http";
import { messageOf } from "../../core/base/assert.ts";
import { err, type Result } from "../../core/base/result.ts";
import type { NodeId } from "../../core/raft/types.ts";
import { TimeLimit } from "../system/time-limit.ts";
import type { Rejection } from "./rejection.ts";
import {
  type AnnouncedChunk,
  type ChunkHeader,
  type ChunkResponse,
  formatChunkResponse,
  parseChunkHeaders,
  progressIntervalMs,
} from "./snapshot-chunks.ts";

/** Rejects if the chunk could not be stored. The sender may then retry it. */
export type OnSnapshotChunk = (
  from: NodeId,
  header: ChunkHeader,
  chunk: Uint8Array,
) => Promise<ChunkResponse>;

/** The response is signed for `nonce`. */
export type ChunkRequest = {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly nonce: string;
};

export type ChunkRouteOptions = {
  /** A sender that is silent for this long within a chunk is disconnected. */
  readonly silenceMsMax: number;
  readonly onChunk: OnSnapshotChunk;
  readonly onProgress?: ((header: ChunkHeader) => void) | undefined;
  /** Sends `body` as a JSON response. */
  readonly respond: (call: ChunkRequest, body: string) => void;
  readonly reject: (call: ChunkRequest, rejection: Rejection) => void;
};

/**
 * The limit on chunks in flight: one from the leader, one from a deposed leader, and a retry of
 * each. Together with the chunk size it limits the memory that all senders can take.
 */
const chunksMax = 4;

export class ChunkRoute {
  readonly #options: ChunkRouteOptions;
  #inFlight = 0;
  #closed = false;

  constructor(options: ChunkRouteOptions) {
    this.#options = options;
  }

  /** No chunk is delivered after this. */
  close(): void {
    this.#closed = true;
  }

  /** `sender` must be authenticated. */
  take(call: ChunkRequest & { readonly sender: NodeId }): void {
    const announced = this.#validate(call.request);
    if (!announced.ok) {
      this.#options.reject(call, announced.error);
      return;
    }
    this.#inFlight += 1;
    void this.#serve(call, announced.value)
      .catch((error: unknown) => this.#failed(call, error))
      .finally(() => {
        this.#inFlight -= 1;
      });
  }

  #validate(request: IncomingMessage): Result<AnnouncedChunk, Rejection> {
    if (this.#inFlight < chunksMax) return parseChunkHeaders(request.headers);
    return err({
      status: 503,
      code: "busy",
      detail: `${chunksMax} snapshot chunks are already in flight`,
    });
  }

  async #serve(
    call: Parameters<ChunkRoute["take"]>[0],
    { bytes, ...header }: AnnouncedChunk,
  ): Promise<void> {
    const { request, response, sender } = call;
    const { silenceMsMax, onProgress } = this.#options;
    // The sender may disconnect at any time, and will then retry.
    response.on("error", () => undefined);
    const chunk = await readChunk(request, { bytes, silenceMsMax }, () => {
      response.writeProcessing();
      onProgress?.(header);
    });
    if (chunk === undefined || this.#closed) {
      request.destroy();
      return;
    }
    const result = await this.#options.onChunk(sender, header, chunk);
    this.#options.respond(call, formatChunkResponse(result));
  }

  #failed(call: Parameters<ChunkRoute["take"]>[0], error: unknown): void {
    const detail = `failed to store the snapshot chunk: ${messageOf(error)}`;
    this.#options.reject(call, { status: 500, code: "chunk_failed", detail });
  }
}

/** Resolves with the body, or with undefined if the sender went silent or disconnected. */
function readChunk(
  request: IncomingMessage,
  { bytes, silenceMsMax }: { readonly bytes: number; readonly silenceMsMax: number },
  onProgress: () => void,
): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const parts: Buffer[] = [];
    let received = 0;
    let reportedAtMs = performance.now();
    const limit = new TimeLimit(silenceMsMax, () => end(undefined));
    const end = (chunk: Uint8Array | undefined) => {
      limit.cancel();
      resolve(chunk);
    };
    // Memory grows with the bytes received, not with the announced length.
    request.on("data", (part: Buffer) => {
      limit.restart();
      parts.push(part);
      received += part.byteLength;
      if (performance.now() - reportedAtMs < progressIntervalMs) return;
      reportedAtMs = performance.now();
      onProgress();
    });
    request.on("end", () => end(received === bytes ? Buffer.concat(parts, received) : undefined));
    request.on("error", () => end(undefined));
    request.on("close", () => end(undefined));
  });
}
