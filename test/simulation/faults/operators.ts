import { unreachable } from "../../../src/core/base/assert.ts";
import { anyone } from "../../../src/core/machine/caller.ts";
import { membersOf } from "../../../src/core/raft/members.ts";
import type {
  MemberAddress,
  Membership,
  MembershipChange,
  NodeId,
} from "../../../src/core/raft/types.ts";
import type { Driver } from "../../../src/core/replica/driver.ts";
import type { LeadershipTransferResult } from "../../../src/core/replica/leadership-transfers.ts";
import type { Report } from "../checks/finding.ts";
import type { ClusterView } from "../world/cluster-view.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";
import { type PendingChange, possibleVoters, votersAfter } from "./pending-changes.ts";
import type { Fault } from "./plan.ts";
import { requestChange, requestTransfer } from "./rest-operators.ts";

type Act = Extract<Fault, { readonly kind: "transfer" | "membership" | "rot" }>;

/** How long an operator waits for a response. */
const requestTimeoutMs = 5000;
/** Probe clients write for about this long before a membership change. */
const writeBurstMs = 10;

/**
 * Injects membership changes, leadership transfers and log corruption. It never exceeds what the
 * cluster must tolerate: a majority of every membership keeps its disks.
 */
export class Operators {
  readonly counts: Record<string, number> = { rotted: 0, changesAsked: 0, transfersAsked: 0 };
  /** Changes that were acknowledged as made. */
  readonly agreed: MembershipChange[] = [];
  readonly #open = new Set<PendingChange>();
  readonly #cluster: ClusterView;
  readonly #rest: Report | null;
  /** How long each leader's inbound messages are delayed after it sends TimeoutNow. */
  readonly #blindness = new Map<number, number>();
  readonly #log: (line: string) => void;

  /**
   * If `rest` is set, operators use the REST API and report its findings there. If null, they call
   * the service directly.
   */
  constructor(cluster: ClusterView, log: (line: string) => void, rest: Report | null) {
    this.#rest = rest;
    this.#cluster = cluster;
    this.#log = log;
  }

  act(fault: Act): void {
    switch (fault.kind) {
      case "transfer":
        this.#transfer(fault, randomStreams(fault.salt).proc, fault.times);
        return;
      case "membership":
        this.#change(randomStreams(fault.salt).proc);
        this.#updateLater(randomStreams(fault.salt).disk);
        return;
      case "rot":
        this.#corrupt(fault);
        return;
      default:
        unreachable(fault);
    }
  }

  /**
   * Stops removed nodes. A node that was partitioned during its removal may never learn of it, so
   * the checks ignore it.
   */
  retireRemoved(): void {
    const { living } = this.#cluster;
    const removed = new Set<NodeId>();
    for (const node of living)
      if (node.alive) for (const id of node.committedMembership?.removed ?? []) removed.add(id);
    for (const node of living) if (removed.has(node.id)) node.retire();
  }

  /**
   * Also stops nodes that never became members, and copies of former members that no member can
   * reject, unless a membership change is in flight.
   */
  retireNonMembers(): void {
    this.retireRemoved();
    const leader = this.#cluster.leader();
    const membership = leader?.committedMembership ?? null;
    if (leader === null || membership === null || leader.membership !== membership) return;
    const members = membersOf(membership);
    for (const node of this.#cluster.living) if (!members.includes(node.id)) node.retire();
    const { runningStaleNodes, awaitingRejection } = this.#cluster.staleNodes;
    for (const node of runningStaleNodes)
      if (!members.includes(node.id) && !awaitingRejection.includes(node)) node.retire();
  }

  /**
   * Whether `core` holds a majority of intact voters: of the last committed membership, and of each
   * later one that is in the log of one of `holders` or was requested. Older memberships, which
   * lagging nodes still use, do not matter.
   */
  canDecide(
    core: ReadonlySet<number>,
    holders: readonly SimNode[] = this.#cluster.living,
  ): boolean {
    const holds = (half: readonly NodeId[]): boolean => {
      const there = half.filter((id) => {
        const node = this.#nodeOf(id);
        return core.has(node.index) && !node.gone && !node.quarantined && !node.disk.isCorrupted;
      });
      return half.length === 0 || 2 * there.length > half.length;
    };
    const { scheduler, invariants } = this.#cluster;
    const entries = invariants.committedEntries();
    const committed = entries
      .flatMap(({ payload }) => (payload.kind === "membership" ? [payload.membership] : []))
      .at(-1);
    const later = this.#memberships(holders).filter(({ index }) => index > entries.length);
    return [
      committed ?? this.#cluster.membership,
      ...later.map(({ membership }) => membership),
    ].every(
      ({ voters, votersOutgoing }) =>
        possibleVoters(voters, this.#open, scheduler.nowMs).every(holds) && holds(votersOutgoing),
    );
  }

  /**
   * Requests a leadership transfer to `to`, or to any node if null. Returns the current leader.
   * `isProven` skips the wait for the target, so that a fault can begin right after that wait.
   */
  handOver(to: NodeId | null, { isProven = false } = {}): SimNode | null {
    const leader = this.#cluster.leader();
    if (!leader?.process || leader.paused) return null;
    this.#count("transfersAsked");
    if (this.#rest !== null && !isProven) {
      requestTransfer(this.#someNode(leader), to, this.#rest, (ended) =>
        this.#count(`transfer.${ended}`),
      );
      return leader;
    }
    leader.call(
      { what: "a transfer", withinMs: requestTimeoutMs },
      (service) => {
        if (!isProven)
          return service.transferLeadership(to, { caller: anyone, timeoutMs: requestTimeoutMs });
        const driver = service.inside as Driver;
        const deadlineMs = driver.raft.status.monotonicMs + requestTimeoutMs;
        return new Promise<LeadershipTransferResult>((settle) =>
          driver.transferLeadership({ to, deadlineMs, settle }),
        );
      },
      ({ kind }) => this.#count(`transfer.${kind}`),
    );
    return leader;
  }

  #transfer(
    fault: Extract<Act, { readonly kind: "transfer" }>,
    random: RandomStream,
    left: number,
  ): void {
    const { scheduler, living, calm } = this.#cluster;
    if (calm || left === 0) return;
    if (fault.blindMs > 0 && random.chance(0.5)) this.#handOverBlindly(random.between(0.5, 1.5));
    else if (random.chance(0.15)) this.#handOverUnreachable(random.pick(living));
    else {
      const leader = this.handOver(random.chance(0.5) ? null : random.pick(living).id);
      if (leader !== null)
        this.#blindness.set(leader.index, fault.blindMs * random.between(0.5, 1.5));
    }
    scheduler.after(fault.gapMs * random.between(0.5, 1.5), () =>
      this.#transfer(fault, random, left - 1),
    );
  }

  /** Delays the leader's messages to its successor until the transfer has timed out. */
  #handOverUnreachable(to: SimNode): void {
    const { network, electionMs } = this.#cluster;
    const leader = this.handOver(to.id, { isProven: true });
    if (leader !== null && leader !== to)
      network.clog({ from: leader.index, to: to.index, durationMs: 1.5 * electionMs });
  }

  /**
   * Delays the leader's heartbeat responses until long after its successor was elected. Both nodes
   * receive reads.
   */
  #handOverBlindly(elections: number): void {
    const { scheduler, network, living, electionMs, heartbeatMs } = this.#cluster;
    const leader = this.#cluster.leader();
    if (leader === null) return;
    const blindMs = 1.5 * heartbeatMs + elections * electionMs;
    for (const peer of living)
      if (peer !== leader)
        network.clog({ from: peer.index, to: leader.index, durationMs: blindMs });
    scheduler.after(1.5 * heartbeatMs, () => {
      if (this.#cluster.calm || this.#cluster.leader() !== leader) return;
      this.handOver(null, { isProven: true });
      this.#cluster.probeNode(leader, (blindMs - 1.5 * heartbeatMs) / 2);
    });
  }

  /**
   * Called when a leader sends TimeoutNow. Probes it, and delays its inbound messages if that was
   * planned.
   */
  handsOver(from: number): void {
    const leader = this.#cluster.nodes[from];
    const durationMs = this.#blindness.get(from);
    this.#blindness.delete(from);
    if (leader === undefined || durationMs === undefined || this.#cluster.calm) return;
    this.#cluster.probeNode(leader, Math.max(durationMs / 2, this.#cluster.electionMs / 4));
    if (durationMs === 0) return;
    for (const peer of this.#cluster.living)
      if (peer !== leader) this.#cluster.network.clog({ from: peer.index, to: from, durationMs });
  }

  #change(random: RandomStream): void {
    const leader = this.#cluster.leader();
    if (leader === null || !this.#mayChange(leader)) return;
    const change = this.#drawChange(leader.membership, random);
    if (change === null) return;
    if (random.chance(0.5)) {
      this.#execute(leader, change, random);
      return;
    }
    // Change the membership during writes, so that requests sent before the change complete after
    // it.
    this.#cluster.probeNode(leader, writeBurstMs);
    this.#cluster.scheduler.after(random.between(0, 2 * writeBurstMs), () => {
      if (this.#cluster.calm || this.#cluster.leader() !== leader || !this.#mayChange(leader))
        return;
      if (this.#keepsQuorum(change, leader.membership.voters))
        this.#execute(leader, change, random);
    });
  }

  /**
   * Changes a member's peer URL, often while another change is in flight. The simulated network
   * routes by id, not by URL.
   */
  #updateLater(random: RandomStream): void {
    if (random.chance(0.5)) return;
    this.#cluster.scheduler.after(random.magnitude(1, 2 * this.#cluster.electionMs), () => {
      const leader = this.#cluster.leader();
      if (this.#cluster.calm || leader === null || !this.#mayChange(leader)) return;
      const id = random.pick(membersOf(leader.membership));
      const change: MembershipChange = {
        kind: "update",
        id,
        address: { peerUrl: `http://${id}:${random.integer(3, 5)}` },
      };
      this.#request(leader, change);
      if (random.chance(0.3)) this.#interrupt(leader, change, random);
    });
  }

  #mayChange(leader: SimNode): boolean {
    return leader.process !== null && !leader.paused && !this.#isDamaged();
  }

  #execute(leader: SimNode, change: MembershipChange, random: RandomStream): void {
    this.#request(leader, change);
    // A second operator requests a change at the same moment. One of the two must be rejected.
    const second = random.chance(0.4) ? this.#drawSecond({ leader, change }, random) : null;
    if (second !== null) this.#request(leader, second);
    // Or requests the same change, which must not be acknowledged as already made and then be lost.
    else if ((this.counts["changesAsked"] ?? 0) % 2 === 1) this.#request(leader, change);
    if (random.chance(change.kind === "replace" ? 0.8 : 0.4))
      this.#interrupt(leader, change, random);
  }

  #drawSecond(
    first: { readonly leader: SimNode; readonly change: MembershipChange },
    random: RandomStream,
  ): MembershipChange | null {
    const { leader, change } = first;
    const { membership } = leader;
    const second = this.#drawAfter(change, membership, random);
    // The first change may be rejected.
    return second !== null && this.#keepsQuorum(second, membership.voters) ? second : null;
  }

  #drawAfter(
    change: MembershipChange,
    membership: Membership,
    random: RandomStream,
  ): MembershipChange | null {
    const voters = votersAfter(change, membership.voters);
    if (change.kind !== "replace") return this.#drawChange({ ...membership, voters }, random);
    // The result is two changes away from the current quorum.
    const ids = voters.filter((id) => id !== change.by);
    // The learner may have become the only other voter since the change was drawn.
    if (ids.length === 0) return null;
    const remove: MembershipChange = { kind: "remove", id: random.pick(ids) };
    return this.#keepsQuorum(remove, voters) ? remove : null;
  }

  #request(leader: SimNode, change: MembershipChange): void {
    this.#log(`asks ${leader.id} for ${JSON.stringify(change)}`);
    this.#count("changesAsked");
    if (change.kind === "addLearner") {
      const learner = this.#nodeOf(change.id);
      if (!learner.up) learner.start();
    }
    const open = { change, untilMs: this.#cluster.scheduler.nowMs + requestTimeoutMs };
    this.#open.add(open);
    const onOutcome = (ended: string): void => {
      if (["made", "unchanged", "refused"].includes(ended)) this.#open.delete(open);
      this.#count(`change.${ended}`);
      if (ended === "made") this.#count(`made.${change.kind}`);
      if (ended === "made" || ended === "unchanged") this.agreed.push(change);
    };
    if (this.#rest !== null) requestChange(this.#someNode(leader), change, this.#rest, onOutcome);
    else
      leader.call(
        { what: "a change of members", withinMs: requestTimeoutMs },
        (service) =>
          service.changeMembership(change, { caller: anyone, timeoutMs: requestTimeoutMs }),
        ({ kind }) => onOutcome(kind),
      );
  }

  /**
   * The node to which an operator sends a REST request. Any node will do while there is a leader.
   */
  #someNode(leader: SimNode): SimNode {
    const { changesAsked = 0, transfersAsked = 0 } = this.counts;
    const nodes = [leader, ...this.#cluster.living.filter((node) => node.alive && !node.paused)];
    return nodes[(changesAsked + transfersAsked) % nodes.length] ?? leader;
  }

  /**
   * Partitions the leader away during a change, together with the new member or another node. Its
   * inbound links may stay up a little longer than its outbound links.
   */
  #interrupt(leader: SimNode, change: MembershipChange, random: RandomStream): void {
    const { scheduler, network, living } = this.#cluster;
    const along = change.kind === "replace" ? this.#nodeOf(change.by) : random.pick(living);
    const durationMs = random.magnitude(0.5, 8) * this.#cluster.electionMs;
    const inside = [leader, along];
    const outside = living.filter((node) => !inside.includes(node));
    const eachPair = (cut: (one: number, other: number) => void): void => {
      if (!this.#cluster.calm)
        for (const one of inside) for (const other of outside) cut(one.index, other.index);
    };
    const outMs = random.chance(0.5) ? 0 : random.magnitude(0.1, 50);
    const inMs = outMs + (random.chance(0.5) ? 0 : random.magnitude(1, 200));
    this.#count("changesInterrupted");
    scheduler.after(outMs, () => eachPair((from, to) => network.cut({ from, to, durationMs })));
    scheduler.after(inMs, () => eachPair((to, from) => network.cut({ from, to, durationMs })));
    this.#cluster.probeNode(leader, durationMs / 2);
  }

  #drawChange(membership: Membership, random: RandomStream): MembershipChange | null {
    const { voters, learners, removed } = membership;
    const gone = voters.filter((id) => this.#nodeOf(id).gone);
    const learner = learners.find((id) => !this.#nodeOf(id).gone);
    const dead = learners.find((id) => this.#nodeOf(id).gone);
    const spare = this.#cluster.nodes.find(
      (node) =>
        !node.gone &&
        ![...voters, ...learners, ...removed].includes(node.id) &&
        node.index >= this.#cluster.spareFrom,
    );
    const [goneVoter] = gone;
    const victim = goneVoter ?? random.pick(voters);
    const choices: (MembershipChange | null)[] = [];
    if (dead !== undefined) choices.push({ kind: "remove", id: dead });
    if (spare !== undefined)
      choices.push({ kind: "addLearner", id: spare.id, address: addressOf(spare.id) });
    if (learner !== undefined) {
      choices.push({ kind: "promote", id: learner }, { kind: "promote", id: learner });
      const replace: MembershipChange = { kind: "replace", id: victim, by: learner };
      choices.push(replace, replace, replace);
      if (random.chance(0.2)) choices.push({ kind: "remove", id: learner });
    }
    if (voters.length > 3 || random.chance(0.1)) choices.push({ kind: "remove", id: victim });
    const possible = choices.filter(
      (change) => change !== null && this.#keepsQuorum(change, voters),
    );
    const change = possible.length === 0 ? null : random.pick(possible);
    // A forced change may wait for voters that are down, which must end when they return.
    return change === null || change.kind === "addLearner"
      ? change
      : { ...change, force: random.chance(0.5) };
  }

  /** Whether a majority of the resulting voters still have their disks. */
  #keepsQuorum(change: MembershipChange, voters: readonly NodeId[]): boolean {
    const next = votersAfter(change, voters);
    const living = next.filter((id) => !this.#nodeOf(id).gone).length;
    return 2 * living > next.length;
  }

  #corrupt(fault: Extract<Act, { readonly kind: "rot" }>): void {
    const node = fault.node >= 0 ? this.#cluster.nodes[fault.node] : this.#cluster.leader();
    if (!node || !this.mayCorrupt(node)) return;
    const random = randomStreams(fault.salt).disk;
    const leader = this.#cluster.leader();
    if (leader !== null && leader !== node && random.chance(0.8))
      this.#corruptWhenNeeded(node, leader, random);
    else this.#corruptEntry(node, random);
  }

  /** Whether the other nodes can restore the entries that `node` would lose. */
  mayCorrupt(node: SimNode): boolean {
    if (!node.known || node.gone || this.#isDamaged()) return false;
    if (this.#cluster.nodes.some((other) => other.known && other.gone)) return false;
    const { base, lastIndex } = node.disk.bare;
    return (
      lastIndex > base.lastIncludedIndex &&
      this.#memberships(this.#cluster.living).every(
        ({ membership: { voters, votersOutgoing } }) =>
          voters.length >= 3 && ![1, 2].includes(votersOutgoing.length),
      )
    );
  }

  #corruptEntry(node: SimNode, random: RandomStream): void {
    const { base, lastIndex } = node.disk.bare;
    const index = random.integer(base.lastIncludedIndex + 1, lastIndex);
    this.#count("rotted");
    this.#log(`entry ${index} of ${node.id} rots`);
    node.disk.corrupt(index);
  }

  /**
   * Corrupts `node` while only it and the leader hold the newest entries, then crashes the leader
   * for a while.
   */
  #corruptWhenNeeded(node: SimNode, leader: SimNode, random: RandomStream): void {
    const { scheduler, network, living, electionMs } = this.#cluster;
    const cutMs = electionMs * random.between(0.3, 2);
    for (const { index: other } of living) {
      if (other === node.index || other === leader.index) continue;
      for (const { index: one } of [node, leader]) {
        network.cut({ from: one, to: other, durationMs: cutMs });
        network.cut({ from: other, to: one, durationMs: cutMs });
      }
    }
    scheduler.after(0.9 * cutMs, () => {
      if (this.#cluster.calm || !this.mayCorrupt(node)) return;
      this.#corruptEntry(node, random);
      node.crash({ downMs: random.magnitude(1, 50) });
      const crash = (): void => {
        if (this.#cluster.calm) return;
        const downMs = electionMs * random.between(2, 6);
        network.cut({ from: leader.index, to: node.index, durationMs: downMs });
        leader.crash({ downMs });
      };
      if (random.chance(0.3)) scheduler.after(random.magnitude(2, electionMs), crash);
      else this.#whenRecovered(node, scheduler.nowMs + 2 * electionMs, crash);
    });
  }

  /** Calls `act` as soon as `node` leaves quarantine. */
  #whenRecovered(node: SimNode, untilMs: number, act: () => void): void {
    const { scheduler } = this.#cluster;
    if (scheduler.nowMs > untilMs) return;
    if (node.alive && !node.quarantined && !node.disk.isCorrupted) act();
    else scheduler.after(0.5, () => this.#whenRecovered(node, untilMs, act));
  }

  /** Whether the other nodes keep a quorum if `node` is permanently lost. */
  mayLose(node: SimNode): boolean {
    if (
      node.gone ||
      this.#isDamaged() ||
      this.#cluster.nodes.some((one) => one.known && !one.gone && one.directory.cluster === null)
    )
      return false;
    return this.canDecide(
      new Set(this.#cluster.living.filter((other) => other !== node).map((other) => other.index)),
    );
  }

  /** Whether a disk has lost data that is not restored yet. */
  #isDamaged(): boolean {
    return this.#cluster.living.some((node) => node.quarantined || node.disk.isCorrupted);
  }

  /** Every membership in the logs of `nodes`. */
  #memberships(
    nodes: readonly SimNode[],
  ): readonly { readonly index: number; readonly membership: Membership }[] {
    return nodes.flatMap((node) => {
      if (node.process !== null) return node.process.service.inside.raft.status.memberships;
      const { base, lastIndex } = node.disk.bare;
      const found = [{ index: base.lastIncludedIndex, membership: base.membership }];
      if (lastIndex <= base.lastIncludedIndex) return found;
      const from = (base.lastIncludedIndex + 1) as typeof lastIndex;
      for (const { index, payload } of node.disk.bare.entries({
        from,
        to: lastIndex,
        bytesMax: Number.MAX_SAFE_INTEGER,
      }))
        if (payload.kind === "membership") found.push({ index, membership: payload.membership });
      return found;
    });
  }

  #nodeOf(id: NodeId): SimNode {
    const node = this.#cluster.nodes[this.#cluster.numberOf(id)];
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }
}

/** A node's simulated addresses. */
export function addressOf(id: string): MemberAddress {
  return { peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` };
}
