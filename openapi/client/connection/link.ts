/** One socket to one node. It carries watches and calls, and reports what it sees to `Health`. */
import type * as wire from "../../generated/types.ts";
import { setTimeLimit } from "../base/time-limit.ts";
import type { Settings } from "../options.ts";
import { isOpen, type LinkFailure, LinkStatus, type Observation } from "./health.ts";
import type { SeenPosition } from "./idempotency.ts";
import { LinkCalls } from "./link-calls.ts";
import type { Members } from "./members.ts";
import type { NodeEvents, NodeSocket, WatchSocket } from "./socket.ts";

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
  readonly receive: (message: WatchMessage) => void;
  /** The node asks what the watch's program sees. */
  readonly onAsked: () => void;
  readonly onLinkChange: () => void;
};

export type LinkParts = {
  readonly settings: Settings;
  readonly seen: SeenPosition;
  readonly members: Pick<Members, "learn">;
  readonly endpoint: string;
  /** The credential of the handshake. */
  readonly authorization: string | undefined;
  readonly socket: WatchSocket;
  readonly isStream: boolean;
  readonly observe: (observation: Observation<Link>) => void;
  /** A lock of this lease was lost or requested. */
  readonly onLeaseNotice: (leaseId: string) => void;
  /** The record of a job that was read on this link has changed. */
  readonly onJobNotice: (name: string) => void;
  /** The link can take further calls. */
  readonly onCapacity: () => void;
};

export const firstWatchId = "w";

/** Heartbeats bypass the link, and their bytes never add up to this many between two messages. */
const heartbeatBytesMax = 1_024;

export class Link extends LinkStatus {
  readonly endpoint: string;
  readonly authorization: string | undefined;
  readonly isStream: boolean;
  readonly socket: NodeSocket;
  hello: wire.Hello | undefined;
  /** Set if `takesCalls`. */
  calls: LinkCalls | undefined;
  /** When a pong or a watch's renewal last showed that the node is current. */
  confirmedAtMs = Number.NEGATIVE_INFINITY;
  readonly #parts: LinkParts;
  readonly #watches = new Map<string, LinkedWatch>();
  readonly #cancelHandshakeLimit: () => void;
  #watchesOpened = 0;
  /** The bytes that had arrived at the latest message, or at the latest report of further ones. */
  #bytesSeen = 0;

  constructor(parts: LinkParts) {
    super();
    const { settings, observe } = parts;
    this.#parts = parts;
    this.endpoint = parts.endpoint;
    this.authorization = parts.authorization;
    this.isStream = parts.isStream;
    this.socket = parts.socket as NodeSocket;
    this.socket.onClose((detail, code, cause) => this.close({ detail, code, cause }));
    this.socket.on("hello", (hello) => this.#onHello(hello));
    for (const name of watchEvents)
      this.#on(name, (body) =>
        this.#watches.get(body.watchId)?.receive({ name, body } as WatchMessage),
      );

    const { clock } = settings.environment;
    const detail = `no hello message within ${settings.attemptTimeoutMs} ms`;
    this.#cancelHandshakeLimit = setTimeLimit(clock, settings.attemptTimeoutMs, () =>
      observe({ kind: "stalled", link: this, failure: { detail, cause: "timeout" } }),
    );
  }

  get isOwed(): boolean {
    if (this.calls?.isOwed === true) return true;
    for (const watch of this.#watches.values()) if (watch.isOwed()) return true;
    return false;
  }

  get hasWatches(): boolean {
    return this.#watches.size > 0;
  }

  get hasCallers(): boolean {
    return this.calls?.hasCallers === true;
  }

  get awaitsUpgrade(): boolean {
    return !(this.socket.isDialing?.() || this.socket.isUpgraded?.());
  }

  /** An event stream carries one watch. */
  get takesWatch(): boolean {
    const watchesMax = this.takesCalls ? (this.hello?.limits.watchesMax ?? 1) : 1;
    return isOpen(this) && this.#watches.size < watchesMax;
  }

  /** Returns the watch's id. None is used twice, because messages may still be in flight. */
  addWatch(watch: LinkedWatch): string {
    const watchId = firstWatchId + (this.#watchesOpened++ || "");
    this.#watches.set(watchId, watch);
    return watchId;
  }

  removeWatch(watchId: string): void {
    if (!this.#watches.delete(watchId) || this.state === "closed") return;
    if (this.takesCalls) this.socket.emit("watch:close", { watchId });
    else this.close();
  }

  announce(): void {
    for (const watch of [...this.#watches.values()]) watch.onLinkChange();
  }

  /** The node has responded to something. */
  heard(): void {
    this.#noteBytes();
    this.#parts.observe({ kind: "heard", link: this });
  }

  /** Reports a message of which a further part has arrived. */
  checkBytes(): void {
    const bytes = this.socket.bytesReceived?.() ?? 0;
    const ignoredBytes = this.isStream ? 0 : heartbeatBytesMax;
    if (this.state !== "open" || bytes - this.#bytesSeen <= ignoredBytes) return;
    this.#bytesSeen = bytes;
    this.#parts.observe({ kind: "receiving", link: this });
  }

  /** As `setTimeLimit`, for a response on this link. The node is pinged halfway. */
  limitWait(limitMs: number, onTimeout: () => void, deadlineMs: number): () => void {
    const { clock } = this.#parts.settings.environment;
    return setTimeLimit(clock, limitMs, onTimeout, deadlineMs, this.#onLate);
  }

  readonly #onLate = (): void => this.#parts.observe({ kind: "late", link: this });

  ping(): void {
    const { clock } = this.#parts.settings.environment;
    const sentAtMs = clock.monotonicMs();
    // A quiet link only needs to be kept open.
    const confirm = this.isOwed || this.isInDoubt;
    this.socket.emit("ping", { confirm }, (ack) => {
      const isConfirmed = (ack as wire.PingAck).current === true;
      this.#noteBytes();
      if (isConfirmed) this.confirmedAtMs = clock.monotonicMs();
      if (isConfirmed) this.calls?.prolong();
      this.calls?.forgetOverdue(sentAtMs);
      this.#parts.observe({ kind: isConfirmed ? "confirmed" : "ponged", link: this });
      this.#parts.onCapacity();
    });
  }

  /** Closes the link, and fails what it carries. Without `failure`, the node is not to blame. */
  close(failure?: LinkFailure): void {
    if (this.state === "closed") return;
    this.#cancelHandshakeLimit();
    this.calls?.close((failure ?? this.failure).detail);
    this.#parts.observe({ kind: "closed", link: this, failure });
    this.socket.close();
  }

  /**
   * A link can fail in one direction, so a change does not show that the node hears this client.
   * One that asks for an acknowledgement does, because the node soon stops without it.
   */
  readonly #on: NodeSocket["on"] = (name, handler) =>
    this.socket.on(name, (body) => {
      if (name !== "watch:events" || "ack" in body || !this.takesCalls) this.heard();
      else this.#noteBytes();
      handler(body);
    });

  #noteBytes(): void {
    this.#bytesSeen = this.socket.bytesReceived?.() ?? 0;
  }

  #onHello(hello: wire.Hello): void {
    if (this.hello !== undefined || this.state === "closed") return;
    const { seen, members, observe, onLeaseNotice, onJobNotice } = this.#parts;
    const offer = this.isStream ? undefined : hello.calls;
    this.hello = hello;
    this.#cancelHandshakeLimit();
    this.#noteBytes();
    // Like a change, this request does not show that the node hears this client.
    if (hello.reports === true)
      this.socket.on("watch:asked", ({ watchId }) => this.#watches.get(watchId)?.onAsked());
    if (offer !== undefined) {
      const socket = { emit: this.socket.emit.bind(this.socket), on: this.#on };
      this.calls = new LinkCalls({ ...this.#parts, socket, offer });
      this.#on("job:changed", ({ name }) => onJobNotice(name));
      for (const name of ["lock:lost", "lock:asked"] as const)
        this.#on(name, ({ leaseId }) => onLeaseNotice(leaseId));
      // Only a call may reveal another store, because that ends the client's holds.
      if (seen.text === undefined) seen.note(offer.position);
    }
    members.learn(this.endpoint, hello.members?.urls, hello.members?.position);
    this.socket.on("members", ({ urls, position }) => members.learn(this.endpoint, urls, position));
    observe({ kind: "greeted", link: this, takesCalls: offer !== undefined });
  }
}
