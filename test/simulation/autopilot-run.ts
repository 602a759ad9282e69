/** Runs of nodes that manage their own membership, under the invariants of every other run. */

import { memberName } from "../../src/core/base/member-name.ts";
import { wantedRole } from "../../src/core/raft/registered-ids.ts";
import type { AutopilotOptions } from "../../src/core/service/cluster/autopilot.ts";
import { ProbeWrites } from "./clients/probe-writes.ts";
import { drawPlan, type RunOptions } from "./faults/plan.ts";
import type { SimNode } from "./world/sim-node.ts";
import { replicaName, StatefulSet, voterNames } from "./world/stateful-set.ts";

/** A cluster whose pods have not been created yet. `runUntil` throws at the first finding. */
export function selfManaged(
  seed: number,
  settings: Partial<RunOptions> = {},
  autopilot: Partial<AutopilotOptions> = {},
) {
  const { options } = drawPlan(seed, { durationMs: 0, serviceOnly: true });
  const fail = (detail: string): never => {
    throw new Error(`seed ${seed}: ${detail}\n${set.trace.lines().slice(-40).join("\n")}`);
  };
  const findings: string[] = [];
  const set = new StatefulSet(
    { ...options, stateBytesMax: 2 ** 30, readLeases: false, ...settings },
    (check, detail) => findings.push(`${check}: ${detail}`),
    autopilot,
  );
  const { cluster } = set;
  const { scheduler } = cluster;
  const runUntil = async (isDone: () => boolean, elections: number): Promise<boolean> => {
    const untilMs = scheduler.nowMs + elections * cluster.electionMs;
    while (findings.length === 0 && !isDone() && scheduler.next(untilMs))
      if (scheduler.hasPromises) await scheduler.settled();
    return findings.length === 0 ? isDone() : fail(findings.join("; "));
  };
  const hasSettled = () => {
    const membership = cluster.leader()?.committedMembership;
    if (membership?.votersOutgoing.length !== 0 || membership.voters.length !== set.clusterSize)
      return false;
    return set.mounted.every(
      ({ id, alive }) =>
        alive && membership[wantedRole(id) === "learner" ? "learners" : "voters"].includes(id),
    );
  };
  return {
    clockRates: options.clockRates,
    set,
    cluster,
    fail,
    runUntil,
    pass: (elections: number) => runUntil(() => false, elections),
    /**
     * Runs until the voters are exactly the voter pods' current instances, and the read replica is
     * a learner.
     */
    settle: async () => {
      if (!(await runUntil(hasSettled, 300)))
        fail(`liveness: the members stay ${JSON.stringify(cluster.leader()?.membership)}`);
    },
  };
}

const steps = 25;

/**
 * Loses and returns volumes and scales between three and five, among crashes, partitions and
 * incomplete DNS. Then a bare majority must accept a write, and the whole cluster must settle.
 * Returns the number of removed members, and throws on a finding.
 */
export async function runSelfManaged(seed: number): Promise<number> {
  const { set, cluster, fail, runUntil, pass, settle } = selfManaged(seed);
  const { operators, streams, electionMs } = cluster;
  const random = streams.checks;
  const indexes = (nodes: readonly SimNode[]) => new Set(nodes.map(({ index }) => index));
  const hasQuorum = (nodes: readonly SimNode[]) =>
    operators.canDecide(indexes(nodes.filter(({ directory }) => directory.cluster !== null)));
  /**
   * A lost learner may still be promoted in place of an intact voter, until the leader notices its
   * silence.
   */
  const mayLose = (lost: readonly SimNode[]) => {
    const rest = set.mounted.filter((node) => !lost.includes(node));
    const voters = cluster.leader()?.committedMembership?.voters ?? [];
    const learners = lost.filter(
      ({ id }) => !voters.includes(id) && wantedRole(id) === "voter",
    ).length;
    return (
      hasQuorum(rest.filter(({ id }) => voters.includes(id)).slice(learners)) && hasQuorum(rest)
    );
  };

  set.isListed = () => cluster.calm || random.chance(0.9);
  set.scale(set.clusterSize);
  if (random.chance(0.5)) set.create(replicaName);
  for (let step = 0; step < steps; step++) {
    const node = random.pick(set.mounted);
    const name = memberName(node.id);
    const durationMs = random.magnitude(0.1, 12) * electionMs;
    const earlier = cluster.living.filter(
      (other) => other !== node && memberName(other.id) === name,
    );
    const surplus = set.mounted.filter(({ id }) => voterNames.slice(3).includes(memberName(id)));
    const isFormed = cluster.cluster !== null;
    random.pick([
      () => mayLose([node]) && set.swapVolume(name),
      () => earlier.length > 0 && mayLose([node]) && set.swapVolume(name, random.pick(earlier)),
      () => isFormed && (surplus.length === 0 ? set.scale(5) : mayLose(surplus) && set.scale(3)),
      () =>
        cluster.inflict({
          kind: random.pick(["crash", "crashAtWrite"]),
          node: random.pick([-1, node.index]),
          downMs: durationMs,
        }),
      () =>
        cluster.inflict({ kind: "partition", salt: random.integer(0, 0x7fff_ffff), durationMs }),
      () =>
        cluster.inflict({
          kind: "pause",
          node: random.pick([-1, node.index]),
          durationMs,
          keepsInbound: random.chance(0.5),
        }),
    ])();
    new ProbeWrites().write(cluster, indexes(set.mounted), 3);
    await pass(random.magnitude(0.2, 15));
  }

  if (cluster.cluster !== null && hasQuorum(set.mounted)) {
    let core = set.mounted.filter(({ gone }) => !gone);
    for (const left of random.sample(core, core.length)) {
      const rest = core.filter((node) => node !== left);
      if (hasQuorum(rest)) core = rest;
    }
    set.isFrozen = true;
    set.log(`faults end; the core is ${core.map(({ id }) => id).join()}`);
    cluster.endFaults(indexes(core));
    if (!(await runUntil(new ProbeWrites().write(cluster, indexes(core)), 60)))
      fail("liveness: the majority accepts no write");
    set.isFrozen = false;
  }
  cluster.endFaults(indexes(cluster.nodes));
  cluster.healAll();
  await settle();

  const memberships = cluster.invariants
    .committedEntries()
    .flatMap(({ payload }) => (payload.kind === "membership" ? [payload.membership] : []));
  for (const { voters } of memberships) {
    const names = new Set(voters.map(memberName));
    if (names.size < Math.max(3, voters.length) || names.has(replicaName))
      fail(`changes of members: the voters were ${voters.join()}`);
  }
  return memberships.at(-1)?.removed.length ?? 0;
}
