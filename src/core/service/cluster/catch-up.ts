/**
 * The proof that a decision about members waits for. A heartbeat shows that a member is alive, and
 * its match index shows that its disk worked at the last write. On an idle cluster, a member whose
 * disk has hung since then passes both tests. So the leader appends an entry for each decision, and
 * relies only on the members that store it.
 */
import { isLagging, type RaftView } from "../../raft/index.ts";
import type { MembershipChange, MembershipChangeError, NodeId } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";

export type CatchUpParts = {
  readonly driver: Pick<Driver, "raft" | "isStopped" | "appendClockEntry">;
  /** Resolves at the node's next tick, or when it stops. */
  readonly nextTick: () => Promise<void>;
};

/** A member that is in neither list is down or lags. */
export type CatchUp = {
  /** The members that have stored the entry. */
  readonly stored: readonly NodeId[];
  /** The members that may still store it in time. */
  readonly awaited: readonly NodeId[];
};

/**
 * A quorum gets one election timeout to store the entry, and the other members get another. Without
 * a quorum nothing commits, so no member would ever be found to lag.
 */
const waitElections = 2;

/**
 * Appends an entry, and waits until `isDecided` or until no member is awaited. Resolves with
 * undefined unless this node leads throughout, and also during a leadership transfer, whose target
 * must not fall behind.
 */
export async function awaitCatchUp(
  { driver, nextTick }: CatchUpParts,
  isDecided: (catchUp: CatchUp) => boolean,
): Promise<CatchUp | undefined> {
  const { raft } = driver;
  const { currentTerm } = raft.status;
  let index: number | undefined;
  for (let ticks = 0; ; ticks++) {
    const { status, options } = raft;
    const isLeading = status.role === "leader" && status.currentTerm === currentTerm;
    if (driver.isStopped || !isLeading || status.transferTo !== null) return undefined;

    const catchUp = catchUpTo(raft, index ?? Infinity);
    if (catchUp.awaited.length === 0 || isDecided(catchUp)) return catchUp;
    if (ticks >= waitElections * options.electionTicks) return { ...catchUp, awaited: [] };
    if (index === undefined) index = driver.appendClockEntry();
    await nextTick();
  }
}

function catchUpTo(raft: RaftView, index: number): CatchUp {
  const { id: self, electionTicks } = raft.options;
  const live = raft
    .progress()
    .filter((member) => !isLagging(member, raft.options))
    .filter(
      ({ id, silentTicks, matchIndex }) =>
        // Null means a broken stream, or that the first response to a new leader is still to come.
        id === self || (silentTicks === null ? matchIndex === 0 : silentTicks <= electionTicks),
    );
  return {
    stored: live.filter(({ matchIndex }) => matchIndex >= index).map(({ id }) => id),
    awaited: live.filter(({ matchIndex }) => matchIndex < index).map(({ id }) => id),
  };
}

/**
 * Waits for proof that the voters after `change` can commit, and returns why the change must not
 * start, if so. `isOver` ends the wait early.
 */
export async function proveChange(
  parts: CatchUpParts,
  change: MembershipChange,
  isOver: () => boolean = () => false,
): Promise<MembershipChangeError | undefined> {
  const { raft } = parts.driver;
  const errorWith = (...able: readonly NodeId[]) => quorumError(raft, change, able);
  if (raft.status.role !== "leader" || errorWith() === undefined) return undefined;

  const catchUp = await awaitCatchUp(
    parts,
    ({ stored, awaited }) =>
      errorWith(...stored) === undefined ||
      errorWith(...stored, ...awaited) !== undefined ||
      isOver(),
  );
  if (catchUp === undefined)
    return raft.status.transferTo === null
      ? { kind: "notLeader", leaderId: null }
      : { kind: "leadershipTransfer" };

  const { stored, awaited } = catchUp;
  const unproven = errorWith(...stored);
  if (unproven?.kind !== "noLiveMajority") return unproven;
  return errorWith(...stored, ...awaited) ?? { kind: "changeInProgress" };
}

/**
 * Why `change` would stop the cluster if only the members `able` could store entries. It passes a
 * change that leaves the voters as they are, or that Raft rejects anyway.
 */
function quorumError(
  raft: RaftView,
  change: MembershipChange,
  able: readonly NodeId[],
): MembershipChangeError | undefined {
  if (change.kind === "addLearner" || change.kind === "update") return undefined;
  const { membership, lastIndex } = raft.status;
  if (change.kind !== "promote" && !membership.voters.includes(change.id)) return undefined;
  const voters = membership.voters.filter((id) => id !== change.id);

  if (change.kind !== "remove") {
    const learner = change.kind === "promote" ? change.id : change.by;
    if (!membership.learners.includes(learner)) return undefined;
    if (!able.includes(learner)) {
      const matchIndex = raft.progress().find(({ id }) => id === learner)?.matchIndex ?? 0;
      return { kind: "notCaughtUp", lagEntries: lastIndex - matchIndex };
    }
    voters.push(learner);
  }

  if (change.force === true || voters.length === 0) return undefined;
  const unreachable = voters.filter((id) => !able.includes(id));
  return 2 * unreachable.length < voters.length
    ? undefined
    : { kind: "noLiveMajority", voters, unreachable };
}
