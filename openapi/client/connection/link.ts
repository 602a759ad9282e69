/** One socket to one node, and the rule that decides whether it is alive. */
import type * as wire from "../../generated/types.ts";
import type { Clock } from "../environment.ts";
import { LinkCalls, type LinkCallsParts } from "./link-calls.ts";
import type { ConnectFailure, NodeEvents, NodeSocket, WatchSocket } from "./socket.ts";

/**
 *     connecting ---> open <---> late
 *          |           ^
 *          +-> stalled +              Every state can become `closed`.
 *
 * A `stalled` or `late` link has owed a response for longer than its timeout. It gets no new work,
 * but it is kept, because a node that is only slow will respond.
 */
export type LinkState = "connecting" | "stalled" | "open" | "late" | "closed";

/** Why a link does not serve. `code` is set if the node rejected the token or the request. */
export type LinkFailure = {
  readonly detail: string;
  readonly code?: "unauthenticated" | "invalid_request" | undefined;
  readonly cause?: ConnectFailure | "timeout" | undefined;
};

const watchEvents = [
  "watch:snapshot",
  "watch:events",
  "watch:synced",
  "watch:progress",
  "watch:confirmed",
  "watch:renewed",
  "watch:error",
] as const;

type WatchEventName = (typeof watchEvents)[number];
export type WatchMessage = {
  [Name in WatchEventName]: { readonly name: Name; readonly body: NodeEvents[Name] };
}[WatchEventName];

/** A watch, as its link sees it. */
export type LinkedWatch = {
  /** Whether the node owes it a message. */
  readonly isOwed: () => boolean;
  /** Whether the node has accepted it, so that a large message may follow. */
  readonly isAccepted: () => boolean;
  readonly receive: (message: WatchMessage) => void;
  readonly onLinkChange: () => void;
};

export type LinkParts = Omit<LinkCallsParts, "socket" | "offer" | "expect"> & {
  readonly socket: WatchSocket;
  /** True for server-sent events, which carry one watch. */
  readonly isStream: boolean;
  /** The client's latest measurement on any link. A handshake is compared with it. */
  readonly lastRoundTrip: { ms: number };
  readonly onChange: (link: Link, from: LinkState) => void;
  /** All links of the client. */
  readonly links: { readonly all: Iterable<Link>; readonly areCongested: () => boolean };
  /** A lock of this lease was lost or requested. */
  readonly onLeaseNotice: (leaseId: string) => void;
};

export const firstWatchId = "w";

/** The least timeout of an open link. A node may take 1,250 ms to respond to `watch:confirm`. */
const timeoutMsMin = 3_000;
const timeoutMsMax = 24_000;
/** A link is dead after this many timeouts of silence. */
const deadAfterTimeouts = 5;
/**
 * A timeout passes in this many steps, between which the process reads its sockets. So a process
 * that is busy or was paused does not blame the node.
 */
const stepsPerTimeout = 8;
/** A node that has responded only after `slowResponseMs` counts as slow for `slowForMs`. */
const slowResponseMs = timeoutMsMin / 3;
const slowForMs = 2 * timeoutMsMin;
/** A node that is cut off, or has a slow disk, still answers a ping sooner than this. */
const slowPingMs = 500;

export class Link {
  readonly endpoint: string;
  /** The credential of the handshake. */
  readonly authorization: string | undefined;
  readonly isStream: boolean;
  readonly socket: NodeSocket;
  state: LinkState = "connecting";
  hello: wire.Hello | undefined;
  /** Undefined before `hello`, on an event stream, and on a node older than 0.5.0. */
  calls: LinkCalls | undefined;
  failure: LinkFailure = { detail: "closed" };
  /** Whether it was closed because of `failure`, and not because it was no longer needed. */
  hasFailed = false;
  /** It gets no new work, because its credential has expired or its node keeps rejecting work. */
  isRetired = false;
  /** A renewal on it was slow or has failed, and none has succeeded since. */
  hasMissedRenewal = false;
  readonly createdAtMs: number;
  /** When the node last sent anything. */
  heardAtMs: number;
  /** When a watch last received so much that it had to acknowledge it. */
  #bulkAtMs = Number.NEGATIVE_INFINITY;
  readonly #parts: LinkParts;
  readonly #clock: Clock;
  readonly #watches = new Map<string, LinkedWatch>();
  #watchesOpened = 0;
  /** The shorter of the last two measurements, because a pause delays only one. */
  #roundTripMs = 0;
  /** The latest measurement, if it was behind a large message. The next may take as long. */
  #bulkTripMs = 0;
  /** Of the handshake or the latest ping. Other responses include the time of a commit. */
  #measuredMs: number;
  /** When the unanswered ping was sent. */
  #pingedAtMs: number | undefined;
  #slowPingUntilMs = Number.NEGATIVE_INFINITY;
  #wasPinged = false;
  #slowUntilMs = Number.NEGATIVE_INFINITY;
  #isSuspect = false;
  #rejectingSinceMs: number | undefined;
  #bytesReceived = 0;
  /** The silence so far, and up to when it is counted. */
  #silence: { ms: number; untilMs: number } | undefined;
  #cancelCheck: (() => void) | undefined;

  constructor(parts: LinkParts) {
    this.#parts = parts;
    this.#clock = parts.settings.environment.clock;
    this.endpoint = parts.endpoint;
    this.authorization = parts.authorization;
    this.isStream = parts.isStream;
    this.socket = parts.socket as NodeSocket;
    this.heardAtMs = this.#clock.monotonicMs();
    this.createdAtMs = this.heardAtMs;
    this.#measuredMs = parts.lastRoundTrip.ms;
    this.#listen();
    this.expect();
  }

  /** How long the node may be silent while it owes a response: two round trips, within limits. */
  get timeoutMs(): number {
    if (this.hello === undefined) return this.#parts.settings.attemptTimeoutMs;
    const mayGetBulk =
      this.#bulkTripMs > 0 &&
      (this.isCarryingBulk || [...this.#watches.values()].some(({ isAccepted }) => isAccepted()));
    const tripMs = mayGetBulk ? this.#bulkTripMs : this.#roundTripMs;
    return Math.min(timeoutMsMax, Math.max(timeoutMsMin, 2 * tripMs));
  }

  /** Whether the node has lately responded after a silence. It is then slow, and not out of reach. */
  get isSlow(): boolean {
    return this.#clock.monotonicMs() < this.#slowUntilMs;
  }

  get hadSlowPing(): boolean {
    return this.#clock.monotonicMs() < this.#slowPingUntilMs;
  }

  /** Whether the ping in flight is already slow. */
  get owesPing(): boolean {
    const sentAtMs = this.#pingedAtMs;
    return sentAtMs !== undefined && this.#clock.monotonicMs() - sentAtMs >= slowPingMs;
  }

  /** Whether the node responds slowly, and the others are no better. It is then worth waiting for. */
  get isCongested(): boolean {
    return this.hadSlowPing && this.#parts.links.areCongested();
  }

  /** Whether the timeout is longer than usual. Only a quick exchange shortens it again. */
  get isFar(): boolean {
    return 2 * Math.max(this.#roundTripMs, this.#bulkTripMs) > timeoutMsMin;
  }

  /** Whether a response might have to wait behind a snapshot or a backlog of changes. */
  get isCarryingBulk(): boolean {
    return this.#clock.monotonicMs() - this.#bulkAtMs < timeoutMsMin;
  }

  /** A node queues the first message of a socket with its newcomers, where no renewal may wait. */
  get isUntried(): boolean {
    return this.#watchesOpened === 0 && !this.#wasPinged;
  }

  /** Whether the handshake is at the one step at which a proxy may hold only WebSockets. */
  get awaitsUpgrade(): boolean {
    return !(this.socket.isDialing?.() || this.socket.isUpgraded?.());
  }

  get hasWatches(): boolean {
    return this.#watches.size > 0;
  }

  /** On a node older than 0.5.0, one slow consumer would block the other watches of its socket. */
  get takesWatch(): boolean {
    const watchesMax = this.calls === undefined ? 1 : (this.hello?.limits.watchesMax ?? 1);
    return this.state === "open" && !this.isRetired && this.#watches.size < watchesMax;
  }

  /** Returns the watch's id. None is used twice, because messages may still be in flight. */
  addWatch(watch: LinkedWatch): string {
    const watchId = firstWatchId + (this.#watchesOpened++ || "");
    this.#watches.set(watchId, watch);
    return watchId;
  }

  removeWatch(watchId: string): void {
    if (!this.#watches.delete(watchId) || this.state === "closed") return;
    if (this.calls === undefined) this.close();
    else this.socket.emit("watch:close", { watchId });
  }

  /** Starts to count silence. Call it whenever the node begins to owe a message. */
  expect(): void {
    if (this.state === "closed") return;
    this.#silence ??= { ms: 0, untilMs: this.#clock.monotonicMs() };
    if (this.#cancelCheck === undefined) this.#checkIn(this.timeoutMs / stepsPerTimeout);
  }

  /** The node has sent something. */
  heard(): void {
    this.heardAtMs = this.#clock.monotonicMs();
    const silentMs = this.calls === undefined ? 0 : (this.#silence?.ms ?? 0);
    if (silentMs >= slowResponseMs) this.#slowUntilMs = this.heardAtMs + slowForMs;
    this.#isSuspect = false;
    this.#silence = undefined;
    if (this.state === "late") this.#enter("open");
  }

  /**
   * Records whether the node could serve something that needs a quorum. If it still cannot after
   * every endpoint has had its time, only a new link can reach another node behind a load balancer.
   */
  noteServing(isServing: boolean): void {
    if (isServing) {
      this.#rejectingSinceMs = undefined;
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    const limitMs = this.timeoutMs * (this.#parts.settings.endpoints.length - 1 / 2);
    this.#rejectingSinceMs ??= nowMs;
    this.isRetired ||= nowMs - this.#rejectingSinceMs >= limitMs;
  }

  /** An exchange took this long, so a round trip takes no longer. */
  limitRoundTrip(tookMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
    this.#bulkTripMs = Math.min(this.#bulkTripMs, tookMs);
    this.#measuredMs = Math.min(this.#measuredMs, tookMs);
  }

  /** Tests the link because something else has failed. A slow node is pinged only if it is silent. */
  suspect(): void {
    this.#isSuspect = this.isSlow;
    if (this.#isSuspect) this.expect();
    else this.ping();
  }

  /** Measures the round trip. It also distinguishes a slow commit from a silent node. */
  ping(): void {
    if (this.calls?.isOpen !== true || this.#pingedAtMs !== undefined) return;
    const sentAtMs = this.#clock.monotonicMs();
    this.#pingedAtMs = sentAtMs;
    this.#wasPinged = true;
    this.expect();
    this.socket.emit("ping", {}, () => {
      this.#slowPingUntilMs = this.#clock.monotonicMs() + (this.owesPing ? slowForMs : 0);
      this.#pingedAtMs = undefined;
      this.#measureSince(sentAtMs);
      this.heard();
    });
  }

  /** Closes the link, and fails what it carries. Without `failure`, the node is not to blame. */
  close(failure?: LinkFailure): void {
    if (this.state === "closed") return;
    this.hasFailed = failure !== undefined;
    this.failure = failure ?? this.failure;
    this.#cancelCheck?.();
    this.socket.close();
    this.calls?.close(this.failure.detail);
    this.#enter("closed");
  }

  #measureSince(sentAtMs: number): void {
    const tookMs = this.#clock.monotonicMs() - sentAtMs;
    this.#bulkTripMs = this.isCarryingBulk ? tookMs : 0;
    this.#roundTripMs = Math.min(this.#measuredMs, tookMs);
    this.#measuredMs = tookMs;
    this.#parts.lastRoundTrip.ms = tookMs;
  }

  #enter(state: LinkState): void {
    const from = this.state;
    this.state = state;
    this.#parts.onChange(this, from);
    for (const watch of [...this.#watches.values()]) watch.onLinkChange();
  }

  #listen(): void {
    this.socket.onClose((detail, code, cause) => this.close({ detail, code, cause }));
    this.socket.on("hello", (hello) => this.#onHello(hello));
    for (const name of watchEvents)
      this.#on(name, (body) => {
        if ("ack" in body) this.#bulkAtMs = this.heardAtMs;
        this.#watches.get(body.watchId)?.receive({ name, body } as WatchMessage);
      });
  }

  readonly #on: NodeSocket["on"] = (name, handler) =>
    this.socket.on(name, (body) => {
      if (name === "watch:events") this.#heardUnasked();
      else this.heard();
      handler(body);
    });

  /**
   * Changes do not show that the node hears this client. While a ping is unanswered, the gaps between
   * them therefore add up as silence. A backlog that delays the answer has no gaps.
   */
  #heardUnasked(): void {
    if (this.#pingedAtMs !== undefined && this.#silence !== undefined && this.state === "open") {
      this.heardAtMs = this.#clock.monotonicMs();
      this.#silence.untilMs = this.heardAtMs;
      this.#bytesReceived = this.socket.bytesReceived?.() ?? 0;
    } else this.heard();
  }

  #onHello(hello: wire.Hello): void {
    if (this.hello !== undefined || this.state === "closed") return;
    this.hello = hello;
    this.#measureSince(this.createdAtMs);
    this.heard();
    if (hello.calls !== undefined && !this.isStream) {
      const socket = { emit: this.socket.emit.bind(this.socket), on: this.#on };
      const expect = () => this.expect();
      this.calls = new LinkCalls({ ...this.#parts, socket, offer: hello.calls, expect });
      for (const name of ["lock:lost", "lock:asked"] as const)
        this.#on(name, ({ leaseId }) => this.#parts.onLeaseNotice(leaseId));
    }
    this.#enter("open");
  }

  #isOwed(): boolean {
    if (this.state !== "open" || this.#pingedAtMs !== undefined || this.#isSuspect) return true;
    if (this.calls?.isOwed === true) return true;
    for (const watch of this.#watches.values()) if (watch.isOwed()) return true;
    return false;
  }

  #checkIn(delayMs: number): void {
    const clock = this.#clock;
    const check = () => this.#check(delayMs);
    this.#cancelCheck = clock.setIdleTimer?.(delayMs, check) ?? clock.setTimer(delayMs, check);
  }

  /** The one rule for a silent node: ping it, then avoid it, and finally close the link. */
  #check(stepMs: number): void {
    // A large message on a slow network is no silence.
    const bytes = this.socket.bytesReceived?.() ?? 0;
    const isSteady = this.#silence !== undefined && this.#silence.ms > 0;
    if (bytes > this.#bytesReceived && isSteady && this.hello !== undefined) this.heard();
    this.#bytesReceived = bytes;
    if (!this.#isOwed()) {
      this.#cancelCheck = undefined;
      this.#silence = undefined;
      return;
    }

    const { timeoutMs } = this;
    const nowMs = this.#clock.monotonicMs();
    const before = this.#silence ?? { ms: 0, untilMs: this.heardAtMs };
    const silentMs = before.ms + Math.min(stepMs, Math.ceil(nowMs - before.untilMs));
    this.#silence = { ms: silentMs, untilMs: nowMs };
    const leftMs = silentMs < timeoutMs ? Math.ceil(timeoutMs - silentMs) : timeoutMs;
    this.#checkIn(Math.min(leftMs, timeoutMs / stepsPerTimeout));
    if (silentMs >= timeoutMs / 3) this.ping();
    // Congestion excuses this silence only if the other nodes are still slow.
    if (silentMs >= (2 / 3) * timeoutMs && this.isCongested)
      for (const link of this.#parts.links.all) link.ping();
    if (silentMs < timeoutMs) return;

    const awaited = this.hello === undefined ? "hello message" : "response";
    this.failure = { detail: `no ${awaited} within ${Math.round(timeoutMs)} ms`, cause: "timeout" };
    if (silentMs >= deadAfterTimeouts * timeoutMs) this.close(this.failure);
    else if (this.state === "connecting") this.#enter("stalled");
    else if (this.state === "open" && !this.isCongested) this.#enter("late");
  }
}
