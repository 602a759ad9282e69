import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import type { Change, ChangeBatch, WatchTarget } from "../../../../src/core/machine/change.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import type { Watch } from "../../../../src/core/service/service.ts";
import { RecentBatches } from "../../../../src/core/service/watches/recent-batches.ts";
import { selectorOf } from "../../../../src/core/service/watches/selections.ts";
import { WatchHub } from "../../../../src/core/service/watches/watch-hub.ts";

const everything: WatchTarget[] = [{ kind: "config", prefix: "" }];
const limits = { batchesMax: 10, bytesMax: 1_000_000 };

function deletion(key: string): Change {
  return { kind: "configDeleted", key, reason: "deleted" };
}

/** A hub over an in-memory change log. `run` executes the deferred tasks. */
function setUp(options: { recentBatchesMax?: number; compactRevision?: number } = {}) {
  const log: ChangeBatch[] = [];
  let tasks: (() => void)[] = [];
  const hub = new WatchHub({
    changeLog: {
      withPrevious: (batch) => ok(batch),
      revision: () => toRevision(log.length),
      read: (after, { batchesMax }) => {
        const compactRevision = toRevision(options.compactRevision ?? 0);
        if (after < compactRevision) return err({ kind: "compacted", compactRevision });
        if (after > log.length)
          return err({ kind: "futureRevision", revision: toRevision(log.length) });
        return ok(log.slice(after, after + batchesMax));
      },
    },
    recentBatchesMax: options.recentBatchesMax ?? 4,
    recentBytesMax: 1_000_000,
    soon: (task) => tasks.push(task),
  });
  const publish = (...keys: string[]) => {
    const batches = keys.map((key) => {
      const batch = {
        revision: toRevision(log.length + 1),
        wallTimeMs: 0,
        changes: [deletion(key)],
      };
      log.push(batch);
      return batch;
    });
    hub.publish(batches);
  };
  const run = () => {
    while (tasks.length > 0) {
      const due = tasks;
      tasks = [];
      for (const task of due) task();
    }
  };
  return { hub, publish, run, log };
}

function opened(result: ReturnType<WatchHub["open"]>): Watch {
  if (!result.ok) throw new Error(`not opened: ${result.error.kind}`);
  return result.value;
}

function revisions(watch: Watch, within = limits): number[] {
  const read = watch.next(within);
  if (!read.ok) throw new Error(read.error.kind);
  return read.value.map((batch) => batch.revision);
}

describe("a watch", () => {
  test("receives the changes of a period in which no watch was open", () => {
    const { hub, publish } = setUp({ recentBatchesMax: 100 });
    const open = () =>
      opened(hub.open({ targets: everything, from: toRevision(1), onReady: () => undefined }));
    const first = open();
    publish("a");
    first.close();
    publish("b");
    const second = open();
    publish("c");
    expect(revisions(second)).toEqual([1, 2, 3]);
  });

  test("from now receives the next change and nothing earlier", () => {
    const { hub, publish, run } = setUp();
    publish("a", "b");
    let calls = 0;
    const watch = opened(hub.open({ targets: everything, from: null, onReady: () => calls++ }));
    run();
    expect(calls).toBe(0);
    publish("c");
    run();
    expect(calls).toBe(1);
    expect(revisions(watch)).toEqual([3]);
    expect(revisions(watch)).toEqual([]);
  });

  test("from an old revision reads the change log, and then continues live without a gap", () => {
    const { hub, publish, run } = setUp({ recentBatchesMax: 2 });
    publish("a", "b", "c", "d", "e");
    const watch = opened(hub.open({ targets: everything, from: toRevision(2), onReady: () => {} }));
    run();
    expect(revisions(watch, { batchesMax: 3, bytesMax: 1_000_000 })).toEqual([2, 3, 4]);
    publish("f");
    expect(revisions(watch)).toEqual([5, 6]);
  });

  test("is notified only once until it reads", () => {
    const { hub, publish, run } = setUp();
    let calls = 0;
    const watch = opened(hub.open({ targets: everything, from: null, onReady: () => calls++ }));
    publish("a");
    publish("b");
    run();
    publish("c");
    run();
    expect(calls).toBe(1);
    expect(revisions(watch)).toEqual([1, 2, 3]);
    publish("d");
    run();
    expect(calls).toBe(2);
  });

  test("is notified again if it left changes unread", () => {
    const { hub, publish, run } = setUp();
    let calls = 0;
    const watch = opened(hub.open({ targets: everything, from: null, onReady: () => calls++ }));
    publish("a", "b", "c");
    run();
    expect(revisions(watch, { batchesMax: 2, bytesMax: 1_000_000 })).toEqual([1, 2]);
    run();
    expect(calls).toBe(2);
  });

  test("advances past non-matching changes without being notified", () => {
    const { hub, publish, run } = setUp();
    let calls = 0;
    const watch = opened(
      hub.open({ targets: [{ kind: "config", prefix: "x/" }], from: null, onReady: () => calls++ }),
    );
    publish("a", "b");
    run();
    expect(calls).toBe(0);
    expect(watch.revision).toBe(2);
    publish("x/1");
    run();
    expect(revisions(watch)).toEqual([3]);
  });

  test("fails if its revision is compacted, at opening or later", () => {
    const options = { compactRevision: 0, recentBatchesMax: 1 };
    const { hub, publish } = setUp(options);
    publish("a", "b", "c");
    const watch = opened(hub.open({ targets: everything, from: toRevision(1), onReady: () => {} }));
    options.compactRevision = 2;
    expect(hub.open({ targets: everything, from: toRevision(2), onReady: () => {} })).toEqual(
      err({ kind: "compacted", compactRevision: 2 }),
    );
    expect(watch.next(limits)).toEqual(err({ kind: "compacted", compactRevision: 2 }));
  });

  test("may start one revision ahead, and no further", () => {
    const { hub, publish } = setUp();
    publish("a");
    expect(hub.open({ targets: everything, from: toRevision(2), onReady: () => {} }).ok).toBe(true);
    expect(hub.open({ targets: everything, from: toRevision(3), onReady: () => {} })).toEqual(
      err({ kind: "futureRevision", revision: 1 }),
    );
  });

  test("is never notified after it is closed", () => {
    const { hub, publish, run } = setUp();
    let calls = 0;
    const watch = opened(hub.open({ targets: everything, from: null, onReady: () => calls++ }));
    publish("a");
    watch.close();
    run();
    expect(calls).toBe(0);
    expect(hub.count).toBe(0);
  });

  test("receives exactly the matching changes in order, however publishing and reading interleave", async () => {
    const action = fc.oneof(
      fc.record({
        kind: fc.constant("publish" as const),
        keys: fc.array(fc.constantFrom("a", "x/1", "x/2"), { maxLength: 5 }),
      }),
      fc.record({ kind: fc.constant("read" as const), batchesMax: fc.integer({ min: 1, max: 4 }) }),
    );
    await fc.assert(
      fc.property(
        fc.array(action, { maxLength: 30 }),
        fc.integer({ min: 1, max: 6 }),
        (actions, recentBatchesMax) => {
          const { hub, publish, run, log } = setUp({ recentBatchesMax });
          const seen: number[] = [];
          const watch = opened(
            hub.open({
              targets: [{ kind: "config", prefix: "x/" }],
              from: toRevision(1),
              onReady: () => {},
            }),
          );
          for (const step of actions) {
            if (step.kind === "publish") publish(...step.keys);
            else
              seen.push(...revisions(watch, { batchesMax: step.batchesMax, bytesMax: 1_000_000 }));
            run();
          }
          for (let read = revisions(watch); read.length > 0; read = revisions(watch))
            seen.push(...read);
          const wanted = log.filter(({ changes }) =>
            changes.some((change) => "key" in change && change.key.startsWith("x/")),
          );
          expect(seen).toEqual(wanted.map((batch) => batch.revision));
        },
      ),
    );
  });
});

describe("a target", () => {
  const lock: Change = {
    kind: "lockQueued",
    name: "jobs/1",
    ticket: 4 as never,
    leaseId: "l4" as never,
    owner: null,
  };
  const lease: Change = { kind: "leaseEnded", leaseId: "l9" as never, reason: "expired" };
  const member: Change = { kind: "memberPromoted", id: toNodeId("n4") };
  const cases: { target: WatchTarget; change: Change; selected: boolean }[] = [
    { target: { kind: "lock", key: "jobs/1" }, change: lock, selected: true },
    { target: { kind: "lock", key: "jobs" }, change: lock, selected: false },
    { target: { kind: "lock", prefix: "jobs" }, change: lock, selected: true },
    { target: { kind: "config", prefix: "" }, change: lock, selected: false },
    { target: { kind: "lease", key: "l9" }, change: lease, selected: true },
    { target: { kind: "member" }, change: member, selected: true },
    { target: { kind: "member" }, change: lease, selected: false },
  ];
  test.each(cases)("$target of change $change.kind: $selected", ({ target, change, selected }) => {
    expect(selectorOf([target])(change)).toBe(selected);
  });
});

describe("the revision since which targets are unchanged", () => {
  const targets: WatchTarget[] = [{ kind: "config", prefix: "app/" }];
  const watching = () => {
    const parts = setUp();
    parts.hub.open({ targets, from: null, onReady: () => undefined });
    parts.publish("other");
    expect(parts.hub.unchangedSince(targets)).toBe(0);
    return parts;
  };
  const unpublished = { revision: toRevision(2), wallTimeMs: 0, changes: [deletion("app/a")] };

  test("moves with each matching change, although no watch reads it", () => {
    const { hub, publish } = watching();
    publish("app/a", "other");
    expect(hub.unchangedSince(targets)).toBe(3);
    publish("app/a");
    expect(hub.unchangedSince(targets)).toBe(4);
  });

  test("is the current one while a change is applied and not yet published", () => {
    const { hub, log } = watching();
    log.push(unpublished);
    expect(hub.unchangedSince(targets)).toBe(2);
  });

  test("is the current one after a snapshot has replaced the state", () => {
    const { hub, log } = watching();
    log.push(unpublished);
    hub.stateReplaced();
    expect(hub.unchangedSince(targets)).toBe(2);
  });
});

describe("watches with the same targets that resume", () => {
  const targets: WatchTarget[] = [{ kind: "config", prefix: "a" }];
  const resume = (hub, from) => opened(hub.open({ targets, from, onReady() {} }));

  test("scan the changes of other keys only once", () => {
    const { hub, publish } = setUp();
    publish(...Array(400).fill("b"));
    const read = vi.spyOn(hub, "read");
    for (let from = 1; from <= 100; from++) expect(revisions(resume(hub, from))).toEqual([]);
    expect(read).toHaveBeenCalledTimes(400 / limits.batchesMax);
  });

  test("miss no change, wherever each starts", async () => {
    const step = fc.record({ matches: fc.boolean(), others: fc.nat(700), back: fc.nat(1_500) });
    const property = fc.property(fc.array(step, { minLength: 10 }), (steps) => {
      const { hub, publish, log } = setUp();
      const matching = [];
      for (const { matches, others, back } of steps) {
        if (matches) matching.push(log.length + 1);
        publish(matches ? "a" : "b", ...Array(others).fill("b"));
        const from = Math.max(1, log.length - back);
        const [watch, seen] = [resume(hub, from), []];
        while (watch.revision < log.length) seen.push(...revisions(watch));
        expect(seen).toEqual(matching.filter((revision) => revision >= from));
      }
    });
    await fc.assert(property, { numRuns: 20 });
  });
});

test.each([
  [{ key: "a/b/c" }, [2, 3]],
  [{ prefix: "a/b/" }, [2, 3, 4]],
])(
  "a watch of %j gets the rules that apply to it, from its permitted prefix on",
  (target, expected) => {
    const { hub, publish } = setUp();
    const targets = [{ kind: "config", rulesUnder: "a/", ...target }];
    publish("_schemas/", "_schemas/a/", "_policies/a/b/", "_schemas/a/b/d/", "_schemas/a/x/", "x");
    expect(revisions(opened(hub.open({ targets, from: 1, onReady() {} })))).toEqual(expected);
  },
);

test.each([
  { ...limits, batchesMax: 2 },
  { ...limits, bytesMax: 300 },
])("a read of history that skips changes stays within %j", (within) => {
  const { hub, publish } = setUp();
  publish("a", "b", "a", "a", "a");
  const watch = opened(
    hub.open({ targets: [{ kind: "config", key: "a" }], from: 1, onReady() {} }),
  );
  expect(revisions(watch, within)).toEqual([1, 3]);
});

test.each([
  { recentBatchesMax: 10, recentBytesMax: 1e9 },
  { recentBatchesMax: 1e9, recentBytesMax: 2_560 },
])("the batches in memory stay within %j", (options) => {
  const recent = new RecentBatches(options);
  for (let revision = 1; revision < 50; revision++) {
    recent.add({ revision, changes: [deletion("a")] });
    expect([recent.reachBackTo(revision - 1), recent.reachBackTo(revision - 11)]).toEqual([
      true,
      false,
    ]);
  }
});
