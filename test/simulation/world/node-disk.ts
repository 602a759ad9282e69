import { toClusterTimeMs, toLogIndex, toTerm } from "../../../src/core/raft/types.ts";
import { DiskModel } from "./disk-model.ts";
import type { NodeView } from "./node-view.ts";
import type { NodeWorld } from "./node-world.ts";

type Machine = Omit<NodeView, "disk"> & {
  readonly disk: DiskModel;
  crash(options: { readonly downMs: number | null }): void;
};

/** Creates an empty disk for `node`, with the invariant checks attached to each write. */
export function diskOf<Node extends Machine>(node: Node, world: NodeWorld<Node>): DiskModel {
  const { scheduler, streams, options, membership, trace, invariants } = world;
  const base = {
    lastIncludedIndex: toLogIndex(0),
    lastIncludedTerm: toTerm(0),
    clusterTimeMs: toClusterTimeMs(0),
    membership,
  };
  return new DiskModel(
    {
      scheduler,
      random: streams.disk,
      beforeLogWrite: (write) => invariants().beforeLogWrite(node, write),
      afterLogWrite: (write) => invariants().afterLogWrite(node, write),
      afterTablesWrite: (writes) => invariants().afterTablesWrite(node, writes),
      afterInstall: (snapshot, batch) => invariants().afterInstall(node, snapshot, batch),
      afterMark: () => world.divergence?.onMarked(node),
      afterReplace: (wasMarked) => world.divergence?.onInstalled(node, wasMarked),
      failed: (why) => {
        trace.log(scheduler.nowMs, `${node.id} dies: ${why}`);
        node.crash({ downMs: streams.disk.magnitude(10, 5000) });
      },
    },
    { start: { base }, rates: options.disk },
  );
}
