/**
 * This file reads what `GET /v1/snapshot` sends, from a file or from the network, a piece at a time, and finds out whether it is complete
 * and undamaged.
 */
import { createHash } from "node:crypto";
import type { SnapshotHead, SnapshotKey, SnapshotLine } from "../../../openapi/client/index.ts";

/** What is wrong with a snapshot, as a sentence about it. */
export class BadSnapshot extends Error {
  override readonly name = "BadSnapshot";
}

/** What a snapshot holds. */
export type Contents = {
  readonly head: SnapshotHead;
  readonly keys: number;
  /** Keys that belong to a lease; they are counted in `keys`. */
  readonly leasedKeys: number;
  /** Of all values. */
  readonly valueBytes: number;
  readonly heldLocks: number;
  readonly leases: number;
  /** When a key was written last, in ISO 8601; null without keys. */
  readonly lastWriteAt: string | null;
};

/** A largest value of control characters, each of which takes six bytes of JSON, and what stands around it. */
const lineBytesMax = 8 * 1024 * 1024;
const newline = 10;

/** Takes a snapshot piece by piece. */
export type SnapshotReader = {
  /** The keys that became complete with this piece. Throws BadSnapshot. */
  take(piece: Uint8Array): readonly SnapshotKey[];
  /** To be called after the last piece. Throws BadSnapshot when the snapshot is not complete. */
  end(): Contents;
};

/** A reader at the beginning of a snapshot. */
export function readSnapshot(): SnapshotReader {
  const hash = createHash("sha256");
  let [lines, isOver] = [0, false];
  let rest: Uint8Array = Buffer.alloc(0);
  let contents: Contents | undefined;

  const takeLine = (bytes: Uint8Array): SnapshotKey | undefined => {
    if (isOver) throw new BadSnapshot("is corrupt: it has data after the end marker");
    const line = parseLine(bytes, lines);
    if (line.kind === "end") {
      if (line.lines !== lines || line.sha256 !== hash.digest("hex"))
        throw new BadSnapshot("is corrupt: the checksum does not match");
      isOver = true;
      return undefined;
    }
    hash.update(bytes);
    lines += 1;
    contents = counted(contents, line);
    return line.kind === "config" ? line : undefined;
  };

  return {
    take(piece) {
      const keys: SnapshotKey[] = [];
      const bytes = rest.length === 0 ? piece : Buffer.concat([rest, piece]);
      let at = 0;
      // What was left before has no line break.
      for (let end = bytes.indexOf(newline, rest.length); end >= 0; end = bytes.indexOf(newline, at)) {
        const key = takeLine(bytes.subarray(at, end + 1));
        if (key !== undefined) keys.push(key);
        at = end + 1;
      }
      rest = Buffer.from(bytes.subarray(at));
      if (rest.length > lineBytesMax)
        throw lines === 0 ? foreign() : new BadSnapshot(`is corrupt: a line exceeds ${lineBytesMax} bytes`);
      return keys;
    },
    end() {
      if (lines === 0) throw foreign();
      if (!isOver || rest.length > 0 || contents === undefined) {
        throw new BadSnapshot(`is incomplete: it stops after ${lines} lines, without an end marker`);
      }
      return contents;
    },
  };
}

function foreign(): BadSnapshot {
  return new BadSnapshot("is not a Keyhold snapshot");
}

function parseLine(bytes: Uint8Array, before: number): SnapshotLine {
  let line: SnapshotLine;
  try {
    // The checksum in the last line proves that a node wrote it, in the form of the document.
    line = JSON.parse(Buffer.from(bytes).toString("utf8")) as SnapshotLine;
  } catch {
    throw before === 0 ? foreign() : new BadSnapshot(`is corrupt: line ${before + 1} is not valid JSON`);
  }
  if (before > 0) return line;
  if (typeof line !== "object" || line === null || line.kind !== "keyhold") throw foreign();
  if (line.format !== 1)
    throw new BadSnapshot(`has format ${String(line.format)}, but this version reads only format 1: upgrade Keyhold`);
  return line;
}

function counted(before: Contents | undefined, line: Exclude<SnapshotLine, { readonly kind: "end" }>): Contents {
  if (line.kind === "keyhold") {
    return { head: line, keys: 0, leasedKeys: 0, valueBytes: 0, heldLocks: 0, leases: 0, lastWriteAt: null };
  }
  if (before === undefined) throw foreign();
  switch (line.kind) {
    case "lock":
      return { ...before, heldLocks: before.heldLocks + (line.holders.length > 0 ? 1 : 0) };
    case "lease":
      return { ...before, leases: before.leases + 1 };
    case "config": {
      const { lastWriteAt, keys, leasedKeys, valueBytes } = before;
      return {
        ...before,
        keys: keys + 1,
        leasedKeys: leasedKeys + (line.leaseId === null ? 0 : 1),
        valueBytes: valueBytes + Buffer.byteLength(line.value, line.encoding ?? "utf8"),
        lastWriteAt: lastWriteAt === null || line.updatedAt > lastWriteAt ? line.updatedAt : lastWriteAt,
      };
    }
    default:
      throw new BadSnapshot(`is corrupt: unknown record ${JSON.stringify(line).slice(0, 80)}`);
  }
}
