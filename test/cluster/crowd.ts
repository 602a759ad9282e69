/** Socket.IO workloads with many clients: contenders for one lock, and lease renewals. */
import type { Socket } from "socket.io-client";
import { at } from "../../src/core/base/assert.ts";
import type { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";
import { connected } from "./flood.ts";
import { call } from "./rest.ts";

type Grant = { readonly leaseId: string; readonly fence: number };

/** Longer than any measurement. */
export const hourMs = 3_600_000;
/** How many messages are sent before waiting for their effect. */
const wave = 200;

/** Sockets that are spread over the nodes at `urls`. */
export class Crowd {
  readonly #url: string;
  readonly #sockets: readonly Socket[];

  static async connect(urls: readonly string[], sockets: number): Promise<Crowd> {
    return new Crowd(
      at(urls, 0),
      await inWaves(sockets, (index) => connected(at(urls, index % urls.length))),
    );
  }

  private constructor(url: string, sockets: readonly Socket[]) {
    this.#url = url;
    this.#sockets = sockets;
  }

  /** Sends a message and returns its acknowledgement's value. Throws if it is rejected. */
  async ask<Value>(index: number, event: string, message: object): Promise<Value> {
    const ack = await at(this.#sockets, index % this.#sockets.length).emitWithAck(event, message);
    if (ack.ok !== true) throw new Error(`${event} was refused: ${JSON.stringify(ack)}`);
    return ack.value;
  }

  acquire(index: number, name: string): Promise<Grant> {
    return this.ask(index, "lock:acquire", { name, ttlMs: hourMs, waitMs: hourMs });
  }

  /** Queues `count` contenders for a held lock, and resolves when all are waiting. */
  async queue(
    name: string,
    count: number,
    onGrant: (grant: Grant, index: number) => unknown,
  ): Promise<void> {
    for (let index = 0; index < count; index++) {
      // A rejection shows in the queue length. A wait that ends with the socket is no failure.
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

/** Runs `count` tasks in batches. */
export async function inWaves<Result>(
  count: number,
  one: (index: number) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (let from = 0; from < count; from += wave)
    results.push(
      ...(await Promise.all(
        Array.from({ length: Math.min(wave, count - from) }, (_, index) => one(from + index)),
      )),
    );
  return results;
}

/** The value of a metric without labels. */
export async function metricOf(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return Number(new RegExp(`^${name}(?:\\{.*\\})? (.+)$`, "m").exec(text)?.[1]);
}

/** With `again`, a contender rejoins the queue after it releases the lock. */
export type HandoffPlan = {
  readonly contenders: number;
  readonly handoffs: number;
  readonly again: boolean;
};

/** Measures handoffs. Each contender releases the lock as soon as it is granted. */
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
  return {
    fences,
    perSecond: (handoffs * 1000) / (ended - startedAtMs),
    entriesEach: entries / handoffs,
  };
}
