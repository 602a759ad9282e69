import { createHash } from "node:crypto";
import type { SnapshotHead, SnapshotKey, SnapshotLine } from "../../../openapi/client/index.ts";

/** An invalid snapshot. The message continues a sentence whose subject is the snapshot. */
export class InvalidSnapshot extends Error {
  override readonly name = "BadSnapshot";
}

export type Contents = {
  readonly head: SnapshotHead;
  readonly keys: number;
  /** Included in `keys`. */
  readonly leasedKeys: number;
  readonly valueBytes: number;
  readonly heldLocks: number;
  readonly leases: number;
  /** The time of the latest write in ISO 8601, or null if there are no keys. */
  readonly lastWriteAt: string | null;
};

/** Fits the largest value even if every byte needs a six-byte JSON escape, plus its metadata. */
const lineBytesMax = 8 * 1024 * 1024;
const newline = 10;

export type SnapshotReader = {
  /** Returns the keys that this chunk completes. Throws InvalidSnapshot. */
  take(chunk: Uint8Array): readonly SnapshotKey[];
  /** Call after the last chunk. Throws InvalidSnapshot if the snapshot is incomplete. */
  end(): Contents;
};

export function readSnapshot(): SnapshotReader {
  const hash = createHash("sha256");
  let [lines, isOver] = [0, false];
  let rest: Uint8Array = Buffer.alloc(0);
  let contents: Contents | undefined;

  const takeLine = (bytes: Uint8Array): SnapshotKey | undefined => {
    if (isOver) throw new InvalidSnapshot("is corrupt: it has data after the end marker");
    const line = parseLine(bytes, lines);
    if (line.kind === "end") {
      if (line.lines !== lines || line.sha256 !== hash.digest("hex"))
        throw new InvalidSnapshot("is corrupt: the checksum does not match");
      isOver = true;
      return undefined;
    }
    hash.update(bytes);
    lines += 1;
    contents = withLine(contents, line);
    return line.kind === "config" ? line : undefined;
  };

  return {
    take(chunk) {
      const keys: SnapshotKey[] = [];
      const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      let at = 0;
      // The previous remainder has no newline.
      for (let end = bytes.indexOf(newline, rest.length); end >= 0; end = bytes.indexOf(newline, at)) {
        const key = takeLine(bytes.subarray(at, end + 1));
        if (key !== undefined) keys.push(key);
        at = end + 1;
      }
      rest = Buffer.from(bytes.subarray(at));
      if (rest.length > lineBytesMax)
        throw lines === 0 ? notASnapshot() : new InvalidSnapshot(`is corrupt: a line exceeds ${lineBytesMax} bytes`);
      return keys;
    },
    end() {
      if (lines === 0) throw notASnapshot();
      if (!isOver || rest.length > 0 || contents === undefined) {
        throw new InvalidSnapshot(`is incomplete: it stops after ${lines} lines, without an end marker`);
      }
      return contents;
    },
  };
}

function notASnapshot(): InvalidSnapshot {
  return new InvalidSnapshot("is not a Keyhold snapshot");
}

function parseLine(bytes: Uint8Array, before: number): SnapshotLine {
  let line: SnapshotLine;
  try {
    // Not validated against the spec: the final checksum shows that a node wrote the line.
    line = JSON.parse(Buffer.from(bytes).toString("utf8")) as SnapshotLine;
  } catch {
    throw before === 0 ? notASnapshot() : new InvalidSnapshot(`is corrupt: line ${before + 1} is not valid JSON`);
  }
  if (before > 0) return line;
  if (typeof line !== "object" || line === null || line.kind !== "keyhold") throw notASnapshot();
  if (line.format !== 1)
    throw new InvalidSnapshot(`has format ${String(line.format)}, but this version reads only format 1: upgrade Keyhold`);
  return line;
}

function withLine(before: Contents | undefined, line: Exclude<SnapshotLine, { readonly kind: "end" }>): Contents {
  if (line.kind === "keyhold") {
    return { head: line, keys: 0, leasedKeys: 0, valueBytes: 0, heldLocks: 0, leases: 0, lastWriteAt: null };
  }
  if (before === undefined) throw notASnapshot();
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
      throw new InvalidSnapshot(`is corrupt: unknown record ${JSON.stringify(line).slice(0, 80)}`);
  }
}
