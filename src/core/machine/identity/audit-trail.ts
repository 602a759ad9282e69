// Writes the audit log. A rejected command changed nothing, so it is only logged by the node that
// received it.

import {
  type Actor,
  type AuditAction,
  type AuditEvent,
  type AuditRing,
  auditRings,
  ringOf,
  unknownActor,
} from "../audit.ts";
import { authorOf } from "../caller.ts";
import type { Command } from "../command.ts";
import { auditRecordsMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import {
  type AuditPosition,
  auditKey,
  auditRange,
  membershipRequestKey,
  parseAuditKey,
} from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import type { LeaseRecord } from "../types.ts";
import { auditSinceVersion } from "../versions.ts";

/**
 * Records an action of the current command. Past `auditRecordsMax`, the oldest record of the same
 * ring is dropped.
 */
export function audit(draft: Draft, event: AuditEvent): void {
  append(draft, ringOf(event.action), [event], actorOf(draft.requester));
}

/** As `audit`, with a few seeks for any number of events. */
export function auditAll(
  draft: Draft,
  events: readonly AuditEvent[],
  requester: Draft["requester"],
): void {
  for (const ring of auditRings) {
    const own = events.filter(({ action }) => ringOf(action) === ring);
    if (own.length > 0) append(draft, ring, own, actorOf(requester));
  }
}

/**
 * Records that the current command ends a lease, a hold or a wait, unless the lease belongs to the
 * caller.
 */
export function auditForeignEnding(
  draft: Draft,
  lease: LeaseRecord,
  { action, target }: Omit<AuditEvent, "about">,
): void {
  const { principal } = draft.granted;
  if (principal === null || principal === lease.principal) return;
  const about = [lease.principal, action === "leaseRevoked" ? lease.ownedByLock : null];
  audit(draft, { action, target, about: about.filter((name) => name !== null) });
}

/** Remembers who requests a change to these members, because the membership entry has no caller. */
export function recordMembershipRequest(draft: Draft, ids: readonly string[]): void {
  const record = {
    ...actorOf(draft.requester),
    action: "asked",
    target: "",
    about: ids,
    wallTimeMs: draft.wallTimeMs,
  } as const;
  draft.tables.put("audit", membershipRequestKey, record);
}

/**
 * Records a membership change, and attributes it to the caller that last requested one for this
 * member.
 */
export function auditMemberChange(
  draft: Draft,
  action: AuditAction,
  id: string,
  about: readonly string[] = [],
): void {
  const requester = draft.tables.get("audit", membershipRequestKey);
  const { principal, tokenId, address, requestId } =
    requester?.about.includes(id) === true ? requester : unknownActor;
  const actor = { principal, tokenId, address, requestId };
  append(draft, ringOf(action), [{ action, target: id, about }], actor);
}

function append(
  { tables, meta, wallTimeMs }: Draft,
  ring: AuditRing,
  events: readonly AuditEvent[],
  actor: Actor,
): void {
  if (meta.clusterVersion < auditSinceVersion) return;
  let number = Math.max(...auditRings.map((each) => newestIn(tables, each).number));
  let { numberInRing } = newestIn(tables, ring);
  for (const event of events) {
    [number, numberInRing] = [number + 1, numberInRing + 1];
    tables.put("audit", auditKey(ring, { number, numberInRing }), {
      ...event,
      ...actor,
      wallTimeMs,
    });
  }
  if (numberInRing <= auditRecordsMax) return;
  const limit = Math.min(events.length, numberInRing - auditRecordsMax);
  for (const [oldest] of [...tables.range("audit", { ...auditRange(ring), limit })])
    tables.delete("audit", oldest);
}

function newestIn(tables: TableReader, ring: AuditRing): AuditPosition {
  for (const [key] of tables.range("audit", { ...auditRange(ring), reverse: true, limit: 1 }))
    return parseAuditKey(key);
  return { number: 0, numberInRing: 0 };
}

function actorOf({ caller, origin }: Pick<Command, "caller" | "origin">): Actor {
  const { address = null, requestId = null } = origin ?? {};
  const tokenId = caller?.credential.kind === "token" ? caller.credential.id : null;
  const displayName = caller?.credential.kind === "signOn" ? caller.credential.displayName : null;
  const principal = authorOf({ principal: caller?.name ?? null, displayName });
  return { principal, tokenId, address, requestId };
}
