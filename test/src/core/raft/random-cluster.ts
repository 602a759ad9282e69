/**
 * Drives a cluster at random. One seed decides the ticks, deliveries, losses, crashes and requests.
 * Then all faults heal, and the cluster must make progress.
 */
import { assert } from "../../../../src/core/base/assert.ts";
import { membersOf } from "../../../../src/core/raft/members.ts";
import { membershipOf } from "../../../../src/core/raft/raft.ts";
import type { Input, MembershipChange, Message, NodeId } from "../../../../src/core/raft/types.ts";
import { toLogIndex, toNodeId } from "../../../../src/core/raft/types.ts";
import { type RandomStream, randomStreams, sampleSwarm } from "../../../simulation/world/random.ts";
import { type Checks, committedIndex, watchCluster } from "./cluster-checks.ts";
import {
  type Cluster,
  type ClusterNode,
  compactTo,
  completeWrite,
  crash,
  createCluster,
  deliver,
  endsOf,
  type Flight,
  lose,
  raftOf,
  restart,
  settle as settleFlights,
  stepNode,
} from "./scripted-cluster.ts";

type Rates = Record<keyof typeof ranges, number>;

/** The possible faults. Each run enables some of them, at its own rates. */
const ranges = {
  lose: { on: 0.6, from: 0.01, to: 0.3 },
  duplicate: { on: 0.5, from: 0.01, to: 0.2 },
  reorder: { on: 0.5, from: 0.05, to: 1 },
  crash: { on: 0.6, from: 0.001, to: 0.02 },
  partition: { on: 0.6, from: 0.002, to: 0.02 },
  transfer: { on: 0.4, from: 0.002, to: 0.03 },
  membership: { on: 0.5, from: 0.005, to: 0.05 },
  compact: { on: 0.5, from: 0.005, to: 0.05 },
  campaign: { on: 0.3, from: 0.001, to: 0.02 },
  unreachable: { on: 0.4, from: 0.002, to: 0.03 },
  slowDisk: { on: 0.3, from: 0.3, to: 0.97 },
} as const;

type Run = {
  readonly cluster: Cluster;
  readonly checks: Checks;
  readonly random: RandomStream;
  readonly rates: Rates;
  /** The blocked links, as directed `from>to` pairs. */
  readonly cut: Set<string>;
  readonly slow: Set<NodeId>;
  /** Transfers and compactions go to the leader. At a random node, they seldom have an effect. */
  readonly aimsAtLeader: boolean;
  sequence: number;
  readId: number;
};

/**
 * Runs `seed`, optionally with forged messages from non-members. Throws `InvariantViolation` if a
 * check fails.
 */
export function runRandomCluster(
  seed: number,
  steps: number,
  mode: { readonly nonMembers?: boolean; readonly aimsAtLeader?: boolean } = {},
): Checks {
  const streams = randomStreams(seed);
  const random = streams.workload;
  const voters = random.chance(0.5) ? ["n1", "n2", "n3"] : ["n1", "n2", "n3", "n4", "n5"];
  const options = {
    electionTicks: 5,
    heartbeatTicks: 1,
    inFlightMessagesMax: random.integer(1, 8),
    messageBytesMax: random.pick([1, 200, 1024]),
  };
  const cluster = createCluster({ voters, spares: ["x1", "x2"], options, seed });
  const rates = sampleSwarm(ranges, streams.swarm);
  const checks = watchCluster(cluster);
  const run: Run = {
    cluster,
    checks,
    random,
    rates,
    cut: new Set(),
    slow: new Set(),
    aimsAtLeader: mode.aimsAtLeader === true,
    sequence: 0,
    readId: 0,
  };
  // Usually elect a leader first, since little happens in a cluster without one.
  if (random.chance(0.8)) runWithoutFaults(run, () => leaderOf(cluster) !== undefined);
  for (let i = 0; i < steps; i++) {
    act(run);
    if (mode.nonMembers && streams.net.chance(0.1)) forgeMessage(run, streams.net);
  }
  heal(run);
  return checks;
}

function act(run: Run): void {
  const { cluster, random, rates } = run;
  cluster.nowMs += random.integer(0, 3);
  for (const name of [
    "crash",
    "partition",
    "transfer",
    "membership",
    "compact",
    "campaign",
    "unreachable",
  ] as const) {
    if (random.chance(rates[name])) injectFault(run, name);
  }
  const node = random.pick([...cluster.nodes.values()]);
  const roll = random.fraction();
  if (roll < 0.12) stepIfUp(run, node, { kind: "tick" });
  else if (roll < 0.2) propose(run, node, random.integer(1, 3));
  else if (roll < 0.25) stepIfUp(run, node, { kind: "readIndexWanted", readId: ++run.readId });
  else if (roll < 0.26) stepIfUp(run, node, { kind: "clockEntryWanted" });
  else if (roll < 0.5) write(run, node);
  else deliverOrLose(run);
}

/** Sends a members-only message from a non-member, with values that would do harm. */
function forgeMessage({ cluster }: Run, random: RandomStream): void {
  const node = random.pick([...cluster.nodes.values()]);
  if (node.raft === null) return;
  const term = node.raft.currentTerm + random.integer(0, 2);
  const index = random.integer(0, 50);
  const body = random.pick<object>([
    { kind: "preVoteResponse", voteGranted: true },
    { kind: "voteResponse", voteGranted: true },
    { kind: "appendEntriesAccepted", matchIndex: index },
    {
      kind: "appendEntriesRejected",
      prevLogIndex: index,
      hintIndex: 0,
      hintTerm: 0,
      quarantined: true,
    },
    { kind: "heartbeatResponse", round: index, promiseMs: 100 },
    { kind: "readIndexRequest", readId: index },
    { kind: "readIndexResponse", readId: random.integer(1, 50), index: 0 },
    {
      kind: "proposeRequest",
      epoch: 9,
      proposals: [
        {
          id: { incarnationId: node.raft.options.incarnationId, sequence: index },
          command: new Uint8Array(9),
        },
      ],
    },
    {
      kind: "proposeRefused",
      incarnationId: node.raft.options.incarnationId,
      sequences: [random.integer(1, 50)],
      reason: "noLeader",
    },
    { kind: "flushRequest", incarnationId: node.raft.options.incarnationId, epoch: 9 },
    { kind: "flushResponse", incarnationId: node.raft.options.incarnationId, epoch: 9, index: 0 },
    { kind: "timeoutNow" },
  ]);
  const message = { from: toNodeId("z9"), to: node.id, term, ...body } as Message;
  stepNode(cluster, node.id, [{ kind: "messageReceived", message }]);
}

function stepIfUp(run: Run, node: ClusterNode, ...inputs: Input[]): void {
  if (node.raft !== null) stepNode(run.cluster, node.id, inputs);
}

function propose(run: Run, node: ClusterNode, count: number): void {
  if (node.raft === null) return;
  const { incarnationId } = node.raft.options;
  const proposals = Array.from({ length: count }, () => ({
    id: { incarnationId, sequence: ++run.sequence },
    command: new Uint8Array(run.random.pick([10, 100, 500])),
  }));
  stepNode(run.cluster, node.id, [{ kind: "proposed", epoch: 0, proposals }]);
}

function write(run: Run, node: ClusterNode): void {
  if (node.raft === null || node.writes.length === 0) return;
  if (run.slow.has(node.id) && run.random.chance(run.rates.slowDisk)) return;
  completeWrite(run.cluster, node.id);
}

function deliverOrLose(run: Run): void {
  const { cluster, random, rates, cut } = run;
  if (cluster.flights.length === 0) return;
  // Deliver the oldest first, like an ordered connection, unless this run reorders.
  const flight = random.chance(rates.reorder) ? random.pick(cluster.flights) : cluster.flights[0];
  if (flight === undefined) return;
  const { from, to } = endsOf(flight);
  if (cut.has(`${from}>${to}`) || random.chance(rates.lose)) {
    lose(cluster, flight);
    return;
  }
  // The transport never duplicates a forwarded proposal or its rejection. A copy would be a second
  // entry.
  const mayDuplicate =
    flight.kind === "message" &&
    !["proposeRequest", "proposeRefused"].includes(flight.message.kind);
  if (mayDuplicate && random.chance(rates.duplicate))
    cluster.flights = [...cluster.flights, { ...flight } as Flight];
  deliver(cluster, flight);
}

function injectFault(
  run: Run,
  what: "crash" | "partition" | "transfer" | "membership" | "compact" | "campaign" | "unreachable",
): void {
  const { cluster, random, cut } = run;
  const ids = [...cluster.nodes.keys()];
  const isAimed = run.aimsAtLeader && (what === "transfer" || what === "compact");
  const node = (isAimed && leaderOf(cluster)) || random.pick([...cluster.nodes.values()]);
  switch (what) {
    case "crash":
      if (node.raft === null) restart(cluster, node.id);
      else crash(cluster, node.id);
      return;
    case "partition":
      changePartition(run, ids);
      if (run.rates.slowDisk > 0 && !run.slow.delete(node.id)) run.slow.add(node.id);
      return;
    case "transfer":
      stepIfUp(run, node, { kind: "transferWanted", to: random.pick(ids) });
      return;
    case "membership":
      // Often two at once, so that one is usually rejected.
      for (let count = random.integer(1, 2); count > 0; count--) {
        stepIfUp(run, leaderOf(cluster) ?? node, {
          kind: "membershipProposed",
          changeId: 1,
          change: randomChange(random, ids),
        });
      }
      return;
    case "compact": {
      const { raft } = node;
      if (raft === null || raft.appliedIndex !== node.disk.appliedIndex) return;
      if (raft.appliedIndex <= raft.log.base.lastIncludedIndex || node.writes.length > 0) return;
      compactTo(
        cluster,
        node.id,
        toLogIndex(random.integer(raft.log.base.lastIncludedIndex + 1, raft.appliedIndex)),
      );
      return;
    }
    case "campaign":
      stepIfUp(run, node, { kind: "campaignWanted" });
      return;
    case "unreachable":
      stepIfUp(run, node, { kind: "peerUnreachable", peer: random.pick(ids) });
      cut.delete(random.pick([...cut, ""]));
  }
}

function changePartition({ random, cut }: Run, ids: readonly NodeId[]): void {
  cut.clear();
  if (random.chance(0.4)) return;
  const alone = new Set(random.sample(ids, random.integer(1, 3)));
  const oneWay = random.chance(0.3);
  for (const from of ids) {
    for (const to of ids) {
      if (alone.has(from) === alone.has(to)) continue;
      if (!oneWay || alone.has(from)) cut.add(`${from}>${to}`);
    }
  }
}

function randomChange(random: RandomStream, ids: readonly NodeId[]): MembershipChange {
  const id = random.pick(ids);
  const kind = random.pick(["addLearner", "promote", "remove", "replace"] as const);
  if (kind === "addLearner")
    return { kind, id, address: { peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` } };
  if (kind === "replace") return { kind, id, by: random.pick(ids) };
  return { kind, id };
}

/**
 * Heals all faults. Within 10 election timeouts a new entry must commit and every request must
 * complete.
 */
function heal(run: Run): void {
  const { cluster, checks } = run;
  for (const { id, raft } of cluster.nodes.values()) if (raft === null) restart(cluster, id);
  for (const flight of [...cluster.flights]) lose(cluster, flight);
  const before = committedIndex(checks);
  const done = runWithoutFaults(run, () => {
    if (committedIndex(checks) === before) proposeAtLeader(run);
    return committedIndex(checks) > before;
  });
  const nodes = [...cluster.nodes.values()].map(describeNode).join("; ");
  assert(done, `no progress within 10 election timeouts: still at ${before}: ${nodes}`);
  settle(run);
}

/** Forces a new term, which supersedes lost proposals. Every request must then be complete. */
function settle(run: Run): void {
  const { cluster, checks } = run;
  runWithoutFaults(run, () => false);
  const leader = leaderOf(cluster);
  assert(leader !== undefined, "nobody leads a healthy cluster");
  const term = raftOf(cluster, leader.id).currentTerm;
  crash(cluster, leader.id);
  restart(cluster, leader.id);
  runWithoutFaults(run, () => false);
  const next = leaderOf(cluster);
  assert(next !== undefined, "nobody leads after a restart of the leader");
  assert(raftOf(cluster, next.id).currentTerm > term, "a new leader without a new term");
  const { commitIndex } = raftOf(cluster, next.id);
  const { votersOutgoing } = membershipOf(raftOf(cluster, next.id));
  assert(
    votersOutgoing.length === 0,
    `the joint phase with ${votersOutgoing.join(" ")} has no end`,
  );
  for (const id of membersOf(membershipOf(raftOf(cluster, next.id)))) {
    const { appliedIndex } = raftOf(cluster, id);
    assert(appliedIndex === commitIndex, `${id} applied ${appliedIndex} of ${commitIndex}`);
  }
  const runs = new Set([...cluster.nodes.values()].map(({ raft }) => raft?.options.incarnationId));
  for (const [name, { incarnationId, ended }] of checks.reads)
    assert(ended || !runs.has(incarnationId), `read ${name} has no end`);
  for (const [name, { incarnationId, told, ended, term: placed }] of checks.proposals) {
    assert(told !== null, `${name} was not answered`);
    assert(ended || !runs.has(incarnationId), `${name}, placed in term ${placed}, has no end`);
  }
}

function runWithoutFaults(run: Run, isDone: () => boolean): boolean {
  const { cluster } = run;
  for (let tick = 0; tick < 10 * cluster.options.electionTicks; tick++) {
    for (const node of cluster.nodes.values()) {
      cluster.nowMs += 1;
      stepIfUp(run, node, { kind: "tick" });
    }
    settleFlights(cluster);
    if (isDone()) return true;
  }
  return false;
}

function leaderOf(cluster: Cluster): ClusterNode | undefined {
  const leaders = [...cluster.nodes.values()].filter(({ raft }) => raft?.role.kind === "leader");
  return leaders.sort(
    (a, b) => raftOf(cluster, b.id).currentTerm - raftOf(cluster, a.id).currentTerm,
  )[0];
}

function proposeAtLeader(run: Run): void {
  const leader = leaderOf(run.cluster);
  if (leader !== undefined) propose(run, leader, 1);
}

function describeNode(node: ClusterNode): string {
  const { raft } = node;
  if (raft === null) return `${node.id} down`;
  return `${node.id} ${raft.role.kind} term ${raft.currentTerm} commit ${raft.commitIndex} applied ${raft.appliedIndex} ${JSON.stringify(membershipOf(raft))}`;
}
