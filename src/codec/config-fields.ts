/**
 * This file writes and reads what commands hold of config: puts, preconditions, and transactions.
 */

import { type ByteReader, type ByteWriter, putFlag, takeFlag, textRoom } from "../base/byte-cursor.ts";
import type { Checked, CommandBody, Condition, Guard, Precondition, RangeDelete, Write } from "../machine/command.ts";
import {
  anyCount,
  MalformedCommand,
  putBounded,
  putBoundedText,
  putKind,
  putLeaseIdOrNull,
  putName,
  putSigned,
  putTextOrNull,
  putValue,
  takeBounded,
  takeBoundedText,
  takeKind,
  takeLeaseIdOrNull,
  takeName,
  takeSigned,
  takeTextOrNull,
  takeValue,
} from "../machine/commands/fields.ts";
import {
  commentBytesMax,
  conditionsMax,
  labelBytesMax,
  nameBytesMax,
  transactionWritesMax,
  valueBytesMax,
} from "../machine/limits.ts";
import { toFence, toRevision } from "../machine/types.ts";

// The place in a list is what is written: append only.
const preconditionKinds = ["none", "absent", "exists", "modRevision"] as const satisfies readonly Precondition["kind"][];
const conditionKinds = ["key", "fence", "version", "value"] as const satisfies readonly Condition["kind"][];
const findings = ["kept", "broken", "forced"] as const satisfies readonly Checked["finding"][];
const writeKinds = ["put", "delete"] as const satisfies readonly Write["kind"][];

const label = { min: 0, max: labelBytesMax };
const comment = { min: 0, max: commentBytesMax };
const contentType = { min: 1, max: labelBytesMax };
const conditionCount = { min: 0, max: conditionsMax };
const writeCount = { min: 0, max: transactionWritesMax };
/** Of an addition, in this order. */
const numbers = ["by", "min", "max"] as const;
/** What a condition or a write takes besides its texts and its value. */
const itemRoom = 32;

type BodyOf<Kind extends CommandBody["kind"]> = Extract<CommandBody, { readonly kind: Kind }>;

/** Writes the fields of a put. */
export function putPut(writer: ByteWriter, body: BodyOf<"configPut">): void {
  putName(writer, body.key, "body.key", nameBytesMax);
  putBoundedText(writer, body.contentType, "body.contentType", contentType);
  putPrecondition(writer, body.precondition);
  putLeaseIdOrNull(writer, body.leaseId, "body.leaseId");
  putTextOrNull(writer, body.author, "body.author", label);
  putTextOrNull(writer, body.comment, "body.comment", comment);
  putValue(writer, body.value, "body.value", valueBytesMax);
}

/** The inverse of `putPut`. */
export function takePut(reader: ByteReader): BodyOf<"configPut"> {
  const key = takeName(reader, "body.key", nameBytesMax);
  const type = takeBoundedText(reader, "body.contentType", contentType);
  const precondition = takePrecondition(reader);
  const leaseId = takeLeaseIdOrNull(reader);
  const author = takeTextOrNull(reader, "body.author", label);
  const why = takeTextOrNull(reader, "body.comment", comment);
  const value = takeValue(reader, "body.value", valueBytesMax);
  return { kind: "configPut", key, value, contentType: type, precondition, leaseId, author, comment: why };
}

/** Writes the fields of an addition. */
export function putAdd(writer: ByteWriter, body: BodyOf<"configAdd">): void {
  putName(writer, body.key, "body.key", nameBytesMax);
  for (const field of numbers) putSigned(writer, body[field], `body.${field}`);
  putPrecondition(writer, body.precondition);
  putLeaseIdOrNull(writer, body.leaseId, "body.leaseId");
  putTextOrNull(writer, body.comment, "body.comment", comment);
}

/** The inverse of `putAdd`. */
export function takeAdd(reader: ByteReader): BodyOf<"configAdd"> {
  const key = takeName(reader, "body.key", nameBytesMax);
  const [by = 0, min = 0, max = 0] = numbers.map((field) => takeSigned(reader, `body.${field}`));
  const precondition = takePrecondition(reader);
  const leaseId = takeLeaseIdOrNull(reader);
  return {
    kind: "configAdd",
    key,
    by,
    min,
    max,
    precondition,
    leaseId,
    comment: takeTextOrNull(reader, "body.comment", comment),
  };
}

/** The bounds of a range need not be valid keys: they may be empty, have control characters, and be one character longer. */
const rangeBound = { min: 0, max: nameBytesMax + 8 };

/** Writes the fields of a range delete. */
export function putRangeDelete(writer: ByteWriter, { prefix, from, below, unchangedSince, guard }: RangeDelete): void {
  putBoundedText(writer, prefix, "body.prefix", rangeBound);
  putBoundedText(writer, from, "body.from", rangeBound);
  putTextOrNull(writer, below, "body.below", rangeBound);
  putFlag(writer, unchangedSince !== null);
  if (unchangedSince !== null) putBounded(writer, unchangedSince, "body.unchangedSince", anyCount);
  putFlag(writer, guard !== null);
  if (guard !== null) putGuard(writer, guard, "body.guard");
}

/** The inverse of `putRangeDelete`. */
export function takeRangeDelete(reader: ByteReader): RangeDelete {
  return {
    kind: "configDeleteRange",
    prefix: takeBoundedText(reader, "body.prefix", rangeBound),
    from: takeBoundedText(reader, "body.from", rangeBound),
    below: takeTextOrNull(reader, "body.below", rangeBound),
    unchangedSince: takeFlag(reader) ? toRevision(takeBounded(reader, "body.unchangedSince", anyCount)) : null,
    guard: takeFlag(reader) ? takeGuard(reader, "body.guard") : null,
  };
}

/** Writes a precondition. */
export function putPrecondition(writer: ByteWriter, precondition: Precondition): void {
  putKind(writer, precondition.kind, "body.precondition.kind", preconditionKinds);
  if (precondition.kind === "modRevision") putBounded(writer, precondition.revision, "body.precondition.revision", anyCount);
}

/** The inverse of `putPrecondition`. */
export function takePrecondition(reader: ByteReader): Precondition {
  const kind = takeKind(reader, "body.precondition.kind", preconditionKinds);
  if (kind !== "modRevision") return { kind };
  return { kind, revision: toRevision(takeBounded(reader, "body.precondition.revision", anyCount)) };
}

/** Writes what came out when the values of a command were checked against their schemas. */
export function putChecked(writer: ByteWriter, { revision, finding }: Checked): void {
  putBounded(writer, revision, "checked.revision", anyCount);
  putKind(writer, finding, "checked.finding", findings);
}

/** The inverse of `putChecked`. */
export function takeChecked(reader: ByteReader): Checked {
  const revision = toRevision(takeBounded(reader, "checked.revision", anyCount));
  return { revision, finding: takeKind(reader, "checked.finding", findings) };
}

/** Bytes that a transaction takes at most, if it keeps its bounds. */
export function transactionRoom({ conditions, writes, otherwise }: BodyOf<"transaction">): number {
  let room = itemRoom;
  for (const condition of conditions) {
    room += itemRoom + textRoom(condition.kind === "fence" ? condition.name : condition.key);
    if (condition.kind === "value") room += condition.value.byteLength;
  }
  for (const write of [...writes, ...otherwise]) {
    room += itemRoom + textRoom(write.key);
    if (write.kind === "put") room += textRoom(write.contentType) + textRoom(write.comment ?? "") + write.value.byteLength;
  }
  return room;
}

/** Writes the fields of a transaction. */
export function putTransaction(writer: ByteWriter, { conditions, writes, otherwise }: BodyOf<"transaction">): void {
  checkWrites(writes, otherwise);
  putBounded(writer, conditions.length, "body.conditions.length", conditionCount);
  for (const condition of conditions) putCondition(writer, condition);
  for (const list of [writes, otherwise]) {
    putBounded(writer, list.length, "body.writes.length", writeCount);
    for (const write of list) putWrite(writer, write);
  }
}

/** The inverse of `putTransaction`. */
export function takeTransaction(reader: ByteReader): BodyOf<"transaction"> {
  const length = takeBounded(reader, "body.conditions.length", conditionCount);
  const conditions = Array.from({ length }, () => takeCondition(reader));
  const [writes, otherwise] = [takeWrites(reader), takeWrites(reader)];
  checkWrites(writes, otherwise);
  return { kind: "transaction", conditions, writes, otherwise };
}

/** A key twice in one list would have two values at one revision. Values have together what one alone may have. */
function checkWrites(...lists: readonly (readonly Write[])[]): void {
  let valueBytes = 0;
  for (const list of lists) {
    if (new Set(list.map(({ key }) => key)).size < list.length) throw new MalformedCommand("body.writes", "of different keys");
    for (const write of list) if (write.kind === "put") valueBytes += write.value.byteLength;
  }
  if (valueBytes > valueBytesMax) throw new MalformedCommand("body.writes", `at most ${valueBytesMax} bytes of values`);
}

function putCondition(writer: ByteWriter, condition: Condition): void {
  putKind(writer, condition.kind, "body.conditions.kind", conditionKinds);
  if (condition.kind === "fence") putGuard(writer, condition, "body.conditions");
  else putName(writer, condition.key, "body.conditions.key", nameBytesMax);
  if (condition.kind === "key") putPrecondition(writer, condition.precondition);
  if (condition.kind === "version") putBounded(writer, condition.version, "body.conditions.version", anyCount);
  if (condition.kind === "value") putValue(writer, condition.value, "body.conditions.value", valueBytesMax);
}

function takeCondition(reader: ByteReader): Condition {
  const kind = takeKind(reader, "body.conditions.kind", conditionKinds);
  if (kind === "fence") return { kind, ...takeGuard(reader, "body.conditions") };
  const key = takeName(reader, "body.conditions.key", nameBytesMax);
  if (kind === "key") return { kind, key, precondition: takePrecondition(reader) };
  if (kind === "version") return { kind, key, version: takeBounded(reader, "body.conditions.version", anyCount) };
  return { kind, key, value: takeValue(reader, "body.conditions.value", valueBytesMax) };
}

/** Writes the hold that a write depends on. */
export function putGuard(writer: ByteWriter, { name, fence }: Guard, field: string): void {
  putName(writer, name, `${field}.name`, nameBytesMax);
  putBounded(writer, fence, `${field}.fence`, anyCount);
}

/** The inverse of `putGuard`. */
export function takeGuard(reader: ByteReader, field: string): Guard {
  return {
    name: takeName(reader, `${field}.name`, nameBytesMax),
    fence: toFence(takeBounded(reader, `${field}.fence`, anyCount)),
  };
}

function putWrite(writer: ByteWriter, write: Write): void {
  putKind(writer, write.kind, "body.writes.kind", writeKinds);
  putName(writer, write.key, "body.writes.key", nameBytesMax);
  if (write.kind === "delete") return;
  putBoundedText(writer, write.contentType, "body.writes.contentType", contentType);
  putLeaseIdOrNull(writer, write.leaseId, "body.writes.leaseId");
  putTextOrNull(writer, write.comment, "body.writes.comment", comment);
  putValue(writer, write.value, "body.writes.value", valueBytesMax);
}

function takeWrites(reader: ByteReader): readonly Write[] {
  const length = takeBounded(reader, "body.writes.length", writeCount);
  return Array.from({ length }, () => takeWrite(reader));
}

function takeWrite(reader: ByteReader): Write {
  const kind = takeKind(reader, "body.writes.kind", writeKinds);
  const key = takeName(reader, "body.writes.key", nameBytesMax);
  if (kind === "delete") return { kind, key };
  const type = takeBoundedText(reader, "body.writes.contentType", contentType);
  const leaseId = takeLeaseIdOrNull(reader);
  const why = takeTextOrNull(reader, "body.writes.comment", comment);
  return { kind, key, value: takeValue(reader, "body.writes.value", valueBytesMax), contentType: type, leaseId, comment: why };
}
