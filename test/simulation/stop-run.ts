/** Runs `keyhold ok-to-stop` beside simulated nodes, and stops them as a supervisor would. */
import { toNodeId } from "../../src/core/raft/types.ts";
import { announceShutdown, awaitStopPermit } from "../../src/server/await-stop-permit.ts";
import { selfManaged } from "./autopilot-run.ts";
import { ProbeWrites } from "./clients/probe-writes.ts";
import type { RunOptions } from "./faults/plan.ts";
import type { SimNode } from "./world/sim-node.ts";
import { clusterName } from "./world/startup.ts";

const tickMs = 50;
const electionTicks = 10;

/** A running cluster whose nodes can ask to stop. */
export async function supervised(seed: number, settings: Partial<RunOptions> = {}) {
  const run = selfManaged(seed, { tickMs, electionTicks, ...settings });
  const { set, cluster } = run;
  const { scheduler } = cluster;
  set.scale(set.clusterSize);
  await run.settle();

  const after = (delayMs: number, act: () => void) =>
    void scheduler.after(delayMs, () => {
      scheduler.touched();
      act();
    });
  /** Runs the command on a node's machine, in a process of its own. */
  const command = (request: typeof awaitStopPermit, machine: string, name = machine) =>
    request(
      {
        clusterName,
        tickMs,
        electionTicks,
        peerHost: machine,
        peerPort: 1,
        discovery: set.discoveryOf(toNodeId(name)),
      },
      {
        ...set.portsOf(set.nodeOf(machine), (act) => after(0, act)),
        monotonicMs: () => scheduler.nowMs,
        pause: (delayMs) => new Promise((resolve) => after(delayMs, resolve)),
      },
      (blocker) => set.log(`${name} must not stop yet: ${blocker}`),
    );
  return {
    ...run,
    after,
    /** Connects idle Socket.IO clients. A node that stops sends 100 of them away each second. */
    connect: (node: SimNode, clients: number) =>
      Array.from({ length: clients }, () => node.listener?.api.connect()),
    okToStop: (machine: string, name?: string) => command(awaitStopPermit, machine, name),
    shutDown: (machine: string) => command(announceShutdown, machine),
  };
}

/**
 * Replaces all machines at once, among partitions and pauses. A node is signalled up to eight
 * seconds after its permit, takes up to 25 to send its clients away, and its new machine takes up to
 * 40 to start. A majority must be neither stopping nor down throughout, and every machine must be
 * replaced in the end. Returns how many were down at most, and throws on a finding.
 */
export async function runExpiry(seed: number): Promise<number> {
  const { set, cluster, clockRates, fail, runUntil, settle, after, connect, okToStop } =
    await supervised(seed);
  const random = cluster.streams.checks;
  const nodes = set.mounted;
  const all = new Set(nodes.map(({ index }) => index));
  const down = new Set<string>();
  let downMax = 0;
  let replaced = 0;
  // A permit lasts ten seconds on the leader's clock, which some runs speed up to twice the rate.
  const fastestClock = Math.max(1, ...clockRates);

  for (const node of nodes) {
    connect(node, random.pick([0, 300, 2500]));
    const replace = () => {
      if (node.stopping) return after(100, replace);
      node.crash({ downMs: null });
      after(random.between(1000, 40_000), () => {
        down.delete(node.id);
        replaced++;
        if (!node.up) node.start();
      });
    };
    const stop = () => {
      set.log(`${node.id} stops`);
      downMax = Math.max(downMax, down.add(node.id).size);
      node.stop({ downMs: null, graceMs: 35_000 });
      replace();
    };
    const ask = () =>
      void okToStop(node.id).then(({ kind }) => {
        if (kind !== "permitted") return after(1000, ask);
        set.log(`${node.id} may stop`);
        after(random.between(0, 8000) / fastestClock, stop);
      });
    after(random.between(0, 2000), ask);
  }

  const hasLostMajority = () => 2 * downMax >= nodes.length;
  for (let step = 0; step < 8 && replaced < nodes.length; step++) {
    await runUntil(hasLostMajority, random.between(10, 50));
    const durationMs = random.magnitude(1, 40) * cluster.electionMs;
    cluster.inflict(
      random.chance(0.3)
        ? { kind: "partition", salt: random.integer(0, 0x7fff_ffff), durationMs }
        : { kind: "pause", node: -1, durationMs, keepsInbound: random.chance(0.5) },
    );
    new ProbeWrites().write(cluster, all, 3);
  }
  await runUntil(() => hasLostMajority() || replaced === nodes.length, 2000);
  if (hasLostMajority()) fail(`stop rule: ${downMax} of ${nodes.length} voters were stopped`);
  if (replaced < nodes.length) fail(`liveness: only ${replaced} machines were replaced`);
  cluster.endFaults(all);
  await settle();
  return downMax;
}
