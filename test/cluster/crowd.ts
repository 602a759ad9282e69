/**
 * This file puts crowds on a cluster, over Socket.IO: contenders for one lock, and leases that are renewed.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Socket } from "socket.io-client";
import { at } from "../../src/base/at.ts";
import { connected } from "./flood.ts";
import { call } from "./rest.ts";
import type { TestCluster } from "./test-cluster.ts";
import { until } from "./until.ts";

type Grant = { readonly leaseId: string; readonly fence: number };

/** Longer than any measurement. */
export const hourMs = 3_600_000;
/** Messages that are sent before their effect is awaited. */
const wave = 200;

/** Sockets that are spread over the nodes at `urls`. */
export class Crowd {
  readonly #url: string;
  readonly #sockets: readonly Socket[];

  static async connect(urls: readonly string[], sockets: number): Promise<Crowd> {
    return new Crowd(at(urls, 0), await inWaves(sockets, (index) => connected(at(urls, index % urls.length))));
  }

  private constructor(url: string, sockets: readonly Socket[]) {
    this.#url = url;
    this.#sockets = sockets;
  }

  /** The value in the acknowledgement of a message; throws when it is refused. */
  async ask<Value>(index: number, event: string, message: object): Promise<Value> {
    const ack = await at(this.#sockets, index % this.#sockets.length).emitWithAck(event, message);
    if (ack.ok !== true) throw new Error(`${event} was refused: ${JSON.stringify(ack)}`);
    return ack.value;
  }

  acquire(index: number, name: string): Promise<Grant> {
    return this.ask(index, "lock:acquire", { name, ttlMs: hourMs, waitMs: hourMs });
  }

  /** Lets `count` contenders wait for a lock that is taken, and settles when all are in its queue. */
  async queue(name: string, count: number, onGrant: (grant: Grant, index: number) => unknown): Promise<void> {
    for (let index = 0; index < count; index++) {
      // Who is refused is missed in the queue; who still waits when the sockets close is no failure.
      this.acquire(index, name).then(
        (grant) => onGrant(grant, index),
        () => undefined,
      );
      if ((index + 1) % wave !== 0 && index + 1 < count) continue;
      await until(`${index + 1} wait`, 30_000, async () => {
        const lock = await call(this.#url, { path: `/v1/locks/${name}` });
        return lock?.body["queueLength"] === index + 1 || undefined;
      });
    }
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.disconnect();
  }
}

/** Does `count` things, some at a time. */
export async function inWaves<Result>(count: number, one: (index: number) => Promise<Result>): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let from = 0; from < count; from += wave)
    results.push(...(await Promise.all(Array.from({ length: Math.min(wave, count - from) }, (_, index) => one(from + index)))));
  return results;
}

/** The value of a metric without labels. */
export async function metricOf(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return Number(new RegExp(`^${name}(?:\\{.*\\})? (.+)$`, "m").exec(text)?.[1]);
}

/** How many contend, how many handoffs are measured, and whether who has let go queues again. */
export type HandoffPlan = { readonly contenders: number; readonly handoffs: number; readonly again: boolean };

/** Each contender lets go as soon as it has the lock. */
export async function handOff(cluster: TestCluster, { contenders, handoffs, again }: HandoffPlan) {
  using crowd = await Crowd.connect(cluster.urls, Math.min(contenders, 99));
  const { apiUrl } = await cluster.leader();
  const name = `crowded-${contenders}`;
  const fences: number[] = [];
  let endedAtMs: number | undefined;
  const pass = async ({ leaseId, fence }: Grant, index: number): Promise<void> => {
    if (fences.push(fence) > handoffs) endedAtMs ??= performance.now();
    if (endedAtMs !== undefined) return;
    await crowd.ask(index, "lock:release", { name, leaseId, fence });
    if (again) await pass(await crowd.acquire(index, name), index);
  };
  let failure: unknown;
  const contend = (grant: Grant, index: number) =>
    void pass(grant, index).catch((error) => {
      failure = error;
    });
  const first = await crowd.acquire(0, name);
  await crowd.queue(name, contenders - 1, contend);
  const entriesBefore = await metricOf(apiUrl, "keyhold_raft_log_last_index");
  const startedAtMs = performance.now();
  contend(first, 0);
  const ended = await until("the last handoff", 300_000, () => {
    if (failure !== undefined) throw failure;
    return endedAtMs;
  });
  const entries = (await metricOf(apiUrl, "keyhold_raft_log_last_index")) - entriesBefore;
  return { fences, perSecond: (handoffs * 1000) / (ended - startedAtMs), entriesEach: entries / handoffs };
}

/** How many leases are renewed every five seconds, how many in one message, and for how long. */
export type RenewalPlan = { readonly leases: number; readonly batch: number; readonly seconds: number };

/** The share of a core that the leader takes, and took before it had a lease. Messages are spread evenly over time, and all go to the leader. */
export async function renewSteadily(cluster: TestCluster, { leases, batch, seconds }: RenewalPlan) {
  const everyMs = 5_000;
  const leader = await cluster.leader();
  await delay(2 * everyMs);
  const cpuAtFirst = leader.cpuSeconds();
  await delay(seconds * 1000);
  const idle = (leader.cpuSeconds() - cpuAtFirst) / seconds;
  const messages = Math.ceil(leases / batch);
  using crowd = await Crowd.connect([leader.apiUrl], Math.min(messages, 100));
  const ids = await inWaves(leases, async (index) => (await crowd.acquire(index, `leased/${index}`)).leaseId);
  const renewFor = async (ms: number) => {
    const [startedAtMs, cpuBefore] = [performance.now(), leader.cpuSeconds()];
    const sent: Promise<unknown>[] = [];
    for (let turn = 0; turn < (ms / everyMs) * messages; turn++) {
      const index = turn % messages;
      sent.push(crowd.ask(index, "lease:keepalive", { leaseIds: ids.slice(index * batch, (index + 1) * batch) }));
      const aheadMs = startedAtMs + ((turn + 1) * everyMs) / messages - performance.now();
      if (aheadMs > 0) await delay(aheadMs);
    }
    await Promise.all(sent);
    return ((leader.cpuSeconds() - cpuBefore) * 1000) / (performance.now() - startedAtMs);
  };
  await renewFor(2 * everyMs);
  return { idle, renewing: await renewFor(seconds * 1000) };
}
