// Compares the hub with a reference model that checks every watch against every change.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import type { Change, ChangeBatch, WatchTarget } from "../../../../src/core/machine/change.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import type { Watch } from "../../../../src/core/service/service.ts";
import { WatchHub } from "../../../../src/core/service/watches/watch-hub.ts";
import { sized } from "../../../kit/size.ts";
import { selects } from "../../../simulation/checks/watch-checks.ts";

const names = ["", "a", "ab", "ab/c", "b", "b/\u{10000}", "b/\uffff"];
const name = fc.constantFrom(...names);
const target: fc.Arbitrary<WatchTarget> = fc.oneof(
  fc.record({
    kind: fc.constantFrom("config" as const, "lock" as const, "lease" as const),
    key: name,
  }),
  fc.record({
    kind: fc.constantFrom("config" as const, "lock" as const, "lease" as const),
    prefix: name,
  }),
  fc.constant({ kind: "member" as const }),
);
const change: fc.Arbitrary<Change> = fc.oneof(
  name.map((key): Change => ({ kind: "configDeleted", key, reason: "deleted" })),
  name.map(
    (lock): Change => ({
      kind: "lockQueued",
      name: lock,
      ticket: 1 as never,
      leaseId: "l1" as never,
      owner: null,
    }),
  ),
  name.map((lease): Change => ({ kind: "leaseEnded", leaseId: lease as never, reason: "expired" })),
  fc.constant<Change>({ kind: "memberRemoved", id: toNodeId("n1") }),
);
const changes = fc.array(change, { minLength: 1, maxLength: 4 });
const action = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("publish" as const),
      batches: fc.array(changes, { maxLength: 4 }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("read" as const),
      watch: fc.nat(),
      batchesMax: fc.integer({ min: 1, max: 4 }),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant("open" as const),
      targets: fc.array(target, { minLength: 1, maxLength: 4 }),
      /** Wraps around shortly after the current revision, because a later start is rejected. */
      from: fc.option(fc.nat(200)),
      /** Reuses the targets of an open watch. */
      twinOf: fc.option(fc.nat()),
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("close" as const), watch: fc.nat() }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("replace" as const),
      batches: fc.array(changes, { maxLength: 3 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("compact" as const),
      by: fc.integer({ min: 1, max: 5 }),
    }),
  },
  { weight: 3, arbitrary: fc.constant({ kind: "run" as const }) },
);

type Open = {
  readonly watch: Watch;
  readonly targets: readonly WatchTarget[];
  readonly after: number;
  readonly seen: ChangeBatch[];
  called: number;
  dead: boolean;
};

/** A hub over an array, with its open watches. */
class World {
  readonly log: ChangeBatch[] = [];
  readonly watches: Open[] = [];
  #tasks: (() => void)[] = [];
  #compactRevision = 0;
  readonly hub: WatchHub;

  constructor(recentBatchesMax: number, recentBytesMax = 1_000_000) {
    this.hub = new WatchHub({
      changeLog: {
        withPrevious: (batch) => ok(batch),
        revision: () => toRevision(this.log.length),
        read: (after, { batchesMax, wants }) => {
          const compactRevision = toRevision(this.#compactRevision);
          if (after < compactRevision) return err({ kind: "compacted", compactRevision });
          const batches = this.log.slice(after, after + batchesMax);
          return ok(batches.map((batch) => ({ ...batch, changes: batch.changes.filter(wants) })));
        },
      },
      recentBatchesMax,
      recentBytesMax,
      soon: (task) => this.#tasks.push(task),
    });
  }

  append(batches: readonly (readonly Change[])[]): readonly ChangeBatch[] {
    return batches.map((list) => {
      const batch = { revision: toRevision(this.log.length + 1), wallTimeMs: 0, changes: list };
      this.log.push(batch);
      return batch;
    });
  }

  compact(by: number): void {
    this.#compactRevision = Math.min(this.#compactRevision + by, this.log.length);
  }

  open(targets: readonly WatchTarget[], from: number | null): void {
    const one = { targets, seen: [] as ChangeBatch[], called: 0, dead: false };
    const present = this.log.length;
    const onReady = () => {
      opened.called++;
    };
    const result = this.hub.open({
      targets,
      from: from === null ? null : toRevision(from),
      onReady,
    });
    const after = from === null ? present : Math.max(from - 1, 0);
    if (!result.ok) {
      expect(
        result.error.kind === "futureRevision" ? after > present : after < this.#compactRevision,
      ).toBe(true);
      return;
    }
    expect(after).toBeLessThanOrEqual(present);
    const opened: Open = { ...one, watch: result.value, after };
    this.watches.push(opened);
  }

  twin(of: number | null): readonly WatchTarget[] | undefined {
    return of === null || this.watches.length === 0
      ? undefined
      : this.watches[of % this.watches.length]?.targets;
  }

  read(open: Open, batchesMax: number): void {
    if (open.dead) return;
    const before = open.watch.revision;
    open.called = 0;
    const read = open.watch.next({ batchesMax, bytesMax: 1_000_000 });
    if (read.ok) open.seen.push(...read.value);
    else {
      expect(read.error.kind).toBe("compacted");
      expect(before).toBeLessThan(this.#compactRevision);
      open.dead = true;
    }
  }

  /** The reference model: compares every change with every target. */
  expected({ targets, after, watch }: Open): readonly ChangeBatch[] {
    return this.log
      .filter(({ revision }) => revision > after && revision <= watch.revision)
      .map((batch) => ({ ...batch, changes: batch.changes.filter((one) => selects(targets, one)) }))
      .filter((batch) => batch.changes.length > 0);
  }

  run(): void {
    const tasks = this.#tasks;
    this.#tasks = [];
    for (const task of tasks) task();
  }

  close(open: Open): void {
    open.watch.close();
    this.watches.splice(this.watches.indexOf(open), 1);
  }
}

/** A target that adds its prefix to `seen` on every access. */
function notedTarget(prefix: string, seen: Set<string>): WatchTarget {
  return {
    kind: "config",
    get prefix() {
      seen.add(prefix);
      return prefix;
    },
  };
}

describe("the watch hub", () => {
  test("delivers the same changes as a hub that checks every watch", async () => {
    await fc.assert(
      fc.property(
        fc.array(action, { maxLength: 60 }),
        fc.integer({ min: 1, max: 6 }),
        fc.oneof(fc.constant(1_000_000), fc.integer({ min: 1, max: 2_000 })),
        (actions, recentBatchesMax, recentBytesMax) => {
          const world = new World(recentBatchesMax, recentBytesMax);
          for (const step of actions) {
            const open =
              "watch" in step && world.watches.length > 0
                ? world.watches[step.watch % world.watches.length]
                : undefined;
            if (step.kind === "publish") world.hub.publish(world.append(step.batches));
            else if (step.kind === "open")
              world.open(
                world.twin(step.twinOf) ?? step.targets,
                step.from && step.from % (world.log.length + 3),
              );
            else if (step.kind === "compact") world.compact(step.by);
            else if (step.kind === "run") world.run();
            else if (step.kind === "replace") {
              world.append(step.batches);
              world.hub.stateReplaced();
            } else if (step.kind === "read" && open !== undefined)
              world.read(open, step.batchesMax);
            else if (step.kind === "close" && open !== undefined) world.close(open);
            for (const one of world.watches) {
              expect(one.called).toBeLessThanOrEqual(1);
              expect(one.seen).toEqual(world.expected(one));
            }
          }
          // A reader that reads only when notified still gets everything.
          for (let rounds = 0; rounds < 50; rounds++) {
            world.run();
            for (const one of world.watches) if (one.called > 0) world.read(one, 2);
          }
          for (const one of world.watches) {
            if (!one.dead) expect(one.watch.revision).toBe(world.log.length);
            expect(one.seen).toEqual(world.expected(one));
          }
          for (const one of [...world.watches]) world.close(one);
          const before = world.hub.watchesVisited;
          world.hub.publish(
            world.append([[{ kind: "configDeleted", key: "a", reason: "deleted" }]]),
          );
          expect(world.hub.watchesVisited).toBe(before);
        },
      ),
      { numRuns: sized(100, 400) },
    );
  });

  test("serves all equal and similar targets after any one watch was closed", () => {
    const all = [
      ...names.flatMap((one) => [
        { kind: "config", key: one },
        { kind: "config", prefix: one },
      ]),
      { kind: "lock", prefix: "a" },
      { kind: "member" },
    ] as WatchTarget[];
    const everyChange = [
      ...names.map((key) => ({ kind: "configDeleted", key })),
      { kind: "lockQueued", name: "a" },
      { kind: "memberRemoved", id: "n1" },
    ] as Change[];
    for (const closed of all)
      for (const kept of all) {
        const world = new World(10);
        for (const one of [kept, closed]) world.open([one], null);
        const [open, other] = world.watches;
        world.close(other);
        world.run();
        world.hub.publish(world.append([everyChange]));
        world.read(open, 1);
        expect(open.seen, JSON.stringify({ closed, kept })).toHaveLength(1);
      }
  });

  test("notifies a watch of a rule after another watch of rules was closed", () => {
    const world = new World(10);
    for (const prefix of ["a/", "b/"])
      world.open([{ kind: "config", prefix, rulesUnder: "" }], null);
    world.close(world.watches[0]);
    world.run();
    world.hub.publish(
      world.append([[{ kind: "configDeleted", key: "_schemas/b/", reason: "deleted" }]]),
    );
    world.run();
    expect(world.watches[0].called).toBe(1);
  });

  const sizes = sized([10, 1_000], [10, 1_000, 10_000, 20_000]);
  test.each(sizes)("visits one watch for a change that one of %i matches", (count) => {
    const world = new World(10);
    for (let i = 0; i < count; i++) {
      world.open(
        i % 2 === 0
          ? [{ kind: "config", prefix: `service-${i}/` }]
          : [{ kind: "lock", key: `lock-${i}` }],
        null,
      );
    }
    world.hub.publish(
      world.append([[{ kind: "configDeleted", key: "service-4/x", reason: "deleted" }]]),
    );
    expect(world.hub.watchesVisited).toBe(1);
    expect(
      world.watches.map(({ watch }) => watch.revision).filter((revision) => revision === 1),
    ).toHaveLength(count - 1);
  });

  test("visits a watch once per target, however many changes arrive before it reads", () => {
    const world = new World(10);
    const nested = ["", "a", "ab"].map((prefix) => ({ kind: "config", prefix }) as const);
    for (let i = 0; i < 100; i++) world.open(nested, null);
    const wide = Array.from(
      { length: 64 },
      (_, i): Change => ({ kind: "configDeleted", key: `ab${i}`, reason: "deleted" }),
    );
    for (let i = 0; i < 8; i++) world.hub.publish(world.append([wide]));
    expect(world.hub.watchesVisited).toBe(300);
  });

  test.each([
    [100, 512],
    [1_024, 50],
  ])("scans for a watch with %i targets %i revisions at a time", (count, revisions) => {
    const world = new World(10);
    const others = Array.from({ length: 600 }, (): Change[] => [
      { kind: "configDeleted", key: "a", reason: "deleted" },
    ]);
    world.hub.publish(world.append(others));
    const targets = Array.from(
      { length: count },
      (_, i) => ({ kind: "config", prefix: `p${i}` }) as const,
    );
    world.open(targets, 1);
    for (const open of world.watches) world.read(open, 256);
    expect(world.watches.map(({ watch }) => watch.revision)).toEqual([revisions]);
  });

  test("does not index the targets of a watch that shares them with another", () => {
    const world = new World(10);
    const seen = new Set<string>();
    const targets = [notedTarget("a", seen)];
    world.open(targets, null);
    seen.clear();
    world.open(targets, null);
    for (const open of world.watches.slice(1)) world.close(open);
    world.run();
    expect(seen.size).toBe(0);
  });

  test("removes the targets of many closed watches in chunks", () => {
    const world = new World(10);
    const seen = new Set<string>();
    const targetsOf = (watch: number) =>
      Array.from({ length: 100 }, (_, i) => notedTarget(`${watch}/${i}`, seen));
    for (let watch = 0; watch < 120; watch++) world.open(targetsOf(watch), null);
    seen.clear();
    for (const open of [...world.watches]) world.close(open);
    const forgotten = [0, 1, 2].map(() => {
      world.run();
      return seen.size;
    });
    expect(forgotten).toEqual([5_000, 10_000, 12_000]);
  });

  test("notifies a watch opened ahead of the published revision of the first change after its start", () => {
    const world = new World(10);
    const deleted: Change = { kind: "configDeleted", key: "a", reason: "deleted" };
    const applied = world.append([[deleted]]);
    world.open([{ kind: "config", key: "a" }], null);
    world.hub.publish([...applied, ...world.append([[deleted]])]);
    world.run();
    expect(world.watches.map(({ called, watch }) => [called, watch.revision])).toEqual([[1, 1]]);
  });
});
