/**
 * Raft's settings and their validation. The settings parser and `createRaft` both call these
 * checks, so no constraint is implemented twice.
 */
import { err, ok, type Result } from "../base/result.ts";
import type { NodeId } from "./types.ts";

export type RaftTiming = {
  /**
   * The length of a tick on the local clock. It converts tick counts for comparison with durations
   * in milliseconds.
   */
  readonly tickMs: number;
  /** The minimum election timeout. Each timeout is drawn at random from up to twice this value. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /**
   * How long each heartbeat response promises not to help elect another leader, on the local
   * monotonic clock. As leader, the node serves reads based on its peers' promises. 0 disables
   * both. The value must be persisted before the node starts.
   */
  readonly leasePromiseMs: number;
};

/** The settings of one incarnation of a node. Counts and sizes are positive integers. */
export type RaftOptions = RaftTiming & {
  readonly id: NodeId;
  /** Identifies this incarnation of the process. Its proposals carry the ID. */
  readonly incarnationId: string;
  /** Seeds the random election timeouts; should differ from node to node. */
  readonly seed: number;
  /** The target size of one AppendEntries; one entry may exceed it. */
  readonly messageBytesMax: number;
  readonly inFlightMessagesMax: number;
  /** At least `messageBytesMax`. */
  readonly inFlightBytesMax: number;
  /** A leader rejects proposals beyond this many uncommitted bytes. The first one always fits. */
  readonly uncommittedBytesMax: number;
  /** The target size of one apply effect. */
  readonly applyBytesMax: number;
  /** A leader rejects proposals while its state machine lags by more than this many entries. */
  readonly applyLagEntriesMax: number;
  /**
   * How long a promise by an earlier incarnation may still last, measured from the first clock
   * reading. This is the `leasePromiseMs` that was persisted before that promise, or 0 if there
   * never was one. It is honored even if `leasePromiseMs` is now 0.
   */
  readonly earlierPromiseMs: number;
  /**
   * Shortens the first election timeout, so that a cluster starts sooner. PreVote protects a live
   * leader from it. Default: 0.
   */
  readonly initialElapsedTicks?: number;
};

/** An invalid setting. `message` is worded to follow the setting's name. */
export type OptionsError = { readonly option: keyof RaftOptions; readonly message: string };

/** The fraction of a promise that a leader relies on. The margin far exceeds clock drift. */
export const reliedOn = 0.8;
/** Lets two heartbeats be lost or late before a follower's election timeout expires. */
const heartbeatsPerElectionMin = 3;
const countOptions = [
  "messageBytesMax",
  "inFlightMessagesMax",
  "inFlightBytesMax",
  "uncommittedBytesMax",
  "applyBytesMax",
  "applyLagEntriesMax",
] as const satisfies readonly (keyof RaftOptions)[];

/** Returns `timing` if it is valid, or else the first invalid setting. */
export function validateTiming<Timing extends RaftTiming>(
  timing: Timing,
): Result<Timing, OptionsError> {
  const { tickMs, electionTicks, heartbeatTicks, leasePromiseMs } = timing;
  if (!(tickMs > 0)) return invalid("tickMs", `${tickMs} is not above 0`);
  const invalidCount = notPositive(timing, ["heartbeatTicks", "electionTicks"]);
  if (invalidCount !== undefined) return err(invalidCount);
  if (electionTicks < heartbeatsPerElectionMin * heartbeatTicks)
    return invalid(
      "electionTicks",
      `${electionTicks} is less than three times heartbeatTicks (${heartbeatTicks})`,
    );
  if (leasePromiseMs === 0) return ok(timing);
  // A lease that expires before the next heartbeat extends it would lapse in every interval.
  const heartbeatMs = heartbeatTicks * tickMs;
  if (!(leasePromiseMs * reliedOn > heartbeatMs))
    return invalid(
      "leasePromiseMs",
      `four fifths of ${leasePromiseMs} do not outlast the ${heartbeatMs} ms between heartbeats`,
    );
  // No leader can be elected during a promise, so a longer one would delay failover.
  const electionMs = electionTicks * tickMs;
  if (leasePromiseMs > electionMs)
    return invalid(
      "leasePromiseMs",
      `${leasePromiseMs} is longer than an election timeout (${electionMs} ms)`,
    );
  return ok(timing);
}

/** Returns `options` if they are valid, or else the first invalid setting. */
export function validateOptions(options: RaftOptions): Result<RaftOptions, OptionsError> {
  const timing = validateTiming(options);
  if (!timing.ok) return timing;
  if (options.incarnationId === "") return invalid("incarnationId", "is empty");
  const invalidCount = notPositive(options, countOptions);
  if (invalidCount !== undefined) return err(invalidCount);
  const { messageBytesMax, inFlightBytesMax, earlierPromiseMs } = options;
  if (inFlightBytesMax < messageBytesMax)
    return invalid(
      "inFlightBytesMax",
      `${inFlightBytesMax} does not hold one message of messageBytesMax (${messageBytesMax})`,
    );
  if (!(earlierPromiseMs >= 0))
    return invalid("earlierPromiseMs", `${earlierPromiseMs} is below 0`);
  return ok(options);
}

function notPositive<Name extends keyof RaftOptions>(
  options: Pick<RaftOptions, Name>,
  names: readonly Name[],
): OptionsError | undefined {
  const option = names.find(
    (name) => !Number.isSafeInteger(options[name]) || Number(options[name]) < 1,
  );
  return option === undefined
    ? undefined
    : { option, message: `${options[option]} is not a positive integer` };
}

function invalid(option: keyof RaftOptions, message: string): Result<never, OptionsError> {
  return err({ option, message });
}
