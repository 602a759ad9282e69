import { expect, test } from "vitest";
import { readMeta } from "../../../src/machine/state/meta.ts";
import { StagedTables } from "../../../src/machine/state/staged-tables.ts";
import { toNodeId } from "../../../src/raft/types.ts";
import { LmdbStorage } from "../../../src/storage/lmdb-storage.ts";
import { decodeChecked } from "../../../src/storage/records.ts";
import { baseAt } from "../../contracts/entries.ts";
import { written } from "../../contracts/storage-contract.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { stateHash } from "../machine/state-hash.ts";
import { atEachPosition } from "./fixtures.ts";
import { optionsFor } from "./storage-options.ts";

/** Sends a snapshot. Returns its format, and for each table the formats of its rows. */
async function transfer(sender: LmdbStorage, receiver: LmdbStorage) {
  const source = sender.openSnapshot({
    meta: baseAt(readMeta(sender.tables).appliedIndex, 1),
    chunkBytesMax: 1e6,
  });
  const sink = receiver.beginSnapshot();
  const formats = {};
  for (let bytes = source.read(0); bytes !== null; bytes = source.read(sink.nextSequence)) {
    const { kind, formatVersion, table, rows } = decodeChecked(
      bytes,
      "snapshot",
      sink.nextSequence,
    );
    if (kind === "head") formats.head = formatVersion;
    if (kind === "rows") formats[table] = rows.map(([, row]) => (row[4] === 0xc1 ? 10 : 9));
    await sink.write(bytes);
  }
  source.close();
  await new Promise<void>((resolve) =>
    receiver.installSnapshot({ hardState: undefined, entries: [] }, resolve),
  );
  return formats;
}

test("rows have format 9 below cluster version 6, and take format 10 when they are next written", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  await using receiver = await LmdbStorage.open({
    ...optionsFor(memoryDirectory()),
    nodeId: toNodeId("b"),
  });
  const staged = new StagedTables(storage.tables);
  const [stored, inMemory] = [new MachineFixture(staged, 1), MachineFixture.at(1)];
  const run = async (version: number, keys: readonly string[]) => {
    for (const machine of [stored, inMemory]) {
      machine.apply({ kind: "clusterVersion", version });
      for (const [i, key] of keys.entries())
        machine.request(`${version}-${i}`, make.put(key, String(i)));
    }
    await written(storage, { tableWrites: staged.freeze() });
    // As after a restart, the next entries read what is on disk.
    staged.reset();
    return transfer(storage, receiver);
  };
  expect(await run(5, ["a", "a", "b"])).toEqual({
    head: 9,
    meta: [9],
    config: [9, 9],
    history: [9],
    changes: [9],
    requests: [9],
    requestOrder: [9],
  });
  expect(receiver.tables.get("requestOrder", "0000000000000000")).toBe("5-0\u00015-1\u00015-2");
  expect(await run(6, ["a"])).toEqual({
    head: 10,
    meta: [9],
    config: [10, 9],
    history: [9],
    changes: [10],
    requests: [10],
    versions: [10],
  });
  expect(await run(7, ["b"])).toMatchObject({ head: 11, config: [10, 10], history: [9] });
  expect(stateHash(receiver.tables)).toBe(stateHash(inMemory.tables));
});

test("a checkpoint has the format of its counters, wherever they are in it, and format 9 without them", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  const machine = MachineFixture.at(6);
  machine.do(make.put("k", "v"));
  const row = { table: "config", key: "k", record: machine.tables.get("config", "k") };
  const counters = { table: "meta", key: "state", record: readMeta(machine.tables) };
  const formats = [];
  for (const tableWrites of [...atEachPosition(counters, row), [row]]) {
    await written(storage, { tableWrites });
    formats.push(...(await transfer(storage, storage)).config);
  }
  expect(formats).toEqual([10, 10, 10, 9]);
});
