// A data directory of format 2 holds the JSON file BIRTH and, in state-NNNNNNNN/, one LMDB
// environment with the vote, the log and the tables. Each record is a CRC-32 followed by
// MessagePack.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Database, open, type RootDatabase } from "lmdb";
import { Packr } from "msgpackr";
import {
  type HardState,
  type Membership,
  type NodeId,
  type SnapshotMeta,
  toLogIndex,
} from "../../../core/raft/types.ts";
import { checkDataFile } from "../../storage/data-file.ts";
import { CorruptRecord } from "../../storage/errors.ts";
import { unpackExactly } from "../../storage/message-pack.ts";
import { verifyChecksum } from "../../storage/records.ts";
import { parseMembership, snapshotMeta } from "../../storage/snapshot-format.ts";
import {
  type Command,
  type LogEntry,
  type RowReader,
  type Rows,
  type Table,
  tables,
} from "./types.ts";

export const birthName = "BIRTH";

export type Birth = { readonly instanceId: string; readonly genesis: Membership };

/** Throws CorruptRecord when the file is damaged. */
export function readBirth(directory: string): Birth {
  const text = readFileSync(join(directory, birthName), "utf8");
  try {
    const { instanceId, genesis } = JSON.parse(text) as Readonly<Record<string, unknown>>;
    if (typeof instanceId !== "string") throw new TypeError("the instance id is missing");
    return { instanceId, genesis: parseMembership(genesis) };
  } catch (cause) {
    throw new CorruptRecord(birthName, "file", String(cause), { cause });
  }
}

type Identity = {
  readonly formatVersion: number;
  readonly clusterId: string;
  readonly nodeId: NodeId;
};
type Bytes = Database<Uint8Array, Buffer>;

const packr = new Packr({
  useRecords: false,
  copyBuffers: true,
  moreTypes: false,
  int64AsType: "number",
});
const binary = { encoding: "binary", keyEncoding: "binary" } as const;

/**
 * A format 2 state, opened read-only. Every read verifies its checksum and throws CorruptRecord on
 * damage.
 */
export class Format2State implements RowReader {
  readonly #root: RootDatabase<Uint8Array, Buffer>;
  readonly #databases = new Map<string, Bytes | undefined>();

  constructor(path: string) {
    checkDataFile(join(path, "data.mdb"), "read");
    this.#root = open<Uint8Array, Buffer>(path, {
      ...binary,
      readOnly: true,
      noSubdir: false,
      maxDbs: tables.length + 8,
    });
    for (const name of ["node", "log", ...tables.map((table) => `table.${table}`)]) {
      this.#databases.set(name, this.#root.openDB<Uint8Array, Buffer>(name, binary));
    }
  }

  get identity(): Identity {
    return this.#nodeRecord("identity") as Identity;
  }

  get hardState(): HardState {
    return this.#nodeRecord("hardState") as HardState;
  }

  get base(): SnapshotMeta {
    return snapshotMeta(this.#nodeRecord("base"));
  }

  /** Every entry after `base`, in order. */
  *entries(): Generator<LogEntry, void> {
    let expected = this.base.lastIncludedIndex + 1;
    for (const { value } of this.#all("log")) {
      const [index, term, clusterTimeMs, wallTimeMs, ...payload] = decode(
        value,
        "log",
        expected,
      ) as readonly unknown[];
      if (index !== expected) throw new CorruptRecord("log", expected, "the entry is missing");
      yield {
        index: toLogIndex(expected),
        term,
        clusterTimeMs,
        wallTimeMs,
        payload: payloadOf(payload),
      } as LogEntry;
      expected += 1;
    }
  }

  get<Name extends Table>(table: Name, key: string): Rows[Name] | undefined {
    const bytes = this.#database(`table.${table}`).get(Buffer.from(key));
    return bytes && (decode(bytes, table, key) as Rows[Name]);
  }

  keys(
    table: Table,
    { from, below }: { readonly from: string; readonly below: string },
  ): Iterable<string> {
    return this.#database(`table.${table}`)
      .getKeys({ start: Buffer.from(from), end: Buffer.from(below) })
      .map((key) => key.toString());
  }

  *rows<Name extends Table>(table: Name): Generator<readonly [key: string, row: Rows[Name]], void> {
    for (const { key, value } of this.#all(`table.${table}`)) {
      yield [key.toString(), decode(value, table, key.toString()) as Rows[Name]];
    }
  }

  close(): Promise<void> {
    return this.#root.close();
  }

  /** A damaged page can end a scan early, so the rows are counted against the database's header. */
  *#all(name: string): Generator<{ readonly key: Buffer; readonly value: Uint8Array }, void> {
    const database = this.#database(name);
    let count = 0;
    for (const row of database.getRange({ start: Buffer.of(0) })) {
      count += 1;
      yield row;
    }
    const { entryCount } = database.getStats() as { readonly entryCount: number };
    if (count !== entryCount)
      throw new CorruptRecord(name, "end", `found ${count} of ${entryCount} rows`);
  }

  #nodeRecord(key: string): unknown {
    const bytes = this.#database("node").get(Buffer.from(key));
    if (bytes === undefined) throw new CorruptRecord("node", key, "the record is missing");
    // A numeric key selects the checksum that does not cover the key, which these records have.
    return decode(bytes, `node/${key}`, 0);
  }

  #database(name: string): Bytes {
    const database = this.#databases.get(name);
    if (database === undefined) throw new CorruptRecord(name, "start", "the table is missing");
    return database;
  }
}

function decode(bytes: Uint8Array, table: string, key: number | string): unknown {
  return unpackExactly(packr, verifyChecksum(bytes, table, key));
}

function payloadOf([kind, detail, , command]: readonly unknown[]): LogEntry["payload"] {
  if (kind === "command")
    return { kind, command: unpackExactly(packr, command as Uint8Array) as Command };
  if (kind === "membership") return { kind, membership: parseMembership(detail) };
  if (kind === "clusterVersion") return { kind, version: detail as number };
  return { kind: kind as "noop" | "clock" };
}
