import { err, ok } from "../../base/result.ts";
import type { BodyOf, LeaseRenewal, OutcomeOf } from "../command.ts";
import { auditForeignEnding } from "../identity/audit-trail.ts";
import { mayKnow } from "../identity/authorize.ts";
import { all } from "../identity/permissions.ts";
import { claimsOf } from "../leases/claims.ts";
import { endableLease, usableLease } from "../leases/due.ts";
import { endLease } from "../leases/endings.ts";
import { checkLeaseCount, expireIfAtLeaseLimit } from "../leases/expiry.ts";
import { renewLease, startLease } from "../leases/leases.ts";
import { renewalsMax } from "../limits.ts";
import { checkQuota } from "../quota.ts";
import { begin, commit, type Draft } from "../state/draft.ts";
import { leaseKey } from "../state/keys.ts";
import { holdGrowth } from "../state/usage.ts";
import type { LeaseId } from "../types.ts";
import { type Definitions, itemBytes } from "./definition.ts";
import * as field from "./fields.ts";
import { bytesOnLease, movesNothing } from "./moved-bytes.ts";

export const leaseCommands = {
  leaseGrant: {
    tag: 2,
    fields: field.fields({ ttlMs: field.ttlMs, owner: field.label }),
    permissions: () => all("lease", "write"),
    batchable: true,
    movedBytes: movesNothing,
    apply: leaseGrant,
  },
  leaseRevoke: {
    tag: 3,
    fields: field.fields({ leaseId: field.leaseId }),
    permissions: () => [],
    audited: true,
    batchable: true,
    movedBytes: ({ leaseId }, tables, bytesMax) => bytesOnLease(leaseId, tables, bytesMax),
    apply: leaseRevoke,
  },
  leaseRenew: {
    tag: 4,
    fields: field.fields({ leaseIds: field.list(field.leaseId, 0, renewalsMax) }),
    permissions: () => [],
    size: ({ leaseIds }) => itemBytes + 64 * leaseIds.length,
    movedBytes: movesNothing,
    apply: leaseRenew,
  },
} satisfies Partial<Definitions>;

/** Grants a lease that belongs to no lock. */
function leaseGrant(draft: Draft, command: BodyOf<"leaseGrant">): OutcomeOf<"leaseGrant"> {
  expireIfAtLeaseLimit(draft);
  const rejection = checkLeaseCount(draft);
  if (rejection !== undefined) return err(rejection);
  const { ttlMs, owner } = command;
  const full = checkQuota(
    draft,
    holdGrowth({ name: "", owner, principal: draft.granted.principal }),
  );
  if (full !== undefined) return err(full);
  const transaction = begin(draft);
  const leaseId = startLease(draft, transaction, { ttlMs, owner, ownedByLock: null });
  commit(draft, transaction);
  return ok({ leaseId, ttlMs, revision: transaction.revision });
}

/** A lease with many holdings ends over several entries, starting with this one. */
function leaseRevoke(draft: Draft, command: BodyOf<"leaseRevoke">): OutcomeOf<"leaseRevoke"> {
  const { leaseId } = command;
  const lease = endableLease(draft, leaseId);
  if (lease === undefined) return err({ kind: "leaseNotFound", leaseId });
  auditForeignEnding(draft, lease, { action: "leaseRevoked", target: leaseId });
  return ok({
    revision: endLease(draft, { leaseId, lease, reason: "revoked", ownReason: "leaseEnded" })
      .revision,
  });
}

/** A renewal creates no revision, and watchers receive nothing. */
function leaseRenew(draft: Draft, command: BodyOf<"leaseRenew">): OutcomeOf<"leaseRenew"> {
  const claim = claimsOf(draft);
  const renew = (leaseId: LeaseId): LeaseRenewal => {
    const usable = usableLease(draft, leaseId);
    const lease = usable ?? claim(leaseId);
    if (lease === undefined) return { leaseId, ttlMs: null };
    // Only `manage:lease` adopts a lease from before authentication was on. Any other renewer may not
    // be the holder, and as the owner it could release the lock.
    const { principal } = draft.granted;
    const adopts = usable?.principal === null && principal !== null;
    const owned = adopts ? { ...lease, principal } : lease;
    if (owned !== lease) draft.tables.put("leases", leaseKey(leaseId), owned);
    const ttlMs = renewLease(draft, leaseId, owned) ?? null;
    const { releaseAsked } = lease;
    const isVisible =
      releaseAsked !== undefined &&
      (owned.principal === principal || mayKnow(draft.granted, "lock", releaseAsked.name));
    return isVisible ? { leaseId, ttlMs, releaseAsked } : { leaseId, ttlMs };
  };
  return ok({ renewals: command.leaseIds.map(renew) });
}
