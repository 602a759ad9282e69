/**
 * One open LMDB environment: its databases, and the read transaction that pins the last completed
 * write. LMDB shows a write to readers slightly before it reports completion. Reads through the pin
 * do not see it until `advance`, so reads never run ahead of what was reported durable.
 */

import { join } from "node:path";
import { type Database, type DatabaseOptions, open, type RootDatabase } from "lmdb";
import { assert } from "../../core/base/assert.ts";
import { type TableName, tableNames } from "../../core/machine/state/tables.ts";
import type { Cipher } from "../security/encryption.ts";
import { CommitFailure, invalidKeySize } from "./errors.ts";
import { growthBytes, type TreeShape } from "./growth.ts";
import { PlannedWrite } from "./planned-write.ts";
import { makeSpaceToOpen, Reserve } from "./reserve.ts";

/**
 * Address space beyond the planned map, in case the plan is too small. LMDB would remap a full map
 * under its readers.
 */
export const mapSlackBytes = 256 * 1024 * 1024;

/** lmdb stores no longer key, whatever the page size. Its own reads accept up to 20,000 bytes. */
const storedKeyBytesMax = 4026;

/** UTF-8, whose byte order is the order of code points. */
const textKeys = {
  writeKey(key: string, target: Buffer, start: number): number {
    return start + target.write(key, start, "utf8");
  },
  readKey(source: Buffer, start: number, end: number): string {
    if (end - start > storedKeyBytesMax) throw new Error(invalidKeySize);
    return source.toString("utf8", start, end);
  },
};

// lmdb's types declare a key encoder only for the root database.
const tableOptions: DatabaseOptions & { readonly keyEncoder: typeof textKeys } = {
  encoding: "binary",
  keyEncoder: textKeys,
};

/**
 * A reference-counted transaction. It ends when its last user is done and newer data has been read.
 * lmdb's types lack `use`.
 */
type ReadTransaction = ReturnType<Database["useReadTransaction"]> & { use(): void };
type MachineTables = { readonly [Name in TableName]: Database<Uint8Array, string> };

/** A reading is closed after this long. Reads are short, so an older one has been leaked. */
const readingMsMax = 5_000;

/** A pinned view of the state. `ended` is set after `end` or after a timeout. */
export type Reading = {
  readonly pin: Environment["pin"];
  readonly untilMs: number;
  ended: boolean;
  readonly end: () => void;
};

type Statistics = TreeShape &
  Readonly<Record<"pageSize" | "lastPageNumber" | "mapSize", number>> & {
    readonly root: TreeShape;
    readonly free: TreeShape;
  };

/** An open environment. The caller must close it. */
export class Environment {
  readonly root: RootDatabase<Uint8Array, string>;
  readonly tables: MachineTables;
  /** Undefined if the rows are not encrypted. */
  readonly cipher: Cipher | undefined;
  /** Pass it to every read: `db.get(key, environment.pin)`. */
  pin: { transaction: ReadTransaction };
  #users = 0;
  #idle: (() => void) | undefined;
  #closed: Promise<void> | undefined;
  readonly #readings = new Set<Reading>();
  readonly #reserve: Reserve;

  /**
   * Opens or creates the environment in `path`. The directory must have been checked. Rejects with
   * DiskFull when the disk is full.
   */
  static async open(
    path: string,
    {
      mapSizeBytes,
      cipher,
    }: { readonly mapSizeBytes: number; readonly cipher?: Cipher | undefined },
  ): Promise<Environment> {
    const { isNew } = await makeSpaceToOpen(path);
    const root = open<Uint8Array, string>(path, {
      // In 80 power cuts, acknowledged writes were lost with overlapping sync, and none without it.
      overlappingSync: false,
      encoding: "binary",
      keyEncoder: textKeys,
      // Each write is one explicit batch. Waiting for the end of the event-loop iteration would
      // only add latency.
      eventTurnBatching: false,
      maxDbs: tableNames.length + 8,
      mapSize: mapSizeBytes + mapSlackBytes,
      noSubdir: false,
      // lmdb's types lack this option.
      ...{ permissionsMode: 0o600 },
    });
    const reserve = new Reserve(join(path, "data.mdb"));
    const table = (name: TableName) => [
      name,
      root.openDB<Uint8Array, string>(`table.${name}`, tableOptions),
    ];
    try {
      if (isNew) await reserve.forNewFile();
      // Outside a transaction, lmdb would commit and sync each new table on the main thread.
      const tables = await root.transaction(
        () => Object.fromEntries(tableNames.map(table)) as MachineTables,
      );
      return new Environment({ root, tables, reserve, cipher });
    } catch (error) {
      await root.close();
      reserve.close();
      throw error;
    }
  }

  private constructor(
    parts: Pick<Environment, "root" | "tables" | "cipher"> & { readonly reserve: Reserve },
  ) {
    const { root } = parts;
    this.root = root;
    this.tables = parts.tables;
    this.cipher = parts.cipher;
    this.#reserve = parts.reserve;
    this.pin = pinned(root);
  }

  /** Makes all completed writes visible to reads. Iterations in progress keep their state. */
  advance(): void {
    const before = this.pin.transaction;
    this.root.resetReadTxn();
    this.pin = pinned(this.root);
    before.done();
    const nowMs = performance.now();
    for (const reading of this.#readings) if (reading.untilMs < nowMs) reading.end();
  }

  /**
   * Pins the current state until `end`, or for `readingMsMax`, so that a leaked reading cannot pin
   * pages forever.
   */
  beginReading(): Reading {
    const { pin } = this;
    pin.transaction.use();
    this.retain();
    const reading: Reading = {
      pin,
      untilMs: performance.now() + readingMsMax,
      ended: false,
      end: () => {
        if (reading.ended) return;
        reading.ended = true;
        this.#readings.delete(reading);
        pin.transaction.done();
        this.release();
      },
    };
    this.#readings.add(reading);
    return reading;
  }

  /** Ends every reading immediately, so that its pages can be reused. */
  endReadings(): void {
    for (const reading of this.#readings) reading.end();
  }

  /**
   * Bytes of the file up to the last page that was ever in use, and of the address space reserved
   * for it.
   */
  size(): { readonly bytes: number; readonly mapBytes: number } {
    const numbers = statistics(this.root);
    return { bytes: (numbers.lastPageNumber + 1) * numbers.pageSize, mapBytes: numbers.mapSize };
  }

  /**
   * `size`, plus the bytes in use: the pages of every tree, the free list and the two meta pages.
   * The rest is free, or will be once old readers end.
   */
  usage(): { readonly bytes: number; readonly usedBytes: number; readonly mapBytes: number } {
    const { root, free, pageSize } = statistics(this.root);
    const databases: readonly TreeShape[] = Object.values(this.tables).map((database) =>
      statistics(database),
    );
    const pages = [root, free, ...databases].reduce((sum, tree) => sum + pagesOf(tree), 2);
    return { ...this.size(), usedBytes: pages * pageSize };
  }

  /** Returns an empty write to fill and commit. Only one may exist at a time. */
  plan(): PlannedWrite<TableName> {
    return new PlannedWrite(this.tables, statistics(this.root).pageSize);
  }

  /** An upper bound on the file size after `write` is committed. */
  reachOf(write: PlannedWrite<TableName>): number {
    const { lastPageNumber, pageSize, free } = statistics(this.root);
    return (lastPageNumber + 1) * pageSize + growthBytes(write.changes(), free, pageSize);
  }

  /**
   * Commits `write` atomically and resolves after fsync. Rejects with DiskFull, before calling
   * LMDB, if the file cannot grow enough. Any other failure is a CommitFailure with LMDB's reason.
   */
  async commit(write: PlannedWrite<TableName>): Promise<void> {
    await this.#reserve.upTo(this.reachOf(write));
    try {
      await this.root.batch(() => write.execute());
    } catch (error) {
      const reason = await commitReason(error);
      throw new CommitFailure(reason.message, { cause: reason });
    }
    await this.#reserve.flushCommit();
  }

  /** Keeps the environment open until `release`. */
  retain(): void {
    this.#users++;
  }

  release(): void {
    this.#users--;
    if (this.#users === 0) this.#idle?.();
  }

  /**
   * Closes once all users have called `release`, because a cursor on a closed environment crashes
   * LMDB. Idempotent. Open readings are ended immediately by default, or after their timeout if
   * `readings` is "wait".
   */
  close(options: { readonly readings: "wait" | "end" } = { readings: "end" }): Promise<void> {
    this.#closed ??= this.#close(options);
    return this.#closed;
  }

  async #close(options: { readonly readings: "wait" | "end" }): Promise<void> {
    const timer =
      options.readings === "wait"
        ? setTimeout(() => this.endReadings(), readingMsMax).unref()
        : this.endReadings();
    if (this.#users > 0) {
      await new Promise<void>((resolve) => {
        this.#idle = resolve;
      });
    }
    if (timer !== undefined) clearTimeout(timer);
    this.pin.transaction.done();
    await this.root.close();
    this.#reserve.close();
  }
}

/** lmdb's types do not describe its statistics. */
function statistics(database: { getStats(): unknown }): Statistics {
  const numbers = database.getStats() as Statistics;
  assert(Number.isSafeInteger(numbers.lastPageNumber), "LMDB's statistics have no lastPageNumber");
  return numbers;
}

function pagesOf(tree: TreeShape): number {
  return tree.treeBranchPageCount + tree.treeLeafPageCount + tree.overflowPages;
}

function pinned(root: RootDatabase<Uint8Array, string>): Environment["pin"] {
  return { transaction: root.useReadTransaction() as ReadTransaction };
}

/** Milliseconds to wait for the reason of a failed commit; some failures never give one. */
const reasonTimeoutMs = 1000;

/**
 * lmdb rejects a commit with a generic error that holds a promise, which later rejects with the
 * actual reason.
 */
function commitReason(error: unknown): Promise<Error> {
  const general = error instanceof Error ? error : new Error(String(error));
  const reason: unknown = "commitError" in general ? general.commitError : undefined;
  if (!(reason instanceof Promise)) return Promise.resolve(general);
  const late = new Promise<Error>((resolve) =>
    setTimeout(resolve, reasonTimeoutMs, general).unref(),
  );
  const found = reason.then(
    () => general,
    (cause: unknown) => (cause instanceof Error ? cause : general),
  );
  return Promise.race([found, late]);
}
