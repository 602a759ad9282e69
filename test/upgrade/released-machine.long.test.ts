// During a rolling upgrade, both versions apply the same entries and must reach the same state.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { expect, test, vi } from "vitest";
import { applyEntries } from "../../src/machine/apply.ts";
import { definitionOf } from "../../src/machine/commands/table.ts";
import { initialMeta, readMeta } from "../../src/machine/state/meta.ts";
import { StagedTables } from "../../src/machine/state/staged-tables.ts";
import { tableNames } from "../../src/machine/state/tables.ts";
import { MemoryTables, writeAll } from "../contracts/memory-tables.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { withJob } from "../simulation/clients/job-scenario.ts";
import { randomStreams } from "../simulation/world/random.ts";
import { layouts } from "../src/machine/bounded-work/stores.ts";
import { ruledSteps, stepModel, steps } from "../src/machine/histories.ts";
import { MachineFixture, make } from "../src/machine/machine-fixture.ts";
import { NaiveModel } from "../src/machine/naive-model.ts";
import { builtRelease } from "./releases.ts";

// Small enough that short runs slide the window and clean chunks.
const limits = vi.hoisted(() => ({ revisionsKeptMax: 9, numbersPerRow: 3, revisionsPerSpan: 5 }));
vi.mock("../../src/machine/limits.ts", async (original) => ({ ...(await original()), ...limits }));

/** The state machine of the release, with the same small limits. */
async function releasedMachine(commit: string) {
  const copy = temporaryDirectory();
  cpSync(join(builtRelease(commit).root, "src"), copy, { recursive: true });
  const file = join(copy, "machine/limits.ts");
  let source = readFileSync(file, "utf8");
  for (const [name, value] of Object.entries(limits))
    source = source.replace(new RegExp(`(const ${name} = )[\\d_]+`), `$1${value}`);
  writeFileSync(file, source);
  return {
    ...(await import(join(copy, "machine/apply.ts"))),
    ...(await import(join(copy, "machine/state/tables.ts"))),
  };
}

const releases = [
  { release: "0.2.0", commit: "fbefeb12", clusterVersion: 6 },
  { release: "0.3.0", commit: "3398e793", clusterVersion: 7 },
  { release: "0.4.0", commit: "c00a11f8", clusterVersion: 8 },
  { release: "0.5.0", commit: "944fc84b", clusterVersion: 9 },
  { release: "0.6.0", commit: "a1f7e72d", clusterVersion: 10 },
  { release: "0.7.0", commit: "9a94b97e", clusterVersion: 11 },
  { release: "1.1.0", commit: "74f939e3", clusterVersion: 12 },
  { release: "1.2.0", commit: "c6d08827", clusterVersion: 13 },
];

function expectSameRows(ours, theirs, released) {
  for (const table of tableNames)
    expect([...ours.range(table, {})], table).toEqual(
      released.tableNames.includes(table) ? [...theirs.range(table, {})] : [],
    );
}

test.each(releases)(
  "at cluster version $clusterVersion, random commands have the outcomes and rows of release $release",
  async ({ commit, clusterVersion }) => {
    const released = await releasedMachine(commit);
    fc.assert(
      fc.property(fc.oneof(steps(80), ruledSteps(120)), (plans) => {
        const [model, ours, theirs] = [new NaiveModel(), new MemoryTables(), new MemoryTables()];
        for (const tables of [ours, theirs])
          tables.put("meta", "state", { ...readMeta(tables), clusterVersion });
        for (const [i, plan] of plans.entries()) {
          const { entry } = stepModel(model, plan, i + 1, clusterVersion);
          expect(applyEntries(ours, [entry])).toEqual(released.applyEntries(theirs, [entry]));
        }
        expectSameRows(ours, theirs, released);
      }),
      { numRuns: 1_000, endOnFailure: true },
    );
  },
  600_000,
);

test.each(releases)(
  "at cluster version $clusterVersion, history is kept, evicted and forgotten as in release $release",
  async ({ commit, clusterVersion }) => {
    const released = await releasedMachine(commit);
    const seen = new Set<string>();
    const kind = fc.constantFrom("put", "put", "put", "leased", "remove", "remove", "week");
    const key = fc.constantFrom("a/1", "a/2", "a/b/1", "ruled/1", "c");
    const churn = fc.array(fc.record({ kind, key }), { minLength: 100, maxLength: 200 });
    const quota = fc.constantFrom(16_000, 30_000, 1e9);
    // These reach each expected case. The other runs follow SEED.
    const examples = fc.sample(fc.tuple(churn, quota), { numRuns: 12, seed: 1 });
    fc.assert(
      fc.property(churn, quota, (plans, quotaBytes) => {
        const [ours, theirs] = [new MachineFixture(), new MemoryTables()];
        for (const tables of [ours.tables, theirs])
          tables.put("meta", "state", {
            ...initialMeta({ storeId: "s" }),
            clusterVersion,
            quotaBytes,
          });
        const run = (body) => {
          const payload = {
            kind: "command",
            command: { request: null, caller: null, body },
          } as const;
          const [expected] = released.applyEntries(theirs, [ours.advance(100).entry(payload)]);
          expect(ours.apply(payload)).toEqual(expected);
          return expected.outcome.value;
        };
        run(make.put("_policies/ruled/", '{"keptVersionsMax":1}'));
        for (let i = 0; i < 40; i++) run(make.put(`live/${i % 3}`, "x".repeat(300)));
        for (const [i, { kind, key }] of plans.entries()) {
          if (kind === "week") ours.advance(7 * 86_400_000);
          const lease = kind === "leased" ? run(make.lease(1_000))?.leaseId : undefined;
          run(kind === "remove" ? make.remove(key) : make.put(key, String(i), { lease }));
        }
        expectSameRows(ours.tables, theirs, released);
        const { horizons = [], evictedKey } = readMeta(ours.tables);
        for (const { prefix } of horizons) seen.add(`horizon of "${prefix}"`);
        if (evictedKey !== undefined) seen.add("eviction");
        for (const [, share] of ours.tables.range("shares", {}))
          if (share.deletionsFrom !== undefined) seen.add("eviction from a folder");
        if (readMeta(ours.tables).horizonCount > 0) seen.add("horizon of a folder");
      }),
      { examples, numRuns: 24, endOnFailure: true },
    );
    const expected =
      clusterVersion === 6
        ? ["eviction", 'horizon of ""', 'horizon of "ruled/"']
        : ["eviction from a folder", "horizon of a folder"];
    expect([...seen]).toEqual(expect.arrayContaining(expected));
  },
  600_000,
);

// Where a batch stops depends on the work that apply counts, so the counts must agree too.
test.each(Object.keys(layouts))(
  "at cluster version 7, batches that compact deleted keys in %s stop where those of release 0.3.0 do",
  async (layout) => {
    const released = await releasedMachine("3398e793");
    const [disk, theirs] = [new MemoryTables(), new MemoryTables()];
    const staged = new StagedTables(disk);
    const ours = new MachineFixture(staged);
    for (const tables of [staged, theirs])
      tables.put("meta", "state", { ...initialMeta({ storeId: "s" }), clusterVersion: 7 });
    let skipped = 0;
    const run = (...bodies) => {
      const commands = bodies.map((body) => ({ request: null, caller: null, body }));
      const payload = { kind: "batch", commands } as const;
      const [expected] = released.applyEntries(theirs, [ours.advance(100).entry(payload)]);
      expect(ours.apply(payload)).toEqual(expected);
      skipped += expected.outcomes.filter((outcome) => outcome === undefined).length;
    };
    for (let number = 0; number < 2_500; number++) run(make.put(layouts[layout](number), "x"));
    for (let part = 0; part < 3; part++) run(make.removeRange("jobs/", { inParts: true }));
    writeAll(disk, staged.freeze());
    staged.settle();

    const puts = Array.from({ length: 31 }, (_, number) => make.put(`other/${number}`, "x"));
    run({ kind: "historyCompact", revision: ours.revision }, ...puts);
    for (let entry = 0; entry < 50; entry++) run(...puts);
    expectSameRows(staged, theirs, released);
    expect(skipped).toBeGreaterThan(0);
    expect(readMeta(staged).horizonCount).toBeGreaterThan(0);
  },
  600_000,
);

test.each(releases.filter(({ clusterVersion }) => clusterVersion >= 8))(
  "at cluster version $clusterVersion, jobs have the outcomes and rows of release $release",
  async ({ commit, clusterVersion }) => {
    const released = await releasedMachine(commit);
    const [ours, theirs] = [MachineFixture.at(clusterVersion), MachineFixture.at(clusterVersion)];
    const random = randomStreams(1).workload;
    for (let nowMs = 0; nowMs < 600_000; nowMs += 300) {
      const scenario = withJob(random, nowMs);
      ours.advance(300);
      for (let step = scenario.next(); !step.done; ) {
        const body = step.value;
        if (definitionOf(body).sinceVersion > clusterVersion) {
          step = scenario.next(undefined);
          continue;
        }
        const entry = ours.entry({
          kind: "command",
          command: { request: null, caller: null, body },
        });
        const applied = applyEntries(ours.tables, [entry]);
        expect(applied).toEqual(released.applyEntries(theirs.tables, [entry]));
        step = scenario.next(applied[0].outcome.value);
      }
      expect([...ours.tables.range("jobs", {})]).toStrictEqual([
        ...theirs.tables.range("jobs", {}),
      ]);
    }
    expectSameRows(ours.tables, theirs.tables, released);
  },
  600_000,
);
