import { expect, test } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { decodeChecked } from "../../../../src/node/storage/records.ts";
import { baseAt } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { MachineFixture, make } from "../../core/machine/machine-fixture.ts";
import { stateHash } from "../../core/machine/state-hash.ts";
import { optionsFor } from "./storage-options.ts";

/** Sends a snapshot. Returns its format, and for each table the forms of its rows. */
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
    if (kind === "rows")
      formats[table] = rows.map(([, row]) => (row[4] === 0xc1 ? "packed" : "record"));
    await sink.write(bytes);
  }
  source.close();
  await new Promise<void>((resolve) =>
    receiver.installSnapshot({ hardState: undefined, entries: [] }, resolve),
  );
  return formats;
}

test("rows are written in format 11 at any cluster version, and a row of requests loses its order", async () => {
  await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
  await using receiver = await LmdbStorage.open({
    ...optionsFor(memoryDirectory()),
    nodeId: toNodeId("b"),
  });
  const order = { table: "requestOrder", key: "0000000000000000", record: "r0" };
  await written(storage, { tableWrites: [order] });
  const staged = new StagedTables(storage.tables);
  const [stored, inMemory] = [new MachineFixture(staged, 5), MachineFixture.at(5)];
  for (const machine of [stored, inMemory])
    for (const [i, key] of ["a", "a", "b"].entries())
      machine.request(`r${i}`, make.put(key, String(i)));
  await written(storage, { tableWrites: staged.freeze() });

  expect(await transfer(storage, receiver)).toEqual({
    head: 11,
    meta: ["record"],
    config: ["packed", "packed"],
    history: ["packed"],
    changes: ["packed"],
    requests: ["packed"],
  });
  expect(stateHash(receiver.tables)).toBe(stateHash(inMemory.tables));
});
