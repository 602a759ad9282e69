/**
 * An application on etcd: a session with a lock, and a range read followed by a watch. Like etcd's
 * Go client, it connects to every node, sends its calls to them in rotation, and renews the lease on
 * a stream.
 */
import { randomInt } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../../src/core/base/assert.ts";
import { EtcdClient, endOf } from "../compare/etcd-client.ts";
import type { Stream } from "../compare/grpc-client.ts";
import { Decoded, encode } from "../compare/protobuf.ts";
import type { Tally } from "./tally.ts";
import { type Application, type ApplicationPlan, configPrefix, nowMs } from "./workload.ts";

/** gRPC's first backoff before it connects again. */
const reconnectMs = 1_000;
/** The Go client repeats a renewal at this interval until one is acknowledged. */
const renewAgainMs = 500;
const retryMs = 50;

export class EtcdApplication implements Application {
  readonly #tally: Tally;
  readonly #nodes: { readonly url: string; client: EtcdClient; openedAtMs: number }[];
  #calls: number;
  #mark = 0;
  #isWatching = false;
  #fence: number | undefined;
  #deadlineMs = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor({ endpoints, lockName, ttlMs }: ApplicationPlan, tally: Tally) {
    this.#tally = tally;
    this.#nodes = endpoints.map((url) => ({
      url,
      client: new EtcdClient(url),
      openedAtMs: nowMs(),
    }));
    this.#calls = randomInt(endpoints.length);
    void this.#follow();
    void this.#hold(lockName, ttlMs);
  }

  mark = () => this.#mark;
  isLive = () => this.#isWatching;
  fence = () => this.#fence;
  hasLostLock = () => this.#fence !== undefined && nowMs() > this.#deadlineMs;

  close(): void {
    this.#isClosed = true;
    for (const { client } of this.#nodes) client.close();
  }

  #next(): EtcdClient {
    for (let tried = 1; ; tried++) {
      const node = at(this.#nodes, this.#calls++ % this.#nodes.length);
      if (!node.client.grpc.isOpen && nowMs() - node.openedAtMs > reconnectMs && !this.#isClosed)
        Object.assign(node, { client: new EtcdClient(node.url), openedAtMs: nowMs() });
      if (node.client.grpc.isOpen || tried === this.#nodes.length) return node.client;
    }
  }

  /** Repeats `call` until it succeeds, or the application is closed. */
  async #retry<Value>(
    operation: string,
    call: (client: EtcdClient) => Promise<Value>,
  ): Promise<Value | undefined> {
    while (!this.#isClosed) {
      try {
        return await call(this.#next());
      } catch (error) {
        this.#tally.countRetry(operation, error.message);
        await delay(retryMs);
      }
    }
    return undefined;
  }

  async #follow(): Promise<void> {
    const listed = await this.#retry("range", (client) => client.list(configPrefix));
    if (listed === undefined) return;
    let { revision } = listed;
    this.#mark = Number(new Decoded(at(listed.entries, listed.entries.length - 1)).text(5));

    const onMessage = (message: Buffer) => {
      this.#isWatching = true;
      for (const event of new Decoded(message).all(11)) {
        const entry = new Decoded(event).message(2);
        [revision, this.#mark] = [entry.number(3), Number(entry.text(5))];
        this.#tally.noteChange(this);
      }
    };
    await this.#retry("watch", async ({ grpc }) => {
      const range = encode([1, configPrefix], [2, endOf(configPrefix)], [3, revision + 1]);
      await new Promise<void>((onEnd) =>
        grpc.stream("/etcdserverpb.Watch/Watch", encode([1, range]), { onMessage, onEnd }),
      );
      if (this.#isWatching) this.#tally.count("away");
      this.#isWatching = false;
      throw new Error("the stream ended");
    });
  }

  async #hold(name: string, ttlMs: number): Promise<void> {
    this.#fence = await this.#retry("lock", async (client) => {
      const leaseId = await client.grant(ttlMs / 1000);
      const stop = this.#keepAlive(leaseId, ttlMs);
      try {
        return (await this.#next().lock(name, leaseId)).revision;
      } catch (error) {
        stop();
        throw error;
      }
    });
  }

  /** Returns a function that stops the renewals. */
  #keepAlive(leaseId: number, ttlMs: number): () => void {
    const request = encode([1, leaseId]);
    let stream: Stream | undefined;
    let timer: NodeJS.Timeout | undefined;
    const isOver = () => this.#isClosed || nowMs() > this.#deadlineMs;
    const renewIn = (delayMs: number) => {
      clearTimeout(timer);
      timer = setTimeout(renew, delayMs);
    };
    const events = {
      onMessage: (response: Buffer) => {
        if (isOver()) return;
        this.#deadlineMs = nowMs() + 1000 * new Decoded(response).number(3);
        renewIn(ttlMs / 3);
      },
      onEnd: () => {
        stream = undefined;
      },
    };
    const renew = () => {
      if (isOver()) return;
      if (stream !== undefined) stream.send(request);
      else stream = this.#next().grpc.stream("/etcdserverpb.Lease/LeaseKeepAlive", request, events);
      renewIn(renewAgainMs);
    };
    this.#deadlineMs = nowMs() + ttlMs;
    renew();
    return () => {
      clearTimeout(timer);
      stream?.end();
    };
  }
}
