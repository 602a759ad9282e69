/** The cache must stay within its memory limit, whatever buffers its commands are views of. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { type Entry, toClusterTimeMs, toLogIndex, toTerm } from "../../../../src/raft/types.ts";
import { LogTail, tailEntriesMax } from "../../../../src/storage/log/log-tail.ts";

const poolBytes = 8 * 1024;

/** An entry with a command of ten bytes in `memory`; without any, one that has no command. */
function entryIn(memory: ArrayBuffer | undefined, index: number): Entry {
  const head = {
    index: toLogIndex(index),
    term: toTerm(1),
    clusterTimeMs: toClusterTimeMs(0),
    wallTimeMs: 0,
  };
  if (memory === undefined) return { ...head, payload: { kind: "clock" } };
  return {
    ...head,
    payload: {
      kind: "command",
      id: { incarnationId: "r", sequence: index },
      command: new Uint8Array(memory, 0, 10),
    },
  };
}

test("a small command counts with all the memory that it is a view of", () => {
  const tail = new LogTail({ bytesMax: 10.5 * poolBytes });
  for (let index = 1; index <= 100; index++)
    tail.append([entryIn(new ArrayBuffer(poolBytes), index)]);
  expect(tail.firstIndex).toBe(91);
});

test("tiny entries are limited by their number", () => {
  const tail = new LogTail({ bytesMax: 2 ** 30 });
  for (let index = 1; index <= tailEntriesMax + 10; index++)
    tail.append([entryIn(undefined, index)]);
  expect(tail.firstIndex).toBe(11);
});

test("memory that neighbours share counts once", () => {
  const tail = new LogTail({ bytesMax: 2 * poolBytes });
  const shared = new ArrayBuffer(poolBytes);
  for (let index = 1; index <= 100; index++) tail.append([entryIn(shared, index)]);
  expect(tail.firstIndex).toBe(1);
});

test("the capacity is unchanged, whatever was appended, replaced and compacted before", () => {
  const memories = [undefined, new ArrayBuffer(poolBytes), new ArrayBuffer(poolBytes)];
  const step = fc.record({
    back: fc.nat(3),
    cut: fc.nat(8),
    views: fc.array(fc.constantFrom(...memories), { minLength: 1 }),
  });
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const tail = new LogTail({ bytesMax: 10.5 * poolBytes });
      let last = 0;
      for (const { back, cut, views } of steps) {
        last = Math.max(0, last - back);
        tail.append(views.map((memory) => entryIn(memory, ++last)));
        tail.dropTo(last - cut);
      }
      for (let more = 0; more < 20; more++)
        tail.append([entryIn(new ArrayBuffer(poolBytes), ++last)]);
      expect(last - (tail.firstIndex ?? 0)).toBe(9);
    }),
  );
});
