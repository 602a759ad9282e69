import fc from "fast-check";
import { expect, test } from "vitest";
import { type Chunk, ChunkAppender, ChunkReader, mapChunk } from "../../../src/bytes/chunks.ts";
import { Packer, Unpacker } from "../../../src/bytes/packing.ts";
import { rememberedRequest } from "../../../src/machine/state/requests.ts";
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

test("plain data is read back as it was packed", () => {
  const packer = new Packer();
  fc.assert(
    fc.property(plainValue, (value) => {
      packer.value(value);
      const reader = new Unpacker(packer.take());
      expectSame(reader.value(), value);
      expect(reader.offset).toBe(reader.bytes.length);
    }),
  );
});

test("a truncated record is an error, not a hang", () => {
  expect(() => new Unpacker(Uint8Array.of(0x80)).integer()).toThrow("the bytes end at 1");
});

test("appending to a chunk or removing from it never changes an earlier view", () => {
  const step = fc.record({
    from: fc.nat(),
    size: fc.constantFrom(0, 10, 70_000),
    remove: fc.option(fc.nat(), { freq: 2 }),
  });
  fc.assert(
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
