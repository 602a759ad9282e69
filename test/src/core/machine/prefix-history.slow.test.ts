import * as fc from "fast-check";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { historyHorizon } from "../../../../src/core/machine/config/horizons.ts";
import { horizonsMax, marksMax, reviewIntervalMs } from "../../../../src/core/machine/limits.ts";
import { hasBacklog } from "../../../../src/core/machine/reads/lookups.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { shareKeys } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState } from "./questions.ts";

// Small enough that short runs slide the window and fill the summary.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  revisionsKeptMax: 40,
  numbersPerRow: 4,
  revisionsPerSpan: 32,
  packedBytesMax: 4_000,
  packedBytesPerKeptByte: 0,
  summarizedTogether: 8,
  marksMax: 32,
  marksPerPrefixMin: 8,
  horizonsMax: 256,
}));

let machine: MachineFixture;
function begin(version = clusterVersionSupported): void {
  machine = MachineFixture.at(version);
}
beforeEach(() => begin());

const dayMs = 86_400_000;
const upTo = (count: number) => Array.from({ length: count }, (_, i) => i);
const text = (record) => record && new TextDecoder().decode(record.value);
const put = (key: string, value: string | number = 1, lease?: string) =>
  machine.advance(1).do(make.put(key, String(value), { lease })).modRevision;
const remove = (key: string) => machine.advance(1).do(make.remove(key));
const scattered = (i: number) => (Math.imul(i + 1, 0x9e3779b1) >>> 0).toString(16);

function leaveWindow(): void {
  for (const _ of upTo(21)) {
    const { leaseId, fence } = machine.advance(1).do(make.acquire("busy"));
    machine.do(make.release("busy", leaseId, fence));
  }
}

function review(times = 30): void {
  for (const _ of upTo(times)) machine.advance(reviewIntervalMs).tick();
}

function setQuota(quotaBytes: number): void {
  machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes });
}

/** All pages of a query, and the rows that they read. */
function readAll(query) {
  const all = { items: [], rows: 0, isComplete: true, error: undefined };
  for (let after = null; ;) {
    const page = { limit: 100, bytesMax: 1e6, ...query, after };
    const context = { caller: anyone, wallTimeMs: 0, elapsedMs: 0 };
    const { result, cost } = runQuery(machine.tables, page, context);
    if (!result.ok) return { ...all, error: result.error.kind };
    all.items.push(...result.value.items);
    all.rows += cost.rows;
    all.isComplete &&= result.value.isComplete;
    if (result.value.next === null) return all;
    after = result.value.next;
  }
}

const changes = (prefix: string, since, limit = 100) =>
  readAll({
    kind: "configChanges",
    prefix,
    since: { revision: 0, wallTimeMs: 0, ...since },
    limit,
  });
const plan = (prefix: string, toRevision: number) =>
  readAll({ kind: "rollbackPlan", prefix, toRevision, fromRevision: null });
const versionCount = (key: string) =>
  readAll({ kind: "configHistory", key, before: null }).items.length;

/** The values that a rollback writes, null for a delete, or its error. */
function rollback(prefix: string, toRevision: number) {
  const { items, error } = plan(prefix, toRevision);
  return error ?? Object.fromEntries(items.map(({ key, old }) => [key, text(old) ?? null]));
}

function expectCounted(): void {
  const {
    usedBytes: used,
    pastBytes: past,
    keptBytes,
    horizonCount = 0,
  } = readMeta(machine.tables);
  expect(countState(machine.tables)).toEqual({ used, past });
  const root = shareKeys.share("", "");
  const folders = [...machine.tables.range("shares", {})].filter(([row]) => row.startsWith(root));
  expect(folders.reduce((sum, [, { bytes }]) => sum + bytes, 0)).toBe(keptBytes ?? 0);
  expect([...machine.tables.range("horizons", {})]).toHaveLength(horizonCount);
}

describe("the rows that a read takes follow its answer", () => {
  const afterwards = {
    "at once": () => {},
    "below the window": leaveWindow,
    "after a neighbour's churn": () => {
      for (const i of upTo(300)) put(`jobs/${scattered(i)}`);
    },
  };

  test.each(Object.keys(afterwards))("changes and a rollback, %s", (when) => {
    const rowsWith = (keys: number) => {
      begin();
      for (const i of upTo(keys)) put(`app/${scattered(i)}`);
      for (let i = 5; i < keys; i += 2) remove(`app/${scattered(i)}`);
      const { revision, wallTimeMs } = machine.batches.at(-1);
      const [updated, deleted] = [`app/${scattered(0)}`, `app/${scattered(1)}`];
      put(updated, 2);
      remove(deleted);
      put("app/new");
      afterwards[when]();
      expect(rollback("app/", revision)).toEqual({
        [updated]: "1",
        [deleted]: "1",
        "app/new": null,
      });
      const reads = [
        changes("app/", { revision }),
        changes("app/", { wallTimeMs }),
        plan("app/", revision),
      ];
      expect(reads.map(({ items }) => items.length)).toEqual([3, 3, 3]);
      return Math.max(...reads.map(({ rows }) => rows));
    };
    expect(rowsWith(100)).toBeLessThan(60);
    expect(rowsWith(sized(400, 2_000))).toBeLessThan(60);
  });

  test("a listing reads one key of each folder, also at an earlier revision", () => {
    for (const folder of upTo(10)) for (const i of upTo(200)) put(`top/${folder}/${i}`);
    put("top/5");
    const revision = put("top/😀/\u{10FFFF}z");
    remove("top/3/0");
    for (const [at, first] of [
      [null, "top/3/1"],
      [revision, "top/3/0"],
    ]) {
      const { items, rows } = readAll({
        kind: "configList",
        prefix: "top/",
        delimiter: "/",
        revision: at,
      });
      expect(items.map(({ key }) => key).slice(2, 7)).toEqual([
        "top/2/0",
        first,
        "top/4/0",
        "top/5",
        "top/5/0",
      ]);
      expect(items).toHaveLength(12);
      expect(rows).toBeLessThan(100);
    }
  });

  test("a list of rollouts reads no other key", () => {
    for (const i of upTo(500)) put(`app/${i}`);
    put("other");
    for (const key of ["app/7", "app/300", "other"]) machine.do(make.rollout(key, "2"));
    const { items, rows } = readAll({
      kind: "configList",
      prefix: "app/",
      rolloutsOnly: true,
      revision: null,
    });
    expect([items.map(({ key }) => key), rows]).toEqual([["app/300", "app/7"], 3]);
  });
});

test("a change is found by its time although the next leader's clock is behind", () => {
  put("a/early");
  const command = { request: null, caller: null, body: make.put("a/ahead", "1") };
  const entry = machine.entry({ kind: "command", command });
  const wallTimeMs = entry.wallTimeMs + 30_000;
  applyEntries(machine.tables, [{ ...entry, wallTimeMs: wallTimeMs + 1 }]);
  put("a/behind");
  const found = () => changes("a/", { wallTimeMs }).items.map(({ key }) => key);
  expect(found()).toEqual(["a/ahead"]);
  leaveWindow();
  expect(found()).toEqual(["a/ahead"]);
});

test("after any writes, across the upgrade, changes and rollbacks are right or say that they cannot be", async () => {
  const part = fc.constantFrom("a", "b", "c", "/", "/", "😀", "😁");
  const key = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => parts.join(""));
  const kind = fc.constantFrom(
    ...upTo(8).map(() => "put"),
    "remove",
    "remove",
    "remove",
    "locks",
    "month",
  );
  const steps = fc.array(fc.record({ kind, key }), { minLength: 60, maxLength: 200, size: "max" });
  await fc.assert(
    fc.property(steps, fc.nat(59), fc.boolean(), (plans, upgradeAt, isShort) => {
      begin(6);
      if (isShort) setQuota(80_000);
      const written: string[] = [];
      for (const [i, { kind, key }] of plans.entries()) {
        if (i === upgradeAt) machine.apply({ kind: "clusterVersion", version: 7 });
        if (i === upgradeAt + 20 && upgradeAt % 2 === 1)
          machine.apply({ kind: "clusterVersion", version: clusterVersionSupported });
        if (kind === "put") put(key, i) && written.push(key);
        else if (kind === "remove")
          machine.advance(1).run(make.remove(written.at(i % written.length) ?? key));
        else if (kind === "locks" && i % 3 === 0) leaveWindow();
        else if (kind === "month" && i % 5 === 0) machine.advance(31 * dayMs) && review(8);
      }
      while (hasBacklog(machine.tables)) machine.tick();
      expectCounted();
      expect(machine.tables.get("summary", "marks")?.marks.length ?? 0).toBeLessThanOrEqual(
        marksMax,
      );

      const all = machine.batches.flatMap(({ revision, changes }) =>
        changes.filter((change) => "key" in change).map((change) => ({ ...change, revision })),
      );
      const valueAt = (key: string, revision: number) =>
        text(all.findLast((one) => one.key === key && one.revision <= revision)?.record) ?? null;
      for (const { revision, wallTimeMs } of machine.batches.filter((_, i) => i % 23 === 0))
        for (const prefix of ["", "a", "a/", "😀"]) {
          const later = all.filter((one) => one.key.startsWith(prefix) && one.revision > revision);
          for (const since of [{ revision }, { wallTimeMs }]) {
            const { items, isComplete } = changes(prefix, since, 7);
            const got = items.map((one) => one.revision ?? one.record.modRevision).sort();
            if (isComplete) expect(got).toEqual(later.map((one) => one.revision).sort());
          }
          const differences = later
            .filter(({ key }) => valueAt(key, revision) !== valueAt(key, Infinity))
            .map(({ key }) => [key, valueAt(key, revision)]);
          const planned = rollback(prefix, revision);
          if (planned !== "compacted" || revision >= readMeta(machine.tables).compactRevision)
            expect(planned).toEqual(Object.fromEntries(differences));
        }
    }),
    { numRuns: sized(3, 24) },
  );
}, 120_000);

describe("neighbours do no harm", () => {
  test.each([
    ["ample", 1e9],
    ["short", 150_000],
  ])(
    "quiet prefixes can be rolled back over a year of jobs and sessions, with %s space",
    (_, quota) => {
      setQuota(quota);
      const quiet = ["payments/", "app/config/", "app/jobs/settings/"];
      for (const prefix of quiet) for (const key of ["pool", "old"]) put(prefix + key, "good");
      const good = machine.revision;
      for (const prefix of quiet) put(`${prefix}pool`, "bad");
      let [id, lastMonth] = [0, 0];
      const daysPerRound = sized(3, 1);
      for (let day = 0; day < 365; day += daysPerRound) {
        const { leaseId } = machine.do(make.lease(60_000));
        put(`sessions/${scattered(id++)}`, "session", leaseId);
        for (const name of ["jobs/*", "app/jobs/*", "app/runs/*/state", "p*"]) {
          const key = name.replace("*", scattered(id++));
          put(key, "x".repeat(200));
          remove(key);
        }
        if (day === 345) for (const prefix of quiet) remove(`${prefix}old`);
        if (day === 360) lastMonth = put("jobs/open");
        machine.advance(daysPerRound * dayMs);
        review(3);
      }
      for (const prefix of quiet)
        expect(rollback(prefix, good)).toEqual({
          [`${prefix}pool`]: "good",
          [`${prefix}old`]: "good",
        });
      expect(["jobs/", "app/runs/", "app/", ""].map((prefix) => rollback(prefix, good))).toEqual(
        upTo(4).map(() => "compacted"),
      );
      expect(rollback("jobs/", lastMonth - 1)).toEqual({ "jobs/open": null });
      expectCounted();
    },
  );

  test("a prefix whose keys were all deleted can be restored after its neighbour is forgotten", () => {
    const good = put("app/config/pool");
    put("app/cache/1");
    remove("app/cache/1");
    leaveWindow();
    machine.advance(31 * dayMs);
    remove("app/config/pool");
    review(3);
    expect(rollback("app/cache/", good)).toBe("compacted");
    expect(rollback("app/config/", good)).toEqual({ "app/config/pool": "1" });
  });

  test("horizons stay few among many folders, and cover every forgotten deletion", () => {
    const good = put("payments/pool");
    const deleted = upTo(600).map((i) => {
      put(`runs/${scattered(i)}/state`);
      const key = `runs/${scattered(i + 1_000)}/state`;
      put(key);
      remove(key);
      return [key, machine.revision];
    });
    leaveWindow();
    machine.advance(31 * dayMs);
    review(60);
    const meta = readMeta(machine.tables);
    expect(meta.horizonCount).toBeLessThan(0.6 * horizonsMax);
    for (const [exact, revision] of deleted)
      expect(historyHorizon(machine.tables, meta, { exact }).revision).toBeGreaterThanOrEqual(
        revision,
      );
    expect(rollback("payments/", good)).toEqual({});
    expectCounted();
  });

  test.each([
    ["another folder", "flags/", "payments/"],
    ["a sibling folder", "app/flags/", "app/payments/"],
    ["the parent folder", "app/x", "app/payments/"],
    ["no folder", "x", "payments/"],
  ])("the many versions of keys in %s go before those of a small prefix", (_, busy, quiet) => {
    // The rows of both prefixes are kept before the upgrade, so a review has to count them.
    begin(6);
    setQuota(200_000);
    for (const value of upTo(4)) put(`${quiet}pool`, value);
    put(`${quiet}old`);
    remove(`${quiet}old`);
    for (const round of upTo(20)) {
      if (round === 3) machine.apply({ kind: "clusterVersion", version: 7 });
      for (const i of upTo(20)) put(busy + i, "x".repeat(300));
    }
    expect([versionCount(`${quiet}pool`), versionCount(`${quiet}old`)]).toEqual([4, 1]);
    const counts = upTo(20).map((i) => versionCount(busy + i));
    expect(Math.max(...counts)).toBeLessThan(12);
    expect(Math.min(...counts)).toBeGreaterThan(3);
    expectCounted();
  });
});

describe("a rollback leaves a key that was on a lease at the target revision", () => {
  const ways = {
    "written without the lease": (lease: string) => {
      put("a/k", "later", lease);
      put("a/k", "plain");
    },
    "written on the lease for long, and then without it": (lease: string) => {
      for (const value of upTo(100)) put("a/k", value, lease);
      put("a/k", "plain");
    },
    "created again": (lease: string) => {
      machine.do(make.revoke(lease));
      put("a/k", "plain");
    },
  };

  test.each(Object.keys(ways))("and was %s", (way) => {
    const { leaseId } = machine.do(make.lease(60_000));
    const target = put("a/k", "leased", leaseId);
    ways[way](leaseId);
    put("a/new");
    expect(rollback("a/", target)).toEqual({ "a/new": null });
    leaveWindow();
    review();
    expect(rollback("a/", target)).toEqual({ "a/new": null });
  });
});

test("below cluster version 7, the state has nothing that the last release lacks", () => {
  begin(6);
  for (const i of upTo(50)) put(`a/${i}`) && remove(`a/${i}`);
  machine.advance(31 * dayMs);
  review();
  for (const table of ["summary", "horizons", "shares"])
    expect([...machine.tables.range(table, {})]).toEqual([]);
  expect(Object.keys(readMeta(machine.tables)).join()).not.toMatch(
    /summarized|latest|clockB|horizonC|shares/i,
  );
  expect(answer(machine.tables, { kind: "configVersion", key: "b", revision: 1 }).error?.kind).toBe(
    "compacted",
  );
});

describe("a sample of the changes", () => {
  const sample = (limit = 100) =>
    readAll({
      kind: "configChanges",
      prefix: "",
      since: { revision: 0, wallTimeMs: 0 },
      filter: { sample: true },
      limit,
    });

  test.each([1, 2, 100])("has three changes of a busy key, in pages of %i", (limit) => {
    put("quiet", "x");
    for (const i of upTo(100)) put("busy", i);
    remove("busy");
    const { items, isComplete } = sample(limit);
    expect(items.map(({ record }) => text(record))).toEqual([undefined, "99", "98", "x"]);
    expect(isComplete).toBe(false);
  });

  test("keeps a quiet key and the newest one, at a cost that does not grow with a busy folder", () => {
    // The summary begins after the first entry.
    machine.tick();
    put("shop/settings/pool");
    const [few, many] = [300, sized(1_000, 3_000)].map((count) => {
      for (const i of upTo(count)) put(`shop/hits/${scattered(count + i)}`);
      const { items, rows } = sample();
      const newest = `shop/hits/${scattered(2 * count - 1)}`;
      expect(items.map(({ key }) => key)).toEqual(
        expect.arrayContaining(["shop/settings/pool", newest]),
      );
      return rows;
    });
    expect(many).toBeLessThan(1.5 * few);
  });

  test("finds the keys of a store that has no summary", () => {
    begin(6);
    put("a");
    expect(sample().items.map(({ key }) => key)).toEqual(["a"]);
  });
});

test("a deletion from before long history is listed while the window has it, and then limits rollbacks", () => {
  begin(5);
  const first = put("old/a");
  remove("old/a");
  expect(changes("old/", {}).items).toMatchObject([
    { kind: "configDeleted", key: "old/a", reason: "deleted" },
    { kind: "configPut" },
  ]);
  leaveWindow();
  machine.apply({ kind: "clusterVersion", version: clusterVersionSupported });
  expect(rollback("old/", first)).toBe("compacted");
});

test("the dropped versions of a leased key leave no gap", () => {
  const { leaseId } = machine.do(make.lease(60_000));
  for (const value of [1, 2]) put("leased/a", value, leaseId);
  leaveWindow();
  for (const i of upTo(200)) put("other", i);
  expect(changes("leased/", {})).toMatchObject({ isComplete: true });
});

test.each([6, clusterVersionSupported])(
  "at cluster version %i, a compaction keeps the changes of its own revision",
  (version) => {
    begin(version);
    const [, revision] = ["a", "b", "c"].map((key) => put(key));
    machine.do({ kind: "historyCompact", revision });
    review(2);
    expect(readMeta(machine.tables).oldestChanges).toMatchObject({ changes: [{ key: "b" }] });
  },
);
