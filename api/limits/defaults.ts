import type { ReadThrottleLimits } from "../../src/flow/net/read-throttle.ts";
import type { UnauthenticatedLimits } from "../../src/flow/net/unauthenticated-connections.ts";
import { renewalsMax } from "../../src/service/service.ts";
import type { InboundLimits } from "../watch/inbound-backpressure.ts";
import type { BodyLimits } from "./body-budget.ts";
import type { ResponseLimits } from "./body-writer.ts";
import type { SheddingLimits } from "./load-shedding.ts";
import type { RateLimits } from "./rate-limiter.ts";

/** Every bound of the API. Some are options of the node; `defaultApiLimits` has the others, with reasons. */
export type ApiLimits = {
  /** The longest a write or a read may take before it is answered `outcome_unknown` or `no_leader`. */
  readonly requestTimeoutMs: number;
  /** The longest that an acquire waits before it answers 202 with a ticket. */
  readonly acquireHoldMsMax: number;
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
  /** Per cent of `connectionsMax` that one address may have. */
  readonly addressConnectionsPercent: number;
  readonly shedding: SheddingLimits;
  /** For each principal on this node; 0 is no bound. */
  readonly principals: RateLimits & { readonly watchesMax: number; readonly waitersMax: number };
  /** Connections that have not finished a TLS handshake. */
  readonly handshakes: UnauthenticatedLimits;
  readonly readThrottle: ReadThrottleLimits;
  readonly responses: ResponseLimits;
  readonly bodies: BodyLimits;
  /** Bytes of one page of config, as stored and as text; a single entry may have more. */
  readonly pageBytesMax: number;
  readonly watch: WatchLimits;
};

/** The bounds of watches, for one socket and for all of a node. */
export type WatchLimits = {
  readonly socketsMax: number;
  /** Open watches of all clients. */
  readonly watchesMax: number;
  readonly watchesPerSocketMax: number;
  readonly leasesPerSocketMax: number;
  /** Packets of events that one watch may have unacknowledged. */
  readonly windowPackets: number;
  /** Unacknowledged bytes of one socket, all its watches together. */
  readonly windowBytes: number;
  /** Bytes of one packet, about; a single revision may be larger. */
  readonly packetBytesMax: number;
  readonly batchesPerPacketMax: number;
  /** A watch that acknowledges nothing for this long, with a full window, is ended; a socket that reads nothing is cut off. */
  readonly slowConsumerMs: number;
  /** As `slowConsumerMs`, for a socket that reads nothing while others wait for room in `sendingBytesMax`. */
  readonly slowConsumerContendedMs: number;
  /** Bytes sent to all sockets together that their clients have not read: the memory that watches can take. */
  readonly sendingBytesMax: number;
  /** Bytes of answers and notices that one socket has not read; beyond it the socket is cut off. */
  readonly smallBytesMax: number;
  /** Messages of one socket that wait to be handled; beyond it the socket is not read until they were. */
  readonly inboundMessagesMax: number;
  /** How much is read from sockets that do not read what they are sent. */
  readonly inbound: InboundLimits;
  /** Bytes received from all sockets that wait to be handled, unfinished messages included. */
  readonly backlogBytesMax: number;
  /** Characters of the different targets of all watches. */
  readonly targetCharactersMax: number;
  readonly progressIntervalMs: number;
  readonly pingIntervalMs: number;
  readonly pingTimeoutMs: number;
  /** Milliseconds for which a connection stays open without a credential that counts: before it has shown one, and after that has ended. */
  readonly unknownCallerMs: number;
  readonly messageBytesMax: number;
  /** How long at most a watch from a revision that this node has not reached waits for it. */
  readonly futureWaitMs: number;
};

type Configured = "requestTimeoutMs" | "acquireHoldMsMax" | "valueBytesMax" | "addressConnectionsPercent";
type ConfiguredOfWatches = "watchesMax" | "watchesPerSocketMax";

/** The bounds that no option of the node sets. */
export type FixedApiLimits = Omit<ApiLimits, Configured | "shedding" | "watch"> & {
  readonly shedding: Omit<SheddingLimits, "backlogMax">;
  readonly watch: Omit<WatchLimits, ConfiguredOfWatches>;
};

/** Bounds that suit a node of three on a small machine; the others are options of the node. */
export const defaultApiLimits: FixedApiLimits = {
  bodyBytesMax: 64 * 1024,
  headerBytesMax: 16 * 1024,
  headersMax: 100,
  headersTimeoutMs: 5_000,
  bodyTimeoutMs: 15_000,
  keepAliveTimeoutMs: 65_000,
  connectionsMax: 10_000,
  // Two full queues; one socket can have them all.
  waitersMax: 20_000,
  // Enough writes at a time to share a sync; a second outlasts an election, and clients that all come back at once.
  shedding: { standingMs: 1_000, servedMax: 32, refusalDelayMsMax: 4_000 },
  // Options of the node, for whoever knows what is too much.
  principals: { requestsPerSecond: 0, bytesPerSecond: 0, watchesMax: 0, waitersMax: 0 },
  // More than the kernel hands over at once, so that clients which all come back together do not push each other out.
  handshakes: { perAddressMax: 2_048, allMax: 2_048 },
  readThrottle: { heldBytesMax: 64 * 1024 * 1024 },
  // Dozens of the largest pages; a client waits for a second at most because of others that do not read.
  responses: {
    sendingBytesMax: 64 * 1024 * 1024,
    smallBytesMax: 16 * 1024,
    slowReaderMs: 60_000,
    slowReaderContendedMs: 1_000,
  },
  // Sixty-four of the largest values at once; or small bodies of all ten thousand connections. A client that sends less
  // than 16 KiB a second would not send a value of a MiB within `bodyTimeoutMs` either.
  bodies: { unfinishedBytesMax: 64 * 1024 * 1024, smallBytesMax: 4 * 1024, stillMs: 1_000, flowBytesMin: 16 * 1024 },
  // Some ten milliseconds of work. A page may be short, so this does not affect clients with small values.
  pageBytesMax: 1024 * 1024,
  watch: {
    socketsMax: 5_000,
    // What one message can renew: a client that keeps more of them alive has another connection.
    leasesPerSocketMax: renewalsMax,
    windowPackets: 64,
    // Four parts of a snapshot: more only moves them into the kernel's buffers, for each of thousands of sockets.
    windowBytes: 1024 * 1024,
    packetBytesMax: 256 * 1024,
    batchesPerPacketMax: 256,
    slowConsumerMs: 60_000,
    slowConsumerContendedMs: 2_000,
    // Sixty-four parts on their way: a client that reads has the next part in milliseconds, one that does not costs no more.
    sendingBytesMax: 16 * 1024 * 1024,
    smallBytesMax: 256 * 1024,
    inboundMessagesMax: 64,
    // Some keepalives of a client on a slow line; and a hundred pieces of 64 KiB from clients that send without reading.
    inbound: { connectionBytesMax: 4 * 1024, allBytesMax: 8 * 1024 * 1024 },
    // A thousand of the largest messages; parsed, they may take several times as much.
    backlogBytesMax: 64 * 1024 * 1024,
    targetCharactersMax: 16 * 1024 * 1024,
    progressIntervalMs: 10_000,
    pingIntervalMs: 10_000,
    pingTimeoutMs: 10_000,
    unknownCallerMs: 5_000,
    messageBytesMax: 64 * 1024,
    futureWaitMs: 5_000,
  },
};
