/**
 * This file is one open watch on one socket: a snapshot if it was asked for, then history, then live changes, each
 * revision once and in order. It reads from the service only while the client has credit and the socket takes what is
 * sent, so a slow client costs no memory here: it falls back to history, and is cut off in the end.
 */
import type { Result } from "../../src/base/result.ts";
import {
  type Caller,
  type KeyholdService,
  toRevision,
  type Watch,
  type WatchRefusal,
  type WatchSnapshot,
  type WatchTarget,
} from "../../src/service/service.ts";
import { type WatchEnd, watchErrorOf } from "../contract/watch.ts";
import type { WatchLimits } from "../limits/defaults.ts";
import type { SharedTail } from "./shared-message.ts";
import type { SocketWriter } from "./socket-writer.ts";
import type { TargetSet } from "./target-sets.ts";
import { WatchCredit } from "./watch-credit.ts";
import type { WatchEncoder } from "./watch-encoder.ts";

/** What one stream sends, where, and within which bounds. */
export type WatchStreamOptions = {
  readonly watchId: string;
  readonly targets: TargetSet;
  readonly watch: Watch;
  /** The snapshot, if the client asked for one; `watch` begins right after it. */
  readonly snapshot: WatchSnapshot | null;
  /** Whether its client puts a revision together that comes in several messages. */
  readonly takesFragments: boolean;
  /** Whether its messages carry `seq`, which the first release's clients require. */
  readonly isNumbered: boolean;
  readonly writer: SocketWriter;
  readonly encoder: WatchEncoder;
  readonly limits: WatchLimits;
  /** The revision that this node has reached. */
  readonly present: () => number;
  /** Called once, when the watch ended by itself; the reason was sent to the client. */
  readonly onEnd: () => void;
};

/** Sends one watch. It works only in `step`, so that many streams take turns. */
export class WatchStream {
  readonly #options: WatchStreamOptions;
  readonly #credit: WatchCredit;
  #snapshot: WatchSnapshot | null;
  #synced = false;
  #ended = false;
  /** When it last had something to send and no credit to send it; null while it has credit. */
  #blockedSinceMs: number | null = null;
  #lastAckMs: number;
  #lastSentMs: number;

  constructor(options: WatchStreamOptions, nowMs: number) {
    this.#options = options;
    this.#credit = new WatchCredit(options.limits, options.writer);
    this.#snapshot = options.snapshot;
    this.#lastAckMs = nowMs;
    this.#lastSentMs = nowMs;
  }

  /**
   * A bounded piece of work: sends at most one large message. False when nothing is left to do before the watch is ready
   * again, or before the client acknowledges something.
   */
  step(nowMs: number): boolean {
    if (this.#ended) return false;
    if (!this.#credit.hasRoom) {
      this.#blockedSinceMs ??= nowMs;
      return false;
    }
    this.#blockedSinceMs = null;
    return this.#snapshot === null ? this.#sendEvents(nowMs) : this.#sendPage(this.#snapshot, nowMs);
  }

  /** The client has handled everything up to `seq`, or else up to the next message that requested an acknowledgement. */
  acknowledge(seq: number | undefined, nowMs: number): void {
    this.#lastAckMs = nowMs;
    if (seq === undefined) this.#credit.acknowledged();
    else this.#credit.acknowledgedUpTo(seq);
  }

  /** True while it has something to send and no credit, for at least `ms`. */
  blockedFor(ms: number, nowMs: number): boolean {
    return this.#blockedSinceMs !== null && nowMs - this.#blockedSinceMs >= ms;
  }

  /** True while the client owes acknowledgements and was silent for at least `ms`. */
  silentFor(ms: number, nowMs: number): boolean {
    return this.#credit.isOwed && nowMs - this.#lastAckMs >= ms;
  }

  /** Sends progress if nothing was sent for a while. */
  reportProgress(nowMs: number): void {
    if (!this.#synced || this.#ended || nowMs - this.#lastSentMs < this.#options.limits.progressIntervalMs) return;
    // A blocked watch has events to send, which show its progress.
    if (this.#blockedSinceMs !== null) return;
    this.#send("watch:progress", `"revision":${this.#options.watch.revision}`, nowMs);
  }

  /** Ends it and sends the client the reason; nothing follows under its id. */
  fail(end: WatchEnd): void {
    if (this.#ended) return;
    this.close();
    this.#options.writer.send("watch:error", JSON.stringify({ watchId: this.#options.watchId, ...end }));
    this.#options.onEnd();
  }

  /** Ends it without a message. */
  close(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#credit.close();
    this.#snapshot?.close();
    this.#options.watch.close();
  }

  #sendPage(snapshot: WatchSnapshot, nowMs: number): boolean {
    const { encoder, targets, limits } = this.#options;
    const page = encoder.pageTail(targets, snapshot, limits.packetBytesMax);
    if (!page.ok) {
      this.fail(watchErrorOf(page.error));
      return false;
    }
    const { tail, done } = page.value;
    if (tail !== null) this.#sendCounted(tail, nowMs);
    if (!done) return true;
    this.#snapshot = null;
    this.#sendSynced(snapshot.revision, nowMs);
    return true;
  }

  #sendEvents(nowMs: number): boolean {
    const { watch, limits, encoder, targets } = this.#options;
    const next = watch.next({ batchesMax: limits.batchesPerPacketMax, bytesMax: limits.packetBytesMax });
    if (!next.ok) {
      this.fail(watchErrorOf(next.error));
      return false;
    }
    if (next.value.length === 0) {
      // An empty result does not mean the end: of a long history that matches little, `next` reads a part at a time, and the
      // watch reports itself that it is ready again.
      if (!this.#synced && watch.revision >= this.#options.present()) this.#sendSynced(watch.revision, nowMs);
      return false;
    }
    // All fragments at once: what is read is not kept for a client that may never give credit for it.
    if (this.#options.takesFragments)
      for (const tail of encoder.fragmentTails(targets, next.value, limits.packetBytesMax)) this.#sendCounted(tail, nowMs);
    else this.#sendCounted(encoder.eventsTail(targets, next.value), nowMs);
    return true;
  }

  #sendSynced(revision: number, nowMs: number): void {
    this.#synced = true;
    this.#send("watch:synced", `"revision":${revision}`, nowMs);
  }

  #sendCounted(tail: SharedTail, nowMs: number): void {
    if (!this.#credit.isOwed) this.#lastAckMs = nowMs;
    this.#lastSentMs = nowMs;
    const requestsAck = this.#credit.take(tail.length);
    const { writer, watchId, isNumbered } = this.#options;
    writer.sendShared(tail.messageFor(watchId, requestsAck, isNumbered ? this.#credit.lastSeq : undefined));
  }

  #send(event: string, fields: string, nowMs: number): void {
    this.#lastSentMs = nowMs;
    this.#options.writer.send(event, `{"watchId":${JSON.stringify(this.#options.watchId)},${fields}}`);
  }
}

/** What was opened: the watch, its first revision, and the snapshot if one was asked for. */
export type OpenedWatch = { readonly watch: Watch; readonly snapshot: WatchSnapshot | null; readonly startRevision: number };

/** Opens a watch at `from`. A snapshot and the watch after it are opened in the same call, so there is no gap between them. */
export function openAt(
  service: Pick<KeyholdService, "openWatch" | "openSnapshot" | "position">,
  request: {
    readonly caller: Caller;
    readonly targets: readonly WatchTarget[];
    /** The store that the client has seen; null when it has seen none. */
    readonly storeId: string | null;
    readonly from: number | "snapshot" | "now";
    readonly onReady: () => void;
  },
): Result<OpenedWatch, WatchRefusal> {
  const { caller, targets, storeId, from, onReady } = request;
  const present = from === "snapshot" ? service.openSnapshot(targets, { caller }) : null;
  if (present?.ok === false) return present;
  const snapshot = present?.value ?? null;
  const start = typeof from === "number" ? from : snapshot === null ? null : snapshot.revision + 1;
  const opened = service.openWatch({ caller, targets, storeId, from: start === null ? null : toRevision(start), onReady });
  if (opened.ok) {
    return { ok: true, value: { watch: opened.value, snapshot, startRevision: start ?? service.position().revision + 1 } };
  }
  snapshot?.close();
  return opened;
}

/** Closes what was opened, when it is not needed any more. */
export function closeOpened({ watch, snapshot }: OpenedWatch): void {
  snapshot?.close();
  watch.close();
}
