/** Chooses the endpoint of each attempt, and fails over to another. */
import type { Clock } from "../environment.ts";

/**
 * `rejected`: the node responded that it cannot serve now. `silent`: no response came, or not from
 * a node.
 */
export type EndpointFailure = "rejected" | "silent";

/**
 * Endpoint selection. A client's reads and watches stay on one endpoint while it works. Failures
 * are remembered for a while, so that failover skips nodes that are known to be down.
 */
export type Endpoints = {
  /** Where the client started. Its watches return there, which spreads a fleet evenly again. */
  readonly home: string;
  /** Makes an endpoint the current one. */
  readonly use: (endpoint: string) => void;
  readonly current: () => string;
  /**
   * Returns the leader if it is an endpoint and has not failed recently, which saves a forwarding
   * hop. Otherwise `current`.
   */
  readonly forWrites: () => string;
  /** Records the leader's URL from a response. */
  readonly setLeader: (url: string) => void;
  /** How the endpoint has failed recently, unless it has served since. */
  readonly failureOf: (endpoint: string) => EndpointFailure | undefined;
  /** Clears the endpoint's failure. */
  readonly markHealthy: (endpoint: string) => void;
  /** Records a failure and fails over, unless another call has already left `endpoint`. */
  readonly markFailed: (endpoint: string, how: EndpointFailure, isTimeout?: boolean) => void;
  /** Whether every endpoint is silent, and not just down. */
  readonly haveAllTimedOut: () => boolean;
};

/** How long a failure is remembered. */
const rememberedMs = 60_000;
/**
 * When every endpoint has failed, the client picks the one whose failure, plus this delay, is the
 * oldest. One that rejected comes first: during an election all nodes reject, and one of them will
 * lead. A silent one is delayed only by the time that an attempt on it can cost, because it may
 * have restarted, while a partitioned node keeps rejecting.
 */
const delayMs = { rejected: 0, silent: 3_000 } as const satisfies Record<EndpointFailure, number>;

/**
 * How long writes avoid a leader that failed, since another node may know a newer one. A silent
 * leader may be unreachable only from this client. Each attempt on it costs seconds, and the other
 * nodes can forward writes to it.
 */
const leaderAvoidedMs = { rejected: 5_000, silent: rememberedMs } as const satisfies Record<
  EndpointFailure,
  number
>;

/**
 * The first endpoint and each failover target are chosen at random, so that clients spread over the
 * nodes. A failover prefers an endpoint that `isConnected`, because it needs no handshake.
 */
export function createEndpoints(
  urls: readonly string[],
  { clock, random }: { readonly clock: Pick<Clock, "monotonicMs">; readonly random: () => number },
  isConnected: (endpoint: string) => boolean = () => false,
): Endpoints {
  const failures = new Map<
    string,
    { readonly atMs: number; readonly how: EndpointFailure; readonly isTimeout: boolean }
  >();
  const oneOf = (choice: readonly string[]) =>
    choice[Math.floor(random() * choice.length) % choice.length] ?? "";
  const home = oneOf(urls);
  let current = home;
  let leader: string | undefined;

  const recent = (url: string) => {
    const failure = failures.get(url);
    return failure && clock.monotonicMs() - failure.atMs <= rememberedMs ? failure : undefined;
  };
  const next = (): string => {
    const index = urls.indexOf(current);
    const rotation = [...urls.slice(index + 1), ...urls.slice(0, index + 1)];
    const dueMs = (url: string) => {
      const failure = recent(url);
      return failure && failure.atMs + delayMs[failure.how];
    };
    const healthy = rotation.filter((url) => dueMs(url) === undefined);
    if (healthy.length > 0) return healthy.find(isConnected) ?? oneOf(healthy);
    return rotation.reduce((best, url) => ((dueMs(url) ?? 0) < (dueMs(best) ?? 0) ? url : best));
  };

  return {
    home,
    use(endpoint) {
      current = endpoint;
    },
    failureOf: (endpoint) => recent(endpoint)?.how,
    current: () => current,
    forWrites() {
      if (leader === undefined) return current;
      const failure = failures.get(leader);
      return failure !== undefined &&
        clock.monotonicMs() - failure.atMs < leaderAvoidedMs[failure.how]
        ? current
        : leader;
    },
    setLeader(url) {
      leader = urls.find((one) => url === one || url === `${one}/`);
    },
    haveAllTimedOut: () =>
      failures.size > 0 &&
      urls.every((url) => recent(url)?.how === "silent") &&
      urls.some((url) => recent(url)?.isTimeout),
    markHealthy: (endpoint) => void failures.delete(endpoint),
    markFailed: (endpoint, how, isTimeout = false) => {
      failures.set(endpoint, { atMs: clock.monotonicMs(), how, isTimeout });
      if (current === endpoint) current = next();
    },
  };
}
