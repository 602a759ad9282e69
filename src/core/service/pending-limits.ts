// Limits the requests that are pending on this node. Excess is rejected at once, because an
// unbounded queue would hide an outage until everything in it times out.
import type { Release } from "../flow/limits.ts";

export type Overloaded = {
  readonly kind: "overloaded";
  readonly limit: OverloadLimit;
  readonly max: number;
};

export type PendingLimits = {
  readonly pendingProposalsMax: number;
  /** Bytes of pending writes. */
  readonly pendingBytesMax: number;
  readonly pendingReadsMax: number;
};

export function overloaded(limit: OverloadLimit, max: number): Overloaded {
  return { kind: "overloaded", limit, max };
}

/** Wraps `call` so that `release` runs before it. */
export function releasing<Value>(
  release: Release,
  call: (value: Value) => void,
): (value: Value) => void {
  return (value) => {
    release();
    call(value);
  };
}

/**
 * Every `limit` that an `overloaded` error can name. Clients see these values, so they never
 * change.
 */
export type OverloadLimit =
  | "backlogMax"
  | "connections"
  | "connectionsPerAddress"
  | "sockets"
  | "sendingBytes"
  | "unfinishedBodyBytes"
  | "pendingProposalsMax"
  | "pendingBytesMax"
  | "pendingReadsMax"
  | "uncommittedLimit"
  | "applyLag"
  | "requestTimeoutMs"
  | "batchWaitingBytes"
  | "batchTimeoutMs"
  | "batchAnswerBytes"
  | "callsInFlight"
  | "clientLists"
  | "snapshotDownloads"
  | "followsMs"
  | "heavyRequestsMax"
  | "refusalsAtOnceMax"
  | "jwtChecks"
  | "jwtKeys"
  | "schemaCheckMs"
  | "schemaRestMs"
  | "schemaRoundsMax";
