import type { Change, ChangeBatch } from "../../../src/core/machine/change.ts";
import type { CommandBody, Condition, Outcome } from "../../../src/core/machine/command.ts";
import type { ConfigRecord } from "../../../src/core/machine/types.ts";
import {
  clusterVersionSupported,
  waitersEnterSinceVersion,
} from "../../../src/core/machine/versions.ts";
import type { CheckName, Finding } from "./finding.ts";

/** One replayed entry. `body` is null unless the entry executed a command. */
export type ReplayedEntry = {
  readonly nowMs: number;
  readonly body: CommandBody | null;
  /** A command that it did not execute again, but that has changed a hold. */
  readonly retried?: CommandBody;
  readonly outcome: Outcome | undefined;
  readonly changes: readonly Change[];
  /** The same changes, by revision. */
  readonly batches: readonly ChangeBatch[];
};

type Hold = {
  readonly fence: number;
  readonly leaseId: string;
  readonly by: CommandBody | null;
  count: number;
  innerDelayMs?: number;
};
type QueuedSet = { readonly names: readonly string[]; isComplete: boolean };
type Version = ConfigRecord & { readonly sinceMs: number };

/**
 * Checks reentrancy, lock-delays, multi-lock acquires, guards, transaction conditions and rollouts
 * during the log replay. It uses only the commands, their results, and the changes that watches
 * receive.
 */
export class SemanticsAudit {
  readonly findings: Finding[] = [];
  readonly counts = {
    reentries: 0,
    waitersEntered: 0,
    lockDelays: 0,
    locksTogether: 0,
    setsGrantedAfterWait: 0,
    setsMoved: 0,
    setsYielded: 0,
    guardsRefused: 0,
    rolloutSteps: 0,
    rolloutsFailed: 0,
  };
  readonly #holds = new Map<string, Hold>();
  /** Each waiter's command, by ticket. */
  readonly #asked = new Map<number, CommandBody | null>();
  /** By lease, the sets that have queued and not ended. */
  readonly #sets = new Map<string, QueuedSet>();
  readonly #closedUntilMs = new Map<string, number>();
  readonly #keys = new Map<string, Version>();
  readonly #rolling = new Set<string>();
  /** The principals that have been deleted, or given other roles than `admin`. */
  readonly #demoted = new Set<string>();

  applied(entry: ReplayedEntry, clusterVersion = clusterVersionSupported): void {
    const { body, outcome, changes, nowMs } = entry;
    // The compared keys have no lease, so they are as the previous entry left them.
    if (body?.kind === "transaction" && outcome?.ok === true && "unmet" in outcome.value)
      this.#compared(body.conditions, outcome.value.unmet);
    if (outcome?.ok && (body?.kind === "principalPut" || body?.kind === "principalDelete"))
      if (!("roles" in body && body.roles.includes("admin"))) this.#demoted.add(body.name);
    for (const change of changes) this.#take(change, entry);
    if (body !== null && outcome !== undefined) this.#checkOutcome(body, outcome);
    for (const [name, { by, leaseId }] of this.#holds) {
      if (by?.kind !== "lockAcquireAll" || changes.length >= 60) continue;
      this.#check(
        "terms of holds",
        by.names.every((other) => this.#holds.get(other)?.leaseId === leaseId),
        `${name} is held without all of ${by.names}`,
      );
    }
    this.#checkSets(entry);
    if (body === null && clusterVersion >= waitersEnterSinceVersion) this.#checkRetry(entry);
    for (const key of this.#rolling) {
      const version = this.#keys.get(key);
      if (version?.rollout === undefined) this.#rolling.delete(key);
      else
        this.#check(
          "rollouts",
          this.#isHealthy(version) && nowMs < stepEndMs(version),
          `the rollout of ${key} is overdue or unhealthy at ${nowMs}`,
        );
    }
  }

  /** A waiter enters a hold as it leaves the queue, so only once. It never waits on for its own. */
  #checkRetry({ retried, outcome, changes }: ReplayedEntry): void {
    const result = outcome?.ok === true && "ticket" in outcome.value ? outcome.value : undefined;
    if (retried !== undefined) {
      const hasLeft = changes.some(
        (one) => one.kind === "lockDequeued" && one.ticket === result?.ticket,
      );
      this.#check("terms of holds", hasLeft, `a retry of ${retried.kind} changed a hold`);
      this.counts.waitersEntered++;
    }
    const asked = result?.kind === "queued" ? this.#asked.get(result.ticket) : undefined;
    if (asked?.kind !== "lockAcquire" || asked.reentryKey === undefined) return;
    const { by } = this.#holds.get(asked.name) ?? {};
    const isOwn = by?.kind === "lockAcquire" && by.reentryKey === asked.reentryKey;
    this.#check("terms of holds", !isOwn, `${result.ticket} waits for its own unit of work`);
  }

  /** A set that has all of its locks keeps them all, and is reported as granted only then. */
  #checkSets({ body, outcome, changes }: ReplayedEntry): void {
    const heldOf = (leaseId: string, names: readonly string[]) =>
      names.filter((name) => this.#holds.get(name)?.leaseId === leaseId);
    for (const [leaseId, set] of this.#sets) {
      const held = heldOf(leaseId, set.names);
      const isComplete = held.length === set.names.length;
      if (isComplete && !set.isComplete) this.counts.setsGrantedAfterWait++;
      set.isComplete ||= isComplete;
      const isWhole = isComplete || !set.isComplete || changes.length >= 60;
      this.#check("terms of holds", isWhole, `${held} is held without all of ${set.names}`);
    }
    if (body?.kind !== "lockAcquire" || body.others === undefined || outcome?.ok !== true) return;
    const names = [body.name, ...body.others];
    const fences = names.map((name) => this.#holds.get(name)?.fence);
    if ("fences" in outcome.value)
      this.#check(
        "terms of holds",
        `${outcome.value.fences}` === `${fences}`,
        `${names} was granted in part`,
      );
  }

  #queued(change: Extract<Change, { kind: "lockQueued" }>, body: CommandBody | null): void {
    const { leaseId, name, ticket } = change;
    const known = this.#sets.get(leaseId);
    if (known !== undefined) this.counts.setsMoved++;
    else this.#asked.set(ticket, body);
    if (known === undefined && body?.kind === "lockAcquire" && body.others !== undefined)
      this.#sets.set(leaseId, { names: [body.name, ...body.others], isComplete: false });
    const set = this.#sets.get(leaseId);
    if (set !== undefined)
      this.#check("terms of holds", set.names.includes(name), `${set.names} waits for ${name}`);
  }

  #take(change: Change, entry: ReplayedEntry): void {
    const { body, nowMs } = entry;
    if (change.kind === "lockQueued") this.#queued(change, body);
    if (change.kind === "leaseEnded") this.#sets.delete(change.leaseId);
    if (change.kind === "lockReleased") this.#released(change, entry);
    if (change.kind === "lockUpdated") this.#updated(change, body ?? entry.retried ?? null);
    if (change.kind === "configDeleted") this.#keys.delete(change.key);
    if (change.kind === "configPut") this.#put(change, entry);
    if (change.kind !== "lockGranted") return;
    const { name, fence, leaseId, ticket } = change;
    this.#check(
      "terms of holds",
      nowMs >= (this.#closedUntilMs.get(name) ?? 0),
      `${name} was granted as ${fence} in its lock-delay`,
    );
    this.#holds.set(name, {
      fence,
      leaseId,
      count: 1,
      by: this.#sets.has(leaseId)
        ? null
        : ticket === null
          ? body
          : (this.#asked.get(ticket) ?? null),
    });
  }

  #released(
    { name, fence, leaseId, reason, expired, comment }: Extract<Change, { kind: "lockReleased" }>,
    { body, nowMs }: ReplayedEntry,
  ): void {
    const { by = null, count = 1, innerDelayMs = 0 } = this.#holds.get(name) ?? {};
    this.#holds.delete(name);
    if (
      reason === "released" &&
      body?.kind !== "lockRelease" &&
      this.#sets.get(leaseId)?.isComplete === false
    )
      this.counts.setsYielded++;
    this.#check(
      "terms of holds",
      reason !== "released" || count === 1,
      `${name} was freed with ${count - 1} releases missing`,
    );
    if (reason === "broken" && body?.kind === "lockBreak")
      this.#check(
        "terms of holds",
        comment === body.reason && fence === (body.fence ?? fence),
        `the break of ${name} lost its reason or its fence`,
      );
    if (by?.kind !== "lockAcquire" || by.lockDelayMs === undefined || reason === "released") return;
    // The workload never revokes the leases of these holds.
    this.#check(
      "terms of holds",
      reason === "broken" || expired === true,
      `${name} expired and does not say so`,
    );
    this.#closedUntilMs.set(name, nowMs + Math.max(by.lockDelayMs, innerDelayMs));
    this.counts.lockDelays++;
  }

  #updated(
    { name, fence, count, owner }: Extract<Change, { kind: "lockUpdated" }>,
    body: CommandBody | null,
  ): void {
    const hold = this.#holds.get(name);
    const isItsOwn =
      body?.kind === "lockAcquire"
        ? hold?.by?.kind === "lockAcquire" &&
          body.reentryKey !== undefined &&
          hold.by.reentryKey === body.reentryKey
        : body !== null &&
          "fence" in body &&
          body.fence === fence &&
          (body.kind !== "lockProclaim" || body.owner === owner);
    if (hold !== undefined)
      hold.count += body?.kind === "lockAcquire" ? 1 : body?.kind === "lockRelease" ? -1 : 0;
    if (body?.kind === "lockAcquire" && hold !== undefined) {
      hold.innerDelayMs = Math.max(hold.innerDelayMs ?? 0, body.lockDelayMs ?? 0);
      this.counts.reentries++;
    }
    this.#check(
      "terms of holds",
      isItsOwn && hold?.fence === fence && hold.count === count,
      `${body?.kind} changed the hold ${fence} of ${name}`,
    );
  }

  #put(
    { key, record }: Extract<Change, { kind: "configPut" }>,
    { body, outcome, nowMs }: ReplayedEntry,
  ): void {
    const before = this.#keys.get(key);
    this.#keys.set(key, { ...record, sinceMs: nowMs });
    if (record.rollout !== undefined) this.#rolling.add(key);
    if (before?.rollout === undefined || body?.kind === "transaction" || record.rollout?.step === 0)
      return;
    // A put ends the rollout.
    const isPut = body?.kind === "configPut" && body.key === key && outcome?.ok === true;
    if (isPut && record.rollout === undefined && textOf(record.value) === textOf(body.value))
      return;
    const { value, step, steps } = before.rollout;
    const asked = body?.kind === "rolloutEnd" && body.key === key ? body.outcome : undefined;
    const hasLostAccess = record.comment?.includes("access") && this.#demoted.has(before.author);
    const hasFailed = record.comment?.includes("health") === true || hasLostAccess === true;
    // The entry of a raise can also take a step that is due, so the kind alone does not tell.
    const percent = record.rollout?.steps[record.rollout.step]?.percent ?? 0;
    const isRaise =
      body?.kind === "rolloutRaise" &&
      body.key === key &&
      percent > (steps[step]?.percent ?? 0) &&
      percent === (body.percent ?? steps[step + 1]?.percent) &&
      textOf(record.rollout?.value) === textOf(value) &&
      record.rollout?.healthKey === before.rollout.healthKey;
    const end =
      !this.#isHealthy(before) || hasFailed
        ? "aborted"
        : (asked ?? (isRaise || step + 1 < steps.length ? undefined : "promoted"));
    const isRight =
      textOf(record.value) === textOf(end === "promoted" ? value : before.value) &&
      record.rollout?.step === (end ? undefined : step + 1);
    const isDue = hasFailed || isRaise || asked !== undefined || nowMs >= stepEndMs(before);
    this.#check(
      "rollouts",
      isRight && isDue,
      `revision ${record.modRevision} is not what follows step ${step} of ${key} at ${nowMs}`,
    );
    this.counts[hasFailed ? "rolloutsFailed" : "rolloutSteps"]++;
  }

  #checkOutcome(body: CommandBody, outcome: Outcome): void {
    if (body.kind === "lockAcquireAll" && outcome.ok) this.counts.locksTogether++;
    if (!("guard" in body) || body.guard === null) return;
    const { name, fence } = body.guard;
    if (!outcome.ok && outcome.error.kind === "notHolder") this.counts.guardsRefused++;
    this.#check(
      "guards and conditions",
      !outcome.ok || this.#holds.get(name)?.fence === fence,
      `${body.kind} counted under ${fence}, which has lost ${name}`,
    );
  }

  #compared([first]: readonly Condition[], unmet: number | null): void {
    if (first?.kind !== "version" && first?.kind !== "value") return;
    const record = this.#keys.get(first.key);
    const holds =
      first.kind === "version"
        ? (record?.version ?? 0) === first.version
        : textOf(record?.value) === textOf(first.value);
    this.#check(
      "guards and conditions",
      holds === (unmet !== 0),
      `the ${first.kind} of ${first.key} was compared wrongly`,
    );
  }

  #isHealthy({ rollout }: Version): boolean {
    return (
      typeof rollout?.healthKey !== "string" ||
      textOf(this.#keys.get(rollout.healthKey)?.value) === "true"
    );
  }

  #check(check: CheckName, isRight: boolean, detail: string): void {
    if (!isRight) this.findings.push({ check, detail });
  }
}

function stepEndMs({ rollout, sinceMs }: Version): number {
  return sinceMs + (rollout?.steps[rollout.step]?.forMs ?? Number.POSITIVE_INFINITY);
}

function textOf(value: Uint8Array | undefined): string | undefined {
  return value && Buffer.from(value).toString();
}
