/**
 * This file holds the one table from errors to the problems that clients receive. Status and title belong to the code and
 * come from keyhold.yaml; the detail describes this case.
 */

import { problems } from "../../openapi/generated/problems.ts";
import { unreachable } from "../../src/base/assert.ts";
import type { ServiceError } from "../../src/service/service.ts";
import type { Reply } from "../http/reply.ts";
import { type Description, describeAccess } from "./access-problem.ts";
import { describeHold } from "./hold-problem.ts";
import type { ContractFault } from "./parameters.ts";
import { type RateLimited, rateLimited } from "./refused-request.ts";
import { retry, retryExtension, retryHeaders } from "./retry.ts";
import { describeRule } from "./rule-problem.ts";

/** A code of the contract. Its status and title are the document's own. */
export type ProblemCode = keyof typeof problems;

/** An error answer before it is written (RFC 9457). */
export type Problem = Description & { readonly code: ProblemCode };

/** The error code for each error of the service. */
export const codeByServiceError = {
  unauthenticated: "unauthenticated",
  permissionDenied: "permission_denied",
  roleNotFound: "role_not_found",
  principalNotFound: "principal_not_found",
  tokenNotFound: "token_not_found",
  roleInUse: "role_in_use",
  roleFixed: "role_fixed",
  lastAdmin: "last_admin",
  revisionMismatch: "revision_mismatch",
  keyNotFound: "key_not_found",
  notANumber: "invalid_request",
  outOfRange: "out_of_range",
  leaseNotFound: "lease_not_found",
  lockHeld: "lock_held",
  alreadyHeld: "already_held",
  waitTimeout: "wait_timeout",
  leaseGone: "lease_gone",
  waitCancelled: "wait_cancelled",
  notHolder: "not_holder",
  ticketNotFound: "ticket_not_found",
  requestMismatch: "request_mismatch",
  requestForgotten: "outcome_unknown",
  schemaViolation: "schema_violation",
  preconditionRequired: "precondition_required",
  commentRequired: "invalid_request",
  prefixFull: "prefix_full",
  approvalRequired: "approval_required",
  rolloutNotFound: "rollout_not_found",
  rolloutUnhealthy: "rollout_unhealthy",
  limitReached: "limit_reached",
  rangeTooLarge: "too_large",
  quotaExceeded: "quota_exceeded",
  compacted: "compacted",
  futureRevision: "future_revision",
  noLeader: "no_leader",
  outcomeUnknown: "outcome_unknown",
  overloaded: "overloaded",
  shuttingDown: "shutting_down",
  revisionNotReached: "revision_not_reached",
  upgradeInProgress: "upgrade_in_progress",
  recovering: "recovering",
} as const satisfies Record<ServiceError["kind"], ProblemCode>;

/** For `Retry-After` of a node that cannot serve: about one election. */
const unavailableRetryMs = 1_000;
/** For `Retry-After` of a full queue, which drains in milliseconds, or not at all. */
const overloadedRetryMs = 200;

/** A request that the document or the API does not allow; `path` is the place of the fault, such as `query/limit`. */
export function invalidRequest(detail: string, path = ""): Problem {
  return { code: "invalid_request", detail, extensions: { errors: [{ path, message: detail }] } };
}

/** `invalid_request` for a fault that a check against the document found. */
export function invalidByContract(fault: ContractFault): Problem {
  const where =
    fault.in === "body" ? `The body${fault.path === "" ? "" : ` at ${fault.path}`}` : `The ${fault.in} parameter ${fault.path}`;
  return {
    code: "invalid_request",
    detail: `${where} ${fault.message}.`,
    extensions: {
      errors: [{ path: `${fault.in}${fault.path.startsWith("/") ? "" : "/"}${fault.path}`, message: fault.message }],
    },
  };
}

/** No operation of the document has this path. */
export function notFound(path: string): Problem {
  const help = path.startsWith("/v3/")
    ? "Set KEYHOLD_ETCD_API=true to enable the etcd-compatible API, which supports a subset of etcd's paths"
    : "See /openapi.json for the available paths";
  return { code: "not_found", detail: `No operation has the path ${path.slice(0, 200)}. ${help}.` };
}

/** The path exists, with the methods in `allow`. */
export function methodNotAllowed(method: string, allow: readonly string[]): Problem {
  return {
    code: "method_not_allowed",
    detail: `This path does not support ${method}. Allowed methods: ${allow.join(", ")}.`,
    extensions: { allow },
    headers: ["Allow", allow.join(", ")],
  };
}

/** A body that is too large; `what` names it, and `wayOut` says what to do instead. */
export function tooLarge(options: { readonly what: string; readonly bytesMax: number; readonly wayOut: string }): Problem {
  return {
    code: "too_large",
    detail: `${options.what} exceeds the limit of ${options.bytesMax} bytes. ${options.wayOut}`,
    extensions: { bytesMax: options.bytesMax },
  };
}

/** A body of a type or encoding that the operation does not take. */
export function unsupportedMediaType(detail: string): Problem {
  return { code: "unsupported_media_type", detail };
}

/** An unexpected error. The client does not learn the cause; it is in the log, under the request id. */
export function internalProblem(): Problem {
  return {
    code: "internal",
    detail: "An unexpected error occurred. Search the node's log for the Keyhold-Request-Id of this response.",
  };
}

/** The answer of `/readyz` when a check fails; `checks` are all checks, left out when undefined. */
export function notReady(detail: string, checks: readonly object[] | undefined): Problem {
  return {
    code: "not_ready",
    detail,
    extensions: { ...retryExtension(unavailableRetryMs), ...(checks === undefined ? {} : { checks }) },
    headers: retryHeaders(unavailableRetryMs),
  };
}

/** The value of `key` refers to another one that cannot be put in its place; `why` follows its name. */
export function referenceBroken(key: string, reference: string, why: string): Problem {
  const detail = `${JSON.stringify(key)} refers to ${JSON.stringify(reference)}, which ${why}.`;
  return { code: "reference_broken", detail, extensions: { key, reference } };
}

/** Nothing was changed, because no leader could be asked. */
export function noLeaderProblem(detail: string): Problem {
  return { code: "no_leader", detail, ...retry(unavailableRetryMs) };
}

/** The change may or may not happen. */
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
  return { code: "forward_loop", detail, ...retry(unavailableRetryMs) };
}

/** The problem with `Retry-After`; `retryMs` is also in its JSON. */
export function withRetry(problem: Pick<Problem, "code" | "detail">, retryMs: number): Problem {
  return { ...problem, ...retry(retryMs) };
}

/** The problem for an error of the service. `newestRevision` is this node's. */
export function serviceProblem(error: ServiceError | RateLimited, newestRevision: number): Problem {
  if (error.kind === "rateLimited") return rateLimited(error);
  return { code: codeByServiceError[error.kind], ...describe(error, newestRevision) };
}

function describe(error: ServiceError, newestRevision: number): Description {
  switch (error.kind) {
    case "revisionMismatch":
      return {
        detail:
          error.actual === null
            ? "The key does not exist."
            : `The precondition failed: the key's current modRevision is ${error.actual}.`,
        extensions: { actual: error.actual },
        headers: error.actual === null ? [] : ["ETag", `"${error.actual}"`],
      };
    case "keyNotFound":
      return { detail: "The key does not exist." };
    case "compacted":
      return {
        detail: `The requested revision has been compacted. The oldest available revision is ${error.compactRevision}.`,
        extensions: { compactRevision: error.compactRevision },
      };
    case "futureRevision":
      return {
        detail: `The requested revision does not exist yet. The latest revision is ${newestRevision}.`,
        extensions: { revision: newestRevision },
      };
    case "requestForgotten":
      return {
        detail:
          "This attempt did nothing, but an earlier attempt may have run and the cluster no longer remembers it. Read the affected data to find out.",
        extensions: { forgotten: true },
      };
    case "requestMismatch":
      return {
        detail:
          "This Idempotency-Key was already used for a different request. Use a new key, or retry the original request unchanged.",
      };
    case "rangeTooLarge":
      return {
        detail: `Nothing was deleted. The range has more than ${error.keysMax} keys, ${error.keyBytesMax} bytes of key names or ${error.bytesMax} bytes of values. Delete narrower prefixes one at a time.`,
        extensions: { bytesMax: error.bytesMax },
      };
    case "limitReached":
      return {
        detail: `The limit ${error.limit} (${error.max}) has been reached.`,
        extensions: { limit: error.limit, max: error.max, ...retryExtension(unavailableRetryMs) },
        headers: retryHeaders(unavailableRetryMs),
      };
    case "notANumber":
    case "outOfRange":
    case "schemaViolation":
    case "preconditionRequired":
    case "commentRequired":
    case "prefixFull":
    case "approvalRequired":
    case "rolloutNotFound":
    case "rolloutUnhealthy":
      return describeRule(error);
    case "quotaExceeded":
      return {
        detail: `Nothing was written. The store uses ${error.used} bytes of its ${error.limit}-byte quota. Delete keys to free space.`,
        extensions: { used: error.used, limit: error.limit },
      };
    case "unauthenticated":
    case "permissionDenied":
    case "roleNotFound":
    case "principalNotFound":
    case "tokenNotFound":
    case "roleInUse":
    case "roleFixed":
    case "lastAdmin":
      return describeAccess(error);
    case "noLeader":
    case "outcomeUnknown":
    case "overloaded":
    case "shuttingDown":
    case "revisionNotReached":
    case "upgradeInProgress":
    case "recovering":
      return describeUnavailable(error);
    case "leaseNotFound":
    case "lockHeld":
    case "alreadyHeld":
    case "waitTimeout":
    case "leaseGone":
    case "waitCancelled":
    case "notHolder":
    case "ticketNotFound":
      return describeHold(error);
    default:
      return unreachable(error);
  }
}

type Unavailable = Extract<
  ServiceError,
  {
    readonly kind:
      | "noLeader"
      | "outcomeUnknown"
      | "overloaded"
      | "shuttingDown"
      | "revisionNotReached"
      | "upgradeInProgress"
      | "recovering";
  }
>;

function describeUnavailable(error: Unavailable): Description {
  switch (error.kind) {
    case "noLeader":
      return {
        detail: "Nothing was written. This node cannot reach a leader. Retry, and check that a quorum of voters is running.",
        ...retry(unavailableRetryMs),
      };
    case "outcomeUnknown":
      return {
        detail:
          "The write may or may not take effect. Retry with the same Idempotency-Key to learn the outcome, or read the affected data.",
      };
    case "overloaded": {
      const { limit, max, retryMs = overloadedRetryMs } = error;
      const why =
        limit === "jwtKeys"
          ? "This node has not been able to fetch the JWT signing keys yet"
          : `The node has reached its limit ${limit} (${max})`;
      return {
        detail: `Nothing was written. ${why}. Retry later.`,
        extensions: { limit, max, ...retryExtension(retryMs) },
        headers: retryHeaders(retryMs),
      };
    }
    case "shuttingDown":
      return { detail: "Nothing was written. This node is shutting down. Retry on another node.", ...retry(unavailableRetryMs) };
    case "revisionNotReached":
      return {
        detail: `This node is at revision ${error.actual}, and did not reach revision ${error.wanted} in time.`,
        extensions: { wanted: error.wanted, actual: error.actual },
      };
    case "upgradeInProgress":
      return {
        detail: `Nothing was written. This operation requires cluster version ${error.needs}. The cluster stays at version ${error.clusterVersion} until every member is upgraded.`,
        extensions: { needs: error.needs, clusterVersion: error.clusterVersion, ...retryExtension(unavailableRetryMs) },
        headers: retryHeaders(unavailableRetryMs),
      };
    case "recovering":
      return {
        detail: "This node lost part of its data and has not recovered it from a leader yet. Retry on another node.",
        ...retry(unavailableRetryMs),
      };
    default:
      return unreachable(error);
  }
}

/** The problem as a JSON object, with status and title from the document. */
export function problemShape(problem: Problem): Readonly<Record<string, unknown>> {
  const { code, detail, extensions } = problem;
  const { title, status } = problems[code];
  return { type: `urn:keyhold:problem:${code}`, title, status, detail, code, ...extensions };
}

/** The problem as an answer. */
export function problemReply(problem: Problem): Reply {
  return {
    status: problems[problem.code].status,
    headers: ["Content-Type", "application/problem+json", ...(problem.headers ?? [])],
    body: JSON.stringify(problemShape(problem)),
  };
}
