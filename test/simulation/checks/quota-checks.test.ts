import { describe, expect, test } from "vitest";
import type { Command, CommandBody, Outcome } from "../../../src/core/machine/command.ts";
import { emptyJob14 } from "../../../src/core/machine/jobs/version-14.ts";
import { metaKey } from "../../../src/core/machine/state/keys.ts";
import { readMeta, writeInitialState } from "../../../src/core/machine/state/meta.ts";
import type { MetaRecord } from "../../../src/core/machine/state/records.ts";
import { toRevision } from "../../../src/core/machine/types.ts";
import {
  type Entry,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../src/core/raft/types.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import { make } from "../../src/core/machine/machine-fixture.ts";
import { findingText } from "./finding.ts";
import { QuotaAudit } from "./quota-checks.ts";
import { checkSnapshots, type SnapshotRecord } from "./snapshot-checks.ts";

const n1 = toNodeId("n1");
const membership = {
  voters: [n1],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};

function newTables(): MemoryTables {
  const tables = new MemoryTables();
  writeInitialState(tables, { storeId: "s", membership });
  return tables;
}

const entry: Entry = {
  index: toLogIndex(1),
  term: toTerm(1),
  clusterTimeMs: toClusterTimeMs(0),
  wallTimeMs: 0,
  payload: { kind: "noop" },
};
const put = make.put("k", "0123456789");
const deletion = make.remove("k");
const done: Outcome = { ok: true, value: { revision: toRevision(1) } };
const full = (used: number, limit: number): Outcome => ({
  ok: false,
  error: { kind: "quotaExceeded", used, limit },
});

/** The findings for a command that leaves the counters as in `left`. */
function audit(
  body: CommandBody,
  outcome: Outcome,
  left: Partial<MetaRecord>,
  puts = 0,
): readonly string[] {
  const tables = newTables();
  const checks = new QuotaAudit(tables, [n1]);
  tables.put("meta", metaKey, { ...readMeta(tables), ...left });
  const command: Command = { request: null, caller: null, body };
  checks.applied(entry, { command, outcome, executed: true, puts });
  return checks.findings.map(findingText);
}

const limit = readMeta(newTables()).quotaBytes;

describe("the quota checks", () => {
  test("accept a write that fits, and the rejection of one that does not", () => {
    expect(audit(put, done, { usedBytes: limit })).toEqual([]);
    expect(audit(put, full(limit, limit), { usedBytes: limit })).toEqual([]);
    expect(audit(deletion, done, {})).toEqual([]);
  });

  test("detect a write beyond the quota", () => {
    expect(audit(put, done, { usedBytes: limit + 1000 }).join()).toMatch(/took the state to/);
  });

  test("detect a rejection below the quota, of a delete, or with the wrong limit", () => {
    expect(audit(put, full(0, limit), {}).join()).toMatch(/was refused at 0 of/);
    expect(audit(deletion, full(limit, limit), {}).join()).toMatch(
      /configDelete was refused for want of room/,
    );
    expect(audit(put, full(limit, limit - 1), {}).join()).toMatch(/names the limit/);
  });

  test("detect a rejection that kept history, and history that takes too much space", () => {
    const kept = { usedBytes: limit, pastBytes: limit, revision: toRevision(5) };
    expect(audit(put, full(limit, limit), kept).join()).toMatch(/the past from 0 on was kept/);
    expect(audit(put, done, kept).join()).toMatch(/the past holds/);
  });

  test("accept a rollout step after a rejection, but no older history", () => {
    const at = (revision) => ({ usedBytes: limit, pastBytes: limit / 15, revision });
    const findings = (revision) => audit(put, full(limit + 1, limit), at(revision), 1).join();
    expect(findings(1)).not.toMatch(/was kept/);
    expect(findings(2)).toMatch(/was kept/);
  });

  test("accept history above its reserve after a rejection only if a rollout step put it there", () => {
    const after = { pastBytes: limit / 8, revision: toRevision(5) };
    const isBlamed = (puts: number) =>
      /was kept/.test(audit(put, full(0, limit), after, puts).join());
    expect([isBlamed(0), isBlamed(1)]).toEqual([true, false]);
  });

  test("detect a quota that no member has announced", () => {
    expect(audit(put, done, { quotaBytes: 7 }).join()).toMatch(/the limit is 7/);
  });

  test("detect live data that grows without a write", () => {
    expect(audit(make.revoke("l1"), done, { usedBytes: 5000 }).join()).toMatch(
      /leaseRevoke took what is present/,
    );
  });

  test("allow a job to grow only with the command that converts its record", () => {
    const converted = { runs: [], requests: [] };
    /** Whether a finish is blamed that grows the state by 3,000 bytes, for each record that it leaves. */
    const blamed = (...records) => {
      const tables = newTables();
      const checks = new QuotaAudit(tables, [n1]);
      const command = { request: null, caller: null, body: { kind: "jobFinish", name: "j" } };
      return records.map((record, index) => {
        if (record === undefined) tables.delete("jobs", "j");
        else tables.put("jobs", "j", record);
        tables.put("meta", metaKey, { ...readMeta(tables), usedBytes: 3_000 * (index + 1) });
        checks.applied(entry, { command, outcome: done, executed: true, puts: 0 });
        return checks.findings.splice(0).length > 0;
      });
    };
    expect(blamed(emptyJob14, converted, converted)).toEqual([true, false, true]);
    expect(blamed(emptyJob14, undefined, converted)).toEqual([true, true, true]);
  });

  test("detect a byte count that differs from the rows", () => {
    const tables = newTables();
    const checks = new QuotaAudit(tables, [n1]);
    checks.finish();
    expect(checks.findings).toEqual([]);
    tables.put("meta", metaKey, { ...readMeta(tables), usedBytes: 1 });
    checks.finish();
    expect(checks.findings.map(findingText).join()).toMatch(/1 are counted/);
  });
});

describe("the snapshot check", () => {
  const record = {
    value: new Uint8Array([1]),
    contentType: "text/plain",
    version: 1,
    createRevision: toRevision(0),
    modRevision: toRevision(0),
    leaseId: null,
    author: null,
    comment: null,
    wallTimeMs: 0,
  };
  const shown: SnapshotRecord = {
    watch: 0,
    targets: [{ kind: "config", prefix: "a" }],
    appliedIndex: 0,
    revision: 0,
    items: { config: [{ key: "a1", record }], locks: [], leases: [] },
  };

  function find(snapshot: SnapshotRecord): string {
    const tables = newTables();
    tables.put("config", "a1", record);
    tables.put("config", "b1", record);
    return checkSnapshots(tables, [snapshot]).map(findingText).join();
  }

  test("accepts the items that the targets select", () => {
    expect(find(shown)).toBe("");
  });

  test("detects missing, duplicate, unexpected and changed items", () => {
    const config = (...entries: SnapshotRecord["items"]["config"]) => ({
      ...shown,
      items: { ...shown.items, config: entries },
    });
    expect(find(config())).toMatch(/0 are shown, there are 1/);
    expect(find(config({ key: "a1", record }, { key: "a1", record }))).toMatch(/2 are shown/);
    expect(find(config({ key: "a2", record }))).toMatch(/a2 is shown, a1 is there/);
    expect(find(config({ key: "a1", record: { ...record, version: 2 } }))).toMatch(
      /a1 is shown otherwise/,
    );
    expect(find({ ...shown, revision: 3 })).toMatch(/has revision 3, not 0/);
  });
});
