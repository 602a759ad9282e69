/**
 * This file says what each cluster version brought. A command may be proposed once every member supports the version that
 * knows it (an entry raises the cluster's version then), so that old and new software can run side by side in an upgrade.
 */

import type { CommandBody } from "./command.ts";
import { newPolicy } from "./policies.ts";
import { changesRules, type KeyWrite, policyScope, writesOf } from "./rule-keys.ts";

/** The newest cluster version that this software can apply. Raise it with every new command or rule of apply. */
export const clusterVersionSupported = 6;

/** From which cluster version on hand-overs count in the bounds of an entry. */
export const handOverBoundsSinceVersion = 5;
/** From which cluster version on expiry always finds the rest of a lease that ended with a wait's timeout. */
export const restsFoundSinceVersion = 5;

/** From which cluster version on a command may be proposed. */
export const commandSinceVersion = {
  configPut: 1,
  configDelete: 1,
  leaseGrant: 1,
  leaseRevoke: 1,
  leaseRenew: 1,
  lockAcquire: 1,
  lockRelease: 1,
  lockCancel: 1,
  lockBreak: 1,
  memberHello: 1,
  rolePut: 2,
  roleDelete: 2,
  principalPut: 2,
  principalDelete: 2,
  tokenCreate: 2,
  tokenRevoke: 2,
  identityBegin: 2,
  transaction: 2,
  membershipAsk: 3,
  configAdd: 4,
  identityRecover: 4,
  principalLimit: 4,
  lockAsk: 4,
  lockAcquireAll: 5,
  lockProclaim: 5,
  rolloutStart: 5,
  rolloutEnd: 5,
  historyCompact: 5,
  historyPin: 5,
  configDeleteRange: 6,
} as const satisfies Record<CommandBody["kind"], number>;

/** From which cluster version on commands may carry their caller. */
export const callerSinceVersion = 2;
/** From which cluster version on there is an audit trail, and commands for it say from where they were sent. */
export const auditSinceVersion = 3;
/** From which cluster version on the trail tells who ended a lease, a hold or a wait that is not its own. */
export const endingsAuditedSinceVersion = 5;
/** From which cluster version on a lock may have several holders. */
const sharedSinceVersion = 2;
/** From which cluster version on the values of some keys are schemas for others (`config/schemas.ts`). */
export const schemasSinceVersion = 3;
/** From which cluster version on policies keep old versions for longer than others (`config/kept-versions.ts`). */
export const keptSinceVersion = 4;
/** From which cluster version on a policy can ask for the approval of a second principal (`config/approvals.ts`). */
export const approvalsSinceVersion = 5;
/** From which cluster version on a change says that the lease with which something ended has expired. */
export const expirySinceVersion = 5;
/** From which cluster version on each principal has request ids of its own. */
export const ownRequestsSinceVersion = 5;
/** From which cluster version on it takes the right to delete a key to put it on a lease. */
export const tiesTakeDeleteSinceVersion = 5;
/** From this cluster version on, a requested compaction keeps the changes of its own revision. */
export const oldestChangesSinceVersion = 6;
/** From this cluster version on, all nodes keep the spelling of numbers, and a counter may be spelled 1.0 or 1e3. */
export const spellingsSinceVersion = 6;
/** From which cluster version on commands have optional fields, and transactions compare versions and values. */
const optionalFieldsSinceVersion = 5;

/** Whether a body has any of the fields that its kind had not from the beginning. */
export function hasOptionalFields(body: CommandBody): boolean {
  if (body.kind === "configPut" || body.kind === "configDelete") return body.guard !== undefined;
  if (body.kind === "lockAcquire") return body.reentryKey !== undefined || body.lockDelayMs !== undefined;
  return body.kind === "lockBreak" && body.reason !== undefined;
}

/** The cluster version that the content of a body takes, whatever its kind does. */
export function contentSinceVersion(body: CommandBody): number {
  const comparesMore = body.kind === "transaction" && body.conditions.some(({ kind }) => kind === "version" || kind === "value");
  if (comparesMore || hasOptionalFields(body)) return optionalFieldsSinceVersion;
  if (changesRules(body)) return writesOf(body).flat().some(asksForApprovals) ? approvalsSinceVersion : schemasSinceVersion;
  return body.kind === "lockAcquire" && body.limit > 1 ? sharedSinceVersion : 1;
}

function asksForApprovals({ key, value }: KeyWrite): boolean {
  const prefix = policyScope(key);
  return prefix !== undefined && value !== null && newPolicy(prefix, value).policy.approvalRequired === true;
}
