import type { Membership } from "../../../src/core/raft/types.ts";
import type { Invariants } from "../checks/invariants.ts";
import type { Operators } from "../faults/operators.ts";
import type { StaleNodes } from "../faults/stale-nodes.ts";
import type { NetworkModel } from "./network-model.ts";
import type { Envelope } from "./peer-links.ts";
import type { RandomStreams } from "./random.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";

/** The part of a cluster that fault injectors and operators use. */
export interface ClusterView {
  readonly scheduler: Scheduler;
  readonly streams: RandomStreams;
  readonly invariants: Invariants;
  /** The initial membership. */
  readonly membership: Membership;
  readonly network: NetworkModel<Envelope>;
  readonly staleNodes: StaleNodes;
  readonly operators: Operators;
  readonly nodes: readonly SimNode[];
  /** Nodes that have been started and are not permanently gone. */
  readonly living: readonly SimNode[];
  /** The index of the first node that is not an initial member. */
  readonly spareFrom: number;
  /** The minimum election timeout, on an accurate clock. */
  readonly electionMs: number;
  readonly heartbeatMs: number;
  /** True once fault injection has ended. */
  readonly calm: boolean;
  /** Announces a fault on `node`, so that probe clients test for its effects. */
  probeNode(node: SimNode, durationMs: number): void;
  /** Requests a leadership transfer to `node`. */
  handOver(node: SimNode): void;
  /** The leader with the highest term, if there is one. */
  leader(): SimNode | null;
  numberOf(nodeId: string): number;
}
