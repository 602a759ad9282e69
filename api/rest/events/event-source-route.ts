// Watches as server-sent events, for clients that have only HTTP.

import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  type ChangeBatch,
  type Revision,
  toRevision,
  type Watch,
  type WatchTarget,
} from "../../../src/core/service/service.ts";
import type { Contract } from "../../contract/contract.ts";
import { invalidRequest, type Problem, tooManyOpen } from "../../contract/problem.ts";
import type { BodyStream } from "../../contract/reply.ts";
import { endEvent, onOneLine, targetOf } from "../../contract/watch.ts";
import { batchJson } from "../../contract/wire-format.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../../http/context.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import type { TargetSet } from "../../limits/target-sets.ts";
import { fail, type RouteResult, timeLeft } from "../../operations/handler.ts";
import type { ClientListing } from "../../watch/connected-clients.ts";
import { openWhenReached } from "../../watch/watch-opening.ts";
import type { Exchange, Router } from "../router.ts";
import { openAuditStream } from "./audit-stream.ts";

type Context = RouteContext &
  Shutdown &
  ClientListing &
  Pick<Diagnostics, "onInternalError"> &
  Pick<FlowControl, "watches" | "targetSets"> & { readonly contract: Contract };

const streamHeaders = ["Content-Type", "text/event-stream"];

export function bindEventSourceRoute(router: Router, context: Context): void {
  const check = context.contract.schema("WatchTarget");
  router.bind(
    "streamChanges",
    (exchange) => {
      const target =
        exchange.query.kind === "audit" ? ok(null) : check(targetInQuery(exchange.query));
      return target.ok
        ? streamInSlot({ ...exchange, target: target.value && targetOf(target.value) }, context)
        : err(noTarget);
    },
    { backpressure: "none" },
  );
}

const noTarget = invalidRequest(
  "Invalid watch target. An election or a group takes only `key`. Other kinds take either `key` or `prefix`, and `events` must list kinds from `EventFilter`.",
  "query/kind",
);

/** Converts the query to a `WatchTarget`, which is not validated yet. */
function targetInQuery({
  kind,
  key,
  prefix = "",
  events,
  previous,
  rules,
}: Exchange<"streamChanges">["query"]): object {
  const filter = events === undefined ? {} : { events: events.split(",") };
  if (kind === "member") return { kind, ...filter };
  const names = {
    ...(key === undefined ? {} : { key }),
    ...(key === undefined || prefix !== "" ? { prefix } : {}),
  };
  return {
    kind,
    ...names,
    ...filter,
    ...(previous === true ? { previous } : {}),
    ...(rules === true ? { rules } : {}),
  };
}

/** `target` is null for the audit log. */
type ChangesRequest = Exchange<"streamChanges"> & { readonly target: WatchTarget | null };

async function streamInSlot(exchange: ChangesRequest, context: Context): Promise<RouteResult> {
  const { caller } = exchange;
  const opened = await context.watches.openStream(caller, () => streamChanges(exchange, context));
  if (opened.ok) return ok({ status: 200, headers: streamHeaders, body: "", stream: opened.value });
  return err("limit" in opened.error ? tooManyOpen(opened.error) : opened.error);
}

async function streamChanges(
  exchange: ChangesRequest,
  context: Context,
): Promise<Result<BodyStream, Problem>> {
  const { query, headers, caller, target } = exchange;
  const { service } = context;
  const leftMs = timeLeft(exchange.timeoutMs, context);
  const last = headers["Last-Event-ID"];
  // An `EventSource` reconnects with the same URL, so its header takes precedence.
  const first = last === undefined ? query.from : Math.min(last + 1, Number.MAX_SAFE_INTEGER);
  const from = first === undefined ? null : toRevision(first);
  if (target === null)
    return openAuditStream(
      { caller, from: first, waitMs: query.waitMs, timeoutMs: leftMs() },
      context,
    );
  const confirmed = await service.confirmCurrent({ timeoutMs: leftMs() });
  if (!confirmed.ok) {
    // An `EventSource` gives up permanently on an error status, but reconnects after a stream that
    // ends.
    const isEventSource =
      query.waitMs === undefined && exchange.request.headers.accept === "text/event-stream";
    return isEventSource ? ok(streamOf(endEvent(confirmed.error))) : fail(confirmed.error, context);
  }
  const visible = await service.visibleTargets([target], { caller, timeoutMs: leftMs() });
  if (!visible.ok) return fail(visible.error, context);
  // A poll whose URL names its start can repeat that URL. Every other client needs an id before the
  // first change.
  const canResume = query.waitMs !== undefined && query.from !== undefined && last === undefined;
  const stream = new ChangeStream(context, visible.value, { waitMs: query.waitMs, canResume });
  const opened = await openWhenReached({ service, from, timeoutMs: leftMs() }, () =>
    service.openWatch({
      caller,
      targets: stream.targets,
      from,
      onReady: () => stream.wake(),
      whileCurrent: true,
    }),
  );
  if (!opened.ok) stream.close();
  if (!opened.ok) return fail(opened.error, context);
  // A request with `waitMs` is a poll, which would come and go in the list.
  const isListed = query.waitMs === undefined;
  stream.begin(
    opened.value,
    isListed ? context.connected.addStream(exchange.request, caller, stream.targets) : undefined,
  );
  return ok(stream);
}

function streamOf(text: string): BodyStream {
  const chunks = [Buffer.from(text)];
  return { next: () => chunks.shift() ?? null, whenReady: (go) => go(), close: () => undefined };
}

class ChangeStream implements BodyStream {
  /**
   * Streams with equal targets share this array while the budget allows, so that a change is read
   * and encoded once for all of them.
   */
  readonly targets: readonly WatchTarget[];
  #shared: TargetSet | undefined;
  readonly #context: Context;
  /** The stream ends after this long without a change. */
  readonly #waitMs: number;
  #watch: Watch | undefined;
  #unlist: (() => void) | undefined;
  #isOver = false;
  #go: (() => void) | undefined;
  #stopTimer: () => void = () => undefined;
  #sentRevision = 0;
  /** Whether the client has a revision from which it can resume. */
  #canResume: boolean;
  #lastChangeAtMs: number;
  #isProgressDue = false;
  readonly #end = (): void => {
    this.#isOver = true;
    this.wake();
  };

  constructor(
    context: Context,
    targets: readonly WatchTarget[],
    {
      waitMs = Number.POSITIVE_INFINITY,
      canResume,
    }: { readonly waitMs: number | undefined; readonly canResume: boolean },
  ) {
    this.#shared = context.targetSets.take(targets);
    this.targets = this.#shared?.targets ?? targets;
    this.#context = context;
    this.#waitMs = waitMs;
    this.#canResume = canResume;
    this.#lastChangeAtMs = context.ports.clock.monotonicMs();
  }

  /** Call it once, before the response is sent. */
  begin(watch: Watch, unlist: (() => void) | undefined): void {
    this.#unlist = unlist;
    this.#watch = watch;
    this.#context.onClosing.add(this.#end);
    if (this.#context.closing()) this.#end();
  }

  get #currentRevision(): Revision {
    return this.#context.service.position().revision;
  }

  next(): Uint8Array | "" | null {
    const watch = this.#watch;
    if (watch === undefined) return null;
    if (!this.#canResume) {
      this.#canResume = true;
      return this.#position(watch.revision);
    }
    if (this.#isOver) return null;
    const { batchesPerPacketMax: batchesMax, packetBytesMax: bytesMax } =
      this.#context.limits.watch;
    const found = watch.next({ batchesMax, bytesMax });
    if (!found.ok) {
      this.#isOver = true;
      return Buffer.from(endEvent(found.error));
    }
    const last = found.value.at(-1);
    if (last !== undefined) {
      this.#sentRevision = last.revision;
      this.#lastChangeAtMs = this.#context.ports.clock.monotonicMs();
      return eventsOf(found.value);
    }
    if (this.#waitMs === 0 && watch.revision >= this.#currentRevision) return null;
    return this.#progress(watch.revision);
  }

  whenReady(go: () => void): void {
    this.#go = go;
    const { timers, clock } = this.#context.ports;
    // Changes that are already applied are sent before the stream times out.
    const isBehind = this.#watch !== undefined && this.#watch.revision < this.#currentRevision;
    const leftMs = isBehind
      ? Number.POSITIVE_INFINITY
      : this.#lastChangeAtMs + this.#waitMs - clock.monotonicMs();
    const { progressIntervalMs } = this.#context.limits.watch;
    this.#stopTimer = timers.after(Math.max(0, Math.min(leftMs, progressIntervalMs)), () => {
      if (leftMs <= progressIntervalMs) this.#isOver = true;
      else this.#isProgressDue = true;
      this.wake();
    });
  }

  wake(): void {
    const go = this.#go;
    this.#go = undefined;
    this.#stopTimer();
    go?.();
  }

  close(): void {
    this.#isOver = true;
    this.#stopTimer();
    this.#context.onClosing.delete(this.#end);
    this.#watch?.close();
    this.#unlist?.();
    if (this.#shared !== undefined) this.#context.targetSets.release(this.#shared);
    this.#shared = undefined;
  }

  /**
   * A keepalive. It also advances the client's revision, so that a resumed watch does not rescan
   * revisions without matches.
   */
  #progress(revision: Revision): Uint8Array | "" {
    if (!this.#isProgressDue) return "";
    this.#isProgressDue = false;
    return revision <= this.#sentRevision ? Buffer.from(":\n\n") : this.#position(revision);
  }

  /**
   * The id comes with data, because some clients, such as npm's eventsource, drop a block that has
   * none.
   */
  #position(revision: Revision): Uint8Array {
    this.#sentRevision = revision;
    return Buffer.from(`id: ${revision}\nevent: progress\ndata: {"revision":${revision}}\n\n`);
  }
}

/** Streams with the same target receive the same array of batches, so it is encoded once. */
const written = new WeakMap<readonly ChangeBatch[], Uint8Array>();

function eventsOf(batches: readonly ChangeBatch[]): Uint8Array {
  const known = written.get(batches);
  if (known !== undefined) return known;
  const events = Buffer.concat(batches.map(eventOf));
  written.set(batches, events);
  return events;
}

function eventOf(batch: ChangeBatch): Buffer {
  return Buffer.concat([
    Buffer.from(`id: ${batch.revision}\nevent: change\ndata: `),
    onOneLine(batchJson(batch)),
    Buffer.from("\n\n"),
  ]);
}
