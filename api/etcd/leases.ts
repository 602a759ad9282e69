// etcd's lease service. A lease id is the revision that granted it, and TTLs are whole seconds.

import { ok, type Result } from "../../src/core/base/result.ts";
import {
  type LeaseId,
  leaseTtlMsMax,
  parseLeaseId,
  type Revision,
  thisNode,
} from "../../src/core/service/service.ts";
import { originOf } from "../http/request-headers.ts";
import { executeForHolder } from "../operations/holder-writes.ts";
import {
  type Call,
  currentRevision,
  headerOf,
  readOptions,
  rejectWithServiceError,
  writeOptions,
} from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { base64, leaseOf, numberOf } from "./keys.ts";
import { Notifier } from "./message-stream.ts";
import { flag, id, integer, message, type Read } from "./proto-json.ts";

/** `TTL` is in seconds. `ID` must be absent, because the cluster assigns it. */
export const grantRequest = message({ TTL: integer, ID: id });

/** Raises a TTL to at least one second, as etcd raises one that is too short. */
export async function grant(
  { TTL: seconds, ID: id }: Read<typeof grantRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  if (id !== "0")
    return reject(
      "invalidArgument",
      "Client-chosen lease ids are not supported. Omit ID, and the cluster assigns one.",
    );
  const ttlMs = Math.max(1, seconds) * 1000;
  if (ttlMs > leaseTtlMsMax)
    return reject(
      "outOfRange",
      `The lease TTL exceeds the limit of ${leaseTtlMsMax / 1000} s.`,
      "etcdserver: too large lease TTL",
    );
  const granted = await call.context.service.execute<"leaseGrant">(
    { kind: "leaseGrant", ttlMs, owner: null },
    writeOptions(call),
  );
  if (!granted.ok) return rejectWithServiceError(granted.error);
  const { leaseId, revision } = granted.value;
  return ok({ header: headerOf(call, revision), ID: numberOf(leaseId), TTL: ttlMs / 1000 });
}

export const leaseRequest = message({ ID: id });
type LeaseRequest = Read<typeof leaseRequest>;

export async function revoke(
  { ID: id }: LeaseRequest,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const leaseId = leaseOf(id);
  if (!leaseId.ok) return leaseId;
  const revoked = await executeForHolder<"leaseRevoke">(
    { kind: "leaseRevoke", leaseId: leaseId.value },
    { ...writeOptions(call), origin: originOf(call.response.req, call.context) },
    call.context,
  );
  if (!revoked.ok) return rejectWithServiceError(revoked.error);
  const ended = await awaitLeaseEnd(leaseId.value, revoked.value.revision, call);
  return ended.ok ? ok({ header: headerOf(call, ended.value) }) : ended;
}

/**
 * Waits for the revision that deletes the last key of a revoked lease. A lease with many keys ends
 * over several entries.
 */
async function awaitLeaseEnd(
  leaseId: LeaseId,
  from: Revision,
  call: Call,
): Promise<Result<Revision, EtcdError>> {
  const { service, ports } = call.context;
  const notifier = new Notifier();
  const targets = [{ kind: "lease", key: leaseId, events: ["leaseEnded"] }] as const;
  const watch = service.openWatch({ caller: thisNode, targets, from, onReady: notifier.notify });
  const unfinished = reject(
    "deadlineExceeded",
    `The lease was revoked at revision ${from}, but some of its keys may still exist.`,
  );
  if (!watch.ok) return unfinished;
  try {
    for (;;) {
      const found = watch.value.next({ batchesMax: 1, bytesMax: 1 });
      if (!found.ok) return unfinished;
      if (found.value[0] !== undefined) return ok(found.value[0].revision);
      if (!(await notifier.wait(ports.timers, call.leftMs()))) return unfinished;
    }
  } finally {
    watch.value.close();
  }
}

/** The response for a lease that no longer exists has no `TTL`. */
export async function keepAlive(
  { ID: id }: LeaseRequest,
  call: Call,
): Promise<Result<object, EtcdError>> {
  // This is a streaming call in etcd, so the message is wrapped in `result`.
  const respond = (ttlMs: number) =>
    ok({ result: { header: headerOf(call), ID: id, TTL: secondsOf(ttlMs) } });
  const leaseId = leaseOf(id);
  if (!leaseId.ok) return respond(0);
  const command = { kind: "leaseRenew", leaseIds: [leaseId.value] } as const;
  const renewed = await executeForHolder<"leaseRenew">(command, writeOptions(call), call.context);
  return renewed.ok
    ? respond(renewed.value.renewals[0]?.ttlMs ?? 0)
    : rejectWithServiceError(renewed.error);
}

/** `keys` requests the keys that are attached to the lease. */
export const timeToLiveRequest = message({ ID: id, keys: flag });

export async function timeToLive(
  request: Read<typeof timeToLiveRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const { ID: id, keys: areKeysShown } = request;
  const leaseId = leaseOf(id);
  const found = leaseId.ok
    ? await call.context.service.read(
        { kind: "lease", leaseId: leaseId.value },
        readOptions(call, "linearizable"),
      )
    : ok(null);
  if (!found.ok) return rejectWithServiceError(found.error);
  if (found.value === null) return ok({ header: headerOf(call), ID: id, TTL: -1 });
  const { remainingMs, record, holdings } = found.value;
  const keys = holdings.flatMap((holding) =>
    areKeysShown && holding.kind === "config" ? base64(holding.key) : [],
  );
  return ok({
    header: headerOf(call),
    ID: id,
    TTL: secondsOf(remainingMs),
    grantedTTL: secondsOf(record.ttlMs),
    keys,
  });
}

export async function leases(_request: unknown, call: Call): Promise<Result<object, EtcdError>> {
  const current = await currentRevision(call, "linearizable");
  if (!current.ok) return current;
  const found: object[] = [];
  let after: LeaseId | undefined;
  do {
    const query = { kind: "leaseList", after: after ?? null, limit: pageLimit } as const;
    const page = await call.context.service.read<"leaseList">(query, readOptions(call, "stale"));
    if (!page.ok) return rejectWithServiceError(page.error);
    found.push(...page.value.items.map(({ leaseId }) => ({ ID: numberOf(leaseId) })));
    after = page.value.next === null ? undefined : parseLeaseId(page.value.next);
  } while (after !== undefined);
  return ok({ header: headerOf(call, current.value), leases: found });
}

const pageLimit = 1_000;

function secondsOf(ms: number): number {
  return Math.floor(ms / 1000);
}
