/**
 * This file keeps a mirror of config in Redis. Any number of bridges may run: the one that holds their lock writes, and the others wait for it.
 */
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { Hold, KeyholdClient, WatchOptions } from "../../../openapi/client/index.ts";
import type { FencedError, RedisScripts } from "../../../openapi/redis/fenced-redis.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { RedisMisconfigured, reasonOf } from "./connection.ts";
import { Mirror, type MirrorPosition, probe, type Written } from "./mirror.ts";

/** What is mirrored, where to, and what one bridge is given. */
export type BridgeOptions = {
  readonly client: KeyholdClient;
  readonly redis: RedisScripts;
  /** Of config keys. */
  readonly prefix: string;
  /** Stands before each key in Redis. */
  readonly into: string;
  /** Go on with a mirror that was made from another store. */
  readonly adoptStore: boolean;
  /** Of the lock: a bridge that died is replaced after so long. */
  readonly ttlMs: number;
  readonly signal: AbortSignal;
  /** Told when something changes that an operator wants to know. */
  readonly say: (line: string) => void;
  readonly counts: BridgeCounts;
};

/** What a bridge has done since its start; times in ms since 1970. */
export type BridgeCounts = { isActive: boolean; revision: number; writes: number; failures: number; lastWriteMs: number };

const waitMs = 3_600_000;
const pauseMs = 1_000;
/** How often Redis is told that the mirror is fresh; a flush or an eviction is noticed as soon. */
const beatMs = 2_000;

/** A failure that only an operator can fix. */
type BridgeFailure = { readonly exit: "usage" | "conflict"; readonly why: string };

/** Mirrors until `signal` aborts. A bridge competes for the lock only while it can write to Redis, so that it never blocks one that can. */
export async function runBridge(options: BridgeOptions): Promise<Result<void, BridgeFailure>> {
  const { client, prefix, into, ttlMs, signal, say, counts } = options;
  const lock = `keyhold/bridge/redis/${into}`;
  const owner = `bridge on ${hostname()}, process ${process.pid}`;
  while (!signal.aborted) {
    const usable = await untilWritable(options);
    if (!usable.ok || signal.aborted) return usable;
    let acquired = await client.locks.acquire(lock, { ttlMs, owner, signal });
    if (!acquired.ok && acquired.error.code === "lock_held") {
      say("Another bridge is active. Waiting on standby.");
      acquired = await client.locks.acquire(lock, { ttlMs, waitMs, owner, signal });
    }
    if (!acquired.ok) {
      if (signal.aborted) break;
      if (acquired.error.code !== "wait_timeout") say(`Cannot acquire the lock ${lock}: ${acquired.error.detail}`);
      await pause(signal);
      continue;
    }
    const hold = acquired.value;
    say(`Mirroring ${prefix === "" ? "all keys" : prefix} into ${into} (fence ${hold.fence}).`);
    counts.isActive = true;
    const ended = await whileHeld(hold, options);
    counts.isActive = false;
    await hold.release();
    if (!ended.ok) return ended;
  }
  return ok(undefined);
}

async function untilWritable(options: BridgeOptions): Promise<Result<void, BridgeFailure>> {
  const { signal, say, counts, into } = options;
  let said = "";
  while (!signal.aborted) {
    const failure = await writeFailure(options);
    if (failure === undefined) break;
    const why = reasonOf(failure);
    if (failure instanceof RedisMisconfigured) return err({ exit: "usage", why });
    if (why.startsWith("CROSSSLOT"))
      return err({ exit: "usage", why: `in Redis Cluster, --into needs a hash tag such as '{keyhold}:', but it is '${into}'` });
    counts.failures += 1;
    if (why !== said) say(`Cannot write to Redis: ${why}. Retrying without the bridge's lock.`);
    said = why;
    await pause(signal);
  }
  return ok(undefined);
}

function writeFailure({ redis, into }: BridgeOptions): Promise<unknown> {
  return probe(redis, into).catch((error: unknown) => error);
}

/** Why a round of mirroring ended: `again` when the next one can do better. */
type RoundEnd = { readonly kind: "again" | "fatal"; readonly why: string };

async function whileHeld(hold: Hold, options: BridgeOptions): Promise<Result<void, BridgeFailure>> {
  const { signal, say, counts } = options;
  const over = AbortSignal.any([signal, hold.signal]);
  let said = "";
  while (!over.aborted) {
    const { kind, why } = await mirrorOnce(hold, options, over);
    if (over.aborted) break;
    if (kind === "fatal") return err({ exit: "conflict", why });
    counts.failures += 1;
    if (why !== said) say(`${why}. Retrying.`);
    said = why;
    await pause(over);
    if (!over.aborted && (await writeFailure(options)) !== undefined) return ok(undefined);
  }
  if (!signal.aborted) say("Lost the bridge's lock. Another bridge may take over.");
  return ok(undefined);
}

/** Follows the store from where the mirror is, until something goes wrong. */
async function mirrorOnce(hold: Hold, options: BridgeOptions, over: AbortSignal): Promise<RoundEnd> {
  const { client, redis, prefix, into, adoptStore } = options;
  const mirror = new Mirror(redis, hold, { prefix, into });
  const claimed = await mirror.claim({ adoptStore });
  if (!claimed.ok) return endOf(claimed.error);
  const round = new AbortController();
  const signal = AbortSignal.any([over, round.signal]);
  const progress = new Progress(mirror, options.counts, claimed.value);
  const beating = progress.beatEvery(beatMs, signal).then((end) => {
    round.abort();
    return end;
  });
  const end = await follow(client.watch({ prefix, ...startAt(claimed.value, hold), resync: true, signal }), mirror, progress);
  round.abort();
  // A heartbeat that outlived its round could reopen the connection after the bridge has stopped.
  const beatEnd = await beating;
  return end ?? beatEnd ?? { kind: "again", why: "The watch was closed" };
}

function startAt(position: MirrorPosition, { storeId }: Hold): Pick<WatchOptions, "from" | "storeId"> {
  if (position === null || position.storeId !== storeId) return { from: "snapshot" };
  return { from: { revision: position.revision + 1 }, storeId };
}

async function follow(
  watch: ReturnType<KeyholdClient["watch"]>,
  mirror: Mirror,
  progress: Progress,
): Promise<RoundEnd | undefined> {
  for await (const item of watch) {
    if (item.kind === "failed") return { kind: "again", why: `The watch failed: ${item.error.detail}` };
    const { revision } = item;
    let written: Result<Written | undefined, FencedError> = ok("written");
    if (item.kind === "snapshot") {
      progress.pause();
      written = await mirror.replace(revision, item.config);
    }
    if (item.kind === "events") written = await mirror.change(revision, item.events);
    if (!written.ok) return endOf(written.error);
    if (written.value === "lost") return emptied;
    progress.reached(revision, { isWritten: item.kind === "snapshot" || item.kind === "events" });
  }
  return undefined;
}

const emptied: RoundEnd = { kind: "again", why: "Redis lost all or part of the mirror, so it will be rebuilt" };

function endOf(error: FencedError): RoundEnd {
  if (error.code === "redis_failed") return { kind: "again", why: error.detail };
  // A later bridge writes already; the hold is about to notice.
  if (error.code === "stale_fence") return { kind: "again", why: error.detail };
  return {
    kind: "fatal",
    why: `the mirror in Redis was made from another store (${error.seen}): pass --adopt-store to mirror this store instead`,
  };
}

/** How far the mirror is. It tells Redis so now and then, unless a snapshot is being written. */
class Progress {
  readonly #mirror: Mirror;
  readonly #counts: BridgeCounts;
  #revision: number | null;

  constructor(mirror: Mirror, counts: BridgeCounts, position: MirrorPosition) {
    this.#mirror = mirror;
    this.#counts = counts;
    this.#revision = position?.revision ?? null;
  }

  pause(): void {
    this.#revision = null;
  }

  /** Everything up to `revision` is in Redis. Unless something was written for that, only the next beat asks Redis itself. */
  reached(revision: number, { isWritten }: { readonly isWritten: boolean }): void {
    this.#revision = revision;
    this.#counts.revision = revision;
    if (!isWritten) return;
    this.#counts.writes += 1;
    this.#counts.lastWriteMs = Date.now();
  }

  /** Settles when a beat fails, or with nothing when `signal` aborts. */
  async beatEvery(everyMs: number, signal: AbortSignal): Promise<RoundEnd | undefined> {
    for (;;) {
      await pause(signal, everyMs);
      if (signal.aborted) return undefined;
      if (this.#revision === null) continue;
      const beaten = await this.#mirror.beat(this.#revision);
      if (!beaten.ok) return endOf(beaten.error);
      // A snapshot may have begun meanwhile, which takes the revision away.
      if (beaten.value === "lost" && this.#revision !== null) return emptied;
      if (beaten.value === "written") this.#counts.lastWriteMs = Date.now();
    }
  }
}

async function pause(signal: AbortSignal, ms = pauseMs): Promise<void> {
  await delay(ms, undefined, { signal }).catch(() => undefined);
}
