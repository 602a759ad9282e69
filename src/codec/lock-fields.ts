/**
 * This file writes and reads what commands hold of locks.
 */
import { unreachable } from "../base/assert.ts";
import { type ByteReader, type ByteWriter, putByte } from "../base/byte-cursor.ts";
import type { CommandBody } from "../machine/command.ts";
import {
  anyCount,
  MalformedCommand,
  putBounded,
  putLeaseId,
  putName,
  putTextOrNull,
  takeBounded,
  takeKind,
  takeLeaseId,
  takeName,
  takeTextOrNull,
} from "../machine/commands/fields.ts";
import {
  commentBytesMax,
  holdersMax,
  labelBytesMax,
  leaseTtlMsMax,
  leaseTtlMsMin,
  locksTogetherMax,
  nameBytesMax,
  waitMsMax,
} from "../machine/limits.ts";
import { type LeaseChoice, toFence, toTicket } from "../machine/types.ts";

// The place in a list is what is written: append only.
const leaseKinds = ["existing", "own"] as const satisfies readonly LeaseChoice["kind"][];
/** A lock that others may hold as well: its limit follows the lease. An exclusive acquire has no such field, as in all logs before there was a limit. */
const sharedKinds = ["sharedExisting", "sharedOwn"] as const;
const lockKinds = [...leaseKinds, ...sharedKinds];
const sharedLimit = { min: 2, max: holdersMax };

type AcquireBody = Extract<CommandBody, { readonly kind: "lockAcquire" }>;

type LockBody = Extract<CommandBody, { readonly kind: `lock${string}` }>;
type AcquireAllBody = Extract<CommandBody, { readonly kind: "lockAcquireAll" }>;

const label = { min: 0, max: labelBytesMax };
const comment = { min: 0, max: commentBytesMax };
/** Bounds of the TTL of a lease. */
export const ttl = { min: leaseTtlMsMin, max: leaseTtlMsMax };
const nameCount = { min: 1, max: locksTogetherMax };
const wait = { min: 0, max: waitMsMax };

/** Writes the fields of a command on locks. */
export function putLockBody(writer: ByteWriter, body: LockBody): void {
  if (body.kind === "lockAcquireAll") {
    putAcquireAll(writer, body);
    return;
  }
  putName(writer, body.name, "body.name", nameBytesMax);
  switch (body.kind) {
    case "lockAcquire":
      putLease(writer, body);
      putBounded(writer, body.waitMs, "body.waitMs", wait);
      putTextOrNull(writer, body.owner, "body.owner", label);
      return;
    case "lockProclaim":
    case "lockRelease":
      putLeaseId(writer, body.leaseId, "body.leaseId");
      putBounded(writer, body.fence, "body.fence", anyCount);
      if (body.kind === "lockProclaim") putTextOrNull(writer, body.owner, "body.owner", label);
      return;
    case "lockCancel":
      putBounded(writer, body.ticket, "body.ticket", anyCount);
      return;
    case "lockBreak":
      return;
    case "lockAsk":
      putTextOrNull(writer, body.by, "body.by", label);
      putTextOrNull(writer, body.reason, "body.reason", comment);
      return;
    default:
      unreachable(body);
  }
}

/** The fields in the order in which they are written. */
export function takeLockBody(reader: ByteReader, kind: LockBody["kind"]): LockBody {
  if (kind === "lockAcquireAll") return takeAcquireAll(reader);
  const name = takeName(reader, "body.name", nameBytesMax);
  switch (kind) {
    case "lockAcquire": {
      const lease = takeLease(reader);
      const waitMs = takeBounded(reader, "body.waitMs", wait);
      return { kind, name, ...lease, waitMs, owner: takeTextOrNull(reader, "body.owner", label) };
    }
    case "lockProclaim":
    case "lockRelease": {
      const leaseId = takeLeaseId(reader, "body.leaseId");
      const fence = toFence(takeBounded(reader, "body.fence", anyCount));
      if (kind === "lockRelease") return { kind, name, leaseId, fence };
      return { kind, name, leaseId, fence, owner: takeTextOrNull(reader, "body.owner", label) };
    }
    case "lockCancel":
      return { kind, name, ticket: toTicket(takeBounded(reader, "body.ticket", anyCount)) };
    case "lockBreak":
      return { kind, name };
    case "lockAsk": {
      const by = takeTextOrNull(reader, "body.by", label);
      return { kind, name, by, reason: takeTextOrNull(reader, "body.reason", comment) };
    }
    default:
      return unreachable(kind);
  }
}

function putAcquireAll(writer: ByteWriter, { names, lease, owner }: AcquireAllBody): void {
  putBounded(writer, names.length, "body.names.length", nameCount);
  for (const name of different(names)) putName(writer, name, "body.names", nameBytesMax);
  putLease(writer, { lease, limit: 1 });
  putTextOrNull(writer, owner, "body.owner", label);
}

function takeAcquireAll(reader: ByteReader): AcquireAllBody {
  const length = takeBounded(reader, "body.names.length", nameCount);
  const names = different(Array.from({ length }, () => takeName(reader, "body.names", nameBytesMax)));
  const { lease, limit } = takeLease(reader);
  if (limit !== 1) throw new MalformedCommand("body.lease.kind", `one of ${leaseKinds.join(", ")}`);
  return { kind: "lockAcquireAll", names, lease, owner: takeTextOrNull(reader, "body.owner", label) };
}

function different(names: readonly string[]): readonly string[] {
  if (new Set(names).size < names.length) throw new MalformedCommand("body.names", "a list of different locks");
  return names;
}

function putLease(writer: ByteWriter, { lease, limit }: Pick<AcquireBody, "lease" | "limit">): void {
  const isShared = limit !== 1;
  const alone = leaseKinds.indexOf(lease.kind);
  if (alone < 0) throw new MalformedCommand("body.lease.kind", `one of ${leaseKinds.join(", ")}`);
  putByte(writer, isShared ? leaseKinds.length + alone : alone);
  if (lease.kind === "existing") putLeaseId(writer, lease.leaseId, "body.lease.leaseId");
  else putBounded(writer, lease.ttlMs, "body.lease.ttlMs", ttl);
  if (isShared) putBounded(writer, limit, "body.limit", sharedLimit);
}

function takeLease(reader: ByteReader): Pick<AcquireBody, "lease" | "limit"> {
  const kind = takeKind(reader, "body.lease.kind", lockKinds);
  const lease: LeaseChoice =
    kind === "existing" || kind === "sharedExisting"
      ? { kind: "existing", leaseId: takeLeaseId(reader, "body.lease.leaseId") }
      : { kind: "own", ttlMs: takeBounded(reader, "body.lease.ttlMs", ttl) };
  const isShared = kind === "sharedExisting" || kind === "sharedOwn";
  return { lease, limit: isShared ? takeBounded(reader, "body.limit", sharedLimit) : 1 };
}
