import type { AuditRecord, BrokenHold } from "../../machine/audit.ts";
import type { Permissions } from "../../machine/caller.ts";
import { mayUseLease } from "../../machine/identity/authorize.ts";
import { auditRange, parseAuditKey } from "../../machine/state/keys.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import type { Fence, LeaseId } from "../../machine/types.ts";

/** A hold as a client names it: by its lease, by its lock and fencing token, or by both. */
export type HoldName = {
  readonly leaseId?: LeaseId;
  readonly name?: string;
  readonly fence?: Fence;
};

export type Break = AuditRecord & { readonly hold: BrokenHold };

/** A holder asks within one TTL of the break. */
const breaksMax = 1_000;

/**
 * Finds who broke a hold, and why. It is an index of the newest breaks in the audit log, so every
 * node gives the same result, also after a restart.
 */
export class BrokenHolds {
  /** Oldest first. */
  readonly #byFence = new Map<Fence, Break>();
  readonly #byLease = new Map<LeaseId, Break>();
  /** The number of the newest audit record that was read. */
  #readUpTo = 0;

  /** Only a caller that could use the hold's lease learns of the break. */
  find(
    tables: TableReader,
    { leaseId, name, fence }: HoldName,
    granted: Permissions,
  ): Break | null {
    this.#catchUp(tables);
    const ofFence = fence === undefined ? undefined : this.#byFence.get(fence);
    const ofLease = leaseId === undefined ? undefined : this.#byLease.get(leaseId);
    const found = ofFence !== undefined && ofFence.target === name ? ofFence : ofLease;
    return found !== undefined && mayUseLease(granted, found.hold) ? found : null;
  }

  stateReplaced(): void {
    this.#byFence.clear();
    this.#byLease.clear();
    this.#readUpTo = 0;
  }

  #catchUp(tables: TableReader): void {
    const range = { ...auditRange("locks", this.#readUpTo), reverse: true, limit: breaksMax };
    for (const [key, record] of [...tables.range("audit", range)].reverse()) {
      this.#readUpTo = parseAuditKey(key).number;
      if (record.hold !== undefined) this.#add({ ...record, hold: record.hold });
    }
  }

  #add(broken: Break): void {
    const { fence, endedLeaseId } = broken.hold;
    this.#byFence.set(fence, broken);
    if (endedLeaseId !== null) this.#byLease.set(endedLeaseId, broken);
    for (const { hold } of this.#byFence.values()) {
      if (this.#byFence.size <= breaksMax) return;
      this.#byFence.delete(hold.fence);
      if (hold.endedLeaseId !== null) this.#byLease.delete(hold.endedLeaseId);
    }
  }
}
