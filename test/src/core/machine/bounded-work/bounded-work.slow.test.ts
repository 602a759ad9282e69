/**
 * Every replica applies every entry on its main thread, so one slow entry stops the cluster. An
 * entry, and a page of a read, may therefore touch only a bounded number of rows and bytes,
 * including the deleted rows that a seek passes over. `SEED` and `RUNS` try other shapes of store.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { thisNode } from "../../../../../src/core/machine/caller.ts";
import { kindsByTag } from "../../../../../src/core/machine/commands/table.ts";
import { isCompactionPending } from "../../../../../src/core/machine/config/compaction.ts";
import { runQuery } from "../../../../../src/core/machine/reads/run-query.ts";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { sized } from "../../../../kit/size.ts";
import { MachineFixture, make } from "../machine-fixture.ts";
import { queryKinds } from "../query-kinds.ts";
import { measuredMachine, type Touched } from "./measured-machine.ts";
import { commands, queries } from "./probes.ts";
import { layouts, type Shape, stores } from "./stores.ts";

/** More than any command takes and any page holds, so that their limits apply to both sizes. */
const keysFew = 1_200;
/** Even at 4, a scan of all keys grows by more than the test allows. */
const growth = sized(4, 10);
/** The most is touched by the entry that moves the keys of a range delete out of the window. */
const touchedMax: Touched = { rows: 40_000, bytes: 16 * 1024 * 1024 };
/** A share of the background work, which may fall on any entry. */
const backgroundRows = 2_000;

const shapes = fc.record({
  layout: fc.constantFrom(...Object.keys(layouts)),
  deletesRanges: fc.boolean(),
});

function checkLimits(name: string, { rows, bytes }: Touched): void {
  expect(rows, name).toBeLessThan(touchedMax.rows);
  expect(bytes, name).toBeLessThan(touchedMax.bytes);
}

/** The most that each kind of command and query touches in one store. `check` sees each count. */
async function mostTouched(store: string, shape: Shape, keys: number, check) {
  const measured = await measuredMachine();
  const { machine, measure } = measured;
  await stores[store](measured, shape, keys);
  const most = new Map<string, Touched>();
  const probe = (name: string, work: () => unknown) => {
    const [{ rows, bytes }, before = { rows, bytes }] = [measure(work), most.get(name)];
    check(name, { rows, bytes });
    most.set(name, { rows: Math.max(rows, before.rows), bytes: Math.max(bytes, before.bytes) });
  };
  const read = () => {
    const context = { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 };
    for (const query of queries(machine))
      probe(query.kind, () => runQuery(machine.tables, query, context));
  };

  read();
  const script = commands(machine);
  for (let next = script.next(); !next.done;) {
    const body = next.value;
    let result: unknown;
    probe(body.kind === "historyCompact" ? "compaction" : body.kind, () => {
      result = machine.do(body);
    });
    next = script.next(result);
  }
  read();
  while (isCompactionPending(readMeta(machine.tables))) probe("compaction", () => machine.tick());
  read();
  return most;
}

test("the probes include every kind of query", () => {
  expect(new Set(queries(new MachineFixture()).map(({ kind }) => kind))).toEqual(
    new Set(queryKinds),
  );
});

test.each(sized(["just emptied"], Object.keys(stores)))(
  `in a store that is %s, no entry and no page touches more when there are ${growth} times the keys`,
  { timeout: 300_000 },
  async (store) => {
    const property = fc.property(fc.noBias(shapes), async (shape) => {
      const few = await mostTouched(store, shape, keysFew, checkLimits);
      const many = await mostTouched(store, shape, growth * keysFew, (name, touched) => {
        checkLimits(name, touched);
        expect(touched.rows, name).toBeLessThan(1.25 * few.get(name).rows + backgroundRows);
      });
      expect([...many.keys()]).toEqual(
        expect.arrayContaining(kindsByTag.filter((kind) => kind !== "historyCompact")),
      );
    });
    // Each store gets a shape of its own.
    await fc.assert(property, {
      numRuns: Number(process.env.RUNS ?? 1),
      seed: fc.readConfigureGlobal().seed + store.length,
      endOnFailure: true,
    });
  },
);

test.each([
  [sized(3_000, 30_000), 10],
  [30, 1_000_000],
])(
  "an entry passes over few of the %i versions of %i bytes that a rollback needs",
  async (keys, size) => {
    const { machine, measure, checkpoint } = await measuredMachine();
    for (let i = 0; i < keys; i++) machine.do(make.put(`a/${i}`, "x".repeat(size)));
    for (let i = 0; i < keys; i++) machine.do(make.remove(`a/${i}`));
    const rollback = { prefix: "a/", toRevision: keys, fromRevision: 2 * keys, isLast: false };
    machine.do({ ...make.transaction([], { "a/0": "" }), rollback });
    machine.setMeta({ historyBytes: Number.MAX_SAFE_INTEGER });
    while (readMeta(machine.tables).compactRevision < machine.revision) machine.tick();
    await checkpoint();

    const { usedBytes, keptBytes } = readMeta(machine.tables);
    machine.setMeta({ historyBytes: 0, quotaBytes: Math.round(usedBytes / 1.1) });
    for (let entries = 0; entries < 20; entries++) {
      const touched = measure(() => machine.tick());
      checkLimits("compaction", touched);
      expect(touched.rows).toBeLessThan(backgroundRows);
    }
    expect(readMeta(machine.tables).keptBytes).toBe(keptBytes);
    expect(isCompactionPending(readMeta(machine.tables))).toBe(false);
  },
);
