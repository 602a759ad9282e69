/**
 * This file answers etcd's watches: one in a request, for as long as its client listens.
 */
import { ok, type Result } from "../../src/base/result.ts";
import {
  type ChangeBatch,
  type QueryRefusal,
  type Revision,
  toRevision,
  type Watch,
  type WatchTarget,
} from "../../src/service/service.ts";
import { before, type Call, entryAt, fitsResponse, headerOf, readOptions, rejectWithServiceError } from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { base64, bytesOf, keyBytes, keyValue, nameOf, rangeOf } from "./keys.ts";
import { type MessageSource, type Messages, Notifier } from "./message-stream.ts";
import { flag, integer, listOf, message, oneOf, optional, type Read } from "./proto-json.ts";

/** What `/watch` takes. */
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

/** Answers `/watch`. */
export async function watch(request: Read<typeof watchRequest>, call: Call): Promise<Result<MessageSource, EtcdError>> {
  const { create_request: asked } = request;
  if (asked === undefined) return reject("invalidArgument", "The request must contain exactly one watch, in `create_request`.");
  const selection = selectionOf(asked);
  if (!selection.ok) return selection;
  const { service } = call.context;
  const { caller } = call;
  const visible = await service.visibleTargets([selection.value.target], { caller, timeoutMs: call.leftMs() });
  if (!visible.ok) return rejectWithServiceError(visible.error);
  const bell = new Notifier();
  // A watch from a future revision opens at the present, and skips events until it gets there.
  const start = asked.start_revision;
  const from = start > 0 && start <= service.position().revision ? toRevision(start) : null;
  const open = (from: Revision | null) => service.openWatch({ caller, targets: visible.value, from, onReady: bell.notify });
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
    return ok((signal) => follow(watch, { asked, oldest, includes: selection.value.includes, bell, signal, call }));
  }
  const { error } = opened;
  if (error.kind !== "compacted") return rejectWithServiceError(error.kind === "storeChanged" ? { kind: "recovering" } : error);
  const kept = oldest?.revision === error.compactRevision ? { compact_revision: error.compactRevision } : {};
  return ok(async function* (): Messages {
    yield created(asked, call);
    yield { ...cancelled(asked, error, call), ...kept };
    return undefined;
  });
}

type Selection = { readonly target: WatchTarget; readonly includes: (name: string) => boolean };

function selectionOf({ key, range_end: end }: CreateRequest): Result<Selection, EtcdError> {
  if (end.length > 0 && key.length > 0) {
    const { prefix, includes } = rangeOf(key, end);
    return ok({ target: { kind: "config", prefix }, includes });
  }
  const name = nameOf(key);
  return name.ok ? ok({ target: { kind: "config", key: name.value }, includes: (other) => other === name.value }) : name;
}

type Followed = Pick<Selection, "includes"> & {
  readonly asked: CreateRequest;
  /** The changes of the compaction revision, if the watch starts there. */
  readonly oldest: ChangeBatch | null;
  readonly bell: Notifier;
  readonly signal: AbortSignal;
  readonly call: Call;
};

async function* follow(watch: Watch, followed: Followed): Messages {
  const { asked, oldest, bell, signal, call } = followed;
  const { limits, ports, resumptions } = call.context;
  const { batchesPerPacketMax: batchesMax, packetBytesMax: bytesMax, progressIntervalMs } = limits.watch;
  signal.addEventListener("abort", bell.notify, { once: true });
  try {
    yield created(asked, call);
    const first = oldest === null ? [] : await eventsOf([oldest], followed);
    if (first.length > 0) yield { ...answerOf(asked, call, oldest?.revision), events: first };
    for (await resumptions.streams.turn(); !signal.aborted; await resumptions.streams.turn()) {
      const found = watch.next({ batchesMax, bytesMax });
      if (!found.ok) {
        yield cancelled(asked, found.error, call);
        return undefined;
      }
      const last = found.value.at(-1);
      const events = await eventsOf(found.value, followed);
      if (last !== undefined && events.length > 0) yield { ...answerOf(asked, call, last.revision), events };
      if (last !== undefined) continue;
      const isRung = await bell.wait(ports.timers, progressIntervalMs);
      // A client resumes after the revision of a progress notification, so none is sent before the start revision.
      if (asked.progress_notify && !isRung && watch.revision + 1 >= asked.start_revision)
        yield answerOf(asked, call, watch.revision);
    }
    return undefined;
  } finally {
    watch.close();
  }
}

/** The events of some revisions, in order. */
async function eventsOf(batches: readonly ChangeBatch[], { asked, includes, call }: Followed): Promise<readonly object[]> {
  const events: object[] = [];
  call.responseSize.bytes = 0;
  for (const { revision, changes } of batches) {
    if (revision < asked.start_revision) continue;
    for (const change of changes) {
      const isPut = change.kind === "configPut";
      if (!isPut && change.kind !== "configDeleted") continue;
      if (!includes(change.key) || asked.filters.includes(isPut ? "NOPUT" : "NODELETE")) continue;
      const kv = isPut ? keyValue(change) : { key: base64(change.key), mod_revision: revision };
      const previous = asked.prev_kv ? await entryBefore({ key: change.key, revision }, call) : null;
      events.push({ type: isPut ? null : "DELETE", kv, prev_kv: previous });
    }
  }
  return events;
}

/** What a change replaced; null also when that is compacted by now, or the message would be too large with it. */
async function entryBefore(
  { key, revision }: { readonly key: string; readonly revision: Revision },
  call: Call,
): Promise<object | null> {
  // The time of the request has long passed.
  const { requestTimeoutMs } = call.context.limits;
  const found = await entryAt(key, before(revision), { ...call, leftMs: () => requestTimeoutMs });
  if (!found.ok || found.value === null) return null;
  call.responseSize.bytes += bytesOf(found.value);
  return fitsResponse(call) ? keyValue(found.value) : null;
}

function created(asked: CreateRequest, call: Call): object {
  return { ...answerOf(asked, call), created: true };
}

/** Why a watch is over. A client that was too slow goes on at the first revision whose changes are kept. */
function cancelled(asked: CreateRequest, refusal: QueryRefusal, call: Call): object {
  const { detail } = rejectWithServiceError(refusal).error;
  const from = refusal.kind === "compacted" ? { compact_revision: refusal.compactRevision + 1 } : {};
  return { ...answerOf(asked, call), canceled: true, ...from, cancel_reason: detail };
}

function answerOf({ watch_id: id }: CreateRequest, call: Call, revision?: Revision): object {
  return { header: headerOf(call, revision), watch_id: id };
}
