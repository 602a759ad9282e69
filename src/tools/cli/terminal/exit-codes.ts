import type { KeyholdErrorCode } from "../../../../openapi/client/index.ts";

/**
 * Every exit code of the CLI, except those passed on from a program that it ran. The reference page
 * is generated from this.
 */
export const exits = {
  ok: { code: 0, by: "both", meaning: "success" },
  failed: { code: 1, by: "both", meaning: "unexpected error; see the message on standard error" },
  usage: {
    code: 2,
    by: "both",
    meaning: "invalid flag, argument, setting or input file, or Node.js is too old",
  },
  notFound: {
    code: 3,
    by: "client",
    meaning:
      "the key, lease, lock, ticket, job, member, role, principal or token does not exist; a prefix has no keys; or no client reports to `clients --wait`",
  },
  conflict: {
    code: 4,
    by: "client",
    meaning: "conflict: a precondition failed, or the lock is held",
  },
  unavailable: {
    code: 5,
    by: "client",
    meaning:
      "no node is reachable or ready, the cluster has no leader, or a backup location is unavailable; nothing was written",
  },
  unknown: {
    code: 6,
    by: "client",
    meaning: "the write may or may not have been applied; check before you retry",
  },
  full: {
    code: 7,
    by: "client",
    meaning: "the store is full, or a quota or another limit was reached",
  },
  denied: {
    code: 8,
    by: "client",
    meaning: "authentication failed, permission was denied, or the change requires approval",
  },
  found: {
    code: 10,
    by: "client",
    meaning: "`diff` found a difference, `doctor` a problem, or `clients --wait` a rejected value",
  },
  notRun: {
    code: 11,
    by: "client",
    meaning:
      "`job once` did not run the tick, and no other host runs it or has succeeded; or no scheduler has started the run that `job retry` or `job trigger` requested",
  },
  partial: {
    code: 12,
    by: "client",
    meaning:
      "`rollback`, `cp` or `import redis` had to leave keys out, and wrote or proposed the others; it names the keys. The keys on a lease, which `cp` always skips, do not count",
  },
  fatal: { code: 70, by: "node", meaning: "the node stopped because it could not continue safely" },
  cannotWrite: {
    code: 73,
    by: "both",
    meaning: "a file or directory cannot be written, or the disk is full",
  },
  lockLost: {
    code: 75,
    by: "client",
    meaning:
      "`lock run`, `elect run` or `group join` lost its lock and stopped the program, or a run of `job` was interrupted or cancelled",
  },
  unsafe: {
    code: 78,
    by: "node",
    meaning: "a setting is unsafe, or the node must not join the cluster with this data directory",
  },
  timedOut: {
    code: 124,
    by: "client",
    meaning: "a run of `job` exceeded its time limit, or `clients --wait` timed out",
  },
  notExecutable: { code: 126, by: "client", meaning: "the program is not executable" },
  noProgram: { code: 127, by: "client", meaning: "the program was not found" },
} as const satisfies Record<
  string,
  { code: number; by: "node" | "client" | "both"; meaning: string }
>;

export type Exit = keyof typeof exits;

export const exitCodes = Object.fromEntries(
  Object.entries(exits).map(([name, { code }]) => [name, code]),
) as {
  readonly [Name in Exit]: (typeof exits)[Name]["code"];
};

/** Errors that are not listed here exit with `failed`. */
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
  change_request_not_found: "notFound",
  job_not_found: "notFound",
  run_not_found: "notFound",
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
  rollout_not_raised: "conflict",
  rollout_unhealthy: "conflict",
  lock_held: "conflict",
  already_held: "conflict",
  wait_timeout: "conflict",
  wait_cancelled: "conflict",
  not_holder: "conflict",
  lease_gone: "conflict",
  tick_taken: "conflict",
  job_blocked: "conflict",
  tick_behind: "conflict",
  run_conflict: "conflict",
  lock_lost: "lockLost",
  already_member: "conflict",
  id_reused: "conflict",
  reference_broken: "conflict",
  not_learner: "conflict",
  not_caught_up: "conflict",
  instance_unknown: "conflict",
  last_voter: "conflict",
  no_live_majority: "conflict",
  member_unreachable: "conflict",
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

export function exitOf(code: string): Exit {
  return Object.hasOwn(exitByError, code)
    ? exitByError[code as keyof typeof exitByError]
    : "failed";
}
