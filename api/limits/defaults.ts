import { renewalsMax } from "../../src/core/service/service.ts";
import type { ReadThrottleLimits } from "../../src/node/net/read-throttle.ts";
import type { UnauthenticatedLimits } from "../../src/node/net/unauthenticated-connections.ts";
import type { BodyLimits } from "./body-budget.ts";
import type { ResponseLimits } from "./body-writer.ts";
import type { SheddingLimits } from "./load-shedding.ts";
import type { RateLimits } from "./rate-limiter.ts";

/** All limits of the API. Some are settings, and `defaultApiLimits` has the rest. */
export type ApiLimits = {
  /** After this, a write fails with `outcome_unknown` and a read with `no_leader`. */
  readonly requestTimeoutMs: number;
  /** The longest short poll of an acquire, after which it gets 202 and a ticket. */
  readonly longPollMsMax: number;
  readonly valueBytesMax: number;
  /** Bytes of a body that is not a config value. */
  readonly bodyBytesMax: number;
  readonly headerBytesMax: number;
  readonly headersMax: number;
  readonly headersTimeoutMs: number;
  readonly bodyTimeoutMs: number;
  readonly keepAliveTimeoutMs: number;
  readonly connectionsMax: number;
  /** Acquires that wait through this node. */
  readonly waitersMax: number;
  /** The percentage of `connectionsMax` that one address may use. */
  readonly addressConnectionsPercent: number;
  readonly shedding: SheddingLimits;
  /** Per principal and node. 0 means unlimited. */
  readonly principals: RateLimits & { readonly watchesMax: number; readonly waitersMax: number };
  /** Connections that have not finished a TLS handshake. */
  readonly handshakes: UnauthenticatedLimits;
  readonly readThrottle: ReadThrottleLimits;
  readonly responses: ResponseLimits;
  readonly bodies: BodyLimits;
  /** The size of a page of config, stored or as text. A single entry may exceed it. */
  readonly pageBytesMax: number;
  readonly watch: WatchLimits;
  readonly calls: CallLimits;
};

/** Limits the calls on one socket. */
type CallLimits = {
  /** Unanswered calls, other than the exempt ones. */
  readonly inFlightMax: number;
  /** Unanswered long polls. As many renewals and releases may be unanswered. */
  readonly exemptMax: number;
  /** The result of one call, and the answers that share a message. */
  readonly answerBytesMax: number;
  /** A read is rejected if it would take the answers that wait to be sent past this size. */
  readonly unsentBytesMax: number;
  /** Subscriptions to `job:changed`. */
  readonly jobsPerSocketMax: number;
  /** Those of all sockets. */
  readonly jobsMax: number;
};

/** Limits what is read from WebSockets whose own output the kernel has not taken. */
export type InboundLimits = {
  /** Above this, a connection is paused. */
  readonly connectionBytesMax: number;
  /** Above this total, a connection is closed instead of paused. */
  readonly allBytesMax: number;
};

export type WatchLimits = {
  readonly socketsMax: number;
  /** Open watches per node. */
  readonly watchesMax: number;
  readonly watchesPerSocketMax: number;
  readonly leasesPerSocketMax: number;
  /** Unacknowledged packets per watch. */
  readonly windowPackets: number;
  /** Unacknowledged bytes per socket. Each of its watches has a share: see `WatchCredit`. */
  readonly windowBytes: number;
  /** A target size. A single revision may exceed it. */
  readonly packetBytesMax: number;
  readonly batchesPerPacketMax: number;
  /**
   * After this long, a watch with a full window fails, and a socket that reads nothing is
   * disconnected.
   */
  readonly slowConsumerMs: number;
  /** Replaces `slowConsumerMs` for sockets while others wait for space in `sendingBytesMax`. */
  readonly slowConsumerContendedMs: number;
  /** Unread output of all sockets. */
  readonly sendingBytesMax: number;
  /** Unread replies and notices per socket, above which it is disconnected. */
  readonly smallBytesMax: number;
  /** Queued messages per socket, at which it is paused. */
  readonly inboundMessagesMax: number;
  readonly inbound: InboundLimits;
  /** Unhandled input of all sockets, including incomplete messages. */
  readonly backlogBytesMax: number;
  /** Characters in the distinct targets of all watches. */
  readonly targetCharactersMax: number;
  /** Characters in the keys of all reports. Above this, a report counts only as `incomplete`. */
  readonly reportedCharactersMax: number;
  readonly progressIntervalMs: number;
  readonly pingIntervalMs: number;
  readonly pingTimeoutMs: number;
  /**
   * How long a connection stays open without a valid credential, before it authenticates or after
   * the credential ends.
   */
  readonly unauthenticatedMsMax: number;
  readonly messageBytesMax: number;
  /**
   * How long a watch that is opening waits for this node to confirm that it is current, and to
   * reach the start revision.
   */
  readonly futureWaitMs: number;
};

type Configured =
  "requestTimeoutMs" | "longPollMsMax" | "valueBytesMax" | "addressConnectionsPercent";
type ConfiguredOfWatches = "watchesMax" | "watchesPerSocketMax";

/** The limits that are not settings. */
export type FixedApiLimits = Omit<ApiLimits, Configured | "shedding" | "watch"> & {
  readonly shedding: Omit<SheddingLimits, "backlogMax">;
  readonly watch: Omit<WatchLimits, ConfiguredOfWatches>;
};

/** Sized for a three-node cluster on small machines. */
export const defaultApiLimits: FixedApiLimits = {
  bodyBytesMax: 64 * 1024,
  headerBytesMax: 16 * 1024,
  headersMax: 100,
  headersTimeoutMs: 5_000,
  bodyTimeoutMs: 15_000,
  keepAliveTimeoutMs: 65_000,
  // A WebSocket and a REST connection for each of `socketsMax` applications.
  connectionsMax: 20_000,
  // Two full lock queues. One socket may use them all.
  waitersMax: 20_000,
  // `servedMax` leaves enough concurrent writes to share an fsync. `standingMs` outlasts a failover
  // and the reconnects after it.
  shedding: { standingMs: 1_000, servedMax: 32, refusalDelayMsMax: 4_000 },
  // Unlimited unless a setting says otherwise, because only an operator knows what is too much.
  principals: { requestsPerSecond: 0, bytesPerSecond: 0, watchesMax: 0, waitersMax: 0 },
  // Enough that the clients of a lost node do not evict each other. Each holds at most 16 KiB.
  handshakes: { perAddressMax: 8_192, allMax: 8_192 },
  readThrottle: { heldBytesMax: 64 * 1024 * 1024 },
  // Dozens of the largest pages. Clients that do not read delay others by at most a second.
  responses: {
    sendingBytesMax: 64 * 1024 * 1024,
    smallBytesMax: 16 * 1024,
    slowReaderMs: 60_000,
    slowReaderContendedMs: 1_000,
  },
  // 64 of the largest values, or 16,384 small bodies. Below 16 KiB a second, 1 MiB would miss
  // `bodyTimeoutMs` anyway.
  bodies: {
    unfinishedBytesMax: 64 * 1024 * 1024,
    smallBytesMax: 4 * 1024,
    progressWindowMs: 1_000,
    progressBytesMin: 16 * 1024,
  },
  // About 10 ms of work. Pages of small values end by row count first.
  pageBytesMax: 1024 * 1024,
  calls: {
    inFlightMax: 512,
    // The node's limits on waiters and on pending writes usually apply first.
    exemptMax: 20_000,
    // Gateways limit a message to 64 KiB. The rest is for its other fields and its framing.
    answerBytesMax: 63 * 1024,
    // As much as a snapshot page. A renewal's answer may be behind it.
    unsentBytesMax: 256 * 1024,
    jobsPerSocketMax: 10_000,
    jobsMax: 100_000,
  },
  watch: {
    socketsMax: 10_000,
    // As many as one message can renew. A client with more leases opens another connection.
    leasesPerSocketMax: renewalsMax,
    windowPackets: 64,
    // Four snapshot pages. A larger window only fills the kernel's buffers, for each of thousands
    // of sockets.
    windowBytes: 1024 * 1024,
    packetBytesMax: 256 * 1024,
    batchesPerPacketMax: 256,
    slowConsumerMs: 60_000,
    slowConsumerContendedMs: 2_000,
    // 64 pages in flight. A client that reads gets its next page within milliseconds.
    sendingBytesMax: 16 * 1024 * 1024,
    smallBytesMax: 256 * 1024,
    inboundMessagesMax: 64,
    // A few keepalives on a slow link, and in total about a hundred reads of 64 KiB.
    inbound: { connectionBytesMax: 4 * 1024, allBytesMax: 8 * 1024 * 1024 },
    // A thousand of the largest messages. Parsed, they may take several times as much.
    backlogBytesMax: 64 * 1024 * 1024,
    targetCharactersMax: 16 * 1024 * 1024,
    reportedCharactersMax: 1024 * 1024,
    progressIntervalMs: 10_000,
    pingIntervalMs: 10_000,
    pingTimeoutMs: 10_000,
    unauthenticatedMsMax: 5_000,
    messageBytesMax: 64 * 1024,
    futureWaitMs: 5_000,
  },
};
