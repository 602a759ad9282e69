import { expect, test } from "vitest";
import { Coalescer } from "../../../src/transport/coalescer.ts";

const cases = [
  {
    name: "waits after entries that came close together",
    entriesAtMs: [2_000, 2_003],
    waits: true,
  },
  { name: "does not wait after the first entries", entriesAtMs: [2_003], waits: false },
  {
    name: "does not wait at a hundred writes a second",
    entriesAtMs: [1_993, 2_003],
    waits: false,
  },
  {
    name: "does not wait for a peer whose clients write",
    entriesAtMs: [1_000, 2_000, 2_003],
    forwardedAtMs: 1_500,
    waits: false,
  },
  {
    name: "waits again a second after they wrote",
    entriesAtMs: [1_000, 2_000, 2_003],
    forwardedAtMs: 1_001,
    waits: true,
  },
];
for (const { name, entriesAtMs, forwardedAtMs, waits } of cases) {
  test(`a commit notice ${name}`, () => {
    const coalescer = new Coalescer();
    for (const atMs of entriesAtMs) expect(coalescer.mayWait({ entries: [1] }, atMs)).toBe(false);
    if (forwardedAtMs !== undefined) coalescer.forwarded(forwardedAtMs);
    expect(coalescer.mayWait({ entries: [] }, 2_004)).toBe(waits);
  });
}
