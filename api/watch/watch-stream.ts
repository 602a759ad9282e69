import type { Watch, WatchReadError, WatchSnapshot } from "../../src/core/service/service.ts";
import type { WatchEnd } from "../contract/watch.ts";
import type { WatchLimits } from "../limits/defaults.ts";
import type { TargetSet } from "../limits/target-sets.ts";
import type { SharedTail } from "./frames.ts";
import type { SocketWriter } from "./socket-writer.ts";
import { WatchCredit } from "./watch-credit.ts";
import type { WatchEncoder } from "./watch-encoder.ts";
import type { WatchReports } from "./watch-reports.ts";

export type WatchStreamOptions = {
  readonly watchId: string;
  readonly targets: TargetSet;
  readonly watch: Watch;
  /** If present, `watch` starts at the next revision. */
  readonly snapshot: WatchSnapshot | null;
  /** Whether the client can reassemble a revision from several messages. */
  readonly takesFragments: boolean;
  /** Whether its messages carry `seq`. */
  readonly isNumbered: boolean;
  readonly writer: SocketWriter;
  /** The number of watches on the socket. */
  readonly watchCount: () => number;
  readonly encoder: WatchEncoder;
  readonly limits: WatchLimits;
  /** The revision that this node has reached. */
  readonly currentRevision: () => number;
  /**
   * How much longer the client may rely on what this node has applied by now. Null if the client
   * wants no heartbeats.
   */
  readonly currentForMs: (() => number) | null;
  /**
   * When `watch:open` arrived, if the client asks for confirmations. It then gets a heartbeat only
   * as a response, and counts its time from the request.
   */
  readonly openedAtMs: number | null;
  /** Null unless the client reports what its program sees. */
  readonly reports: WatchReports | null;
  readonly errorOf: (error: WatchReadError) => WatchEnd;
  /** Called once if the watch fails, after the error was sent. */
  readonly onEnd: (end: WatchEnd) => void;
};

/** A client that has everything up to `revision` is current until `untilMs`. */
type Heartbeat = {
  readonly revision: number;
  readonly untilMs: number;
  /** The `watch:confirm` that it responds to. */
  readonly request?: { readonly receivedAtMs: number; readonly fields: string };
};

/** Heartbeats are rounded down to this, so that those of one tick are the same bytes. */
const heartbeatStepMs = 50;

/**
 * Sends one watch: an optional snapshot, then history, then live changes, each revision once and in
 * order. It reads only while the client has credit and the socket is writable, so a slow client
 * falls back to history instead of using memory.
 */
export class WatchStream {
  readonly #options: WatchStreamOptions;
  readonly #credit: WatchCredit;
  #snapshot: WatchSnapshot | null;
  #synced = false;
  #ended = false;
  /** Null while the watch has credit. */
  #blockedSinceMs: number | null = null;
  #lastAckMs: number;
  #lastSentMs: number;
  /**
   * The next heartbeat. It is sent only after the changes that precede it, so a client that falls
   * behind is not told that it is current.
   */
  #heartbeat: Heartbeat | null;
  /** A `watch:confirm` has no response yet. */
  #isConfirming = false;

  constructor(options: WatchStreamOptions, nowMs: number) {
    this.#options = options;
    this.#credit = new WatchCredit(options.limits, options.watchCount);
    this.#snapshot = options.snapshot;
    this.#lastAckMs = nowMs;
    this.#lastSentMs = nowMs;
    this.#heartbeat = this.#newHeartbeat(nowMs);
  }

  /** Whether it has sent its snapshot or its history. */
  get isSynced(): boolean {
    return this.#synced;
  }

  /**
   * Sends at most one large message. Returns false if the watch must wait for a change or an
   * acknowledgement.
   */
  step(nowMs: number): boolean {
    if (this.#ended) return false;
    if (!this.#credit.hasRoom) {
      this.#blockedSinceMs ??= nowMs;
      return false;
    }
    this.#blockedSinceMs = null;
    return this.#snapshot === null
      ? this.#sendEvents(nowMs)
      : this.#sendPage(this.#snapshot, nowMs);
  }

  /**
   * The client has handled everything up to `seq`, or else up to the next message that requested an
   * acknowledgement.
   */
  acknowledge(seq: number | undefined, nowMs: number): void {
    this.#lastAckMs = nowMs;
    if (seq === undefined) this.#credit.acknowledged();
    else this.#credit.acknowledgedUpTo(seq);
  }

  /** Whether it has been out of credit for at least `ms`. */
  blockedFor(ms: number, nowMs: number): boolean {
    return this.#blockedSinceMs !== null && nowMs - this.#blockedSinceMs >= ms;
  }

  /** Whether an acknowledgement has been outstanding, with none received, for at least `ms`. */
  silentFor(ms: number, nowMs: number): boolean {
    return this.#credit.isOwed && nowMs - this.#lastAckMs >= ms;
  }

  /** Returns whether a `watch:confirm` is to be served. If so, call `confirm`. */
  beginConfirmation(): boolean {
    if (this.#isConfirming || this.#options.openedAtMs === null) return false;
    this.#isConfirming = true;
    return true;
  }

  /**
   * Responds to `watch:confirm`. Returns false if the response waits for further steps. The result
   * of a renewal never waits.
   */
  confirm(request: NonNullable<Heartbeat["request"]>, renewal: string, nowMs: number): boolean {
    if (this.#ended) return true;
    const heartbeat = this.#synced ? this.#newHeartbeat(nowMs) : null;
    if (heartbeat === null) {
      this.#sendConfirmed(request.fields + renewal, nowMs);
      return true;
    }
    const { revision, untilMs } = heartbeat;
    const isReached = this.#options.watch.revision >= revision;
    if (!isReached && renewal !== "") this.renewed(renewal, nowMs);
    const fields = isReached ? request.fields + renewal : request.fields;
    this.#heartbeat = {
      revision,
      untilMs,
      request: { receivedAtMs: request.receivedAtMs, fields },
    };
    this.#sendHeartbeatIfReached(nowMs);
    return isReached;
  }

  /** Sends the result of a renewal apart from its confirmation. */
  renewed(renewal: string, nowMs: number): void {
    if (!this.#ended) this.#send("watch:renewed", renewal, nowMs);
  }

  askForReport(nowMs: number): void {
    if (!this.#ended) this.#send("watch:asked", "", nowMs);
  }

  /** Whether `reportProgress` or the check for a slow consumer may have something to do. */
  needsTick(nowMs: number): boolean {
    const { openedAtMs, currentForMs, limits } = this.#options;
    return (
      (currentForMs !== null && openedAtMs === null) ||
      this.#heartbeat !== null ||
      this.#blockedSinceMs !== null ||
      nowMs - this.#lastSentMs >= limits.progressIntervalMs
    );
  }

  /**
   * Call once per heartbeat interval. Without heartbeats, it sends progress only if nothing was
   * sent for a while.
   */
  reportProgress(nowMs: number): void {
    if (!this.#synced || this.#ended) return;
    const { watch, writer, limits, openedAtMs, currentRevision } = this.#options;
    if (openedAtMs === null && (this.#heartbeat === null || watch.revision >= currentRevision()))
      this.#heartbeat = this.#newHeartbeat(nowMs);
    if (!writer.idle) return;
    this.#sendHeartbeatIfReached(nowMs);
    if (nowMs - this.#lastSentMs < limits.progressIntervalMs) return;
    // A blocked watch has pending events, which will show its progress.
    if (this.#blockedSinceMs !== null) return;
    this.#send("watch:progress", `,"revision":${watch.revision}`, nowMs);
  }

  /** Closes the watch and sends the error, the last message with its id. */
  fail(end: WatchEnd): void {
    if (this.#ended) return;
    this.close();
    this.#options.writer.send(
      "watch:error",
      JSON.stringify({ watchId: this.#options.watchId, ...end }),
    );
    this.#options.onEnd(end);
  }

  close(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#snapshot?.close();
    this.#options.watch.close();
  }

  #sendPage(snapshot: WatchSnapshot, nowMs: number): boolean {
    const { encoder, targets, limits } = this.#options;
    const page = encoder.pageTail(targets, snapshot, limits.packetBytesMax);
    if (!page.ok) {
      this.fail(this.#options.errorOf(page.error));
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
    const next = watch.next({
      batchesMax: limits.batchesPerPacketMax,
      bytesMax: limits.packetBytesMax,
    });
    if (!next.ok) {
      this.fail(this.#options.errorOf(next.error));
      return false;
    }
    const [first] = next.value;
    if (first === undefined) {
      // An empty result need not mean that the watch has caught up. `next` scans a long history in
      // parts, and calls `onReady` again.
      if (!this.#synced && watch.revision >= this.#options.currentRevision()) {
        this.#heartbeat = this.#newHeartbeat(nowMs);
        this.#sendSynced(watch.revision, nowMs);
      }
      this.#sendHeartbeatIfReached(nowMs);
      return false;
    }
    this.#options.reports?.noteSent(first.revision, (next.value.at(-1) ?? first).revision);
    // All fragments go at once, so that nothing is buffered for a client that may never grant
    // credit.
    if (this.#options.takesFragments)
      for (const tail of encoder.fragmentTails(targets, next.value, limits.packetBytesMax))
        this.#sendCounted(tail, nowMs);
    else this.#sendCounted(encoder.eventsTail(targets, next.value), nowMs);
    this.#sendHeartbeatIfReached(nowMs);
    return true;
  }

  #sendSynced(revision: number, nowMs: number): void {
    this.#synced = true;
    this.#send("watch:synced", this.#takePosition(revision, nowMs), nowMs);
  }

  #newHeartbeat(nowMs: number): Heartbeat | null {
    const { currentForMs, currentRevision } = this.#options;
    return currentForMs === null
      ? null
      : { revision: currentRevision(), untilMs: nowMs + currentForMs() };
  }

  #sendHeartbeatIfReached(nowMs: number): void {
    if (this.#heartbeat === null || !this.#synced) return;
    const { revision } = this.#options.watch;
    if (revision < this.#heartbeat.revision) return;
    const { request } = this.#heartbeat;
    const position = this.#takePosition(revision, nowMs);
    if (request === undefined) this.#send("watch:progress", position, nowMs);
    else this.#sendConfirmed(position + request.fields, nowMs);
  }

  /** The fields that say where the watch is. They use up the pending heartbeat. */
  #takePosition(revision: number, nowMs: number): string {
    const heartbeat = this.#heartbeat;
    this.#heartbeat = null;
    if (heartbeat === null) return `,"revision":${revision}`;
    // The client sent its request before the node received it, so its deadline is the earlier one.
    const fromMs = heartbeat.request?.receivedAtMs ?? this.#options.openedAtMs ?? nowMs;
    const steps = Math.max(0, Math.floor((heartbeat.untilMs - fromMs) / heartbeatStepMs));
    return `,"revision":${revision},"currentForMs":${steps * heartbeatStepMs}`;
  }

  #sendConfirmed(fields: string, nowMs: number): void {
    this.#isConfirming = false;
    this.#send("watch:confirmed", fields, nowMs);
  }

  #sendCounted(tail: SharedTail, nowMs: number): void {
    if (!this.#credit.isOwed) this.#lastAckMs = nowMs;
    this.#lastSentMs = nowMs;
    const requestsAck = this.#credit.take(tail.length);
    const { writer, watchId, isNumbered } = this.#options;
    writer.sendShared(
      tail.messageFor(watchId, requestsAck, isNumbered ? this.#credit.lastSeq : undefined),
    );
  }

  /** Each of `fields` follows a comma. */
  #send(event: string, fields: string, nowMs: number): void {
    this.#lastSentMs = nowMs;
    this.#options.writer.send(
      event,
      `{"watchId":${JSON.stringify(this.#options.watchId)}${fields}}`,
    );
  }
}
