// etcd's watch service. Each request creates one watch, which lasts until the client disconnects.
import { ok, type Result } from "../../src/core/base/result.ts";
import {
  type ChangeBatch,
  type QueryError,
  type Revision,
  toRevision,
  type Watch,
  type WatchTarget,
} from "../../src/core/service/service.ts";
import {
  before,
  type Call,
  entryAt,
  fitsResponse,
  headerOf,
  readOptions,
  rejectWithServiceError,
} from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { base64, bytesOf, keyBytes, keyValue, nameOf, rangeOf } from "./keys.ts";
import { type MessageSource, type Messages, Notifier } from "./message-stream.ts";
import { flag, integer, listOf, message, oneOf, optional, type Read } from "./proto-json.ts";

export const watchRequest = message({
  create_request: optional(
    message({
      key: keyBytes,
      range_end: keyBytes,
      start_revision: integer,
      progress_notify: flag,
      filters: listOf(oneOf("NOPUT", "NODELETE"), 2),
      prev_kv: flag,
      watch_id: integer,
    }),
  ),
});
type CreateRequest = NonNullable<Read<typeof watchRequest>["create_request"]>;

export async function watch(
  request: Read<typeof watchRequest>,
  call: Call,
): Promise<Result<MessageSource, EtcdError>> {
  const { create_request: create } = request;
  if (create === undefined)
    return reject(
      "invalidArgument",
      "The request must contain exactly one watch, in `create_request`.",
    );
  const selection = selectionOf(create);
  if (!selection.ok) return selection;
  const { service } = call.context;
  const { caller } = call;
  const confirmed = await service.confirmCurrent({ timeoutMs: call.leftMs() });
  if (!confirmed.ok) return rejectWithServiceError(confirmed.error);
  const visible = await service.visibleTargets([selection.value.target], {
    caller,
    timeoutMs: call.leftMs(),
  });
  if (!visible.ok) return rejectWithServiceError(visible.error);
  const notifier = new Notifier();
  // A watch from a future revision opens at the current one, and skips events until it gets there.
  const start = create.start_revision;
  const from = start > 0 && start <= service.position().revision ? toRevision(start) : null;
  const open = (from: Revision | null) =>
    service.openWatch({
      caller,
      targets: visible.value,
      from,
      onReady: notifier.notify,
      whileCurrent: true,
    });
  let opened = open(from);
  let oldest: ChangeBatch | null = null;
  if (!opened.ok && opened.error.kind === "compacted") {
    // In etcd, a watch can start at the compaction revision itself. The change log starts after it.
    const read = await service.read({ kind: "oldestChanges" }, readOptions(call, "stale"));
    if (!read.ok) return rejectWithServiceError(read.error);
    oldest = read.value;
    if (oldest?.revision === start) opened = open(toRevision(start + 1));
  }
  if (opened.ok) {
    const watch = opened.value;
    return ok((signal) =>
      follow(watch, {
        create,
        oldest,
        includes: selection.value.includes,
        targets: visible.value,
        notifier,
        signal,
        call,
      }),
    );
  }
  const { error } = opened;
  if (error.kind !== "compacted") return rejectWithServiceError(error);
  const kept =
    oldest?.revision === error.compactRevision ? { compact_revision: error.compactRevision } : {};
  return ok(async function* (): Messages {
    yield created(create, call);
    yield { ...cancelled(create, error, call), ...kept };
    return undefined;
  });
}

type Selection = { readonly target: WatchTarget; readonly includes: (name: string) => boolean };

function selectionOf({ key, range_end: end }: CreateRequest): Result<Selection, EtcdError> {
  if (end.length > 0) {
    const { prefix, includes } = rangeOf(key, end);
    return ok({ target: { kind: "config", prefix }, includes });
  }
  const name = nameOf(key);
  return name.ok
    ? ok({ target: { kind: "config", key: name.value }, includes: (other) => other === name.value })
    : name;
}

type Followed = Pick<Selection, "includes"> & {
  readonly create: CreateRequest;
  /** The changes of the compaction revision, if the watch starts there. */
  readonly oldest: ChangeBatch | null;
  readonly targets: readonly WatchTarget[];
  readonly notifier: Notifier;
  readonly signal: AbortSignal;
  readonly call: Call;
};

async function* follow(watch: Watch, followed: Followed): Messages {
  const { create, oldest, notifier, signal, call } = followed;
  const { limits, ports } = call.context;
  const {
    batchesPerPacketMax: batchesMax,
    packetBytesMax: bytesMax,
    progressIntervalMs,
  } = limits.watch;
  signal.addEventListener("abort", notifier.notify, { once: true });
  const unlist = call.context.connected.addStream(call.response.req, call.caller, followed.targets);
  try {
    yield created(create, call);
    const first = oldest === null ? [] : await eventsOf([oldest], followed);
    if (first.length > 0) yield { ...responseOf(create, call, oldest?.revision), events: first };
    for (
      await ports.scheduler.yield("stream");
      !signal.aborted;
      await ports.scheduler.yield("stream")
    ) {
      const found = watch.next({ batchesMax, bytesMax });
      if (!found.ok) {
        // Clients retry a stream that fails, but not a watch that is cancelled. etcd does this for
        // those that require a leader.
        if (found.error.kind === "noLeader") return rejectWithServiceError(found.error).error;
        yield cancelled(create, found.error, call);
        return undefined;
      }
      const last = found.value.at(-1);
      const events = await eventsOf(found.value, followed);
      if (last !== undefined && events.length > 0)
        yield { ...responseOf(create, call, last.revision), events };
      if (last !== undefined) continue;
      const wasNotified = await notifier.wait(ports.timers, progressIntervalMs);
      // A client resumes after the revision of a progress notification, so none is sent before the
      // start revision.
      if (create.progress_notify && !wasNotified && watch.revision + 1 >= create.start_revision)
        yield responseOf(create, call, watch.revision);
    }
    return undefined;
  } finally {
    unlist();
    watch.close();
  }
}

async function eventsOf(
  batches: readonly ChangeBatch[],
  { create, includes, call }: Followed,
): Promise<readonly object[]> {
  const events: object[] = [];
  call.responseSize.bytes = 0;
  for (const { revision, changes } of batches) {
    if (revision < create.start_revision) continue;
    for (const change of changes) {
      const isPut = change.kind === "configPut";
      if (!isPut && change.kind !== "configDeleted") continue;
      if (!includes(change.key) || create.filters.includes(isPut ? "NOPUT" : "NODELETE")) continue;
      const kv = isPut ? keyValue(change) : { key: base64(change.key), mod_revision: revision };
      const previous = create.prev_kv
        ? await entryBefore({ key: change.key, revision }, call)
        : null;
      events.push({ type: isPut ? null : "DELETE", kv, prev_kv: previous });
    }
  }
  return events;
}

/**
 * The previous value of a changed key. Returns null if it is compacted or would make the message
 * too large.
 */
async function entryBefore(
  { key, revision }: { readonly key: string; readonly revision: Revision },
  call: Call,
): Promise<object | null> {
  // The request's own deadline has long passed.
  const { requestTimeoutMs } = call.context.limits;
  const found = await entryAt(key, before(revision), { ...call, leftMs: () => requestTimeoutMs });
  if (!found.ok || found.value === null) return null;
  call.responseSize.bytes += bytesOf(found.value);
  return fitsResponse(call) ? keyValue(found.value) : null;
}

function created(create: CreateRequest, call: Call): object {
  return { ...responseOf(create, call), created: true };
}

/**
 * The message that cancels a watch. After compaction, `compact_revision` is the first revision from
 * which the client can resume.
 */
function cancelled(create: CreateRequest, error: QueryError, call: Call): object {
  const { detail } = rejectWithServiceError(error).error;
  const from = error.kind === "compacted" ? { compact_revision: error.compactRevision + 1 } : {};
  return { ...responseOf(create, call), canceled: true, ...from, cancel_reason: detail };
}

function responseOf({ watch_id: id }: CreateRequest, call: Call, revision?: Revision): object {
  return { header: headerOf(call, revision), watch_id: id };
}
