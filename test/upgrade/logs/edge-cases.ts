/** Workloads for the rules in src/core/machine/versions.ts that random commands do not reach. */
import type { CommandBody } from "../../../src/core/machine/command.ts";
import { toNodeId } from "../../../src/core/raft/types.ts";
import { make } from "../../src/core/machine/machine-fixture.ts";
import { membershipOf } from "./recorded-log.ts";
import type { Recorder } from "./recorder.ts";

export type Workload = (log: Recorder) => void;

export function setQuota(log: Recorder, stateBytesMax: number): void {
  log.run({ kind: "memberHello", id: toNodeId("n1"), instanceId: "i", version: 1, stateBytesMax });
}

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

const putJson = (key: string, value: unknown): CommandBody => ({
  ...make.put(key, JSON.stringify(value)),
  contentType: "application/json",
});

function runInBatches(log: Recorder, bodies: readonly CommandBody[]): void {
  for (let first = 0; first < bodies.length; first += 32)
    log.runTogether(bodies.slice(first, first + 32).map((body) => ({ body })));
}

/** A lease expires while callers wait for each of its locks. */
function handOver(log: Recorder, locks: number, waiters: number, limit: number): void {
  const { leaseId } = log.run(make.lease(1_000));
  for (const lock of range(locks)) {
    log.run(make.acquireWith(leaseId, `lock/${lock}`));
    const wait = make.acquire(`lock/${lock}`, { waitMs: 60_000, limit });
    runInBatches(log, Array(waiters).fill(wait));
  }
  log.wait(1_500);
  log.run(make.put("after", "1"));
  log.endPart();
}

function endManyWaitsAtOnce(log: Recorder): void {
  log.run(make.acquire("awaited", { ttlMs: 60_000 }));
  const lease = log.run(make.acquire("awaited", { ttlMs: 60_000, waitMs: 1_000 })).leaseId;
  runInBatches(
    log,
    range(70).map((key) => make.put(`${key}`, "1", { lease })),
  );
  log.wait(1_000);
  log.run(make.put("after", "1"));
}

function addToSpelledNumbers(log: Recorder): void {
  for (const spelling of ["1", "1.0", "1e3", "1.5"]) {
    log.run({ ...make.put("counter", spelling), contentType: "application/json" });
    log.run(make.add("counter", 1));
  }
}

function moveMember(log: Recorder): void {
  log.append({ kind: "membership", membership: membershipOf("http://moved:7001") });
}

function overrideWithLease(log: Recorder): void {
  const { leaseId } = log.run(make.lease(60_000));
  log.run(putJson("_policies/prod/", { approvalRequired: true }));
  log.run({ ...make.put("prod/flag", "1", { lease: leaseId }), override: "incident" });
}

/** Current values grow beside a history of all sizes, until the quota rejects them. */
function fillStore(log: Recorder): void {
  setQuota(log, 200_000);
  log.run(putJson("_policies/ruled/", { keptVersionsMax: 1 }));
  for (const i of range(300)) {
    const folder = ["jobs/old/", "ruled/", "apps/"][i % 3];
    const value = "x".repeat(i % 10 === 0 ? 9_000 : 300);
    log.run(i % 7 === 0 ? make.remove(folder + (i % 5)) : make.put(folder + (i % 5), value));
    if (i % 2 === 0) log.run(make.put(`growing/${i}`, "x".repeat(1_200)));
    if (i % 50 === 0) log.wait(7 * 86_400_000);
  }
}

/** A rollback in parts runs and ends while history is short of space. */
function rollBackInFullStore(log: Recorder): void {
  setQuota(log, 400_000);
  const keys = range(40).map((key) => `app/${key}`);
  const putAll = (value: string) => keys.map((key) => log.run(make.put(key, value.repeat(2_000))));
  putAll("a");
  const toRevision = log.meta.revision;
  putAll("b");
  const fromRevision = log.meta.revision;
  for (const part of range(4)) {
    const writes = keys.slice(10 * part, 10 * part + 10).map((key) => [key, "a".repeat(2_000)]);
    const rollback = { prefix: "app/", toRevision, fromRevision, isLast: part === 3 };
    const transaction = make.transaction([], Object.fromEntries(writes));
    log.run({ ...transaction, rollback });
    for (const i of range(20)) log.run(make.put(`other/${part}/${i % 10}`, "x".repeat(5_000)));
  }
}

/** One put needs more space than it may free, because history consists of many small revisions. */
function freeSpaceFromSmallRevisions(log: Recorder): void {
  runInBatches(
    log,
    range(2_400).map((i) => make.put("busy", String(i % 10))),
  );
  const { usedBytes, pastBytes } = log.meta;
  const quotaBytes = 8 * pastBytes;
  log.run(make.put("filler", "x".repeat(Math.min(1_000_000, quotaBytes - usedBytes))));
  setQuota(log, log.meta.usedBytes);
  for (const share of [0.3, 0.5, 0.7])
    log.run(make.put(`large/${share}`, "x".repeat(Math.floor(pastBytes * share))));
}

/** Where a batch stops depends on the work that compaction counts. */
function compactDeletedKeys(log: Recorder): void {
  runInBatches(
    log,
    range(1_100).map((key) => make.put(`jobs/${key}`, "x")),
  );
  while (log.run(make.removeRange("jobs/", { inParts: true }))?.more);
  log.run(make.put("after", "1"));
  log.run({ kind: "historyCompact", revision: log.meta.revision });
  runInBatches(
    log,
    range(320).map((key) => make.put(`other/${key % 32}`, "x")),
  );
}

function succeedLate(log: Recorder): void {
  const terms = { ttlMs: 1_000, attemptsMax: 3 };
  const first = log.run(make.startJob("job", 2, terms));
  log.wait(1_500);
  log.run(make.startJob("job", 2, terms));
  log.run(make.finishJob("job", first.fence, "succeeded"));
  log.wait(1_500);
  log.run(make.startJob("job", 2, terms));
}

function joinAwaitedLock(log: Recorder): void {
  const other = log.run(make.acquire("b"));
  const { leaseId } = log.run(make.acquire("a"));
  log.run(make.acquireWith(leaseId, "b", 5_000));
  log.run(make.release("b", other.leaseId, other.fence));
  log.run({ ...make.acquireAll(["b", "c"]), lease: { kind: "existing", leaseId } });
}

function retainProposals(log: Recorder): void {
  log.run(putJson("_policies/app/", { keptVersionsMax: 1 }));
  for (const i of range(4)) log.run(make.put("_staged/app/key", String(i)));
  log.run(make.put("after", "1"));
  log.run({ kind: "historyCompact", revision: log.meta.revision });
  log.tick(5);
}

function grantSetInSteps(log: Recorder): void {
  const held = ["a", "b"].map((name) => log.run(make.acquire(name, { ttlMs: 60_000 })));
  log.run({ ...make.acquire("a", { waitMs: 60_000 }), others: ["b"] });
  for (const [index, name] of ["a", "b"].entries()) {
    log.wait(2_000);
    log.run(make.release(name, held[index].leaseId, held[index].fence));
    log.endPart();
  }
}

function validateValues(log: Recorder): void {
  const checked = (finding: string) => ({ checked: { revision: log.meta.revision, finding } });
  log.run(putJson("_schemas/typed/", { type: "string" }), checked("kept"));
  for (const finding of ["kept", "broken", "forced"])
    log.run(putJson("typed/key", finding), checked(finding));
  log.run(putJson("typed/key", "unchecked"));
}

/** Callers lock, write under a guard and release, in shared entries and past several summaries. */
function writeUnderLocks(log: Recorder): void {
  const names = range(12).map((caller) => `own/${caller}`);
  for (const round of range(70)) {
    const runAll = (step: string, bodies: readonly CommandBody[]) => {
      log.runTogether(bodies.map((body, caller) => ({ body, id: `${step}-${round}-${caller}` })));
      log.wait(7);
    };
    // A hold that is left behind expires some rounds later, and its lock is skipped until then.
    const free = names.filter((name) => log.tables.get("locks", name) === undefined);
    runAll(
      "acquire",
      free.map((name) => make.acquire(name, { ttlMs: 500, waitMs: 500, owner: "wörker" })),
    );

    const holds = free.map((name) => ({ name, ...log.tables.get("locks", name).holders[0] }));
    runAll(
      "put",
      holds.map(({ name, fence }) => ({
        ...make.put(`b/${fence % 7}/key${(fence * fence) % 4_001}`, "v".repeat(256)),
        guard: { name, fence },
      })),
    );
    runAll(
      "release",
      holds
        .filter(({ fence }) => fence % 97 !== 0)
        .map(({ name, leaseId, fence }) => make.release(name, leaseId, fence)),
    );
  }
}

/** More keys change than the summary has marks for, in busy and in quiet prefixes. */
function changeManyKeys(log: Recorder): void {
  const keyOf = (i: number) =>
    `${["a/", "a/😀", "b/x/", ""][((i * i) % 7) & 3]}${(i * 31) % 1_700}`;
  for (const round of range(4)) {
    const keys = range(800).map((i) => keyOf(800 * round + i));
    runInBatches(
      log,
      keys.map((key, i) => (i % 9 === 0 ? make.remove(key) : make.put(key, "x"))),
    );
    log.wait(1_000);
  }
}

function enterFromQueue(log: Recorder): void {
  for (const limit of [1, 2]) {
    const name = `shared by ${limit}`;
    const wait = { ...make.acquire(name, { waitMs: 60_000, limit }), reentryKey: "k" };
    log.run(make.acquire(name));
    for (const id of ["first", "second"]) log.run(wait, { id: id + limit });
    log.run(make.breakLock(name));
    log.run(wait, { id: `second${limit}` });
  }
}

export const edgeCases: Record<string, Workload> = {
  "an expiry that grants many shared holds": (log) => handOver(log, 3, 100, 100),
  "an expiry that frees locks with long queues": (log) => handOver(log, 3, 70, 1),
  "an expiry that frees many awaited locks": (log) => handOver(log, 8, 1, 1),
  "a wait that times out with many keys on its lease": endManyWaitsAtOnce,
  "additions to numbers in other spellings": addToSpelledNumbers,
  "a member's new address": moveMember,
  "an override on a lease": overrideWithLease,
  "a store that fills up": fillStore,
  "a rollback in a full store": rollBackInFullStore,
  "a put that frees space from small revisions": freeSpaceFromSmallRevisions,
  "the compaction of deleted keys": compactDeletedKeys,
  "a job's late success": succeedLate,
  "an acquire that joins an awaited lock": joinAwaitedLock,
  "the retention of proposals": retainProposals,
  "a set that gets its locks one by one": grantSetInSteps,
  "values under a schema": validateValues,
  "guarded writes under short locks": writeUnderLocks,
  "more changed keys than the summary holds": changeManyKeys,
  "waiters with one reentry key": enterFromQueue,
};
