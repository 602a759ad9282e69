// Every error that a client can receive, as RFC 9457 problem details. The OpenAPI spec gives each
// code its status and title. The tables and functions here choose the code and describe the
// occurrence.
import { problems } from "../../openapi/generated/problems.ts";
import { unreachable } from "../../src/core/base/assert.ts";
import { tickText } from "../../src/core/base/tick-text.ts";
import type {
  AboutJob,
  LeadershipTransferResult,
  MembershipError,
  MembershipResult,
  SchemaViolation,
  ServiceError,
} from "../../src/core/service/service.ts";
import { notRaisedText, policyRoot } from "../../src/core/service/service.ts";
import { lockHolderShape } from "../../src/core/wire/shapes.ts";
import type { ValidationError } from "./parameters.ts";
import type { Reply } from "./reply.ts";
import { runShape } from "./wire-format.ts";

export type ProblemCode = keyof typeof problems;

export type Problem = {
  /** The parameter or field that was rejected as unknown. It is not sent. */
  readonly unknownInput?: string | undefined;
  readonly code: ProblemCode;
  /** For people: what failed, the limit or the actual value, and what to do. */
  readonly detail: string;
  /** Further members of the JSON body. */
  readonly extensions?: Readonly<Record<string, unknown>>;
  /** Sent in the body, and in whole seconds as `Retry-After`. */
  readonly retryAfterMs?: number;
  /** A flat list of names and values. */
  readonly headers?: readonly string[];
};

/** `describe` returns the problem without its code, or only the detail. */
type Definition<Failure> = {
  readonly code: ProblemCode;
  readonly describe: (error: Failure) => Omit<Problem, "code"> | string;
};
type Table<Failure extends { readonly kind: string }> = {
  readonly [Kind in Failure["kind"]]: Definition<Failure & { readonly kind: Kind }>;
};

function define<Failure>(
  code: ProblemCode,
  describe: Definition<Failure>["describe"],
): Definition<Failure> {
  return { code, describe };
}

/** About as long as an election takes. */
const unavailableRetryMs = 1_000;
/** A full queue drains within milliseconds, or not at all. */
const overloadedRetryMs = 200;
/** A membership change commits within milliseconds unless a voter is slow. */
const membershipRetryMs = 1_000;

/** The limits of `overloaded` that say nothing about the node's load. */
const otherCauses: Readonly<Record<string, string>> = {
  jwtKeys: "This node has not been able to fetch the JWT's signing key yet",
  followsMs: "An earlier request that this one follows is missing: it was rejected, lost or late",
};

/**
 * The errors of the service. Authentication errors do not reveal whether a token or a forbidden name
 * exists. Only the holder of a genuine token learns that it has expired.
 */
export const serviceErrors: Table<ServiceError> = {
  unauthenticated: define("unauthenticated", ({ expiredAtMs }) => ({
    detail:
      expiredAtMs !== undefined
        ? `The token expired at ${new Date(expiredAtMs).toISOString()}. Send a new one.`
        : "Send a valid token as Authorization: Bearer khk_... An administrator can create one with `keyhold token create`. If a JWT was rejected, the node's log has the reason.",
    headers: ["WWW-Authenticate", "Bearer"],
  })),
  permissionDenied: define("permission_denied", (error) => {
    const { verb, resource: kind, name } = error;
    const what = name === "" ? `all resources of kind ${kind}` : `${kind} ${JSON.stringify(name)}`;
    const isProtection = verb === "manage" && name.startsWith(policyRoot);
    const why = isProtection ? " Removing a policy's approval or masking requires that." : "";
    return {
      detail: `None of the caller's roles grants ${verb} on ${what}.${why}`,
      extensions: { verb, kind, name },
    };
  }),
  roleNotFound: define(
    "role_not_found",
    (error) => `The role ${JSON.stringify(error.role)} does not exist.`,
  ),
  principalNotFound: define(
    "principal_not_found",
    (error) => `The principal ${JSON.stringify(error.principal)} does not exist.`,
  ),
  tokenNotFound: define("token_not_found", (error) => `No token has the id ${error.tokenId}.`),
  roleInUse: define("role_in_use", (error) => ({
    detail: `The role is assigned to ${JSON.stringify(error.principal)}, and possibly to other principals. Remove it from them first.`,
    extensions: { principal: error.principal },
  })),
  identityMismatch: define("revision_mismatch", ({ name, exists }) => ({
    detail: `Nothing was written: ${JSON.stringify(name)} ${exists ? "exists, and is not as the request expects it" : "does not exist"}.`,
    extensions: { subcode: "identity_changed", actual: null },
  })),
  roleFixed: define(
    "role_fixed",
    (error) =>
      `The built-in role ${error.role} grants every permission and cannot be changed or deleted.`,
  ),
  lastAdmin: define(
    "last_admin",
    () =>
      "This change would leave no valid token with the admin role. Create another admin token first.",
  ),
  revisionMismatch: define("revision_mismatch", (error) => ({
    detail:
      error.actual === null
        ? "The key does not exist."
        : `The precondition failed: the key's current modRevision is ${error.actual}.`,
    extensions: { actual: error.actual },
    headers: error.actual === null ? [] : ["ETag", `"${error.actual}"`],
  })),
  keyNotFound: define("key_not_found", () => "The key does not exist."),
  notANumber: define("invalid_request", () => {
    const detail = "Cannot add to this key: its value is not an integer within ±(2^53 - 1).";
    return { detail, extensions: { errors: [{ path: "path/key", message: detail }] } };
  }),
  outOfRange: define("out_of_range", (error) => {
    const { value, min, max } = error;
    return {
      detail: `The key's value is ${value}, and the sum would be outside the range ${min} to ${max}.`,
      extensions: { value, min, max },
    };
  }),
  leaseNotFound: define("lease_not_found", (error) => ({
    detail: `Lease ${error.leaseId} does not exist. It may have expired or been revoked.`,
    extensions: { leaseId: error.leaseId },
  })),
  lockHeld: define("lock_held", (error) => {
    const remainingMs = Math.max(0, Math.ceil(error.remainingMs));
    const { name, delayed } = error;
    const hold = `The lock${name === undefined ? "" : ` ${JSON.stringify(name)}`}`;
    const state = delayed
      ? `is in its lock delay (fence ${error.holder.fence} was lost, the delay ends in ${remainingMs} ms)`
      : `is held (fence ${error.holder.fence}, expires in ${remainingMs} ms unless renewed)`;
    return {
      detail: `${hold} ${state}. Waiters in the queue: ${error.queueLength}.`,
      extensions: {
        name,
        delayed,
        holder: lockHolderShape(error.holder),
        remainingMs,
        queueLength: error.queueLength,
      },
      retryAfterMs: remainingMs,
    };
  }),
  alreadyHeld: define("already_held", (error) => ({
    detail: `Lease ${error.leaseId} already holds this lock or is waiting for it.`,
    extensions: { leaseId: error.leaseId },
  })),
  waitTimeout: define("wait_timeout", (error) => ({
    detail: `The lock was not granted to ticket ${error.ticket} within waitMs.`,
    extensions: { ticket: error.ticket },
  })),
  leaseGone: define("lease_gone", (error) => ({
    detail: `Lease ${error.leaseId} expired or was revoked, so its queue position was lost. Acquire again with a new Idempotency-Key.`,
    extensions: { leaseId: error.leaseId },
  })),
  waitCancelled: define("wait_cancelled", (error) => ({
    detail: `The wait with ticket ${error.ticket} was cancelled.`,
    extensions: { ticket: error.ticket },
  })),
  notHolder: define("not_holder", (error) => ({
    detail:
      error.fence === null
        ? "The lock is not held."
        : `The lock is now held with fence ${error.fence}.`,
    extensions: { holderFence: error.fence },
  })),
  ticketNotFound: define("ticket_not_found", (error) => ({
    detail: `This lock has no waiter with ticket ${error.ticket}. The wait may have ended or been granted.`,
    extensions: { ticket: error.ticket },
  })),
  jobNotFound: define(
    "job_not_found",
    () => "The job does not exist. A job is created when it is first scheduled or started.",
  ),
  runNotFound: define(
    "run_not_found",
    () => "The job has no such run among its last ones, or another principal started the run.",
  ),
  nothingToCancel: define(
    "run_not_found",
    () => "Nothing was cancelled: no such run is in progress, or is waiting to start.",
  ),
  tickTaken: define("tick_taken", ({ skipped, ...error }) =>
    skipped === undefined
      ? aboutJob(error, `This tick has already started. Its outcome is ${error.run?.outcome}.`)
      : aboutJob(error, `This tick does not start, because ${skipCauses[skipped]}.`, { skipped }),
  ),
  jobPaused: define("job_blocked", (error) =>
    aboutJob(
      error,
      "The job is paused, and removing it would end the pause. Stop its schedulers, resume it, and then remove it.",
      { paused: true },
    ),
  ),
  tickBehind: define("tick_behind", (error) => {
    const highest = tickText(error.tick ?? 0);
    return aboutJob(
      error,
      `This tick is behind tick ${highest}, which has already started, so it will not run. Check the callers' clocks, and that their ticks have the same unit. If tick ${highest} is wrong, remove the job and any last-run key of it.`,
    );
  }),
  tickOfOldTrigger: define("tick_behind", (error) =>
    aboutJob(
      error,
      "This tick belongs to an earlier trigger, so it will not run again. To run the job now, trigger it.",
    ),
  ),
  jobBlocked: define("job_blocked", (error) =>
    aboutJob(
      error,
      error.run === null
        ? "The job's lock is not free, although no run is in progress. Inspect the lock, or try again later."
        : error.run.cancelled
          ? `The run of tick ${tickText(error.run.tick)} was cancelled, and its runner has not stopped yet. Try again later.`
          : `The run of tick ${tickText(error.run.tick)} is still in progress. Wait for it, or cancel it.`,
    ),
  ),
  runConflict: define("run_conflict", (error) =>
    aboutJob(
      error,
      `The run's outcome is ${error.run?.outcome}. A run ends only once, and only one that failed, timed out or was interrupted can be retried.`,
    ),
  ),
  requestMismatch: define(
    "request_mismatch",
    () =>
      "This Idempotency-Key was already used for a different request. Use a new key, or retry the original request unchanged.",
  ),
  requestForgotten: define("outcome_unknown", () => ({
    detail:
      "This attempt did nothing, but an earlier attempt may have run and the cluster no longer remembers it. Read the affected data to find out.",
    extensions: { forgotten: true },
  })),
  schemaViolation: define("schema_violation", (error) => ({
    detail: violationsText(error.violations),
    extensions: { violations: error.violations },
  })),
  preconditionRequired: define("precondition_required", (error) => {
    const wanted =
      "Send If-Match with the ETag of the version that you read, or If-None-Match: * to create a key.";
    return {
      detail: `The policy for ${JSON.stringify(error.prefix)} requires a precondition on every write. ${wanted}`,
    };
  }),
  rulesOmitted: define("precondition_required", ({ prefix, rules }) => ({
    detail: `Nothing was written: the policy for ${JSON.stringify(prefix)} would lose ${rules.join(", ")}. To change single rules, use \`keyhold policy update\`, policies.update or PATCH. To replace the whole policy, name its revision in If-Match, the SDK's option expect or a condition of the transaction.`,
    extensions: { subcode: "rules_omitted" },
  })),
  protectionOnLease: define("invalid_request", ({ prefix }) =>
    invalidRequest(
      `The policy for ${JSON.stringify(prefix)} cannot have approval or masking on a lease, because the end of the lease would remove them. Write it without a lease, as \`keyhold policy set\` does.`,
    ),
  ),
  commentRequired: define("invalid_request", (error) => {
    const detail = `The policy for ${JSON.stringify(error.prefix)} requires a comment on every write. Send one in Keyhold-Comment.`;
    return {
      detail,
      extensions: {
        subcode: "comment_required",
        errors: [{ path: "header/Keyhold-Comment", message: detail }],
      },
    };
  }),
  prefixFull: define("prefix_full", (error) => {
    const { prefix, unit, used, limit } = error;
    const detail = `The keys under ${JSON.stringify(prefix)} use ${used} of the ${limit} ${unit} that its policy allows. Delete keys to free space.`;
    return { detail, extensions: { prefix, unit, used, limit } };
  }),
  approvalRequired: define("approval_required", (error) => {
    const { prefix } = error;
    const hint =
      "Propose it (--propose, or POST /v1/change-requests), then have a different principal approve it. In an emergency, a caller with the override permission can give a reason instead (--override, or the header Keyhold-Override).";
    return {
      detail: `The policy for ${JSON.stringify(prefix)} requires approval for every change. ${hint}`,
      extensions: { prefix },
    };
  }),
  reviewConflict: define("revision_mismatch", ({ cause, key }) => {
    const details = {
      outdated:
        "No such change request waits at this revision. It may have been amended, withdrawn or decided: list it again.",
      incomplete:
        "The change request has lost a change, so it cannot be approved. Its proposer can amend it.",
      changed: `${key} changed after you read it. Review its current value first.`,
      pending: `${key} already has a pending change. Amend, withdraw or decide that request first.`,
    };
    return {
      detail: details[cause],
      extensions: { actual: null, ...(cause === "pending" && { pending: key }) },
    };
  }),
  keysMoved: define("revision_mismatch", ({ keys, count }) => {
    const more = count > keys.length ? ` and ${count - keys.length} more` : "";
    return {
      detail: `${keys.join(", ")}${more} changed after this was proposed or shown, so nothing was done. Review the present values with keyhold request show or in the console. Then approve those, or have the proposer refresh the request.`,
      extensions: { actual: null, moved: keys },
    };
  }),
  notProposer: define("permission_denied", ({ key }) => ({
    detail: "Only its proposer can amend or withdraw a change request. A reviewer can reject it.",
    extensions: { verb: "write", kind: "config", name: `_staged/${key}` },
  })),
  rolloutNotFound: define(
    "rollout_not_found",
    () => "This key has no active rollout. Its history shows how the last one ended.",
  ),
  rolloutNotRaised: define("rollout_not_raised", ({ percent, wanted }) => ({
    detail: notRaisedText(percent, wanted ?? undefined),
    extensions: { percent },
  })),
  rolloutFalls: define("invalid_request", ({ step }) =>
    invalidRequest(
      `Step ${step + 1} has a lower percentage than step ${step}, so clients would lose the new value again. Put the steps in rising order.`,
    ),
  ),
  rolloutChangesNothing: define("invalid_request", () =>
    invalidRequest(
      "The rollout's value is the one that the key already has, so no client would get a new value. To widen a rollout in progress, raise it. To end one, abort it.",
    ),
  ),
  rolloutUnhealthy: define("rollout_unhealthy", (error) => {
    const { healthKey } = error;
    return {
      detail: `The health key ${JSON.stringify(healthKey)} must have the value true. Otherwise the rollout would be aborted immediately.`,
      extensions: { healthKey },
    };
  }),
  limitReached: define("limit_reached", (error) => ({
    detail: `The limit ${error.limit} (${error.max}) has been reached.`,
    extensions: { limit: error.limit, max: error.max },
    retryAfterMs: unavailableRetryMs,
  })),
  rangeTooLarge: define("too_large", (error) => ({
    detail: `Nothing was deleted. The range has more than ${error.keysMax} keys, ${error.keyBytesMax} bytes of key names or ${error.bytesMax} bytes of values. Delete narrower prefixes, or in parts with \`inParts\`.`,
    extensions: { subcode: "needs_parts", bytesMax: error.bytesMax },
  })),
  quotaExceeded: define("quota_exceeded", (error) => ({
    detail: `Nothing was written. The store uses ${error.used} bytes of its ${error.limit}-byte quota. Delete keys to free space.`,
    extensions: { used: error.used, limit: error.limit },
  })),
  compacted: define("compacted", (error) => ({
    detail: compactedDetail(error),
    extensions: {
      compactRevision: error.compactRevision,
      ...(error.missing && { subcode: "purged" in error.missing ? "purged" : "history_too_short" }),
    },
  })),
  futureRevision: define("future_revision", (error) => ({
    detail: `The requested revision does not exist yet. The latest revision is ${error.revision}.`,
    extensions: { revision: error.revision },
  })),
  noLeader: define("no_leader", ({ isLeaderKnown }) => ({
    detail: isLeaderKnown
      ? "This node knows a leader, but could not confirm in time that its data is current. The links between the nodes may be slow or broken, or this node may lag. Retry with a longer timeout, or on another node."
      : "The request was not executed. This node cannot reach a leader. Retry, and check that a quorum of voters is running.",
    retryAfterMs: unavailableRetryMs,
  })),
  outcomeUnknown: define(
    "outcome_unknown",
    () =>
      "The write may or may not take effect. Retry with the same Idempotency-Key to learn the outcome, or read the affected data.",
  ),
  overloaded: define("overloaded", (error) => {
    const { limit, max, retryMs = overloadedRetryMs } = error;
    const why = otherCauses[limit] ?? `The node has reached its limit ${limit} (${max})`;
    return {
      detail: `The request was not executed. ${why}. Retry later.`,
      extensions: { limit, max },
      retryAfterMs: retryMs,
    };
  }),
  shuttingDown: define("shutting_down", () => ({
    detail: "The request was not executed. This node is shutting down. Retry on another node.",
    retryAfterMs: unavailableRetryMs,
  })),
  revisionNotReached: define("revision_not_reached", (error) => ({
    detail: `This node is at revision ${error.actual}, and did not reach revision ${error.wanted} in time.`,
    extensions: { wanted: error.wanted, actual: error.actual },
  })),
  upgradeInProgress: define("upgrade_in_progress", (error) => ({
    detail: `Nothing was written. This operation requires cluster version ${error.needs}. The cluster stays at version ${error.clusterVersion} until every member is upgraded.`,
    extensions: { needs: error.needs, clusterVersion: error.clusterVersion },
    retryAfterMs: unavailableRetryMs,
  })),
  recovering: define("recovering", ({ replacedBy }) => ({
    detail:
      replacedBy === undefined
        ? "Part of this node's data is lost or wrong, and it has not recovered it from a leader yet. Retry on another node."
        : `The request was not executed. Store ${replacedBy} has replaced this node's store in a restore or a recovery. Use the nodes of that store.`,
    ...(replacedBy === undefined ? {} : { extensions: { replacedBy } }),
    retryAfterMs: unavailableRetryMs,
  })),
};

const skipCauses = {
  paused: "the job is paused",
  wasPaused: "it was due before the job was resumed",
  withdrawn: "its trigger was cancelled",
} as const;

function aboutJob({ tick, run }: AboutJob, detail: string, more = {}): Omit<Problem, "code"> {
  return { detail, extensions: { tick, run: run && runShape(run), ...more } };
}

/**
 * A follower forwards a membership change instead of rejecting it, so `notLeader` never reaches a
 * client.
 */
type RejectedChange = Exclude<MembershipError, { readonly kind: "notLeader" }> & ChangedMember;

/** The member that a change names, and the learner that replaces it. */
export type ChangedMember = { readonly id: string; readonly learner?: string };

/** The reasons for which a leader rejects a membership change. */
export const membershipErrors: Table<RejectedChange> = {
  changeInProgress: define("change_in_progress", () => ({
    detail:
      "Another membership change, or the new leader's first entry, is not committed yet. Retry shortly.",
    retryAfterMs: membershipRetryMs,
  })),
  leadershipTransfer: define("transfer_in_progress", () => ({
    detail: "A leadership transfer is in progress. Retry when the new leader has taken over.",
    retryAfterMs: membershipRetryMs,
  })),
  idReused: define(
    "id_reused",
    (error) =>
      `${error.id} was removed from this cluster, and ids cannot be reused. Start the node with a new id and an empty data directory.`,
  ),
  tooManyMembers: define("too_many_members", (error) => ({
    detail: `The cluster has reached its limit of ${error.max} members, including learners. Remove one first.`,
    extensions: { max: error.max },
  })),
  tooManyIds: define("membership_limit", (error) => ({
    detail: `The cluster has reached its limit of ${error.max} member ids, including those of removed members. No more members can be added.`,
    extensions: { max: error.max },
  })),
  impossible: define("invalid_request", (error) =>
    invalidRequest(`The resulting membership would be invalid: ${error.why}.`),
  ),
  alreadyMember: define(
    "already_member",
    (error) =>
      `${error.learner ?? error.id} is already a ${error.as}, at ${error.address.peerUrl} and ${error.address.apiUrl}.`,
  ),
  addressTaken: define(
    "already_member",
    (error) => `Member ${error.by} already uses this address.`,
  ),
  badAddress: define("invalid_request", (error) =>
    invalidRequest(`${error.field} ${error.why}.`, `body/${error.field}`),
  ),
  notMember: define("not_member", (error) => {
    const missing = error.learner === undefined ? "member" : "voter";
    return {
      detail: `${error.id} is not a ${missing} of this cluster. GET /v1/cluster lists the members.`,
    };
  }),
  notLearner: define(
    "not_learner",
    (error) =>
      `${error.learner ?? error.id} is not a learner. Add it as a learner first, and let it catch up.`,
  ),
  notCaughtUp: define("not_caught_up", (error) => ({
    detail: `${error.learner ?? error.id} is ${error.lagEntries} entries behind, and is not responding or needs more than an election timeout to store them. Check the node, its disk and its network, and retry when it has caught up.`,
    extensions: { lagEntries: error.lagEntries },
  })),
  lastVoter: define(
    "last_voter",
    (error) => `${error.id} is the only voter. Add and promote another node first.`,
  ),
  lastHealthyVoter: define(
    "last_voter",
    (error) =>
      `${error.id} is the last healthy voter. The state of ${error.voters.join(", ")} was found to be wrong, and only a healthy voter can repair it. When a repaired node is ready, transfer the leadership to it and retry. Or add and promote another node first.`,
  ),
  noLiveMajority: define("no_live_majority", (error) => ({
    detail: `The cluster would lose its quorum: the voters would be ${error.voters.join(", ")}, and these are down or behind: ${error.unreachable.join(", ")}. Start or remove them first, or let them catch up. With force, the cluster stops until they have caught up.`,
    extensions: { unreachable: error.unreachable },
  })),
  memberUnreachable: define(
    "member_unreachable",
    (error) => `Cannot move ${error.id} to ${error.peerUrl}: ${error.why}. Nothing was changed.`,
  ),
  instanceUnknown: define("instance_unknown", (error) => ({
    detail: `${error.learner ?? error.id} has not registered its data directory yet, so the cluster could not detect a replaced one. Check that it is running, and retry.`,
    retryAfterMs: membershipRetryMs,
  })),
};

function lookUp<Failure extends { readonly kind: string }>(
  table: Table<Failure>,
  error: Failure,
): Problem {
  const { code, describe } = table[error.kind as Failure["kind"]];
  const description = describe(error);
  return typeof description === "string" ? { code, detail: description } : { code, ...description };
}

/** Any error that a call of the service, or a limiter in front of it, can return. */
export type CallError = ServiceError | RateLimited | { readonly kind: "storeChanged" };

export function serviceProblem(error: CallError): Problem {
  if (error.kind === "rateLimited") return rateLimited(error);
  // Only a Socket.IO watch names a store. Other callers are told to retry on another node.
  return lookUp(serviceErrors, error.kind === "storeChanged" ? { kind: "recovering" } : error);
}

export function membershipProblem(error: RejectedChange): Problem {
  return lookUp(membershipErrors, error);
}

/** The problem for a membership change that was proposed and did not commit in time. */
export function changeProblem(
  result: Exclude<MembershipResult, { readonly kind: "made" | "unchanged" | "refused" }>,
): Problem {
  switch (result.kind) {
    case "lost":
      return noLeaderProblem(
        "The leader changed before the change was committed. Nothing was changed.",
      );
    case "outcomeUnknown":
      return outcomeUnknownProblem(
        "The change was not committed in time, but may still take effect. Check GET /v1/cluster, or retry: retrying is safe.",
      );
    case "shuttingDown":
      return serviceProblem(result);
    default:
      return unreachable(result);
  }
}

/** `to` is null if the request named no target. */
export function transferProblem(
  result: Exclude<LeadershipTransferResult, { readonly kind: "transferred" | "notLeader" }>,
  to: string | null,
): Problem {
  switch (result.kind) {
    case "noTarget":
      return {
        code: "no_transfer_target",
        detail:
          to === null
            ? "No other voter responds and has caught up."
            : `${to} is not a voter, does not respond, or has not caught up. GET /v1/cluster lists the voters.`,
      };
    case "inProgress":
      return {
        code: "transfer_in_progress",
        detail: "A leadership transfer is already in progress.",
        retryAfterMs: membershipRetryMs,
      };
    case "timedOut":
      return {
        code: "transfer_timed_out",
        detail:
          "The target did not take over within an election timeout, so this node is still the leader. Check that the target is running and caught up.",
      };
    case "outcomeUnknown":
      return outcomeUnknownProblem(
        "The transfer may still complete. GET /v1/cluster shows the current leader.",
      );
    case "shuttingDown":
      return serviceProblem(result);
    default:
      return unreachable(result);
  }
}

/** `path` locates the invalid field, such as `query/limit`. */
export function invalidRequest(detail: string, path = ""): Problem {
  return { code: "invalid_request", detail, extensions: { errors: [{ path, message: detail }] } };
}

export function withSubcode(subcode: string, problem: Problem): Problem {
  return { ...problem, extensions: { ...problem.extensions, subcode } };
}

/** The problem for a request that does not match the OpenAPI spec. */
export function validationProblem(error: ValidationError): Problem {
  const where =
    error.in === "body"
      ? `The body${error.path === "" ? "" : ` at ${error.path}`}`
      : `The ${error.in} parameter ${error.path}`;
  return {
    code: "invalid_request",
    detail: `${where} ${error.message}.`,
    unknownInput: error.unknownInput,
    extensions: {
      errors: [
        {
          path: `${error.in}${error.path.startsWith("/") ? "" : "/"}${error.path}`,
          message: error.message,
        },
      ],
    },
  };
}

export function notFound(path: string): Problem {
  const detail = `No operation has the path ${path.slice(0, 200)}. ${adviceOnPath(path)}.`;
  return { code: "not_found", detail };
}

function adviceOnPath(path: string): string {
  if (path.startsWith("/v3/"))
    return "Set KEYHOLD_ETCD_API=true to enable the etcd-compatible API, which supports a subset of etcd's paths";
  if (/^(\/v1)?\/(health|ready|live)(z|check)?\/?$/.test(path))
    return "The health probes are /livez for liveness and /readyz for readiness";
  return "See /openapi.json for the available paths";
}

export function methodNotAllowed(
  method: string,
  allow: readonly string[],
  advice = `Allowed methods: ${allow.join(", ")}.`,
): Problem {
  return {
    code: "method_not_allowed",
    detail: `This path does not support ${method}. ${advice}`,
    extensions: { allow },
    headers: ["Allow", allow.join(", ")],
  };
}

/** `what` names the oversized data, and `hint` says what to do instead. */
export function tooLarge(options: {
  readonly what: string;
  readonly bytesMax: number;
  readonly hint: string;
}): Problem {
  return {
    code: "too_large",
    detail: `${options.what} exceeds the limit of ${options.bytesMax} bytes. ${options.hint}`,
    extensions: { bytesMax: options.bytesMax },
  };
}

export function unsupportedMediaType(detail: string): Problem {
  return { code: "unsupported_media_type", detail };
}

/** The cause is logged under the request id, and is not revealed to the client. */
export function internalProblem(): Problem {
  return {
    code: "internal",
    detail:
      "An unexpected error occurred. Search the node's log for the Keyhold-Request-Id of this response.",
  };
}

/** The response of `/readyz` when a check fails. `checks` lists all checks in verbose mode. */
export function notReady(detail: string, checks: readonly object[] | undefined): Problem {
  return { code: "not_ready", detail, extensions: { checks }, retryAfterMs: unavailableRetryMs };
}

/** `key` has a reference that cannot be resolved. `why` completes the sentence "..., which". */
export function referenceBroken(key: string, reference: string, why: string): Problem {
  const detail = `${JSON.stringify(key)} refers to ${JSON.stringify(reference)}, which ${why}.`;
  return { code: "reference_broken", detail, extensions: { key, reference } };
}

/** Nothing was changed, so the client can safely retry. */
export function noLeaderProblem(detail: string): Problem {
  return { code: "no_leader", detail, retryAfterMs: unavailableRetryMs };
}

/** The change may still take effect. */
export function outcomeUnknownProblem(detail: string): Problem {
  return { code: "outcome_unknown", detail };
}

/** A request that was forwarded to a node that is not the leader. */
export function forwardLoop(hop: {
  readonly nodeId: string;
  readonly sender: string;
  readonly leaderId: string | null;
}): Problem {
  const known = hop.leaderId === null ? "it knows of no leader" : `its leader is ${hop.leaderId}`;
  const detail = `${hop.sender} forwarded the request to ${hop.nodeId}, which is not the leader (${known}). Nothing was changed. Retry the request.`;
  return { code: "forward_loop", detail, retryAfterMs: unavailableRetryMs };
}

export function originNotAllowed(origin: string): Problem {
  const detail = `The origin ${printable(origin)} is not allowed. To allow it, add its host and port to KEYHOLD_ALLOWED_HOSTS.`;
  return { code: "origin_not_allowed", detail };
}

export function misdirectedRequest(host: string): Problem {
  const detail = `The host ${printable(host)} is not allowed. Use one of this node's own addresses, or add the name to KEYHOLD_ALLOWED_HOSTS.`;
  return { code: "misdirected_request", detail };
}

/** The request names a different store in `Keyhold-Store`. */
export function storeChanged(wanted: string, actual: string): Problem {
  const detail = `Nothing was done. The request is for store ${printable(wanted)}, but this is store ${actual}. Fencing tokens, leases and revisions from another store are not valid here.`;
  return { code: "store_changed", detail };
}

/** A rate limit that a principal has exceeded. `retryAfterMs` is positive. */
export type RateExceeded = {
  readonly limit: "requestsPerSecond" | "bytesPerSecond";
  readonly max: number;
  readonly retryAfterMs: number;
};

export type RateLimited = RateExceeded & { readonly kind: "rateLimited" };

export function rateLimited({ limit, max, retryAfterMs }: RateExceeded): Problem {
  const detail = `Nothing was done. The principal exceeded the rate limit ${limit} (${max} per node). Retry later.`;
  return { code: "rate_limited", detail, extensions: { limit, max }, retryAfterMs };
}

/** A limit on concurrent watches or lock waits. */
export type ConcurrencyLimit = {
  readonly limit:
    | "watchesPerNode"
    | "watchesPerPrincipal"
    | "waitersPerNode"
    | "waitersPerPrincipal";
  readonly max: number;
};

export function tooManyOpen({ limit, max }: ConcurrencyLimit): Problem {
  const detail = `Nothing was done. The limit ${limit} (${max}) has been reached. Close a watch or a wait first, or use another node.`;
  return {
    code: "limit_reached",
    detail,
    extensions: { limit, max },
    retryAfterMs: unavailableRetryMs,
  };
}

/** A header can contain any bytes, so only printable ASCII is quoted. */
function printable(text: string): string {
  return JSON.stringify(text.slice(0, 100).replaceAll(/[^\x20-\x7e]/g, "?"));
}

/** One sentence for each of the first violations. */
function violationsText(violations: readonly SchemaViolation[]): string {
  if (violations.length === 0)
    return "An earlier attempt of this request failed schema validation. Use a new Idempotency-Key to try again.";
  const sentences = violations.slice(0, 3).map(({ key, prefix, path, message }) => {
    const location = path === "" ? "" : ` at ${path}`;
    return `${JSON.stringify(key)}${location} ${message} (schema for ${JSON.stringify(prefix)}).`;
  });
  return sentences.join(" ");
}

/** The JSON body of a problem. */
export function problemShape({
  code,
  detail,
  extensions,
  retryAfterMs,
}: Problem): Readonly<Record<string, unknown>> {
  const { title, status } = problems[code];
  const retry = retryAfterMs === undefined ? {} : { retryAfterMs };
  return {
    type: `urn:keyhold:problem:${code}`,
    title,
    status,
    detail,
    code,
    ...extensions,
    ...retry,
  };
}

export function problemReply(problem: Problem): Reply {
  const { code, retryAfterMs, headers = [] } = problem;
  const retry =
    retryAfterMs === undefined
      ? []
      : ["Retry-After", String(Math.max(1, Math.ceil(retryAfterMs / 1_000)))];
  return {
    status: problems[code].status,
    headers: ["Content-Type", "application/problem+json", ...headers, ...retry],
    body: JSON.stringify(problemShape(problem)),
  };
}

function compactedDetail({
  compactRevision,
  missing,
}: Extract<ServiceError, { readonly kind: "compacted" }>): string {
  if (missing === undefined)
    return `The requested revision has been compacted. The oldest available revision is ${compactRevision}.`;
  if ("purged" in missing)
    return `The version of ${JSON.stringify(missing.key)} from revision ${missing.purged} was purged.`;
  if ("key" in missing)
    return `The history of ${JSON.stringify(missing.key)} does not reach back that far. Its older versions were compacted.`;
  return `The history of deletions does not reach back that far. It is complete from revision ${missing.horizon}.`;
}
