/**
 * Membership changes (chapter 4), one at a time. Every change of voters uses joint consensus
 * (§4.3), and the leader that commits the joint membership appends the final one. Adding or
 * removing a learner, or changing an address, takes a single entry.
 */

import { unreachable } from "../base/assert.ts";
import { memberName } from "../base/member-name.ts";
import { own } from "../base/objects.ts";
import { err, ok, type Result } from "../base/result.ts";
import { memberIdsMax, membersMax, validateMembership } from "./limits.ts";
import { hasCommittedInTerm } from "./log.ts";
import { membersOf } from "./members.ts";
import { isLagging, lagTicksOf } from "./progress.ts";
import { type LeaderState, membershipOf, type Raft } from "./raft.ts";
import { operatorMark } from "./registered-ids.ts";
import type {
  MemberAddress,
  Membership,
  MembershipChange,
  MembershipChangeError,
  NodeId,
} from "./types.ts";

/**
 * Returns the next membership for `change`, or why the change cannot start now. The result passes
 * every peer's validation.
 */
export function membershipAfter(
  raft: Raft,
  leader: LeaderState,
  change: MembershipChange,
): Result<Membership, MembershipChangeError> {
  if (leader.transferTo !== null) return err({ kind: "leadershipTransfer" });
  if (isChangeInProgress(raft)) return err({ kind: "changeInProgress" });
  const current = membershipOf(raft);
  const result = isAlready(current, change) ? ok(current) : changed(raft, leader, change);
  if (!result.ok) return result;
  const mark = missingMark(current, change);
  const next =
    mark === undefined
      ? result.value
      : { ...result.value, removed: [...result.value.removed, mark] };
  const why = validateMembership(next);
  if (why !== null) return err({ kind: "impossible", why });
  const isForced = change.kind !== "addLearner" && change.force === true;
  const refusal = isForced ? null : quorumLossError(raft, leader, next);
  return refusal === null ? ok(next) : err(refusal);
}

/**
 * The mark that an operator's removal must add, even if the autopilot has removed the member first.
 * A member can always be removed, so there is none if its ID is taken or would exceed the limit.
 */
export function missingMark(current: Membership, change: MembershipChange): NodeId | undefined {
  if (!("byOperator" in change && change.byOperator)) return undefined;
  const used = [...membersOf(current), ...current.removed];
  const mark = operatorMark(change.id);
  return used.includes(mark) || used.length >= memberIdsMax ? undefined : mark;
}

/**
 * Rejects a change whose new voters have no majority that responds and keeps up. A membership takes
 * effect when it is appended (§4.1), so nothing could be committed afterwards, not even a revert.
 */
function quorumLossError(
  raft: Raft,
  leader: LeaderState,
  { voters, votersOutgoing }: Membership,
): MembershipChangeError | null {
  if (votersOutgoing.length === 0) return null;
  const unreachable = voters.filter((id) => {
    if (lags(raft, leader, id)) return true;
    const silentTicks = leader.progress.get(id)?.silentTicks ?? null;
    return (
      id !== raft.options.id && (silentTicks === null || silentTicks > raft.options.electionTicks)
    );
  });
  if (2 * unreachable.length < voters.length) return null;
  // In a leader's first election timeout, a live voter's first response may still be in flight.
  const isTooEarly = unreachable.some((id) => {
    const progress = leader.progress.get(id);
    return progress?.recentActive === true && progress.matchIndex === 0 && !lags(raft, leader, id);
  });
  return isTooEarly
    ? { kind: "changeInProgress" }
    : { kind: "noLiveMajority", voters, unreachable };
}

function lags(raft: Raft, leader: LeaderState, id: NodeId): boolean {
  const progress = leader.progress.get(id);
  return progress !== undefined && isLagging({ lagTicks: lagTicksOf(progress) }, raft.options);
}

/** Whether `membership`, once committed, already has the result that `change` requests. */
export function isAlready(membership: Membership, change: MembershipChange): boolean {
  const { voters, votersOutgoing, learners, addresses, removed } = membership;
  // A joint membership is not final: it still needs the old majority.
  const votes = (id: NodeId) => votersOutgoing.length === 0 && voters.includes(id);
  switch (change.kind) {
    case "addLearner": {
      const address = own(addresses, change.id);
      const { peerUrl, apiUrl } = change.address;
      return (
        learners.includes(change.id) && address?.peerUrl === peerUrl && address.apiUrl === apiUrl
      );
    }
    case "update": {
      const address = own(addresses, change.id);
      const { peerUrl = address?.peerUrl, apiUrl = address?.apiUrl } = change.address;
      return address !== undefined && address.peerUrl === peerUrl && address.apiUrl === apiUrl;
    }
    case "promote":
      return votes(change.id);
    case "remove":
      return removed.includes(change.id);
    case "replace":
      return removed.includes(change.id) && votes(change.by);
    default:
      return unreachable(change);
  }
}

function changed(
  raft: Raft,
  leader: LeaderState,
  change: MembershipChange,
): Result<Membership, MembershipChangeError> {
  const current = membershipOf(raft);
  switch (change.kind) {
    case "addLearner": {
      if (membersOf(current).includes(change.id)) return err(alreadyMember(current, change.id));
      if (current.removed.includes(change.id)) return err({ kind: "idReused" });
      if (membersOf(current).length >= membersMax)
        return err({ kind: "tooManyMembers", max: membersMax });
      // Checked on addition and not on removal, so that a member can always be removed.
      if (membersOf(current).length + current.removed.length >= memberIdsMax) {
        return err({ kind: "tooManyIds", max: memberIdsMax });
      }
      const by = memberAt(current, change.address, change.id);
      if (by !== undefined) return err({ kind: "addressTaken", by });
      const addresses = { ...current.addresses, [change.id]: change.address };
      return ok({ ...current, learners: [...current.learners, change.id], addresses });
    }
    case "update": {
      const known = own(current.addresses, change.id);
      if (known === undefined || !membersOf(current).includes(change.id))
        return err({ kind: "notMember" });
      const { peerUrl = "", apiUrl = "" } = change.address;
      const by = memberAt(current, { peerUrl, apiUrl }, change.id);
      if (by !== undefined) return err({ kind: "addressTaken", by });
      const address = { peerUrl: peerUrl || known.peerUrl, apiUrl: apiUrl || known.apiUrl };
      return ok({ ...current, addresses: { ...current.addresses, [change.id]: address } });
    }
    case "promote": {
      if (!membersOf(current).includes(change.id)) return err({ kind: "notMember" });
      const refusal = promotionError(raft, leader, change.id);
      if (refusal !== null) return err(refusal);
      return ok(
        enterJoint(current, { voters: [...current.voters, change.id], promoted: change.id }),
      );
    }
    case "remove": {
      if (current.learners.includes(change.id)) return ok(withoutLearner(current, change.id));
      if (!current.voters.includes(change.id)) return err({ kind: "notMember" });
      if (current.voters.length === 1) return err({ kind: "lastVoter" });
      return ok(
        enterJoint(current, {
          voters: current.voters.filter((id) => id !== change.id),
          promoted: null,
        }),
      );
    }
    case "replace": {
      if (!current.voters.includes(change.id)) return err({ kind: "notMember" });
      const refusal = promotionError(raft, leader, change.by);
      if (refusal !== null) return err(refusal);
      const voters = [...current.voters.filter((id) => id !== change.id), change.by];
      return ok(enterJoint(current, { voters, promoted: change.by }));
    }
  }
}

/**
 * Returns the membership that leaves joint consensus, or null unless a joint membership is in
 * effect and committed. Any leader may finish a change that an earlier leader started.
 */
export function membershipAfterJoint(raft: Raft): Membership | null {
  const top = raft.memberships[raft.memberships.length - 1];
  if (
    top === undefined ||
    top.membership.votersOutgoing.length === 0 ||
    top.index > raft.commitIndex
  )
    return null;
  const { voters, learners, learnersNext, addresses, removed, votersOutgoing } = top.membership;
  const stay = new Set([...voters, ...learners, ...learnersNext]);
  const gone = votersOutgoing.filter((id) => !stay.has(id));
  return {
    voters,
    votersOutgoing: [],
    learners: [...learners, ...learnersNext],
    learnersNext: [],
    addresses: Object.fromEntries(
      Object.entries(addresses).filter(([id]) => stay.has(id as NodeId)),
    ),
    removed: [...removed, ...gone],
  };
}

/**
 * A change may start only after the previous change and an entry of the current term are both
 * committed. The second condition prevents the single-server change bug found in 2015.
 */
function isChangeInProgress(raft: Raft): boolean {
  const top = raft.memberships[raft.memberships.length - 1];
  if (top === undefined || top.index > raft.commitIndex || top.membership.votersOutgoing.length > 0)
    return true;
  return !hasCommittedInTerm(raft);
}

/** Returns why the leader's log and progress do not allow promoting `id` now, or null. */
export function promotionError(
  raft: Raft,
  leader: LeaderState,
  id: NodeId,
): MembershipChangeError | null {
  const current = membershipOf(raft);
  if (current.voters.includes(id)) return alreadyMember(current, id);
  if (!current.learners.includes(id)) return { kind: "notLearner" };
  const progress = leader.progress.get(id);
  const lagEntries = raft.log.lastIndex - (progress?.matchIndex ?? 0);
  // A new `Progress` is active before the member has responded. The `replicate` state proves that
  // it has. CheckQuorum clears `recentActive`, so a live member lacks it until its next response.
  const isActive =
    progress?.recentActive === true ||
    (progress?.silentTicks ?? Infinity) <= raft.options.heartbeatTicks;
  const hasResponded = isActive && progress?.flow.kind === "replicate";
  const caughtUp = hasResponded && !lags(raft, leader, id);
  return caughtUp ? null : { kind: "notCaughtUp", lagEntries };
}

function alreadyMember(current: Membership, id: NodeId): MembershipChangeError {
  const address = own(current.addresses, id) ?? { peerUrl: "", apiUrl: "" };
  return {
    kind: "alreadyMember",
    as: current.learners.includes(id) ? "learner" : "voter",
    address,
  };
}

/**
 * Finds a member that uses either URL, other than the instances of the node `except`, which share
 * their address. An empty URL means "unknown" and matches no member.
 */
function memberAt(
  current: Membership,
  { peerUrl, apiUrl }: MemberAddress,
  except: NodeId,
): NodeId | undefined {
  return membersOf(current).find((id) => {
    const address = own(current.addresses, id);
    if (address === undefined || memberName(id) === memberName(except)) return false;
    return (
      (peerUrl !== "" && address.peerUrl === peerUrl) ||
      (apiUrl !== "" && address.apiUrl === apiUrl)
    );
  });
}

function enterJoint(
  current: Membership,
  next: { readonly voters: readonly NodeId[]; readonly promoted: NodeId | null },
): Membership {
  return {
    ...current,
    voters: next.voters,
    votersOutgoing: current.voters,
    learners: current.learners.filter((id) => id !== next.promoted),
  };
}

function withoutLearner(current: Membership, id: NodeId): Membership {
  const addresses = Object.fromEntries(
    Object.entries(current.addresses).filter(([member]) => member !== id),
  );
  return {
    ...current,
    learners: current.learners.filter((learner) => learner !== id),
    addresses,
    removed: [...current.removed, id],
  };
}
