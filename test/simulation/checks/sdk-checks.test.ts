import { describe, expect, test } from "vitest";
import type { WatchItem } from "../../../openapi/client/index.ts";
import type { Change } from "../../../src/core/machine/change.ts";
import { toFence, toRevision } from "../../../src/core/machine/types.ts";
import type { CommittedFact } from "./committed-log.ts";
import { checkSdkCalls, checkSdkHolds } from "./sdk-checks.ts";
import { checkSdkDeadlines } from "./sdk-deadline-checks.ts";
import { executionsIn } from "./sdk-executions.ts";
import { checkSdkMutations, checkSdkReleases, checkSdkWaits } from "./sdk-mutation-checks.ts";
import { checkSdkOrder } from "./sdk-order-checks.ts";
import type {
  SdkCall,
  SdkHold,
  SdkMutation,
  SdkProgram,
  SdkStall,
  SdkWait,
  SdkWatch,
} from "./sdk-records.ts";
import { checkSdkWatches } from "./sdk-watch-checks.ts";

const options = { storeId: "s1", rateErrorMax: 500e-6, endMs: 60_000, findingsMax: 5 };

/** An entry that was committed at `committedAtMs` and made the changes at `revision`. */
function fact(revision: number, committedAtMs: number, changes: readonly Change[]): CommittedFact {
  return {
    index: revision,
    clusterTimeMs: committedAtMs,
    appendedAtMs: committedAtMs - 10,
    committedAtMs,
    command: null,
    batches: [{ revision, changes }],
    request: null,
    renewed: [],
    rowsWritten: 1,
  };
}

/** An entry in which the program `s0.1` ran a command. */
function ran(revision: number, body: object, isApplied = true): CommittedFact {
  const request = { id: `s0.1-${revision}`, executed: true, outcome: "ok 0" };
  const batches = isApplied ? [{ revision, changes: [] }] : [];
  return { ...fact(revision, revision, []), batches, request, command: { body, isApplied } };
}

const putOf = (key: string, comment: string) => ({ kind: "configPut", key, comment });

function program(
  more: { readonly stalls?: readonly SdkStall[]; readonly goneAtMs?: number } = {},
): SdkProgram {
  return { name: "s0.1", stalls: more.stalls ?? [], goneAtMs: more.goneAtMs ?? null };
}

function released(fence: number, reason: "released" | "broken" | "leaseEnded"): Change {
  return {
    kind: "lockReleased",
    name: "l0",
    fence: toFence(fence),
    leaseId: leaseOf(fence),
    reason,
  };
}

function granted(fence: number, owner: string | null = null): Change {
  return {
    kind: "lockGranted",
    name: "l0",
    fence: toFence(fence),
    leaseId: leaseOf(fence),
    ttlMs: 1000,
    ticket: null,
    owner,
  };
}

function put(key: string, value: string, revision: number): Change {
  const record = {
    value: new TextEncoder().encode(value),
    contentType: "text/plain",
    version: 1,
    createRevision: toRevision(revision),
    modRevision: toRevision(revision),
    leaseId: null,
    author: null,
    comment: null,
    wallTimeMs: 0,
  };
  return { kind: "configPut", key, record };
}

describe("a hold", () => {
  const lost = [fact(5, 1000, [granted(5)]), fact(6, 8000, [released(5, "leaseEnded")])];
  const hold = (more: Partial<SdkHold>): SdkHold => ({
    program: program(),
    name: "l0",
    fence: 5,
    storeId: "s1",
    heldAtMs: 1001,
    believedAtMs: 6000,
    firedAtMs: 7000,
    ...more,
  });
  const findingsOf = (hold: SdkHold, facts = lost): readonly string[] =>
    checkSdkHolds(facts, [hold], options).map(({ detail }) => detail);
  const pause = (fromMs: number, untilMs: number, suspended: boolean) =>
    program({ stalls: [{ fromMs, untilMs, suspended }] });

  test("passes if its signal fired before the lock was free", () =>
    expect(findingsOf(hold({}))).toEqual([]));
  test("fails if its signal fired after the lock was free", () =>
    expect(findingsOf(hold({ firedAtMs: 8001 }))).toHaveLength(1));
  test("fails if its signal never fired", () =>
    expect(findingsOf(hold({ firedAtMs: null }))).toHaveLength(1));
  test("fails if it was reported as held after the lock was free", () =>
    expect(findingsOf(hold({ believedAtMs: 8001 }))).toHaveLength(1));
  test("passes if its process had exited by then", () =>
    expect(findingsOf(hold({ firedAtMs: null, program: program({ goneAtMs: 7500 }) }))).toEqual(
      [],
    ));
  test("fails if its process exited only later", () =>
    expect(
      findingsOf(hold({ firedAtMs: null, program: program({ goneAtMs: 8500 }) })),
    ).toHaveLength(1));
  test("passes if it had already ended when its paused program received it", () =>
    expect(
      findingsOf(
        hold({
          believedAtMs: Number.NEGATIVE_INFINITY,
          firedAtMs: 20_000,
          program: pause(7000, 20_000, false),
        }),
      ),
    ).toEqual([]));
  test("of a paused process must fire when the process resumes", () => {
    expect(findingsOf(hold({ firedAtMs: 20_001, program: pause(7000, 20_000, false) }))).toEqual(
      [],
    );
    expect(
      findingsOf(hold({ firedAtMs: 20_900, program: pause(7000, 20_000, false) })),
    ).toHaveLength(1);
  });
  test("of a suspended machine must fire within a second of resuming", () => {
    expect(findingsOf(hold({ firedAtMs: 20_999, program: pause(7000, 20_000, true) }))).toEqual([]);
    expect(
      findingsOf(hold({ firedAtMs: 21_200, program: pause(7000, 20_000, true) })),
    ).toHaveLength(1);
  });
  test("must not be reported as held after a pause, whenever its signal fires", () =>
    expect(
      findingsOf(
        hold({ firedAtMs: 20_001, believedAtMs: 20_000, program: pause(7000, 20_000, false) }),
      ),
    ).toHaveLength(1));
  test("that ended before a pause is not excused by the pause", () =>
    expect(
      findingsOf(hold({ firedAtMs: 20_001, program: pause(8100, 20_000, false) })),
    ).toHaveLength(1));
  test("that was broken may be reported as held for a while", () =>
    expect(
      findingsOf(hold({ firedAtMs: 9000 }), [
        fact(5, 1000, [granted(5)]),
        fact(6, 8000, [released(5, "broken")]),
      ]),
    ).toEqual([]));
  test("of another store is ignored", () =>
    expect(findingsOf(hold({ firedAtMs: null, storeId: "s2" }))).toEqual([]));
  test("that was handed over must end before the next program resumes it", () => {
    const next = hold({ heldAtMs: 3000 });
    const both = (first: SdkHold) =>
      checkSdkHolds(lost, [first, next], options).map(({ detail }) => detail);
    expect(both(hold({ believedAtMs: 2000, firedAtMs: 2500 }))).toEqual([]);
    expect(both(hold({ believedAtMs: 2000, firedAtMs: 3001 }))).toEqual([
      "s0.1 and s0.1 both hold l0 as 5 at 3000.0",
    ]);
    expect(both(hold({ believedAtMs: 3001, firedAtMs: 2500 }))).toHaveLength(1);
  });
  test("is not checked when clock drift is unbounded", () =>
    expect(
      checkSdkHolds(lost, [hold({ firedAtMs: null })], { ...options, rateErrorMax: null }),
    ).toEqual([]));
});

describe("a hold's deadline", () => {
  // The lease is appended at 990 and renewed at 4990. Each entry is committed 10 ms later.
  const leaseId = leaseOf(5);
  const facts = [
    fact(5, 1000, [{ kind: "leaseGranted", leaseId, ttlMs: 10_000, owner: null }, granted(5)]),
    { ...fact(6, 5000, []), renewed: [{ leaseId, ttlMs: 10_000 }] },
  ];
  const count = (atMs: number, remainingMs: number, more = {}, rateErrorMax = 500e-6) => {
    const hold = {
      ...{ program: program(), name: "l0", fence: 5, storeId: "s1", leaseId, ttlMs: 10_000 },
      ...{ heldAtMs: 1002, firedAtMs: atMs, readings: [{ atMs, remainingMs }], ...more },
    };
    return checkSdkDeadlines(facts, [hold], { ...options, rateErrorMax }).length;
  };

  test("passes if it counts from when the grant or the last renewal was appended", () =>
    expect([count(1002, 8988), count(5002, 8988)]).toEqual([0, 0]));
  test("fails if it is two milliseconds later", () =>
    expect([count(1002, 8990), count(5002, 8990)]).toEqual([1, 1]));
  test("fails if it counts from a renewal that is not committed yet", () =>
    expect(count(4995, 8990)).toBe(1));
  test.each([
    [1000, 250],
    [3000, 500],
    [10_000, 1000],
  ])("of a TTL of %i ms needs a margin of %i ms", (ttlMs, marginMs) => {
    const remainingMs = ttlMs - marginMs - 12;
    expect([count(1002, remainingMs, { ttlMs }), count(1002, remainingMs + 2, { ttlMs })]).toEqual([
      0, 1,
    ]);
  });
  test("may be later by the drift of its clock, and no more", () => {
    expect([count(12_990, 1004), count(12_990, 1006)]).toEqual([0, 1]);
    expect([count(12_990, 5000, {}, null), count(12_990, 5002, {}, null)]).toEqual([0, 1]);
  });
  test("includes a suspend, unless the wall clock may have been set back", () => {
    const suspended = {
      program: program({ stalls: [{ fromMs: 6000, untilMs: 9000, suspended: true }] }),
    };
    expect([count(9000, 7990, suspended), count(9000, 7990, suspended, null)]).toEqual([1, 0]);
  });
  test("must abort the signal before the margin begins", () =>
    expect([count(5002, 1, { firedAtMs: 13_990 }), count(5002, 1, { firedAtMs: 14_020 })]).toEqual([
      0, 1,
    ]));
});

describe("a mutation", () => {
  const executions = executionsIn([
    ran(5, putOf("k", "a")),
    fact(6, 6, [granted(6, "w")]),
    ran(7, putOf("k", "b")),
    ran(8, putOf("k", "b")),
    ran(9, putOf("k", "rejected"), false),
    ran(10, { kind: "configDelete", key: "k" }),
  ]);
  const done = (mark: string, revision: number) => ({
    mark,
    outcome: "done",
    code: "ok",
    revision,
  });
  const failed = (mark: string) => ({
    mark,
    outcome: "nothing",
    code: "unreachable",
    revision: null,
  });
  const unknown = (mark: string) => ({ ...failed(mark), outcome: "unknown" });
  const count = (...calls: Partial<SdkMutation>[]): number =>
    checkSdkMutations(
      executions,
      calls.map((call) => ({ program: program(), ...call })),
    ).length;

  test("passes if it succeeded and is in the log at the reported revision", () =>
    expect(count(done("put k a", 5), done("acquire l0 w", 6), done("delete k by s0.1", 10))).toBe(
      0,
    ));
  test("fails if it is in the log at another revision", () =>
    expect(count(done("put k a", 4))).toBe(1));
  test("fails if it succeeded and was not applied", () =>
    expect(count(done("put k c", 5), done("put k rejected", 9))).toBe(2));
  test("fails if it was reported as not written and was applied", () =>
    expect(count(failed("put k a"), failed("acquire l0 w"), failed("delete k by s0.1"))).toBe(3));
  test("passes if it was reported as not written and was not applied", () =>
    expect(count(failed("put k c"), failed("put k rejected"), failed("delete k by s0.2"))).toBe(0));
  test("with an unknown outcome may be in the log or not", () =>
    expect(count(unknown("put k a"), unknown("put k c"))).toBe(0));
  test("fails if it was applied twice, whatever was reported", () =>
    expect([count(done("put k b", 7)), count(unknown("put k b"))]).toEqual([1, 1]));
  test("that shares its mark needs a call for each time that the mark was applied", () => {
    expect(count(done("put k b", 7), unknown("put k b"))).toBe(0);
    expect(count(done("put k b", 7), failed("put k b"))).toBe(1);
  });
});

describe("an acquire that failed", () => {
  const queued = fact(4, 1000, [{ kind: "lockQueued", name: "l0", ticket: 4, owner: "w" }]);
  const grant = fact(5, 3000, [granted(5, "w")]);
  const release = ran(6, { kind: "lockRelease", fence: 5 });
  const checksOf = (facts: readonly CommittedFact[], more: Partial<SdkWait>) => {
    const wait = {
      program: program(),
      name: "l0",
      owner: "w",
      outcome: "nothing",
      failedAtMs: 2000,
    };
    return checkSdkWaits(facts, executionsIn(facts), [{ ...wait, ...more }]).map(
      ({ check }) => check,
    );
  };
  const [untrue, abandoned] = [
    ["what the SDK says of a mutation"],
    ["an abandoned lock is released"],
  ];

  test("is not granted after the cluster's verdict", () =>
    expect(checksOf([queued, grant, release], { code: "wait_timeout" })).toEqual(untrue));
  test("may have lost a grant before the verdict", () => {
    const lost = fact(6, 4000, [released(5, "leaseEnded")]);
    expect(checksOf([grant, lost], { code: "lease_gone", failedAtMs: 5000 })).toEqual([]);
  });
  test("as not written is granted only if it was queued", () => {
    expect(checksOf([grant, release], { code: "unreachable" })).toEqual(untrue);
    expect(checksOf([queued, grant, release], { code: "unreachable" })).toEqual([]);
  });
  test("releases its grant, unless its client was stopped", () => {
    const unknown = { code: "outcome_unknown", outcome: "unknown" } as const;
    expect(checksOf([grant], unknown)).toEqual(abandoned);
    expect(checksOf([grant, release], unknown)).toEqual([]);
    expect(checksOf([grant], { ...unknown, program: { ...program(), wasStopped: true } })).toEqual(
      [],
    );
  });
});

test("a release with an unknown outcome must reach the log, unless its client was stopped", () => {
  const release = { mark: "release 5 by s0.1", outcome: "unknown", order: { releases: 5 } };
  const count = (facts: readonly CommittedFact[], wasStopped = false) =>
    checkSdkReleases(executionsIn(facts), [{ ...release, program: { wasStopped } }]).length;
  const rejected = ran(6, { kind: "lockRelease", fence: 5 }, false);
  expect([count([]), count([rejected]), count([], true)]).toEqual([1, 0, 0]);
});

describe("the order of calls", () => {
  const own = program();
  const call = (comment: string, order: object, more = {}) => ({
    ...{ program: own, mark: `put k ${comment}`, outcome: "done", code: "ok", revision: null },
    ...{ order, ...more },
  });
  // The later call is first in the log.
  const swapped = [ran(5, putOf("k", "later")), ran(6, putOf("k", "earlier"))];
  const count = (earlier: object, later: object, more = {}, facts = swapped): number =>
    checkSdkOrder(executionsIn(facts), [call("earlier", earlier, more), call("later", later)])
      .length;
  const [a, addition] = [{ keys: ["p/a"] }, { keys: ["p/a"], isAddition: true }];

  test("passes if the log has them in the order of the calls", () =>
    expect(count(a, a, {}, swapped.toReversed())).toBe(0));
  test.each([
    [a, a],
    [{ keys: ["p/b", "p/a"] }, a],
    [{ prefix: "p/" }, a],
    [a, { prefix: "p/" }],
    [{ prefix: "p/" }, { prefix: "p/q/" }],
    [a, addition],
    [addition, a],
    [{ ...a, guard: 3 }, { releases: 3 }],
  ])("fails if %j is overtaken by %j", (earlier, later) => expect(count(earlier, later)).toBe(1));
  test.each([
    [a, { keys: ["p/b"] }],
    [{ prefix: "q/" }, a],
    [addition, addition],
    [a, { releases: 3 }],
    [{ ...a, guard: 2 }, { releases: 3 }],
  ])("passes if %j is overtaken by %j", (earlier, later) => expect(count(earlier, later)).toBe(0));
  test("does not bind a call with an unknown outcome, or one of another client", () =>
    expect([count(a, a, { outcome: "unknown" }), count(a, a, { program: program() })]).toEqual([
      0, 0,
    ]));
  test("passes if the earlier call was never sent, and the later one changed nothing", () =>
    expect(count(a, a, { outcome: "nothing" }, [{ ...swapped[0], batches: [] }])).toBe(0));
  test("fails if the earlier call was rejected because of the later one", () => {
    const rejected = [swapped[0], ran(6, putOf("k", "earlier"), false)];
    expect(count(a, a, { outcome: "nothing" }, rejected)).toBe(1);
    expect(count(a, a, { outcome: "nothing", actual: 5 }, [swapped[0]])).toBe(1);
    expect(count(a, a, { outcome: "nothing", actual: 4 }, [swapped[0]])).toBe(0);
  });
});

describe("a promise", () => {
  const call = (more: Partial<SdkCall>): SdkCall => ({
    program: program(),
    what: "put",
    calledAtMs: 1000,
    boundMs: 5000,
    settledAtMs: 6000,
    ...more,
  });
  const count = (one: SdkCall): number => checkSdkCalls([one], options).length;

  test("passes if it settles by its deadline", () => expect(count(call({}))).toBe(0));
  test("fails if it settles late", () => expect(count(call({ settledAtMs: 6100 }))).toBe(1));
  test("fails if it never settles", () => expect(count(call({ settledAtMs: null }))).toBe(1));
  test("passes if its process exited before the deadline", () =>
    expect(count(call({ settledAtMs: null, program: program({ goneAtMs: 5500 }) }))).toBe(0));
  test("gets extra time while its process is paused", () => {
    const stalls = [{ fromMs: 2000, untilMs: 9000, suspended: false }];
    expect(count(call({ settledAtMs: 12_900, program: program({ stalls }) }))).toBe(0);
    expect(count(call({ settledAtMs: 13_100, program: program({ stalls }) }))).toBe(1);
  });
});

describe("a watch", () => {
  const facts = [
    fact(5, 1, [put("a", "one", 5)]),
    fact(6, 2, [granted(6)]),
    fact(7, 3, [put("b", "two", 7)]),
    fact(8, 4, [{ kind: "configDeleted", key: "a", reason: "deleted" }]),
    fact(9, 5, [put("b", "three", 9)]),
  ];
  const entry = (key: string, value: string, modRevision: number) => ({
    key,
    value,
    contentType: "text/plain",
    version: 1,
    createRevision: modRevision,
    modRevision,
    leaseId: null,
    author: null,
    comment: null,
    updatedAt: "",
  });
  const snapshot: WatchItem = {
    kind: "snapshot",
    revision: 7,
    config: [entry("b", "two", 7), entry("a", "one", 5)],
    locks: [],
    leases: [],
  };
  const synced = (revision: number): WatchItem => ({ kind: "synced", revision });
  const progress = (revision: number): WatchItem => ({ kind: "progress", revision });
  const putEvent = (revision: number, key: string, value: string): WatchItem => ({
    kind: "events",
    revision,
    wallTimeMs: 0,
    events: [{ kind: "configPut", ...entry(key, value, revision) }],
  });
  const deletion: WatchItem = {
    kind: "events",
    revision: 8,
    wallTimeMs: 0,
    events: [{ kind: "configDeleted", key: "a", reason: "deleted" }],
  };
  const failed = (code: "compacted" | "store_changed", compactRevision: number): WatchItem => ({
    kind: "failed",
    error: { code, detail: "", compactRevision },
  });
  const findingsOf = (
    items: readonly WatchItem[],
    knownRevision: number | null = null,
    storeId = "s1",
  ): readonly string[] => {
    const targets: SdkWatch["targets"] = [{ kind: "config", prefix: "" }];
    const watch: SdkWatch = {
      program: program(),
      targets,
      storeId,
      knownRevision,
      items: [...items],
    };
    return checkSdkWatches(facts, [watch], options).map(({ detail }) =>
      detail.replace(/.*?: /, ""),
    );
  };
  const b3 = putEvent(9, "b", "three");

  const good: readonly (readonly [what: string, items: readonly WatchItem[], known?: number])[] = [
    ["from a snapshot", [snapshot, synced(7), deletion, b3]],
    ["from now", [synced(7), deletion, progress(8), b3, progress(9)]],
    ["from a saved revision", [deletion, b3, synced(9)], 7],
    ["that resumed before it was synced", [putEvent(7, "b", "two"), deletion, synced(8), b3]],
    ["of a revision without a matching change", [progress(6), putEvent(7, "b", "two")], 5],
    ["that compaction overtook", [synced(7), failed("compacted", 8)]],
    ["whose store is gone", [synced(7), failed("store_changed", 0)]],
  ];
  for (const [what, items, known] of good)
    test(`${what} has no gap and no duplicate`, () =>
      expect(findingsOf(items, known ?? null)).toEqual([]));

  const bad: readonly (readonly [
    what: string,
    items: readonly WatchItem[],
    finding: RegExp,
    known?: number,
  ])[] = [
    [
      "a gap between events",
      [synced(5), putEvent(7, "b", "two"), b3],
      /a gap: events 9 after 7, without 8/,
    ],
    ["a gap after the saved revision", [b3], /a gap: events 9 after 7, without 8/, 7],
    ["a gap before progress", [synced(7), progress(9)], /a gap: progress 9 after 7, without 8/],
    ["a gap before synced", [synced(9)], /a gap: synced 9 after 5, without 7/, 5],
    ["a duplicate revision", [synced(7), deletion, deletion], /events 8 after 8/],
    ["a revision that was already known", [putEvent(7, "b", "two")], /events 7 after 7/, 7],
    ["progress that goes back", [synced(8), progress(7)], /progress 7 after 8/],
    ["a second synced", [synced(7), synced(8)], /synced again/],
    ["a revision in parts", [synced(7), { ...deletion, events: [] }], /events 8: /],
    ["another value", [synced(8), putEvent(9, "b", "four")], /events 9: .*four/],
    [
      "a value that was never written",
      [synced(9), putEvent(10, "b", "x")],
      /the log does not have/,
    ],
    [
      "a snapshot that lacks a key",
      [{ ...snapshot, config: [entry("b", "two", 7)] }],
      /the snapshot at 7: config/,
    ],
    ["a snapshot with an old value", [{ ...snapshot, revision: 9 }], /the snapshot at 9: config/],
    ["a snapshot without synced", [snapshot, deletion], /between the snapshot and its end/],
    ["a second snapshot", [snapshot, synced(7), snapshot], /a snapshot at 7 after 7/],
    ["a compacted error above the floor", [synced(7), failed("compacted", 7)], /above the floor 7/],
  ];
  for (const [what, items, finding, known] of bad)
    test(`${what} is detected`, () =>
      expect(findingsOf(items, known ?? null).join()).toMatch(finding));

  test("of another store is ignored", () => expect(findingsOf([b3], 7, "s2")).toEqual([]));
});

function leaseOf(fence: number): Extract<Change, { readonly kind: "lockReleased" }>["leaseId"] {
  return `l${fence}` as Extract<Change, { readonly kind: "lockReleased" }>["leaseId"];
}
