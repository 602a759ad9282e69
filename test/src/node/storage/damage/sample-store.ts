/** A real data directory with random rows, and a model of what it held after each checkpoint. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { compareKeys } from "../../../../../src/core/machine/state/tables.ts";
import { keyringOf } from "../../../../../src/node/security/encryption.ts";
import { openDataKeys } from "../../../../../src/node/storage/data-keys.ts";
import { LmdbStorage } from "../../../../../src/node/storage/lmdb-storage.ts";
import { appliedAt, baseAt, logWrite, noop } from "../../../../contracts/entries.ts";
import type { RandomStream } from "../../../../simulation/world/random.ts";
import { optionsFor } from "../storage-options.ts";

/** These tables accept the same made-up rows. Long keys make a deep tree. */
const shapes = {
  locks: { keys: 300, padding: 0 },
  holdings: { keys: 150, padding: 400 },
  roles: { keys: 8, padding: 0 },
};
export const sampleTables = Object.keys(shapes);

/** By table and key. */
export type Rows = Record<string, Map<string, { text: string }>>;

export const dataFileIn = (directory: string) => join(directory, "state-00000001", "data.mdb");

export function openSample(directory: string, isEncrypted: boolean, more = {}) {
  const cipher = openDataKeys(
    directory,
    isEncrypted ? keyringOf([Buffer.alloc(32, 1)]) : undefined,
  );
  return LmdbStorage.open({ ...optionsFor(directory), logSegmentBytes: 32_768, cipher, ...more });
}

export function sortedRows(rows: Rows, table: string) {
  return [...(rows[table] ?? [])].sort(([a], [b]) => compareKeys(a, b));
}

/** Writes a checkpoint with random puts and deletes, and returns the rows after it. */
export async function checkpoint(
  storage: LmdbStorage,
  before: Rows,
  random: RandomStream,
  { changes = 60, deleteShare = 0.3, scale = 1 } = {},
): Promise<Rows> {
  const index = storage.log.lastIndex + 1;
  const rows = Object.fromEntries(sampleTables.map((table) => [table, new Map(before[table])]));
  const writes = [appliedAt(baseAt(index, 1))];
  for (let i = 0; i < changes; i++) {
    const table = random.pick(sampleTables);
    const number = random.integer(1, shapes[table].keys * scale);
    // UTF-16 and UTF-8 order the last two differently.
    const key = ["k", "\uffee", "😀"][number % 3] + number + "-".repeat(shapes[table].padding);
    const length = random.chance(0.08) ? random.integer(2_000, 14_000) : random.integer(8, 90);
    const text = "".padEnd(length, `${index}.${i} `);
    const record = random.chance(deleteShare) ? undefined : { text, holders: [], grants: [] };
    if (record === undefined) rows[table].delete(key);
    else rows[table].set(key, record);
    writes.push({ table, key, record });
  }
  await new Promise((done) => storage.writeLog(logWrite({ entries: [noop(index, 1)] }), done));
  await new Promise((done) => storage.writeTables(writes, done));
  return rows;
}

export type Sample = {
  directory: string;
  isEncrypted: boolean;
  /** By applied index. */
  states: Rows[];
  files: Buffer[];
};

export async function createSample(
  directory: string,
  isEncrypted: boolean,
  random: RandomStream,
): Promise<Sample> {
  const storage = await openSample(directory, isEncrypted);
  const [states, files] = [[{}], [readFileSync(dataFileIn(directory))]];
  for (let index = 1, last = random.integer(10, 13); index <= last; index++) {
    const changes = index === 1 ? 700 : random.pick([3, 20, 80]);
    states.push(await checkpoint(storage, states.at(-1), random, { changes }));
    files.push(readFileSync(dataFileIn(directory)));
  }
  await storage.close();
  return { directory, isEncrypted, states, files };
}
