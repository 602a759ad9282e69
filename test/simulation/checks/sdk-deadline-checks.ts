/**
 * Checks that a hold's own deadline lies before its lease's, by the documented margin.
 *
 * The lease's TTL starts when the leader appends its grant or renewal. The client sent that request
 * earlier, and cannot know its result before it is committed. So a hold may count only from the
 * newest such entry that is committed by then. A hold that counts from the response is too late by
 * the commit and the way back, which this check sees even if that is two milliseconds.
 */
import { type CommittedFact, isRenewingGrant } from "./committed-log.ts";
import type { Finding } from "./finding.ts";
import { groupedBy } from "./sdk-executions.ts";
import { lastMomentToFire, type SdkHold, stalledMs } from "./sdk-records.ts";

/** With unbounded drift, the slowest clock runs at half speed. */
const slowestRate = 1 / 2;
/** The wall clock has whole milliseconds. */
const roundingMs = 1;
/** A timer is rounded, and may be late on a busy machine. */
const timerLateMs = 12;

/** As docs/guarantees.md states it. The SDK's own function would agree with any mistake in it. */
function marginMs(ttlMs: number): number {
  return ttlMs >= 5000 ? ttlMs / 10 : Math.min(500, ttlMs / 4);
}

export function checkSdkDeadlines(
  facts: readonly CommittedFact[],
  holds: readonly SdkHold[],
  options: {
    readonly storeId: string;
    readonly rateErrorMax: number | null;
    readonly endMs: number;
  },
): readonly Finding[] {
  const { storeId, rateErrorMax, endMs } = options;
  const rate = rateErrorMax === null ? slowestRate : 1 - rateErrorMax;
  const starts = groupedBy(facts.flatMap(startsIn), ({ leaseId }) => leaseId);
  const findings: Finding[] = [];
  for (const hold of holds) {
    if (hold.storeId !== storeId) continue;
    const { program, leaseId, ttlMs } = hold;
    const safeMs = ttlMs - marginMs(ttlMs);
    const startedBy = (atMs: number): number =>
      starts.get(leaseId)?.findLast(({ fact }) => fact.committedAtMs <= atMs)?.fact.appendedAtMs ??
      Number.NEGATIVE_INFINITY;
    const find = (what: string, atMs: number) =>
      findings.push({
        check: "a hold ends before its lease",
        detail: `${program.name} holds ${hold.name} as ${hold.fence} ${what} at ${atMs.toFixed(1)}; the TTL of ${ttlMs} ms began at ${startedBy(atMs).toFixed(1)}`,
      });

    // Only in the unbounded regime is the wall clock of a machine that is suspended also set back.
    const hidden = rateErrorMax === null ? program.stalls.filter(({ suspended }) => suspended) : [];
    const late = hold.readings.find(({ atMs, remainingMs }) => {
      const sinceMs = startedBy(atMs);
      const ageMs = (atMs - sinceMs - stalledMs(hidden, sinceMs, atMs)) * rate;
      return remainingMs > safeMs - ageMs + roundingMs;
    });
    if (late !== undefined) find(`for another ${late.remainingMs.toFixed(1)} ms`, late.atMs);
    else if (rateErrorMax !== null) {
      const firedByMs = hold.firedAtMs ?? program.goneAtMs ?? endMs;
      const dueMs = startedBy(firedByMs) + safeMs / rate + timerLateMs;
      if (firedByMs > Math.max(hold.heldAtMs, lastMomentToFire(dueMs, program.stalls)))
        find("until its signal", firedByMs);
    }
  }
  return findings;
}

/** The leases whose TTL starts anew with `fact`. */
function startsIn(fact: CommittedFact): { leaseId: string; fact: CommittedFact }[] {
  const starts = fact.renewed.map(({ leaseId }) => ({ leaseId, fact }));
  for (const change of fact.batches.flatMap(({ changes }) => changes)) {
    if (change.kind === "leaseGranted" || isRenewingGrant(change, fact))
      starts.push({ leaseId: change.leaseId, fact });
  }
  return starts;
}
