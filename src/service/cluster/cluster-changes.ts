import { err, ok, type Result } from "../../base/result.ts";
import type { AccessError } from "../../machine/caller.ts";
import { commandSinceVersion } from "../../machine/commands/table.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { MembershipChange, NodeId } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";
import type { LeadershipTransferResult } from "../../replica/leadership-transfers.ts";
import type { Clock } from "../../replica/ports.ts";
import type { Authorizer } from "../authorization.ts";
import type { CallOptions, KeyholdService, MembershipError, MembershipResult } from "../types.ts";

type Node = {
  readonly authorizer: Authorizer;
  readonly driver: Pick<Driver, "raft" | "tables" | "changeMembership" | "transferLeadership">;
  readonly clock: Clock;
  readonly service: Pick<KeyholdService, "execute">;
};

/** See `KeyholdService.changeMembership`. */
export async function changeMembership(
  node: Node,
  change: MembershipChange,
  options: CallOptions,
): Promise<MembershipResult | AccessError> {
  const { authorizer, driver, clock } = node;
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  const allowed = await authorizer.mayChangeCluster(options);
  if (!allowed.ok) return allowed.error.kind === "notLeader" ? { kind: "refused", refusal: allowed.error } : allowed.error;
  const refusal = validate(node, change);
  if (refusal !== undefined) return { kind: "refused", refusal };
  const recorded = await recordCaller(node, change, { ...options, timeoutMs: deadlineMs - clock.monotonicMs() });
  if (!recorded.ok) return recorded.error;
  return new Promise((settle) => driver.changeMembership({ change, deadlineMs, settle }));
}

/** See `KeyholdService.transferLeadership`. */
export async function transferLeadership(
  { authorizer, driver, clock }: Node,
  to: NodeId | null,
  options: CallOptions,
): Promise<LeadershipTransferResult | AccessError> {
  const deadlineMs = clock.monotonicMs() + options.timeoutMs;
  const allowed = await authorizer.mayChangeCluster(options);
  if (!allowed.ok) return allowed.error;
  return new Promise((settle) => driver.transferLeadership({ to, deadlineMs, settle }));
}

/** Rejects changes that Raft would accept: adding a learner that no peer could reach, or promoting one without an instance ID. */
function validate({ driver: { raft, tables } }: Node, change: MembershipChange): MembershipError | undefined {
  if (change.kind === "addLearner") {
    for (const field of ["peerUrl", "apiUrl"] as const) {
      const url = change.address[field];
      if (!URL.canParse(url)) return { kind: "badAddress", field, fault: "is not a valid URL" };
      if (!/^https?:$/.test(new URL(url).protocol)) return { kind: "badAddress", field, fault: "is not an HTTP or HTTPS URL" };
    }
    return undefined;
  }
  const voter = change.kind === "promote" ? change.id : change.kind === "replace" ? change.by : undefined;
  // A follower's state may lag, so only the leader checks the instance.
  if (voter === undefined || raft.status.role !== "leader") return undefined;
  if (tables.get("nodes", voter) !== undefined || raft.promotionError(voter) !== null) return undefined;
  return { kind: "instanceUnknown" };
}

/**
 * Logs the caller for the audit log, because a membership entry has no field for it. The change is proposed only if this command
 * succeeds. Apply checks the caller's permission again.
 */
async function recordCaller(
  { driver, service }: Node,
  change: MembershipChange,
  options: CallOptions,
): Promise<Result<null, AccessError | Extract<MembershipResult, { readonly kind: "refused" | "shuttingDown" }>>> {
  const isIdentified = options.caller.kind === "principal" || options.origin !== undefined;
  const isSupported = readMeta(driver.tables).clusterVersion >= commandSinceVersion.membershipAsk;
  // A follower will reject the change anyway.
  if (!isIdentified || !isSupported || driver.raft.status.role !== "leader") return ok(null);
  const ids = change.kind === "replace" ? [change.id, change.by] : [change.id];
  const recorded = await service.execute<"membershipAsk">({ kind: "membershipAsk", ids }, { ...options, requestId: null });
  if (recorded.ok) return ok(null);
  const { error } = recorded;
  if (error.kind === "unauthenticated" || error.kind === "permissionDenied" || error.kind === "shuttingDown") return err(error);
  return err({ kind: "refused", refusal: { kind: "notLeader", leaderId: null } });
}
