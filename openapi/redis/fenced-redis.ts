/**
 * Redis writes that check the fencing token.
 *
 * @category Optional
 * @module
 */
import {
  anything,
  callback,
  checkArguments,
  digits,
  flag,
  isObject,
  kind,
  object,
  required,
  withChecks,
  write,
} from "../client/arguments/arguments.ts";
import { fencingOf } from "../client/locks/fences.ts";
import { err, ok, type Result } from "../client/result.ts";
import { beginCall, guarded, type Mode, receiptMinutes } from "./guard.ts";

/** An argument to a script. A Uint8Array or Buffer is sent as its bytes. */
export type RedisArgument = string | number | Uint8Array;

/** The part of a Redis client that is used: `eval`, with the signature that ioredis has. */
export type RedisScripts = {
  eval(script: string, keyCount: number, ...keysAndArguments: RedisArgument[]): Promise<unknown>;
};

/** The hold of one or several locks, or the same fields received from another process. */
export type FenceProof = {
  readonly name: string;
  readonly fence: number;
  readonly storeId: string;
  readonly fences?: ReadonlyMap<string, number>;
};

/** The errors of a fenced write. */
export type FencedError =
  /**
   * A later holder has written with the fence `seen`. Or the hold is known to be lost, and `seen` is
   * its own fence. Nothing was written.
   */
  | { readonly code: "stale_fence"; readonly detail: string; readonly seen: number }
  /**
   * The fencing token comes from a different store, because the cluster was restored or recreated,
   * and cannot be compared. Nothing was written. Call `claim` with `adoptStore` to switch to the
   * new store.
   */
  | { readonly code: "store_changed"; readonly detail: string; readonly seen: string }
  /**
   * Redis failed, did not respond, or the script returned an error. The write may have taken
   * effect; `cause` is the error.
   */
  | { readonly code: "redis_failed"; readonly detail: string; readonly cause: unknown };

/** Options of `fencedRedis`. */
export type FencedRedisOptions = {
  /**
   * Returns the Redis key that stores a lock's highest fencing token. Default:
   * `keyhold:fence:NAME`. In Redis Cluster, it must be in the same hash slot as the keys that you
   * write and as those of the hold's other locks, for example `{orders}:fence:NAME`. Include the
   * lock's name, because locks that share a key reject each other's holders.
   */
  readonly fenceKey?: (lock: string) => string;
};

/** Options of `set`. */
export type FencedSetOptions = { readonly ttlMs?: number };

/**
 * Redis writes that are guarded by a fencing token. Each fails with `stale_fence` if Redis has seen
 * a higher token. A call runs at most once, even if the Redis client resends it. Failures are
 * returned as results. A call rejects with a TypeError for a shared lock, an unknown option, or a
 * value that is not a string, a finite number or bytes.
 */
export type FencedRedis = {
  /**
   * Records the fencing token in Redis without writing data, so that earlier holders are rejected
   * from now on. With `adoptStore`, it accepts a token from a different store, and rejects the old
   * store's tokens afterwards.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await unwrap(client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   await unwrap(guarded.claim(hold)); // fails if a newer holder exists
   * }));
   * ```
   */
  claim(
    hold: FenceProof,
    options?: { readonly adoptStore?: boolean },
  ): Promise<Result<void, FencedError>>;
  /**
   * Sets `key`. It expires after `ttlMs` (at least 1), or never by default.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await unwrap(client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   await unwrap(guarded.set(hold, "stock:17", "12 left", { ttlMs: 60_000 }));
   * }));
   * ```
   */
  set(
    hold: FenceProof,
    key: string,
    value: string | number,
    options?: FencedSetOptions,
  ): Promise<Result<void, FencedError>>;
  /**
   * Deletes keys, and returns how many existed.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await unwrap(client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   console.log(await unwrap(guarded.del(hold, "stock:17", "stock:18")), "deleted");
   * }));
   * ```
   */
  del(hold: FenceProof, ...keys: readonly string[]): Promise<Result<number, FencedError>>;
  /**
   * Sets fields of a hash, and returns how many were new.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await unwrap(client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   await unwrap(guarded.hset(hold, "stock", { 17: 12, 18: 0 }));
   * }));
   * ```
   */
  hset(
    hold: FenceProof,
    key: string,
    fields: Readonly<Record<string, string | number>>,
  ): Promise<Result<number, FencedError>>;
  /**
   * Runs your Lua script atomically with the fencing check. It sees `KEYS` and `ARGV` as usual. If
   * it raises or returns an error, the result is `redis_failed`. As always in Redis, a script that
   * fails midway keeps the writes that it has made. It may start with a `#!lua` line.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await unwrap(client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   const left = await unwrap(guarded.eval(hold, 'return redis.call("DECRBY", KEYS[1], ARGV[1])', ["stock:17"], [3]));
   *   console.log(left, "left");
   * }));
   * ```
   */
  eval(
    hold: FenceProof,
    script: string,
    keys: readonly string[],
    arguments_?: readonly RedisArgument[],
  ): Promise<Result<unknown, FencedError>>;
};

/**
 * Wraps a Redis client so that Redis checks fencing tokens. Each lock's highest token is stored
 * permanently in Redis, next to the data. If Redis loses it (through a flush, an eviction or a
 * failover to a lagging replica), earlier tokens are accepted again. Throws TypeError for a client
 * of node-redis, whose `eval` has another signature.
 *
 * @example
 * ```ts
 * const guarded = fencedRedis(new Redis());
 * await unwrap(client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
 *   await unwrap(guarded.set(hold, "stock:17", "12 left"));
 * }));
 * ```
 */
export function fencedRedis(redis: RedisScripts, options: FencedRedisOptions = {}): FencedRedis {
  if (isNodeRedis(redis))
    throw new TypeError(
      "fencedRedis needs the eval method of ioredis, and this is a client of node-redis. Use ioredis.",
    );
  checkArguments(
    "fencedRedis",
    { redis: anything, options: object({ fenceKey: callback }) },
    redis,
    options,
  );
  const fenceKey = options.fenceKey ?? ((lock: string) => `keyhold:fence:${lock}`);
  const run = <Value>(hold: FenceProof, step: Step) => runStep<Value>(redis, fenceKey, hold, step);
  const claim: FencedRedis["claim"] = (hold, given) => {
    const mode = given?.adoptStore === true ? "adopt" : "write";
    return run(hold, { script: "", keys: [], arguments: [], mode });
  };
  const methods: FencedRedis = {
    claim,
    set: (hold, key, value, { ttlMs } = {}) =>
      run(hold, {
        script: setScript,
        keys: [key],
        arguments: [value, ...(ttlMs === undefined ? [] : [ttlMs])],
      }),
    del: (hold, ...keys) => run(hold, { script: deleteScript, keys, arguments: [], mode: "free" }),
    hset: (hold, key, fields) =>
      run(hold, { script: hashScript, keys: [key], arguments: Object.entries(fields).flat() }),
    eval: async (hold, script, keys, arguments_ = []) => {
      // Such a script can check the fence, but cannot raise it.
      if (/^#!.*\bno-writes\b/.test(script)) {
        const claimed = await claim(hold);
        if (!claimed.ok) return claimed;
      }
      return run(hold, { script, keys, arguments: arguments_ });
    },
  };
  return withChecks(methods, signatures, "fencedRedis.");
}

/** A program may have given such a client an `eval` of its own. */
function isNodeRedis(redis: RedisScripts): boolean {
  const { isOpen, evalSha } = (redis ?? {}) as { isOpen?: unknown; evalSha?: unknown };
  return typeof isOpen === "boolean" && evalSha !== undefined && !Object.hasOwn(redis, "eval");
}

/** ioredis would store anything else as text such as "[object Object]", "NaN" or "". */
function isStorable(value: unknown): boolean {
  return (
    /^(string|bigint|boolean)$/.test(typeof value) ||
    Number.isFinite(value) ||
    ArrayBuffer.isView(value)
  );
}

const hold = anything;
const storable = required(kind("a string, a finite number or bytes", isStorable));
const fields = kind(
  "an object whose fields are strings, finite numbers or bytes",
  (given) => isObject(given) && Object.values(given as object).every(isStorable),
);
const signatures = {
  claim: write({ hold, options: object({ adoptStore: flag }) }),
  set: write({ hold, key: storable, value: storable, options: object({ ttlMs: digits }) }),
  del: write({ hold }),
  hset: write({ hold, key: storable, fields: required(fields) }),
  eval: write({ hold, script: storable }),
};

type Step = {
  readonly script: string;
  readonly keys: readonly string[];
  readonly arguments: readonly RedisArgument[];
  readonly mode?: Mode;
};

type Lock = Pick<FenceProof, "name" | "fence">;

async function runStep<Value>(
  redis: RedisScripts,
  fenceKey: (lock: string) => string,
  hold: FenceProof,
  step: Step,
): Promise<Result<Value, FencedError>> {
  const { storeId, fences, objection, loss } = fencingOf(hold);
  if (objection !== undefined) throw new TypeError(`fencedRedis ${objection}`);
  // Locks that share a key count with their highest fence, or the hold would reject itself.
  const byKey = new Map<string, Lock>();
  for (const [name, fence] of fences) {
    const key = fenceKey(name);
    const other = byKey.get(key);
    if (other === undefined || other.fence < fence) byKey.set(key, { name, fence });
  }
  const locks = [...byKey.values()];
  const keys = [...byKey.keys(), ...step.keys];

  const lost = loss();
  const sentAtMs = Date.now();
  const { slot, stamp, end } = beginCall(redis, keys[0] as string);
  try {
    const reply = await redis.eval(
      guarded(step.script),
      keys.length,
      ...keys,
      storeId,
      lost === undefined ? (step.mode ?? "write") : "lost",
      slot,
      stamp,
      locks.length,
      ...locks.map(({ fence }) => fence),
      ...step.arguments.map(sendable),
    );
    return read<Value>(reply, { storeId, locks, lost, sentAtMs });
  } catch (cause) {
    const detail = String(cause).includes("CROSSSLOT")
      ? `Nothing was written: Redis Cluster needs the written keys and ${[...byKey.keys()].join(", ")} in one hash slot. Give them the same hash tag, with the option fenceKey. ${String(cause)}`
      : `Redis did not confirm the write, which may have taken effect: ${String(cause)}`;
    return err({ code: "redis_failed", detail, cause });
  } finally {
    end();
  }
}

/** ioredis sends only a Buffer as bytes, and any other Uint8Array as the text "1,2,255". */
function sendable(argument: RedisArgument): RedisArgument {
  return ArrayBuffer.isView(argument) && typeof Buffer === "function"
    ? Buffer.from(argument)
    : argument;
}

const setScript = `
if ARGV[2] then redis.call("SET", KEYS[1], ARGV[1], "PX", ARGV[2]) else redis.call("SET", KEYS[1], ARGV[1]) end`;
// One key at a time, because Lua's `unpack` has a size limit.
const deleteScript = `
local deleted = 0
for _, key in ipairs(KEYS) do deleted = deleted + redis.call("DEL", key) end
return deleted`;
const hashScript = `
local added = 0
for i = 1, #ARGV, 2 do added = added + redis.call("HSET", KEYS[1], ARGV[i], ARGV[i + 1]) end
return added`;

type Sent = {
  readonly storeId: string;
  readonly locks: readonly Lock[];
  readonly lost: Error | undefined;
  readonly sentAtMs: number;
};

function read<Value>(reply: unknown, sent: Sent): Result<Value, FencedError> {
  const [kind, value, position = 1] = Array.isArray(reply)
    ? (reply as readonly unknown[])
    : [reply];
  if (kind === "written") return ok((value ?? undefined) as Value);
  if (kind === "resent")
    return typeof value === "string"
      ? ok((value === "nil" ? undefined : Math.trunc(Number(value))) as Value)
      : failed("The script has run once, but its reply was lost");
  if (kind === "script_failed") {
    const detail = `The script returned an error, and keeps any writes that it made before: ${String(value)}`;
    return failed(detail, new Error(String(value)));
  }
  if (kind !== "lost" && kind !== "stale_fence" && kind !== "store_changed")
    return failed("Redis returned an unexpected reply", reply);

  // The other half of a receipt's lifetime allows for clocks that differ.
  if (sent.lost === undefined && Date.now() - sent.sentAtMs > (receiptMinutes / 2) * 60_000)
    return failed(`Redis replied ${kind} so late that an earlier attempt may have taken effect`);
  const { name, fence } = sent.locks[Number(position) - 1] as Lock;
  if (kind === "store_changed") {
    const detail = `Redis has fences for ${name} from store ${String(value)}. To switch to store ${sent.storeId}, call claim with adoptStore`;
    return err({ code: "store_changed", detail, seen: String(value) });
  }
  const seen = Number(value ?? fence);
  const why =
    kind === "lost"
      ? `the hold of ${name} is lost: ${sent.lost?.message}`
      : `Redis has seen fence ${seen} for ${name}`;
  const detail = `Nothing was written: fence ${fence} is stale, because ${why}`;
  return err({ code: "stale_fence", detail, seen });
}

function failed(detail: string, cause: unknown = new Error(detail)): Result<never, FencedError> {
  return err({ code: "redis_failed", detail, cause });
}
