/** A deterministic in-memory network. A hub delivers one message at a time, on request. */

import type { MemberAddress, Message, NodeId } from "../../src/core/raft/types.ts";
import type { Network } from "../../src/core/replica/ports.ts";

/** A node's handlers for messages and for unreachable peers. */
export type MemoryHandlers = {
  readonly onMessage: (message: Message) => void;
  readonly onUnreachable: (peer: NodeId) => void;
};

type Delivery =
  | { readonly kind: "message"; readonly message: Message }
  | { readonly kind: "unreachable"; readonly at: NodeId; readonly peer: NodeId };

/** A longer queue means that a test forgot to deliver. */
const queueLengthMax = 1_000_000;

/** Connects in-memory networks by node ID. */
export class MemoryHub {
  readonly #nodes = new Map<NodeId, MemoryHandlers & { peers: ReadonlySet<NodeId> }>();
  #queue: Delivery[] = [];

  /** Opens a node's network. `close` simulates a crash, which its peers detect. */
  open(id: NodeId, handlers: MemoryHandlers): Network & { close(): void } {
    const node = { ...handlers, peers: new Set<NodeId>() as ReadonlySet<NodeId> };
    this.#nodes.set(id, node);
    return {
      send: (message) => {
        if (this.#nodes.get(id) !== node) return;
        if (node.peers.has(message.to)) this.#push({ kind: "message", message });
        else this.#push({ kind: "unreachable", at: id, peer: message.to });
      },
      setPeers: (peers: ReadonlyMap<NodeId, MemberAddress>) => {
        node.peers = new Set([...peers.keys()].filter((peer) => peer !== id));
      },
      close: () => {
        if (this.#nodes.get(id) !== node) return;
        this.#nodes.delete(id);
        for (const peer of node.peers) this.#push({ kind: "unreachable", at: peer, peer: id });
      },
    };
  }

  /** Delivers the oldest message or report. Returns false if there is none. */
  deliverOne(): boolean {
    const delivery = this.#queue.shift();
    if (delivery === undefined) return false;
    if (delivery.kind === "unreachable") {
      this.#nodes.get(delivery.at)?.onUnreachable(delivery.peer);
      return true;
    }
    const { message } = delivery;
    const receiver = this.#nodes.get(message.to);
    if (receiver === undefined) this.#nodes.get(message.from)?.onUnreachable(message.to);
    else receiver.onMessage(message);
    return true;
  }

  #push(delivery: Delivery): void {
    if (this.#queue.length >= queueLengthMax) throw new Error(`${queueLengthMax} deliveries wait`);
    this.#queue.push(delivery);
  }
}
