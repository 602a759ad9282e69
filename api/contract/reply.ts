import type { Result } from "../../src/core/base/result.ts";
import type { LeaseId } from "../../src/core/service/service.ts";

/** A finite body that is generated while it is sent. */
export type BodyParts = {
  /**
   * Returns the next chunk, which may be empty, or null at the end. An error is logged and aborts
   * the connection.
   */
  next(): Result<string | null, string>;
  /** Called exactly once, on success or failure. */
  close(): void;
};

/** A body whose chunks are produced by events. It may be endless. */
export type BodyStream = {
  /** Returns the next chunk, "" if none is ready, or null at the end. */
  next(): Uint8Array | "" | null;
  /** Called after `next` returned "". Must call `go` once, when a chunk or the end is ready. */
  whenReady(go: () => void): void;
  /** Called exactly once, on success or failure. */
  close(): void;
};

/** An HTTP response before it is written. `headers` is a flat list of names and values. */
export type Reply = {
  readonly status: number;
  readonly headers: readonly string[];
  readonly body: string | Uint8Array;
  /** The lease of a grant or a renewal. A socket that receives the reply gets its lock notices. */
  readonly leaseId?: LeaseId | undefined;
  /** The Content-Security-Policy of a page. The default policy allows nothing. */
  readonly pagePolicy?: "ui" | "viewer" | "sdk";
  /** The rest of the body, after `body`. */
  readonly rest?: BodyParts;
  /** Sent for as long as the client stays connected. It cannot be combined with `rest`. */
  readonly stream?: BodyStream;
};
