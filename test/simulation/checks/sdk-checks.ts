/**
 * Checks the SDK's results against the committed log and real time: a hold's signal fires before
 * another client can get the lock, and every promise settles in time. The other `sdk-*-checks.ts`
 * check deadlines, mutations, their order, watches and live copies.
 */
import type { CommittedFact } from "./committed-log.ts";
import type { Finding } from "./finding.ts";
import { checkCurrentCopies, checkSdkCopies } from "./sdk-copy-checks.ts";
import { checkSdkDeadlines } from "./sdk-deadline-checks.ts";
import { executionsIn } from "./sdk-executions.ts";
import { checkSdkMutations, checkSdkReleases, checkSdkWaits } from "./sdk-mutation-checks.ts";
import { checkSdkOrder } from "./sdk-order-checks.ts";
import {
  lastMomentToFire,
  type SdkCall,
  type SdkHold,
  type SdkRecords,
  stalledMs,
} from "./sdk-records.ts";
import { checkSdkWatches } from "./sdk-watch-checks.ts";

/**
 * The SDK's timing guarantees hold while clock drift is at most `rateErrorMax`. Null means
 * unbounded drift.
 */
export type SdkCheckOptions = {
  readonly storeId: string;
  readonly rateErrorMax: number | null;
  readonly endMs: number;
  readonly findingsMax: number;
};

/** Runs all SDK checks. */
export function checkSdk(
  facts: readonly CommittedFact[],
  records: SdkRecords,
  options: SdkCheckOptions,
): readonly Finding[] {
  const executions = executionsIn(facts);
  return [
    ...checkSdkDeadlines(facts, [...records.holds, ...records.otherHolds], options),
    ...checkSdkHolds(facts, records.holds, options),
    ...checkSdkMutations(executions, records.mutations),
    ...checkSdkOrder(executions, records.mutations),
    ...checkSdkReleases(executions, records.mutations),
    ...checkSdkWaits(facts, executions, records.waits),
    ...checkSdkCalls(records.calls, options),
    ...checkSdkWatches(facts, records.watches, options),
    ...checkSdkCopies(facts, records.copies, options),
    ...checkCurrentCopies(facts, records.currentCopies, options),
  ];
}

/** With unbounded drift, the slowest clock runs at half speed. */
const slowestClock = 2;

type Ending = { readonly atMs: number; readonly reason: "released" | "broken" | "leaseEnded" };

/**
 * Checks that no other client can have held a lock of `storeId` while the SDK reported it as held.
 */
export function checkSdkHolds(
  facts: readonly CommittedFact[],
  holds: readonly SdkHold[],
  { storeId, rateErrorMax, endMs, findingsMax }: SdkCheckOptions,
): readonly Finding[] {
  if (rateErrorMax === null) return [];
  const endings = endingsOf(facts);
  const findings: Finding[] = [...sharedHolds(holds.filter((hold) => hold.storeId === storeId))];
  for (const hold of holds) {
    if (hold.storeId !== storeId) continue;
    const ending = endings.get(hold.fence);
    // The holder of a broken lock may not notice for a while.
    if (ending === undefined || ending.reason === "broken") continue;
    const { program, believedAtMs } = hold;
    const what = `${program.name} holds ${hold.name} as ${hold.fence}`;
    if (believedAtMs > ending.atMs)
      findings.push(
        found(
          `${what}, it was told at ${believedAtMs.toFixed(1)}; it ended at ${ending.atMs.toFixed(1)}`,
        ),
      );
    const firedByMs = hold.firedAtMs ?? program.goneAtMs ?? endMs;
    if (firedByMs > lastMomentToFire(ending.atMs, program.stalls))
      findings.push(
        found(
          `${what} until its signal at ${firedByMs.toFixed(1)}; it ended at ${ending.atMs.toFixed(1)}`,
        ),
      );
  }
  return findings.slice(0, findingsMax);
}

/**
 * A hold that was handed over must have ended in the first program before another one resumes it.
 */
function* sharedHolds(holds: readonly SdkHold[]): Generator<Finding, void, undefined> {
  const byFence = new Map<number, SdkHold>();
  for (const hold of holds) {
    const earlier = byFence.get(hold.fence);
    byFence.set(hold.fence, hold);
    if (earlier === undefined) continue;
    const untilMs = Math.max(
      earlier.believedAtMs,
      earlier.firedAtMs ?? earlier.program.goneAtMs ?? Number.POSITIVE_INFINITY,
    );
    if (untilMs > hold.heldAtMs)
      yield found(
        `${earlier.program.name} and ${hold.program.name} both hold ${hold.name} as ${hold.fence} at ${hold.heldAtMs.toFixed(1)}`,
      );
  }
}

function found(detail: string): Finding {
  return { check: "signal before the lock is free", detail };
}

/**
 * How each hold ended and when that was committed, by fencing token. A revoked lease counts as a
 * broken lock.
 */
function endingsOf(facts: readonly CommittedFact[]): ReadonlyMap<number, Ending> {
  const endings = new Map<number, Ending>();
  for (const { batches, committedAtMs: atMs } of facts) {
    const changes = batches.flatMap((batch) => batch.changes);
    const revoked = new Set(
      changes.flatMap((change) =>
        change.kind === "leaseEnded" && change.reason === "revoked" ? [change.leaseId] : [],
      ),
    );
    for (const change of changes) {
      if (change.kind !== "lockReleased") continue;
      endings.set(change.fence, {
        atMs,
        reason: revoked.has(change.leaseId) ? "broken" : change.reason,
      });
    }
  }
  return endings;
}

/** Every promise settles by its deadline, unless its process exited first. */
export function checkSdkCalls(
  calls: readonly SdkCall[],
  { rateErrorMax, endMs, findingsMax }: Omit<SdkCheckOptions, "storeId">,
): readonly Finding[] {
  const slowest = rateErrorMax === null ? slowestClock : 1 + 2 * rateErrorMax;
  const findings: Finding[] = [];
  for (const { program, what, calledAtMs, boundMs, settledAtMs } of calls) {
    const untilMs = settledAtMs ?? program.goneAtMs ?? endMs;
    const tookMs = untilMs - calledAtMs - stalledMs(program.stalls, calledAtMs, untilMs);
    if (tookMs <= boundMs * slowest) continue;
    const end = settledAtMs === null ? "had not settled" : "settled";
    const detail = `${program.name}: ${what}, called at ${calledAtMs.toFixed(1)} for at most ${boundMs} ms, ${end} after ${tookMs.toFixed(1)}`;
    findings.push({ check: "SDK promises settle", detail });
  }
  return findings.slice(0, findingsMax);
}
