/** A simulated cluster whose services are stopped, so that a contract can use their ports. */
import { expect } from "vitest";
import type { NodeId } from "../../src/core/raft/types.ts";
import { scripted } from "../simulation/scripted.ts";
import type { SimNode } from "../simulation/world/sim-node.ts";

/** Nodes n0 to n3, without faults. */
export async function idleCluster() {
  const { cluster, runUntil } = scripted(4);
  const { scheduler, nodes } = cluster;
  const until = async (isDone: () => boolean): Promise<void> => {
    scheduler.touched();
    await scheduler.settled();
    expect(await runUntil(isDone), isDone.toString()).toBe(true);
  };
  await until(() => nodes.every(({ alive }) => alive));
  for (const { process } of nodes) process.service.stop();
  // The invariants describe Raft's messages, and a contract sends arbitrary ones.
  cluster.invariants.onSend = () => undefined;

  return {
    cluster,
    until,
    /** Returns the node, after restarting it if it is down. */
    open: async (id: NodeId): Promise<SimNode> => {
      const node = cluster.machineAt(cluster.numberOf(id));
      if (node.alive) return node;
      node.start();
      await until(() => node.alive);
      node.process.service.stop();
      return node;
    },
    /** Runs the cluster until `promise` has settled. */
    settled: async <Value>(promise: Promise<Value>): Promise<Value> => {
      let isSettled = false;
      void Promise.allSettled([promise]).then(() => {
        isSettled = true;
      });
      await until(() => isSettled);
      return promise;
    },
  };
}
