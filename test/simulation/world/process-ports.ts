/**
 * A simulated process's ports other than its disk: data directory records, peer streams and
 * snapshot transfer.
 */

import type { Timers } from "../../../src/core/replica/ports.ts";
import type { Established } from "../../../src/node/bootstrap/establish.ts";
import type { DirectoryRecords } from "../../../src/node/bootstrap/ports.ts";
import { DiedAtWrite } from "./data-directory.ts";
import type { NodeWorld, Process } from "./node-world.ts";
import { PeerLinks, type SimIncarnation } from "./peer-links.ts";
import type { SimNode } from "./sim-node.ts";
import { SimTransfer } from "./sim-transfer.ts";

/**
 * The probability of a crash while the process writes `IDENTITY` or `PEERS`, before or after the
 * write is durable.
 */
const diesAtRecord = 0.003;

/** The records in the node's current data directory. */
export function recordsOf(
  node: SimNode,
  world: Pick<NodeWorld<SimNode>, "streams" | "injectsFaults">,
): DirectoryRecords {
  const { directory } = node;
  const { streams } = world;
  const write = (change: () => void): void => {
    const isFatal = world.injectsFaults() && streams.directories.chance(diesAtRecord);
    if (!isFatal || streams.directories.chance(0.5)) change();
    if (!isFatal) return;
    node.counts.crashesAtRecord++;
    throw new DiedAtWrite(streams.directories.magnitude(10, 5000));
  };
  return {
    readIdentity: () => directory.identity,
    writeIdentity: (identity) =>
      write(() => {
        directory.identity = identity;
      }),
    readPeers: () => ({ incarnations: directory.known, damaged: undefined }),
    writePeers: (incarnations) =>
      write(() => {
        directory.known = incarnations;
      }),
  };
}

/** Creates the peer streams for a process that is about to be created. */
export function openLinks(
  node: SimNode,
  world: NodeWorld<SimNode>,
  {
    run,
    established,
    process,
  }: {
    readonly run: SimIncarnation;
    readonly established: Established;
    readonly process: () => Process;
  },
): PeerLinks {
  const { clock } = node;
  const { streams, options, calls } = world;
  return new PeerLinks(run, {
    records: recordsOf(node, world),
    nowMs: () => clock.monotonicMs(),
    peerTimeoutMs: options.tickMs * options.electionTicks,
    service: () => process().service,
    isAliveElsewhere: (other) => calls().isLinked(other, node),
    onFirstContact: established.reachedPeer,
    onOutdated: (by, detail) => void node.later(0, () => node.refused(`${by}: ${detail}`)),
    carry: (envelope) => {
      if (!world.isMuted) calls().carry(node, envelope);
    },
    onDropped: (peer) => {
      if (streams.net.chance(options.network.unreachableReport))
        node.enter(
          process(),
          () =>
            void node.later(streams.net.exponential(20), () => process().service.unreachable(peer)),
        );
    },
  });
}

/** Creates the snapshot transfer for a process that is about to be created. */
export function openTransfer(
  node: SimNode,
  world: NodeWorld<SimNode>,
  host: {
    readonly incarnationId: string;
    readonly timers: Timers;
    readonly process: () => Process;
  },
): SimTransfer {
  const { scheduler, options, link } = world;
  const { disk, counts } = node;
  return new SimTransfer(
    {
      scheduler,
      disk,
      counts,
      ...host,
      send: (call) => link().send({ ...call, from: node, sender: host.process() }),
      enter: (act) => node.enter(host.process(), act),
    },
    options,
    {
      currentTerm: () => host.process().service.position().term,
      leaderId: () => host.process().service.status().leaderId,
      onReceived: (received) => host.process().service.snapshotReceived(received),
    },
  );
}
