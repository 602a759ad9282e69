/**
 * The production network: one ordered HTTP stream to each peer and one from each, a liveness
 * connection beside each stream, and single requests for snapshot chunks. It owns all peer sockets
 * and the keepalive timer, and delivers nothing once `close` has been called.
 */

import { LogThrottle } from "../../core/flow/log-throttle.ts";
import type { MemberAddress, Message, NodeId } from "../../core/raft/types.ts";
import { onCaWithdrawn } from "../security/tls/withdrawal.ts";
import type { PeerAccess } from "./authentication.ts";
import { ChunkClient } from "./chunk-client.ts";
import type { OnSnapshotChunk } from "./chunk-route.ts";
import type { ClusterInfo, DiscoveryRequest } from "./cluster-info.ts";
import { type ForeignCaller, formingClusterId, type Identity } from "./handshake.ts";
import {
  acceptAll,
  type CheckPeer,
  type Incarnation,
  type IncarnationRecords,
  type OtherIncarnation,
  type PeerDecision,
  type PeerIncarnation,
} from "./incarnation.ts";
import { IncarnationExchange } from "./incarnation-exchange.ts";
import { encodeReport } from "./incarnation-report.ts";
import type { OnMessage } from "./incoming-stream.ts";
import { intervalsPerTimeout, keepaliveMs } from "./keepalive.ts";
import { Liveness, type LivenessEvent } from "./liveness.ts";
import { OutgoingStream } from "./outgoing-stream.ts";
import type { PeerCredentials } from "./peer-connection.ts";
import { type ListenAddress, PeerServer } from "./peer-server.ts";
import { probePeer } from "./probe.ts";
import type { PeerRejection } from "./rejection.ts";
import type { ChunkHeader, ChunkResponse } from "./snapshot-chunks.ts";

export type HttpTransportOptions = {
  /** Nodes with different cluster ids reject each other. Printable ASCII. */
  readonly clusterId: string;
  readonly nodeId: NodeId;
  /** Presented in every request and response. */
  readonly self: Incarnation;
  readonly listen: ListenAddress;
  /**
   * About one election timeout. A peer that does not accept, read or respond for this long is
   * disconnected.
   */
  readonly peerTimeoutMs: number;
  /** The limit, per peer, on bytes that are queued and not yet handed to the operating system. */
  readonly bufferBytesMax: number;
  /** How peers authenticate on connections without TLS. */
  readonly access: PeerAccess;
  /**
   * This node's certificate and the cluster CA. Without them the node neither accepts nor opens TLS
   * connections.
   */
  readonly credentials?: PeerCredentials | undefined;
  /** Returns a number in [0, 1), for reconnect jitter. */
  readonly random?: () => number;
  /**
   * Called for each message, in the order in which its sender sent it. Exceptions are not caught.
   */
  readonly onMessage: OnMessage;
  /** Called for each complete snapshot chunk. By default all chunks are rejected. */
  readonly onSnapshotChunk?: OnSnapshotChunk;
  /** Called about once a second while the bytes of a chunk keep arriving. */
  readonly onSnapshotProgress?: (header: ChunkHeader) => void;
  /**
   * A message to `peer` was dropped, or a stream to or from it broke. Calls are batched, and never
   * made from within `send`.
   */
  readonly onUnreachable: (peer: NodeId) => void;
  /**
   * The main thread of `peer` is blocked. Without this callback the node sends no liveness signals.
   */
  readonly onStalled?: (peer: NodeId) => void;
  readonly onEvent?: (event: TransportEvent) => void;
  /**
   * This node's peer URL, once it is known. It is sent to peers, which may not have it in their
   * membership yet.
   */
  readonly ownUrl?: () => string | null;
  /** Whether a node was removed from the cluster. Its requests are rejected. */
  readonly isRemoved?: (caller: NodeId) => boolean;
  /**
   * Checks the incarnation of each incoming request and of each node that accepts a stream. By
   * default all are accepted.
   */
  readonly checkPeer?: CheckPeer;
  /** The incarnation records to exchange with peers. By default none are exchanged. */
  readonly incarnations?: IncarnationRecords;
  /**
   * Called once, when the first peer has accepted this incarnation and before any message is sent.
   */
  readonly onFirstContact?: () => void;
  /**
   * A peer has rejected this incarnation permanently, with `member_removed` or a code of its
   * `checkPeer`. May be called repeatedly.
   */
  readonly onRejectedPermanently?: (by: NodeId, code: string, detail: string) => void;
  /** The response for nodes that want to join. By default there is none. */
  readonly onClusterInfo?: (
    discovery: DiscoveryRequest | undefined,
  ) => ClusterInfo | undefined | Promise<ClusterInfo>;
};

/** Events for the log. */
export type TransportEvent =
  | LivenessEvent
  | { readonly kind: "outgoingOpened"; readonly peer: NodeId }
  | {
      readonly kind: "reachedElsewhere";
      readonly peer: NodeId;
      readonly peerUrl: string;
      readonly announcedUrl: string;
    }
  | {
      readonly kind: "outgoingClosed";
      readonly peer: NodeId;
      readonly reason: string;
      /** The HTTP status, if the peer rejected the stream. */
      readonly status?: number | undefined;
    }
  | { readonly kind: "incomingOpened"; readonly peer: NodeId }
  | { readonly kind: "incomingClosed"; readonly peer: NodeId; readonly reason: string }
  /**
   * `suppressed` counts the rejections with the same address and code since the last such event.
   */
  | ({ readonly kind: "callerRefused"; readonly suppressed: number } & PeerRejection)
  | {
      readonly kind: "frameTooLarge";
      readonly peer: NodeId;
      readonly messageKind: Message["kind"];
      readonly bytes: number;
    };

/**
 * The `received` counters start with the process, the others when `setPeers` last added the peer.
 */
export type PeerStats = {
  readonly connected: boolean;
  readonly receiving: boolean;
  readonly sentFrames: number;
  readonly sentBytes: number;
  readonly bufferedBytes: number;
  readonly receivedFrames: number;
  readonly receivedBytes: number;
  readonly droppedFrames: number;
  readonly reconnects: number;
  readonly lastError: string | null;
};

/** How long a closing stream may take to send the rest of its buffer. */
const lingerMsMax = 200;

/**
 * Incarnation reports (a few KiB each) are repeated, because a receiver ignores them until it knows
 * that the sender is a member.
 */
const reportTicks = 2 * intervalsPerTimeout;

/**
 * A node of another cluster is forgotten after this many peer timeouts without contact. It
 * reconnects twice in each.
 */
const foreignTimeouts = 10;
const foreignPeersMax = 32;

const rejectChunk: OnSnapshotChunk = () =>
  Promise.resolve({ kind: "refused", reason: "this node does not accept snapshots" });

/** Ordered, lossy delivery between the nodes of one cluster. */
export class HttpTransport implements AsyncDisposable {
  readonly #options: HttpTransportOptions;
  readonly #identity: Identity;
  readonly #outgoing = new Map<NodeId, OutgoingStream>();
  readonly #chunks: ChunkClient;
  /**
   * Connected nodes that `setPeers` did not list. A leader that this node does not know yet still
   * needs its responses.
   */
  readonly #nonMembers = new Set<NodeId>();
  readonly #closing = new Set<Promise<void>>();
  readonly #unreachable = new Set<NodeId>();
  readonly #exchange: IncarnationExchange;
  readonly #server: PeerServer;
  readonly #liveness: Liveness;
  readonly #timer: NodeJS.Timeout;
  readonly #rejectionLog = new LogThrottle({ quietMs: 10_000, keysMax: 256 });
  #members: ReadonlyMap<NodeId, MemberAddress> = new Map();
  /** By peer URL, with the tick of the last contact. */
  readonly #foreign = new Map<string, { readonly peer: ForeignCaller; readonly tick: number }>();
  #isFlushScheduled = false;
  #refused = 0;
  #ticks = 0;
  #closed: Promise<void> | null = null;

  private constructor(
    options: HttpTransportOptions,
    parts: { identity: Identity; server: PeerServer; timer: NodeJS.Timeout },
  ) {
    this.#options = options;
    this.#identity = parts.identity;
    this.#chunks = new ChunkClient(parts.identity);
    this.#server = parts.server;
    this.#timer = parts.timer;
    const intervalMs = keepaliveMs(options.peerTimeoutMs);
    this.#liveness = new Liveness({
      identity: parts.identity,
      intervalMs,
      onEvent: (event) => options.onEvent?.(event),
    });
    this.#exchange = new IncarnationExchange({
      incarnations: options.incarnations,
      onFirstContact: options.onFirstContact ?? (() => undefined),
      peers: () => this.#outgoing.keys(),
      send: (peer, incarnations) => {
        const stream = this.#outgoing.get(peer);
        if (stream?.sendFrame(encodeReport(incarnations)) === true) this.#flushSoon();
      },
      closeOthers: (news) => this.#server.closeOtherIncarnation(news),
    });
    // Outgoing connections are few, so all are replaced. A liveness connection closes with its
    // stream, and the port closes the incoming ones.
    if (options.credentials !== undefined)
      onCaWithdrawn(options.credentials, () => {
        this.#chunks.disconnect("a CA was withdrawn");
        for (const stream of this.#outgoing.values()) stream.verifyAgain();
      });
  }

  /**
   * Resolves when the peer port accepts streams. Rejects with PeerListenError if it cannot be
   * opened.
   */
  static async open(options: HttpTransportOptions): Promise<HttpTransport> {
    const { clusterId, nodeId, self, listen, peerTimeoutMs } = options;
    const identity = {
      clusterId,
      nodeId,
      self,
      access: options.access,
      credentials: options.credentials,
    };
    const server = await PeerServer.open({
      identity,
      listen,
      peerTimeoutMs,
      ownUrl: options.ownUrl ?? (() => null),
      memberUrl: (peer) => transport.#members.get(peer)?.peerUrl,
      onMessage: (message) => options.onMessage(message),
      onReport: (sender, incarnations) => transport.#exchange.receive(sender, incarnations),
      pendingWrite: () => options.incarnations?.pendingWrite(),
      onStalled: (peer) => {
        transport.#outgoing.get(peer)?.peerStalled();
        options.onStalled?.(peer);
      },
      onSnapshotChunk: options.onSnapshotChunk ?? rejectChunk,
      onSnapshotProgress: options.onSnapshotProgress,
      isRemoved: options.isRemoved ?? (() => false),
      checkPeer: (incarnation, other) => transport.#checkPeer(incarnation, other),
      onClusterInfo: options.onClusterInfo ?? (() => undefined),
      onForeignCaller: (caller) => transport.#noteForeign(caller),
      onOpened: (peer) => transport.#incomingOpened(peer),
      onClosed: (peer, reason) => transport.#incomingClosed(peer, reason),
      onRejected: (rejection) => transport.#callerRejected(rejection),
    });
    // No stream can have arrived yet: the await above settles in the event-loop iteration that
    // opened the port.
    const timer = setInterval(() => transport.#tick(), keepaliveMs(peerTimeoutMs));
    const transport = new HttpTransport(options, { identity, server, timer });
    return transport;
  }

  /** The listening address, with the actual port. */
  get address(): ListenAddress {
    return this.#server.address;
  }

  /**
   * Never blocks. A message that cannot be sent is dropped, and `onUnreachable` is called later.
   */
  send(message: Message): void {
    const stream = this.#outgoing.get(message.to) ?? this.#streamTo(message.to);
    if (stream?.send(message) !== true) this.#reportUnreachable(message.to);
    else if (!this.#isFlushScheduled) this.#flushSoon();
  }

  /** Writes the queued messages now, instead of when the current call has returned. */
  flush(): void {
    for (const stream of this.#outgoing.values()) stream.flush();
    this.#isFlushScheduled = false;
  }

  /**
   * Sends one snapshot chunk. Rejects if the peer has neither responded nor reported progress for
   * `timeoutMs`, although the chunk may have arrived.
   */
  async sendChunk(
    to: NodeId,
    header: ChunkHeader,
    chunk: Uint8Array,
    timeoutMs: number,
  ): Promise<ChunkResponse> {
    const peerUrl = this.#outgoing.get(to)?.currentUrl;
    if (peerUrl === undefined) throw new Error(`${to} is not among the peers`);
    return this.#chunks.send({ to, peerUrl, header, chunk, timeoutMs });
  }

  /**
   * Resolves with why `peer`, which may be this node, cannot be reached at `peerUrl`, or with
   * undefined if it can.
   */
  probe(peer: NodeId, peerUrl: string, timeoutMs: number): Promise<string | undefined> {
    return probePeer(this.#identity, { peer, peerUrl, timeoutMs });
  }

  /**
   * Sets the nodes to keep streams to, ignoring this node. A stream to an unchanged address stays
   * open.
   */
  setPeers(peers: ReadonlyMap<NodeId, MemberAddress>): void {
    if (this.#closed !== null) return;
    this.#members = peers;
    for (const peer of peers.keys()) this.#nonMembers.delete(peer);
    for (const [peer, stream] of this.#outgoing) {
      if (this.#nonMembers.has(peer) || peers.get(peer)?.peerUrl === stream.peerUrl) continue;
      this.#outgoing.delete(peer);
      this.#liveness.disconnect(peer);
      // Close gracefully, because the last message to a removed node contains its removal.
      const closing = stream.close(lingerMsMax).finally(() => this.#closing.delete(closing));
      this.#closing.add(closing);
    }
    for (const [peer, { peerUrl }] of peers) {
      if (peer !== this.#identity.nodeId && !this.#outgoing.has(peer))
        this.#outgoing.set(peer, this.#connect(peer, peerUrl));
    }
  }

  stats(): ReadonlyMap<NodeId, PeerStats> {
    const stats = new Map<NodeId, PeerStats>();
    for (const [peer, stream] of this.#outgoing)
      stats.set(peer, { ...stream.stats(), ...this.#server.stats(peer) });
    return stats;
  }

  /**
   * The authenticated nodes of other clusters that have recently called this node, or responded at
   * a member's address.
   */
  foreignPeers(): readonly ForeignCaller[] {
    return [...this.#foreign.values()].map(({ peer }) => peer);
  }

  /**
   * Counts rejected requests, and unauthenticated connections that were closed because there were
   * too many.
   */
  unauthenticatedCounts(): { readonly refused: number; readonly closed: number } {
    return { refused: this.#refused, closed: this.#server.unauthenticated().closed };
  }

  /**
   * Flushes queued messages for at most 200 ms, closes all streams, and resolves when the port is
   * free.
   */
  close(): Promise<void> {
    this.#closed ??= this.#shutDown();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #shutDown(): Promise<void> {
    clearInterval(this.#timer);
    this.#chunks.close();
    const streams = [...this.#outgoing.values()];
    this.#outgoing.clear();
    // In parallel: incoming streams need not be read while the outgoing ones drain.
    const closing = streams.map((stream) => stream.close(lingerMsMax));
    await Promise.all([this.#server.close(), this.#liveness.close(), ...closing, ...this.#closing]);
  }

  #connect(peer: NodeId, peerUrl: string): OutgoingStream {
    const { peerTimeoutMs, bufferBytesMax, random, onEvent } = this.#options;
    return OutgoingStream.open({
      identity: this.#identity,
      peer,
      peerUrl,
      bufferBytesMax,
      peerTimeoutMs,
      random: random ?? Math.random,
      onBroken: () => this.#reportUnreachable(peer),
      ownUrl: this.#options.ownUrl ?? (() => null),
      incoming: () =>
        this.#server.stats(peer).receiving ? { peerUrl: this.#server.urlOf(peer) } : undefined,
      checkPeer: (incarnation) =>
        this.#checkPeer(incarnation, this.#server.otherIncarnationOf(incarnation)),
      // Only a known member can reject this node permanently.
      onRejectedPermanently: (code, detail) => {
        if (!this.#nonMembers.has(peer)) this.#options.onRejectedPermanently?.(peer, code, detail);
      },
      onTooLarge: ({ kind }, bytes) =>
        onEvent?.({ kind: "frameTooLarge", peer, messageKind: kind, bytes }),
      onForeign: (responder) => this.#noteForeign(responder),
      onOpened: (url) => {
        this.#exchange.opened(peer);
        if (this.#options.onStalled !== undefined) this.#liveness.connect(peer, url);
        onEvent?.({ kind: "outgoingOpened", peer });
        if (url !== peerUrl)
          onEvent?.({ kind: "reachedElsewhere", peer, peerUrl, announcedUrl: url });
      },
      onClosed: (reason, status) => {
        this.#liveness.disconnect(peer);
        onEvent?.({ kind: "outgoingClosed", peer, reason, status });
      },
    });
  }

  #checkPeer(incarnation: PeerIncarnation, other: OtherIncarnation): PeerDecision {
    const decision = (this.#options.checkPeer ?? acceptAll)(incarnation, other);
    this.#exchange.sendIfChanged();
    return decision;
  }

  #flushSoon(): void {
    this.#isFlushScheduled = true;
    process.nextTick(() => this.#isFlushScheduled && this.flush());
  }

  #tick(): void {
    this.#liveness.tick();
    this.#server.tick();
    for (const stream of this.#outgoing.values()) stream.tick();
    this.#ticks += 1;
    if (this.#ticks % reportTicks === 0) this.#exchange.sendAll();
    for (const [url, { tick }] of this.#foreign)
      if (this.#ticks - tick > foreignTimeouts * intervalsPerTimeout) this.#foreign.delete(url);
  }

  #noteForeign(peer: ForeignCaller): void {
    if (peer.clusterId === formingClusterId) return;
    if (this.#foreign.size < foreignPeersMax || this.#foreign.has(peer.peerUrl))
      this.#foreign.set(peer.peerUrl, { peer, tick: this.#ticks });
  }

  #callerRejected(rejection: PeerRejection): void {
    this.#refused += 1;
    const suppressed = this.#rejectionLog.note(
      `${rejection.remote} ${rejection.code}`,
      performance.now(),
    );
    if (suppressed !== undefined)
      this.#options.onEvent?.({ kind: "callerRefused", suppressed, ...rejection });
  }

  #incomingOpened(peer: NodeId): void {
    this.#options.onEvent?.({ kind: "incomingOpened", peer });
    this.#streamTo(peer)?.reconnectNow();
  }

  /**
   * Returns the stream to `peer`. Opens one to a connected non-member, such as a node whose
   * addition was truncated from the log.
   */
  #streamTo(peer: NodeId): OutgoingStream | undefined {
    const existing = this.#outgoing.get(peer);
    if (existing !== undefined || this.#closed !== null) return existing;
    const peerUrl = this.#server.urlOf(peer);
    if (peerUrl === undefined) return undefined;
    const stream = this.#connect(peer, peerUrl);
    this.#nonMembers.add(peer);
    this.#outgoing.set(peer, stream);
    return stream;
  }

  #incomingClosed(peer: NodeId, reason: string): void {
    this.#options.onEvent?.({ kind: "incomingClosed", peer, reason });
    if (this.#nonMembers.delete(peer)) {
      this.#liveness.disconnect(peer);
      this.#outgoing.get(peer)?.destroy();
      this.#outgoing.delete(peer);
    }
    // When a peer dies, its stream closes before any send to it fails.
    this.#reportUnreachable(peer);
  }

  /** Deferred, because the driver sends in the middle of a step. Each peer is reported once. */
  #reportUnreachable(peer: NodeId): void {
    if (this.#closed !== null) return;
    if (this.#unreachable.size === 0) process.nextTick(() => this.#flushUnreachable());
    this.#unreachable.add(peer);
  }

  #flushUnreachable(): void {
    const peers = [...this.#unreachable];
    this.#unreachable.clear();
    if (this.#closed !== null) return;
    for (const peer of peers) this.#options.onUnreachable(peer);
  }
}
