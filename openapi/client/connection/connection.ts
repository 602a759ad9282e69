/** The I/O around `Health`: it opens, pings and closes links, and runs the reviews. */
import { LinkedList } from "../base/linked-list.ts";
import { onAbort } from "../base/signals.ts";
import { idleClock, isNodeHost } from "../environment.ts";
import type { Settings } from "../options.ts";
import type { Sendable } from "./call-types.ts";
import { type Effect, Health, type Observation, type Path, reviewMs } from "./health.ts";
import { probeHome } from "./home-probe.ts";
import type { SeenPosition } from "./idempotency.ts";
import { Idleness } from "./idleness.ts";
import { Link } from "./link.ts";
import type { Members } from "./members.ts";
import type { RenewedLeases } from "./renewed-leases.ts";
import { openWatchSocket, type WatchSocket, type WatchSocketOptions } from "./socket.ts";

type Parts = {
  readonly settings: Settings;
  readonly seen: SeenPosition;
  readonly members: Members;
  readonly leases: RenewedLeases;
  readonly stopped: AbortSignal;
  /** Whether a long poll is in flight over HTTP. */
  readonly isWaiting: () => boolean;
  /** A queued call may now have a way. */
  readonly onCapacity: () => void;
};

/** A running watch. */
export type Watcher = {
  readonly isAtHome: () => boolean;
  /** Moves the watch to the home endpoint, if that accepts it. */
  readonly returnHome: () => void;
};

type JobFollower = { readonly name: string; readonly onChange: () => void };

export class Connection {
  readonly health: Health<Link>;
  readonly idleness: Idleness;
  readonly #parts: Parts;
  readonly #watchers = new LinkedList<Watcher>();
  readonly #jobs = new LinkedList<JobFollower>();
  readonly #listeners = new LinkedList<() => void>();
  #callsSinceReview = 0;
  #hasCalls = false;
  #hasWarned = false;
  /** Calls wait for a link, so any observation may give them a way. */
  #isLinkAwaited = false;
  #cancelReview: (() => void) | undefined;

  constructor(parts: Parts) {
    const { settings, members, stopped } = parts;
    this.#parts = parts;
    this.health = new Health({ ...settings, members, random: () => settings.environment.random() });
    this.idleness = new Idleness(settings.environment.clock);
    onAbort(stopped, () => this.#rest());
  }

  readonly observe = (observation: Observation<Link>): void => {
    const { current } = this.health;
    this.#execute(this.health.observe(observation, this.#nowMs()));
    if (this.health.current !== current || this.#isLinkAwaited) this.#parts.onCapacity();
    this.#isLinkAwaited = false;
  };

  /** Where the next calls go. */
  route(isRenewal = false): Path<Link> {
    const { health } = this;
    if (this.#parts.settings.callsOver !== "socket") return { endpoint: health.current };
    for (const link of health.links) link.checkBytes();
    return health.route(isRenewal);
  }

  /** Whether a call for which `route` has no link must wait for one. Opens it if necessary. */
  awaitsLink(call: Sendable): boolean {
    const { health } = this;
    const suspended = this.#parts.settings.callsOver === "socket" ? health.suspended() : undefined;
    if (!call.mayUseLink || suspended?.link.calls?.takes(call) !== true) return false;
    if (suspended.needsDial && this.dialForCalls(health.current) === undefined) return false;
    this.#isLinkAwaited = true;
    return true;
  }

  /** Starts the reviews, which open a link if the work lasts. `isShared`: a link could carry it. */
  noteCall(isShared: boolean): void {
    this.idleness.callStarted();
    if (isShared) this.#callsSinceReview += 1;
    if (this.health.mayReturn && this.#watchers.isEmpty)
      this.#execute(this.health.called(this.#nowMs()));
    if (this.#parts.settings.callsOver !== "socket") return;
    this.#hasCalls ||= isShared;
    if (this.#cancelReview === undefined) this.#scheduleReview();
  }

  /** Keeps the connection and the process alive for a watch. Returns a function that ends that. */
  addWatcher(watcher: Watcher): () => void {
    const wasWatching = !this.#watchers.isEmpty;
    const remove = this.#watchers.add(watcher);
    if (!wasWatching) this.#scheduleReview();
    return () => {
      remove();
      if (!this.#watchers.isEmpty) return;
      if (this.#hasCalls) this.#scheduleReview();
      else this.#rest();
    };
  }

  /** Calls `onChange` for each notice about a job. Returns a function that unsubscribes. */
  followJob(name: string, onChange: () => void): () => void {
    return this.#jobs.add({ name, onChange });
  }

  /** Calls `listener` when a link opens, goes silent or closes. Returns a function that ends that. */
  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener);
  }

  /**
   * Returns the socket that is connecting to `endpoint`, or opens one unless a limit forbids it.
   * Throws what the caller's `openSocket` throws.
   */
  dial(endpoint: string, purpose: "forWatches" | "forCalls"): Link | undefined {
    const { health } = this;
    const connecting = health.find(endpoint, ({ state }) => state === "connecting");
    if (connecting !== undefined || !health.mayDial(endpoint, purpose, this.#nowMs()))
      return connecting;
    const { openSocket = openWatchSocket } = this.#parts.settings.environment;
    return this.open(endpoint, openSocket, false);
  }

  /** As `dial`, but a failure only leaves the calls on HTTP. */
  dialForCalls(endpoint: string): Link | undefined {
    const { settings, stopped } = this.#parts;
    if (settings.callsOver !== "socket" || stopped.aborted) return undefined;
    try {
      return this.dial(endpoint, "forCalls");
    } catch (error) {
      this.health.dialsOf(endpoint).dials.forCalls.failed(this.#nowMs());
      this.warnWithoutSocket(endpoint, String(error));
      return undefined;
    }
  }

  open(
    endpoint: string,
    openSocket: (options: WatchSocketOptions) => WatchSocket,
    isStream: boolean,
  ): Link {
    const { settings, members, leases } = this.#parts;
    const authorization = settings.authorization?.(endpoint);
    // In a browser, a gateway's CORS rules might reject a stream that has a further header.
    const isIntroduced = !isStream || isNodeHost();
    const headers = {
      ...(isIntroduced && { "keyhold-client": settings.introduction() }),
      ...settings.headers,
      ...(authorization && { authorization }),
    };
    const open = () =>
      openSocket({ endpoint, headers, tls: settings.tls, json: settings.wireJson });
    const link = new Link({
      ...this.#parts,
      endpoint,
      authorization,
      socket: members.openSocket(endpoint, open),
      isStream,
      observe: this.observe,
      onLeaseNotice: (leaseId) => leases.noticed(leaseId),
      onJobNotice: (changed) => {
        for (const { name, onChange } of this.#jobs.toArray()) if (name === changed) onChange();
      },
    });
    this.health.add(link);
    return link;
  }

  /** Call it when HTTP reaches an endpoint, and WebSockets do not. */
  warnWithoutSocket(endpoint: string, reason: string): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#parts.settings.environment.warn?.(
      `The client cannot use a WebSocket to ${endpoint}: ${reason}. It continues over HTTP, where a holder learns of a broken lock only at its next renewal.`,
    );
  }

  #execute(effects: readonly Effect<Link>[]): void {
    for (const effect of effects) {
      if (effect.kind === "ping") effect.link.ping();
      else if (effect.kind === "announce") this.#announce(effect.link);
      else if (effect.kind === "close") effect.link.close();
      else if (effect.kind === "dial") this.dialForCalls(effect.endpoint);
      else if (effect.kind === "closeIdle") this.#closeIdle(effect.endpoint);
      else if (effect.kind === "warn") this.warnWithoutSocket(effect.endpoint, effect.reason);
      else if (effect.kind === "rest") this.#rest();
      else if (effect.kind === "probeHome") void this.#probeHome();
      else for (const { returnHome } of this.#watchers.toArray()) returnHome();
    }
  }

  async #probeHome(): Promise<void> {
    if (this.#parts.stopped.aborted) return;
    this.#execute(this.health.probedHome(await probeHome(this.#parts, this.health.home)));
  }

  /**
   * After an idle time, a call would meet one dead connection after another. A busy client or a
   * holder keeps those to the other endpoints, because it needs them if the nodes are only slow.
   */
  #closeIdle(silent: string): void {
    const { http, endpoints, attemptTimeoutMs } = this.#parts.settings;
    http.closeIdle?.(silent);
    if (!this.idleness.wasIdle || !this.#parts.leases.isEmpty) return;
    for (const other of endpoints) if (other !== silent) http.closeIdle?.(other, attemptTimeoutMs);
    this.idleness.poolsClosed();
  }

  #announce(link: Link): void {
    this.#followLeases();
    for (const listener of this.#listeners.toArray()) listener();
    link.announce();
    this.#parts.onCapacity();
  }

  /** A renewal subscribes its link to the notices about its lease. */
  #followLeases(): void {
    const { leases, settings } = this.#parts;
    if (leases.isEmpty || settings.callsOver !== "socket") return;
    const calls = this.health.healthyLink?.calls;
    if (calls !== undefined) leases.followOn(calls);
  }

  /** Sockets do not keep the process alive. This timer does, while there is a watch. */
  #scheduleReview(): void {
    const { clock } = this.#parts.settings.environment;
    this.#cancelReview?.();
    if (this.#parts.stopped.aborted) return;
    const timers = this.#watchers.isEmpty ? idleClock(clock) : clock;
    this.#cancelReview = timers.setTimer(reviewMs, () => this.#review());
  }

  #review(): void {
    const { leases, isWaiting } = this.#parts;
    const watchers = this.#watchers.toArray();
    const areAtHome = watchers.every(({ isAtHome }) => isAtHome());
    const demand = {
      calls: this.#callsSinceReview,
      isWaiting: isWaiting(),
      isHolding: !leases.isEmpty,
      followsJobs: !this.#jobs.isEmpty,
      watches: watchers.length === 0 ? "none" : areAtHome ? "home" : "away",
    } as const;
    this.#callsSinceReview = 0;
    this.#scheduleReview();
    for (const link of this.health.links) link.checkBytes();
    this.#execute(this.health.review(demand, this.#nowMs()));
    this.#followLeases();
    this.#parts.onCapacity();
  }

  /** Returns to the state of a new client. A release that is in flight continues over HTTP. */
  #rest(): void {
    this.#cancelReview?.();
    this.#cancelReview = undefined;
    this.#hasCalls = false;
    for (const link of this.health.links) link.close();
  }

  #nowMs(): number {
    return this.#parts.settings.environment.clock.monotonicMs();
  }
}
