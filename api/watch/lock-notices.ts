import { unreachable } from "../../src/base/assert.ts";
import {
  type Caller,
  type Change,
  type KeyholdService,
  type LeaseId,
  mayKnow,
  thisNode,
  type Watch,
} from "../../src/service/service.ts";
import { breakShape } from "../operations/broken-holds.ts";

/** Receives the notices of a lease, for the locks that `caller` may see. */
export type NoticeSink = { readonly caller: Caller; send(event: string, json: string): void };

export type LockNotices = {
  /**
   * Call it before a command whose lease `sink` will register. Changes are read in a later task than
   * the one that applies them, so `register` then covers those that were applied with the command.
   */
  prepare(sink: NoticeSink): void;
  /**
   * Subscribes `sink` to the locks of `leaseId`, until the lease ends or is unregistered. Returns
   * false if a notice may be missed.
   */
  register(leaseId: LeaseId, sink: NoticeSink): boolean;
  unregister(leaseId: LeaseId, sink: NoticeSink): void;
  unregisterAll(sink: NoticeSink): void;
  has(leaseId: LeaseId, sink: NoticeSink): boolean;
  /** How many leases are registered for `sink`. */
  count(sink: NoticeSink): number;
  close(): void;
};

/** Limits one read. The watch calls `onReady` again while there is more. */
const batchesPerRead = 256;
const bytesPerRead = 1024 * 1024;

/**
 * Notifies sockets about the locks of the leases that they renew. One watch serves all sockets, and
 * is open while any lease is registered or any sink is prepared, so quick lock cycles do not reopen
 * it.
 */
export function createLockNotices(
  service: Pick<
    KeyholdService,
    "openWatch" | "position" | "permissionsOf" | "breakOf" | "remainingMs"
  >,
): LockNotices {
  const sinksByLease = new Map<LeaseId, Set<NoticeSink>>();
  const leasesBySink = new Map<NoticeSink, Set<LeaseId>>();
  const prepared = new Set<NoticeSink>();
  /** Registered leases whose end the watch may have passed or skipped. */
  const maybeEnded = new Set<LeaseId>();
  let watch: Watch | null = null;

  const open = (): void => {
    // Permissions are checked for each socket when a notice is sent.
    const opened = service.openWatch({
      caller: thisNode,
      targets: [
        { kind: "lock", prefix: "", events: ["lockGranted", "lockReleased", "lockReleaseAsked"] },
        { kind: "lease", prefix: "", events: ["leaseEnded"] },
      ],
      from: null,
      onReady: drain,
    });
    watch = opened.ok ? opened.value : null;
  };
  const closeWatch = (): void => {
    watch?.close();
    watch = null;
  };
  const isNeeded = (): boolean => sinksByLease.size + prepared.size > 0;
  const reopen = (): void => {
    closeWatch();
    for (const leaseId of sinksByLease.keys()) maybeEnded.add(leaseId);
    if (isNeeded()) open();
  };
  const drop = (leaseId: LeaseId, sink: NoticeSink): void => {
    const sinks = sinksByLease.get(leaseId);
    sinks?.delete(sink);
    if (sinks?.size === 0) {
      sinksByLease.delete(leaseId);
      maybeEnded.delete(leaseId);
    }
    const leases = leasesBySink.get(sink);
    leases?.delete(leaseId);
    if (leases?.size === 0) leasesBySink.delete(sink);
    if (!isNeeded()) closeWatch();
  };
  const dropEnded = (): void => {
    if (maybeEnded.size === 0 || watch?.revision !== service.position().revision) return;
    for (const leaseId of maybeEnded)
      if (service.remainingMs(leaseId) === 0)
        for (const sink of sinksByLease.get(leaseId) ?? []) drop(leaseId, sink);
    maybeEnded.clear();
  };
  const notify = (change: Change): void => {
    const sinks =
      "leaseId" in change && change.leaseId !== null && sinksByLease.get(change.leaseId);
    if (!sinks) return;
    const notice = noticeOf(change, service);
    if (notice === null) return;
    for (const sink of [...sinks]) {
      if (notice.event === null) drop(notice.leaseId, sink);
      else if (mayReceive(service, sink.caller, change)) sink.send(notice.event, notice.json);
    }
  };
  function drain(): void {
    if (watch === null) return;
    let next: ReturnType<Watch["next"]>;
    try {
      next = watch.next({ batchesMax: batchesPerRead, bytesMax: bytesPerRead });
    } catch (error) {
      // A failed watch never calls back, so without a new one all notices would stop.
      reopen();
      throw error;
    }
    if (!next.ok) {
      // The changes were compacted. Notices are best effort, and clients also check their leases
      // over REST.
      reopen();
      return;
    }
    for (const batch of next.value) {
      // A lease's end comes last, so that its sockets still receive the notices about its locks.
      for (const change of batch.changes) if (change.kind !== "leaseEnded") notify(change);
      for (const change of batch.changes) if (change.kind === "leaseEnded") notify(change);
    }
    dropEnded();
  }

  return {
    prepare(sink) {
      prepared.add(sink);
      if (watch === null) open();
    },
    register(leaseId, sink) {
      if (watch !== null && leasesBySink.get(sink)?.has(leaseId) === true) return true;
      const sinks = sinksByLease.get(leaseId) ?? new Set();
      sinksByLease.set(leaseId, sinks.add(sink));
      const leases = leasesBySink.get(sink) ?? new Set();
      leasesBySink.set(sink, leases.add(leaseId));
      if (watch === null) open();
      // A retry can recall the grant of a lease that has ended since.
      if (service.remainingMs(leaseId) === 0) maybeEnded.add(leaseId);
      return watch !== null && !maybeEnded.has(leaseId);
    },
    unregister: drop,
    unregisterAll(sink) {
      for (const leaseId of [...(leasesBySink.get(sink) ?? [])]) drop(leaseId, sink);
      prepared.delete(sink);
      if (!isNeeded()) closeWatch();
    },
    has: (leaseId, sink) => leasesBySink.get(sink)?.has(leaseId) === true,
    count: (sink) => leasesBySink.get(sink)?.size ?? 0,
    close: closeWatch,
  };
}

function mayReceive(
  service: Pick<KeyholdService, "permissionsOf">,
  caller: Caller,
  change: Change,
): boolean {
  const permissions = service.permissionsOf(caller);
  return permissions.ok && "name" in change && mayKnow(permissions.value, "lock", change.name);
}

/** The notice for a change, if any. A null `event` means that the lease has ended. */
function noticeOf(
  change: Change,
  service: Pick<KeyholdService, "position" | "breakOf">,
): { readonly leaseId: LeaseId; readonly event: string | null; readonly json: string } | null {
  switch (change.kind) {
    case "lockGranted": {
      if (change.ticket === null) return null;
      const { name, fence, leaseId, ttlMs, ticket } = change;
      const { storeId } = service.position();
      return {
        leaseId,
        event: "lock:granted",
        json: JSON.stringify({ name, fence, storeId, leaseId, ttlMs, ticket }),
      };
    }
    case "lockReleased": {
      if (change.reason === "released") return null;
      const { name, fence, leaseId, reason } = change;
      // This reads as the node, because only sockets that may renew the lease receive the notice.
      const found = service.breakOf({ name, fence, leaseId }, thisNode);
      const broken = found === null ? undefined : breakShape(found);
      return {
        leaseId,
        event: "lock:lost",
        json: JSON.stringify({ name, fence, leaseId, reason, broken }),
      };
    }
    case "lockReleaseAsked": {
      const { kind: _, ...asked } = change;
      return { leaseId: change.leaseId, event: "lock:asked", json: JSON.stringify(asked) };
    }
    case "leaseEnded":
      return { leaseId: change.leaseId, event: null, json: "" };
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
    case "leaseGranted":
    case "configPut":
    case "configDeleted":
    case "memberAdded":
    case "memberPromoted":
    case "memberRemoved":
      return null;
    default:
      return unreachable(change);
  }
}
