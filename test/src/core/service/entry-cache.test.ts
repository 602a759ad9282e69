import { describe, expect, test } from "vitest";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { EntryCache } from "../../../../src/core/service/reads/entry-cache.ts";

const leaseId = "l1" as never;
const entry = (
  key: string,
  {
    bytes = 8,
    lease = null,
  }: { readonly bytes?: number; readonly lease?: typeof leaseId | null } = {},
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
const batch = (
  ...changes: readonly (
    | ReturnType<typeof put>
    | { kind: "configDeleted"; key: string; reason: "deleted" }
  )[]
) => [{ revision: toRevision(2), wallTimeMs: 0, changes }];

describe("a cached entry", () => {
  test("is the same object until its own key is written or deleted", () => {
    const hot = new EntryCache();
    const [a, b, c] = [entry("a"), entry("b"), entry("c")];
    for (const one of [a, b, c]) hot.keep(one);
    hot.publish(batch(put("b"), { kind: "configDeleted", key: "c", reason: "deleted" }));
    expect([hot.get("a"), hot.get("b"), hot.get("c")]).toEqual([a, undefined, undefined]);
    expect(hot.get("a")).toBe(a);
  });

  test("is dropped when a snapshot replaces the state", () => {
    const hot = new EntryCache();
    hot.keep(entry("a"));
    hot.stateReplaced();
    expect(hot.get("a")).toBeUndefined();
  });

  test("is never large, and never has a lease, which could expire before a change says so", () => {
    const hot = new EntryCache();
    hot.keep(entry("leased", { lease: leaseId }));
    hot.keep(entry("large", { bytes: 64 * 1024 }));
    expect([hot.get("leased"), hot.get("large")]).toEqual([undefined, undefined]);
  });

  test("is evicted by every sixteenth new entry once the cache holds 16 MiB", () => {
    const hot = new EntryCache();
    // 31 KiB each, including the JSON.
    for (let i = 0; i < 1_000; i++) hot.keep(entry(`${i}`, { bytes: 10 * 1024 }));
    const isKept = Array.from({ length: 1_000 }, (_, i) => hot.get(`${i}`) !== undefined);
    expect(isKept.filter(Boolean)).toHaveLength(528);
    // 472 were offered to a full cache.
    expect(isKept.slice(528).filter(Boolean)).toHaveLength(29);
    expect([isKept[0], isKept[28], isKept[29], isKept[543]]).toEqual([false, false, true, true]);

    hot.stateReplaced();
    hot.keep(entry("new", { bytes: 10 * 1024 }));
    expect(hot.get("new"), "a snapshot frees the capacity").toBeDefined();
  });
});
