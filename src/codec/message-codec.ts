/**
 * The binary encoding of Raft messages. Compared with MessagePack it encodes a batch of 64 entries
 * in half the time, validates while it decodes, and has no extension types for a hostile frame to
 * use. The first byte is the kind. A new kind or field needs a new `protocolVersion`. Decoded
 * commands are views of the payload, so the payload must not be reused.
 */
import type { Buffer } from "node:buffer";
import { unreachable } from "../base/assert.ts";
import {
  type ByteReader,
  type ByteWriter,
  createReader,
  createWriter,
  integerBytesMax,
  MalformedBytes,
  putByte,
  putFlag,
  putInteger,
  putText,
  takeByte,
  takeEnd,
  takeFlag,
  takeInteger,
  takeText,
  textSizeMax,
  writtenBytes,
} from "../bytes/cursor.ts";
import { buffers } from "../flow/buffer-pool.ts";
import type { Message, NodeId, RejectionReason, Term } from "../raft/types.ts";
import {
  entriesSizeMax,
  proposalsSizeMax,
  putEntries,
  putNodeId,
  putProposals,
  takeEntries,
  takeIndex,
  takeItemCount,
  takeNodeId,
  takeProposals,
  takeTerm,
} from "./entry-codec.ts";

type Kind = Message["kind"];
type Header = { readonly from: NodeId; readonly to: NodeId; readonly term: Term };

// The index in these two lists is the wire code, so only append to them.
export const messageKinds = [
  "preVoteRequest",
  "preVoteResponse",
  "voteRequest",
  "voteResponse",
  "appendEntries",
  "appendEntriesAccepted",
  "appendEntriesRejected",
  "heartbeat",
  "heartbeatResponse",
  "readIndexRequest",
  "readIndexResponse",
  "proposeRequest",
  "proposeRefused",
  "timeoutNow",
  "flushRequest",
  "flushResponse",
] as const satisfies readonly Kind[];
const reasons = [
  "noLeader",
  "leadershipTransfer",
  "uncommittedLimit",
  "applyLag",
] as const satisfies readonly RejectionReason[];

// Records, so that the compiler reports a kind or reason that is missing in the lists above.
const kindCodes = Object.fromEntries(messageKinds.map((kind, code) => [kind, code])) as Record<
  (typeof messageKinds)[number],
  number
> satisfies Record<Kind, number>;
const reasonCodes = Object.fromEntries(reasons.map((reason, code) => [reason, code])) as Record<
  (typeof reasons)[number],
  number
> satisfies Record<RejectionReason, number>;

/**
 * A sender and a receiver, with their encoding. All messages on one stream have the same route, so
 * it is encoded and validated once.
 */
export type Route = { readonly from: NodeId; readonly to: NodeId; readonly bytes: Buffer };

export function routeOf({ from, to }: Pick<Message, "from" | "to">): Route {
  const writer = createWriter(textSizeMax(from) + textSizeMax(to));
  putNodeId(writer, from);
  putNodeId(writer, to);
  return { from, to, bytes: writtenBytes(writer) };
}

/**
 * Encodes a message after `headerBytes` that the caller fills in. `usual` is the route that it
 * probably has. The result may be given back to `buffers`. Throws InvariantViolation for a message
 * that no node may send.
 */
export function encodeAfter(headerBytes: number, message: Message, usual?: Route): Buffer {
  const route = usual?.from === message.from && usual.to === message.to ? usual : routeOf(message);
  const bodyAt = headerBytes + 1 + route.bytes.byteLength;
  const writer = createWriter(bodyAt + bodyBytesMax(message), buffers.take);
  writer.bytes[headerBytes] = kindCodes[message.kind];
  writer.bytes.set(route.bytes, headerBytes + 1);
  writer.offset = bodyAt;
  putInteger(writer, message.term);
  putBody(writer, message);
  return writtenBytes(writer);
}

/** An upper limit on the encoded size after the route. */
function bodyBytesMax(message: Message): number {
  const fixed = 1 + 5 * integerBytesMax;
  switch (message.kind) {
    case "appendEntries":
      return fixed + entriesSizeMax(message.entries);
    case "proposeRequest":
      return fixed + proposalsSizeMax(message.proposals);
    case "flushRequest":
    case "flushResponse":
      return fixed + textSizeMax(message.incarnationId);
    case "proposeRefused":
      return (
        fixed + textSizeMax(message.incarnationId) + integerBytesMax * message.sequences.length
      );
    case "preVoteRequest":
    case "preVoteResponse":
    case "voteRequest":
    case "voteResponse":
    case "appendEntriesAccepted":
    case "appendEntriesRejected":
    case "heartbeat":
    case "heartbeatResponse":
    case "readIndexRequest":
    case "readIndexResponse":
    case "timeoutNow":
      return fixed;
    default:
      return unreachable(message);
  }
}

function putBody(writer: ByteWriter, message: Message): void {
  switch (message.kind) {
    case "preVoteRequest":
      putInteger(writer, message.lastLogIndex);
      putInteger(writer, message.lastLogTerm);
      break;
    case "voteRequest":
      putInteger(writer, message.lastLogIndex);
      putInteger(writer, message.lastLogTerm);
      putFlag(writer, message.leadershipTransfer);
      break;
    case "preVoteResponse":
    case "voteResponse":
      putFlag(writer, message.voteGranted);
      break;
    case "appendEntries":
      putInteger(writer, message.prevLogIndex);
      putInteger(writer, message.prevLogTerm);
      putInteger(writer, message.leaderCommit);
      putEntries(writer, message.entries, message);
      break;
    case "appendEntriesAccepted":
      putInteger(writer, message.matchIndex);
      break;
    case "appendEntriesRejected":
      putInteger(writer, message.prevLogIndex);
      putInteger(writer, message.hintIndex);
      putInteger(writer, message.hintTerm);
      putFlag(writer, message.quarantined);
      break;
    case "heartbeat":
      putInteger(writer, message.leaderCommit);
      putInteger(writer, message.round);
      break;
    case "heartbeatResponse":
      putInteger(writer, message.round);
      putInteger(writer, message.promiseMs);
      break;
    case "readIndexRequest":
      putInteger(writer, message.readId);
      break;
    case "readIndexResponse":
      putInteger(writer, message.readId);
      putFlag(writer, message.index !== null);
      putInteger(writer, message.index ?? 0);
      break;
    case "proposeRequest":
      putInteger(writer, message.epoch);
      putProposals(writer, message.proposals);
      break;
    case "proposeRefused":
      putText(writer, message.incarnationId);
      putByte(writer, reasonCodes[message.reason]);
      putInteger(writer, message.sequences.length);
      for (const sequence of message.sequences) putInteger(writer, sequence);
      break;
    case "flushRequest":
      putText(writer, message.incarnationId);
      putInteger(writer, message.epoch);
      break;
    case "flushResponse":
      putText(writer, message.incarnationId);
      putInteger(writer, message.epoch);
      putInteger(writer, message.index);
      break;
    case "timeoutNow":
      break;
    default:
      unreachable(message);
  }
}

/**
 * `usual` is the route that the message probably has. Throws MalformedBytes, and nothing else, if
 * the payload is invalid.
 */
export function decodeMessage(payload: Buffer, usual?: Route): Message {
  const reader = createReader(payload);
  const kind = messageKinds[takeByte(reader)];
  if (kind === undefined) throw new MalformedBytes(`message kind ${payload[0]}`);
  const { from, to } = takeRoute(reader, usual);
  const message = takeBody(reader, { kind, header: { from, to, term: takeTerm(reader) } });
  takeEnd(reader);
  return message;
}

function takeRoute(reader: ByteReader, usual: Route | undefined): Pick<Route, "from" | "to"> {
  const { bytes, offset } = reader;
  const end = offset + (usual?.bytes.byteLength ?? 0);
  if (end <= bytes.byteLength && usual?.bytes.compare(bytes, offset, end) === 0) {
    reader.offset = end;
    return usual;
  }
  return { from: takeNodeId(reader), to: takeNodeId(reader) };
}

/**
 * No object literal here begins with a spread, because V8 then adds each further field on a slow
 * path that dominates decoding.
 */
function takeBody(
  reader: ByteReader,
  { kind, header }: { readonly kind: Kind; readonly header: Header },
): Message {
  switch (kind) {
    case "preVoteRequest":
      return {
        kind,
        ...header,
        lastLogIndex: takeIndex(reader),
        lastLogTerm: takePastTerm(reader, header.term),
      };
    case "voteRequest": {
      const last = {
        lastLogIndex: takeIndex(reader),
        lastLogTerm: takePastTerm(reader, header.term),
      };
      return { kind, ...header, ...last, leadershipTransfer: takeFlag(reader) };
    }
    case "preVoteResponse":
    case "voteResponse":
      return { kind, ...header, voteGranted: takeFlag(reader) };
    case "appendEntries": {
      const { from, to, term } = header;
      const position = { prevLogIndex: takeIndex(reader), prevLogTerm: takeTerm(reader), term };
      const { prevLogIndex, prevLogTerm } = position;
      const leaderCommit = takeIndex(reader);
      return {
        kind,
        from,
        to,
        term,
        prevLogIndex,
        prevLogTerm,
        leaderCommit,
        entries: takeEntries(reader, position),
      };
    }
    case "appendEntriesAccepted":
      return {
        kind,
        from: header.from,
        to: header.to,
        term: header.term,
        matchIndex: takeIndex(reader),
      };
    case "appendEntriesRejected": {
      const where = {
        prevLogIndex: takeIndex(reader),
        hintIndex: takeIndex(reader),
        hintTerm: takeTerm(reader),
      };
      return { kind, ...header, ...where, quarantined: takeFlag(reader) };
    }
    case "heartbeat":
      return { kind, ...header, leaderCommit: takeIndex(reader), round: takeInteger(reader) };
    case "heartbeatResponse":
      return { kind, ...header, round: takeInteger(reader), promiseMs: takeInteger(reader) };
    case "readIndexRequest":
      return { kind, ...header, readId: takeInteger(reader) };
    case "readIndexResponse": {
      const readId = takeInteger(reader);
      const hasIndex = takeFlag(reader);
      const index = takeIndex(reader);
      return { kind, ...header, readId, index: hasIndex ? index : null };
    }
    case "proposeRequest":
      return { kind, ...header, epoch: takeInteger(reader), proposals: takeProposals(reader) };
    case "flushRequest":
      return { kind, ...header, incarnationId: takeText(reader), epoch: takeInteger(reader) };
    case "flushResponse":
      return {
        kind,
        ...header,
        incarnationId: takeText(reader),
        epoch: takeInteger(reader),
        index: takeIndex(reader),
      };
    case "proposeRefused":
      return {
        kind,
        ...header,
        incarnationId: takeText(reader),
        reason: takeReason(reader),
        sequences: takeSequences(reader),
      };
    case "timeoutNow":
      return { kind, ...header };
    default:
      return unreachable(kind);
  }
}

/** Reads an entry's term, which cannot be later than the sender's own. */
function takePastTerm(reader: ByteReader, own: Term): Term {
  const term = takeTerm(reader);
  if (term > own) throw new MalformedBytes(`an entry of term ${term}, sent in ${own}`);
  return term;
}

function takeReason(reader: ByteReader): RejectionReason {
  const code = takeByte(reader);
  const reason = reasons[code];
  if (reason === undefined) throw new MalformedBytes(`rejection reason ${code}`);
  return reason;
}

function takeSequences(reader: ByteReader): readonly number[] {
  const count = takeItemCount(reader, 1);
  const sequences: number[] = [];
  for (let taken = 0; taken < count; taken += 1) sequences.push(takeInteger(reader));
  return sequences;
}
