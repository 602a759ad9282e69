import { expect, test } from "vitest";
import { createWatchEncoder } from "../../../api/watch/watch-encoder.ts";
import { toRevision } from "../../../src/machine/types.ts";

const mebibyte = 1024 * 1024;
const targets = { id: 1, targets: [] };
const batchesAt = (revision: number) => [
  {
    revision: toRevision(revision),
    wallTimeMs: 0,
    changes: [{ kind: "configDeleted", key: "k", reason: "deleted" } as const],
  },
];

test("the cache stays within its limit although small messages pin larger buffers", () => {
  const writer = createWatchEncoder(16 * mebibyte);
  const tails = Array.from({ length: 4_000 }, (_, i) => {
    // What else a node does between two changes uses up the buffer that small ones are cut from.
    for (let other = 0; other < 4; other++) Buffer.allocUnsafe(Buffer.poolSize / 4);
    return writer.eventsTail(targets, batchesAt(i + 1));
  });
  const kept = new Set<ArrayBufferLike>();
  for (const [i, tail] of [...tails.entries()].reverse()) {
    if (writer.eventsTail(targets, batchesAt(i + 1)) !== tail) break;
    kept.add(tail.bytes.buffer);
  }
  expect(kept.size).toBeGreaterThan(32);
  expect([...kept].reduce((bytes, buffer) => bytes + buffer.byteLength, 0)).toBeLessThanOrEqual(
    4 * mebibyte,
  );
});
