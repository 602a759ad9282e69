/**
 * This file is the one table of error codes: those of the API and those that only a client can detect, each with whether
 * the client repeats the request by itself, and its meaning.
 */
import type * as wire from "../generated/types.ts";
import type { InvalidValue } from "./schema.ts";

/** The problems that one operation documents. */
export type ProblemOf<Operation extends keyof wire.operations> = ProblemIn<
  wire.operations[Operation]["responses"][keyof wire.operations[Operation]["responses"]]
>;
type ProblemIn<Response> = Response extends { readonly content: { readonly "application/problem+json": infer Body } }
  ? Body
  : never;

/** No endpoint gave an answer before the deadline; nothing was written. */
export type Unreachable = { readonly code: "unreachable"; readonly detail: string; readonly attempts: number };
/** The caller's signal was aborted, or the client was closed. A write may have happened. */
export type Aborted = { readonly code: "aborted"; readonly detail: string };
/** Something that is not a Keyhold node answered. */
export type BadResponse = { readonly code: "bad_response"; readonly detail: string; readonly status: number };
/** The hold ended before its holder released it. */
export type LockLost = {
  readonly code: "lock_lost";
  readonly detail: string;
  readonly reason: "expired" | "leaseGone" | "notHolder";
  readonly fence: number;
};
/** The errors that any operation can return besides its own problems; `store_changed` only where it names a hold. */
export type ClientError = Unreachable | Aborted | BadResponse | wire.OutcomeUnknownProblem | wire.StoreChangedProblem;

/** Every code that an error of this package can carry. */
export type KeyholdErrorCode =
  | wire.ErrorCode
  | wire.WatchErrorCode
  | ClientError["code"]
  | LockLost["code"]
  | InvalidValue["code"];

type Row = { readonly repeats: boolean; readonly meaning: string };

/**
 * All error codes. `repeats`: the client tries again, on another node, under the same request id, until its deadline, and returns the code
 * only after that.
 */
export const errorTable = {
  invalid_request: { repeats: false, meaning: "the request is malformed" },
  unauthenticated: { repeats: false, meaning: "the node wants a token, and was given none that is valid" },
  permission_denied: { repeats: false, meaning: "no role of the caller grants this" },
  role_not_found: { repeats: false, meaning: "there is no such role" },
  principal_not_found: { repeats: false, meaning: "there is no such principal" },
  token_not_found: { repeats: false, meaning: "there is no such token" },
  role_in_use: { repeats: false, meaning: "a principal still has the role" },
  role_fixed: { repeats: false, meaning: "the role is built in" },
  last_admin: { repeats: false, meaning: "nobody could manage identity any more" },
  future_revision: { repeats: false, meaning: "the revision does not exist yet" },
  key_not_found: { repeats: false, meaning: "the key does not exist" },
  out_of_range: { repeats: false, meaning: "the sum would be out of its bounds" },
  lease_not_found: { repeats: false, meaning: "the lease does not exist or has ended" },
  ticket_not_found: { repeats: false, meaning: "no waiter has this ticket" },
  not_found: { repeats: false, meaning: "the node does not know the path: client and node differ in version" },
  method_not_allowed: { repeats: false, meaning: "the node does not know the verb: client and node differ in version" },
  lock_held: { repeats: false, meaning: "somebody holds the lock" },
  already_held: { repeats: false, meaning: "this lease holds the lock or waits for it" },
  wait_timeout: { repeats: false, meaning: "the wait ended before the lock was free" },
  wait_cancelled: { repeats: false, meaning: "the waiter was removed from the queue" },
  not_holder: { repeats: false, meaning: "this fence does not hold the lock" },
  lease_gone: { repeats: false, meaning: "the lease ended while its owner waited" },
  compacted: { repeats: false, meaning: "the revision is no longer kept" },
  revision_mismatch: { repeats: false, meaning: "the key has another revision" },
  too_large: { repeats: false, meaning: "the body is too large" },
  unsupported_media_type: { repeats: false, meaning: "the content type is not accepted" },
  request_mismatch: { repeats: false, meaning: "the request id named another request before" },
  limit_reached: { repeats: false, meaning: "a limit of the store or the socket is reached" },
  approval_required: { repeats: false, meaning: "the change must be staged by one principal and approved by another" },
  rollout_not_found: { repeats: false, meaning: "no rollout of the key is under way" },
  rollout_unhealthy: { repeats: false, meaning: "the health key of the rollout is not true" },
  schema_violation: { repeats: false, meaning: "a value is not what its schema takes" },
  reference_broken: { repeats: false, meaning: "a value refers to another one that cannot be put in its place" },
  precondition_required: { repeats: false, meaning: "the policy of the prefix refuses writes that expect nothing" },
  prefix_full: { repeats: false, meaning: "the policy of the prefix leaves no room; deleting makes some" },
  quota_exceeded: { repeats: false, meaning: "the store is full; deleting makes room" },
  internal: { repeats: false, meaning: "the node failed" },
  no_leader: { repeats: true, meaning: "no leader could be reached; nothing was written" },
  overloaded: { repeats: true, meaning: "a queue of the node is full; nothing was written" },
  shutting_down: { repeats: true, meaning: "the node is shutting down; nothing was written" },
  not_ready: { repeats: false, meaning: "the node should not get traffic" },
  outcome_unknown: { repeats: true, meaning: "the write may or may not happen" },
  already_member: { repeats: false, meaning: "the id or the address is a member's" },
  membership_limit: { repeats: false, meaning: "the cluster remembers as many ids of members, past ones included, as it can" },
  too_many_members: { repeats: false, meaning: "the cluster has as many members as it can have" },
  id_reused: { repeats: false, meaning: "the id was a member once; take a new one" },
  not_member: { repeats: false, meaning: "no member has this id" },
  not_learner: { repeats: false, meaning: "the member is no learner" },
  not_caught_up: { repeats: false, meaning: "the learner lags too far to vote" },
  instance_unknown: { repeats: false, meaning: "the learner has not published its data folder yet" },
  last_voter: { repeats: false, meaning: "the last voter cannot leave" },
  change_in_progress: { repeats: false, meaning: "another change of the membership is under way" },
  transfer_in_progress: { repeats: false, meaning: "leadership is being handed over" },
  no_transfer_target: { repeats: false, meaning: "no voter can take the leadership" },
  transfer_timed_out: { repeats: false, meaning: "the leadership was not taken in time" },
  upgrade_in_progress: { repeats: true, meaning: "not every member knows this command yet; nothing was written" },
  forward_loop: { repeats: true, meaning: "the leader changed during the request; nothing was changed" },
  recovering: { repeats: true, meaning: "the node lost data and does not have it back yet; another one can answer" },
  origin_not_allowed: { repeats: false, meaning: "the page that sent the request may not use this node" },
  rate_limited: { repeats: true, meaning: "the principal has used up what it may use each second; nothing was done" },
  request_timeout: { repeats: true, meaning: "the request did not arrive in time; nothing was written" },
  expectation_failed: { repeats: false, meaning: "the node does not support the Expect header" },
  misdirected_request: { repeats: false, meaning: "the host name of the endpoint is not one of the node's" },
  header_too_large: { repeats: false, meaning: "the head of the request is too large" },
  revision_not_reached: { repeats: true, meaning: "the node did not reach the revision in time" },
  store_changed: {
    repeats: false,
    meaning: "the cluster was made again or restored: it knows nothing of what the old store gave out",
  },
  slow_consumer: { repeats: true, meaning: "the watcher took events too slowly" },
  unreachable: { repeats: false, meaning: "no endpoint answered before the deadline; nothing was written" },
  aborted: { repeats: false, meaning: "the caller's signal was aborted, or the client was closed" },
  bad_response: { repeats: false, meaning: "something that is not a Keyhold node answered" },
  lock_lost: { repeats: false, meaning: "the hold ended before its holder released it" },
  invalid_value: { repeats: false, meaning: "the schema of the caller refuses the value" },
} as const satisfies Record<KeyholdErrorCode, Row>;

/** Whether the client repeats requests that were answered with `code`. */
export function repeats(code: string): boolean {
  return Object.hasOwn(errorTable, code) && errorTable[code as KeyholdErrorCode].repeats;
}

/** The problem `outcome_unknown`, made by the client when a request that may have been carried out got no answer. */
export function outcomeUnknown(detail: string): wire.OutcomeUnknownProblem {
  return {
    type: "urn:keyhold:problem:outcome_unknown",
    title: "The write may or may not happen",
    status: 504,
    code: "outcome_unknown",
    detail,
  };
}

/** The problem `store_changed`, made by the client when a node of another store answers, or would take what is named for its own. */
export function storeChanged(): wire.StoreChangedProblem {
  return {
    type: "urn:keyhold:problem:store_changed",
    title: "The store is another one",
    status: 412,
    code: "store_changed",
    detail: "The cluster was made again, or another one is at its address: it knows nothing of this hold.",
  };
}

/** The problem `invalid_request`, made by the client for arguments that no request can say. */
export function invalidRequest(detail: string): wire.InvalidRequestProblem {
  const type = "urn:keyhold:problem:invalid_request";
  return { type, title: "The request is malformed", status: 400, code: "invalid_request", detail };
}

/** The reason on a hold's signal: why the lock may no longer be relied on. */
export class LockLostError extends Error {
  override readonly name = "LockLostError";
  readonly code = "lock_lost";
  readonly reason: LockLost["reason"] | "released" | "handedOver";

  constructor(reason: LockLostError["reason"], detail: string) {
    super(detail);
    this.reason = reason;
  }
}
