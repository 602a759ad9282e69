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
type Ends = Pick<Message, "from" | "to">;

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

export function routeOf({ from, to }: Ends): Route {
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
  const message = takeBody(reader, kind, takeRoute(reader, usual));
  takeEnd(reader);
  return message;
}

function takeRoute(reader: ByteReader, usual: Route | undefined): Ends {
  const { bytes, offset } = reader;
  const end = offset + (usual?.bytes.byteLength ?? 0);
  if (end <= bytes.byteLength && usual?.bytes.compare(bytes, offset, end) === 0) {
    reader.offset = end;
    return usual;
  }
  return { from: takeNodeId(reader), to: takeNodeId(reader) };
}

/** No object literal here has a spread, because V8 adds the fields after one on a slow path. */
function takeBody(reader: ByteReader, kind: Kind, { from, to }: Ends): Message {
  const term = takeTerm(reader);
  switch (kind) {
    case "preVoteRequest":
    case "voteRequest": {
      const lastLogIndex = takeIndex(reader);
      const lastLogTerm = takePastTerm(reader, term);
      return kind === "preVoteRequest"
        ? { kind, from, to, term, lastLogIndex, lastLogTerm }
        : { kind, from, to, term, lastLogIndex, lastLogTerm, leadershipTransfer: takeFlag(reader) };
    }
    case "preVoteResponse":
    case "voteResponse":
      return { kind, from, to, term, voteGranted: takeFlag(reader) };
    case "appendEntries": {
      const prevLogIndex = takeIndex(reader);
      const prevLogTerm = takeTerm(reader);
      const leaderCommit = takeIndex(reader);
      const entries = takeEntries(reader, { prevLogIndex, prevLogTerm, term });
      return { kind, from, to, term, prevLogIndex, prevLogTerm, leaderCommit, entries };
    }
    case "appendEntriesAccepted":
      return { kind, from, to, term, matchIndex: takeIndex(reader) };
    case "appendEntriesRejected": {
      const prevLogIndex = takeIndex(reader);
      const hintIndex = takeIndex(reader);
      const hintTerm = takeTerm(reader);
      const quarantined = takeFlag(reader);
      return { kind, from, to, term, prevLogIndex, hintIndex, hintTerm, quarantined };
    }
    case "heartbeat":
      return { kind, from, to, term, leaderCommit: takeIndex(reader), round: takeInteger(reader) };
    case "heartbeatResponse":
      return { kind, from, to, term, round: takeInteger(reader), promiseMs: takeInteger(reader) };
    case "readIndexRequest":
      return { kind, from, to, term, readId: takeInteger(reader) };
    case "readIndexResponse": {
      const readId = takeInteger(reader);
      const hasIndex = takeFlag(reader);
      const index = takeIndex(reader);
      return { kind, from, to, term, readId, index: hasIndex ? index : null };
    }
    case "proposeRequest":
      return { kind, from, to, term, epoch: takeInteger(reader), proposals: takeProposals(reader) };
    case "flushRequest":
      return { kind, from, to, term, incarnationId: takeText(reader), epoch: takeInteger(reader) };
    case "flushResponse": {
      const incarnationId = takeText(reader);
      const epoch = takeInteger(reader);
      return { kind, from, to, term, incarnationId, epoch, index: takeIndex(reader) };
    }
    case "proposeRefused": {
      const incarnationId = takeText(reader);
      const reason = takeReason(reader);
      return { kind, from, to, term, incarnationId, reason, sequences: takeSequences(reader) };
    }
    case "timeoutNow":
      return { kind, from, to, term };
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
