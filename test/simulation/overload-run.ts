/**
 * A fleet under a steady load goes through one fault. Each application has its own client, a live
 * config and a held lock. Requests arrive whether or not earlier ones have finished, and each takes
 * and releases a lock of its own.
 */
import { type AnyValues, type Hold, type LiveConfig, unwrap } from "../../openapi/client/index.ts";
import type { SdkProcess } from "./clients/sdk-process.ts";
import { type SdkWorld, scriptedWithSdk } from "./scripted-sdk.ts";

/**
 * The fleet stands for 1,000 applications with 200 requests a second, on nodes that each have
 * a part of a core. It is smaller, and the nodes are slower by the same factor.
 */
const applications = 50;
const scale = 1000 / applications;
const usualPerSecond = 200 / scale;

const ttlMs = 15_000;
/** A period is normal if 90% of its requests succeed promptly, and every config stays live. */
const periodMs = 5000;
const promptMs = 1000;
/** Long enough for a lock to expire after the cluster should have recovered. */
const observedMs = 25_000;

const bounds = {
  locksLost: 0,
  /** From the end of the fault to the end of the last period that was not normal. */
  slowForMs: 10_000,
  /** Those that the nodes accepted from the start of the fault, as a mean. */
  newConnectionsPerClient: 2,
  /**
   * The REST connections that calls other than renewals have opened. Real clients pay for their
   * handshakes too, so a few here are a storm there.
   */
  connectionsForCalls: 0,
  /** For the worst client, these two allow a socket and a REST connection to each node. */
  attemptsOfOneClient: 6,
  openConnectionsOfOneClient: 6,
};

export type Outcome = Readonly<Record<keyof typeof bounds, number>>;

/** Each resolves when its fault has ended. */
const faults = {
  "no fault": async () => undefined,
  "a pause of all nodes": async ({ cluster, pass }) => {
    for (const node of cluster.nodes) node.pause({ durationMs: 4000, keepsInbound: true });
    await pass(4000);
  },
  "a leader kill": async ({ cluster }) => cluster.leader().crash({ downMs: null }),
  "a silent leader": async ({ cluster }) =>
    cluster.leader().pause({ durationMs: 60_000, keepsInbound: true }),
  "a tenfold surge": async ({ pass }, fleet) => {
    fleet.requestsPerSecond = 10 * usualPerSecond;
    await pass(15_000);
    fleet.requestsPerSecond = usualPerSecond;
  },
} satisfies Record<string, (world: SdkWorld, fleet: Fleet) => Promise<void>>;

export type OverloadFault = keyof typeof faults;

export function exceededBounds(outcome: Outcome): string[] {
  return Object.entries(bounds)
    .filter(([name, bound]) => outcome[name] > bound)
    .map(([name, bound]) => `${name} is ${outcome[name]}, above ${bound}`);
}

/** Each node has the `slowness`-th part of a core. */
export async function runOverload(
  fault: OverloadFault,
  seed: number,
  slowness = 2,
): Promise<Outcome> {
  const world = await scriptedWithSdk(3, { seed });
  const { scheduler, nodes } = world.cluster;
  const fleet = new Fleet(world);
  await fleet.start();
  // The nodes become slow once every client has made a request, and so has its usual connections.
  await world.pass(periodMs);
  for (const node of nodes) node.process.api.work.costFactor = slowness * scale;
  await world.pass(periodMs + promptMs);
  if (!fleet.wasNormal(scheduler.nowMs - periodMs - promptMs))
    throw new Error("the cluster does not carry the usual load before the fault");

  const counts = fleet.applications.map(({ process }) => process.connections.counts);
  for (const count of counts) Object.assign(count, { attempts: 0, accepted: 0 });
  const openedFor = fleet.applications.map(({ process }) => process.connections.openedFor);
  for (const urls of openedFor) urls.length = 0;
  await faults[fault](world, fleet);
  const endedAtMs = scheduler.nowMs;
  await world.pass(observedMs + promptMs);

  let slowForMs = observedMs;
  while (slowForMs > 0 && fleet.wasNormal(endedAtMs + slowForMs - periodMs)) slowForMs -= periodMs;
  return {
    locksLost: fleet.applications.filter(({ hold }) => hold.signal.aborted).length,
    slowForMs,
    newConnectionsPerClient: counts.reduce((sum, { accepted }) => sum + accepted, 0) / applications,
    connectionsForCalls: openedFor.flat().filter((url) => !url.endsWith("/keepalive")).length,
    attemptsOfOneClient: Math.max(...counts.map(({ attempts }) => attempts)),
    openConnectionsOfOneClient: Math.max(...counts.map(({ openMax }) => openMax)),
  };
}

type Application = {
  readonly process: SdkProcess;
  readonly config: LiveConfig<AnyValues, undefined>;
  readonly hold: Hold;
};

class Fleet {
  readonly applications: Application[] = [];
  requestsPerSecond = usualPerSecond;
  readonly #world: SdkWorld;
  readonly #requests: { readonly atMs: number; readonly allLive: boolean; isPrompt: boolean }[] =
    [];

  constructor(world: SdkWorld) {
    this.#world = world;
  }

  /** Starts the applications one by one, and then the load. */
  async start(): Promise<void> {
    const { startProgram, resultOf, until, pass } = this.#world;
    for (let number = 0; number < applications; number++) {
      const process = startProgram();
      const config = process.client.config.live("app/");
      const acquired = await resultOf(process.client.locks.acquire(`leader/${number}`, { ttlMs }));
      await until(() => config.status.state === "live");
      this.applications.push({ process, config, hold: unwrap(acquired) });
      // Spreads the renewals over their interval.
      await pass(ttlMs / 3 / applications);
    }
    this.#scheduleRequest();
  }

  /** Whether the period that began at `fromMs` was normal. */
  wasNormal(fromMs: number): boolean {
    const requests = this.#requests.filter(
      ({ atMs }) => atMs >= fromMs && atMs < fromMs + periodMs,
    );
    const prompt = requests.filter(({ isPrompt }) => isPrompt);
    return prompt.length / requests.length >= 0.9 && requests.every(({ allLive }) => allLive);
  }

  #scheduleRequest(): void {
    this.#world.cluster.scheduler.after(1000 / this.requestsPerSecond, () => {
      const { process } = this.applications[this.#requests.length % applications];
      process.run(() => void this.#request(process));
      this.#scheduleRequest();
    });
  }

  async #request({ client }: SdkProcess): Promise<void> {
    const { scheduler } = this.#world.cluster;
    const allLive = this.applications.every(({ config }) => config.status.state === "live");
    const request = { atMs: scheduler.nowMs, allLive, isPrompt: false };
    const name = `order/${this.#requests.push(request)}`;
    const result = await client.locks.using(name, { ttlMs, waitMs: 5000 }, async () => undefined);
    request.isPrompt = result.ok && scheduler.nowMs - request.atMs < promptMs;
  }
}
