/**
 * This file is the shape of an answer of REST.
 */

import type { Result } from "../../src/base/result.ts";

/** A body that is made while it is sent. */
export type BodyParts = {
  /** The next part, which may be empty; null after the last. An error, whose text is for the log, breaks the connection off. */
  next(): Result<string | null, string>;
  /** Called once, however it ends. */
  close(): void;
};

/** A body whose parts come when they come, and that may have no end. */
export type BodyStream = {
  /** The next part; empty while there is none, null after the last. */
  next(): Uint8Array | "" | null;
  /** Called after an empty part: `go` is to be called once, when there is something, or the end. */
  whenReady(go: () => void): void;
  /** Called once, however it ends. */
  close(): void;
};

/** A finished answer. `headers` is a flat list: name, value, name, value. */
export type Reply = {
  readonly status: number;
  readonly headers: readonly string[];
  readonly body: string | Uint8Array;
  /** It is shown by browsers, and may load and ask what this node serves; by default nothing is allowed to it. */
  readonly isPage?: true;
  /** What follows `body`; default nothing. */
  readonly rest?: BodyParts;
  /** What comes after `body` for as long as the client listens; not with `rest`. */
  readonly stream?: BodyStream;
};
