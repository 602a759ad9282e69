/**
 * The leader's automatic membership changes. The autopilot has no replicated state: a member's ID
 * says whether it registered itself and wants to vote, and a new leader starts its own count of
 * silence, which only delays a removal.
 *
 * No change lowers the number of further failures that the cluster survives. Each one adds a live
 * voter, removes a silent one, or does both, and the quorum grows by at most one with an added
 * voter and never with a removed one.
 */

import { memberName } from "../../base/member-name.ts";
import { own } from "../../base/objects.ts";
import { membersOf } from "../../raft/index.ts";
import { isVoter } from "../../raft/members.ts";
import { wantedRole } from "../../raft/registered-ids.ts";
import type { MemberAddress, Membership, MembershipChange, NodeId } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";
import type { ChangeResult } from "../../replica/membership-changes.ts";
import type { Clock } from "../../replica/ports.ts";
import { awaitCatchUp, type CatchUpParts, proveChange } from "./catch-up.ts";
import type { NamedAddress } from "./instances.ts";
import { type MemberState, StopPermits } from "./stop-permits.ts";

export type AutopilotOptions = {
  /**
   * If false, nodes still register themselves as learners, and an operator makes every other
   * change.
   */
  readonly isEnabled: boolean;
  /** The number of voters wanted. It may change while the node runs. */
  readonly clusterSize: () => number;
  /** A member that has been silent for this long is dead. */
  readonly deadMs: number;
  /** Queries another member. It settles within a timeout, and never rejects. */
  readonly stateOf: (member: NamedAddress) => Promise<MemberState>;
  readonly onChanged: (change: MembershipChange) => void;
};

type OwnDriver = Pick<
  Driver,
  "raft" | "tables" | "isStopped" | "appendClockEntry" | "changeMembership" | "transferLeadership"
>;
type OwnNode = Pick<Clock, "monotonicMs"> &
  Pick<CatchUpParts, "nextTick"> & {
    readonly isStopping: () => boolean;
    /** Whether this node is stopping, or cannot serve for another reason that Raft does not see. */
    readonly isUnavailable: () => boolean;
  };

/** Each field is the name of the node that asks. */
export type StopRequest = { readonly stop?: string; readonly shutdown?: string };

/** Overrides fields of the roster, where they are described. */
export type StopResponse = {
  readonly isShuttingDown?: boolean;
  readonly knownLeaderUrl?: string | undefined;
  readonly leaderUrl?: string | undefined;
  readonly obstacle?: string | undefined;
};

/** What the leader knows about the members. */
type MemberHealth = Pick<Membership, "voters" | "learners"> & {
  readonly clusterSize: number;
  readonly deadMs: number;
  /** The members that have not responded within an election timeout, and for how long. */
  readonly silentMs: ReadonlyMap<NodeId, number>;
  /** The learners that could be promoted now. */
  readonly caughtUp: readonly NodeId[];
};

/**
 * A learner is kept through a long reboot, because it costs no availability, and a removed one must
 * copy the whole state again.
 */
const learnerDeadFactor = 20;
const changeTimeoutMs = 10_000;
/** A request to shut down expires, so that one that was not executed does no harm later. */
const shutdownRequestMs = 60_000;

/** The most urgent change, if any. */
export function nextChange(health: MemberHealth): MembershipChange | undefined {
  const { voters, learners, clusterSize, deadMs, silentMs, caughtUp } = health;
  const isSilentFor = (id: NodeId, durationMs: number) => (silentMs.get(id) ?? 0) >= durationMs;
  const candidates = caughtUp.filter((id) => wantedRole(id) === "voter");
  for (const by of candidates) {
    // A new instance under the same name shows that the old one is not merely restarting.
    const id = voters.find((voter) => isNamesake(voter, by) && silentMs.has(voter));
    if (id !== undefined) return { kind: "replace", id, by };
  }
  // Two voters of one name would probably share a machine, and so fail together.
  const spare = candidates.find((id) => !voters.some((voter) => isNamesake(voter, id)));
  if (spare !== undefined && voters.length < clusterSize) return { kind: "promote", id: spare };
  const dead = voters.find((id) => isSilentFor(id, deadMs));
  if (dead !== undefined && voters.length > clusterSize) return { kind: "remove", id: dead };
  if (dead !== undefined && spare !== undefined) return { kind: "replace", id: dead, by: spare };
  const responding = [...voters, ...learners].filter((id) => !silentMs.has(id));
  const abandoned = learners.find((id, index) => {
    // A silent namesake that joined earlier is the member that this learner is about to replace.
    const isSuperseded = [...responding, ...learners.slice(index + 1)].some((other) =>
      isNamesake(other, id),
    );
    return (
      wantedRole(id) !== undefined &&
      isSilentFor(id, isSuperseded ? deadMs : learnerDeadFactor * deadMs)
    );
  });
  return abandoned === undefined ? undefined : { kind: "remove", id: abandoned };
}

function isNamesake(a: NodeId, b: NodeId): boolean {
  return a !== b && memberName(a) === memberName(b);
}

export class Autopilot {
  readonly #options: AutopilotOptions;
  readonly #driver: OwnDriver;
  readonly #node: OwnNode;
  /**
   * Counted in ticks, which stop while this process is paused, so that its own pause makes no
   * member look dead.
   */
  #silentMs: ReadonlyMap<NodeId, number> = new Map();
  #clusterSize = 0;
  #isChanging = false;
  #rejected: { readonly id: NodeId; readonly why: string } | undefined;
  #stops: { readonly term: number; readonly permits: StopPermits } | undefined;
  #shutdownUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: AutopilotOptions, driver: OwnDriver, node: OwnNode) {
    this.#options = options;
    this.#driver = driver;
    this.#node = node;
  }

  /** Call every few ticks, with the number that have passed. */
  check(ticks: number, nowMs: number): void {
    const { raft } = this.#driver;
    const { id: self, tickMs, electionTicks } = raft.options;
    const clusterSize = this.#options.clusterSize();
    // The nodes that a scale-down stops still look alive. Removing another, dead voter now would
    // make the quorum depend on them.
    if (clusterSize < this.#clusterSize) this.#silentMs = new Map();
    this.#clusterSize = clusterSize;
    const silent = raft
      .progress()
      .filter(({ id, silentTicks }) => id !== self && (silentTicks ?? Infinity) > electionTicks);
    this.#silentMs = new Map(
      silent.map(({ id }) => [id, (this.#silentMs.get(id) ?? 0) + ticks * tickMs]),
    );
    const change = this.#dueChange(nowMs);
    if (change !== undefined) void this.#startIfProven(change, nowMs);
  }

  /** The next voters must be able to commit, and a learner that is stopping must not get a vote. */
  async #startIfProven(change: MembershipChange, queriedAtMs: number): Promise<void> {
    this.#isChanging = true;
    const learner = change.kind === "replace" ? change.by : change.id;
    const isRunning = change.kind === "remove" || (await this.#stateOf(learner)) === "running";
    const isProven = isRunning && (await proveChange(this.#catchUpParts, change)) === undefined;
    this.#isChanging = false;
    // The storage of a stopping leader may be closed by now.
    if (!isProven || this.#node.isStopping()) return;
    const isStillDue = JSON.stringify(this.#dueChange(queriedAtMs)) === JSON.stringify(change);
    if (isStillDue) this.#start(change, this.#node.monotonicMs());
  }

  /** The next change, given the permits that were valid at `sinceMs` or later. */
  #dueChange(sinceMs: number): MembershipChange | undefined {
    const { isEnabled, deadMs } = this.#options;
    const { raft, tables } = this.#driver;
    const permits = this.#stopPermits();
    if (!isEnabled || !this.#mayChange()) return undefined;
    const { voters, learners } = raft.status.membership;
    const caughtUp = learners
      .filter((id) => !this.#silentMs.has(id) && permits?.has(id, sinceMs) !== true)
      .filter((id) => tables.get("nodes", id) !== undefined && raft.promotionError(id) === null);
    const change = nextChange({
      voters,
      learners,
      clusterSize: this.#clusterSize,
      deadMs,
      silentMs: this.#silentMs,
      caughtUp,
    });
    // An earlier leader may have let this learner stop, and as many voters as it could spare. A
    // single voter has none to spare, so a restored cluster need not wait.
    const raisesQuorum = change?.kind === "promote" && voters.length % 2 === 1;
    return raisesQuorum && voters.length > 1 && permits?.mayHaveUnknown(sinceMs)
      ? undefined
      : change;
  }

  /**
   * Starts to add a node as a learner, if this node leads. The node repeats its request until it
   * finds itself among the members. Returns the blocker, if there is one that an operator must
   * remove.
   */
  register(id: NodeId, address: MemberAddress, nowMs: number): string | undefined {
    if (!this.#mayChange() || membersOf(this.#driver.raft.status.membership).includes(id))
      return undefined;
    if (wantedRole(id) !== undefined) this.#start({ kind: "addLearner", id, address }, nowMs);
    return this.#rejected?.id === id ? this.#rejected.why : undefined;
  }

  /**
   * Handles the request of `keyhold ok-to-stop`, on any node. Every node notes a shutdown, because
   * leadership passes on as the nodes stop, and the last of them have no leader.
   */
  async respondToStop({ stop, shutdown }: StopRequest, nowMs: number): Promise<StopResponse> {
    const { id: self, role, leaderId, membership } = this.#driver.raft.status;
    const isMember = (name: string) => membersOf(membership).some((id) => memberName(id) === name);
    if (shutdown !== undefined && isMember(shutdown))
      this.#shutdownUntilMs = nowMs + shutdownRequestMs;

    const isShuttingDown = nowMs < this.#shutdownUntilMs;
    const hasLeader = leaderId !== null && isVoter(membership, self);
    const view = {
      isShuttingDown,
      knownLeaderUrl: hasLeader ? own(membership.addresses, leaderId)?.peerUrl : undefined,
    };
    if (stop === undefined || role !== "leader") return view;
    // Without a leader's URL, the response is no permit.
    if (!isMember(stop)) return { ...view, leaderUrl: undefined };
    return isShuttingDown ? view : { ...view, obstacle: await this.#requestStop(stop, nowMs) };
  }

  /** Permits the node with this name to stop, or returns why the cluster cannot spare it now. */
  async #requestStop(name: string, queriedAtMs: number): Promise<string | undefined> {
    const others = this.#replicatingVoters().filter((id) => memberName(id) !== name);
    const [catchUp, ...states] = await Promise.all([
      awaitCatchUp(this.#catchUpParts, ({ awaited }) => !others.some((id) => awaited.includes(id))),
      ...others.map((id) => this.#stateOf(id)),
    ]);

    const permits = this.#stopPermits();
    if (permits === undefined || catchUp === undefined) return "the leader is changing";
    const healthy = this.#replicatingVoters().filter(
      (id) => catchUp.stored.includes(id) && states[others.indexOf(id)] === "running",
    );
    const { id: self, membership } = this.#driver.raft.status;
    const health = { ...membership, healthy, queriedAtMs };
    const blocker = permits.request(name, health, this.#node.monotonicMs());
    if (blocker !== undefined && name === memberName(self))
      this.#handOverIfVoterIsDead(permits, healthy, queriedAtMs);
    return blocker;
  }

  /**
   * A leader that waits to stop lets a node that stays decide about dead voters, because its own
   * cluster size may be stale: the kubelet does not update the files of a terminating pod. In a
   * scale-down, it would wait forever for a removal that only the leader can make.
   */
  #handOverIfVoterIsDead(permits: StopPermits, healthy: readonly NodeId[], nowMs: number): void {
    const { membership, transferTo } = this.#driver.raft.status;
    const isDead = (id: NodeId) => (this.#silentMs.get(id) ?? 0) >= this.#options.deadMs;
    if (transferTo !== null || !membership.voters.some(isDead)) return;
    const to = permits.chooseSuccessor(healthy, nowMs);
    if (to !== undefined)
      this.#driver.transferLeadership({ to, deadlineMs: nowMs + changeTimeoutMs, settle() {} });
  }

  async #stateOf(id: NodeId): Promise<MemberState> {
    const { options, status } = this.#driver.raft;
    if (id === options.id) return this.#node.isUnavailable() ? "stopping" : "running";
    const address = own(status.membership.addresses, id);
    return address === undefined ? "unreachable" : await this.#options.stateOf({ id, ...address });
  }

  /** Includes this node. */
  #replicatingVoters(): readonly NodeId[] {
    const { raft } = this.#driver;
    const { id: self, electionTicks } = raft.options;
    return raft
      .progress()
      .filter(
        ({ id, flow, silentTicks }) =>
          id === self || (flow === "replicate" && (silentTicks ?? Infinity) <= electionTicks),
      )
      .map(({ id }) => id)
      .filter((id) => isVoter(raft.status.membership, id));
  }

  get #catchUpParts(): CatchUpParts {
    return { driver: this.#driver, nextTick: this.#node.nextTick };
  }

  #stopPermits(): StopPermits | undefined {
    const { status, options } = this.#driver.raft;
    if (status.role !== "leader") return undefined;
    if (this.#stops === undefined || this.#stops.term !== status.currentTerm)
      this.#stops = {
        term: status.currentTerm,
        permits: new StopPermits(options.tickMs * options.electionTicks, this.#node.monotonicMs()),
      };
    return this.#stops.permits;
  }

  #mayChange(): boolean {
    const { role, memberships, appliedIndex } = this.#driver.raft.status;
    return (
      role === "leader" &&
      !this.#isChanging &&
      memberships.every(({ index }) => index <= appliedIndex)
    );
  }

  #start(change: MembershipChange, nowMs: number): void {
    this.#isChanging = true;
    const settle = (result: ChangeResult) => {
      this.#isChanging = false;
      if (result.kind === "made") this.#options.onChanged(change);
      const why = blockerIn(result);
      if (why !== undefined) this.#rejected = { id: change.id, why };
    };
    this.#driver.changeMembership({ change, deadlineMs: nowMs + changeTimeoutMs, settle });
  }
}

function blockerIn(result: ChangeResult): string | undefined {
  if (result.kind !== "refused") return undefined;
  const { refusal } = result;
  switch (refusal.kind) {
    case "addressTaken":
      return `the member ${refusal.by} has this node's peer URL or API URL. Advertise other URLs, or remove that member`;
    case "tooManyMembers":
      return `the cluster has reached its limit of ${refusal.max} members. Remove one`;
    case "tooManyIds":
      return `the cluster has used all of its ${refusal.max} member IDs. Restore a backup into a new cluster`;
    case "impossible":
      return refusal.why;
    default:
      return undefined;
  }
}
