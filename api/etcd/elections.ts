// etcd's election service. An election is a lock, its leader is the holder, and the leader's value
// is the owner of the hold.
import { type Err, ok, type Result } from "../../src/core/base/result.ts";
import {
  type Change,
  type LockHold,
  labelBytesMax,
  labelTextError,
  type Revision,
  type Watch,
} from "../../src/core/service/service.ts";
import { openAt } from "../watch/watch-opening.ts";
import { type Call, headerOf, readOptions, rejectWithServiceError, writeOptions } from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { type Hold, type Holder, holdOfKey, keyOfHold, recordOfHold } from "./hold-keys.ts";
import { base64, keyValue, nameOf, numberOf } from "./keys.ts";
import { acquire, unlock } from "./locks.ts";
import { type MessageSource, type Messages, Notifier } from "./message-stream.ts";
import { bytes, id, message, optional, type Read } from "./proto-json.ts";

export const campaignRequest = message({ name: bytes, lease: id, value: bytes });

/** Responds once the client is the leader. */
export async function campaign(
  request: Read<typeof campaignRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const name = nameOf(request.name);
  if (!name.ok) return name;
  const owner = ownerIn(request.value);
  if (!owner.ok) return owner;
  const hold = await acquire({ name: name.value, lease: request.lease, owner: owner.value }, call);
  if (!hold.ok) return hold;
  const { leaseId, fence } = hold.value;
  const leader = {
    name: base64(name.value),
    key: keyOfHold(hold.value),
    rev: fence,
    lease: numberOf(leaseId),
  };
  return ok({ header: headerOf(call), leader });
}

/** `leader` is the object that the campaign returned. */
export const resignRequest = message({ leader: optional(message({ key: bytes })) });

export async function resign(
  { leader }: Read<typeof resignRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  return leader === undefined ? leaderMissing() : unlock(leader, call);
}

function leaderMissing(): Err<EtcdError> {
  return reject(
    "unknown",
    "Send the `leader` that the campaign returned.",
    '"leader" field must be provided',
  );
}

export const electionRequest = message({ name: bytes });

export const proclaimRequest = message({ leader: optional(message({ key: bytes })), value: bytes });

export async function proclaim(
  { leader, value }: Read<typeof proclaimRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  if (leader === undefined) return leaderMissing();
  const hold = holdOfKey(leader.key);
  if (!hold.ok) return hold;
  const owner = ownerIn(value);
  if (!owner.ok) return owner;
  const command = { kind: "lockProclaim", ...hold.value, owner: owner.value } as const;
  const done = await call.context.service.execute<"lockProclaim">(command, writeOptions(call));
  if (done.ok) return ok({ header: headerOf(call) });
  return done.error.kind === "notHolder"
    ? reject("unknown", "This candidate is not the leader.", "election: not leader")
    : rejectWithServiceError(done.error);
}

function ownerIn(value: Buffer): Result<string, EtcdError> {
  const owner = value.toString("utf8");
  const isOwner = Buffer.from(owner).equals(value) && labelTextError(owner) === null;
  return isOwner
    ? ok(owner)
    : reject(
        "invalidArgument",
        `A leader's value must be valid UTF-8 of at most ${labelBytesMax} bytes.`,
      );
}

export async function leader(
  request: Read<typeof electionRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const name = nameOf(request.name);
  if (!name.ok) return name;
  const holder = await holderOf(name.value, call);
  if (!holder.ok) return holder;
  if (holder.value === null)
    return reject("unknown", `The election ${name.value} has no leader.`, "election: no leader");
  return ok(leaderResponse({ ...holder.value, name: name.value }, call));
}

/** Streams the current leader, and then every new leader and every proclamation. */
export async function observe(
  request: Read<typeof electionRequest>,
  call: Call,
): Promise<Result<MessageSource, EtcdError>> {
  const name = nameOf(request.name);
  if (!name.ok) return name;
  const { service } = call.context;
  const confirmed = await service.confirmCurrent({ timeoutMs: call.leftMs() });
  if (!confirmed.ok) return rejectWithServiceError(confirmed.error);
  const notifier = new Notifier();
  const targets = [{ kind: "lock", key: name.value }] as const;
  const opened = openAt(service, {
    caller: call.caller,
    targets,
    storeId: null,
    from: "snapshot",
    onReady: notifier.notify,
    whileCurrent: true,
  });
  if (!opened.ok) return rejectWithServiceError(opened.error);
  const { watch, snapshot } = opened.value;
  // One lock is one page.
  const page = snapshot?.next({ bytesMax: Number.MAX_SAFE_INTEGER });
  snapshot?.close();
  if (page?.ok === false) {
    watch.close();
    return rejectWithServiceError(page.error);
  }
  const holders = page?.value.locks[0]?.holders ?? [];
  return ok((signal) => follow(name.value, { holders, watch, notifier, signal, call }));
}

type Followed = {
  /** The lock's holders just before the first change of `watch`. */
  readonly holders: readonly Holder[];
  readonly watch: Watch;
  readonly notifier: Notifier;
  readonly signal: AbortSignal;
  readonly call: Call;
};

/** Replays the lock's changes, because a read of the lock would skip those that came before it. */
async function* follow(name: string, followed: Followed): Messages {
  const { watch, notifier, signal, call } = followed;
  const { ports, limits } = call.context;
  const {
    batchesPerPacketMax: batchesMax,
    packetBytesMax: bytesMax,
    progressIntervalMs,
  } = limits.watch;
  signal.addEventListener("abort", notifier.notify, { once: true });
  let { holders } = followed;
  try {
    if (holders[0] !== undefined)
      yield leaderResponse({ ...holders[0], name }, call, watch.revision);
    for (; !signal.aborted; await ports.scheduler.yield("stream")) {
      const batches = watch.next({ batchesMax, bytesMax });
      if (!batches.ok) return rejectWithServiceError(batches.error).error;
      for (const { revision, changes } of batches.value) {
        const [before] = holders;
        holders = changes.reduce(holdersAfter, holders);
        const [first] = holders;
        if (first === undefined || first === before) continue;
        // A reentry changes only the count. A proclamation is sent even if it repeats the value.
        const isReentry =
          first.fence === before?.fence &&
          first.owner === before.owner &&
          (first.count ?? 1) !== (before.count ?? 1);
        if (!isReentry) yield leaderResponse({ ...first, name }, call, revision);
      }
      if (batches.value.length === 0 && !signal.aborted)
        await notifier.wait(ports.timers, progressIntervalMs);
    }
    return rejectWithServiceError({ kind: "shuttingDown" }).error;
  } finally {
    watch.close();
  }
}

function holdersAfter(holders: readonly Holder[], change: Change): readonly Holder[] {
  if (change.kind === "lockGranted") return [...holders, change];
  if (change.kind === "lockUpdated")
    return holders.map((holder) => (holder.fence === change.fence ? change : holder));
  if (change.kind === "lockReleased") return holders.filter(({ fence }) => fence !== change.fence);
  return holders;
}

function leaderResponse(hold: Hold & Holder, call: Call, revision?: Revision): object {
  return {
    header: headerOf(call, revision),
    kv: { ...keyValue({ key: hold.name, record: recordOfHold(hold) }), key: keyOfHold(hold) },
  };
}

/** Returns the first holder of a lock, or null. */
async function holderOf(name: string, call: Call): Promise<Result<LockHold | null, EtcdError>> {
  const options = {
    ...readOptions(call, "linearizable"),
    timeoutMs: call.context.limits.requestTimeoutMs,
  };
  const lock = await call.context.service.read({ kind: "lock", name, queueLimit: 0 }, options);
  if (!lock.ok) return rejectWithServiceError(lock.error);
  return ok(lock.value.holders[0] ?? null);
}
