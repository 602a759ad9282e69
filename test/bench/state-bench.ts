/**
 * Measures the CPU time that one node's state machine spends on a put and on a lock cycle: apply, checkpoints and compaction, without
 * clients, log or network. Compaction starts after 100,000 writes, and the oldest chunks of versions go after about 500,000 puts.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type AppliedEntry, applyEntries } from "../../src/machine/apply.ts";
import type { CommandBody } from "../../src/machine/command.ts";
import { readChanges } from "../../src/machine/config/change-log.ts";
import { metaKey } from "../../src/machine/state/keys.ts";
import { readMeta, writeInitialState } from "../../src/machine/state/meta.ts";
import { StagedTables } from "../../src/machine/state/staged-tables.ts";
import type { Revision } from "../../src/machine/types.ts";
import { clusterVersionSupported } from "../../src/machine/versions.ts";
import { toClusterTimeMs, toLogIndex, toTerm } from "../../src/raft/types.ts";
import { stateWriteLimits } from "../../src/replica/checkpointer.ts";
import { LmdbStorage } from "../../src/storage/lmdb-storage.ts";
import { make } from "../machine/machine-fixture.ts";
import { optionsFor } from "../storage/storage-options.ts";
import { keyNames } from "./key-names.ts";

/** The puts per lap, and the number of keys. */
export type StateBenchOptions = { readonly puts: number; readonly laps: number; readonly keys: number; readonly json?: boolean };

/** Entries that are applied together. */
const together = 20;
const mapSizeBytes = 2 ** 33;
const template = make.put("", "x".repeat(256));
/** The most entries that a node applies between checkpoints by default. */
const entriesMax = 50_000;

/**
 * Prints the CPU time (all threads) and rows per put for each lap, then the time to read all
 * history.
 */
export async function runStateBench({ puts, laps, keys, json }: StateBenchOptions): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-state-"));
  const storage = await LmdbStorage.open({ ...optionsFor(directory), mapSizeBytes, pinnedFileBytesMax: mapSizeBytes });
  const tables = new StagedTables(storage.tables);
  writeInitialState(tables, { storeId: "bench", membership: storage.log.base.membership });
  // Raise the quota, since a rejected put would look like a cheap one.
  tables.put("meta", metaKey, { ...readMeta(tables), quotaBytes: mapSizeBytes / 2, clusterVersion: clusterVersionSupported });
  const writes = new Writes(storage, tables);
  const reports: object[] = [];
  const tell = (report: Readonly<Record<string, number>>) => {
    reports.push(report);
    if (json !== true) process.stdout.write(`${JSON.stringify(report)}\n`);
  };
  try {
    let index = 0;
    const put = async (count: number, nextKey: () => string): Promise<void> => {
      for (const end = index + count; index < end; ) {
        applyEntries(
          tables,
          Array.from({ length: together }, () =>
            entryOf(++index, { ...template, key: nextKey(), value: template.value.slice() }),
          ),
        );
        await writes.next();
      }
      await writes.finish();
    };
    await put(keys, () => `bench/${index % keys}`);
    const nextKey = keyNames(keys);
    for (let lap = 0; lap < laps; lap++) {
      const [before, rowsBefore, beginMs] = [process.cpuUsage(), writes.rows, performance.now()];
      await put(puts, nextKey);
      tell({
        puts: index,
        cpuUsPerPut: cpuUs(before, puts),
        usPerPut: rounded(((performance.now() - beginMs) * 1000) / puts),
        rowsPerPut: rounded((writes.rows - rowsBefore) / puts),
      });
    }
    const before = process.cpuUsage();
    const changes = readAll(tables);
    tell({ changesRead: changes, cpuUsPerChange: cpuUs(before, changes) });
    for (let lap = 0; lap < laps; lap++) {
      const before = process.cpuUsage();
      for (let cycles = 0; cycles < puts / 2; cycles += together) {
        const { revision } = readMeta(tables);
        const names = Array.from({ length: together }, (_, i) => `lock/${i}`);
        const acquires = names.map((name) => make.acquire(name));
        const releases = names.map((name, i) => make.release(name, `l${revision + i + 1}`, revision + i + 1));
        for (const bodies of [acquires, releases]) {
          const applied = applyEntries(
            tables,
            bodies.map((body) => entryOf(++index, body)),
          );
          if (applied.some(({ outcome }) => outcome?.ok !== true)) throw new Error("a lock command failed");
          await writes.next();
        }
      }
      await writes.finish();
      tell({ cpuUsPerLockCycle: cpuUs(before, puts / 2) });
    }
    if (json === true) process.stdout.write(`${JSON.stringify({ command: "state", reports })}\n`);
  } finally {
    await storage.close();
    rmSync(directory, { recursive: true });
  }
}

/** Checkpoints the state at the same thresholds as a node. */
class Writes {
  rows = 0;
  #entries = 0;
  readonly #storage: LmdbStorage;
  readonly #tables: StagedTables;
  #inFlight: Promise<void> | undefined;

  constructor(storage: LmdbStorage, tables: StagedTables) {
    this.#storage = storage;
    this.#tables = tables;
  }

  async next(): Promise<void> {
    const { accumulatedRows, accumulatedBytes } = this.#tables;
    this.#entries += together;
    const { rowsMax, valueBytesMax } = stateWriteLimits;
    if (accumulatedRows < rowsMax && accumulatedBytes < valueBytesMax && this.#entries < entriesMax) return;
    await this.#inFlight;
    this.#begin();
  }

  async finish(): Promise<void> {
    await this.#inFlight;
    this.#begin();
    await this.#inFlight;
  }

  #begin(): void {
    const rows = this.#tables.freeze();
    this.rows += rows.length;
    this.#entries = 0;
    this.#inFlight = new Promise((resolve) => {
      this.#storage.writeTables(rows, () => {
        this.#tables.settle();
        resolve();
      });
    });
  }
}

function entryOf(index: number, body: CommandBody): AppliedEntry {
  const request = { id: `request-number-${String(index).padStart(20, "0")}`, fingerprint: `${index}`, since: null };
  return {
    index: toLogIndex(index),
    term: toTerm(1),
    clusterTimeMs: toClusterTimeMs(Math.floor(index / 10)),
    wallTimeMs: 1_700_000_000_000 + index,
    payload: { kind: "command", command: { request, caller: null, body } },
  };
}

function readAll(tables: StagedTables): number {
  let { compactRevision: after } = readMeta(tables);
  let changes = 0;
  for (;;) {
    const batches = readChanges(tables, { after, batchesMax: 500, bytesMax: Number.POSITIVE_INFINITY });
    const last: Revision | undefined = batches.ok ? batches.value.at(-1)?.revision : undefined;
    if (!batches.ok || last === undefined) return changes;
    changes += batches.value.length;
    after = last;
  }
}

function cpuUs(before: NodeJS.CpuUsage, count: number): number {
  const { user, system } = process.cpuUsage(before);
  return rounded((user + system) / count);
}

function rounded(value: number): number {
  return Math.round(value * 10) / 10;
}
