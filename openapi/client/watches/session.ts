import type * as wire from "../../generated/types.ts";
import { onAbort } from "../base/signals.ts";
import { isSilent, type LinkFailure } from "../connection/health.ts";
import type { Link, WatchMessage } from "../connection/link.ts";
import { wireTimeoutMs } from "../connection/retries.ts";
import type { Transport } from "../connection/transport.ts";
import type { Clock } from "../environment.ts";
import { partlyReadable } from "../errors.ts";
import { type Confirmations, confirmationsOf } from "./confirmations.ts";
import type { Reporter, Seen } from "./reports.ts";

/** A message that advances a watch. */
export type Delivery =
  | { readonly kind: "opened"; readonly startRevision: number }
  | { readonly kind: "snapshot"; readonly message: wire.WatchSnapshot }
  | { readonly kind: "synced"; readonly message: wire.WatchSynced }
  | { readonly kind: "events"; readonly message: wire.WatchEvents }
  | { readonly kind: "progress"; readonly message: { readonly revision: number } };

/** The last message of a session. */
export type Ending =
  /** Another session has taken over. */
  | { readonly kind: "replaced"; readonly successor: WatchSession }
  /** The node ended the watch, with its reason. */
  | { readonly kind: "rejected"; readonly error: wire.WatchError }
  /** The link was closed, or the node did not respond in time. */
  | ({ readonly kind: "disconnected" } & Pick<LinkFailure, "detail" | "cause">);

/** `currentUntilMs` is set on a heartbeat or a confirmation. */
type Queued = (Delivery | Ending | { readonly kind: "asked" }) & {
  readonly currentUntilMs?: number | undefined;
};

export type SessionOptions = {
  readonly transport: Transport;
  /** What to watch, from the cursor on. */
  readonly request: () => Omit<wire.WatchOpen, "watchId">;
  /** See `WatchOptions.whole`. */
  readonly isWhole: boolean;
  readonly signal: AbortSignal;
  /** How long the node may be silent before a watch that is not current leaves it. */
  readonly silentMsMax: () => number;
  /** Called when `isCurrent` becomes false. */
  readonly onLapse: () => void;
  /** Undefined if the consumer does not report. */
  readonly reporter: Reporter | undefined;
};

/**
 * One watch on one link. It returns messages in order until the watch or the link ends. It knows
 * from confirmations how current the watch is, or else from the heartbeats of an event stream.
 */
export class WatchSession {
  readonly link: Link;
  readonly #options: SessionOptions;
  readonly #clock: Clock;
  readonly #watchId: string;
  readonly #confirmations: Confirmations | undefined;
  readonly #openedAtMs: number;
  /** Undefined unless the node takes reports, and the consumer makes them. */
  readonly #reporter: Reporter | undefined;
  /** The last report, unless it was `split`. The node relies on it until the watch has a change. */
  #reported: Seen | undefined;
  /** The node sends at most `limits.unackedMax` unacknowledged messages with changes. */
  readonly #queue: Queued[] = [];
  #phase: "opening" | "catchingUp" | "synced" | "closed" = "opening";
  /** Set while the consumer waits for a message. */
  #wake: (() => void) | undefined;
  /**
   * From the newest heartbeat that was consumed. One that is still queued says nothing about the
   * consumer's copy.
   */
  #currentUntilMs: number | undefined;
  #cancelLapse = () => {};
  #unlink = () => {};
  #stopReporting = () => {};

  /** Requests the watch on an open link. */
  constructor(link: Link, options: SessionOptions) {
    this.link = link;
    this.#options = options;
    this.#clock = options.transport.settings.environment.clock;
    this.#confirmations = confirmationsOf(link, options.transport);
    this.#openedAtMs = this.#clock.monotonicMs();
    this.#reporter = link.hello?.reports === true ? options.reporter : undefined;
    this.#watchId = link.addWatch({
      isOwed: () => this.#isOwed(),
      receive: (message) => this.#receive(message),
      onAsked: () => this.#push({ kind: "asked" }),
      onLinkChange: () => this.#leaveIfGone(),
    });
    this.#unlink = onAbort(options.signal, () =>
      this.end({ kind: "disconnected", detail: "closed" }),
    );
    this.#open();
  }

  get isClosed(): boolean {
    return this.#phase === "closed";
  }

  /**
   * Whether the messages consumed so far are recent enough to rely on, once `synced` is among them.
   */
  get isCurrent(): boolean {
    return this.#clock.monotonicMs() < (this.#currentUntilMs ?? Number.POSITIVE_INFINITY);
  }

  /** Resolves with the next message. Only one call may wait. */
  async next(): Promise<Delivery | Ending> {
    for (;;) {
      const message = this.#queue.shift();
      if (message?.currentUntilMs !== undefined) this.#setCurrentUntil(message.currentUntilMs);
      // The consumer has handled the changes that came before the node's request.
      if (message?.kind === "asked") {
        this.#answer();
        continue;
      }
      if (message !== undefined) return message;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Acknowledges a consumed message, which lets the node send more. */
  acknowledge(): void {
    if (!this.isClosed) this.link.socket.emit("watch:ack", { watchId: this.#watchId });
  }

  /** The consumer's copy stays current for as long as `previous` has said. */
  takeOverFrom(previous: WatchSession): void {
    if (previous.#currentUntilMs !== undefined) this.#setCurrentUntil(previous.#currentUntilMs);
  }

  /** Leaves the link. The consumer gets `ending` after the messages that have arrived. */
  end(ending: Ending): void {
    if (this.#options.signal.aborted) this.#cancelLapse();
    if (this.isClosed) return;
    this.#phase = "closed";
    this.#push(ending);
    this.#stopReporting();
    this.#confirmations?.remove(this.#watchId);
    this.link.removeWatch(this.#watchId);
  }

  /** The consumer has stopped reading this session. */
  close(): void {
    this.end({ kind: "disconnected", detail: "closed" });
    this.#cancelLapse();
    this.#unlink();
  }

  #open(): void {
    const { link } = this;
    const { attemptTimeoutMs } = this.#options.transport.settings;
    const watchId = this.#watchId;
    const storeId = link.hello?.storeId ?? "";
    const request = { storeId, ...this.#options.request() };
    if (request.storeId !== storeId) {
      const detail = `the watch started on store ${request.storeId}, but the node has store ${storeId}`;
      this.#reject({ watchId, code: "store_changed", detail, storeId });
      return;
    }

    const message = {
      watchId,
      ...request,
      ...(this.#confirmations ? { confirm: true } : { heartbeat: true }),
      ...(this.#reporter && { reports: true }),
      timeoutMs: wireTimeoutMs(attemptTimeoutMs),
    };
    link.socket.emit("watch:open", message, (ack) => {
      link.heard();
      if (this.isClosed) return;
      if (!ack.ok) return this.#reject(ack.error);
      if (ack.narrowed && this.#options.isWhole) {
        const prefixes = request.targets.flatMap((one) => ("prefix" in one ? [one.prefix] : []));
        const { code, detail } = partlyReadable(...prefixes);
        return this.#reject({ watchId, code, detail });
      }
      if (this.#phase === "opening") this.#phase = "catchingUp";
      this.#push({ kind: "opened", startRevision: ack.startRevision });
      this.#confirmations?.plan(watchId, undefined);
      if (this.#reporter === undefined) return;
      this.#confirmations?.carryReports(watchId, () => this.#newReport());
      this.#stopReporting = this.#reporter.attach(link, () => {
        // The node does not ask a watch that it takes for current, and a busy consumer must not delay
        // the correction.
        if (this.#reported !== undefined && link.state === "open") this.#answer();
      });
    });
  }

  /** Returns undefined if the node already knows what the program sees. */
  #newReport(): wire.WatchReport | undefined {
    const seen = this.#reporter?.seen();
    if (seen === undefined || seen === this.#reported) return undefined;
    const report = this.#reporter?.reportOf(seen, this.link);
    this.#reported = report?.split ? undefined : seen;
    return report;
  }

  /** The node does not ask again until it has an answer, so there always is one. */
  #answer(): void {
    if (this.isClosed) return;
    this.#reported = undefined;
    const report = this.#newReport() ?? { revision: 0 };
    this.link.socket.emit("watch:report", { watchId: this.#watchId, report });
  }

  #receive({ name, body }: WatchMessage): void {
    if (name === "watch:snapshot") this.#push({ kind: "snapshot", message: body });
    else if (name === "watch:events") this.#push({ kind: "events", message: body });
    else if (name === "watch:progress")
      this.#push({ kind: "progress", message: body, currentUntilMs: this.#expiryOf(body) });
    else if (name === "watch:synced") this.#onSynced(body);
    else if (name === "watch:confirmed") this.#onConfirmed(body);
    else if (name === "watch:renewed") this.#confirmations?.renewed(body);
    else this.#reject(body);
  }

  #onSynced(message: wire.WatchSynced): void {
    const currentUntilMs = this.#expiryOf(message);
    this.#phase = "synced";
    this.#push({ kind: "synced", message, currentUntilMs });
    this.#confirmations?.plan(this.#watchId, currentUntilMs);
  }

  #onConfirmed(message: wire.WatchConfirmed): void {
    const { revision } = message;
    const currentUntilMs = this.#confirmations?.responded(message);
    // A holder's listener may have closed the watch.
    if (this.isClosed || revision === undefined) return;
    // One is enough for a consumer that is busy.
    if (this.#queue.at(-1)?.kind === "progress") this.#queue.pop();
    this.#push({ kind: "progress", message: { revision }, currentUntilMs });
  }

  #reject(error: wire.WatchError): void {
    const { link } = this;
    if (error.code === "unauthenticated")
      this.#options.transport.connection.observe({ kind: "expired", link });
    this.end({ kind: "rejected", error });
  }

  /** A node sends nothing to a consumer that lags, so only the consumer's wait counts as silence. */
  #isOwed(): boolean {
    if (this.#phase === "opening") return true;
    if (this.#wake === undefined) return false;
    return this.#confirmations?.isAsking(this.#watchId) ?? this.#phase === "synced";
  }

  /** A watch stays on a silent link for as long as it is current, because the node may come back. */
  #leaveIfGone(): void {
    const { state, failure, silentMs } = this.link;
    const { code, detail, cause } = failure;
    const mayStay = this.#currentUntilMs !== undefined && this.isCurrent;
    const isOverdue = isSilent(this.link) && silentMs >= this.#options.silentMsMax();
    if (state === "open" && (mayStay || !isOverdue)) return;
    if (code === undefined) this.end({ kind: "disconnected", detail, cause });
    else this.#reject({ watchId: this.#watchId, code, detail });
  }

  #expiryOf({ currentForMs }: wire.WatchProgress): number | undefined {
    if (currentForMs === undefined) return undefined;
    return currentForMs + (this.#confirmations ? this.#openedAtMs : this.#clock.monotonicMs());
  }

  #setCurrentUntil(currentUntilMs: number): void {
    const leftMs = Math.max(0, currentUntilMs - this.#clock.monotonicMs());
    this.#currentUntilMs = currentUntilMs;
    this.#cancelLapse();
    if (this.#options.signal.aborted) return;
    this.#cancelLapse = this.#clock.setTimer(leftMs, () => {
      // A timer can be slightly early.
      this.#currentUntilMs = Number.NEGATIVE_INFINITY;
      this.#options.onLapse();
      this.#leaveIfGone();
    });
  }

  #push(message: Queued): void {
    this.#queue.push(message);
    this.#wake?.();
    this.#wake = undefined;
  }
}
