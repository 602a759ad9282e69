import { expect, test } from "vitest";
import { createReader, createWriter, writtenBytes } from "../../src/core/bytes/cursor.ts";
import { entriesSizeMax, putEntries, takeEntries } from "../../src/core/codec/entry-codec.ts";
import { decodeTableWrites, encodeTableWrites } from "../../src/core/codec/table-writes-codec.ts";
import { MalformedCommand } from "../../src/core/machine/commands/fields.ts";
import { type Entry, toClusterTimeMs, toLogIndex, toTerm } from "../../src/core/raft/types.ts";
import { membership } from "../contracts/entries.ts";

const place = { prevLogIndex: toLogIndex(0), prevLogTerm: toTerm(0), term: toTerm(1) };
const head = {
  index: toLogIndex(1),
  term: toTerm(1),
  clusterTimeMs: toClusterTimeMs(2),
  wallTimeMs: 0,
};

function bytesOf(entry: Entry): Buffer {
  const writer = createWriter(entriesSizeMax([entry]));
  putEntries(writer, [entry], place);
  return Buffer.from(writtenBytes(writer));
}

test("a migrated entry keeps its bytes", () => {
  const migrated = encodeTableWrites([{ table: "deadlines", key: "a", record: true }]);
  expect(Buffer.from(migrated).toString("latin1")).toBe('\x01\x16["deadlines","a",true]');
  const bytes = bytesOf({ ...head, payload: { kind: "noop", migrated } });
  expect(bytes.toString("hex")).toBe(
    `01010200000000000000000518${Buffer.from(migrated).toString("hex")}00`,
  );
});

test("a migrated membership entry is read back with its membership and its rows", () => {
  const entry: Entry = {
    ...head,
    payload: { kind: "membership", membership, migrated: Buffer.of(0) },
  };
  const [read] = takeEntries(createReader(bytesOf(entry)), place);
  expect(read?.payload).toMatchObject({ kind: "membership", membership });
  expect(read !== undefined && "migrated" in read.payload && [...read.payload.migrated]).toEqual([
    0,
  ]);
});

test.each(["", "\x01", "\x01\x01{", '\x01\x0b["x","a",1]'])(
  "the rows %j are rejected as malformed",
  (text) => {
    expect(() => decodeTableWrites(Buffer.from(text, "latin1"))).toThrow(MalformedCommand);
  },
);
