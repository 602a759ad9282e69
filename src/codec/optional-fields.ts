/**
 * This file writes and reads the fields that some kinds of commands got later. They follow the others, and only where one of them is
 * given, so every other command has the bytes that it always had.
 */

import type { ByteReader, ByteWriter } from "../base/byte-cursor.ts";
import { putFlag, takeFlag } from "../base/byte-cursor.ts";
import type { CommandBody } from "../machine/command.ts";
import {
  MalformedCommand,
  putBounded,
  putBoundedText,
  putTextOrNull,
  takeBounded,
  takeBoundedText,
  takeTextOrNull,
} from "../machine/commands/fields.ts";
import { commentBytesMax, lockDelayMsMax, requestIdBytesMax } from "../machine/limits.ts";
import { putGuard, takeGuard } from "./config-fields.ts";

const reason = { min: 1, max: commentBytesMax };
const reentryKey = { min: 1, max: requestIdBytesMax };
const lockDelay = { min: 1, max: lockDelayMsMax };

/** Writes the optional fields of a body that has some. */
export function putOptionalFields(writer: ByteWriter, body: CommandBody): void {
  if (body.kind !== "configDeleteRange" && "guard" in body) putGuard(writer, body.guard, "body.guard");
  if (body.kind === "lockBreak") putBoundedText(writer, body.reason ?? "", "body.reason", reason);
  if (body.kind !== "lockAcquire") return;
  putTextOrNull(writer, body.reentryKey ?? null, "body.reentryKey", reentryKey);
  putFlag(writer, body.lockDelayMs !== undefined);
  if (body.lockDelayMs !== undefined) putBounded(writer, body.lockDelayMs, "body.lockDelayMs", lockDelay);
}

/** The body with its optional fields, of which there must be one. */
export function takeOptionalFields(reader: ByteReader, body: CommandBody): CommandBody {
  if (body.kind === "configPut" || body.kind === "configDelete") return { ...body, guard: takeGuard(reader, "body.guard") };
  if (body.kind === "lockBreak") return { ...body, reason: takeBoundedText(reader, "body.reason", reason) };
  if (body.kind === "lockAcquire") {
    const key = takeTextOrNull(reader, "body.reentryKey", reentryKey);
    const delay = takeFlag(reader) ? { lockDelayMs: takeBounded(reader, "body.lockDelayMs", lockDelay) } : undefined;
    if (key !== null) return { ...body, reentryKey: key, ...delay };
    if (delay !== undefined) return { ...body, ...delay };
  }
  throw new MalformedCommand("body.kind", "that of a command with optional fields");
}
