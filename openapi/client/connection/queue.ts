/**
 * The one queue of a client. An attempt waits here until a link or HTTP has capacity for it, and
 * only then gets its path. So the backlog of an overloaded node forms in its clients, where it
 * delays no renewal and can still fail over.
 */
import { idleClock } from "../environment.ts";
import type { Settings } from "../options.ts";
import { Batch } from "./batches.ts";
import type { Sendable } from "./call-types.ts";
import type { Connection } from "./connection.ts";
import type { Path } from "./health.ts";
import { byLane, type Lane, lanes, requestsMax } from "./lanes.ts";
import type { Link } from "./link.ts";
import type { Rest } from "./rest.ts";
import { Backoff, type FailedAttempt, rareRetries } from "./retries.ts";

/** Renewals wait no longer than this for those in flight, which may never get a response. */
const renewalDelayMsMax = 20;

/** A renewal with less time for an endpoint uses HTTP, whose handshake takes fewer round trips. */
const handshakeMsMin = 1_000;

/**
 * A chain of writes starts with this many requests, and gets one more for each that ends (slow start).
 * Each must wait for the handshakes and uploads of all before it, and is wasted if one of those fails.
 */
const followingMin = 4;

type Http = { readonly inFlight: Record<Lane, number>; readonly batchRetries: Backoff };

export class Queue {
  /** Counts the final responses, so that a queue that stands still differs from a long one. */
  served = 0;
  /** Why an attempt last failed, for the calls that wait behind it. */
  lastFailure: FailedAttempt | undefined;
  readonly #settings: Settings;
  readonly #connection: Connection;
  readonly #rest: Rest;
  readonly #waiting = byLane<Sendable[]>(() => []);
  readonly #byPriority = lanes.map((lane) => ({ lane, waiting: this.#waiting[lane] }));
  /** The attempts that have begun since the last flush. */
  #begun: Sendable[] = [];
  readonly #http = new Map<string, Http>();
  #size = 0;
  #followingMax = followingMin;
  #isFlushScheduled = false;
  #cancelRenewalDelay: (() => void) | undefined;
  /** Set while renewals wait for a handshake. */
  #cancelHandshakeWait: (() => void) | undefined;
  /** `served` when such a wait last timed out. There is only one, as a proxy may hold every WebSocket. */
  #servedAtFutileWait = -1;

  constructor(settings: Settings, connection: Connection, rest: Rest) {
    this.#settings = settings;
    this.#connection = connection;
    this.#rest = rest;
  }

  get hasHttpPolls(): boolean {
    return [...this.#http.values()].some(({ inFlight }) => inFlight.poll > 0);
  }

  /** Whether calls wait because their node, which serves, is busy with other clients too. */
  get isThrottled(): boolean {
    const { link } = this.#connection.health.route();
    return this.lastFailure === undefined && link?.calls?.share !== undefined;
  }

  /** Whether calls wait for a handshake or a pong. */
  get awaitsLink(): boolean {
    const { health } = this.#connection;
    return health.route().link === undefined && health.suspended() !== undefined;
  }

  /** A call has waited in vain for the link that carries the others, and needs another node. */
  leaveLink(): void {
    const path = this.#connection.health.route();
    if (path.link?.isOwed) this.#connection.observe({ kind: "timedOut", path });
  }

  add(call: Sendable, given: Lane): void {
    const lane = given === "alone" && call.follows !== undefined ? "following" : given;
    if (lane === "following" && this.#isIdle(lane)) this.#followingMax = followingMin;
    this.#waiting[lane].push(call);
    this.#size += 1;
    this.wake();
  }

  #isIdle(lane: Lane): boolean {
    const { inFlight } = this.#httpOf(this.#connection.health.current);
    return inFlight[lane] + this.#waiting[lane].length === 0;
  }

  /** Most attempts leave in the next flush, so only the others get a timer for their wait. */
  limitWaitOf(call: Sendable): void {
    this.#begun.push(call);
    this.wake();
  }

  /** Flushes in a microtask, so that the calls of one tick share a message or a batch. */
  wake(): void {
    if (this.#isFlushScheduled || this.#size + this.#begun.length === 0) return;
    this.#isFlushScheduled = true;
    void Promise.resolve().then(this.#onWake);
  }

  readonly #onWake = (): void => {
    const begun = this.#begun;
    this.#begun = [];
    this.#isFlushScheduled = false;
    try {
      if (this.#size > 0) this.#flushAll();
    } finally {
      for (const call of begun) call.limitWait();
    }
  };

  #flushAll(): void {
    const path = this.#connection.route();
    for (const { lane, waiting } of this.#byPriority) {
      if (waiting.length > 0 && lane === "renewal") this.#flushRenewals(path);
      else if (waiting.length > 0) this.#flush(lane, path);
      // Renewals and long polls have a message of their own, which a node parses sooner.
      if (lane === "poll" || lane === "ordinary") path.link?.calls?.flush();
    }
  }

  #flushRenewals(others: Path<Link>): void {
    const path = this.#connection.route(true);
    if (path.link === undefined && this.#renewalsAwaitHandshake()) return;
    this.#cancelHandshakeWait?.();
    this.#cancelHandshakeWait = undefined;
    this.#flush("renewal", path);
    if (path.link !== others.link) path.link?.calls?.flush();
  }

  /**
   * A client that has lost its link opens another, so a request would cost the node a second
   * handshake. The wait takes the place of that request, and is over when that would be hedged.
   */
  #renewalsAwaitHandshake(): boolean {
    const connection = this.#connection;
    const waiting = this.#waiting.renewal;
    const waitMs = waiting.reduce((least, { hedgeMs }) => Math.min(least, hedgeMs), Infinity);
    if (waitMs < handshakeMsMin || this.#servedAtFutileWait === this.served) return false;
    if (!waiting.every((call) => call.mayUseLink && connection.awaitsLink(call))) return false;
    const endpoint = connection.health.current;
    if (!connection.health.find(endpoint, ({ state }) => state === "connecting")) return false;
    this.#cancelHandshakeWait ??= idleClock(this.#settings.environment.clock).setTimer(
      waitMs,
      () => {
        this.#cancelHandshakeWait = undefined;
        this.#servedAtFutileWait = this.served;
        connection.observe({ kind: "timedOut", path: { endpoint }, isRenewal: true });
        this.wake();
      },
    );
    return true;
  }

  /** Sends the calls of a lane in order, until one has to wait. Each may add those that follow it. */
  #flush(lane: Lane, path: Path<Link>, max: number = requestsMax[lane]): void {
    const { clock } = this.#settings.environment;
    const waiting = this.#waiting[lane];
    const isAlone = lane === "alone" || lane === "following";
    const calls = isAlone ? undefined : path.link?.calls;
    const endpoint = this.#connection.health.current;
    const http = this.#httpOf(endpoint);
    // A renewal must not wait for a pong, because the node may be silent. Nor may a call that has
    // given up on links wait behind others.
    const mayAwaitLink =
      path.link === undefined &&
      lane !== "renewal" &&
      !isAlone &&
      waiting.every((call) => call.mayUseLink);
    const batches: Batch[] = [];
    let taken = 0;
    for (const call of waiting) {
      if (call.isOver || !call.takeTurn()) {
        // It has timed out here or was aborted, or a write that it follows has failed.
      } else if (call.mayUseLink && calls?.takes(call)) {
        if (!calls.hasCapacity(call, lane)) break;
        calls.add(call, lane, call.start(path));
      } else if (mayAwaitLink && this.#connection.awaitsLink(call)) {
        break;
      } else if (lane === "poll" && !this.#mayPoll(call, endpoint)) {
        // The waiter keeps its position, and asks again after a backoff.
        call.holdMs = 0;
        this.add(call, "passing");
      } else if (lane === "poll" || isAlone) {
        if (http.inFlight[lane] >= max) break;
        if (lane === "following" && http.inFlight[lane] >= this.#followingMax) break;
        call.sendAlone(endpoint, this.#occupy(http, lane));
      } else if (!call.isBatchable || !http.batchRetries.isDue(clock.monotonicMs())) {
        if (lane === "renewal") call.sendAlone(endpoint, () => {});
        else if (!this.#expectsLink(call, endpoint)) this.add(call, "alone");
        else if (http.inFlight[lane] + batches.length >= max) break;
        else call.sendAlone(endpoint, this.#occupy(http, lane));
      } else if (batches.at(-1)?.add(call) !== true) {
        if (http.inFlight[lane] + batches.length >= max) break;
        batches.push(new Batch(call, lane));
      }
      taken += 1;
    }
    waiting.splice(0, taken);
    this.#size -= taken;
    for (const batch of batches) void this.#send(batch, endpoint, this.#occupy(http, lane));
    if (lane === "renewal") this.#limitRenewalDelay();
  }

  /** Each long poll over HTTP takes a connection, so a second one is worth a socket at once. */
  #mayPoll({ shared, mayUseLink }: Sendable, endpoint: string): boolean {
    const polls = this.#httpOf(endpoint).inFlight.poll;
    if (polls === 0 || shared === undefined || !mayUseLink) return polls < requestsMax.poll;
    const connection = this.#connection;
    const hasLink = connection.health.find(endpoint, ({ state }) => state === "open") !== undefined;
    const isConnecting = !hasLink && connection.dialForCalls(endpoint) !== undefined;
    return !isConnecting && polls < requestsMax.poll;
  }

  /**
   * Whether a link that is connecting will take the call. Such calls get no more connections than
   * batches do, because a node would end the link's handshake only after all of theirs.
   */
  #expectsLink({ shared, mayUseLink }: Sendable, endpoint: string): boolean {
    if (!mayUseLink || shared?.isBatchable !== false || shared.needsWritable) return false;
    const connecting = this.#connection.health.find(
      endpoint,
      ({ state }) => state === "connecting",
    );
    return connecting !== undefined && this.#settings.callsOver === "socket";
  }

  #limitRenewalDelay(): void {
    if (this.#waiting.renewal.length === 0) {
      this.#cancelRenewalDelay?.();
      this.#cancelRenewalDelay = undefined;
      return;
    }
    this.#cancelRenewalDelay ??= this.#settings.environment.clock.setTimer(
      renewalDelayMsMax,
      () => {
        this.#cancelRenewalDelay = undefined;
        // A link takes renewals at once, so these have none.
        this.#flush("renewal", { endpoint: this.#connection.health.current }, requestsMax.poll);
      },
    );
  }

  async #send(batch: Batch, endpoint: string, onEnd: () => void): Promise<void> {
    if (batch.only !== undefined) return batch.only.sendAlone(endpoint, onEnd);
    const status = await batch.send(this.#rest, endpoint, onEnd);
    const { batchRetries } = this.#httpOf(endpoint);
    // A gateway may block the batch route, or still be starting.
    if (status === 404 || status === 405)
      batchRetries.failed(this.#settings.environment.clock.monotonicMs());
    if (status === 200) batchRetries.reset();
    onEnd();
  }

  /** Counts a request as in flight. Returns the function that ends that, once. */
  #occupy({ inFlight }: Http, lane: Lane): () => void {
    inFlight[lane] += 1;
    let ends = 0;
    return () => {
      if (ends++ > 0) return;
      inFlight[lane] -= 1;
      if (lane === "following") this.#followingMax += 1;
      this.wake();
    };
  }

  #httpOf(endpoint: string): Http {
    const known = this.#http.get(endpoint);
    if (known !== undefined) return known;
    const http = {
      inFlight: byLane(() => 0),
      batchRetries: new Backoff(rareRetries, this.#settings.environment.random),
    };
    this.#http.set(endpoint, http);
    return http;
  }
}
