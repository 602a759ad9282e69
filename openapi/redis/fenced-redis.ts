/**
 * This file lets Redis check fences. Each write carries the fence of the hold under which it is made, and one script compares it with
 * the newest one that Redis has seen for that lock, and writes: a holder that was paused for an hour, and wakes up after the lock has
 * moved on, can do no harm.
 */
import { err, ok, type Result } from "../client/result.ts";
import { write } from "../client/unknown-options.ts";

/** What a script takes; bytes as a Buffer. */
export type RedisArgument = string | number | Uint8Array;

/** What is needed of a Redis client: `eval`, as ioredis has it. */
export type RedisScripts = {
  eval(script: string, keyCount: number, ...keysAndArguments: RedisArgument[]): Promise<unknown>;
};

/** What proves a hold: a `Hold` of `locks.acquire`, or the same fields handed over from another process. */
export type FenceProof = { readonly name: string; readonly fence: number; readonly storeId: string };

/** Why nothing was written, or may have been. */
export type FencedError =
  /** A later holder of the lock has written already: this one lost it. Nothing was written. */
  | { readonly code: "stale_fence"; readonly detail: string; readonly seen: number }
  /**
   * The fence is of another store than the one seen before: the cluster was restored or made again, and its fences cannot be compared.
   * Nothing was written. `claim` with `adoptStore` goes on with the new one.
   */
  | { readonly code: "store_changed"; readonly detail: string; readonly seen: string }
  /** Redis failed or did not answer. The write may have happened; `cause` is the client's error. */
  | { readonly code: "redis_failed"; readonly detail: string; readonly cause: unknown };

/** How fences are kept. */
export type FencedRedisOptions = {
  /**
   * Where the newest fence of a lock is kept; default `keyhold:fence:NAME`. In a Redis Cluster it must be in the slot of the keys that
   * are written with it, for example `{orders}:fence`.
   */
  readonly fenceKey?: (lock: string) => string;
};

/** Options of `set`. */
export type FencedSetOptions = { readonly ttlMs?: number };

/** Writes to Redis that need the newest fence. Every method settles with a result, and never rejects. */
export type FencedRedis = {
  /**
   * Shows Redis the fence before anything is written: from then on earlier holders are refused, whatever they write. With
   * `adoptStore`, a fence of another store than before is accepted, and those of the old one are refused.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   const claimed = await guarded.claim(hold);
   *   if (!claimed.ok) console.log("somebody else is at work:", claimed.error.code);
   * });
   * ```
   */
  claim(hold: FenceProof, options?: { readonly adoptStore?: boolean }): Promise<Result<void, FencedError>>;
  /**
   * Sets `key`, for `ttlMs` (1 or more) or for good.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   const written = await guarded.set(hold, "stock:17", "12 left", { ttlMs: 60_000 });
   *   if (!written.ok) console.log(written.error.code);
   * });
   * ```
   */
  set(hold: FenceProof, key: string, value: string | number, options?: FencedSetOptions): Promise<Result<void, FencedError>>;
  /**
   * Deletes keys; returns how many there were.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   const deleted = await guarded.del(hold, "stock:17", "stock:18");
   *   if (deleted.ok) console.log(deleted.value, "deleted");
   * });
   * ```
   */
  del(hold: FenceProof, ...keys: readonly string[]): Promise<Result<number, FencedError>>;
  /**
   * Sets fields of a hash; returns how many are new.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   await guarded.hset(hold, "stock", { 17: 12, 18: 0 });
   * });
   * ```
   */
  hset(hold: FenceProof, key: string, fields: Readonly<Record<string, string | number>>): Promise<Result<number, FencedError>>;
  /**
   * Runs a Lua script of yours in the same step as the comparison. It sees `KEYS` and `ARGV` as always. When it fails half way, what
   * it has written stays, as always in Redis.
   *
   * @example
   * ```ts
   * const guarded = fencedRedis(new Redis());
   * await client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
   *   const left = await guarded.eval(hold, 'return redis.call("DECRBY", KEYS[1], ARGV[1])', ["stock:17"], [3]);
   *   if (left.ok) console.log(left.value, "left");
   * });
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
 * Guards a Redis that a Keyhold lock protects. The newest fence of each lock is kept in Redis itself, for ever, beside the data: where
 * Redis loses one (a flush, an eviction, a failover to a replica that lags), it loses the other, and earlier fences pass again.
 *
 * @example
 * ```ts
 * const guarded = fencedRedis(new Redis());
 * await client.locks.using("stock/17", { ttlMs: 15_000 }, async (hold) => {
 *   const written = await guarded.set(hold, "stock:17", "12 left");
 *   if (!written.ok) console.log("not written:", written.error.code);
 * });
 * ```
 */
export function fencedRedis(redis: RedisScripts, options: FencedRedisOptions = {}): FencedRedis {
  const fenceKey = options.fenceKey ?? ((lock: string) => `keyhold:fence:${lock}`);
  const run = async <Value>(
    hold: FenceProof,
    step: {
      readonly script: string;
      readonly keys: readonly string[];
      readonly arguments: readonly RedisArgument[];
      readonly adoptStore?: boolean;
    },
  ): Promise<Result<Value, FencedError>> => {
    const proof = [hold.storeId, hold.fence, step.adoptStore === true ? 1 : 0];
    const keys = [fenceKey(hold.name), ...step.keys];
    try {
      const answer = await redis.eval(guarded(step.script), keys.length, ...keys, ...proof, ...step.arguments);
      return read<Value>(answer, hold);
    } catch (cause) {
      const detail = `Redis did not confirm the write, which may have happened: ${String(cause)}`;
      return err({ code: "redis_failed", detail, cause });
    }
  };
  return {
    claim: (hold, { adoptStore = false } = {}) => run(hold, { script: "", keys: [], arguments: [], adoptStore }),
    set: async (hold, key, value, given = {}) => {
      const unknown = write(0, "ttlMs").check([given]);
      if (unknown !== undefined)
        throw new TypeError(`fencedRedis.set does not support the option ${JSON.stringify(unknown)}. Its only option is ttlMs.`);
      const { ttlMs } = given;
      return run(hold, { script: setScript, keys: [key], arguments: [value, ...(ttlMs === undefined ? [] : [ttlMs])] });
    },
    del: (hold, ...keys) => run(hold, { script: deleteScript, keys, arguments: [] }),
    hset: (hold, key, fields) => run(hold, { script: hashScript, keys: [key], arguments: Object.entries(fields).flat() }),
    eval: (hold, script, keys, arguments_ = []) => run(hold, { script, keys, arguments: arguments_ }),
  };
}

const setScript = `
if ARGV[2] then redis.call("SET", KEYS[1], ARGV[1], "PX", ARGV[2]) else redis.call("SET", KEYS[1], ARGV[1]) end`;
// One by one: Lua unpacks a bounded number of values.
const deleteScript = `
local deleted = 0
for _, key in ipairs(KEYS) do deleted = deleted + redis.call("DEL", key) end
return deleted`;
const hashScript = `
local added = 0
for i = 1, #ARGV, 2 do added = added + redis.call("HSET", KEYS[1], ARGV[i], ARGV[i + 1]) end
return added`;

/**
 * `script` behind the comparison. The first key and the first three arguments are the guard's. Fences are compared as numbers, which
 * Lua holds exactly up to 2^53, as JavaScript does.
 */
function guarded(script: string): string {
  return `
local store = redis.call("HGET", KEYS[1], "storeId")
local fence = redis.call("HGET", KEYS[1], "fence")
local isNew = store ~= ARGV[1]
if type(store) == "string" and isNew and ARGV[3] ~= "1" then return {"store_changed", store} end
if not isNew and tonumber(fence) > tonumber(ARGV[2]) then return {"stale_fence", fence} end
if isNew or fence ~= ARGV[2] then redis.call("HSET", KEYS[1], "storeId", ARGV[1], "fence", ARGV[2]) end
local keys, arguments = {}, {}
for i = 2, #KEYS do keys[i - 1] = KEYS[i] end
for i = 4, #ARGV do arguments[i - 3] = ARGV[i] end
local function write(KEYS, ARGV)
${script}
end
return {"written", write(keys, arguments)}`;
}

function read<Value>(answer: unknown, hold: FenceProof): Result<Value, FencedError> {
  const [kind, value] = Array.isArray(answer) ? (answer as readonly unknown[]) : [];
  if (kind === "written") return ok((value ?? undefined) as Value);
  if (kind === "stale_fence") {
    const seen = Number(value);
    const detail = `${hold.name} has been held under fence ${seen} since, so nothing is written under ${hold.fence}`;
    return err({ code: "stale_fence", detail, seen });
  }
  if (kind === "store_changed") {
    const detail = `the fences of ${hold.name} were of store ${String(value)} before; claim with adoptStore goes on with ${hold.storeId}`;
    return err({ code: "store_changed", detail, seen: String(value) });
  }
  return err({ code: "redis_failed", detail: "Redis answered something unknown", cause: answer });
}
