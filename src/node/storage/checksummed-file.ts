/**
 * Small JSON documents in the data directory, each with a format number and a checksum. A document
 * is replaced atomically, so a crash leaves the old or the new one, and any other content is
 * damage.
 */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { messageOf } from "../../core/base/assert.ts";
import { writeAtomically, writeAtomicallyAsync } from "../system/write-file.ts";
import { withPath } from "./disk-errors.ts";
import { syncDirectory, syncPath } from "./durable-writes.ts";
import { DiskFull, isOutOfSpace, StorageError } from "./errors.ts";

/** `otherFormat` is an intact file from another version of Keyhold. */
export type FileContent =
  | { readonly kind: "absent" }
  | { readonly kind: "present"; readonly body: unknown }
  | { readonly kind: "damaged"; readonly why: string }
  | { readonly kind: "otherFormat"; readonly why: string };

/** Raise it when earlier versions cannot read what this one writes. */
const fileFormat = 2;
/** More than any of these documents needs. They hold a few numbers and names for each node. */
const fileBytesMax = 64 * 1024;

/** Throws StorageError `unreadable` if the file exists and cannot be read. */
export function readChecksummed(path: string): FileContent {
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (cause) {
    if (cause instanceof Error && "code" in cause && cause.code === "ENOENT")
      return { kind: "absent" };
    const why = messageOf(cause);
    throw new StorageError(
      "unreadable",
      `${path} cannot be read (${why}). Check that it is a file and that this user has permission to read it.`,
      { cause: withPath(cause, path) },
    );
  }
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== "object" || value === null)
      return { kind: "damaged", why: "it is not a JSON object" };
    const { format, sha256, body } = value as Readonly<Record<string, unknown>>;
    if (sha256 !== checksum(format, body)) return { kind: "damaged", why: "its checksum is wrong" };
    if (format !== fileFormat)
      return { kind: "otherFormat", why: `its format is ${String(format)}, not ${fileFormat}` };
    return { kind: "present", body };
  } catch (error) {
    return { kind: "damaged", why: messageOf(error) };
  }
}

/**
 * Replaces `path` durably, readable by its owner only. If it throws (DiskFull when the disk is
 * full), the old content is still there. It blocks the event loop, so a serving node uses
 * `writeChecksummedAsync` or a `BackgroundWriter`.
 */
export function writeChecksummed(path: string, body: object): void {
  try {
    writeAtomically(path, encode(body));
  } catch (error) {
    throw writeError(path, error);
  }
  syncDirectory(dirname(path));
}

/** As `writeChecksummed`. Await one write of a path before the next. */
export async function writeChecksummedAsync(path: string, body: object): Promise<void> {
  await writeAtomicallyAsync(path, encode(body)).catch((error: unknown) =>
    Promise.reject(writeError(path, error)),
  );
  await syncPath(dirname(path));
}

/**
 * Writes documents in order without blocking. After a failure it writes nothing more, and the node
 * must stop.
 */
export class BackgroundWriter {
  readonly #onFatal: (error: unknown) => void;
  #last: Promise<void> | undefined;

  constructor(onFatal: (error: unknown) => void) {
    this.#onFatal = onFatal;
  }

  readonly write = (path: string, body: object): void => {
    const written = Promise.resolve(this.#last).then(() => writeChecksummedAsync(path, body));
    this.#last = written;
    written.then(() => {
      if (this.#last === written) this.#last = undefined;
    }, this.#onFatal);
  };

  /**
   * Resolves when all writes so far are durable, and never settles after a failure. Undefined if
   * they are durable already.
   */
  readonly pendingWrite = (): Promise<void> | undefined =>
    this.#last?.catch(() => new Promise<void>(() => undefined));

  /** Resolves when no write is in flight. Await it before the data directory is released. */
  async close(): Promise<void> {
    await this.#last?.catch(() => undefined);
  }
}

function encode(body: object): string {
  return `${JSON.stringify({ format: fileFormat, sha256: checksum(fileFormat, body), body }, null, 2)}\n`;
}

function writeError(path: string, error: unknown): unknown {
  return isOutOfSpace(error)
    ? new DiskFull(path, { now: 0, needed: fileBytesMax }, error)
    : withPath(error, path);
}

/** Covers the format number too, or a flipped bit in it would look like another version. */
function checksum(format: unknown, body: unknown): string {
  return createHash("sha256")
    .update(JSON.stringify([format, body]))
    .digest("hex");
}
