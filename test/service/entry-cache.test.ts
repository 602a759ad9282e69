/**
 * This file tests that an entry which is kept because it is read often is never older than the state.
 */
import { describe, expect, test } from "vitest";
import { toRevision } from "../../src/machine/types.ts";
import { EntryCache } from "../../src/service/reads/entry-cache.ts";

const leaseId = "l1" as never;
const entry = (
  key: string,
  { bytes = 8, lease = null }: { readonly bytes?: number; readonly lease?: typeof leaseId | null } = {},
) => ({
  key,
  record: {
    value: new Uint8Array(bytes),
    contentType: "application/json",
    version: 1,
    createRevision: toRevision(1),
    modRevision: toRevision(1),
    leaseId: lease,
    author: null,
    comment: null,
    wallTimeMs: 0,
  },
});
const put = (key: string) => ({ kind: "configPut" as const, key, record: entry(key).record });
const batch = (...changes: readonly (ReturnType<typeof put> | { kind: "configDeleted"; key: string; reason: "deleted" })[]) => [
  { revision: toRevision(2), wallTimeMs: 0, changes },
];

describe("an entry that is kept", () => {
  test("is the same object until its key is written or deleted, whatever happens to others", () => {
    const hot = new EntryCache();
    const [a, b, c] = [entry("a"), entry("b"), entry("c")];
    for (const one of [a, b, c]) hot.keep(one);
    hot.publish(batch(put("b"), { kind: "configDeleted", key: "c", reason: "deleted" }));
    expect([hot.get("a"), hot.get("b"), hot.get("c")]).toEqual([a, undefined, undefined]);
    expect(hot.get("a")).toBe(a);
  });

  test("is gone with the state that it was read from", () => {
    const hot = new EntryCache();
    hot.keep(entry("a"));
    hot.stateReplaced();
    expect(hot.get("a")).toBeUndefined();
  });

  test("hangs on no lease, since it could end before a change says so, and is not large", () => {
    const hot = new EntryCache();
    hot.keep(entry("leased", { lease: leaseId }));
    hot.keep(entry("large", { bytes: 64 * 1024 }));
    expect([hot.get("leased"), hot.get("large")]).toEqual([undefined, undefined]);
  });

  test("gives way to every sixteenth newer one once all take 16 MiB", () => {
    const hot = new EntryCache();
    // 31 KiB each, with its text.
    for (let i = 0; i < 1_000; i++) hot.keep(entry(`${i}`, { bytes: 10 * 1024 }));
    const isKept = Array.from({ length: 1_000 }, (_, i) => hot.get(`${i}`) !== undefined);
    expect(isKept.filter(Boolean)).toHaveLength(528);
    // 472 came when there was no room.
    expect(isKept.slice(528).filter(Boolean)).toHaveLength(29);
    expect([isKept[0], isKept[28], isKept[29], isKept[543]]).toEqual([false, false, true, true]);
  });
});
