/**
 * The window of old revisions, and the limits on counts. Where reaching a limit would take long,
 * the tests set the counters directly.
 */

import { describe, expect, test } from "vitest";
import { readChanges } from "../../../../src/core/machine/config/change-log.ts";
import {
  compactedPerEntryMax,
  historyBytesMax,
  holdCountMax,
  holdingsPerLeaseMax,
  leasesMax,
  pinMs,
  queueLengthMax,
  revisionsKeptMax,
  revisionsPinnedMax,
  rolloutsMax,
} from "../../../../src/core/machine/limits.ts";
import type { MetaRecord } from "../../../../src/core/machine/state/records.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer } from "./questions.ts";

function meta(fixture: MachineFixture): MetaRecord {
  const record = fixture.tables.get("meta", "state");
  if (record === undefined) throw new Error("no counters");
  return record;
}
/** Makes history look so large that every entry compacts all it may, up to its own revision. */
function compactWith(fixture: MachineFixture, historyBytes = historyBytesMax + 1) {
  fixture.tables.put("meta", "state", { ...meta(fixture), historyBytes });
  fixture.tick();
}

/** The skipped revisions have no rows, so the summary of changes must skip them too. */
function skipTo(fixture: MachineFixture, to: number): void {
  const revision = toRevision(to);
  const summary = { summarizedRevision: revision, unsummarizedChanges: 0 };
  fixture.tables.put("meta", "state", { ...meta(fixture), revision, ...summary });
}

describe("the window of old revisions", () => {
  test("holds so many changes and no more", () => {
    const fixture = new MachineFixture();
    for (let i = 0; i < 10; i++) fixture.do(make.put("k", "x"));
    // Only the numbers matter: rows of skipped revisions are not read until compaction reaches
    // them.
    skipTo(fixture, revisionsKeptMax - 1);
    fixture.do(make.put("k", "x"));
    expect(meta(fixture).compactRevision).toBe(0);
    fixture.do(make.put("k", "x"));
    expect(meta(fixture).compactRevision).toBe(1);
    fixture.do(make.put("k", "x"));
    expect(meta(fixture).compactRevision).toBe(2);
  });

  test.each([
    ["its time is up", (fixture: MachineFixture) => fixture.advance(pinMs)],
    [
      "an operator compacts",
      (fixture: MachineFixture) => fixture.do({ kind: "historyCompact", revision: toRevision(4) }),
    ],
    [
      "the hard cap is passed",
      (fixture: MachineFixture) => skipTo(fixture, revisionsPinnedMax + 4),
    ],
  ])("is held open by the pin of a member until %s", (_, end) => {
    const fixture = new MachineFixture();
    for (let i = 0; i < compactedPerEntryMax + 10; i++) fixture.do(make.put("k", "x"));
    fixture.do({ kind: "historyPin", member: toNodeId("n1"), revision: toRevision(2) });
    fixture.do({ kind: "historyPin", member: toNodeId("n2"), revision: toRevision(3) });
    skipTo(fixture, revisionsKeptMax + 4);
    fixture.advance(pinMs - 1).tick();
    expect(meta(fixture).compactRevision).toBe(2);
    end(fixture);
    fixture.tick();
    expect(meta(fixture).compactRevision).toBe(4);
  });

  test("passes a bounded number of changes with each entry", () => {
    const fixture = new MachineFixture();
    for (let i = 0; i < compactedPerEntryMax + 10; i++) fixture.do(make.put(`k${i}`, "x"));
    compactWith(fixture);
    expect(meta(fixture).compactRevision).toBe(compactedPerEntryMax);
    fixture.tick();
    expect(meta(fixture).compactRevision).toBe(compactedPerEntryMax + 10);
  });

  test("keeps nothing but the current versions before cluster version 6", () => {
    const fixture = MachineFixture.at(5);
    fixture.do(make.put("k", "1"));
    fixture.do(make.put("k", "2"));
    fixture.do(make.remove("k"));
    fixture.do(make.put("k", "4"));
    fixture.do(make.put("gone", "1"));
    fixture.do(make.remove("gone"));
    expect(meta(fixture).historyBytes).toBe(3);
    compactWith(fixture, historyBytesMax + 4);
    expect([...fixture.tables.range("history", {})]).toEqual([]);
    expect([...fixture.tables.range("changes", {})]).toEqual([]);
    expect(meta(fixture).historyBytes).toBe(historyBytesMax + 1);
    expect(answer(fixture.tables, { kind: "config", key: "k", revision: null })).toMatchObject({
      ok: true,
      value: { key: "k" },
    });
  });

  test("slides by bytes of superseded values alone, too", () => {
    const fixture = new MachineFixture();
    for (const value of ["a", "b", "c", "d"]) fixture.do(make.put("k", value));
    // Revisions 1 to 3 supersede nothing, "a" and "b": dropping "a" brings the bytes back to the
    // bound.
    compactWith(fixture, historyBytesMax + 1);
    expect(meta(fixture)).toMatchObject({ compactRevision: 2, historyBytes: historyBytesMax });
  });

  test("rejects reads and watches below it and serves them at it", () => {
    const fixture = new MachineFixture();
    for (const value of ["a", "b", "c", "d"]) fixture.do(make.put("k", value));
    compactWith(fixture, historyBytesMax + 1);
    const at = (revision: number) =>
      answer(fixture.tables, { kind: "config", key: "k", revision: toRevision(revision) });
    const from = (after: number) =>
      readChanges(fixture.tables, { after: toRevision(after), batchesMax: 10, bytesMax: 1_000 });
    const compacted = { ok: false, error: { kind: "compacted", compactRevision: 2 } };
    expect(at(1)).toEqual(compacted);
    expect(at(2)).toMatchObject({ ok: true, value: { record: { modRevision: 2 } } });
    expect(at(3)).toMatchObject({ ok: true, value: { record: { modRevision: 3 } } });
    expect(from(1)).toEqual(compacted);
    expect(from(2)).toEqual({ ok: true, value: fixture.batches.slice(2) });
    const list = {
      kind: "configList",
      prefix: "",
      after: null,
      revision: toRevision(1),
      limit: 1,
      bytesMax: 1,
    } as const;
    expect(answer(fixture.tables, list)).toEqual(compacted);
  });
});

describe("a limit", () => {
  test("rejects one rollout too many, but not a replacement", () => {
    const fixture = new MachineFixture();
    for (let i = 0; i <= rolloutsMax; i++) fixture.do(make.put(`k${i}`, "0"));
    for (let i = 1; i <= rolloutsMax; i++) fixture.do(make.rollout(`k${i}`, "1"));
    expect(fixture.run(make.rollout("k0", "1"))).toMatchObject({ error: { limit: "rollouts" } });
    fixture.do(make.rollout("k1", "2"));
    fixture.do(make.remove("k1"));
    fixture.do(make.rollout("k0", "1"));
  });

  test("rejects one reentry too many", () => {
    const fixture = new MachineFixture();
    const again = { ...make.acquire("deep"), reentryKey: "me" };
    for (let i = 0; i < holdCountMax; i++) fixture.do(again);
    expect(fixture.run(again)).toMatchObject({ error: { limit: "holdCount" } });
  });

  test("rejects one lease too many for a grant or a lock, but not the use of an existing lease", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.tables.put("meta", "state", { ...meta(fixture), leaseCount: leasesMax });
    const refused = { ok: false, error: { kind: "limitReached", limit: "leases", max: leasesMax } };
    expect(fixture.run(make.lease(1_000))).toEqual(refused);
    expect(fixture.run(make.acquire("a"))).toEqual(refused);
    expect(fixture.run(make.acquireWith("l1", "a"))).toMatchObject({ ok: true });
    expect(fixture.run(make.acquire("a", { waitMs: 1_000 }))).toEqual(refused);
    expect(fixture.revision).toBe(2);
  });

  test("rejects one waiter too many", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a"));
    const lock = fixture.tables.get("locks", "a");
    if (lock === undefined) throw new Error("no lock");
    fixture.tables.put("locks", "a", { ...lock, queueLength: queueLengthMax });
    const outcome = fixture.run(make.acquire("a", { waitMs: 1_000 }));
    expect(outcome).toEqual({
      ok: false,
      error: { kind: "limitReached", limit: "queueLength", max: queueLengthMax },
    });
  });

  test("rejects one key, hold or wait too many on a lease, but not a key that is already attached", () => {
    const fixture = new MachineFixture();
    fixture.do(make.lease(1_000));
    fixture.do(make.put("tied", "1", { lease: "l1" }));
    fixture.do(make.acquire("taken"));
    const key = "0000000000000001";
    const lease = fixture.tables.get("leases", key);
    if (lease === undefined) throw new Error("no lease");
    fixture.tables.put("leases", key, { ...lease, holdingCount: holdingsPerLeaseMax });
    const refused = {
      ok: false,
      error: { kind: "limitReached", limit: "holdingsPerLease", max: holdingsPerLeaseMax },
    };
    expect(fixture.run(make.put("k", "1", { lease: "l1" }))).toEqual(refused);
    expect(fixture.run(make.acquireWith("l1", "free"))).toEqual(refused);
    expect(fixture.run(make.acquireWith("l1", "taken", 500))).toEqual(refused);
    expect(fixture.run(make.put("tied", "2", { lease: "l1" }))).toMatchObject({ ok: true });
  });
});
