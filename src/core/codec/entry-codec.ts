// Encodes log entries, proposals and memberships. Both sides check that a list of entries is a
// valid part of a log, because the follower's core asserts it: a faulty peer must lose its
// connection, and must not stop this node. Entries store no index, because they follow a known
// position.
import { InvariantViolation, unreachable } from "../base/assert.ts";
import {
  type ByteReader,
  type ByteWriter,
  integerBytesMax,
  MalformedBytes,
  putByte,
  putBytes,
  putInteger,
  putNumber,
  putText,
  takeByte,
  takeBytes,
  takeCount,
  takeInteger,
  takeIntegerUpTo,
  takeNumber,
  takeText,
  textSizeMax,
} from "../bytes/cursor.ts";
import {
  clusterTimeMsMax,
  receivedIndexMax,
  termMax,
  validateMembership,
  wallTimeMsMax,
} from "../raft/limits.ts";
import {
  type Entry,
  isNodeId,
  type LogIndex,
  type MemberAddress,
  type Membership,
  type NodeId,
  type Payload,
  type Proposal,
  type ProposalId,
  type Term,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../raft/types.ts";

// These numbers are on the wire and on disk. Never change or reuse one.
export const payloadCodes = {
  noop: 0,
  clock: 1,
  command: 2,
  membership: 3,
  clusterVersion: 4,
} as const satisfies Record<Payload["kind"], number>;
/** Precedes the payload of a migrated entry, and is followed by its rows. */
const migratedCode = 5;

/** The most items in a list. A message of one MiB holds fewer, even of the smallest entries. */
export const itemsMax = 65_536;
/** A cluster version is a small number that developers choose. */
const clusterVersionMax = 2 ** 31;

/** Term, cluster time, wall time and kind. */
const entryBytesMin = 1 + 1 + 8 + 1;
const entryHeadBytesMax = 2 * integerBytesMax + 8 + 1;
/** The length of the incarnation id, the sequence number, and the length of the command. */
const proposalBytesMin = 3;

/** The position before a list of entries, and the sender's term. */
export type EntriesPosition = {
  readonly prevLogIndex: LogIndex;
  readonly prevLogTerm: Term;
  readonly term: Term;
};

/** An upper limit on the encoded size. */
export function entriesSizeMax(entries: readonly Entry[]): number {
  let bytes = integerBytesMax;
  for (const { payload } of entries) {
    bytes += entryHeadBytesMax;
    if ("migrated" in payload) bytes += 1 + integerBytesMax + payload.migrated.byteLength;
    if (payload.kind === "command") bytes += proposalSizeMax(payload);
    else if (payload.kind === "membership") bytes += membershipSizeMax(payload.membership);
    else bytes += integerBytesMax;
  }
  return bytes;
}

/** Throws InvariantViolation unless the entries are a valid part of a log at `position`. */
export function putEntries(
  writer: ByteWriter,
  entries: readonly Entry[],
  position: EntriesPosition,
): void {
  const error = validateEntries(entries, position);
  if (error !== null) throw new InvariantViolation(`entries to send: ${error}`);
  putInteger(writer, entries.length);
  for (const entry of entries) putEntry(writer, entry);
}

/** Throws MalformedBytes unless the entries are a valid part of a log at `position`. */
export function takeEntries(reader: ByteReader, position: EntriesPosition): readonly Entry[] {
  const count = takeItemCount(reader, entryBytesMin);
  if (position.prevLogIndex + count > receivedIndexMax)
    throw new MalformedBytes(`${count} entries after ${position.prevLogIndex}`);
  const entries: Entry[] = [];
  for (let taken = 1; taken <= count; taken += 1)
    entries.push(takeEntry(reader, toLogIndex(position.prevLogIndex + taken)));
  const error = validateEntries(entries, position);
  if (error !== null) throw new MalformedBytes(`entries: ${error}`);
  return entries;
}

function validateEntries(entries: readonly Entry[], position: EntriesPosition): string | null {
  let index: number = position.prevLogIndex;
  let term = position.prevLogTerm;
  let clusterTimeMs = 0;
  if (term > position.term) return `after term ${term}, sent in ${position.term}`;
  for (const entry of entries) {
    if (entry.index !== index + 1) return `index ${entry.index} after ${index}`;
    if (entry.term < term || entry.term > position.term)
      return `term ${entry.term} after ${term}, sent in ${position.term}`;
    if (entry.clusterTimeMs > clusterTimeMsMax) return `cluster time ${entry.clusterTimeMs}`;
    if (Math.abs(entry.wallTimeMs) > wallTimeMsMax) return `wall time ${entry.wallTimeMs}`;
    if (entry.clusterTimeMs < clusterTimeMs)
      return `cluster time ${entry.clusterTimeMs} after ${clusterTimeMs}`;
    index = entry.index;
    term = entry.term;
    clusterTimeMs = entry.clusterTimeMs;
  }
  return null;
}

function putEntry(writer: ByteWriter, entry: Entry): void {
  putInteger(writer, entry.term);
  putInteger(writer, entry.clusterTimeMs);
  putNumber(writer, entry.wallTimeMs);
  const { payload } = entry;
  if ("migrated" in payload) {
    putByte(writer, migratedCode);
    putBytes(writer, payload.migrated);
  }
  putByte(writer, payloadCodes[payload.kind]);
  switch (payload.kind) {
    case "command":
      putProposal(writer, payload);
      break;
    case "membership":
      putMembership(writer, payload.membership);
      break;
    case "clusterVersion":
      putInteger(writer, payload.version);
      break;
    case "noop":
    case "clock":
      break;
    default:
      unreachable(payload);
  }
}

function takeEntry(reader: ByteReader, index: LogIndex): Entry {
  const term = takeTerm(reader);
  const clusterTimeMs = toClusterTimeMs(takeInteger(reader));
  const wallTimeMs = takeNumber(reader);
  return { index, term, clusterTimeMs, wallTimeMs, payload: takePayload(reader) };
}

function takePayload(reader: ByteReader): Payload {
  const code = takeByte(reader);
  switch (code) {
    case payloadCodes.noop:
      return { kind: "noop" };
    case payloadCodes.clock:
      return { kind: "clock" };
    case payloadCodes.command:
      return { kind: "command", id: takeProposalId(reader), command: takeBytes(reader) };
    case payloadCodes.membership:
      return { kind: "membership", membership: takeMembership(reader) };
    case payloadCodes.clusterVersion:
      return { kind: "clusterVersion", version: takeIntegerUpTo(reader, clusterVersionMax) };
    case migratedCode:
      return takeMigrated(reader);
    default:
      throw new MalformedBytes(`payload kind ${code}`);
  }
}

function takeMigrated(reader: ByteReader): Payload {
  const migrated = takeBytes(reader);
  const code = takeByte(reader);
  if (code === payloadCodes.noop) return { kind: "noop", migrated };
  if (code === payloadCodes.membership)
    return { kind: "membership", membership: takeMembership(reader), migrated };
  throw new MalformedBytes(`migrated payload kind ${code}`);
}

/** An upper limit on the encoded size. */
export function proposalsSizeMax(proposals: readonly Proposal[]): number {
  let bytes = integerBytesMax;
  for (const proposal of proposals) bytes += proposalSizeMax(proposal);
  return bytes;
}

function proposalSizeMax({ id, command }: Proposal): number {
  return textSizeMax(id.incarnationId) + 2 * integerBytesMax + command.byteLength;
}

/** The proposals must all be from one incarnation. */
export function putProposals(writer: ByteWriter, proposals: readonly Proposal[]): void {
  putInteger(writer, proposals.length);
  for (const proposal of proposals) putProposal(writer, proposal);
}

/** Throws MalformedBytes unless the proposals are all from one incarnation. */
export function takeProposals(reader: ByteReader): readonly Proposal[] {
  const count = takeItemCount(reader, proposalBytesMin);
  const proposals: Proposal[] = [];
  for (let taken = 0; taken < count; taken += 1) proposals.push(takeProposal(reader));
  // A rejection is reported to a single incarnation of the sender.
  if (proposals.some(({ id }) => id.incarnationId !== proposals[0]?.id.incarnationId))
    throw new MalformedBytes("proposals of several runs");
  return proposals;
}

/** The length of a list of entries, proposals or their numbers. */
export function takeItemCount(reader: ByteReader, itemBytesMin: number): number {
  const count = takeCount(reader, itemBytesMin);
  if (count > itemsMax) throw new MalformedBytes(`${count} items, at most ${itemsMax} are taken`);
  return count;
}

/** A term that is small enough to be incremented. */
export function takeTerm(reader: ByteReader): Term {
  return toTerm(takeIntegerUpTo(reader, termMax));
}

/** Reads a log index; throws MalformedBytes above `receivedIndexMax`. */
export function takeIndex(reader: ByteReader): LogIndex {
  return toLogIndex(takeIntegerUpTo(reader, receivedIndexMax));
}

function putProposal(writer: ByteWriter, proposal: Proposal): void {
  putText(writer, proposal.id.incarnationId);
  putInteger(writer, proposal.id.sequence);
  putBytes(writer, proposal.command);
}

function takeProposal(reader: ByteReader): Proposal {
  return { id: takeProposalId(reader), command: takeBytes(reader) };
}

function takeProposalId(reader: ByteReader): ProposalId {
  const incarnationId = takeText(reader);
  return { incarnationId, sequence: takeInteger(reader) };
}

export function putNodeId(writer: ByteWriter, id: NodeId): void {
  putText(writer, id);
}

export function takeNodeId(reader: ByteReader): NodeId {
  const text = takeText(reader);
  if (!isNodeId(text))
    throw new MalformedBytes(`${JSON.stringify(text.slice(0, 80))} is not a node id`);
  return text;
}

/** An upper limit on the encoded size. */
export function membershipSizeMax(membership: Membership): number {
  let bytes = 6 * integerBytesMax;
  for (const ids of idLists(membership)) for (const id of ids) bytes += textSizeMax(id);
  for (const [id, { peerUrl, apiUrl }] of Object.entries(membership.addresses)) {
    bytes += textSizeMax(id) + textSizeMax(peerUrl) + textSizeMax(apiUrl);
  }
  return bytes;
}

function idLists(membership: Membership): readonly (readonly NodeId[])[] {
  return [
    membership.voters,
    membership.votersOutgoing,
    membership.learners,
    membership.learnersNext,
    membership.removed,
  ];
}

export function putMembership(writer: ByteWriter, membership: Membership): void {
  for (const ids of idLists(membership)) {
    putInteger(writer, ids.length);
    for (const id of ids) putNodeId(writer, id);
  }
  const addresses = Object.entries(membership.addresses);
  putInteger(writer, addresses.length);
  for (const [id, { peerUrl, apiUrl }] of addresses) {
    putText(writer, id);
    putText(writer, peerUrl);
    putText(writer, apiUrl);
  }
}

/** Throws MalformedBytes unless the membership is valid. */
export function takeMembership(reader: ByteReader): Membership {
  const voters = takeNodeIds(reader);
  const votersOutgoing = takeNodeIds(reader);
  const learners = takeNodeIds(reader);
  const learnersNext = takeNodeIds(reader);
  const removed = takeNodeIds(reader);
  const addresses: Record<string, MemberAddress> = {};
  const count = takeCount(reader, 3);
  if (count > voters.length + votersOutgoing.length + learners.length + learnersNext.length)
    throw new MalformedBytes(`${count} addresses`);
  for (let taken = 0; taken < count; taken += 1) {
    // A node id cannot be "__proto__": it starts with a letter or a digit.
    const id = takeNodeId(reader);
    if (Object.hasOwn(addresses, id)) throw new MalformedBytes(`two addresses of ${id}`);
    addresses[id] = { peerUrl: takeText(reader), apiUrl: takeText(reader) };
  }
  const membership = { voters, votersOutgoing, learners, learnersNext, addresses, removed };
  const error = validateMembership(membership);
  if (error !== null) throw new MalformedBytes(error);
  return membership;
}

/** A list of distinct ids: a voter counted twice would be half of a majority of three. */
function takeNodeIds(reader: ByteReader): readonly NodeId[] {
  const count = takeCount(reader, 1);
  const ids = new Set<NodeId>();
  for (let taken = 0; taken < count; taken += 1) ids.add(takeNodeId(reader));
  if (ids.size !== count) throw new MalformedBytes("a node id twice in one list");
  return [...ids];
}
