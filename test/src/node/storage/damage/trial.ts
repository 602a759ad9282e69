/** Damages one page of a sample store, and finds out what a node would make of it. */
import { deepStrictEqual, ok } from "node:assert";
import { closeSync, cpSync, openSync, rmSync, writeSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { tableNames } from "../../../../../src/core/machine/state/tables.ts";
import { pagesOf } from "../../../../../src/node/backup/snapshot-writer.ts";
import { CorruptRecord } from "../../../../../src/node/storage/errors.ts";
import type { LmdbStorage } from "../../../../../src/node/storage/lmdb-storage.ts";
import { decodeChecked } from "../../../../../src/node/storage/records.ts";
import { baseAt } from "../../../../contracts/entries.ts";
import type { RandomStream } from "../../../../simulation/world/random.ts";
import { type Page, type PageKind, pageBytesOf, pagesIn } from "./pages.ts";
import {
  checkpoint,
  dataFileIn,
  openSample,
  type Rows,
  type Sample,
  sortedRows,
} from "./sample-store.ts";

export const harms = ["flip", "zeros", "other", "older"] as const;

export type Damage = {
  what: string;
  at: number;
  bytes: Buffer;
  /**
   * An earlier version of the same leaf, with as many rows. Each row has a valid checksum, and only
   * a checksum in the parent page could show that they are out of date.
   */
  isStaleLeaf: boolean;
  /** It comes from another place in the file, which its header shows. */
  isMoved?: boolean;
  isOlder?: boolean;
};

export function drawDamage(
  { files }: Sample,
  kind: PageKind,
  harm: (typeof harms)[number],
  random: RandomStream,
): Damage {
  const file = files.at(-1);
  const pages = pagesIn(file);
  const size = pageBytesOf(file);
  const page = random.pick(pages.filter((each) => each.kind === kind));
  const bytesAt = (source: Buffer, at: number) =>
    Buffer.concat([source.subarray(at, at + size)], size);
  const own = bytesAt(file, page.at);
  const made = (bytes: Buffer, detail = "", isStaleLeaf = false) => ({
    what: `${harm} in ${kind} page ${page.at / size} of "${page.tree}" ${detail}`,
    at: page.at,
    bytes,
    isStaleLeaf,
  });
  if (harm === "zeros") return made(Buffer.alloc(size));
  if (harm === "flip") {
    // Drawn by field, because most of a page's bits are unused or under a row's checksum.
    const [from, below] = random.chance(0.2) ? page.fields[0] : random.pick(page.fields);
    const [offset, bit] = [random.integer(from, below - 1) - page.at, random.integer(0, 7)];
    own[offset] ^= 1 << bit;
    return made(own, `at byte ${offset}, bit ${bit}`);
  }
  if (harm === "other") {
    const others = pages.filter((each) => each !== page);
    const similar = others.filter((each) => each.kind === kind);
    const { at } = random.pick(similar.length > 0 && random.chance(0.5) ? similar : others);
    return made(bytesAt(file, at), `from page ${at / size}`);
  }

  // Either what this place held before, as after a lost write, or an earlier version of the page.
  const isVersion = (each: Page) =>
    each.kind === kind &&
    each.tree === page.tree &&
    (kind !== "leaf" || each.nodes[0].key === page.nodes[0].key);
  const inPlace = random.chance(0.5);
  for (const older of random.sample(files, files.length)) {
    const was = pagesIn(older).find(inPlace ? ({ at }) => at === page.at : isVersion);
    const bytes = was && bytesAt(older, was.at);
    if (bytes === undefined || bytes.equals(own)) continue;
    const isStaleLeaf =
      kind === "leaf" &&
      was.kind === kind &&
      was.tree === page.tree &&
      was.nodes.length === page.nodes.length;
    return {
      ...made(bytes, `from page ${was.at / size}`, isStaleLeaf),
      isMoved: was.at !== page.at,
      isOlder: true,
    };
  }
  return drawDamage({ files }, kind, harm, random);
}

/** In place, because an open storage has the file in its memory. */
export function inflict(directory: string, { at, bytes }: Pick<Damage, "at" | "bytes">): void {
  const fd = openSync(dataFileIn(directory), "r+");
  writeSync(fd, bytes, 0, bytes.length, at);
  closeSync(fd);
}

export function copySample(sample: Sample, directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  cpSync(sample.directory, directory, {
    recursive: true,
    filter: (path) => !path.endsWith("LOCK"),
  });
}

const dataTables = tableNames.filter((table) => table !== "meta");

function expectRows({ tables }: LmdbStorage, rows: Rows): void {
  for (const table of dataTables) {
    const expected = sortedRows(rows, table);
    deepStrictEqual([...tables.range(table, {})], expected, `a scan of ${table} is wrong`);
    for (const [key, record] of expected)
      deepStrictEqual(tables.get(table, key), record, `a lookup in ${table} is wrong`);
  }
}

/**
 * Opens the directory, reads, writes, reads, and opens and reads it once more. Throws unless the
 * data is exactly right, or the first start sets the state aside.
 */
export async function startOn(sample: Sample, directory: string, random: RandomStream) {
  let rows: Rows;
  {
    await using storage = await openSample(directory, sample.isEncrypted);
    if (storage.hardState.lostLog !== null) return "quarantined";
    // The tables may be those of an earlier checkpoint, if the log has every entry since.
    const { appliedIndex } = readMeta(storage.tables);
    const { base, lastIndex } = storage.log;
    ok(
      base.lastIncludedIndex <= appliedIndex && lastIndex === sample.states.length - 1,
      `the tables went back to entry ${appliedIndex}, and the log cannot restore them`,
    );
    rows = sample.states[appliedIndex];
    expectRows(storage, rows);
    // Enough to use up the free list.
    for (const changes of [40, 400, 40])
      rows = await checkpoint(storage, rows, random, { changes });
    expectRows(storage, rows);
  }
  await using storage = await openSample(directory, sample.isEncrypted);
  expectRows(storage, rows);
  return "right";
}

/** Each returns all rows, as its receiver would get them. */
export const copiers = {
  snapshot(source) {
    const rows = [];
    for (let sequence = 0; ; sequence++) {
      const chunk = decodeChecked(source.read(sequence), "snapshot", sequence);
      if (chunk.kind === "end") return rows;
      const { table } = chunk;
      for (const [key, bytes] of chunk.rows ?? [])
        rows.push({ table, key, record: decodeChecked(bytes, table, key) });
    }
  },
  backup: (source) => [...pagesOf(source.tables)].flat(),
};

/**
 * Damages the file of an open storage, and copies its state. Throws unless the copy is exactly
 * right, fails and stops the node, or is stale. A stale copy has the right number of rows in each
 * table, and each of them was once right. `onStopped` runs before the storage is closed.
 */
export async function copyAfter(
  sample: Sample,
  directory: string,
  damage: Damage,
  copier,
  onStopped = () => {},
) {
  const failures = [];
  await using storage = await openSample(directory, sample.isEncrypted, {
    onFatal: (error) => failures.push(error),
  });
  inflict(directory, damage);
  try {
    const copied = copier(storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 3_000 }));
    const [meta, ...rows] = copied;
    const expected = dataTables.flatMap((table) =>
      sortedRows(sample.states.at(-1), table).map(([key, record]) => ({ table, key, record })),
    );
    const wasRight = ({ table, key, record }, index: number) =>
      table === expected[index].table &&
      sample.states.some((state) => isDeepStrictEqual(state[table]?.get(key), record));
    const isPlausible = rows.length === expected.length && rows.every(wasRight);
    if (damage.isOlder && isPlausible && !isDeepStrictEqual(rows, expected)) return "stale";
    deepStrictEqual(
      [meta?.record.appliedIndex, rows],
      [sample.states.length - 1, expected],
      "the copy is wrong",
    );
    return "right";
  } catch (error) {
    if (!(error instanceof CorruptRecord && failures.length === 1)) throw error;
    onStopped();
    return "stopped";
  }
}
