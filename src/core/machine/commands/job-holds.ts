// Takes and ends the hold of a job's run.

import { err, ok, type Result } from "../../base/result.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import { describeActor } from "../audit.ts";
import { authorOf } from "../caller.ts";
import type { BodyOf, CommandError, JobControl } from "../command.ts";
import { audit, auditForeignEnding } from "../identity/audit-trail.ts";
import { jobErrorOf, outcomeOf } from "../jobs/runs.ts";
import type { RunRecord } from "../jobs/types.ts";
import { liveLease } from "../leases/due.ts";
import { endDelay, endHold } from "../leases/endings.ts";
import { type Granted, readLock, startDelay } from "../locks/locks.ts";
import type { Draft } from "../state/draft.ts";
import { runEndingsSinceVersion } from "../versions.ts";
import { brokenHoldOf, lockAcquire } from "./lock-commands.ts";

/** Tries once to acquire the job's lock, with a lease of its own. Undefined if it is not free. */
export function takeLock(
  draft: Draft,
  { name, ttlMs, owner, lockDelayMs }: BodyOf<"jobStart">,
): Result<Granted | undefined, CommandError> {
  const acquired = lockAcquire(
    draft,
    {
      kind: "lockAcquire",
      name,
      lease: { kind: "own", ttlMs },
      waitMs: 0,
      owner,
      limit: 1,
      ...(lockDelayMs === 0 ? {} : { lockDelayMs }),
    },
    null,
  );
  if (!acquired.ok) return acquired.error.kind === "lockHeld" ? ok(undefined) : err(acquired.error);
  return ok(acquired.value.kind === "granted" ? acquired.value : undefined);
}

/** The run with the end that its runner reports. Call it before the release. */
export function finishedRun(
  draft: Draft,
  run: RunRecord,
  { name, outcome, error }: BodyOf<"jobFinish">,
): RunRecord {
  const handover =
    outcome === "interrupted" && draft.meta.clusterVersion >= runEndingsSinceVersion
      ? { handedOver: outcomeOf(draft, name, run) === "running" }
      : {};
  return { ...run, end: { outcome, atMs: draft.wallTimeMs, error, ...handover } };
}

function liveHoldOf({ tables, meta }: Draft, name: string, { fence }: RunRecord) {
  const hold = readLock(tables, name).holders.find((holder) => holder.fence === fence);
  const lease = hold && liveLease(tables, hold.leaseId, meta.clusterTimeMs);
  return hold && lease && { hold, lease };
}

/** The hold need not exist, because an outage can outlast the lease of a run that has finished. */
export function releaseLock(draft: Draft, name: string, run: RunRecord): void {
  const held = liveHoldOf(draft, name, run);
  if (held === undefined) return;
  auditForeignEnding(draft, held.lease, { action: "holdReleased", target: name });
  endHold(draft, { name, hold: held.hold, reason: "released" });
}

export function cancelledRun(draft: Draft, run: RunRecord, command: JobControl): RunRecord {
  const by = `cancelled by ${operatorOf(draft, command)}`;
  const error = jobErrorOf([by, ...listed(command.reason)].join(": "));
  return { ...run, end: { outcome: "failed", atMs: draft.wallTimeMs, error, cancelled: true } };
}

/**
 * Audits the cancellation of a run, and breaks its hold. The audit record gives its holder the
 * reason. A runner notices by the end of its lease at the latest, so with `graceMs`, a lock-delay
 * keeps the lock for that much longer.
 */
export function breakLock(
  draft: Draft,
  { run, graceMs }: { readonly run: RunRecord; readonly graceMs?: number },
  command: JobControl,
): void {
  const { name } = command;
  const event = cancellationOf(run.tick, command);
  const held = liveHoldOf(draft, name, run);
  if (held === undefined) {
    audit(draft, event);
    return;
  }
  const { hold, lease } = held;
  const by = operatorOf(draft, command);
  audit(draft, { ...event, hold: { ...brokenHoldOf(draft, name, hold), by } });
  if (graceMs !== undefined)
    startDelay(draft, name, { deadlineMs: toClusterTimeMs(lease.deadlineMs + graceMs), hold });
  endHold(draft, { name, hold, reason: "broken", comment: run.end?.error ?? undefined });
}

/** The runner of a cancelled run has stopped, so the lock need not wait for it. */
export function endGrace(draft: Draft, name: string, { fence }: RunRecord): void {
  if (readLock(draft.tables, name).delay?.hold.fence === fence) endDelay(draft, name);
}

export function cancellationOf(tick: number, { name, reason }: JobControl) {
  return {
    action: "jobCancelled",
    target: name,
    about: [String(tick), ...listed(reason)],
  } as const;
}

export function operatorOf({ granted, requester }: Draft, { by }: JobControl): string {
  return describeActor({
    principal: authorOf(granted) ?? by,
    address: requester.origin?.address ?? null,
  });
}

export function listed(reason: string | null): readonly string[] {
  return reason === null ? [] : [reason];
}
