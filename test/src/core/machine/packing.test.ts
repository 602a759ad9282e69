import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Chunk,
  ChunkAppender,
  ChunkReader,
  mapChunk,
} from "../../../../src/core/bytes/chunks.ts";
import { Packer, Unpacker } from "../../../../src/core/bytes/packing.ts";
import {
  packChange,
  packRequest,
  packVersion,
  takeChangeHead,
  takeRequest,
  takeVersion,
  withOwnBytes,
} from "../../../../src/core/machine/state/layouts.ts";
import { RequestIds } from "../../../../src/core/machine/state/request-ids.ts";
import { rememberedRequest } from "../../../../src/core/machine/state/requests.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { expectSame } from "./same.ts";

const { value: plainValue } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, false, "kind", "application/json", "\ud800", "\uffff"),
    fc.maxSafeInteger(),
    fc.double({ noNaN: true }).filter((number) => !Object.is(number, -0)),
    fc.string({ unit: "binary", maxLength: 300 }),
    fc.uint8Array({ maxLength: 300 }),
    fc.array(tie("value")),
    fc.dictionary(fc.constantFrom("key", "reason", "other", ""), tie("value")),
  ),
}));

test("plain data is read back as it was packed", async () => {
  const packer = new Packer();
  await fc.assert(
    fc.property(plainValue, (value) => {
      packer.value(value);
      const reader = new Unpacker(packer.take());
      expectSame(reader.value(), value);
      expect(reader.offset).toBe(reader.bytes.length);
    }),
  );
});

test.each(["kind", "key", "leaseEnded", "application/octet-stream"])(
  "the word %s takes one byte, and a text with the same length and ends is not taken for it",
  (word) => {
    const packer = new Packer();
    packer.value(word);
    expect(packer.take()).toHaveLength(1);
    const text = word[0] + "_".repeat(word.length - 2) + word.at(-1);
    packer.value({ [text]: text });
    expect(new Unpacker(packer.take()).value()).toEqual({ [text]: text });
  },
);

test("a small record is packed anew after a large one has made the buffer grow", () => {
  const packer = new Packer();
  const packed = (value) => {
    packer.value(value);
    return new Unpacker(packer.take()).value();
  };
  expect(["a", "x".repeat(10_000), "b"].map(packed)).toEqual(["a", "x".repeat(10_000), "b"]);
});

test("plucking a field finds it in each item, and not in the item's other fields", async () => {
  const item = fc.dictionary(fc.constantFrom("key", "reason", "other"), plainValue);
  await fc.assert(
    fc.property(fc.array(item, { maxLength: 3 }), (items) => {
      const packer = new Packer();
      packer.value(items);
      const reader = new Unpacker(packer.take());
      const keys = items.filter((one) => "key" in one).map(({ key }) => key);
      expectSame(reader.pluck("key"), keys);
      expect(reader.offset).toBe(reader.bytes.length);
    }),
    { examples: [[[{ other: { key: "inner" }, reason: "é", key: "outer" }, { reason: "key" }]]] },
  );
});

test("a truncated record is an error, not a hang", () => {
  expect(() => new Unpacker(Uint8Array.of(0x80)).integer()).toThrow("the bytes end at 1");
});

test("appending to a chunk or removing from it never changes an earlier view", async () => {
  const step = fc.record({
    from: fc.nat(),
    size: fc.constantFrom(0, 10, 70_000),
    remove: fc.option(fc.nat(), { freq: 2 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const [appender, packer] = [new ChunkAppender(), new Packer()];
      const views: { chunk: Chunk | undefined; numbers: number[] }[] = [
        { chunk: undefined, numbers: [] },
      ];
      for (const [number, { from, size, remove }] of steps.entries()) {
        const { chunk, numbers } = views[from % 3 === 0 ? from % views.length : views.length - 1];
        if (remove === null || chunk === undefined) {
          packer.integer(number);
          packer.value(new Uint8Array(size));
          views.push({
            chunk: appender.append(chunk, packer.take()),
            numbers: [...numbers, number],
          });
          continue;
        }
        const reader = new ChunkReader(chunk);
        for (let i = 0; i <= remove % numbers.length; i++) reader.next();
        views.push({
          chunk: reader.others(),
          numbers: numbers.toSpliced(remove % numbers.length, 1),
        });
      }
      for (const { chunk = new Uint8Array(), numbers } of views)
        expect(mapChunk(chunk, (one) => one.integer())).toEqual(numbers);
    }),
  );
});

test("the index finds exactly the remembered requests while it grows, wraps around and is rebuilt", () => {
  const machine = new MachineFixture();
  const ids = Array.from({ length: 1_500 }, (_, i) => `request-${i}`);
  // Requests are forgotten after a day, so 400 are remembered at a time.
  for (const id of ids)
    machine.advance((24 * 60 * 60 * 1000) / 400).request(id, make.put("k", "v"));
  const found = () => ids.filter((id) => rememberedRequest(machine.tables, id)?.id === id);
  expect(found()).toEqual(ids.slice(-401));
  machine.tables.requestIds.forget();
  expect(found()).toEqual(ids.slice(-401));
});

const version = {
  version: 1,
  createRevision: 2,
  modRevision: 3,
  wallTimeMs: 4,
  contentType: "text/plain",
  leaseId: "l1",
  author: "ann",
  comment: "why",
  value: Uint8Array.of(5),
};

test.each([
  {},
  { rollout: { value: Uint8Array.of(6), step: 0 } },
  { ending: { author: "bob" } },
  { metadata: { purged: true, counter: true } },
])("a version with %j is read back, and its copy outlives the packed bytes", (more) => {
  const packed = Uint8Array.from(packVersion({ ...version, ...more }));
  const own = withOwnBytes(takeVersion(new Unpacker(packed)));
  packed.fill(0);
  expect(own).toStrictEqual({ ...version, ...more });
});

test("metadata of a later release is skipped", () => {
  const packer = new Packer();
  packer.integer(2);
  for (const tag of [99, 2]) {
    packer.integer(tag);
    packer.value(true);
  }
  const packed = Uint8Array.of(...packVersion(version), ...packer.take());
  expect(takeVersion(new Unpacker(packed)).metadata).toStrictEqual({ purged: true });
});

test.each([{}, { principal: "ann" }])("a request with %j is read back", (more) => {
  const outcome = { ok: true, value: { revision: 1 } };
  const request = {
    id: "r",
    fingerprint: "f",
    outcome,
    clusterTimeMs: 2,
    index: 3,
    order: 4,
    ...more,
  };
  expect(takeRequest(new Unpacker(packRequest(request)))).toStrictEqual(request);
});

test("the head of a revision counts the values and the rows that its changes ended", () => {
  const changes = [
    { kind: "configPut", superseded: { valueBytes: 1, rowBytes: 300 } },
    { kind: "configPut", superseded: null },
    { kind: "configPut", superseded: { valueBytes: 10, rowBytes: 0 } },
    { kind: "leaseEnded" },
    { kind: "configDeleted", superseded: { valueBytes: 100, rowBytes: 300 } },
  ];
  const packed = packChange({ revision: 7, wallTimeMs: 0, changes }, 500);
  expect(takeChangeHead(new Unpacker(packed))).toEqual({
    revision: 7,
    bytes: 500,
    valueBytes: 111,
    rows: 2,
  });
});

test("the index is rebuilt when the table has returned to an earlier position", () => {
  const index = new RequestIds();
  const [first, second] = ["abc", "xy"].map((ids) => {
    const machine = new MachineFixture();
    for (const id of ids) machine.request(id, make.remove("k"));
    return machine.tables;
  });
  expect(index.find(first, "c")?.order).toBe(2);
  index.add("y", 1, 0);
  expect([..."xyc"].map((id) => index.find(second, id)?.order)).toEqual([0, 1, undefined]);
});

test("the index finds a request that was added before its first lookup", () => {
  const machine = new MachineFixture();
  machine.request("a", make.remove("k"));
  const index = new RequestIds();
  index.add("a", 0, 0);
  expect(index.find(machine.tables, "a")?.order).toBe(0);
});

test("the index never returns the outcome of another id at the same position", () => {
  const [first, second] = ["a", "b"].map((id) => {
    const machine = new MachineFixture();
    machine.request(id, make.remove("k"));
    return machine.tables;
  });
  // To the index, this looks like two ids with the same hash.
  expect(first.requestIds.find(second, "a")).toBeUndefined();
});
