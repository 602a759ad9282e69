/**
 * This file turns commands into the bytes that are forwarded, replicated, logged and applied, and back. They are written once,
 * where a request arrives; writing checks what it writes, and reading what it reads. There is one way to write a command, and no other is
 * read, so equal commands have equal bytes.
 *
 *   layout | kind | fields of the body | 0, or 1 and the name of the request: id, fingerprint, since
 *
 * With a caller (another layout, so that clusters without identity write what they always did):
 *
 *   layout | kind | name of the principal | fields of the body | 0, or 1 and the name of the request | credential
 *
 * What came out when values were checked against their schemas follows at the end (two more layouts): it may differ when the same request is repeated.
 * Optional fields follow those of the body, in four more layouts (`optional-fields.ts`).
 * A command for the audit trail may go on with from where it was sent: address, id of the request.
 *
 * The fingerprint is of everything before it, the principal included: what is remembered under the id of a request is for whoever asked first.
 *
 * The bounds of the fields are part of what the log means: an entry that does not keep them is skipped, so changing one takes a
 * new cluster version, or replicas would differ.
 */

import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import { unreachable } from "../base/assert.ts";
import {
  type ByteReader,
  type ByteWriter,
  createReader,
  createWriter,
  isAtEnd,
  putByte,
  putFlag,
  takeByte,
  takeEnd,
  takeFlag,
  writtenBytes,
} from "../base/byte-cursor.ts";
import { isAudited } from "../machine/audit.ts";
import type { Command, CommandBody, NewCommand } from "../machine/command.ts";
import {
  anyCount,
  commandFrom,
  MalformedCommand,
  nodeId,
  putBounded,
  putBoundedText,
  putKind,
  putLeaseId,
  putName,
  putTextOrNull,
  takeBounded,
  takeBoundedText,
  takeKind,
  takeLeaseId,
  takeName,
  takeTextOrNull,
} from "../machine/commands/fields.ts";
import { labelBytesMax, nameBytesMax, renewalsMax, requestIdBytesMax, valueBytesMax } from "../machine/limits.ts";
import { toRevision } from "../machine/types.ts";
import { hasOptionalFields } from "../machine/versions.ts";
import { toLogIndex } from "../raft/types.ts";
import {
  putAdd,
  putChecked,
  putPrecondition,
  putPut,
  putRangeDelete,
  putTransaction,
  takeAdd,
  takeChecked,
  takePrecondition,
  takePut,
  takeRangeDelete,
  takeTransaction,
  transactionRoom,
} from "./config-fields.ts";
import {
  putCredential,
  putIdentityBody,
  putIdentityName,
  putOrigin,
  takeCredential,
  takeIdentityBody,
  takeIdentityName,
  takeOrigin,
} from "./identity-fields.ts";
import { putLockBody, takeLockBody, ttl } from "./lock-fields.ts";
import { putOptionalFields, takeOptionalFields } from "./optional-fields.ts";
import { putRolloutBody, takeRolloutBody } from "./rollout-fields.ts";

/**
 * The number of the layout, first in the bytes. To raise it takes a new cluster version as well, which stops
 * software that does not know it before it meets such a command (`machine/versions.ts`).
 */
const commandLayout = 2;
/** The layout of a command with a caller. */
const callerLayout = 3;
/** What is added to the number of a layout when the values of the command were checked. */
const checkedLayouts = 2;
/** What is added to the number of a layout when optional fields follow those of the body. */
const optionalLayouts = 4;
const layoutMax = callerLayout + checkedLayouts + optionalLayouts;

/** Bytes of all that a command holds besides a value; a thousand renewals need 8 KiB. */
const fieldsBytesMax = 64 * 1024;
/** Bytes of a command: the largest value, and room for the other fields. */
export const commandBytesMax = valueBytesMax + fieldsBytesMax;

// The place in a list is what is written: append only.
const bodyKinds = [
  "configPut",
  "configDelete",
  "leaseGrant",
  "leaseRevoke",
  "leaseRenew",
  "lockAcquire",
  "lockRelease",
  "lockCancel",
  "lockBreak",
  "memberHello",
  "rolePut",
  "roleDelete",
  "principalPut",
  "principalDelete",
  "tokenCreate",
  "tokenRevoke",
  "identityBegin",
  "transaction",
  "membershipAsk",
  "configAdd",
  "identityRecover",
  "principalLimit",
  "lockAsk",
  "lockAcquireAll",
  "lockProclaim",
  "rolloutStart",
  "rolloutEnd",
  "historyCompact",
  "historyPin",
  "configDeleteRange",
] as const satisfies readonly CommandBody["kind"][];
const label = { min: 0, max: labelBytesMax };
const fingerprint = { min: 1, max: requestIdBytesMax };
const renewals = { min: 0, max: renewalsMax };
/** A replacement is of two. */
const askedIds = { min: 1, max: 2 };
const atLeastOne = { min: 1, max: Number.MAX_SAFE_INTEGER };

/** Commands without a large value are written here, and copied out: their length is known only then. */
const shared = createWriter(2 * fieldsBytesMax);

/** The bytes of a command; owned by the caller. Throws MalformedCommand with the field that is wrong. */
export function encodeCommand({ caller, request, origin, checked, body }: NewCommand): Uint8Array {
  const room = roomOf(body);
  const writer = room > fieldsBytesMax ? createWriter(room + fieldsBytesMax) : shared;
  writer.offset = 0;
  const hasOptional = hasOptionalFields(body);
  const layout = (caller === null ? commandLayout : callerLayout) + (hasOptional ? optionalLayouts : 0);
  putByte(writer, layout);
  putKind(writer, body.kind, "body.kind", bodyKinds);
  if (caller !== null) putIdentityName(writer, caller.name, "caller.name");
  putBody(writer, body);
  if (hasOptional) putOptionalFields(writer, body);
  const digest = request === null ? "" : fingerprintOf(writtenBytes(writer));
  // After the fingerprint, which is the same whether or not there was something to check.
  if (checked !== undefined) writer.bytes[0] = layout + checkedLayouts;
  putFlag(writer, request !== null);
  if (request !== null) putRequest(writer, { id: request.id, fingerprint: digest, since: request.since });
  if (caller !== null) putCredential(writer, caller);
  if (checked !== undefined) putChecked(writer, checked);
  if (origin !== undefined && isAudited(body)) putOrigin(writer, origin);
  const bytes = writtenBytes(writer);
  if (bytes.byteLength > commandBytesMax) throw tooLong();
  return writer === shared ? Buffer.from(bytes) : bytes;
}

/**
 * The command in `bytes`. Throws MalformedCommand when they hold none, or one of another layout. A value that is most of the memory
 * that the bytes are in is a view of them.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  if (bytes.byteLength > commandBytesMax) throw tooLong();
  const reader = createReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  return commandFrom(() => {
    const number = takeByte(reader);
    if (number < commandLayout || number > layoutMax)
      throw new MalformedCommand("the layout of a command", `${commandLayout} to ${layoutMax}, which this software reads`);
    const hasOptional = number >= commandLayout + optionalLayouts;
    const layout = hasOptional ? number - optionalLayouts : number;
    const isChecked = layout >= commandLayout + checkedLayouts;
    const kind = takeKind(reader, "body.kind", bodyKinds);
    const hasCaller = layout === callerLayout + (isChecked ? checkedLayouts : 0);
    const principal = hasCaller ? takeIdentityName(reader, "caller.name") : null;
    const body = hasOptional ? takeOptionalFields(reader, takeBody(reader, kind)) : takeBody(reader, kind);
    const request = takeFlag(reader) ? takeRequest(reader) : null;
    const caller =
      principal === null ? null : { kind: "principal" as const, name: principal, credential: takeCredential(reader) };
    const checked = isChecked ? { checked: takeChecked(reader) } : undefined;
    const origin = isAtEnd(reader) || !isAudited(body) ? undefined : { origin: takeOrigin(reader) };
    takeEnd(reader);
    return { request, caller, ...checked, ...origin, body };
  });
}

function tooLong(): MalformedCommand {
  return new MalformedCommand("command", `at most ${commandBytesMax} bytes`);
}

/** Bytes of the values in a body, and of the other fields where there are many. */
function roomOf(body: CommandBody): number {
  if (body.kind === "transaction") return transactionRoom(body);
  return body.kind === "configPut" ? Math.min(body.value.byteLength, valueBytesMax) : 0;
}

/** Whether `bytes` hold a command of `kind`, if they hold any: asked before they are read. */
export function mayBeOfKind(bytes: Uint8Array, kind: CommandBody["kind"]): boolean {
  return bytes[1] === bodyKinds.indexOf(kind);
}

/** The fingerprint of a body: a request id that comes again with another one is refused. */
function fingerprintOf(body: Uint8Array): string {
  return hash("sha256", body, "base64url").slice(0, 22);
}

function putRequest(writer: ByteWriter, request: NonNullable<Command["request"]>): void {
  putName(writer, request.id, "request.id", requestIdBytesMax);
  putBoundedText(writer, request.fingerprint, "request.fingerprint", fingerprint);
  putFlag(writer, request.since !== null);
  if (request.since === null) return;
  putName(writer, request.since.storeId, "request.since.storeId", requestIdBytesMax);
  putBounded(writer, request.since.index, "request.since.index", anyCount);
}

function takeRequest(reader: ByteReader): NonNullable<Command["request"]> {
  const id = takeName(reader, "request.id", requestIdBytesMax);
  const digest = takeBoundedText(reader, "request.fingerprint", fingerprint);
  if (!takeFlag(reader)) return { id, fingerprint: digest, since: null };
  const storeId = takeName(reader, "request.since.storeId", requestIdBytesMax);
  const index = toLogIndex(takeBounded(reader, "request.since.index", anyCount));
  return { id, fingerprint: digest, since: { storeId, index } };
}

function putBody(writer: ByteWriter, body: CommandBody): void {
  switch (body.kind) {
    case "configPut":
      putPut(writer, body);
      return;
    case "configDelete":
      putName(writer, body.key, "body.key", nameBytesMax);
      putPrecondition(writer, body.precondition);
      return;
    case "configDeleteRange":
      putRangeDelete(writer, body);
      return;
    case "configAdd":
      putAdd(writer, body);
      return;
    case "transaction":
      putTransaction(writer, body);
      return;
    case "rolloutStart":
    case "rolloutEnd":
      putRolloutBody(writer, body);
      return;
    case "historyCompact":
    case "historyPin":
      putBounded(writer, body.revision, "body.revision", anyCount);
      if (body.kind === "historyPin") putName(writer, nodeId(body.member), "body.member", nameBytesMax);
      return;
    case "leaseGrant":
      putBounded(writer, body.ttlMs, "body.ttlMs", ttl);
      putTextOrNull(writer, body.owner, "body.owner", label);
      return;
    case "leaseRevoke":
      putLeaseId(writer, body.leaseId, "body.leaseId");
      return;
    case "leaseRenew":
      putBounded(writer, body.leaseIds.length, "body.leaseIds.length", renewals);
      for (const leaseId of body.leaseIds) putLeaseId(writer, leaseId, "body.leaseIds");
      return;
    case "lockAcquire":
    case "lockAcquireAll":
    case "lockProclaim":
    case "lockRelease":
    case "lockCancel":
    case "lockBreak":
    case "lockAsk":
      putLockBody(writer, body);
      return;
    case "memberHello":
      putName(writer, nodeId(body.id), "body.id", nameBytesMax);
      putName(writer, body.instanceId, "body.instanceId", labelBytesMax);
      putBounded(writer, body.version, "body.version", atLeastOne);
      putBounded(writer, body.stateBytesMax, "body.stateBytesMax", atLeastOne);
      return;
    case "membershipAsk":
      putBounded(writer, body.ids.length, "body.ids.length", askedIds);
      for (const id of body.ids) putName(writer, nodeId(id), "body.ids", nameBytesMax);
      return;
    case "rolePut":
    case "roleDelete":
    case "principalPut":
    case "principalLimit":
    case "principalDelete":
    case "tokenCreate":
    case "tokenRevoke":
    case "identityBegin":
    case "identityRecover":
      putIdentityBody(writer, body);
      return;
    default:
      unreachable(body);
  }
}

/** The fields are read in the order in which they are written. */
function takeBody(reader: ByteReader, kind: CommandBody["kind"]): CommandBody {
  switch (kind) {
    case "configPut":
      return takePut(reader);
    case "configDelete":
      return { kind, key: takeName(reader, "body.key", nameBytesMax), precondition: takePrecondition(reader) };
    case "configDeleteRange":
      return takeRangeDelete(reader);
    case "configAdd":
      return takeAdd(reader);
    case "transaction":
      return takeTransaction(reader);
    case "rolloutStart":
    case "rolloutEnd":
      return takeRolloutBody(reader, kind);
    case "historyCompact":
    case "historyPin": {
      const revision = toRevision(takeBounded(reader, "body.revision", anyCount));
      if (kind === "historyCompact") return { kind, revision };
      return { kind, revision, member: nodeId(takeName(reader, "body.member", nameBytesMax)) };
    }
    case "leaseGrant":
      return { kind, ttlMs: takeBounded(reader, "body.ttlMs", ttl), owner: takeTextOrNull(reader, "body.owner", label) };
    case "leaseRevoke":
      return { kind, leaseId: takeLeaseId(reader, "body.leaseId") };
    case "leaseRenew": {
      const length = takeBounded(reader, "body.leaseIds.length", renewals);
      return { kind, leaseIds: Array.from({ length }, () => takeLeaseId(reader, "body.leaseIds")) };
    }
    case "lockAcquire":
    case "lockAcquireAll":
    case "lockProclaim":
    case "lockRelease":
    case "lockCancel":
    case "lockBreak":
    case "lockAsk":
      return takeLockBody(reader, kind);
    case "memberHello":
      return {
        kind,
        id: nodeId(takeName(reader, "body.id", nameBytesMax)),
        instanceId: takeName(reader, "body.instanceId", labelBytesMax),
        version: takeBounded(reader, "body.version", atLeastOne),
        stateBytesMax: takeBounded(reader, "body.stateBytesMax", atLeastOne),
      };
    case "membershipAsk": {
      const length = takeBounded(reader, "body.ids.length", askedIds);
      return { kind, ids: Array.from({ length }, () => nodeId(takeName(reader, "body.ids", nameBytesMax))) };
    }
    case "rolePut":
    case "roleDelete":
    case "principalPut":
    case "principalLimit":
    case "principalDelete":
    case "tokenCreate":
    case "tokenRevoke":
    case "identityBegin":
    case "identityRecover":
      return takeIdentityBody(reader, kind);
    default:
      return unreachable(kind);
  }
}
