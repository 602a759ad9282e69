/**
 * A client's connection to its cluster: which links it keeps, and which one carries a call.
 * docs/internals/sdk.md has the states and the rules.
 */
import { LinkedList } from "../base/linked-list.ts";
import { onAbort } from "../base/signals.ts";
import type { Settings } from "../options.ts";
import type { AnyCall } from "./call-types.ts";
import type { Cancellation } from "./cancellation.ts";
import type { Endpoints } from "./endpoints.ts";
import type { SeenPosition } from "./idempotency.ts";
import type { Link } from "./link.ts";
import { isReady, Links } from "./links.ts";
import type { RenewedLeases } from "./renewed-leases.ts";
import { Backoff, rareRetries } from "./retries.ts";

type Parts = {
  readonly settings: Settings;
  readonly endpoints: Endpoints;
  readonly seen: SeenPosition;
  readonly leases: RenewedLeases;
  readonly stopped: AbortSignal;
  /** Asks a node over REST to take config writes on one of its sockets. */
  readonly allowWrites: (endpoint: string, connectionId: string) => void;
};

/** A running watch. */
export type Watcher = {
  /** Whether it still waits for a node to accept it. */
  readonly isSeeking: () => boolean;
  readonly isAtHome: () => boolean;
  /** Moves the watch to the home endpoint, if that accepts it. */
  readonly returnHome: () => void;
};

type JobFollower = { readonly name: string; readonly onChange: () => void };

/** How often the links are reviewed. A client that is done sooner opens none for its calls. */
const reviewMs = 1_000;
/** Calls wait this long for a client's first socket. A proxy may never pass it. */
const firstLinkMs = 250;
/** Fewer calls than this are not worth a socket. */
const callsMin = 10;
/** A client without work for this long gives up its link, and one without a lock its standby. */
const idleMs = 60_000;
/** Any further link is kept this long, because the trouble that opened it may return. */
const surplusMs = 10_000;
/** A quiet link is pinged before a proxy's usual idle timeout, and sooner if a job relies on it. */
const pingAfterMs = { quiet: 25_000, followingJobs: 5_000 };
/**
 * The chance that a review opens a missing standby, so that a fleet does not do so at once. When a
 * node stops, most of the fleet needs a replacement at the same moment.
 */
const standbyChance = { first: 1 / 8, replacement: 1 / 64 };
/** Watches return home after 10 to 40 seconds, and after up to 11 minutes if that keeps failing. */
const returns = { delayMsMin: 40_000, delayMsMax: 640_000, shareMin: 1 / 4 };
/** This long at home resets that backoff. */
const settledMs = 300_000;
/** A lease that hedges sooner has a TTL under 9 s, and cannot wait for congestion to pass. */
const patientHedgeMs = 1_500;

export class Connection {
  readonly links: Links;
  /** The long polls that are in flight over REST. */
  restPolls = 0;
  readonly #parts: Parts;
  readonly #watchers = new LinkedList<Watcher>();
  readonly #jobs = new LinkedList<JobFollower>();
  /** Whether calls open a link. Until then, they use one only if a watch has opened it. */
  #isLongLived = false;
  /** The calls that a link could have carried, since the client was last idle. */
  #calls = 0;
  #callsAtReview = 0;
  #busyAtMs = 0;
  #heldAtMs = Number.NEGATIVE_INFINITY;
  #standbyChance = standbyChance.first;
  readonly #neededAtMs = new WeakMap<Link, number>();
  readonly #writeRequests = new WeakMap<Link, Backoff>();
  readonly #return: Backoff;
  /** Undefined while a return is planned. */
  #atHomeSinceMs: number | undefined = 0;
  #cancelReview: (() => void) | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#return = new Backoff(parts.settings.environment, returns);
    this.links = new Links({
      ...parts,
      onLeaseNotice: (leaseId) => parts.leases.noticed(leaseId),
      onJobNotice: (changed) => {
        for (const { name, onChange } of this.#jobs.toArray()) if (name === changed) onChange();
      },
    });
    this.links.onChange(() => this.#followLeases());
    onAbort(parts.stopped, () => this.#rest());
  }

  /** Whether calls are about to get a link. */
  get isOpening(): boolean {
    return (
      this.#isLongLived && this.links.connecting(this.#parts.endpoints.current()) !== undefined
    );
  }

  /** Keeps the connection and the process alive for a watch. Returns a function that ends that. */
  addWatcher(watcher: Watcher): () => void {
    const wasWatching = !this.#watchers.isEmpty;
    const remove = this.#watchers.add(watcher);
    if (!wasWatching) this.#scheduleReview();
    return () => {
      remove();
      if (!this.#watchers.isEmpty) return;
      if (this.#calls === 0) this.#rest();
      else this.#scheduleReview();
    };
  }

  /** Calls `onChange` for each notice about a job. Returns a function that unsubscribes. */
  followJob(name: string, onChange: () => void): () => void {
    return this.#jobs.add({ name, onChange });
  }

  /**
   * Chooses where an attempt goes. Without a link it uses REST. A link that is still connecting is
   * worth waiting for, because a request would need a handshake too.
   */
  route(call: AnyCall, mayUseLink: boolean): { readonly endpoint: string; readonly link?: Link } {
    const { endpoints } = this.#parts;
    if (call.endpoint !== undefined) return { endpoint: call.endpoint };
    const link = mayUseLink && this.#isEligible(call) ? this.#linkFor(call) : undefined;
    if (link !== undefined) return { endpoint: link.endpoint, link };
    return { endpoint: call.mutates ? endpoints.forWrites() : endpoints.current() };
  }

  /**
   * If a watch has just begun the client's first handshake, returns a promise for its end. The call
   * then needs no connection of its own.
   */
  firstLink(call: AnyCall, callMs: number, cancellation: Cancellation): Promise<void> | undefined {
    if (this.links.takesCalls !== undefined) return undefined;
    const { settings, endpoints, seen } = this.#parts;
    const { clock } = settings.environment;
    const link = this.links.connecting(endpoints.current());
    // A client that has seen a position has a connection for REST already.
    if (link === undefined || seen.text !== undefined || !this.#isEligible(call)) return undefined;
    const leftMs = link.createdAtMs + Math.min(firstLinkMs, callMs / 10) - clock.monotonicMs();
    if (leftMs <= 0) return undefined;
    return this.links.changed((wake) => {
      const unlinks = [clock.setTimer(leftMs, wake), onAbort(cancellation.signal, wake)];
      return () => {
        for (const unlink of unlinks) unlink();
      };
    });
  }

  /** Waits for the handshake of `link`. Returns another link to its node if that is ready first. */
  async connected(link: Link, cancellation: Cancellation): Promise<Link> {
    for (;;) {
      const ready = this.links.ready(link.endpoint);
      if (ready !== undefined) return ready;
      if (link.state !== "connecting" || cancellation.isCancelled) return link;
      await this.links.changed((wake) => onAbort(cancellation.signal, wake));
    }
  }

  /** Asks for config writes on `link`. Behind a load balancer, that may reach another node. */
  requestWrites(link: Link): void {
    const { settings, allowWrites } = this.#parts;
    const backoff = this.#writeRequests.get(link) ?? new Backoff(settings.environment, rareRetries);
    if (link.calls === undefined || !backoff.isDue) return;
    this.#writeRequests.set(link, backoff);
    backoff.failed();
    allowWrites(link.endpoint, link.calls.connectionId);
  }

  /** Call it for work that may last, so that a link is opened if it does. */
  noteWork(): void {
    if (this.#parts.settings.callsOver !== "socket") return;
    this.#calls += 1;
    if (this.#cancelReview === undefined) this.#scheduleReview();
  }

  #isEligible({ batched }: AnyCall): boolean {
    const { settings, stopped } = this.#parts;
    return settings.callsOver === "socket" && batched !== undefined && !stopped.aborted;
  }

  #linkFor(call: AnyCall): Link | undefined {
    const { links } = this;
    const endpoint = this.#parts.endpoints.current();
    this.noteWork();
    if (call.lane === "renewal")
      return this.#linkForRenewal(endpoint) ?? this.#linkInCongestion(call);
    const ready = links.ready(endpoint) ?? this.#linkOfMajority();
    if (ready !== undefined) return ready;

    // Over REST, each further wait would take a connection of its own.
    this.#isLongLived ||= (call.longPollMs ?? 0) > 0 && this.restPolls > 0;
    const dialed = this.#dial(endpoint);
    const isPromising = links.takesCalls && links.historyOf(endpoint).forCalls.failures === 0;
    return isPromising ? dialed : undefined;
  }

  /**
   * If links to most endpoints respond, one of them reaches the quorum, if there is any. A further
   * handshake would then only add load. A link that has not failed is preferred.
   */
  #linkOfMajority(): Link | undefined {
    const { settings, endpoints } = this.#parts;
    const ready = settings.endpoints.flatMap((endpoint) => this.links.ready(endpoint) ?? []);
    if (2 * ready.length <= settings.endpoints.length) return undefined;
    const healthy = ready.find(({ endpoint }) => endpoints.failureOf(endpoint) === undefined);
    if (healthy !== undefined) endpoints.use(healthy.endpoint);
    return healthy ?? ready[Math.floor(settings.environment.random() * ready.length)];
  }

  /** A renewal waits neither for a socket's handshake nor behind the messages of a watch. */
  #linkForRenewal(endpoint: string): Link | undefined {
    const { endpoints, settings } = this.#parts;
    const ready = this.links.ready(endpoint);
    // A slow cluster gets no handshake before each open link has had one try.
    if (ready === undefined)
      return [...this.links.all].find(
        (link) => isReady(link) && link.isSlow && !link.hasMissedRenewal && !link.isCarryingBulk,
      );
    // A hedge that is back at its endpoint tries a new connection, if that may fare any better.
    const mayBeStuck = settings.endpoints.length === 1 || !ready.isSlow;
    if (endpoints.failureOf(endpoint) === "silent" && mayBeStuck) return undefined;
    if (!ready.isCarryingBulk) return ready;
    return [...this.links.all].find(
      (link) => isReady(link) && !link.isCarryingBulk && !endpoints.failureOf(link.endpoint),
    );
  }

  /** The handshakes of a fleet's hedged renewals would keep a congested cluster so. */
  #linkInCongestion({ hedge }: AnyCall): Link | undefined {
    if ((hedge?.afterMs ?? 0) < patientHedgeMs || !this.links.areCongested()) return undefined;
    // One of them may have gone silent since.
    return [...this.links.all]
      .sort((a, b) => b.heardAtMs - a.heardAtMs)
      .find((link) => isReady(link) && !link.isCarryingBulk);
  }

  #dial(endpoint: string): Link | undefined {
    try {
      return this.#isLongLived ? this.links.dial(endpoint, "forCalls") : undefined;
    } catch {
      // The caller's `openSocket` has thrown. Calls continue over REST.
      this.links.historyOf(endpoint).forCalls.failed();
      return undefined;
    }
  }

  /** Sockets do not keep the process alive. This timer does, while there is a watch. */
  #scheduleReview(): void {
    const { clock } = this.#parts.settings.environment;
    this.#cancelReview?.();
    if (this.#parts.stopped.aborted) return;
    const setTimer = (this.#watchers.isEmpty && clock.setIdleTimer) || clock.setTimer;
    this.#cancelReview = setTimer.call(clock, reviewMs, () => this.#review(clock.monotonicMs()));
  }

  #review(nowMs: number): void {
    const { settings, endpoints, leases } = this.#parts;
    const isLasting =
      !(this.#watchers.isEmpty && leases.isEmpty && this.#jobs.isEmpty) ||
      this.restPolls > 0 ||
      [...this.links.all].some(({ calls }) => calls?.hasCallers);
    if (isLasting || this.#calls > this.#callsAtReview) this.#busyAtMs = nowMs;
    if (!leases.isEmpty) this.#heldAtMs = nowMs;
    this.#callsAtReview = this.#calls;
    this.#isLongLived ||= settings.callsOver === "socket" && (isLasting || this.#calls >= callsMin);
    if (nowMs - this.#busyAtMs >= idleMs) {
      this.#rest();
      return;
    }
    this.#scheduleReview();

    const primary = this.links.ready(endpoints.current()) ?? this.#linkOfMajority();
    const standby = primary && nowMs - this.#heldAtMs < idleMs && this.#standbyFor(primary);
    const needsNotices = !(leases.isEmpty && this.#jobs.isEmpty);
    if (primary === undefined && needsNotices) this.#dial(endpoints.current());
    for (const link of this.links.all)
      this.#reviewLink(link, link === primary || link === standby, nowMs);
    this.#followLeases();
    this.#returnHome(nowMs);
  }

  /** Returns the link to a second node, or may open one while the first node serves well. */
  #standbyFor(primary: Link): Link | undefined {
    const { settings, endpoints, leases } = this.#parts;
    const { random } = settings.environment;
    const others = [...this.links.all].filter(({ endpoint }) => endpoint !== primary.endpoint);
    const ready = others.filter(isReady);
    if (ready.length > 0) this.#standbyChance = standbyChance.replacement;
    if (leases.isEmpty) this.#standbyChance = standbyChance.first;
    if (others.length > 0) return ready.find(({ hasWatches }) => hasWatches) ?? ready[0];

    const isTroubled =
      primary.isSlow || primary.isFar || endpoints.failureOf(primary.endpoint) !== undefined;
    if (leases.isEmpty || isTroubled || random() >= this.#standbyChance) return undefined;
    const due = settings.endpoints.filter(
      (url) => url !== primary.endpoint && this.links.historyOf(url).forCalls.isDue,
    );
    const endpoint = due[Math.floor(random() * due.length)];
    return endpoint === undefined ? undefined : this.#dial(endpoint);
  }

  #reviewLink(link: Link, isKept: boolean, nowMs: number): void {
    // An unfinished handshake would keep the process alive.
    if (link.state === "stalled" && this.#busyAtMs < nowMs) link.close();
    if (link.state !== "open") return;

    const isNeeded = isKept || link.hasWatches || link.calls?.hasCallers;
    const neededAtMs = isNeeded ? nowMs : (this.#neededAtMs.get(link) ?? nowMs);
    const quietMs = this.#jobs.isEmpty ? pingAfterMs.quiet : pingAfterMs.followingJobs;
    this.#neededAtMs.set(link, neededAtMs);
    if (nowMs - neededAtMs >= surplusMs) link.close();
    else if (link.isUntried || nowMs - link.heardAtMs >= quietMs) link.ping();
    else if (!link.isSlow && this.#needsTest(link)) link.ping();
  }

  /**
   * A slow period must not leave a long timeout, and a watch must not wait on one broken link after
   * another.
   */
  #needsTest({ isFar, hasWatches }: Link): boolean {
    return isFar || (!hasWatches && this.#watchers.toArray().some(({ isSeeking }) => isSeeking()));
  }

  #followLeases(): void {
    const { settings, endpoints, leases } = this.#parts;
    const calls = this.#linkForRenewal(endpoints.current())?.calls;
    if (calls === undefined || settings.callsOver !== "socket" || this.links.areCongested()) return;
    const healthy = [...this.links.all].filter(
      (link) => isReady(link) && (link.isSlow || !endpoints.failureOf(link.endpoint)),
    );
    leases.followOn(calls, (notifier) => healthy.some((link) => link.calls === notifier));
  }

  /** Spreads a fleet evenly again after a failover. */
  #returnHome(nowMs: number): void {
    const { endpoints } = this.#parts;
    const watchers = this.#watchers.toArray();
    if (watchers.length === 0) return;
    if (endpoints.current() === endpoints.home && watchers.every(({ isAtHome }) => isAtHome())) {
      this.#atHomeSinceMs ??= nowMs;
      if (nowMs - this.#atHomeSinceMs >= settledMs) this.#return.reset();
    } else if (this.#atHomeSinceMs !== undefined) {
      this.#atHomeSinceMs = undefined;
      this.#return.failed();
    } else if (this.#return.isDue) {
      this.#atHomeSinceMs = nowMs;
      for (const { returnHome } of watchers) returnHome();
    }
  }

  /** Returns to the state of a new client. A release that is in flight continues over REST. */
  #rest(): void {
    this.#cancelReview?.();
    this.#cancelReview = undefined;
    this.#isLongLived = false;
    this.#calls = 0;
    this.#callsAtReview = 0;
    for (const link of this.links.all) link.close();
  }
}
