import { isDeepStrictEqual } from "node:util";
import type { Hold, KeyholdClient, WatchOptions } from "../../../../openapi/client/index.ts";
import type { FencedError, RedisScripts } from "../../../../openapi/redis/fenced-redis.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import {
  followMasking,
  type Masking,
  type MaskingFlags,
  type Position,
  readMasking,
} from "../cluster/masking.ts";
import { pause, type StandbyOptions, whileElected } from "../cluster/standby.ts";
import { CommandError, expected, fail } from "../terminal/command-error.ts";
import { noticeWatchStatus } from "../terminal/retry-notices.ts";
import { reasonOf } from "./connection.ts";
import { Mirror, type MirrorPosition, probe, type Written } from "./mirror.ts";

export type BridgeOptions = StandbyOptions & {
  readonly redis: RedisScripts;
  /** The prefix of the config keys to mirror. */
  readonly prefix: string;
  /** The prefix added to each key in Redis. */
  readonly into: string;
  /** Take over a mirror that was made from another store. */
  readonly adoptStore: boolean;
  /** What to do with sensitive keys. Without a choice, the bridge stops if it could meet one. */
  readonly flags?: MaskingFlags;
  readonly counts: BridgeCounts;
};

/** The bridge's metrics. `lastWriteMs` is Unix time. */
export type BridgeCounts = {
  isActive: boolean;
  revision: number;
  writes: number;
  failures: number;
  lastWriteMs: number;
};

/** The heartbeat marks the mirror as fresh, and detects a flush or an eviction. */
const heartbeatMs = 2_000;

/**
 * Mirrors config into Redis until `signal` aborts. Of several bridges, the one that holds the lock
 * writes. A bridge competes for the lock only while it can write to Redis, so that it never blocks
 * one that can. It fails only for a cause that an operator must fix.
 */
export function runBridge(options: BridgeOptions): Promise<void> {
  const { prefix, into, say, counts } = options;
  return whileElected(options, {
    noun: "bridge",
    lock: `keyhold/bridge/redis/${into}`,
    untilReady: () => untilWritable(options),
    work: async (hold, over) => {
      say(`Mirroring ${prefix === "" ? "all keys" : prefix} into ${into} (fence ${hold.fence}).`);
      counts.isActive = true;
      await whileHeld(hold, options, over).finally(() => {
        counts.isActive = false;
      });
    },
  });
}

async function untilWritable(options: BridgeOptions): Promise<void> {
  const { signal, say, counts, into } = options;
  // A standby must not find out only when it has to take over.
  omittedBy(await readMasking(sourceOf(options), { signal }), options);
  let lastLogged = "";
  while (!signal.aborted) {
    const failure = await writeFailure(options);
    if (failure === undefined) break;
    if (failure instanceof CommandError) throw failure;
    const why = reasonOf(failure);
    if (why.startsWith("CROSSSLOT"))
      fail(
        "usage",
        `in Redis Cluster, --into needs a hash tag such as '{keyhold}:', but it is '${into}'`,
      );
    counts.failures += 1;
    if (why !== lastLogged)
      say(`Cannot write to Redis: ${why}. Retrying without the bridge's lock.`);
    lastLogged = why;
    await pause(signal);
  }
}

function writeFailure({ redis, into }: BridgeOptions): Promise<unknown> {
  return probe(redis, into).catch((error: unknown) => error);
}

/** Why a round of mirroring ended, if the next one may succeed. */
type RoundEnd = string;

async function whileHeld(hold: Hold, options: BridgeOptions, over: AbortSignal): Promise<void> {
  const { say, counts } = options;
  let lastLogged = "";
  while (!over.aborted) {
    let why = "";
    try {
      why = await mirrorOnce(hold, options, over);
    } catch (error) {
      // After a stop or a lost lock, the mirror is no longer this bridge's concern.
      if (!over.aborted || !(error instanceof CommandError)) throw error;
    }
    if (over.aborted) break;
    counts.failures += 1;
    if (why !== lastLogged) say(`${why}. Retrying.`);
    lastLogged = why;
    await pause(over);
    if (!over.aborted && (await writeFailure(options)) !== undefined) return;
  }
}

function sourceOf({ client, flags = {} }: BridgeOptions) {
  return { client, flags };
}

/** The sensitive prefixes to leave out. While they are unknown, nothing is mirrored. */
function omittedBy(
  masking: Masking,
  { prefix }: BridgeOptions,
): Result<readonly string[], RoundEnd> {
  try {
    return ok(masking.omittedUnder(prefix).toSorted());
  } catch (error) {
    const { message } = expected(error);
    if (masking.sensitive.ok) fail("usage", `${message}, which also removes them from the mirror`);
    return err(`Not mirroring: ${message.replace(/\.$/, "")}`);
  }
}

/** Ends the round if the policies at a watch item are not those that it has started with. */
type CheckPolicies = (item: Position) => Promise<RoundEnd | undefined>;

/** Watches the store from the mirror's position until an error occurs. */
async function mirrorOnce(
  hold: Hold,
  options: BridgeOptions,
  over: AbortSignal,
): Promise<RoundEnd> {
  const { client, redis, prefix, into, adoptStore } = options;
  const source = sourceOf(options);
  const sensitive = omittedBy(await readMasking(source, { signal: over }), options);
  if (!sensitive.ok) return sensitive.error;
  const mirror = new Mirror(redis, hold, { prefix, into, sensitive: sensitive.value });
  const claimed = await mirror.claim({ adoptStore });
  if (!claimed.ok) return endOf(claimed.error);
  const round = new AbortController();
  const signal = AbortSignal.any([over, round.signal]);
  const maskingAt = followMasking(source, { prefix, signal });
  const check: CheckPolicies = async (item) => {
    const current = omittedBy(await maskingAt(item), options);
    if (!current.ok) return current.error;
    if (isDeepStrictEqual(current.value, sensitive.value)) return undefined;
    return "The sensitive prefixes changed, so the mirror will be rebuilt";
  };
  const progress = new Progress(mirror, options.counts, claimed.value);
  const heartbeats = progress.sendHeartbeats(heartbeatMs, signal).finally(() => round.abort());
  const onStatus = (state: "live" | "away") => {
    noticeWatchStatus(state);
    progress.isLive = state === "live";
  };
  const watch = client.watch({
    prefix,
    ...startAt(claimed.value, hold),
    resync: true,
    whole: true,
    onStatus,
    signal,
  });
  const following = follow(watch, mirror, progress, check).finally(() => round.abort());
  // A heartbeat that outlived its round could reopen the connection after the bridge has stopped.
  await Promise.allSettled([following, heartbeats]);
  return (await following) ?? (await heartbeats) ?? "The watch was closed";
}

function startAt(
  position: MirrorPosition,
  { storeId }: Hold,
): Pick<WatchOptions, "from" | "storeId"> {
  if (position === null || position.storeId !== storeId) return { from: "snapshot" };
  return { from: { revision: position.revision + 1 }, storeId };
}

async function follow(
  watch: ReturnType<KeyholdClient["watch"]>,
  mirror: Mirror,
  progress: Progress,
  check: CheckPolicies,
): Promise<RoundEnd | undefined> {
  for await (const item of watch) {
    if (item.kind === "failed") return `The watch failed: ${item.error.detail}`;
    const { revision } = item;
    // Also without a change of a key: a policy can mask keys that are already in the mirror.
    const end = await check(item);
    if (end !== undefined) return end;
    let written: Result<Written | undefined, FencedError> = ok("written");
    if (item.kind === "snapshot") {
      progress.pause();
      written = await mirror.replace(revision, item.config);
    }
    // A watch that is catching up knows only that the mirror was current when the change was made.
    const currentAtMs = item.kind === "events" && !progress.isLive ? item.wallTimeMs : Date.now();
    if (item.kind === "events") written = await mirror.change(revision, item.events, currentAtMs);
    if (!written.ok) return endOf(written.error);
    if (written.value === "lost") return emptied;
    progress.reached(
      revision,
      item.kind === "snapshot" || item.kind === "events" ? currentAtMs : undefined,
    );
  }
  return undefined;
}

const emptied: RoundEnd = "Redis lost all or part of the mirror, so it will be rebuilt";

function endOf(error: FencedError): RoundEnd {
  if (error.code === "redis_failed") return error.detail;
  // A newer bridge is already writing. The hold will notice soon.
  if (error.code === "stale_fence") return error.detail;
  fail(
    "conflict",
    `the mirror in Redis was made from another store (${error.seen}): pass --adopt-store to mirror this store instead`,
  );
}

/**
 * Tracks the mirror's revision and sends heartbeats, except while a snapshot is being written or
 * the watch is not live.
 */
class Progress {
  isLive = false;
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

  /**
   * Records that Redis has everything up to `revision`. If nothing was written, only the next
   * heartbeat confirms it.
   */
  reached(revision: number, currentAtMs: number | undefined): void {
    this.#revision = revision;
    this.#counts.revision = revision;
    if (currentAtMs === undefined) return;
    this.#counts.writes += 1;
    this.#counts.lastWriteMs = currentAtMs;
  }

  /** Resolves when a heartbeat fails, or with undefined when `signal` aborts. */
  async sendHeartbeats(everyMs: number, signal: AbortSignal): Promise<RoundEnd | undefined> {
    for (;;) {
      await pause(signal, everyMs);
      if (signal.aborted) return undefined;
      if (this.#revision === null || !this.isLive) continue;
      const result = await this.#mirror.heartbeat(this.#revision);
      if (!result.ok) return endOf(result.error);
      // A snapshot may have started meanwhile, which clears the revision.
      if (result.value === "lost" && this.#revision !== null) return emptied;
      if (result.value === "written") this.#counts.lastWriteMs = Date.now();
    }
  }
}
