/**
 * This file keeps the audit trail. What was refused changed nothing, and is logged where it was asked for.
 */
import { type Actor, type AuditAction, type AuditEvent, type AuditRing, auditRings, ringOf, unknownActor } from "../audit.ts";
import type { Command } from "../command.ts";
import { auditRecordsMax } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { type AuditPosition, askedKey, auditKey, auditRange, parseAuditKey } from "../state/keys.ts";
import type { TableReader } from "../state/tables.ts";
import type { LeaseRecord } from "../types.ts";
import { auditSinceVersion } from "../versions.ts";

/** Adds what the present command has done. Beyond `auditRecordsMax` the oldest record of the same ring goes. */
export function audit(draft: Draft, deed: AuditEvent): void {
  note(draft, deed, actorOf(draft.asked));
}

/** Adds that the present command ends a lease, or a hold or wait on it, unless the lease is its caller's own. */
export function auditForeignEnding(draft: Draft, lease: LeaseRecord, { action, target }: Omit<AuditEvent, "about">): void {
  const { principal } = draft.rights;
  if (principal === null || principal === lease.principal) return;
  const about = [lease.principal, action === "leaseRevoked" ? lease.ownedByLock : null];
  audit(draft, { action, target, about: about.filter((name) => name !== null) });
}

/** Notes who asks for a change of these members: the entry that makes it knows no callers. */
export function recordMembershipRequest(draft: Draft, ids: readonly string[]): void {
  const record = { ...actorOf(draft.asked), action: "asked", target: "", about: ids, wallTimeMs: draft.wallTimeMs } as const;
  draft.tables.put("audit", askedKey, record);
}

/** Adds a change of a member, as done by whoever asked for one last. */
export function auditMemberChange(draft: Draft, action: AuditAction, id: string): void {
  const asked = draft.tables.get("audit", askedKey);
  const { principal, tokenId, address, requestId } = asked?.about.includes(id) === true ? asked : unknownActor;
  note(draft, { action, target: id, about: [] }, { principal, tokenId, address, requestId });
}

function note({ tables, meta, wallTimeMs }: Draft, deed: AuditEvent, actor: Actor): void {
  if (meta.clusterVersion < auditSinceVersion) return;
  const ring = ringOf(deed.action);
  const number = Math.max(...auditRings.map((each) => newestIn(tables, each).number)) + 1;
  const place = newestIn(tables, ring).place + 1;
  tables.put("audit", auditKey(ring, { number, place }), { ...deed, ...actor, wallTimeMs });
  if (place <= auditRecordsMax) return;
  for (const [oldest] of [...tables.range("audit", { ...auditRange(ring), limit: 1 })]) tables.delete("audit", oldest);
}

function newestIn(tables: TableReader, ring: AuditRing): AuditPosition {
  for (const [key] of tables.range("audit", { ...auditRange(ring), reverse: true, limit: 1 })) return parseAuditKey(key);
  return { number: 0, place: 0 };
}

function actorOf({ caller, origin }: Pick<Command, "caller" | "origin">): Actor {
  const { address = null, requestId = null } = origin ?? {};
  const tokenId = caller?.credential.kind === "token" ? caller.credential.id : null;
  return { principal: caller?.name ?? null, tokenId, address, requestId };
}
