import { unreachable } from "../../../core/base/assert.ts";
import { own } from "../../../core/base/objects.ts";
import { err, ok } from "../../../core/base/result.ts";
import {
  type LeaseId,
  leaseIdAt,
  type Revision,
  type Ticket,
  toFence,
  toRevision,
  toTicket,
} from "../../../core/machine/types.ts";
import {
  type MemberAddress,
  type Membership,
  type NodeId,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../../core/raft/types.ts";
import type { Overlay } from "./overlay.ts";
import {
  type Body,
  type Change,
  type Command,
  fixed,
  type Grant,
  type Hold,
  keyOf,
  type LeaseChoice,
  type LogEntry,
  leaseKey,
  type Meta,
  type Outcome,
  type Precondition,
  partsOf,
  queuedTicket,
  type Rows,
  type Waiter,
} from "./types.ts";

const limits = { leases: 100_000, holdingsPerLease: 1_000, queueLength: 10_000 };
const revisionsKeptMax = 100_000;
const historyBytesMax = 256 * 1024 * 1024;
const compactedPerEntryMax = 128;
const requestsMax = 100_000;
const requestAgeMsMax = 24 * 60 * 60 * 1000;
const forgottenPerEntryMax = 16;

type BodyOf<Kind extends Body["kind"]> = Extract<Body, { readonly kind: Kind }>;
type ReasonOf<Kind extends Change["kind"]> = Extract<
  Change,
  { readonly kind: Kind; readonly reason: string }
>["reason"];

/** Writes the state that precedes the first entry. */
export function writeInitialRows(rows: Overlay, storeId: string, membership: Membership): void {
  rows.set("members", "current", membership);
  rows.set("members", "genesis", membership);
  rows.set("meta", "state", {
    appliedIndex: toLogIndex(0),
    appliedTerm: toTerm(0),
    clusterTimeMs: toClusterTimeMs(0),
    revision: toRevision(0),
    compactRevision: toRevision(0),
    historyBytes: 0,
    requestFirst: 0,
    requestNext: 0,
    requestOldestMs: toClusterTimeMs(0),
    leaseCount: 0,
    storeId,
    clusterVersion: 1,
  });
}

/**
 * Applies one entry exactly as release af68e87 did. Another node may have applied the same entry
 * with that release and sent its result to a client, so these rules never change, not even to fix a
 * bug.
 */
export function applyFormat2(rows: Overlay, entry: LogEntry): void {
  new Step(rows, entry).run();
}

class Step {
  readonly #rows: Overlay;
  readonly #entry: LogEntry;
  readonly #meta: Meta;
  /** The changes of the revision that `#commit` will complete. */
  #changes: Change[] = [];

  constructor(rows: Overlay, entry: LogEntry) {
    this.#rows = rows;
    this.#entry = entry;
    this.#meta = { ...rows.must("meta", "state") };
  }

  run(): void {
    const { index, term, clusterTimeMs, payload } = this.#entry;
    const sinceMs = this.#meta.clusterTimeMs;
    Object.assign(this.#meta, { appliedIndex: index, appliedTerm: term, clusterTimeMs });
    if (clusterTimeMs > sinceMs) this.#expire(sinceMs);
    if (payload.kind === "command") this.#executeOnce(payload.command);
    if (payload.kind === "membership") this.#changeMembership(payload.membership);
    if (payload.kind === "clusterVersion") this.#meta.clusterVersion = payload.version;
    this.#compact();
    this.#forgetRequests();
    this.#rows.set("meta", "state", this.#meta);
  }

  get #nextRevision(): Revision {
    return toRevision(this.#meta.revision + 1);
  }

  #commit(): Revision {
    const revision = this.#nextRevision;
    this.#rows.set("changes", fixed(revision), {
      wallTimeMs: this.#entry.wallTimeMs,
      changes: this.#changes,
    });
    this.#changes = [];
    this.#meta.revision = revision;
    return revision;
  }

  #executeOnce({ request, body }: Command): void {
    if (request === null) this.#execute(body, null);
    else if (this.#rows.get("requests", request.id) === undefined) {
      this.#remember(request.id, request.fingerprint, this.#execute(body, request.id));
    }
  }

  #execute(body: Body, requestId: string | null): Outcome {
    switch (body.kind) {
      case "configPut":
        return this.#put(body);
      case "configDelete":
        return this.#delete(body);
      case "leaseGrant": {
        if (this.#meta.leaseCount >= limits.leases) return limitReached("leases");
        const leaseId = this.#startLease({
          ttlMs: body.ttlMs,
          owner: body.owner,
          ownedByLock: null,
        });
        return ok({ leaseId, ttlMs: body.ttlMs, revision: this.#commit() });
      }
      case "leaseRevoke": {
        const { leaseId } = body;
        if (this.#lease(leaseId) === undefined) return err({ kind: "leaseNotFound", leaseId });
        return ok({ revision: this.#endLease(leaseId, "revoked", "leaseEnded") });
      }
      case "leaseRenew":
        return ok({
          renewals: body.leaseIds.map((leaseId) => ({ leaseId, ttlMs: this.#renew(leaseId) })),
        });
      case "lockAcquire":
        return this.#acquire(body, requestId);
      case "lockRelease": {
        const [hold] = this.#lock(body.name).holders;
        const isHolder =
          hold !== undefined && hold.fence === body.fence && hold.leaseId === body.leaseId;
        if (!isHolder) return err({ kind: "notHolder", fence: hold?.fence ?? null });
        return ok({ revision: this.#endHold(body.name, hold, "released") });
      }
      case "lockCancel": {
        const { name, ticket } = body;
        if (this.#rows.get("waiters", keyOf(name, ticket)) === undefined)
          return err({ kind: "ticketNotFound", ticket });
        return ok({ revision: this.#endWait(name, ticket, "cancelled") });
      }
      case "lockBreak": {
        const [hold] = this.#lock(body.name).holders;
        if (hold === undefined) return err({ kind: "notHolder", fence: null });
        return ok({ revision: this.#endHold(body.name, hold, "broken"), fence: hold.fence });
      }
      case "memberHello":
        return this.#hello(body);
      default:
        return unreachable(body);
    }
  }

  // Keys

  #put({
    key,
    value,
    contentType,
    leaseId,
    author,
    comment,
    precondition,
  }: BodyOf<"configPut">): Outcome {
    const previous = this.#rows.get("config", key);
    const attachedTo = previous?.leaseId ?? null;
    const rejection =
      mismatch(precondition, previous) ??
      (leaseId === null || leaseId === attachedTo ? undefined : this.#checkHoldable(leaseId));
    if (rejection !== undefined) return rejection;
    const modRevision = this.#nextRevision;
    const numbers = {
      version: (previous?.version ?? 0) + 1,
      createRevision: previous?.createRevision ?? modRevision,
      modRevision,
    };
    if (previous !== undefined) this.#supersede(key, previous);
    const { wallTimeMs } = this.#entry;
    this.#rows.set("config", key, {
      value,
      contentType,
      ...numbers,
      leaseId,
      author,
      comment,
      wallTimeMs,
    });
    this.#changes.push({ kind: "configPut", key, superseded: previous?.modRevision ?? null });
    if (leaseId !== attachedTo && attachedTo !== null)
      this.#setHolding(attachedTo, `c${key}`, undefined);
    if (leaseId !== attachedTo && leaseId !== null)
      this.#setHolding(leaseId, `c${key}`, { kind: "config" });
    this.#commit();
    return ok({ created: previous === undefined, ...numbers });
  }

  #delete({ key, precondition }: BodyOf<"configDelete">): Outcome {
    const previous = this.#rows.get("config", key);
    const rejection = mismatch(precondition, previous);
    if (rejection !== undefined) return rejection;
    if (previous === undefined) return err({ kind: "keyNotFound" });
    this.#deleteKey(key, "deleted");
    if (previous.leaseId !== null) this.#setHolding(previous.leaseId, `c${key}`, undefined);
    return ok({ revision: this.#commit() });
  }

  #deleteKey(key: string, reason: ReasonOf<"configDeleted">): void {
    const previous = this.#rows.must("config", key);
    this.#supersede(key, previous);
    this.#rows.set("history", keyOf(key, this.#nextRevision), {
      deleteRevision: this.#nextRevision,
    });
    this.#rows.set("config", key, undefined);
    this.#changes.push({ kind: "configDeleted", key, reason, superseded: previous.modRevision });
  }

  #supersede(key: string, previous: Rows["config"]): void {
    this.#rows.set("history", keyOf(key, previous.modRevision), previous);
    this.#meta.historyBytes += previous.value.byteLength;
  }

  #compact(): void {
    const meta = this.#meta;
    for (
      let work = 0;
      work < compactedPerEntryMax && meta.compactRevision < meta.revision;
      work++
    ) {
      if (
        meta.revision - meta.compactRevision <= revisionsKeptMax &&
        meta.historyBytes <= historyBytesMax
      )
        return;
      const revision = toRevision(meta.compactRevision + 1);
      for (const change of this.#rows.must("changes", fixed(revision)).changes) {
        if (change.kind === "configDeleted") this.#dropHistory(keyOf(change.key, revision));
        if ("superseded" in change && change.superseded !== null)
          this.#dropHistory(keyOf(change.key, change.superseded));
      }
      this.#rows.set("changes", fixed(revision), undefined);
      meta.compactRevision = revision;
    }
  }

  #dropHistory(key: string): void {
    const row = this.#rows.must("history", key);
    if ("value" in row) this.#meta.historyBytes -= row.value.byteLength;
    this.#rows.set("history", key, undefined);
  }

  // Leases

  #lease(leaseId: LeaseId): Rows["leases"] | undefined {
    return this.#rows.get("leases", leaseKey(leaseId));
  }

  /** Writes or deletes a lease together with its deadline. */
  #setLease(leaseId: LeaseId, lease: Rows["leases"] | undefined): void {
    const key = leaseKey(leaseId);
    const before = this.#lease(leaseId);
    if (before !== undefined)
      this.#rows.set("deadlines", keyOf(before.deadlineMs, `l${key}`), undefined);
    if (lease !== undefined) this.#rows.set("deadlines", keyOf(lease.deadlineMs, `l${key}`), true);
    this.#rows.set("leases", key, lease);
  }

  #startLease(terms: Pick<Rows["leases"], "ttlMs" | "owner" | "ownedByLock">): LeaseId {
    const grantRevision = this.#nextRevision;
    const leaseId = leaseIdAt(grantRevision);
    const deadlineMs = toClusterTimeMs(this.#meta.clusterTimeMs + terms.ttlMs + 1);
    this.#setLease(leaseId, { ...terms, deadlineMs, grantRevision, holdingCount: 0 });
    this.#meta.leaseCount += 1;
    this.#changes.push({ kind: "leaseGranted", leaseId, ttlMs: terms.ttlMs, owner: terms.owner });
    return leaseId;
  }

  #renew(leaseId: LeaseId): number | null {
    const lease = this.#lease(leaseId);
    if (lease === undefined) return null;
    this.#setLease(leaseId, {
      ...lease,
      deadlineMs: toClusterTimeMs(this.#meta.clusterTimeMs + lease.ttlMs + 1),
    });
    return lease.ttlMs;
  }

  #checkHoldable(leaseId: LeaseId): Outcome | undefined {
    const lease = this.#lease(leaseId);
    if (lease === undefined) return err({ kind: "leaseNotFound", leaseId });
    return lease.holdingCount < limits.holdingsPerLease
      ? undefined
      : limitReached("holdingsPerLease");
  }

  /** `item` is `c` followed by a key, or `l` followed by a lock name. */
  #setHolding(leaseId: LeaseId, item: string, holding: Rows["holdings"] | undefined): void {
    const key = keyOf(leaseKey(leaseId), item);
    const growth =
      Number(holding !== undefined) - Number(this.#rows.get("holdings", key) !== undefined);
    const lease = this.#rows.must("leases", leaseKey(leaseId));
    this.#rows.set("holdings", key, holding);
    this.#rows.set("leases", leaseKey(leaseId), {
      ...lease,
      holdingCount: lease.holdingCount + growth,
    });
  }

  #endLease(
    leaseId: LeaseId,
    reason: ReasonOf<"leaseEnded">,
    ownHoldReason: ReasonOf<"lockReleased">,
  ): Revision {
    const { ownedByLock } = this.#rows.must("leases", leaseKey(leaseId));
    const freed = ownedByLock === null ? [] : [this.#dropHold(ownedByLock, ownHoldReason)];
    for (const key of this.#rows.keys("holdings", under(leaseKey(leaseId)))) {
      const holding = this.#rows.must("holdings", key);
      const name = (partsOf(key)[1] ?? "").slice(1);
      if (holding.kind === "config") this.#deleteKey(name, "leaseEnded");
      if (holding.kind === "lock") freed.push(this.#dropHold(name, "leaseEnded"));
      if (holding.kind === "waiter") {
        const waiter = this.#leaveQueue(name, holding.ticket);
        this.#changes.push({
          kind: "lockDequeued",
          name,
          ticket: waiter.ticket,
          reason: "leaseEnded",
        });
        this.#amendRequest(waiter, err({ kind: "leaseGone", leaseId }));
      }
      this.#rows.set("holdings", key, undefined);
    }
    this.#setLease(leaseId, undefined);
    this.#meta.leaseCount -= 1;
    this.#changes.push({ kind: "leaseEnded", leaseId, reason });
    const revision = this.#commit();
    for (const name of freed) this.#handOver(name);
    return revision;
  }

  #expire(sinceMs: number): void {
    for (const key of this.#rows.keys("deadlines", {
      from: fixed(sinceMs + 1),
      below: fixed(this.#meta.clusterTimeMs + 1),
    })) {
      // An earlier expiry may have granted this wait, or ended its lease.
      if (this.#rows.get("deadlines", key) === undefined) continue;
      const [, owner = "", name] = partsOf(key);
      const number = Number(owner.slice(1));
      if (name === undefined)
        this.#endLease(leaseIdAt(toRevision(number)), "expired", "leaseEnded");
      else this.#endWait(name, toTicket(number), "waitTimeout");
    }
  }

  // Locks. In this release a lock has one holder at most.

  #lock(name: string): Rows["locks"] {
    return this.#rows.get("locks", name) ?? { holders: [], queueLength: 0 };
  }

  #updateLock(name: string, change: Partial<Rows["locks"]>): void {
    const lock = { ...this.#lock(name), ...change };
    this.#rows.set(
      "locks",
      name,
      lock.holders.length === 0 && lock.queueLength === 0 ? undefined : lock,
    );
  }

  #acquire(body: BodyOf<"lockAcquire">, requestId: string | null): Outcome {
    const { name, owner, waitMs } = body;
    const rejection = this.#checkAcquire(body);
    if (rejection !== undefined) return rejection;
    const { holders, queueLength } = this.#lock(name);
    if (holders.length === 0) return this.#grant(name, { lease: body.lease, ticket: null, owner });
    const { lease } = body;
    const ticket = toTicket(this.#nextRevision);
    const deadlineMs = toClusterTimeMs(this.#meta.clusterTimeMs + waitMs);
    this.#updateLock(name, { queueLength: queueLength + 1 });
    this.#rows.set("waiters", keyOf(name, ticket), { ticket, lease, deadlineMs, owner, requestId });
    this.#rows.set("deadlines", keyOf(deadlineMs, `w${fixed(ticket)}`, name), true);
    if (lease.kind === "own") this.#meta.leaseCount += 1;
    else this.#setHolding(lease.leaseId, `l${name}`, { kind: "waiter", ticket });
    this.#changes.push({ kind: "lockQueued", name, ticket, owner });
    this.#commit();
    return ok({ kind: "queued", ticket, position: queueLength + 1 });
  }

  #checkAcquire({ name, lease, waitMs }: BodyOf<"lockAcquire">): Outcome | undefined {
    if (lease.kind === "existing") {
      const { leaseId } = lease;
      const record = this.#lease(leaseId);
      if (record === undefined) return err({ kind: "leaseNotFound", leaseId });
      const holding = this.#rows.get("holdings", keyOf(leaseKey(leaseId), `l${name}`));
      if (record.ownedByLock === name || holding !== undefined)
        return err({ kind: "alreadyHeld", leaseId });
    }
    const { holders, queueLength } = this.#lock(name);
    const [holder] = holders;
    if (holder !== undefined && waitMs === 0) {
      const { ttlMs, deadlineMs } = this.#rows.must("leases", leaseKey(holder.leaseId));
      const remainingMs = Math.min(ttlMs, Math.max(0, deadlineMs - this.#meta.clusterTimeMs));
      return err({ kind: "lockHeld", holder, remainingMs, queueLength });
    }
    if (holder !== undefined && queueLength >= limits.queueLength)
      return limitReached("queueLength");
    if (lease.kind === "existing") return this.#checkHoldable(lease.leaseId);
    return this.#meta.leaseCount < limits.leases ? undefined : limitReached("leases");
  }

  /** Commits the grant, whose revision is its fence. */
  #grant(
    name: string,
    to: { readonly lease: LeaseChoice } & Pick<Hold, "ticket" | "owner">,
  ): Outcome {
    const { lease, ticket, owner } = to;
    const fence = toFence(this.#nextRevision);
    const leaseId =
      lease.kind === "own"
        ? this.#startLease({ ttlMs: lease.ttlMs, owner, ownedByLock: name })
        : lease.leaseId;
    if (lease.kind === "existing") this.#setHolding(leaseId, `l${name}`, { kind: "lock" });
    const grant: Grant = {
      fence,
      leaseId,
      ttlMs: this.#rows.must("leases", leaseKey(leaseId)).ttlMs,
      ticket,
    };
    this.#updateLock(name, {
      holders: [{ fence, leaseId, ticket, owner, grantedAtWallMs: this.#entry.wallTimeMs }],
    });
    this.#changes.push({ kind: "lockGranted", name, ...grant, owner });
    this.#commit();
    return ok({ kind: "granted", ...grant });
  }

  /** Returns the name, for the handover that follows the commit. */
  #dropHold(name: string, reason: ReasonOf<"lockReleased">): string {
    for (const { fence, leaseId } of this.#lock(name).holders) {
      this.#changes.push({ kind: "lockReleased", name, fence, leaseId, reason });
    }
    this.#updateLock(name, { holders: [] });
    return name;
  }

  #endHold(name: string, { leaseId }: Hold, reason: "released" | "broken"): Revision {
    if (this.#lease(leaseId)?.ownedByLock === name)
      return this.#endLease(leaseId, "holdEnded", reason);
    this.#dropHold(name, reason);
    this.#setHolding(leaseId, `l${name}`, undefined);
    const revision = this.#commit();
    this.#handOver(name);
    return revision;
  }

  #handOver(name: string): void {
    const [head] =
      this.#lock(name).queueLength === 0 ? [] : this.#rows.keys("waiters", under(name));
    if (head === undefined) return;
    const waiter = this.#leaveQueue(name, this.#rows.must("waiters", head).ticket);
    this.#amendRequest(waiter, this.#grant(name, waiter));
  }

  #endWait(name: string, ticket: Ticket, reason: "cancelled" | "waitTimeout"): Revision {
    const waiter = this.#leaveQueue(name, ticket);
    this.#changes.push({ kind: "lockDequeued", name, ticket, reason });
    if (waiter.lease.kind === "existing")
      this.#setHolding(waiter.lease.leaseId, `l${name}`, undefined);
    this.#amendRequest(
      waiter,
      err({ kind: reason === "cancelled" ? "waitCancelled" : "waitTimeout", ticket }),
    );
    return this.#commit();
  }

  #leaveQueue(name: string, ticket: Ticket): Waiter {
    const waiter = this.#rows.must("waiters", keyOf(name, ticket));
    this.#rows.set("waiters", keyOf(name, ticket), undefined);
    this.#rows.set("deadlines", keyOf(waiter.deadlineMs, `w${fixed(ticket)}`, name), undefined);
    this.#updateLock(name, { queueLength: this.#lock(name).queueLength - 1 });
    if (waiter.lease.kind === "own") this.#meta.leaseCount -= 1;
    return waiter;
  }

  // Idempotency keys

  #remember(id: string, fingerprint: string, outcome: Outcome): void {
    const meta = this.#meta;
    const order = meta.requestNext;
    if (meta.requestFirst === order) meta.requestOldestMs = meta.clusterTimeMs;
    meta.requestNext += 1;
    this.#rows.set("requests", id, {
      fingerprint,
      outcome,
      clusterTimeMs: meta.clusterTimeMs,
      order,
    });
    this.#rows.set("requestOrder", fixed(order), id);
  }

  #amendRequest({ requestId, ticket }: Waiter, outcome: Outcome): void {
    const record = requestId === null ? undefined : this.#rows.get("requests", requestId);
    if (requestId === null || record === undefined || queuedTicket(record.outcome) !== ticket)
      return;
    this.#rows.set("requestOrder", fixed(record.order), undefined);
    this.#remember(requestId, record.fingerprint, outcome);
  }

  #forgetRequests(): void {
    const meta = this.#meta;
    for (
      let work = 0;
      work < forgottenPerEntryMax && meta.requestFirst < meta.requestNext;
      work++
    ) {
      const tooMany = meta.requestNext - meta.requestFirst > requestsMax;
      if (!tooMany && meta.clusterTimeMs - meta.requestOldestMs <= requestAgeMsMax) return;
      const id = this.#rows.get("requestOrder", fixed(meta.requestFirst));
      const record = id === undefined ? undefined : this.#rows.get("requests", id);
      if (id !== undefined && record !== undefined) {
        meta.requestOldestMs = record.clusterTimeMs;
        if (!tooMany && meta.clusterTimeMs - record.clusterTimeMs <= requestAgeMsMax) return;
        this.#rows.set("requestOrder", fixed(meta.requestFirst), undefined);
        if (queuedTicket(record.outcome) === undefined) this.#rows.set("requests", id, undefined);
        else this.#remember(id, record.fingerprint, record.outcome);
      }
      meta.requestFirst += 1;
    }
  }

  // Members

  #changeMembership(membership: Membership): void {
    const before = membersOf(this.#rows.must("members", "current"));
    const after = membersOf(membership);
    this.#rows.set("members", "current", membership);
    for (const id of [...new Set([...before.keys(), ...after.keys()])].sort()) {
      const [was, is] = [before.get(id), after.get(id)];
      if (is === undefined) {
        this.#rows.set("nodes", id, undefined);
        this.#changes.push({ kind: "memberRemoved", id });
      } else if (
        was === undefined ||
        !isSameAddress(was.address, is.address) ||
        (!was.learner && is.learner)
      ) {
        this.#changes.push({ kind: "memberAdded", id, ...is });
      } else if (was.learner && !is.learner) this.#changes.push({ kind: "memberPromoted", id });
    }
    if (this.#changes.length > 0) this.#commit();
  }

  #hello({ id, instanceId, version }: BodyOf<"memberHello">): Outcome {
    const published = this.#rows.get("nodes", id);
    if (published !== undefined && published.instanceId !== instanceId) return ok(published);
    if (membersOf(this.#rows.must("members", "current")).has(id))
      this.#rows.set("nodes", id, { instanceId, version });
    return ok({ instanceId, version });
  }
}

function limitReached(limit: keyof typeof limits): Outcome {
  return err({ kind: "limitReached", limit, max: limits[limit] });
}

function mismatch(
  precondition: Precondition,
  record: Rows["config"] | undefined,
): Outcome | undefined {
  const holds =
    precondition.kind === "modRevision"
      ? record?.modRevision === precondition.revision
      : precondition.kind === "none" || (precondition.kind === "exists") === (record !== undefined);
  return holds ? undefined : err({ kind: "revisionMismatch", actual: record?.modRevision ?? null });
}

/** The keys whose first part is `part`. */
function under(part: string): { readonly from: string; readonly below: string } {
  return { from: `${part}\u0001`, below: `${part}\u0002` };
}

type Member = { readonly address: MemberAddress; readonly learner: boolean };

function membersOf({
  voters,
  votersOutgoing,
  learners,
  learnersNext,
  addresses,
}: Membership): ReadonlyMap<NodeId, Member> {
  const voting = [...voters, ...votersOutgoing];
  return new Map(
    [...voting, ...learners, ...learnersNext].map((id) => [
      id,
      { address: own(addresses, id) ?? { peerUrl: "", apiUrl: "" }, learner: !voting.includes(id) },
    ]),
  );
}

function isSameAddress(a: MemberAddress, b: MemberAddress): boolean {
  return a.peerUrl === b.peerUrl && a.apiUrl === b.apiUrl;
}
