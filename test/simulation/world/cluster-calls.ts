import type { CallNode, NodeCall } from "../../../api/ports.ts";
import type { NodeId } from "../../../src/core/raft/types.ts";
import type { ClusterInfo, DiscoveryRequest } from "../../../src/node/transport/cluster-info.ts";
import type { NetworkModel } from "./network-model.ts";
import { callNode } from "./node-calls.ts";
import type { Envelope } from "./peer-links.ts";
import type { RandomStreams } from "./random.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";
import { SnapshotLink } from "./snapshot-link.ts";
import { StreamDialer, type StreamDialerWorld } from "./stream-dialer.ts";

export type CallsWorld = {
  readonly scheduler: Scheduler;
  readonly streams: RandomStreams;
  readonly network: () => NetworkModel<Envelope>;
  readonly isCalm: () => boolean;
  /** The machine that listens at a node's address. */
  readonly machineOf: (id: NodeId) => SimNode;
};

/**
 * Peer traffic other than Raft messages: connection setup, snapshot chunks, forwarded API requests
 * and cluster formation queries.
 */
export class ClusterCalls {
  readonly streams: StreamDialer;
  readonly link: SnapshotLink;
  readonly #world: CallsWorld;

  constructor(world: StreamDialerWorld) {
    this.#world = world;
    this.streams = new StreamDialer(world);
    this.link = new SnapshotLink(world, this.streams);
  }

  /** Sends a request from the API of `from` to another node's API. */
  callNode(from: SimNode, call: NodeCall): ReturnType<CallNode> {
    return callNode(this.#world, from, call);
  }

  /**
   * Queries the identity of the machine at the address of `to`. The response is null if the query
   * fails.
   */
  queryIdentity(
    from: SimNode,
    to: NodeId,
    onResponse: (answer: ClusterInfo | null) => void,
    discovery?: DiscoveryRequest,
  ): void {
    const { scheduler, streams, isCalm } = this.#world;
    const network = this.#world.network();
    const random = streams.directories;
    const machine = this.#world.machineOf(to);
    const fails = (a: SimNode, b: SimNode): boolean =>
      network.isBlocked(a.index, b.index) || (!isCalm() && random.chance(0.1));
    const silent = (): void =>
      void scheduler.after(random.between(1, 1000), () => onResponse(null));
    const respond = (answer: ClusterInfo | null): void => {
      if (answer === null) silent();
      else
        scheduler.after(
          network.distanceMs(machine.index, from.index) + random.exponential(3),
          () => (fails(machine, from) ? silent() : onResponse(answer)),
        );
    };
    scheduler.after(
      network.firstRequestMs(from.index, machine.index) + random.exponential(3),
      () => (fails(from, machine) ? silent() : machine.respondTo(discovery, respond)),
    );
  }
}
