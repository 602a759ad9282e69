/** A client's links, and the limits on opening further ones. */
import { LinkedList } from "../base/linked-list.ts";
import type { Settings } from "../options.ts";
import type { Endpoints } from "./endpoints.ts";
import { Link, type LinkFailure, type LinkParts, type LinkState } from "./link.ts";
import { Backoff, rareRetries } from "./retries.ts";
import { openWatchSocket, type WatchSocket, type WatchSocketOptions } from "./socket.ts";

type Parts = Pick<LinkParts, "seen" | "onLeaseNotice" | "onJobNotice"> & {
  readonly settings: Settings;
  readonly endpoints: Endpoints;
};

/** What became of the latest sockets to one endpoint. */
type History = {
  /** Counts those that did not connect. A watch cannot do without a link, so it retries soon. */
  readonly forWatches: Backoff;
  /** Also counts those that took no calls. Calls have REST, so they retry rarely. */
  readonly forCalls: Backoff;
  failure: LinkFailure;
  /** Whether the last one that failed was waiting for its upgrade, which a proxy may hold. */
  awaitedUpgrade: boolean;
};

/**
 * The second link finds out whether only the first one is broken. A third would add load to a node
 * that is slow.
 */
const silentPerEndpointMax = 2;

export class Links {
  /** Oldest first. Closed links are removed. */
  readonly all = new Set<Link>();
  /** Whether the latest socket that connected takes calls. Undefined until one has connected. */
  takesCalls: boolean | undefined;
  readonly #parts: Parts;
  readonly #histories = new Map<string, History>();
  readonly #lastRoundTrip = { ms: Number.POSITIVE_INFINITY };
  readonly #listeners = new LinkedList<() => void>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The oldest socket to `endpoint` that passes `test`. */
  find(endpoint: string, test: (link: Link) => boolean): Link | undefined {
    for (const link of this.all)
      if (link.endpoint === endpoint && !link.isStream && test(link)) return link;
    return undefined;
  }

  /** The link to `endpoint` that can take a call now. */
  ready(endpoint: string): Link | undefined {
    return this.find(endpoint, isReady);
  }

  connecting(endpoint: string): Link | undefined {
    return this.find(endpoint, ({ state }) => state === "connecting");
  }

  /**
   * Whether even pings are slow on all links, which reach most of several endpoints, and a node has
   * lately answered one. A retry, a failover or a handshake would then only add to the load.
   */
  areCongested(): boolean {
    const links = [...this.all].filter(({ calls }) => calls !== undefined);
    const reached = () => new Set(links.map(({ endpoint }) => endpoint)).size;
    return (
      links.some(({ hadSlowPing }) => hadSlowPing) &&
      links.every(({ hadSlowPing, owesPing }) => hadSlowPing || owesPing) &&
      reached() > Math.max(1, this.#parts.settings.endpoints.length / 2)
    );
  }

  historyOf(endpoint: string): History {
    const { environment, retry } = this.#parts.settings;
    const history = this.#histories.get(endpoint) ?? {
      forWatches: new Backoff(environment, retry),
      forCalls: new Backoff(environment, rareRetries),
      failure: { detail: "no response", cause: "timeout" },
      awaitedUpgrade: true,
    };
    this.#histories.set(endpoint, history);
    return history;
  }

  /**
   * Returns the socket that is connecting to `endpoint`, or opens one unless a limit forbids it.
   * Throws what the caller's `openSocket` throws.
   */
  dial(endpoint: string, purpose: "forWatches" | "forCalls"): Link | undefined {
    const history = this.historyOf(endpoint);
    // Each watch needs its own socket to an older node, and they must not connect one by one.
    const isExclusive =
      purpose === "forWatches" && this.takesCalls === false && history.forWatches.failures === 0;
    const connecting = isExclusive ? undefined : this.connecting(endpoint);
    if (connecting !== undefined || !history[purpose].isDue) return connecting;
    const silent = [...this.all].filter((link) => link.endpoint === endpoint && isSilent(link));
    if (silent.length >= silentPerEndpointMax) {
      // A node that has served a request since is not slow, so these links are broken.
      if (this.#parts.endpoints.failureOf(endpoint) === "silent") return undefined;
      silent[0]?.close(silent[0].failure);
    }
    const { openSocket = openWatchSocket } = this.#parts.settings.environment;
    return this.open(endpoint, openSocket, false);
  }

  open(
    endpoint: string,
    openSocket: (options: WatchSocketOptions) => WatchSocket,
    isStream: boolean,
  ): Link {
    const { settings } = this.#parts;
    const authorization = settings.authorization?.(endpoint);
    const headers = { ...settings.headers, ...(authorization && { authorization }) };
    const socket = openSocket({ endpoint, headers, tls: settings.tls, json: settings.json });
    const onChange = this.#onChange;
    const link = new Link({
      ...this.#parts,
      endpoint,
      authorization,
      socket,
      isStream,
      lastRoundTrip: this.#lastRoundTrip,
      links: this,
      onChange,
    });
    this.all.add(link);
    return link;
  }

  /** One fault may have broken several links. This finds them together, and not one by one. */
  pingAll(): void {
    for (const link of this.all) link.suspect();
  }

  /** Calls `listener` whenever a link changes its state. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    return this.#listeners.add(listener);
  }

  /** Resolves when a link changes its state, or when `subscribe` calls back. */
  async changed(subscribe: (wake: () => void) => () => void): Promise<void> {
    let unlinks: (() => void)[] = [];
    await new Promise<void>((resolve) => {
      unlinks = [this.onChange(resolve), subscribe(resolve)];
    });
    for (const unlink of unlinks) unlink();
  }

  readonly #onChange = (link: Link, from: LinkState): void => {
    const { endpoints } = this.#parts;
    const hasFailed = isSilent(link) || link.hasFailed;
    if (link.state === "closed") this.all.delete(link);
    if (from === "open" && link.calls !== undefined) this.#onLeftOpen(link);

    if (link.state === "open" && !link.isStream) this.#onOpen(link, from);
    else if (hasFailed && from === "connecting" && !link.isStream) this.#onNotConnected(link);
    else if (hasFailed && from === "open" && !link.isRetired)
      endpoints.markFailed(link.endpoint, "silent");
    if (hasFailed && from === "open") this.pingAll();

    for (const listener of this.#listeners.toArray()) listener();
  };

  #onOpen({ endpoint, hello, calls }: Link, from: LinkState): void {
    const { endpoints, seen } = this.#parts;
    const { forWatches, forCalls } = this.historyOf(endpoint);
    this.takesCalls = calls !== undefined;
    forWatches.reset();
    if (calls === undefined) forCalls.failed();
    if (endpoints.failureOf(endpoint) === "silent") endpoints.markHealthy(endpoint);
    // Only a call may reveal another store, because that ends the client's holds.
    if (seen.text === undefined) seen.note(hello?.calls?.position ?? null);

    // The node was only slow. Returning to it is cheaper than a handshake with the next one.
    if (from === "connecting") return;
    if (this.find(endpoints.current(), ({ state }) => state === "open") === undefined)
      endpoints.use(endpoint);
  }

  /** A socket that breaks right after each handshake must not be opened for each retry. */
  #onLeftOpen({ endpoint, hasFailed, createdAtMs, timeoutMs }: Link): void {
    const { forCalls } = this.historyOf(endpoint);
    const ageMs = this.#parts.settings.environment.clock.monotonicMs() - createdAtMs;
    if (hasFailed && ageMs < timeoutMs) forCalls.failed();
    else forCalls.reset();
  }

  #onNotConnected({ endpoint, failure, awaitsUpgrade }: Link): void {
    const history = this.historyOf(endpoint);
    history.forCalls.failed();
    // The next socket may have another token.
    if (failure.code !== undefined) return;
    history.forWatches.failed();
    history.failure = failure;
    history.awaitedUpgrade = awaitsUpgrade;
  }
}

export function isReady({ state, calls, isRetired }: Link): boolean {
  return state === "open" && calls !== undefined && !isRetired;
}

export function isSilent({ state }: Link): boolean {
  return state === "stalled" || state === "late";
}
