// The envelope of a command: the bytes that are forwarded, replicated, logged and applied. Each
// command has exactly one encoding, so equal commands have equal bytes. The fields of each body are
// described in machine/commands.
//
//   layout | tag | [principal] | fields | [optional fields] | [tagged fields]
//          | request or 0 | [credential] | [checked] | [follows] | [origin]
//
// The layout is `commandLayout` plus one bit each for a caller, a schema validation, optional
// fields, tagged fields and `follows`. The request holds a fingerprint of all the bytes before it.
// That includes the principal, so a remembered outcome belongs to the principal that sent the
// request first. It excludes `checked` and `follows`, which may differ in a retry. A definition can
// exclude a field of the body too, with `fingerprinted`. For the exception while authentication is
// turned on or off, see `firstSentBy`.
//
// A batch is `batchLayout`, the number of its commands, and each of them after its length.
import { Buffer } from "node:buffer";
import { hash } from "node:crypto";
import {
  type ByteReader,
  createReader,
  createWriter,
  MalformedBytes,
  putByte,
  putBytes,
  takeByte,
  takeCount,
  takeEnd,
  writtenBytes,
} from "../bytes/cursor.ts";
import type { Origin } from "../machine/audit.ts";
import type { Credential } from "../machine/caller.ts";
import type {
  Checked,
  Command,
  CommandBody,
  CommandKind,
  NewCommand,
  StorePosition,
} from "../machine/command.ts";
import * as field from "../machine/commands/fields.ts";
import {
  type Codec,
  commandBytesMax,
  MalformedCommand,
  within,
} from "../machine/commands/fields.ts";
import { definitionOf, isAudited, kindsByTag } from "../machine/commands/table.ts";
import {
  addressBytesMax,
  batchCommandsMax,
  displayNameBytesMax,
  followsMax,
  groupsPerPersonMax,
  requestIdBytesMax,
} from "../machine/limits.ts";

/**
 * A new layout requires a new cluster version, which stops an older release before it meets such a
 * command.
 */
const commandLayout = 2;
const callerBit = 1;
const checkedBit = 2;
const optionalBit = 4;
const batchLayout = commandLayout + 8;
const taggedBit = 16;
const followsBit = 32;
const knownBits = callerBit | checkedBit | optionalBit | taggedBit | followsBit;

const requestId = field.identifier(requestIdBytesMax);
const kindField = field.oneOf(kindsByTag, "body.kind");
const principalField = named("caller.name", field.identityName);
const credentialField = named(
  "caller.credential",
  field.union<Credential>({
    token: { id: field.identityName },
    certificate: {},
    jwt: { expiresAtMs: field.omitted },
    signOn: {
      expiresAtMs: field.omitted,
      groups: field.list(field.identityName, 0, groupsPerPersonMax),
      displayName: field.textOrNull(1, displayNameBytesMax),
    },
  }),
);
const requestField = named(
  "request",
  field.nullable(
    field.record<NonNullable<Command["request"]>>({
      id: requestId,
      fingerprint: field.text(1, requestIdBytesMax),
      since: field.nullable(
        field.record<StorePosition>({ storeId: requestId, index: field.integer() }),
      ),
    }),
  ),
);
const checkedField = named(
  "checked",
  field.record<Checked>({
    revision: field.revision,
    finding: field.oneOf(["kept", "broken", "forced"]),
  }),
);
const followsField = named("follows", field.list(requestId, 1, followsMax));
const batchLengthField = field.integer(2, batchCommandsMax, "batch.length");
const originField = named(
  "origin",
  field.record<Origin>({ address: field.identifier(addressBytesMax), requestId }),
);

/**
 * A command is encoded here and then copied, because its length is not known in advance. Values end
 * within `commandBytesMax`, and the other fields of the largest transaction take less than 256 KiB.
 */
const writer = createWriter(commandBytesMax + 512 * 1024);

export type CommandToEncode = NewCommand & {
  /** The principal that the fingerprint covers in place of `caller`, or null for none. */
  readonly firstSentBy?: string | null | undefined;
};

/**
 * Encodes a command into bytes that the caller owns. Throws MalformedCommand with the invalid
 * field.
 */
export function encodeCommand(command: CommandToEncode): Uint8Array {
  const { caller, request, origin, checked, follows, body } = command;
  const standIn = request && standInFor(command);
  // This comes first, because it uses the same writer.
  const standInRequest = standIn && decodeCommand(encodeCommand(standIn)).request;
  writer.offset = 1;
  kindField.write(writer, body.kind);
  const { fields, optionalFields, taggedFields } = definitionOf(body);
  const hasOptional = optionalFields?.arePresent(body) === true;
  const hasTagged = taggedFields?.arePresent(body) === true;
  const layout =
    commandLayout +
    (caller === null ? 0 : callerBit) +
    (hasOptional ? optionalBit : 0) +
    (hasTagged ? taggedBit : 0);
  writer.bytes[0] = layout;
  if (caller !== null) principalField.write(writer, caller.name);
  try {
    fields.write(writer, body);
    if (hasOptional) optionalFields.write(writer, body);
    if (hasTagged) taggedFields.write(writer, body);
  } catch (error) {
    throw within("body", error);
  }
  requestField.write(
    writer,
    request && {
      id: request.id,
      fingerprint: standInRequest?.fingerprint ?? fingerprintOf(writtenBytes(writer)),
      since: request.since,
    },
  );
  if (caller !== null) credentialField.write(writer, caller.credential);
  writer.bytes[0] = layout + (checked ? checkedBit : 0) + (follows ? followsBit : 0);
  if (checked !== undefined) checkedField.write(writer, checked);
  if (follows !== undefined) followsField.write(writer, follows);
  if (origin !== undefined && isAudited(body)) originField.write(writer, origin);
  if (writer.offset > commandBytesMax) throw tooLong();
  return Buffer.from(writtenBytes(writer));
}

/** The command whose fingerprint this one takes, if it has none of its own. */
function standInFor({
  caller,
  request,
  body,
  firstSentBy,
}: CommandToEncode): NewCommand | undefined {
  if (firstSentBy === null) return { caller: null, request, body };
  if (firstSentBy !== undefined) {
    // The fingerprint does not cover the credential.
    const credential = { kind: "certificate" } as const;
    return { caller: { kind: "principal", name: firstSentBy, credential }, request, body };
  }
  const fingerprinted = definitionOf(body).fingerprinted?.(body);
  return fingerprinted && { caller, request, body: fingerprinted };
}

/**
 * A larger command gains little from a batch. The limit also keeps the largest batch below
 * `commandBytesMax`.
 */
export const batchedBytesMax = 16 * 1024;

/**
 * Joins the bytes of batchable commands, each of at most `batchedBytesMax`, into those of one log
 * entry.
 */
export function encodeBatch(commands: readonly Uint8Array[]): Uint8Array {
  writer.offset = 0;
  putByte(writer, batchLayout);
  batchLengthField.write(writer, commands.length);
  for (const command of commands) putBytes(writer, command);
  return Buffer.from(writtenBytes(writer));
}

/**
 * Decodes the commands of a log entry or a proposal: a single one, or those of a batch. Throws
 * MalformedCommand.
 */
export function decodeCommands(bytes: Uint8Array): readonly Command[] {
  return bytes[0] === batchLayout ? decode(bytes, readBatch) : [decodeCommand(bytes)];
}

/** Throws MalformedCommand. A value that fills most of the underlying buffer is a view of it. */
export function decodeCommand(bytes: Uint8Array): Command {
  return decode(bytes, readCommand);
}

function decode<Value>(bytes: Uint8Array, read: (reader: ByteReader) => Value): Value {
  if (bytes.byteLength > commandBytesMax) throw tooLong();
  try {
    const reader = createReader(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    const value = read(reader);
    takeEnd(reader);
    return value;
  } catch (error) {
    throw error instanceof MalformedBytes
      ? new MalformedCommand("command", "written as commands are")
      : error;
  }
}

function readBatch(reader: ByteReader): readonly Command[] {
  takeByte(reader);
  const commands: Command[] = [];
  for (let left = batchLengthField.read(reader); left > 0; left--) {
    const end = takeCount(reader, 1) + reader.offset;
    const command = readCommand(reader, end);
    if (reader.offset !== end) throw new MalformedBytes("a command differs from its length");
    if (!definitionOf(command.body).batchable)
      throw new MalformedCommand("body.kind", "allowed in a batch");
    commands.push(command);
  }
  return commands;
}

function readCommand(reader: ByteReader, end = reader.bytes.length): Command {
  const bits = takeByte(reader) - commandLayout;
  if (bits & ~knownBits)
    throw new MalformedCommand("the layout of a command", "one that this software reads");
  const body = { kind: kindField.read(reader) } as CommandBody;
  const { fields, optionalFields, taggedFields } = definitionOf(body);
  const principal = bits & callerBit ? principalField.read(reader) : null;
  try {
    fields.readInto(reader, body);
    if (bits & optionalBit) optionalFields?.readInto(reader, body);
    if (bits & taggedBit) taggedFields?.readInto(reader, body);
  } catch (error) {
    throw within("body", error);
  }
  if (bits & optionalBit && optionalFields?.arePresent(body) !== true)
    throw new MalformedCommand("body.kind", "that of a command with optional fields");
  if (bits & taggedBit && taggedFields?.arePresent(body) !== true)
    throw new MalformedCommand("body.kind", "that of a command with tagged fields");
  const request = requestField.read(reader);
  const caller =
    principal === null
      ? null
      : { kind: "principal" as const, name: principal, credential: credentialField.read(reader) };
  const command: { -readonly [Name in keyof Command]: Command[Name] } = { request, caller, body };
  if (bits & checkedBit) command.checked = checkedField.read(reader);
  if (bits & followsBit) command.follows = followsField.read(reader);
  if (reader.offset < end && isAudited(body)) command.origin = originField.read(reader);
  return command;
}

/**
 * Whether `bytes` hold a single command of this kind, if they are valid. It does not decode them.
 */
export function mayBeOfKind(bytes: Uint8Array, kind: CommandKind): boolean {
  return bytes[0] !== batchLayout && bytes[1] === definitionOf({ kind }).tag;
}

/** A request id that comes again with another fingerprint is rejected. */
function fingerprintOf(bytes: Uint8Array): string {
  return hash("sha256", bytes, "base64url").slice(0, 22);
}

function tooLong(): MalformedCommand {
  return new MalformedCommand("command", `at most ${commandBytesMax} bytes`);
}

/** Gives the errors of a codec their path. */
function named<Value>(path: string, { write, read }: Codec<Value>): Codec<Value> {
  return {
    write(writer, value) {
      try {
        write(writer, value);
      } catch (error) {
        throw within(path, error);
      }
    },
    read(reader) {
      try {
        return read(reader);
      } catch (error) {
        throw within(path, error);
      }
    },
  };
}
