/** The leader's replication progress and flow control for one member. */
import { type LogIndex, toLogIndex } from "./types.ts";

type InFlight = { readonly lastIndex: LogIndex; readonly bytes: number };

/**
 * The replication state of a member:
 *
 * - `probe`: the match point is unknown. Send one message at a time, and pause until a response to
 *   it or to a heartbeat arrives.
 * - `replicate`: the logs match. Pipeline messages up to the in-flight limits, advancing
 *   `nextIndex` optimistically.
 * - `snapshot`: the entries that the member needs are compacted. Wait for the snapshot transfer.
 */
export type Flow =
  | { readonly kind: "probe"; readonly paused: boolean }
  | {
      readonly kind: "replicate";
      readonly inFlight: readonly InFlight[];
      readonly inFlightBytes: number;
    }
  | { readonly kind: "snapshot" };

/** Invariants: `matchIndex < nextIndex`, and `commitSent` and `roundAcked` never decrease. */
export type Progress = {
  /** The last index known to be durable on the member. Decreases only if its disk loses entries. */
  matchIndex: LogIndex;
  /** The next entry to send; always above `matchIndex`. */
  nextIndex: LogIndex;
  /** The highest `leaderCommit` sent to the member. */
  commitSent: LogIndex;
  /** Whether the member has responded since the last CheckQuorum. */
  recentActive: boolean;
  /** Ticks since the last response. Null before the first, and from a broken stream to the next. */
  silentTicks: number | null;
  /**
   * The catch-up round in progress (§4.2.1). It ends when the member has `index`, which was the
   * commit index when the round began.
   */
  catchUp: { readonly index: LogIndex; ticks: number; readonly previousTicks: number };
  /** The highest heartbeat round that the member has acknowledged. */
  roundAcked: number;
  /** The heartbeat whose response will give the next `roundTripMs`. */
  timedRound: { readonly round: number; readonly sentMs: number } | null;
  /** The latest time from a heartbeat to its response. No decision depends on it. */
  roundTripMs: number | null;
  /** The member lags. Send an AppendEntries even if empty: the response reveals lost messages. */
  nudge: boolean;
  /**
   * Whether a heartbeat response may trigger a retransmission. Set once per heartbeat interval, or
   * else every read round would resend the entries in flight.
   */
  mayRetransmit: boolean;
  flow: Flow;
};

/** Per-member limits on unacknowledged AppendEntries messages and on the entry bytes in them. */
export type FlowLimits = {
  readonly inFlightMessagesMax: number;
  readonly inFlightBytesMax: number;
};

const idle: Flow = { kind: "probe", paused: false };
const flowing: Flow = { kind: "replicate", inFlight: [], inFlightBytes: 0 };

/**
 * Starts probing a member at the end of the leader's log. The member starts as active, or else a
 * new leader would fail its first CheckQuorum.
 */
export function newProgress(lastIndex: LogIndex): Progress {
  return {
    matchIndex: toLogIndex(0),
    nextIndex: toLogIndex(lastIndex + 1),
    commitSent: toLogIndex(0),
    recentActive: true,
    silentTicks: null,
    catchUp: { index: toLogIndex(0), ticks: 0, previousTicks: 0 },
    roundAcked: 0,
    timedRound: null,
    roundTripMs: null,
    nudge: false,
    mayRetransmit: true,
    flow: idle,
  };
}

/** Counts a tick toward the catch-up round, or begins the next one. */
export function noteTick(progress: Progress, commitIndex: LogIndex): void {
  const { catchUp } = progress;
  if (progress.silentTicks !== null) progress.silentTicks++;
  if (progress.matchIndex < catchUp.index) catchUp.ticks++;
  else progress.catchUp = { index: commitIndex, ticks: 0, previousTicks: catchUp.ticks };
}

/**
 * How long the member takes to store an entry after a quorum has. A quorum that depended on the
 * member would commit that much later. The previous round counts too, because a member that stays
 * behind under load begins each round at zero.
 */
export function lagTicksOf({ catchUp }: Progress): number {
  return Math.max(catchUp.ticks, catchUp.previousTicks);
}

/** Whether the member is too far behind for a quorum to rely on it. */
export function isLagging(
  { lagTicks }: { readonly lagTicks: number },
  { electionTicks }: { readonly electionTicks: number },
): boolean {
  return lagTicks > electionTicks;
}

/** Falls back to one message at a time, starting after `matchIndex`. */
export function becomeProbe(progress: Progress): void {
  progress.nextIndex = toLogIndex(progress.matchIndex + 1);
  progress.flow = idle;
}

/** Suspends AppendEntries until a snapshot transfer finishes. */
export function becomeSnapshot(progress: Progress): void {
  progress.flow = { kind: "snapshot" };
}

/** Whether flow control allows another message with entries. */
export function canSend(progress: Progress, limits: FlowLimits): boolean {
  switch (progress.flow.kind) {
    case "probe":
      return !progress.flow.paused;
    case "replicate":
      return (
        progress.flow.inFlight.length < limits.inFlightMessagesMax &&
        progress.flow.inFlightBytes < limits.inFlightBytesMax
      );
    case "snapshot":
      return false;
  }
}

/** Records a sent AppendEntries. `lastIndex` is undefined if it had no entries. */
export function noteSent(
  progress: Progress,
  sent: { readonly lastIndex: LogIndex | undefined; readonly bytes: number },
): void {
  const flow = progress.flow;
  if (flow.kind === "probe") progress.flow = { kind: "probe", paused: true };
  if (flow.kind === "replicate" && sent.lastIndex !== undefined) {
    progress.nextIndex = toLogIndex(sent.lastIndex + 1);
    progress.flow = {
      kind: "replicate",
      inFlight: [...flow.inFlight, { lastIndex: sent.lastIndex, bytes: sent.bytes }],
      inFlightBytes: flow.inFlightBytes + sent.bytes,
    };
  }
}

/** Records an acknowledgement up to `matchIndex`. Returns whether `matchIndex` advanced. */
export function noteAccepted(
  progress: Progress,
  accepted: { readonly matchIndex: LogIndex; readonly baseIndex: LogIndex },
): boolean {
  const { matchIndex, baseIndex } = accepted;
  const advanced = matchIndex > progress.matchIndex;
  if (advanced) progress.matchIndex = matchIndex;
  if (progress.nextIndex <= progress.matchIndex)
    progress.nextIndex = toLogIndex(progress.matchIndex + 1);
  switch (progress.flow.kind) {
    case "probe":
      if (matchIndex < progress.matchIndex) return advanced;
      progress.nextIndex = toLogIndex(progress.matchIndex + 1);
      progress.flow = flowing;
      return advanced;
    case "snapshot":
      // However the member caught up, the leader's log has the next entry that it needs.
      if (progress.matchIndex >= baseIndex) {
        progress.nextIndex = toLogIndex(progress.matchIndex + 1);
        progress.flow = flowing;
      }
      return advanced;
    case "replicate":
      progress.flow = withoutAcknowledged(progress.flow.inFlight, matchIndex);
      return advanced;
  }
}

/**
 * Records that the member rejected `prevLogIndex`. `agreeIndex` is the highest index at which the
 * logs may match. Returns whether to retry, which is false for a stale rejection.
 */
export function noteRejected(
  progress: Progress,
  rejected: { readonly prevLogIndex: LogIndex; readonly agreeIndex: LogIndex },
): boolean {
  switch (progress.flow.kind) {
    case "snapshot":
      return false;
    case "replicate":
      if (rejected.prevLogIndex <= progress.matchIndex) return false;
      becomeProbe(progress);
      return true;
    case "probe": {
      if (rejected.prevLogIndex !== progress.nextIndex - 1) return false;
      const next = Math.min(rejected.prevLogIndex, rejected.agreeIndex + 1);
      progress.nextIndex = toLogIndex(Math.max(next, progress.matchIndex + 1));
      progress.flow = idle;
      return true;
    }
  }
}

/**
 * Records that the member's disk lost the entries after `agreeIndex`. This is the only case in
 * which `matchIndex` decreases. Entries committed with its acknowledgement stay committed. A late
 * duplicate of the rejection only makes the member acknowledge them again.
 */
export function noteLogLost(progress: Progress, agreeIndex: LogIndex): void {
  progress.matchIndex = agreeIndex;
  if (progress.flow.kind !== "snapshot") becomeProbe(progress);
}

/** Records a response from the member in this term. */
export function noteResponse(progress: Progress): void {
  progress.recentActive = true;
  progress.silentTicks = 0;
}

/** Records a heartbeat response. Earlier messages may be lost, so it allows one retransmission. */
export function noteHeartbeat(progress: Progress, lastIndex: LogIndex): void {
  noteResponse(progress);
  if (!progress.mayRetransmit || progress.flow.kind === "snapshot") return;
  if (progress.flow.kind === "replicate" && progress.matchIndex >= lastIndex) return;
  progress.mayRetransmit = false;
  // Resend a probe even if no entry is missing, because only its response ends the probe state.
  if (progress.flow.kind === "probe") progress.flow = idle;
  progress.nudge = true;
}

/** Ends the timing of a heartbeat. A response to a later one means that it was lost. */
export function noteRoundTrip(progress: Progress, round: number, nowMs: number): void {
  const { timedRound } = progress;
  if (timedRound === null || round < timedRound.round) return;
  if (round === timedRound.round) progress.roundTripMs = nowMs - timedRound.sentMs;
  progress.timedRound = null;
}

/** Resumes after the snapshot's index, or retries if the snapshot was not delivered. */
export function noteSnapshotSent(
  progress: Progress,
  sent: { readonly index: LogIndex; readonly delivered: boolean },
): void {
  if (progress.flow.kind !== "snapshot") return;
  becomeProbe(progress);
  if (sent.delivered)
    progress.nextIndex = toLogIndex(Math.max(sent.index + 1, progress.matchIndex + 1));
  // The member still has to install it. Pause until a response to it or to a heartbeat arrives.
  progress.flow = { kind: "probe", paused: true };
}

function withoutAcknowledged(inFlight: readonly InFlight[], matchIndex: LogIndex): Flow {
  const left: InFlight[] = [];
  let inFlightBytes = 0;
  for (const message of inFlight) {
    if (message.lastIndex <= matchIndex) continue;
    left.push(message);
    inFlightBytes += message.bytes;
  }
  return { kind: "replicate", inFlight: left, inFlightBytes };
}
