/** The cache must stay within its memory limit, whatever buffers its commands are views of. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type Entry,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../../../../src/core/raft/types.ts";
import { LogTail, tailEntriesMax } from "../../../../../src/node/storage/log/log-tail.ts";
import { command } from "../../../../contracts/entries.ts";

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

test("the capacity is unchanged, whatever was appended, replaced and compacted before", async () => {
  const memories = [undefined, new ArrayBuffer(poolBytes), new ArrayBuffer(poolBytes)];
  const step = fc.record({
    back: fc.nat(3),
    // The second kind keeps enough entries to reach the limit.
    cut: fc.oneof(fc.nat(8), fc.nat(100)),
    views: fc.array(fc.constantFrom(...memories)),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const tail = new LogTail({ bytesMax: 10.5 * poolBytes });
      let last = 0;
      for (const { back, cut, views } of steps) {
        if (views.length > 0) last = Math.max(0, last - back);
        tail.append(views.map((memory) => entryIn(memory, ++last)));
        tail.dropTo(last - cut);
      }
      for (let more = 0; more < 20; more++)
        tail.append([entryIn(new ArrayBuffer(poolBytes), ++last)]);
      expect(last - (tail.firstIndex ?? 0)).toBe(9);
    }),
  );
});

test("a command that has its memory to itself counts once, and the cache may be exactly full", () => {
  const tail = new LogTail({ bytesMax: 3000 });
  tail.append([1, 2, 3, 4].map((index) => command(index, 1, 915)));
  expect(tail.firstIndex).toBe(2);
  tail.dropTo(3);
  expect([3, 4, 5].map((index) => tail.at(index)?.index)).toEqual([undefined, 4, undefined]);
});
