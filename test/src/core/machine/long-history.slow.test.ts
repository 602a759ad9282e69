import * as fc from "fast-check";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { readChanges } from "../../../../src/core/machine/config/change-log.ts";
import { deletedKeptMs, reviewIntervalMs } from "../../../../src/core/machine/limits.ts";
import { hasBacklog } from "../../../../src/core/machine/reads/lookups.ts";
import { keptRows } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { rowBytes } from "../../../../src/core/machine/state/usage.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState, storedVersions } from "./questions.ts";
import { expectSame } from "./same.ts";

// Small enough that short runs slide the window and clean chunks.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  revisionsKeptMax: 12,
  numbersPerRow: 4,
  revisionsPerSpan: 8,
  versionsPerRow: 4,
  versionsKeptDefault: 5,
  packedBytesMax: 4_000,
  packedBytesPerKeptByte: 0,
}));

let machine: MachineFixture;
function begin(version = clusterVersionSupported): void {
  machine = MachineFixture.at(version);
}
beforeEach(() => begin());

const text = ({ value }) => new TextDecoder().decode(value);
const write = (key: string, ...values: readonly (string | number)[]) =>
  values.map((value) => machine.advance(1).do(make.put(key, String(value))).modRevision);
const upTo = (count: number) => Array.from({ length: count }, (_, i) => i + 1);

function lockTraffic(cycles = 10): void {
  for (let i = 0; i < cycles; i++) {
    const { leaseId, fence } = machine.do(make.acquire("busy"));
    machine.do(make.release("busy", leaseId, fence));
  }
}

/**
 * Slides the window past every version, cleans every chunk, and reviews every kept version more
 * than once.
 */
function settle(): void {
  lockTraffic(6);
  machine.tables.put("meta", "state", { ...readMeta(machine.tables), cleanTo: machine.revision });
  for (let i = 0; i < 30; i++) machine.advance(reviewIntervalMs).tick();
}

function versionsOf(key: string) {
  const versions = [];
  for (let before = null; ;) {
    const { items, next } = answer(machine.tables, {
      kind: "configHistory",
      key,
      before,
      limit: 2,
      bytesMax: 1e6,
    }).value;
    versions.push(...items);
    if (next === null) return versions;
    before = Number(next);
  }
}
const historyOf = (key: string) => versionsOf(key).map(({ record }) => text(record));

/** The values that a rollback to `revision` would leave, or its error. */
function listAt(prefix: string, revision: number) {
  const page = { prefix, after: null, limit: 100, bytesMax: 1e6 };
  const query = { kind: "rollbackPlan", ...page, toRevision: revision, fromRevision: null };
  const plan = answer(machine.tables, query);
  if (!plan.ok) return plan.error.kind;
  const current = answer(machine.tables, { kind: "configList", ...page, revision: null });
  const versions = new Map(current.value.items.map(({ key, record }) => [key, record]));
  for (const { key, old } of plan.value.items) versions.set(key, old);
  return Object.fromEntries([...versions].flatMap(([key, one]) => (one ? [[key, text(one)]] : [])));
}

function changesSince(prefix: string, from: { revision?: number; wallTimeMs?: number }, limit = 1) {
  const since = { revision: 0, wallTimeMs: 0, ...from };
  const found = { items: [], isComplete: true };
  for (let after = null; ;) {
    const page = answer(machine.tables, {
      kind: "configChanges",
      prefix,
      since,
      after,
      limit,
      bytesMax: 1e6,
    }).value;
    found.items.push(...page.items);
    found.isComplete &&= page.isComplete;
    if (page.next === null) return found;
    after = page.next;
  }
}
const shown = (change, revision = change.revision ?? change.record.modRevision) =>
  `${change.key} ${revision} ${change.kind}`;

function expectCounted(): void {
  const { usedBytes: used, pastBytes: past } = readMeta(machine.tables);
  expect(countState(machine.tables)).toEqual({ used, past });
}

describe("by default", () => {
  test("a key keeps its versions through lock traffic and a busy key", () => {
    const [first] = write("a/pool", 1, 2, 3);
    lockTraffic();
    write("hot", ...upTo(100));
    expect(readMeta(machine.tables).cleanedRevision).toBeGreaterThan(first);
    settle();
    expect(historyOf("a/pool")).toEqual(["3", "2", "1"]);
    expect(listAt("a/", first)).toEqual({ "a/pool": "1" });
    expect(listAt("a/", first - 1)).toEqual({});
    expect(historyOf("hot")).toEqual(["100", "99", "98", "97", "96", "95"]);
    expect(storedVersions(machine.tables)).toHaveLength(7);
  });

  test("a read of a version that was dropped is rejected", () => {
    const [first] = write("a/hot", ...upTo(10));
    settle();
    expect(listAt("a/", first)).toBe("compacted");
    expect(
      answer(machine.tables, { kind: "configVersion", key: "a/hot", revision: first }).error.kind,
    ).toBe("compacted");
    expect(changesSince("a/", {}).isComplete).toBe(false);
  });

  test("a deleted key is restorable for thirty days, and then a rollback to its time is rejected", () => {
    const [, second] = write("a/gone", 1, 2);
    machine.do(make.remove("a/gone"));
    settle();
    machine.advance(deletedKeptMs - 100 * reviewIntervalMs);
    settle();
    expect([historyOf("a/gone"), listAt("a/", second)]).toEqual([["2", "1"], { "a/gone": "2" }]);
    machine.advance(100 * reviewIntervalMs);
    settle();
    expect([storedVersions(machine.tables), listAt("a/", second)]).toEqual([[], "compacted"]);
    expect(changesSince("a/", {})).toEqual({ items: [], isComplete: false });
    machine.do({ kind: "historyCompact", revision: machine.revision });
    expect(readMeta(machine.tables)).toMatchObject({ keptBytes: 0, pastBytes: 0 });
  });

  test("a key on a lease keeps nothing below the window, but the versions from before the lease stay", () => {
    const [plain] = write("a/was-plain", 1);
    const { leaseId } = machine.do(make.lease(1_000));
    for (const key of ["a/was-plain", "a/leased", "a/leased"])
      machine.do(make.put(key, "on lease", { lease: leaseId }));
    machine.do(make.revoke(leaseId));
    settle();
    expect([historyOf("a/leased"), historyOf("a/was-plain")]).toEqual([[], ["1"]]);
    expect(listAt("a/", plain)).toEqual({ "a/was-plain": "1" });
  });

  test("the changes since a time name the principal that deleted a key", () => {
    machine.do({ kind: "identityBegin", id: "t1", digest: "d", label: "first" });
    write("a/1", 1);
    const nineOClock = machine.batches.at(-1).wallTimeMs;
    const [[, { principal }]] = machine.tables.range("tokens", {});
    machine.caller = {
      kind: "principal",
      name: principal,
      credential: { kind: "token", id: "t1" },
    };
    machine.advance(1).do(make.remove("a/1"));
    write("a/2", 1);
    write("b", 1);
    settle();
    expect(changesSince("a/", { wallTimeMs: nineOClock })).toMatchObject({
      items: [
        { kind: "configDeleted", key: "a/1", author: principal, wallTimeMs: nineOClock + 1 },
        { kind: "configPut", key: "a/2", record: { author: principal } },
      ],
      isComplete: true,
    });
  });

  test("a cursor cannot reach a key outside the prefix", () => {
    const [, second] = write("secret", 1, 2);
    const query = {
      kind: "configChanges",
      prefix: "t/",
      since: { revision: 0, wallTimeMs: 0 },
      limit: 9,
      bytesMax: 1e6,
    };
    expect(
      answer(machine.tables, { ...query, after: { key: "secret", revision: second } }).value.items,
    ).toEqual([]);
  });
});

test("a policy raises or lowers what its keys keep, and what it forgets does not block other prefixes", () => {
  write("_policies/many/", '{"keptVersionsMax":9}');
  write("_policies/none/", '{"keptVersionsMax":0}');
  const [first] = write("other/k", 1, 2);
  write("many/k", ...upTo(12));
  write("none/k", 1, 2);
  machine.do(make.remove("none/k"));
  lockTraffic();
  expect(historyOf("none/k")).toEqual([]);
  settle();
  expect(historyOf("many/k")).toHaveLength(10);
  expect([listAt("none/", first), listAt("other/", first)]).toEqual([
    "compacted",
    { "other/k": "1" },
  ]);
});

test("a requested compaction hides and then drops what only the default keeps, without further writes", () => {
  write("_policies/ruled", '{"keptVersionsMax":9}');
  for (const key of upTo(300)) write(`z${key}`, 1, 2);
  const [secret] = write("copied", "secret", "rotated");
  write("deleted", "secret");
  machine.do(make.remove("deleted"));
  write("ruled", 1, 2);
  settle();
  write("packed", "secret", "rotated");
  const [revision] = write("later", 1, 2);
  lockTraffic();
  machine.do({ kind: "historyCompact", revision });
  expect(hasBacklog(machine.tables)).toBe(true);
  expect(["copied", "deleted", "packed"].map(historyOf)).toEqual([["rotated"], [], ["rotated"]]);
  expect(listAt("copied", secret)).toBe("compacted");
  expect(changesSince("copied", {})).toMatchObject({
    items: [{ record: { version: 2 } }],
    isComplete: false,
  });
  for (let entries = 0; hasBacklog(machine.tables); entries++) {
    expect(entries).toBeLessThan(5);
    machine.tick();
  }
  expect(["ruled", "later"].map(historyOf)).toEqual([
    ["2", "1"],
    ["2", "1"],
  ]);
  expect(storedVersions(machine.tables)).toHaveLength(2);
  expectCounted();
});

test("the changes since a time just after a compaction from before the upgrade are complete", () => {
  begin(5);
  const [, revision] = write("a/k", 1, 2);
  const { wallTimeMs } = machine.batches.at(-1);
  machine.do({ kind: "historyCompact", revision });
  machine.advance(10);
  write("a/k", 3);
  machine.apply({ kind: "clusterVersion", version: 6 });
  expect(changesSince("a/", { wallTimeMs: wallTimeMs + 5 }, 9).isComplete).toBe(true);
  expect(changesSince("a/", { wallTimeMs: wallTimeMs - 1 }, 9).isComplete).toBe(false);
});

test("a policy also limits the versions from before it, without a compaction", () => {
  write("leaked", "secret", "rotated");
  write("_policies/leaked", '{"keptVersionsMax":0}');
  lockTraffic();
  expect(historyOf("leaked")).toEqual(["rotated"]);
  expect(hasBacklog(machine.tables)).toBe(false);
});

test("a compaction leaves no more versions than a policy keeps, without further writes", () => {
  write("k", 1, 2, 3, 4);
  write("_policies/k", '{"keptVersionsMax":1}');
  machine.do({ kind: "historyCompact", revision: machine.revision });
  while (hasBacklog(machine.tables)) machine.tick();
  expect(historyOf("k")).toEqual(["4", "3"]);
});

test("large versions expire as fast as they are kept", () => {
  write("_policies/k", '{"keptVersionsMax":2}');
  write("k", ...upTo(60).map(() => "x".repeat(100_000)));
  expect(storedVersions(machine.tables).length).toBeLessThan(25);
});

test("a key that moved onto a lease before the upgrade is not reported as absent before that", () => {
  begin(5);
  const [plain] = write("a/k", 1);
  const { leaseId } = machine.do(make.lease(1_000));
  machine.do(make.put("a/k", "on lease", { lease: leaseId }));
  machine.apply({ kind: "clusterVersion", version: 6 });
  machine.do(make.revoke(leaseId));
  settle();
  expect(listAt("a/", plain)).toEqual({ "a/k": "1" });
});

describe("when the quota is short", () => {
  beforeEach(() =>
    machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes: 60_000 }),
  );

  test("a busy key gives up its own versions, not those of others", () => {
    write("a/pool", 1, 2, 3);
    for (let i = 0; i < 100; i++) write("hot", "x".repeat(1_400));
    expect(historyOf("a/pool")).toEqual(["3", "2", "1"]);
    expectCounted();
  });

  test.each([
    ["many keys", (i) => `job/${999 - i}`],
    ["the same few keys", (i) => `job/${i % 3}`],
  ])("creating and deleting %s takes no versions from a live key", (_, jobKey) => {
    for (const key of ["a/pool", "z/pool"]) write(key, 1, 2, 3);
    settle();
    const created = upTo(300).map((i) => {
      const [revision] = write(jobKey(i), i);
      machine.do(make.remove(jobKey(i)));
      return revision;
    });
    // The oldest deletions go first, so recent ones can still be rolled back.
    expect([listAt("job/", created[0]), listAt("job/", created[269])]).toEqual([
      "compacted",
      { [jobKey(270)]: "270" },
    ]);
    write("large", "x".repeat(38_000));
    expect([historyOf("a/pool"), historyOf("z/pool")]).toEqual([
      ["3", "2", "1"],
      ["3", "2", "1"],
    ]);
    expectCounted();
  });

  test("versions that a policy kept before the upgrade do not take the window from watchers", () => {
    begin(5);
    machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes: 60_000 });
    write("_policies/k", '{"keptVersionsMax":1000}');
    write("k", ...upTo(200));
    machine.apply({ kind: "clusterVersion", version: 6 });
    write("k", ...upTo(200));
    const { compactRevision, keptBytes } = readMeta(machine.tables);
    expect(machine.revision - compactRevision).toBe(12);
    const kept = [...machine.tables.range("history", keptRows)];
    expect(keptBytes).toBe(
      kept.reduce((bytes, [row, record]) => bytes + rowBytes("history", row, record), 0),
    );
  });

  test("a deletion that leaves the window during the first review is counted with its index entry", () => {
    begin(5);
    write("_policies/k", '{"keptVersionsMax":1000}');
    write("k", ...upTo(400));
    write("a", 1);
    machine.do(make.remove("a"));
    write("k", ...upTo(11));
    machine.apply({ kind: "clusterVersion", version: 6 });
    write("k", ...upTo(20));
    const deletions = [...machine.tables.range("deletions", {})].map(([row]) =>
      rowBytes("deletions", row, true),
    );
    const kept = [...machine.tables.range("history", keptRows)].map(([row, record]) =>
      rowBytes("history", row, record),
    );
    expect(deletions).toHaveLength(1);
    expect(readMeta(machine.tables).keptBytes).toBe(
      [...deletions, ...kept].reduce((sum, bytes) => sum + bytes),
    );
  });

  test("keys lose their oldest versions round-robin, and no write is rejected for history", () => {
    for (const round of upTo(6)) for (const key of upTo(30)) write(`k${key}`, round);
    settle();
    const lengths = upTo(30).map((key) => historyOf(`k${key}`).length);
    expect(Math.max(...lengths)).toBeLessThan(6);
    expect(Math.min(...lengths)).toBeGreaterThan(2);
    write("large", "x".repeat(42_000));
    expectCounted();
  });
});

test("after any writes, across the upgrade, history holds each key's last versions and never returns a wrong result", async () => {
  const kind = fc.constantFrom(
    "put",
    "put",
    "put",
    "put",
    "large",
    "both",
    "remove",
    "locks",
    "settle",
    "compact",
  );
  const steps = fc.array(fc.record({ kind, key: fc.constantFrom("a/1", "a/1", "a/2", "b") }), {
    minLength: sized(60, 0),
    maxLength: 120,
  });
  await fc.assert(
    fc.property(steps, fc.nat(sized(15, 30)), (plans, upgradeAt) => {
      begin(5);
      let floor = 0;
      for (const [i, { kind, key }] of plans.entries()) {
        if (i === upgradeAt) machine.apply({ kind: "clusterVersion", version: 6 });
        if (i === 3 * upgradeAt + 1) machine.apply({ kind: "clusterVersion", version: 7 });
        if (i === 3 * upgradeAt + 10 && upgradeAt % 2 === 1)
          machine.apply({ kind: "clusterVersion", version: clusterVersionSupported });
        if (kind === "put" || kind === "large")
          write(key, kind === "put" ? i : String(i).padEnd(5_000));
        else if (kind === "both")
          machine.do(make.transaction([], { "a/1": `${i}`, "a/2": `${i}` }));
        else if (kind === "remove") machine.run(make.remove(key));
        else if (kind === "locks") lockTraffic(3);
        else if (kind === "settle" && i % 4 === 0) settle();
        else if (kind === "compact" && i % 8 === 0) {
          const revision = Math.max(0, machine.revision - i / 2);
          machine.do({ kind: "historyCompact", revision });
          floor = Math.max(floor, revision);
        }
        if (i < upgradeAt) floor = readMeta(machine.tables).compactRevision;
      }
      expectCounted();
      const { compactRevision } = readMeta(machine.tables);
      const window = readChanges(machine.tables, {
        after: compactRevision,
        batchesMax: 99,
        bytesMax: 1e9,
      });
      expectSame(window.value, machine.batches.slice(compactRevision));

      const changes = machine.batches.flatMap(({ revision, changes }) =>
        changes.map((change) => ({ ...change, revision })),
      );
      const promisedFrom = new Map();
      for (const key of ["a/1", "a/2", "b"]) {
        const own = changes.filter((change) => change.key === key);
        const versions = own.flatMap(({ record }, i) =>
          record ? [{ record, endRevision: own[i + 1]?.revision ?? null }] : [],
        );
        const last = versions
          .filter(({ endRevision }) => (endRevision ?? Number.POSITIVE_INFINITY) > floor)
          .slice(-5);
        const found = versionsOf(key);
        expectSame(found.slice(0, last.length), last.toReversed());
        const revisions = found.map(({ record }) => record.modRevision);
        expectSame(
          found,
          versions.filter(({ record }) => revisions.includes(record.modRevision)).reverse(),
        );
        promisedFrom.set(key, Math.max(floor, last.length === 5 ? last[0].record.modRevision : 0));
      }
      const state = new Map();
      for (const { revision, changes: made } of machine.batches) {
        for (const { key, record } of made)
          if (key?.startsWith("a/")) record ? state.set(key, text(record)) : state.delete(key);
        const isPromised =
          revision >=
          Math.min(compactRevision, Math.max(promisedFrom.get("a/1"), promisedFrom.get("a/2")));
        const listed = listAt("a/", revision);
        if (isPromised || listed !== "compacted") expectSame(listed, Object.fromEntries(state));
        if (revision % 5 > 0) continue;
        const { items, isComplete } = changesSince("a/", { revision }, 1 + (revision % 3));
        const all = changes
          .filter((one) => one.key?.startsWith("a/") && one.revision > revision)
          .reverse();
        const expected = all.sort((a, b) => a.key.localeCompare(b.key)).map((one) => shown(one));
        if (isPromised) expect(isComplete).toBe(true);
        const got = items.map((one) => shown(one));
        expectSame(got, isComplete ? expected : expected.filter((one) => got.includes(one)));
      }
    }),
    { numRuns: sized(4, 60) },
  );
}, 120_000);

test.each([true, false])(
  "a dropped put that moved a permanent key onto a lease is a gap (revoked: %s)",
  (isRevoked) => {
    const [revision] = write("a/k", "good");
    const { leaseId } = machine.do(make.lease(60_000));
    const [moved] = ["bad", "worse"].map(
      (value) => machine.do({ ...make.put("a/k", value), leaseId }).modRevision,
    );
    if (isRevoked) machine.do({ kind: "leaseRevoke", leaseId });
    expect(changesSince("a/", { revision }).isComplete).toBe(true);
    settle();
    expect(changesSince("a/", { revision }).isComplete).toBe(false);
    expect(changesSince("a/", { revision: moved }).isComplete).toBe(true);
  },
);
