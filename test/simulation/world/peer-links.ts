import type { NodeId } from "../../../src/core/raft/types.ts";
import type { KeyholdNode } from "../../../src/core/service/node.ts";
import {
  createPeerChecker,
  type PeerChecker,
  type PeerCheckerOptions,
} from "../../../src/node/bootstrap/peer-checker.ts";
import type { PeerDecision, PeerIncarnation } from "../../../src/node/transport/incarnation.ts";
import { IncarnationExchange } from "../../../src/node/transport/incarnation-exchange.ts";

/** One incarnation of a machine, as it presents itself to peers. */
export type SimIncarnation = PeerIncarnation & { readonly index: number };

/** An incarnation report sent on a stream. Each report includes the earlier ones. */
type SentReport = { readonly number: number; readonly report: readonly PeerIncarnation[] };

/**
 * A stream between two incarnations. It stays open until one of them exits or stops accepting the
 * other.
 */
export type SimStream = {
  readonly from: SimIncarnation;
  readonly to: SimIncarnation;
  sent: SentReport | null;
  received: number;
};

/** Accompanies a message: its stream, and the last incarnation report sent on that stream. */
export type Envelope = {
  readonly index: number;
  readonly stream: SimStream;
  readonly sent: SentReport | null;
  readonly senderLinks: PeerLinks;
};

type LinksWorld = Pick<PeerCheckerOptions, "records" | "peerTimeoutMs" | "onOutdated"> & {
  readonly nowMs: () => number;
  readonly service: () => KeyholdNode;
  /** Whether another process with the same node id is connected and accepted. */
  readonly isAliveElsewhere: (run: SimIncarnation) => boolean;
  readonly onFirstContact: () => void;
  /** Delivers an incarnation report to the peer. */
  readonly carry: (envelope: Envelope) => void;
  /** A message for the peer was dropped. */
  readonly onDropped: (peer: NodeId) => void;
};

/**
 * One process's peer streams. Production code decides which peers are accepted and which
 * incarnations are reported to them. This class supplies it with a data directory, a clock and
 * streams.
 */
export class PeerLinks {
  readonly run: SimIncarnation;
  readonly #world: LinksWorld;
  readonly #keeper: PeerChecker;
  readonly #exchange: IncarnationExchange;
  /** The outbound streams that this process believes to be open. */
  readonly #outgoing = new Map<NodeId, SimStream>();
  /** The incarnation of each peer with an open inbound stream. */
  readonly #incoming = new Map<NodeId, SimIncarnation>();
  #reports = 0;

  constructor(run: SimIncarnation, world: LinksWorld) {
    this.run = run;
    this.#world = world;
    const { service } = world;
    this.#keeper = createPeerChecker({
      ...world,
      nodeId: run.nodeId,
      self: run,
      instanceOf: (id) => service().instanceOf(id),
      memberIds: () => service().memberIds(),
      warn: () => undefined,
    });
    this.#exchange = new IncarnationExchange({
      incarnations: this.#keeper.incarnations,
      onFirstContact: world.onFirstContact,
      peers: () => this.#outgoing.keys(),
      send: (peer, incarnations) => {
        const claims = [...incarnations].map(([nodeId, known]) => ({ nodeId, ...known }));
        this.#send(peer, { number: ++this.#reports, report: claims });
      },
      closeOthers: ({ nodeId, incarnationId }) => {
        if (this.#incoming.get(nodeId)?.incarnationId !== incarnationId)
          this.#incoming.delete(nodeId);
      },
    });
  }

  /** Whether an outbound stream to this incarnation is open. */
  isOpenTo(run: SimIncarnation): boolean {
    return this.#outgoing.get(run.nodeId)?.to === run;
  }

  /** Whether an inbound stream from this incarnation is open. */
  accepts(run: SimIncarnation): boolean {
    return this.#incoming.get(run.nodeId) === run;
  }

  /** Decides whether this process accepts `run`. */
  validate(run: SimIncarnation): PeerDecision {
    const { index: _index, ...claim } = run;
    // In this model, a connected peer is always in contact.
    const situation = { alive: this.#world.isAliveElsewhere(run), activeMs: this.#world.nowMs() };
    const admission = this.#keeper.checkPeer(claim, situation);
    this.#exchange.sendIfChanged();
    return admission;
  }

  /** Accepts messages from this incarnation, and from no other one of the same node. */
  accept(run: SimIncarnation): void {
    this.#incoming.set(run.nodeId, run);
  }

  /** Records an outbound stream to an incarnation that has accepted this process. */
  opened(run: SimIncarnation): void {
    this.#outgoing.set(run.nodeId, { from: this.run, to: run, sent: null, received: 0 });
    this.#exchange.opened(run.nodeId);
  }

  /** Returns the envelope for a message to `peer`, or null if no stream is open. */
  envelopeFor(peer: NodeId): Envelope | null {
    const stream = this.#outgoing.get(peer);
    if (stream === undefined) {
      this.#world.onDropped(peer);
      return null;
    }
    return { index: this.run.index, stream, sent: stream.sent, senderLinks: this };
  }

  /**
   * Returns whether a message on this stream is accepted. Processes the preceding incarnation
   * report first.
   */
  take({ stream, sent, senderLinks }: Envelope): boolean {
    if (stream.to !== this.run || !this.accepts(stream.from)) {
      senderLinks.lost(stream);
      return false;
    }
    if (sent !== null && sent.number > stream.received) {
      stream.received = sent.number;
      const { index: _index, ...sender } = stream.from;
      // Simulated `PEERS` writes are synchronous, so there is no write to wait for.
      void this.#exchange.receive(sender, sent.report);
    }
    return true;
  }

  /** A message on this stream found no receiver, or one that does not accept the sender. */
  lost(stream: SimStream): void {
    const peer = stream.to.nodeId;
    if (this.#outgoing.get(peer) === stream) this.#outgoing.delete(peer);
    this.#world.onDropped(peer);
  }

  /** Breaks the outbound stream to `peer`. */
  close(peer: NodeId): void {
    this.#outgoing.delete(peer);
  }

  /** Resends the incarnation report to all peers. */
  repeat(): void {
    this.#exchange.sendAll();
  }

  #send(peer: NodeId, sent: SentReport): void {
    const stream = this.#outgoing.get(peer);
    if (stream === undefined) return;
    stream.sent = sent;
    this.#world.carry({ index: this.run.index, stream, sent, senderLinks: this });
  }
}
