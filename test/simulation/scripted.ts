import { expect } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { anyone } from "../../src/core/machine/caller.ts";
import type { MembershipChange } from "../../src/core/raft/types.ts";
import { ProbeWrites } from "./clients/probe-writes.ts";
import { addressOf } from "./faults/operators.ts";
import { drawPlan, type RunOptions } from "./faults/plan.ts";
import { Cluster } from "./world/cluster.ts";
import { calmDisk } from "./world/disk-model.ts";
import { calmNetwork } from "./world/network-model.ts";
import type { SimNode } from "./world/sim-node.ts";
import { Trace } from "./world/trace.ts";

/**
 * A simulated cluster without random faults. The first `voters` nodes are started; the spares are
 * not.
 */
export function scripted(voters: number, spares = 0, settings: Partial<RunOptions> = {}) {
  const { options } = drawPlan(1, { durationMs: 0, serviceOnly: true });
  const clockRates = Array.from({ length: voters + spares }, () => 1);
  const cluster = new Cluster(
    {
      ...options,
      nodes: voters,
      spares,
      clockRates,
      network: calmNetwork,
      disk: calmDisk,
      stateBytesMax: 2 ** 30,
      ...settings,
    },
    {
      trace: new Trace({ fullTrace: false }),
      report: (check, detail) => findings.push(`${check}: ${detail}`),
    },
  );
  const findings: string[] = [];
  const { scheduler, nodes } = cluster;
  cluster.endFaults(new Set(nodes.map(({ index }) => index)));
  for (const node of nodes.slice(0, voters)) node.start();
  cluster.calls.streams.dial();

  const runUntil = async (
    isDone: () => boolean,
    forMs = 20 * cluster.electionMs,
  ): Promise<boolean> => {
    const untilMs = scheduler.nowMs + forMs;
    while (!isDone() && scheduler.next(untilMs))
      if (scheduler.hasPromises) await scheduler.settled();
    expect(findings).toEqual([]);
    return isDone();
  };
  const pass = () => runUntil(() => false, 4 * cluster.electionMs);
  const request = (change: MembershipChange) =>
    cluster.leader()?.call(
      { what: "a membership change", withinMs: 5000 },
      (service) => service.changeMembership(change, { caller: anyone, timeoutMs: 5000 }),
      () => undefined,
    );
  const change = async (wanted: MembershipChange) => {
    request(wanted);
    await pass();
  };
  return {
    cluster,
    node: (index: number) => at(nodes, index),
    runUntil,
    pass,
    request,
    change,
    addVoter: async (node: SimNode) => {
      node.start();
      await change({ kind: "addLearner", id: node.id, address: addressOf(node.id) });
      await change({ kind: "promote", id: node.id });
    },
    acceptsWrite: (...through: readonly SimNode[]) =>
      runUntil(new ProbeWrites().write(cluster, new Set(through.map(({ index }) => index)))),
  };
}
