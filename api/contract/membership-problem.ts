/**
 * This file is the part of the problem table about membership: why a change of it, or a transfer of leadership,
 * was not made, and what to do then.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { LeadershipTransferResult, MembershipError, MembershipResult } from "../../src/service/service.ts";
import {
  invalidRequest,
  noLeaderProblem,
  outcomeUnknownProblem,
  type Problem,
  type ProblemCode,
  serviceProblem,
  withRetry,
} from "./problem.ts";

/** The refusals of a leader. Another node does not refuse a change; it forwards the request to the leader. */
type AtLeader = Exclude<MembershipError, { readonly kind: "notLeader" }>;

/** The error code for each reason why the leader refused a change. */
export const codeByMembershipRefusal = {
  changeInProgress: "change_in_progress",
  leadershipTransfer: "transfer_in_progress",
  idReused: "id_reused",
  tooManyMembers: "too_many_members",
  tooManyIds: "membership_limit",
  impossible: "invalid_request",
  alreadyMember: "already_member",
  addressTaken: "already_member",
  badAddress: "invalid_request",
  notMember: "not_member",
  notLearner: "not_learner",
  notCaughtUp: "not_caught_up",
  lastVoter: "last_voter",
  noLiveMajority: "no_live_majority",
  instanceUnknown: "instance_unknown",
} as const satisfies Record<AtLeader["kind"], ProblemCode>;

/** For `Retry-After`: a change ends within milliseconds unless a voter is slow. */
const retryMs = 1_000;

/** The member that a refusal is about, for its detail. */
export type About = { readonly id: string /** The learner of a replacement. */; readonly by?: string };

/** The problem for a change that was begun and lost, or whose outcome is unknown. */
export function changeProblem(end: Exclude<MembershipResult, { readonly kind: "made" | "unchanged" | "refused" }>): Problem {
  switch (end.kind) {
    case "lost":
      return noLeaderProblem("The leader changed before the change was committed. Nothing was changed.");
    case "outcomeUnknown":
      return outcomeUnknownProblem(
        "The change was not committed in time, but may still take effect. Check GET /v1/cluster, or retry: retrying is safe.",
      );
    case "shuttingDown":
      return serviceProblem(end, 0);
    default:
      return unreachable(end);
  }
}

/** The problem for a change that the leader refused. */
export function refusalProblem(refusal: AtLeader, { id, by }: About): Problem {
  const code = codeByMembershipRefusal[refusal.kind];
  switch (refusal.kind) {
    case "changeInProgress":
      return withRetry(
        { code, detail: "Another membership change, or the new leader's first entry, is not committed yet. Retry shortly." },
        retryMs,
      );
    case "leadershipTransfer":
      return withRetry(
        { code, detail: "A leadership transfer is in progress. Retry when the new leader has taken over." },
        retryMs,
      );
    case "idReused":
      return {
        code,
        detail: `${id} was removed from this cluster, and ids cannot be reused. Start the node with a new id and an empty data directory.`,
      };
    case "tooManyMembers":
      return {
        code,
        detail: `The cluster has reached its limit of ${refusal.max} members, including learners. Remove one first.`,
        extensions: { max: refusal.max },
      };
    case "tooManyIds":
      return {
        code,
        detail: `The cluster has reached its limit of ${refusal.max} member ids, including those of removed members. No more members can be added.`,
        extensions: { max: refusal.max },
      };
    case "impossible":
      return invalidRequest(`The resulting membership would be invalid: ${refusal.fault}.`);
    case "alreadyMember":
      return {
        code,
        detail: `${by ?? id} is already a ${refusal.as}, at ${refusal.address.peerUrl} and ${refusal.address.apiUrl}.`,
      };
    case "addressTaken":
      return { code, detail: `Member ${refusal.by} already uses this address.` };
    case "badAddress":
      return invalidRequest(`${refusal.field} ${refusal.fault}.`, `body/${refusal.field}`);
    case "notMember": {
      const missing = by === undefined ? "member" : "voter";
      return { code, detail: `${id} is not a ${missing} of this cluster. GET /v1/cluster lists the members.` };
    }
    case "notLearner":
      return { code, detail: `${by ?? id} is not a learner. Add it as a learner first, and let it catch up.` };
    case "notCaughtUp":
      return {
        code,
        detail: `${by ?? id} is ${refusal.lagEntries} entries behind, or is not responding. Check that it is running, and retry when its lagEntries in GET /v1/cluster is small.`,
        extensions: { lagEntries: refusal.lagEntries, behindEntries: refusal.lagEntries },
      };
    case "noLiveMajority":
      return {
        code,
        detail: `The cluster would lose its quorum: the voters would be ${refusal.voters.join(", ")}, and the leader cannot reach ${refusal.unreachable.join(", ")}. Start or remove the unreachable voters first. With force, the cluster stops until they return.`,
        extensions: { unreachable: refusal.unreachable },
      };
    case "lastVoter":
      return { code, detail: `${id} is the only voter. Add and promote another node first.` };
    case "instanceUnknown":
      return withRetry(
        {
          code,
          detail: `${by ?? id} has not registered its data directory yet, so the cluster could not detect a replaced one. Check that it is running, and retry.`,
        },
        retryMs,
      );
    default:
      return unreachable(refusal);
  }
}

/** The problem for a leadership transfer that failed; `to` is null when no successor was named. */
export function transferProblem(
  end: Exclude<LeadershipTransferResult, { readonly kind: "transferred" | "notLeader" }>,
  to: string | null,
): Problem {
  switch (end.kind) {
    case "noTarget":
      return {
        code: "no_transfer_target",
        detail:
          to === null
            ? "No other voter has responded recently."
            : `${to} is not a voter, or has not responded recently. GET /v1/cluster lists the voters.`,
      };
    case "inProgress":
      return withRetry({ code: "transfer_in_progress", detail: "A leadership transfer is already in progress." }, retryMs);
    case "timedOut":
      return {
        code: "transfer_timed_out",
        detail:
          "The target did not take over within an election timeout, so this node is still the leader. Check that the target is running and caught up.",
      };
    case "outcomeUnknown":
      return outcomeUnknownProblem("The transfer may still complete. GET /v1/cluster shows the current leader.");
    case "shuttingDown":
      return serviceProblem(end, 0);
    default:
      return unreachable(end);
  }
}
