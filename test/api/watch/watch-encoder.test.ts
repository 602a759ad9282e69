import { expect, test } from "vitest";
import { createWatchEncoder } from "../../../api/watch/watch-encoder.ts";
import { toRevision } from "../../../src/core/machine/types.ts";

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

test.each([
  ["whole", mebibyte],
  ["in fragments", 1],
])(
  "a revision that is sent %s is encoded again for other targets, and after a purge",
  (_, bytesMax) => {
    let epoch = 0;
    const encoder = createWatchEncoder(mebibyte, () => epoch);
    const textOf = (id: number, key: string) => {
      const changes = Array(2).fill({ kind: "configDeleted", key, reason: "deleted" });
      const batches = [{ revision: 1, wallTimeMs: 0, changes }];
      return String(encoder.fragmentTails({ ...targets, id }, batches, bytesMax)[0].bytes);
    };
    expect(textOf(1, "first")).toContain("first");
    expect(textOf(2, "second")).toContain("second");
    epoch += 1;
    expect(textOf(1, "third")).toContain("third");
  },
);
