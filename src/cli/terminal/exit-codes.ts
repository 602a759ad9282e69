/**
 * This file is the one table of the exit codes of `keyhold`. src/cli/README.md points to the pages that list them, and a test compares.
 */
import type { KeyholdErrorCode } from "../../../openapi/client/index.ts";

/** Every way in which the command ends, but for the code of a program that it ran. `by`: a node, or any other verb. */
export const exits = {
  ok: { code: 0, by: "both", meaning: "success" },
  failed: { code: 1, by: "both", meaning: "unexpected error; see the message on standard error" },
  usage: { code: 2, by: "both", meaning: "invalid flag, argument, setting or input file" },
  notFound: { code: 3, by: "verb", meaning: "the key, lease, lock, ticket, member, role, principal or token does not exist" },
  conflict: { code: 4, by: "verb", meaning: "conflict: a precondition failed, or the lock is held" },
  unavailable: { code: 5, by: "verb", meaning: "no node is reachable, or the cluster has no leader; nothing was written" },
  unknown: { code: 6, by: "verb", meaning: "the write may or may not have been applied; check before you retry" },
  full: { code: 7, by: "verb", meaning: "the store is full, or a quota or another limit was reached" },
  denied: {
    code: 8,
    by: "verb",
    meaning: "authentication failed, permission was denied, or the change requires approval",
  },
  found: { code: 10, by: "verb", meaning: "`diff` found a difference, or `doctor` found a problem" },
  stoppedItself: { code: 70, by: "node", meaning: "the node stopped because it could not continue safely" },
  noRoom: { code: 73, by: "both", meaning: "a file or directory cannot be written, or the disk is full" },
  lockLost: { code: 75, by: "verb", meaning: "`lock run`, `elect run` or `group join` lost its lock and stopped the program" },
  refused: {
    code: 78,
    by: "node",
    meaning: "a setting is unsafe, or the node must not join the cluster with this data directory",
  },
  notExecutable: { code: 126, by: "verb", meaning: "the program is not executable" },
  noProgram: { code: 127, by: "verb", meaning: "the program was not found" },
} as const satisfies Record<string, { code: number; by: "node" | "verb" | "both"; meaning: string }>;

/** How a verb ended. */
export type Exit = keyof typeof exits;

/** Only the numbers. */
export const exitCodes = Object.fromEntries(Object.entries(exits).map(([name, { code }]) => [name, code])) as {
  readonly [Name in Exit]: (typeof exits)[Name]["code"];
};

/** The errors of the cluster that end a verb with something else than `failed`. */
const exitByError = {
  invalid_request: "usage",
  header_too_large: "usage",
  misdirected_request: "usage",
  too_large: "usage",
  unsupported_media_type: "usage",
  schema_violation: "usage",
  precondition_required: "usage",
  future_revision: "usage",
  key_not_found: "notFound",
  lease_not_found: "notFound",
  ticket_not_found: "notFound",
  not_member: "notFound",
  role_not_found: "notFound",
  principal_not_found: "notFound",
  token_not_found: "notFound",
  unauthenticated: "denied",
  permission_denied: "denied",
  role_in_use: "conflict",
  role_fixed: "conflict",
  last_admin: "conflict",
  compacted: "notFound",
  revision_mismatch: "conflict",
  out_of_range: "conflict",
  approval_required: "denied",
  rollout_not_found: "notFound",
  rollout_unhealthy: "conflict",
  lock_held: "conflict",
  already_held: "conflict",
  wait_timeout: "conflict",
  wait_cancelled: "conflict",
  not_holder: "conflict",
  lease_gone: "conflict",
  lock_lost: "lockLost",
  already_member: "conflict",
  id_reused: "conflict",
  reference_broken: "conflict",
  not_learner: "conflict",
  not_caught_up: "conflict",
  instance_unknown: "conflict",
  last_voter: "conflict",
  no_live_majority: "conflict",
  change_in_progress: "conflict",
  transfer_in_progress: "conflict",
  no_transfer_target: "conflict",
  no_leader: "unavailable",
  overloaded: "unavailable",
  shutting_down: "unavailable",
  recovering: "unavailable",
  upgrade_in_progress: "unavailable",
  request_timeout: "unavailable",
  rate_limited: "unavailable",
  revision_not_reached: "unavailable",
  transfer_timed_out: "unavailable",
  unreachable: "unavailable",
  outcome_unknown: "unknown",
  limit_reached: "full",
  too_many_members: "full",
  membership_limit: "full",
  quota_exceeded: "full",
  prefix_full: "full",
} as const satisfies Partial<Record<KeyholdErrorCode, Exit>>;

/** How a verb ends that got this error from the cluster. */
export function exitOf(code: string): Exit {
  return Object.hasOwn(exitByError, code) ? exitByError[code as keyof typeof exitByError] : "failed";
}
