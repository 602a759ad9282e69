import { createHash } from "node:crypto";
import type { SnapshotHead, SnapshotLine } from "../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../core/machine/versions.ts";
import { decryptStream, streamMagic, UndecryptableStream } from "../security/encrypted-stream.ts";
import { type Keyring, keyIdIn } from "../security/encryption.ts";
import { tablesFormat } from "../storage/rows.ts";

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
  /** The number of rows in each table but `config`. Empty unless it is a full snapshot. */
  readonly rows: Readonly<Record<string, number>>;
  /** The time of the latest write in ISO 8601, or null if there are no keys. */
  readonly lastWriteAt: string | null;
};

/** Fits the largest value even if every byte needs a six-byte JSON escape, plus its metadata. */
const lineBytesMax = 8 * 1024 * 1024;
const newline = 10;

/** A stored snapshot, which can be read more than once. */
export type SnapshotFile = {
  readonly read: () => AsyncIterable<Uint8Array>;
  /** Any of them may have encrypted it. */
  readonly masterKeys: Keyring | undefined;
};

export type SnapshotReader = {
  /** Returns the lines that this chunk completes. Throws InvalidSnapshot. */
  take(chunk: Uint8Array): readonly SnapshotLine[];
  /** Call after the last chunk. Throws InvalidSnapshot if the snapshot is incomplete. */
  end(): Contents;
};

/**
 * Nodes up to 1.3.0 adapted a file to the CLI that saved it. Such a file has a row in one of these
 * tables, and its true versions in `actual` or `actualClusterVersion`.
 */
const markerTables = ["of a newer release", "of a later release"];

/** With `isCopy`, it accepts a snapshot that only a newer release can restore. */
export function readSnapshot({ isCopy = false } = {}): SnapshotReader {
  const hash = createHash("sha256");
  let [lines, isOver] = [0, false];
  let rest: Uint8Array = Buffer.alloc(0);
  let contents: Contents | undefined;

  const takeLine = (bytes: Uint8Array): SnapshotLine | undefined => {
    if (isOver) throw new InvalidSnapshot("is corrupt: it has data after the end marker");
    const line = parseLine(bytes, lines);
    if (line.kind === "end") {
      if (line.lines !== lines || line.sha256 !== hash.digest("hex"))
        throw new InvalidSnapshot("is corrupt: the checksum does not match");
      isOver = true;
      return line;
    }
    hash.update(bytes);
    lines += 1;
    if (line.kind === "keyhold" && !isCopy) checkRestorable(line);
    if (line.kind === "row" && markerTables.includes(line.table)) return undefined;
    contents = withLine(contents, line);
    return line;
  };

  return {
    take(chunk) {
      const taken: SnapshotLine[] = [];
      const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      let at = 0;
      // The previous remainder has no newline.
      for (
        let end = bytes.indexOf(newline, rest.length);
        end >= 0;
        end = bytes.indexOf(newline, at)
      ) {
        const line = takeLine(bytes.subarray(at, end + 1));
        if (line !== undefined) taken.push(line);
        at = end + 1;
      }
      rest = Buffer.from(bytes.subarray(at));
      if (rest.length > lineBytesMax)
        throw lines === 0
          ? notASnapshot()
          : new InvalidSnapshot(`is corrupt: a line exceeds ${lineBytesMax} bytes`);
      return taken;
    },
    end() {
      if (lines === 0) throw notASnapshot();
      if (!isOver || rest.length > 0 || contents === undefined) {
        throw new InvalidSnapshot(
          `is incomplete: it stops after ${lines} lines, without an end marker`,
        );
      }
      return contents;
    },
  };
}

/** Reads the whole file. Rejects with InvalidSnapshot, or with the error of a read. */
export async function checkSnapshot(
  file: SnapshotFile,
  options: { readonly isCopy?: boolean } = {},
): Promise<Contents & { readonly isEncrypted: boolean }> {
  const reader = readSnapshot(options);
  let isEncrypted = true;
  const onPlain = () => {
    isEncrypted = false;
  };
  for await (const chunk of plaintextOf(file, onPlain)) reader.take(chunk);
  return { ...reader.end(), isEncrypted };
}

/** Reads only the start of the file. Rejects like `checkSnapshot`. */
export async function headOf(file: SnapshotFile): Promise<SnapshotHead> {
  for await (const [line] of linesIn(file)) if (line?.kind === "keyhold") return line;
  throw notASnapshot();
}

/** Reads the id of the key that a file needs from its first bytes. Undefined for clear text. */
export async function keyIdOf(chunks: AsyncIterable<Uint8Array>): Promise<string | undefined> {
  // The first record follows the magic and its own four-byte length, and starts with a four-byte
  // id.
  const recordAt = streamMagic.length + 4;
  let start = Buffer.alloc(0);
  for await (const chunk of chunks) {
    start = Buffer.concat([start, chunk]);
    if (start.length >= recordAt + 4) break;
  }
  const isEncrypted = streamMagic.equals(start.subarray(0, streamMagic.length));
  return isEncrypted ? keyIdIn(start.subarray(recordAt)) : undefined;
}

/** Yields the file's lines in batches. It may throw InvalidSnapshot after the last one. */
export async function* linesIn(file: SnapshotFile): AsyncIterable<readonly SnapshotLine[]> {
  const reader = readSnapshot();
  for await (const chunk of plaintextOf(file)) yield reader.take(chunk);
  reader.end();
}

async function* plaintextOf(
  { read, masterKeys }: SnapshotFile,
  onPlain?: () => void,
): AsyncIterable<Uint8Array> {
  const chunks = read()[Symbol.asyncIterator]();
  try {
    let start = Buffer.alloc(0);
    while (start.length < streamMagic.length) {
      const next = await chunks.next();
      if (next.done === true) break;
      start = Buffer.concat([start, next.value]);
    }
    const all = (async function* () {
      yield start;
      yield* { [Symbol.asyncIterator]: () => chunks };
    })();
    if (!streamMagic.equals(start.subarray(0, streamMagic.length))) {
      onPlain?.();
      yield* all;
    } else if (masterKeys === undefined)
      throw new InvalidSnapshot(
        "is encrypted: pass its key with --encryption-key-file or KEYHOLD_ENCRYPTION_KEY_FILE",
      );
    else yield* decryptStream(all, masterKeys);
  } catch (cause) {
    throw cause instanceof UndecryptableStream
      ? new InvalidSnapshot(cause.message, { cause })
      : cause;
  } finally {
    await chunks.return?.();
  }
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
    throw before === 0
      ? notASnapshot()
      : new InvalidSnapshot(`is corrupt: line ${before + 1} is not valid JSON`);
  }
  const isObject = typeof line === "object" && line !== null;
  if (before > 0 && !isObject)
    throw new InvalidSnapshot(`is corrupt: line ${before + 1} is not a JSON object`);
  if (before > 0) return line;
  if (!isObject || line.kind !== "keyhold") throw notASnapshot();
  if (line.format !== 1)
    throw new InvalidSnapshot(
      `has format ${String(line.format)}, but this version reads only format 1: upgrade Keyhold`,
    );
  const { actualClusterVersion: clusterVersion, ...rest } = line;
  if (clusterVersion !== undefined) return { ...rest, clusterVersion };
  const { actual, rowFormat: _, ...common } = line;
  return actual === undefined ? line : { ...common, ...actual };
}

function checkRestorable(head: SnapshotHead): void {
  if (head.clusterVersion > clusterVersionSupported || (head.rowFormat ?? 0) > tablesFormat)
    throw new InvalidSnapshot(
      `was saved by a newer release, at cluster version ${head.clusterVersion}: upgrade Keyhold`,
    );
}

function withLine(
  before: Contents | undefined,
  line: Exclude<SnapshotLine, { readonly kind: "end" }>,
): Contents {
  if (line.kind === "keyhold") {
    return {
      head: line,
      keys: 0,
      leasedKeys: 0,
      valueBytes: 0,
      heldLocks: 0,
      leases: 0,
      rows: {},
      lastWriteAt: null,
    };
  }
  if (before === undefined) throw notASnapshot();
  switch (line.kind) {
    case "lock":
      return { ...before, heldLocks: before.heldLocks + (line.holders.length > 0 ? 1 : 0) };
    case "lease":
      return {
        ...before,
        leases: before.leases + 1,
      };
    case "row":
      return {
        ...before,
        rows: { ...before.rows, [line.table]: (before.rows[line.table] ?? 0) + 1 },
      };
    case "config": {
      const { lastWriteAt, keys, leasedKeys, valueBytes } = before;
      return {
        ...before,
        keys: keys + 1,
        leasedKeys: leasedKeys + (line.leaseId === null ? 0 : 1),
        valueBytes: valueBytes + Buffer.byteLength(line.value, line.encoding ?? "utf8"),
        lastWriteAt:
          lastWriteAt === null || line.updatedAt > lastWriteAt ? line.updatedAt : lastWriteAt,
      };
    }
    default:
      throw new InvalidSnapshot("is corrupt: it has a line of an unknown kind");
  }
}
