/** The contract for every `SnapshotStore`: on LMDB, and on the simulator's disk. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { LmdbStorage } from "../../src/node/storage/lmdb-storage.ts";
import { memoryDirectory } from "../kit/temporary-directory.ts";
import { SimSnapshotStore } from "../simulation/world/snapshot-store.ts";
import { optionsFor } from "../src/node/storage/storage-options.ts";
import { appliedAt, baseAt } from "./entries.ts";
import { simulatedDisk } from "./simulated-disk.ts";
import { written } from "./storage-contract.ts";

const meta = baseAt(7, 2);

async function real() {
  const storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  onTestFinished(() => storage.close());
  return { disk: storage, store: storage };
}

async function simulated() {
  const { model, open } = simulatedDisk();
  return { disk: open(), store: new SimSnapshotStore(model, () => Promise.resolve()) };
}

const rowsOf = (count: number) =>
  Array.from({ length: count }, (_, row) => [`k${100 + row}`, "v".repeat(200)]);

function chunksOf(source): Uint8Array[] {
  const chunks = [];
  for (let chunk = source.read(0); chunk !== null; chunk = source.read(chunks.length))
    chunks.push(chunk);
  return chunks;
}

describe.each([
  ["LMDB", real],
  ["the simulator's disk", simulated],
])("snapshots on %s", (_, open) => {
  /** A node with `rows` rows, and an open snapshot of them. */
  async function sender(rows: number) {
    const node = await open();
    const puts = rowsOf(rows).map(([key, record]) => ({ table: "requestOrder", key, record }));
    await written(node.disk, { tableWrites: [appliedAt(meta), ...puts] });
    return { ...node, source: node.store.openSnapshot({ meta, chunkBytesMax: 1000 }) };
  }

  /** Receives and installs the chunks, and returns the rows that the node then has. */
  async function install({ disk, store }, chunks: readonly Uint8Array[]) {
    const sink = store.beginSnapshot();
    for (const [sequence, chunk] of chunks.entries()) {
      expect([sink.nextSequence, sink.complete]).toEqual([sequence, false]);
      await sink.write(chunk);
    }
    expect([sink.complete, sink.meta]).toEqual([true, meta]);
    await new Promise((done) => disk.installSnapshot({ hardState: undefined, entries: [] }, done));
    return [...disk.tables.range("requestOrder", {})];
  }

  test("hold the state in which they were opened", async () => {
    const { disk, source } = await sender(20);
    await written(disk, {
      tableWrites: [{ table: "requestOrder", key: "k119", record: "later" }],
    });
    expect(await install(await open(), chunksOf(source))).toEqual(rowsOf(20));
  });

  test("lack a checkpoint until its callback has run, even in a process that is blocked", async () => {
    let { disk, store, source } = await sender(20);
    let isDone = false;
    disk.writeTables(
      [appliedAt(meta), { table: "requestOrder", key: "k119", record: "later" }],
      () => {
        isDone = true;
      },
    );
    for (; !isDone; await nextTurn()) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
      source.close();
      source = store.openSnapshot({ meta, chunkBytesMax: 1000 });
    }
    expect(await install(await open(), chunksOf(source))).toEqual(rowsOf(20));
  });

  test("can be read again from the start", async () => {
    const { source } = await sender(20);
    chunksOf(source);
    expect(await install(await open(), chunksOf(source))).toEqual(rowsOf(20));
  });

  test("cannot be read after they are closed", async () => {
    const { source } = await sender(20);
    source.close();
    expect(() => source.read(0)).toThrow("closed");
  });

  test("cannot be read after the sender has installed another", async () => {
    const [node, other] = [await sender(20), await sender(5)];
    expect(await install(node, chunksOf(other.source))).toEqual(rowsOf(5));
    expect(() => node.source.read(0)).toThrow(/closed|replaced/);
  });

  test.each([
    ["no head", (chunks) => chunks.slice(1), /out of order/],
    ["a second head", (chunks) => [chunks[0], ...chunks], /out of order/],
    ["a missing chunk", (chunks) => chunks.toSpliced(2, 1), /rows/],
    ["a repeated chunk", (chunks) => chunks.toSpliced(2, 0, chunks[2]), /rows/],
    [
      "a corrupted chunk",
      (chunks) =>
        chunks.with(
          1,
          chunks[1].map((byte) => byte ^ 1),
        ),
      /chunk 1 /,
    ],
  ])("never complete with %s", async (_, spoil, reason) => {
    const chunks = spoil(chunksOf((await sender(20)).source));
    const sink = (await open()).store.beginSnapshot();
    const receive = async () => {
      for (const chunk of chunks) await sink.write(chunk);
    };
    await expect(receive()).rejects.toThrow(reason);
    expect(sink.complete).toBe(false);
  });

  test("are received one at a time, until that one is discarded or installed", async () => {
    const chunks = chunksOf((await sender(20)).source);
    const node = await open();
    await node.store.beginSnapshot().write(chunks[0]);
    expect(() => node.store.beginSnapshot()).toThrow("a snapshot is being received");
    await node.store.discardSnapshot();
    expect(await install(node, chunks)).toEqual(rowsOf(20));
    expect(node.store.beginSnapshot().nextSequence).toBe(0);
  });

  test("leave the state unchanged if they are discarded when complete", async () => {
    const { disk, store } = await sender(5);
    const sink = store.beginSnapshot();
    for (const chunk of chunksOf((await sender(20)).source)) await sink.write(chunk);
    await store.discardSnapshot();
    expect([...disk.tables.range("requestOrder", {})]).toEqual(rowsOf(5));
    expect(() => disk.installSnapshot({ hardState: undefined, entries: [] }, () => {})).toThrow();
  });
});
