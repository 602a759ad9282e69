/**
 * This file carries out what operators ask of the cluster itself: a change of its members, another leader. Both are judged before they begin.
 */
import { err, ok, type Result } from "../../base/result.ts";
import type { AccessRefusal } from "../../machine/caller.ts";
import { commandSinceVersion } from "../../machine/commands/table.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { MembershipChange, NodeId } from "../../raft/types.ts";
import type { Driver } from "../../replica/driver.ts";
import type { LeadershipTransferResult } from "../../replica/leadership-transfers.ts";
import { type MembershipResult, refusalHere } from "../../replica/membership-changes.ts";
import type { Clock } from "../../replica/ports.ts";
import type { Authorizer } from "../authorization.ts";
import type { CallOptions, KeyholdService } from "../service.ts";

/** What the changes need of their node. */
export type ClusterChangesPorts = {
  readonly access: Authorizer;
  readonly driver: Driver;
  readonly clock: Clock;
  readonly execute: KeyholdService["execute"];
};

/** Why a change was not begun. */
type NotBegun = AccessRefusal | Extract<MembershipResult, { readonly kind: "refused" | "shuttingDown" }>;

/** The operators' side of one node. */
export class ClusterChanges {
  readonly #ports: ClusterChangesPorts;

  constructor(ports: ClusterChangesPorts) {
    this.#ports = ports;
  }

  /** See `KeyholdService.changeMembership`. */
  async changeMembership(change: MembershipChange, options: CallOptions): Promise<MembershipResult | AccessRefusal> {
    const { access, driver } = this.#ports;
    const deadlineMs = this.#deadlineOf(options);
    const allowed = await access.mayChangeCluster(options);
    if (!allowed.ok) return allowed.error.kind === "notLeader" ? { kind: "refused", refusal: allowed.error } : allowed.error;
    const refusal = refusalHere(driver.raft, driver.tables, change);
    if (refusal !== undefined) return { kind: "refused", refusal };
    const noted = await this.#noteAsker(change, { ...options, timeoutMs: deadlineMs - this.#ports.clock.monotonicMs() });
    if (!noted.ok) return noted.error;
    return new Promise((settle) => driver.changeMembership({ change, deadlineMs, settle }));
  }

  /** See `KeyholdService.transferLeadership`. */
  async transferLeadership(to: NodeId | null, options: CallOptions): Promise<LeadershipTransferResult | AccessRefusal> {
    const deadlineMs = this.#deadlineOf(options);
    const allowed = await this.#ports.access.mayChangeCluster(options);
    if (!allowed.ok) return allowed.error;
    return new Promise((settle) => this.#ports.driver.transferLeadership({ to, deadlineMs, settle }));
  }

  #deadlineOf({ timeoutMs }: CallOptions): number {
    return this.#ports.clock.monotonicMs() + timeoutMs;
  }

  /**
   * Has the log say who asks, for the audit trail: the entry of the change comes after it, and without it there is no change. Apply judges the
   * right once more.
   */
  async #noteAsker(change: MembershipChange, options: CallOptions): Promise<Result<null, NotBegun>> {
    const { driver, execute } = this.#ports;
    const isKnown = options.caller.kind === "principal" || options.origin !== undefined;
    const isTold = readMeta(driver.tables).clusterVersion >= commandSinceVersion.membershipAsk;
    // Only a leader makes the change.
    if (!isKnown || !isTold || driver.raft.status.role !== "leader") return ok(null);
    const ids = change.kind === "replace" ? [change.id, change.by] : [change.id];
    const noted = await execute<"membershipAsk">({ kind: "membershipAsk", ids }, { ...options, requestId: null });
    if (noted.ok) return ok(null);
    const { error } = noted;
    if (error.kind === "unauthenticated" || error.kind === "permissionDenied" || error.kind === "shuttingDown") return err(error);
    return err({ kind: "refused", refusal: { kind: "notLeader", leaderId: null } });
  }
}
