/**
 * Redis writes that check the fencing token.
 *
 * @category Optional
 * @module
 */
import { conditionOrTtlIn } from "../client/arguments/option-names.ts";
import { err, ok, type Result } from "../client/result.ts";

/** An argument to a script. A Uint8Array or Buffer is sent as its bytes. */
export type RedisArgument = string | number | Uint8Array;

/** The part of a Redis client that is used: `eval`, with the signature that ioredis has. */
export type RedisScripts = {
  eval(script: string, keyCount: number, ...keysAndArguments: RedisArgument[]): Promise<unknown>;
};

/** A `Hold` from `locks.acquire`, or the same fields received from another process. */
export type FenceProof = {
  readonly name: string;
  readonly fence: number;
  readonly storeId: string;
};

/** The errors of a fenced write. */
export type FencedError =
  /** A later holder has already written, so this hold has lost the lock. Nothing was written. */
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
   * write, for example `{orders}:fence`.
   */
  readonly fenceKey?: (lock: string) => string;
};

/** Options of `set`. */
export type FencedSetOptions = { readonly ttlMs?: number };

/**
 * Redis writes that are guarded by a fencing token. Each fails with `stale_fence` if Redis has seen
 * a higher token. Failures are returned as results; only an unsupported option rejects.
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
   * fails midway keeps the writes that it has made.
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
 * failover to a lagging replica), earlier tokens are accepted again.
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
      const reply = await redis.eval(
        guarded(step.script),
        keys.length,
        ...keys,
        ...proof,
        ...step.arguments.map(sendable),
      );
      return read<Value>(reply, hold);
    } catch (cause) {
      const detail = `Redis did not confirm the write, which may have taken effect: ${String(cause)}`;
      return err({ code: "redis_failed", detail, cause });
    }
  };
  return {
    claim: (hold, { adoptStore = false } = {}) =>
      run(hold, { script: "", keys: [], arguments: [], adoptStore }),
    set: async (hold, key, value, given = {}) => {
      const unknown = conditionOrTtlIn(given, "ttlMs");
      if (unknown !== undefined)
        throw new TypeError(
          `fencedRedis.set does not support the option ${JSON.stringify(unknown)}. Its only option is ttlMs.`,
        );
      const { ttlMs } = given;
      return run(hold, {
        script: setScript,
        keys: [key],
        arguments: [value, ...(ttlMs === undefined ? [] : [ttlMs])],
      });
    },
    del: (hold, ...keys) => run(hold, { script: deleteScript, keys, arguments: [] }),
    hset: (hold, key, fields) =>
      run(hold, { script: hashScript, keys: [key], arguments: Object.entries(fields).flat() }),
    eval: (hold, script, keys, arguments_ = []) =>
      run(hold, { script, keys, arguments: arguments_ }),
  };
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

/**
 * Wraps `script` in the fencing check, so that both run atomically. The first key and the first
 * three arguments belong to the check. Fencing tokens are compared as numbers, which are exact up
 * to 2^53 in both Lua and JavaScript.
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
local result = write(keys, arguments)
if type(result) == "table" and type(result.err) == "string" then return {"script_failed", result.err} end
return {"written", result}`;
}

function read<Value>(reply: unknown, hold: FenceProof): Result<Value, FencedError> {
  const [kind, value] = Array.isArray(reply) ? (reply as readonly unknown[]) : [];
  if (kind === "written") return ok((value ?? undefined) as Value);
  if (kind === "script_failed") {
    const detail = `The script returned an error, and keeps any writes that it made before: ${String(value)}`;
    return err({ code: "redis_failed", detail, cause: new Error(String(value)) });
  }
  if (kind === "stale_fence") {
    const seen = Number(value);
    const detail = `Nothing was written: fence ${hold.fence} is stale, because Redis has seen fence ${seen} for ${hold.name}`;
    return err({ code: "stale_fence", detail, seen });
  }
  if (kind === "store_changed") {
    const detail = `Redis has fences for ${hold.name} from store ${String(value)}. To switch to store ${hold.storeId}, call claim with adoptStore`;
    return err({ code: "store_changed", detail, seen: String(value) });
  }
  return err({ code: "redis_failed", detail: "Redis returned an unexpected reply", cause: reply });
}
