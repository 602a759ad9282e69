import { setTimeout as delay } from "node:timers/promises";
import type { KeyholdClient } from "../../openapi/client/client.ts";
import type { PutOptions } from "../../openapi/client/config/keys.ts";
import { pagesOf } from "../../openapi/client/connection/calls.ts";
import { isRetryable } from "../../openapi/client/errors.ts";
import type { Hold } from "../../openapi/client/locks/hold.ts";
import { unwrap } from "../../openapi/client/result.ts";
import type { WatchEvent } from "../../openapi/client/watches/cursor.ts";
import { at, messageOf } from "../../src/core/base/assert.ts";
import { until } from "../kit/until.ts";
import type { Expectation, KeyOutput } from "../simulation/clients/history.ts";
import type { RandomStream } from "../simulation/world/random.ts";
import { type Cluster, stuckMs } from "./cluster.ts";
import { type Change, type Fence, now, type PutOutput, type Recorder } from "./history.ts";
import { nodeNames } from "./network.ts";

/** Each workload writes the keys under its name. */
export const workloadNames = ["probe", "ledger", "cas", "fenced"];

/** Faults write large values here. No check follows these keys. */
export const bulkPrefix = "bulk/";

const probeIntervalMs = 160;
const lockTtlMs = 3000;

/** The errors that a fault may cause, besides the retryable ones. Any other is a failure. */
const expectedCodes = new Set([
  "unreachable",
  "not_holder",
  "wait_timeout",
  "lease_gone",
  "lock_lost",
]);

type Actor = { readonly id: number; readonly client: KeyholdClient };
type PutRequest = {
  readonly key: string;
  readonly expectation?: Expectation;
  readonly guard?: Fence;
  readonly timeoutMs?: number;
};

/** The paced SDK clients. They record what they see, and leave the judgement to the checkers. */
export class Workloads {
  /**
   * While large values displace history, a watcher that paused could not resume, and writes may
   * find the store full.
   */
  isUnderBulkLoad = false;
  readonly #cluster: Cluster;
  readonly #recorder: Recorder;
  readonly #random: RandomStream;
  readonly #running = new Set<Promise<unknown>>();
  /** The last revision that each watcher received. */
  readonly #watched = new Map<string, number>();
  /** The fenced resource: the highest fencing token that it has accepted for each lock. */
  readonly #highestFences = new Map<string, number>();
  #token = "";
  #actors = 0;
  #values = 0;
  #isStopping = false;

  constructor(cluster: Cluster, recorder: Recorder, random: RandomStream) {
    this.#cluster = cluster;
    this.#recorder = recorder;
    this.#random = random;
  }

  async start(admin: KeyholdClient): Promise<void> {
    const role = admin.identity.putRole("workload", [
      { kind: "config", verbs: ["read", "write"] },
      { kind: "lock", verbs: ["read", "acquire"] },
    ]);
    await unwrap(role);
    await unwrap(admin.identity.putPrincipal("workload", ["workload"]));
    this.#token = (await unwrap(admin.identity.createToken({ principal: "workload" }))).token;

    void this.#watch("steady", () => undefined);
    void this.#watch("resuming", () => {
      const pause = new AbortController();
      const pauseUnlessBulk = () =>
        this.isUnderBulkLoad ? setTimeout(pauseUnlessBulk, 1000) : pause.abort();
      setTimeout(pauseUnlessBulk, this.#random.integer(2000, 20_000));
      return pause.signal;
    });

    // A client that is pinned to a node keeps using it in a minority, where a stale read or a lost
    // write would come from.
    const pinned = nodeNames.map((name) => this.#actor([name]));
    let probes = 0;
    // The probes do not wait for each other, so that a node that hangs cannot hide a leader
    // elsewhere.
    this.#repeat(probeIntervalMs, async () => {
      const actor = at(pinned, probes++ % pinned.length);
      this.#track(this.#put(actor, { key: `probe/${actor.id}`, timeoutMs: 2000 }));
    });
    for (const actor of [
      ...nodeNames.map((name) => this.#actor([name])),
      this.#actor(),
      this.#actor(),
    ]) {
      this.#repeat(this.#random.integer(900, 1100), () => this.#compareAndSet(actor));
    }
    const writer = this.#actor();
    this.#repeat(500, () =>
      this.#put(writer, { key: `ledger/${this.#values}`, expectation: { kind: "absent" } }),
    );
    for (const lock of ["a", "a", "a", "b", "b"]) {
      const actor = this.#actor();
      this.#repeat(300, () => this.#useLock(actor, lock));
    }
  }

  /**
   * Starts the live configs and the holders that never release. The earlier release made them no
   * promise.
   */
  startObservers(): void {
    for (const [index, names] of [
      ...nodeNames.map((name) => [name]),
      nodeNames,
      nodeNames,
      nodeNames,
    ].entries()) {
      const isPinned = names.length === 1;
      const observer = isPinned ? `the client of ${names[0]}` : `client ${index}`;
      const live = this.#actor(names).client.config.live("probe/");
      this.#repeat(500, async () => {
        const isLive = live.status.state === "live";
        this.#recorder.record({
          kind: "live",
          observer,
          isPinned,
          isLive,
          revision: live.revision ?? 0,
        });
      });
    }
    for (const ttlMs of [3000, 12_000]) {
      const actor = this.#actor();
      this.#repeat(300, () => this.#keepLock(actor, ttlMs));
    }
  }

  /** Resolves once no watcher needs history from before `revision`. */
  async untilWatched(revision: number): Promise<void> {
    await until(
      "the watchers catch up",
      stuckMs,
      () => Math.min(...this.#watched.values()) >= revision || undefined,
    );
  }

  /**
   * Stops the writers, waits until the watchers have caught up, and records what each node holds.
   */
  async finish(): Promise<void> {
    this.#isStopping = true;
    this.#recorder.record({ kind: "stopped", cpuSeconds: this.#cluster.cpuSeconds() });
    while (this.#running.size > 0) await Promise.all(this.#running);
    const last = await this.#put(this.#actor(), { key: "probe/last", timeoutMs: stuckMs });
    if (last.kind !== "written") throw new Error(`the last write failed: ${JSON.stringify(last)}`);
    for (const node of nodeNames) {
      const contents = await contentsOf(this.#actor([node]).client, last.revision);
      this.#recorder.record({ kind: "finalState", node, ...contents });
    }
    await this.untilWatched(last.revision);
  }

  #actor(names?: readonly string[]): Actor {
    return { id: ++this.#actors, client: this.#cluster.client(this.#token, names) };
  }

  #track(work: Promise<unknown>): void {
    const tracked = work
      .catch((error) => this.#recorder.fail(`a client threw: ${messageOf(error)}`))
      .finally(() => this.#running.delete(tracked));
    this.#running.add(tracked);
  }

  #repeat(pauseMs: number, step: () => Promise<unknown>): void {
    const loop = async () => {
      while (!this.#isStopping) {
        await step();
        await delay(pauseMs);
      }
    };
    this.#track(loop());
  }

  #checkError(
    operation: string,
    { code, detail }: { readonly code: string; readonly detail?: string },
  ): void {
    if (code === "quota_exceeded" && this.isUnderBulkLoad) return;
    if (!isRetryable(code) && !expectedCodes.has(code))
      this.#recorder.fail(`${operation} failed with ${code}: ${detail}`);
  }

  async #put(
    { id, client }: Actor,
    { key, expectation = { kind: "none" }, guard, timeoutMs }: PutRequest,
  ): Promise<PutOutput> {
    const value = `v${this.#values++}`;
    const options: PutOptions = {
      ...(expectation.kind === "matches" && { expect: { revision: expectation.revision } }),
      ...(expectation.kind === "absent" && { expect: "absent" }),
      ...(guard && { guard: { name: guard.lock, fence: guard.fence } }),
      ...(timeoutMs && { timeoutMs }),
    };
    this.#recorder.record({
      kind: "put",
      client: id,
      key,
      value,
      expectation,
      ...(guard && { guard }),
    });
    const result = await client.config.put(key, value, options);
    let output: PutOutput;
    if (result.ok) output = { kind: "written", revision: result.value.modRevision };
    else if (result.error.code === "revision_mismatch")
      output = { kind: "mismatch", actual: result.error.actual };
    else {
      this.#checkError(`the write of ${key}`, result.error);
      output =
        result.error.code === "outcome_unknown"
          ? { kind: "unknown" }
          : { kind: "rejected", code: result.error.code };
    }
    this.#recorder.record({ kind: "putResult", value, output });
    return output;
  }

  async #compareAndSet(actor: Actor): Promise<void> {
    // A new key every minute keeps each linearizability search small.
    const key = `cas/${Math.floor(now() / 60_000)}`;
    const calledAt = now();
    const read = await actor.client.config.get(key, { timeoutMs: 3000 });
    if (!read.ok && read.error.code !== "key_not_found")
      return this.#checkError(`the read of ${key}`, read.error);
    const seen = read.ok
      ? { value: String(read.value.value), revision: read.value.modRevision }
      : undefined;
    const output: KeyOutput = { kind: "read", ...(seen ?? { value: null, revision: 0 }) };
    this.#recorder.record({ kind: "get", client: actor.id, key, calledAt, output });
    await delay(this.#random.integer(0, 100));
    await this.#put(actor, {
      key,
      expectation: seen ? { kind: "matches", ...seen } : { kind: "absent" },
      timeoutMs: 3000,
    });
  }

  async #useLock(actor: Actor, lock: string): Promise<void> {
    // A stalled holder stops renewing and writes after its lease has expired, as a paused process
    // would.
    const isStalled = this.#random.chance(0.02);
    const options = { ttlMs: lockTtlMs, waitMs: 10_000, ...(isStalled && { renewForMs: 1 }) };
    const acquired = await actor.client.locks.acquire(lock, options);
    if (!acquired.ok) return this.#checkError(`the acquire of ${lock}`, acquired.error);
    const hold = acquired.value;
    const guard = { lock, fence: hold.fence };
    const from = now();
    // Some holds outlast their TTL, so they depend on renewals.
    const workMs =
      isStalled || this.#random.chance(0.03) ? lockTtlMs * 1.5 : this.#random.integer(200, 1000);
    this.#writeResource(hold);
    const heldUntil = await lastHeldAt(hold, workMs);
    if (heldUntil !== undefined)
      this.#recorder.record({ kind: "hold", ...guard, from, until: heldUntil });
    this.#writeResource(hold);
    await this.#put(actor, { key: `fenced/${lock}`, guard });
    await hold.release();
  }

  async #keepLock({ client }: Actor, ttlMs: number): Promise<void> {
    const acquired = await client.locks.acquire(`kept-${ttlMs}`, { ttlMs, waitMs: 10_000 });
    if (!acquired.ok) return this.#checkError("the acquire of a lock to keep", acquired.error);
    const hold = acquired.value;
    const from = now();
    while (!this.#isStopping && !hold.signal.aborted) await delay(50);
    this.#recorder.record({ kind: "tenure", ttlMs, from, isLost: hold.signal.aborted });
    await hold.release();
  }

  #writeResource(hold: Hold): void {
    const { name: lock, fence } = hold;
    const isAccepted = fence >= (this.#highestFences.get(lock) ?? 0);
    if (isAccepted) this.#highestFences.set(lock, fence);
    this.#recorder.record({
      kind: "resource",
      lock,
      fence,
      isAccepted,
      isHeld: hold.remainingMs() > 0,
    });
  }

  /**
   * Watches from the first revision on. Whenever the signal aborts, a new client resumes after the
   * last revision.
   */
  async #watch(watcher: string, nextSignal: () => AbortSignal | undefined): Promise<void> {
    const targets = [
      ...workloadNames.map((name) => ({ kind: "config", prefix: `${name}/` }) as const),
      { kind: "lock", prefix: "" },
    ] as const;
    this.#watched.set(watcher, 0);
    for (;;) {
      const { client } = this.#actor();
      const signal = nextSignal();
      const from = { revision: (this.#watched.get(watcher) ?? 0) + 1 };
      for await (const item of client.watch({ targets, from, ...(signal && { signal }) })) {
        if (item.kind === "failed")
          this.#recorder.fail(`the ${watcher} watch failed: ${JSON.stringify(item.error)}`);
        if (item.kind !== "events") continue;
        this.#watched.set(watcher, item.revision);
        this.#recorder.record({
          kind: "watched",
          watcher,
          revision: item.revision,
          changes: item.events.flatMap(changeOf),
        });
      }
      client.close();
      await delay(this.#random.integer(100, 3000));
    }
  }
}

/**
 * Waits for `durationMs`, and returns the last time at which the SDK still reported the lock as
 * held.
 */
async function lastHeldAt(hold: Hold, durationMs: number): Promise<number | undefined> {
  const end = now() + durationMs;
  let heldAt: number | undefined;
  for (;;) {
    const time = now();
    if (hold.remainingMs() > 0) heldAt = time;
    if (time >= end) return heldAt;
    await delay(Math.min(100, end - time + 1));
  }
}

function changeOf(event: WatchEvent): Change[] {
  if (event.kind === "configPut")
    return [{ kind: "put", key: event.key, value: String(event.value), version: event.version }];
  if (event.kind === "lockGranted")
    return [{ kind: "granted", lock: event.name, fence: event.fence }];
  if (event.kind === "lockReleased")
    return [{ kind: "released", lock: event.name, fence: event.fence }];
  return [];
}

/** All keys of the client's node, from its local state once that has reached `minRevision`. */
export async function contentsOf(
  client: KeyholdClient,
  minRevision: number,
): Promise<{ revision: number; entries: [string, string][] }> {
  const contents = { revision: 0, entries: [] as [string, string][] };
  const options = { limit: 1000, consistency: "stale", minRevision, timeoutMs: stuckMs } as const;
  for await (const result of pagesOf((next) => client.config.list({ ...options, ...next }))) {
    const page = unwrap(result);
    contents.revision = page.revision;
    for (const { key, value } of page.items)
      if (!key.startsWith(bulkPrefix)) contents.entries.push([key, String(value)]);
  }
  return contents;
}
