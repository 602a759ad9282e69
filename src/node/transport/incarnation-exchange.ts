/**
 * Spreads the latest known incarnation of each member. A report is the first frame of each stream,
 * and a new one goes to all peers as soon as this node learns more. A node that receives a Raft
 * message therefore knows every incarnation that the sender knew when it sent it.
 */

import type { NodeId } from "../../core/raft/types.ts";
import type { Incarnation, IncarnationRecords, PeerIncarnation } from "./incarnation.ts";

type IncarnationExchangeOptions = {
  /** Without it, no reports are sent and received ones are ignored. */
  readonly incarnations: IncarnationRecords | undefined;
  /**
   * Called once, when the first peer has accepted this incarnation and before any message is sent.
   */
  readonly onFirstContact: () => void;
  readonly peers: () => Iterable<NodeId>;
  /**
   * Sends a report in stream order. It may be dropped while no stream is open, because each new
   * stream begins with one.
   */
  readonly send: (peer: NodeId, incarnations: ReadonlyMap<NodeId, Incarnation>) => void;
  /** Closes the stream of any other incarnation of that node. */
  readonly closeOthers: (news: PeerIncarnation) => void;
};

/** One for each process. */
export class IncarnationExchange {
  readonly #options: IncarnationExchangeOptions;
  #sent: ReadonlyMap<NodeId, Incarnation> | undefined;
  #hadContact = false;

  constructor(options: IncarnationExchangeOptions) {
    this.#options = options;
    this.#sent = options.incarnations?.known();
  }

  /** Call when `peer` has accepted a stream, before any message is sent on it. */
  opened(peer: NodeId): void {
    if (!this.#hadContact) this.#options.onFirstContact();
    this.#hadContact = true;
    this.#sendTo(peer);
  }

  /**
   * Takes a report from the accepted stream of `sender`. If it changes the records, the stream must
   * wait for the returned write.
   */
  receive(
    sender: PeerIncarnation,
    reported: readonly PeerIncarnation[],
  ): Promise<void> | undefined {
    const { incarnations, closeOthers } = this.#options;
    const before = incarnations?.known();
    for (const news of incarnations?.receive(sender, reported) ?? []) closeOthers(news);
    this.sendIfChanged();
    return incarnations?.known() === before ? undefined : incarnations?.pendingWrite();
  }

  /**
   * Reports to all peers if more is known than was last reported. Call after each check of a peer.
   */
  sendIfChanged(): void {
    const known = this.#options.incarnations?.known();
    if (known === this.#sent) return;
    this.#sent = known;
    this.sendAll();
  }

  /** Call periodically: a peer ignores reports until it knows that this node is a member. */
  sendAll(): void {
    for (const peer of this.#options.peers()) this.#sendTo(peer);
  }

  #sendTo(peer: NodeId): void {
    const { incarnations, send } = this.#options;
    if (incarnations !== undefined) send(peer, incarnations.known());
  }
}
