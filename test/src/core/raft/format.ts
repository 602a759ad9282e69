/**
 * Formats messages, inputs and effects for transcripts. An entry is `index/term payload`, and a log
 * position is `index/term`.
 */
import { unreachable } from "../../../../src/core/base/assert.ts";
import { entriesBetween } from "../../../../src/core/raft/log.ts";
import type { Raft } from "../../../../src/core/raft/raft.ts";
import {
  type Effect,
  type Entry,
  type Input,
  type Membership,
  type Message,
  toLogIndex,
} from "../../../../src/core/raft/types.ts";
import { readerOf } from "./memory-disk.ts";
import type { ClusterNode } from "./scripted-cluster.ts";

export function formatMessage(message: Message): string {
  return `term ${message.term} ${formatBody(message)}`;
}

function formatBody(message: Message): string {
  switch (message.kind) {
    case "preVoteRequest":
      return `preVoteRequest last ${message.lastLogIndex}/${message.lastLogTerm}`;
    case "voteRequest": {
      const how = message.leadershipTransfer ? " for a transfer" : "";
      return `voteRequest last ${message.lastLogIndex}/${message.lastLogTerm}${how}`;
    }
    case "preVoteResponse":
    case "voteResponse":
      return `${message.kind} ${message.voteGranted ? "granted" : "refused"}`;
    case "appendEntries": {
      const entries = message.entries.length === 0 ? "nothing" : formatEntries(message.entries);
      return `appendEntries after ${message.prevLogIndex}/${message.prevLogTerm}: ${entries}; commit ${message.leaderCommit}`;
    }
    case "appendEntriesAccepted":
      return `appendEntriesAccepted to ${message.matchIndex}`;
    case "appendEntriesRejected":
      return `appendEntriesRejected after ${message.prevLogIndex}, may agree at ${message.hintIndex}/${message.hintTerm}`;
    case "heartbeat":
      return `heartbeat commit ${message.leaderCommit} round ${message.round}`;
    case "heartbeatResponse":
      return `heartbeatResponse round ${message.round}`;
    case "readIndexRequest":
      return `readIndexRequest ${message.readId}`;
    case "readIndexResponse":
      return `readIndexResponse ${message.readId} ${message.index === null ? "cannot" : `at ${message.index}`}`;
    case "proposeRequest":
      return `proposeRequest ${message.proposals.map(({ id, command }) => `${id.sequence}=${text(command)}`).join(" ")}`;
    case "flushRequest":
      return `flushRequest of epoch ${message.epoch}`;
    case "flushResponse":
      return `flushResponse of epoch ${message.epoch} at ${message.index}`;
    case "proposeRefused":
      return `proposeRefused ${message.sequences.join(" ")} ${message.reason}`;
    case "timeoutNow":
      return "timeoutNow";
    default:
      return unreachable(message);
  }
}

export function formatEffect(effect: Effect): string {
  switch (effect.kind) {
    case "send":
      return `to ${effect.message.to}: ${formatMessage(effect.message)}`;
    case "persist": {
      const parts = [];
      if (effect.hardState !== undefined) {
        parts.push(
          `term ${effect.hardState.currentTerm} vote ${effect.hardState.votedFor ?? "nobody"}`,
        );
      }
      if (effect.snapshot !== undefined)
        parts.push(
          `snapshot ${effect.snapshot.lastIncludedIndex}/${effect.snapshot.lastIncludedTerm}`,
        );
      if (effect.entries.length > 0) parts.push(formatEntries(effect.entries));
      return `persist #${effect.sequence}: ${parts.join("; ")}`;
    }
    case "apply":
      return `apply ${formatEntries(effect.entries)}`;
    case "readReady":
      return `read ${effect.readId} is ready at ${effect.index}`;
    case "readDropped":
      return `read ${effect.readId} is dropped`;
    case "proposalsPlaced":
      return `proposals ${effect.sequences.join(" ")} are placed in term ${effect.term}`;
    case "flushConfirmed":
      return `what was placed in term ${effect.term} before epoch ${effect.epoch} is decided at ${effect.index}`;
    case "proposalsRefused":
      return `proposals ${effect.sequences.join(" ")} are refused: ${effect.reason}`;
    case "membershipAccepted":
      return `membership ${effect.changed ? "change accepted" : "is so already, confirmed"} at ${effect.index}/${effect.term}`;
    case "membershipRefused":
      return `membership change refused: ${effect.refusal.kind}`;
    case "membershipChanged":
      return `membership ${formatMembership(effect.membership)}`;
    case "roleChanged":
      return `is ${effect.role} in term ${effect.term}, leader ${effect.leaderId ?? "unknown"}`;
    case "messageRefused":
      return `does not hear ${effect.messageKind} of ${effect.from}: ${effect.reason}`;
    case "logConflict":
      return `CONFLICT at ${effect.index}: own term ${effect.ownTerm ?? "unknown"}, ${effect.leaderId} says ${effect.leaderTerm}`;
    case "ceilingReached":
      return `is at its ceiling: term ${effect.term}, last ${effect.lastIndex}`;
    case "sendSnapshot":
      return `snapshot to ${effect.to}`;
    default:
      return unreachable(effect);
  }
}

export function formatInput(input: Input): string {
  switch (input.kind) {
    case "messageReceived":
      return `hears ${input.message.from}: ${formatMessage(input.message)}`;
    case "persisted":
      return `persisted #${input.sequence}`;
    case "applied":
      return `applied to ${input.index}`;
    case "snapshotReceived":
      return `has snapshot ${input.snapshot.lastIncludedIndex}/${input.snapshot.lastIncludedTerm} of ${input.from}, term ${input.term}`;
    case "snapshotSent":
      return `snapshot to ${input.to} was ${input.delivered ? "delivered" : "lost"}`;
    case "peerUnreachable":
      return `lost ${input.peer}`;
    case "proposed":
      return `proposes ${input.proposals.map(({ id, command }) => `${id.sequence}=${text(command)}`).join(" ")}`;
    case "flushWanted":
      return `asks what became of epochs below ${input.epoch}`;
    case "readIndexWanted":
      return `wants read ${input.readId}`;
    case "transferWanted":
      return `wants to hand over to ${input.to}`;
    case "compacted":
      return `compacted to ${input.base.lastIncludedIndex}`;
    case "membershipProposed":
      return `wants ${Object.values(input.change)
        .filter((part) => typeof part === "string")
        .join(" ")}`;
    default:
      return input.kind;
  }
}

/** A node's role, hard state, indexes and log. */
export function formatNode(node: ClusterNode): string {
  const { id, disk, raft, writes } = node;
  const reader = readerOf(disk);
  const held = reader.lastIndex > disk.base.lastIncludedIndex;
  const range = {
    from: toLogIndex(disk.base.lastIncludedIndex + 1),
    to: reader.lastIndex,
    bytesMax: 1e9,
  };
  const onDisk = `disk: ${disk.base.lastIncludedIndex}/${disk.base.lastIncludedTerm} | ${held ? formatEntries(reader.entries(range)) : ""}`;
  const { currentTerm, votedFor } = disk.hardState;
  if (raft === null)
    return `${id} down; term ${currentTerm} vote ${votedFor ?? "nobody"} ${onDisk}`;
  const pending =
    writes.length > 0 ? `; ${writes.length} writes under way; memory: ${formatLog(raft)}` : "";
  const vote = `term ${raft.currentTerm} vote ${raft.votedFor ?? "nobody"}`;
  return `${id} ${raft.role.kind} ${vote} commit ${raft.commitIndex} applied ${raft.appliedIndex}; ${onDisk}${pending}`;
}

/** A leader's progress for each member. */
export function formatProgress(raft: Raft): string[] {
  if (raft.role.kind !== "leader") return [`${raft.options.id} does not lead`];
  return [...raft.role.progress].map(([id, { matchIndex, nextIndex, flow, recentActive }]) => {
    const more = flow.kind === "replicate" ? ` ${flow.inFlight.length} in flight` : "";
    const paused = flow.kind === "probe" && flow.paused ? " paused" : "";
    return `${id} ${flow.kind}${paused}${more} match ${matchIndex} next ${nextIndex}${recentActive ? "" : " silent"}`;
  });
}

function formatLog(raft: Raft): string {
  const from = toLogIndex(raft.log.base.lastIncludedIndex + 1);
  if (raft.log.lastIndex < from) return "";
  return formatEntries(entriesBetween(raft, { from, to: raft.log.lastIndex, bytesMax: 1e9 }));
}

function formatEntries(entries: readonly Entry[]): string {
  return entries.map((entry) => `${entry.index}/${entry.term} ${formatPayload(entry)}`).join(", ");
}

function formatPayload({ payload, clusterTimeMs }: Entry): string {
  switch (payload.kind) {
    case "command":
      return text(payload.command);
    case "membership":
      return `[${formatMembership(payload.membership)}]`;
    case "clock":
      return `clock ${clusterTimeMs}`;
    default:
      return payload.kind;
  }
}

export function formatMembership(membership: Membership): string {
  const { voters, votersOutgoing, learners } = membership;
  const outgoing = votersOutgoing.length > 0 ? ` and ${votersOutgoing.join(" ")}` : "";
  return `${voters.join(" ")}${outgoing}${learners.length > 0 ? ` learning ${learners.join(" ")}` : ""}`;
}

function text(command: Uint8Array): string {
  return new TextDecoder().decode(command);
}
