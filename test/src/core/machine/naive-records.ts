/** The naive model's records: plain objects in arrays. */
import type { PrincipalCaller } from "../../../../src/core/machine/caller.ts";
import type {
  CommandBody,
  CommandError,
  Condition,
  Precondition,
} from "../../../../src/core/machine/command.ts";
import {
  type ConfigRecord,
  type LeaseEnding,
  type LeaseId,
  type ReleaseAsked,
  type Revision,
  type Ticket,
  toFence,
  toTicket,
} from "../../../../src/core/machine/types.ts";

/** A lease of the naive model. */
export type Lease = {
  id: LeaseId;
  number: number;
  ttlMs: number;
  deadlineMs: number;
  owner: string | null;
  /** Whose it is. */
  principal: string | null;
  /** That principal has been deleted. */
  orphaned?: true;
  ownedByLock: string | null;
  ending: LeaseEnding | null;
  releaseAsked?: ReleaseAsked;
};
type Terms = { reentryKey?: string; lockDelayMs?: number };
/** A lock-delay of the naive model. */
export type Delay = { name: string; deadlineMs: number; hold: Hold };
/** A hold of the naive model. */
export type Hold = Terms & {
  count?: number;
  together?: true;
  name: string;
  fence: number;
  leaseId: LeaseId;
  ticket: number | null;
  owner: string | null;
  limit: number;
};
/** A queue position in the naive model. */
export type Wait = Terms & {
  /** Who has queued it. */
  caller: PrincipalCaller | null;
  name: string;
  ticket: number;
  leaseId: LeaseId;
  ownsLease: boolean;
  deadlineMs: number;
  owner: string | null;
  requestId: string | null;
  limit: number;
  set?: { names: string[]; yieldsAtMs: number | null; yieldedAtMs: number | null };
};
/** A config key of the naive model. */
export type Key = { key: string; record: ConfigRecord };
/** The body of commands of one kind. */
export type Body<Kind extends CommandBody["kind"]> = Extract<CommandBody, { readonly kind: Kind }>;

/** Why a wait ended. */
export type WaitEnd = "cancelled" | "waitTimeout" | "leaseEnded";
/** Why a hold or a wait ended. */
export type EndReason = "released" | "broken" | WaitEnd;

/** By code unit. */
export const byText = (a: string, b: string) => (a < b ? -1 : a > b ? 1 : 0);

/** What is due: by its deadline, then delays, leases and waits in this order. */
export function allDue(model: {
  readonly nowMs: number;
  readonly leases: readonly Lease[];
  readonly waits: readonly Wait[];
  readonly delays: readonly Delay[];
}): { one: Lease | Wait | Delay; atMs: number; name?: string }[] {
  const due = [
    ...model.delays.map((delay) => ({
      one: delay,
      atMs: delay.deadlineMs,
      kind: -1,
      id: delay.name.charCodeAt(0),
    })),
    ...model.leases.map((lease) => ({
      one: lease,
      atMs: lease.deadlineMs,
      kind: 0,
      id: lease.number,
    })),
    ...model.waits.flatMap((one) =>
      [one.deadlineMs, one.set?.yieldsAtMs ?? Number.POSITIVE_INFINITY].map((atMs) => ({
        one,
        name: one.name,
        atMs,
        kind: 1,
        id: one.ticket,
      })),
    ),
  ].filter(({ atMs }) => atMs <= model.nowMs);
  return due.sort((a, b) => a.atMs - b.atMs || a.kind - b.kind || a.id - b.id);
}

/** The final outcome of a waiter's request. */
export function refusalOf(reason: WaitEnd, ticket: Ticket, leaseId: LeaseId): CommandError {
  const refusals = {
    cancelled: { kind: "waitCancelled", ticket },
    waitTimeout: { kind: "waitTimeout", ticket },
    leaseEnded: { kind: "leaseGone", leaseId },
  } as const;
  return refusals[reason];
}

/** The error for an acquire that does not wait. */
export function heldBy(
  holder: Hold & { readonly grantedAtWallMs: number },
  lock: {
    readonly remainingMs: number;
    readonly queueLength: number;
    readonly delayed?: true;
    readonly name?: string;
  },
): CommandError {
  const { name: _, fence, ticket, limit, ...rest } = holder;
  const shown = {
    fence: toFence(fence),
    ticket: ticket === null ? null : toTicket(ticket),
    ...rest,
    ...(limit === 1 ? {} : { limit }),
  };
  return { kind: "lockHeld", holder: shown, ...lock };
}

/** Whether all holders allow one more, who allows `limit`. */
export function admits(holders: readonly Hold[], limit: number): boolean {
  return [limit, ...holders.map((hold) => hold.limit)].every((most) => holders.length < most);
}

/** What a put says of its key. */
export type Version = Pick<
  Body<"configPut">,
  "key" | "value" | "contentType" | "leaseId" | "author" | "comment"
> & {
  readonly rollout?: ConfigRecord["rollout"];
  readonly metadata?: ConfigRecord["metadata"];
};

/** Whether a condition of a transaction holds: what is due is over. */
export function isMet(
  model: {
    readonly keys: readonly Key[];
    readonly holds: readonly Hold[];
    lease(id: LeaseId): Lease | undefined;
  },
  condition: Condition,
): boolean {
  if (condition.kind === "fence") {
    const hold = model.holds.find(
      ({ name, fence }) => name === condition.name && fence === condition.fence,
    );
    return hold !== undefined && model.lease(hold.leaseId) !== undefined;
  }
  const record = model.keys.find(({ key }) => key === condition.key)?.record;
  const isOver = typeof record?.leaseId === "string" && model.lease(record.leaseId) === undefined;
  if (condition.kind === "version")
    return condition.version === (isOver ? 0 : (record?.version ?? 0));
  if (condition.kind === "value") return !isOver && record?.value.join() === condition.value.join();
  return mismatch(condition, isOver ? undefined : record) === undefined;
}

/** What a put makes of the version before. */
export function versionOf(
  { value, contentType, leaseId, author, comment, rollout, metadata }: Version,
  old: ConfigRecord | undefined,
  now: { readonly revision: Revision; readonly wallTimeMs: number },
): ConfigRecord {
  const [version, createRevision] = [(old?.version ?? 0) + 1, old?.createRevision ?? now.revision];
  const { revision: modRevision, wallTimeMs } = now;
  return {
    value,
    contentType,
    version,
    createRevision,
    modRevision,
    leaseId,
    author,
    comment,
    wallTimeMs,
    ...(rollout && { rollout }),
    ...(metadata && { metadata }),
  };
}

/** The error for a failed precondition. */
export function mismatch(
  body: { readonly precondition: Precondition },
  old: ConfigRecord | undefined,
): CommandError | undefined {
  const wanted = body.precondition;
  const wrong =
    (wanted.kind === "absent" && old !== undefined) ||
    (wanted.kind === "exists" && old === undefined) ||
    (wanted.kind === "modRevision" && old?.modRevision !== wanted.revision);
  return wrong ? { kind: "revisionMismatch", actual: old?.modRevision ?? null } : undefined;
}

/** The fields that a hold has only if they were requested. */
export function optional(asked: object): Pick<Hold, keyof Terms | "together"> {
  return Object.fromEntries(
    Object.entries(asked).filter(([name]) =>
      ["reentryKey", "lockDelayMs", "together"].includes(name),
    ),
  );
}
