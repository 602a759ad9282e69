import type { ConfigEntry, WatchEvent } from "../../../../openapi/client/index.ts";
import {
  type FencedError,
  type FencedRedis,
  type FenceProof,
  fencedRedis,
  type RedisScripts,
} from "../../../../openapi/redis/fenced-redis.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { isSensitive } from "../../shared/access/sensitive.ts";
import { isSkippedAsStaged } from "../../shared/changes/reserved-keys.ts";

/** `lost` means that Redis has lost data, through a flush, an eviction, a crash or a failover. */
export type Written = "written" | "lost";

/** Config keys under `prefix` are stored in Redis with `into` prepended. */
export type MirrorScope = {
  readonly prefix: string;
  readonly into: string;
  /** The prefixes whose keys are omitted as sensitive. */
  readonly sensitive?: readonly string[];
};

/** The mirror's revision, or null if it must be rebuilt. */
export type MirrorPosition = { readonly storeId: string; readonly revision: number } | null;

type ScriptArguments = NonNullable<Parameters<FencedRedis["eval"]>[3]>;

/** Keys per script. A script blocks Redis, here for a few milliseconds. */
const pageKeysMax = 200;

/**
 * Each heartbeat checks that this many pages of keys still exist, and the next one continues from
 * there.
 */
const auditPagesMax = 10;
const auditPageKeys = 1_000;

/** Rejects unless Redis accepts the mirror's writes. It changes nothing, so it needs no fence. */
export async function probe(redis: RedisScripts, into: string): Promise<void> {
  const { meta, keys, next, fence } = mirrorNames(into);
  await redis.eval('return redis.call("HDEL", KEYS[1], "")', 4, meta, keys, next, fence);
}

/** The Redis keys and the channel that the mirror itself uses. */
export function mirrorNames(into: string) {
  return {
    meta: `${into}__meta`,
    keys: `${into}__keys`,
    next: `${into}__next`,
    fence: `${into}__fence`,
    changes: `${into}__changes`,
  };
}

/**
 * Writes config to Redis. Each write is one script that checks the fencing token of `hold` and
 * never goes back to an older revision, so a paused bridge can do no harm. No method rejects.
 */
export class Mirror {
  readonly #redis: FencedRedis;
  readonly #hold: FenceProof;
  readonly #scope: MirrorScope;
  readonly #names: ReturnType<typeof mirrorNames>;
  /**
   * The latest revision that Redis confirmed. If it later shows an older one, it has lost writes.
   */
  #confirmed = 0;
  #auditCursor = "0";

  constructor(redis: RedisScripts, hold: FenceProof, scope: MirrorScope) {
    this.#names = mirrorNames(scope.into);
    this.#redis = fencedRedis(redis, { fenceKey: () => this.#names.fence });
    this.#hold = hold;
    this.#scope = scope;
  }

  /**
   * Fences off earlier bridges and returns their position. With `adoptStore`, takes over the mirror
   * of another store.
   */
  async claim(options: {
    readonly adoptStore: boolean;
  }): Promise<Result<MirrorPosition, FencedError>> {
    const claimed = await this.#redis.claim(this.#hold, options);
    if (!claimed.ok) return claimed;
    const read = await this.#run(
      'return redis.call("HMGET", KEYS[1], "storeId", "revision", "prefix", "omitted")',
      [this.#names.meta],
    );
    if (!read.ok) return read;
    const [storeId, revision, prefix, omitted] = read.value as readonly (string | null)[];
    // A mirror of another scope would permanently lack some keys and keep others.
    if (
      typeof storeId !== "string" ||
      typeof revision !== "string" ||
      prefix !== this.#scope.prefix ||
      (omitted ?? "[]") !== this.#omitted()
    )
      return ok(null);
    this.#confirmed = Number(revision);
    return ok({ storeId, revision: this.#confirmed });
  }

  /**
   * Rewrites all keys and deletes obsolete ones. Until it finishes, the mirror is inconsistent and
   * has no revision.
   */
  async replace(
    revision: number,
    entries: readonly ConfigEntry[],
  ): Promise<Result<Written, FencedError>> {
    const { meta, keys, next, changes } = this.#names;
    const begun = await this.#run(beginScript, [meta, keys, next], [this.#omitted()]);
    if (!begun.ok) return begun;
    const mirrored = entries.filter(({ key }) => this.#isMirrored(key));
    for (let at = 0; at < mirrored.length; at += pageKeysMax) {
      const page = mirrored.slice(at, at + pageKeysMax);
      const written = await this.#run(
        pageScript,
        [next, ...page.map(({ key }) => this.#scope.into + key)],
        page.map(bodyOf),
      );
      if (!written.ok) return written;
    }
    return this.#written(revision, {
      script: endScript,
      keys: [meta, keys, next],
      given: [changes, mirrored.length],
    });
  }

  /**
   * Writes the changes of one revision. It is idempotent, so it can be retried after a lost
   * response.
   */
  async change(
    revision: number,
    events: readonly WatchEvent[],
    currentAtMs = Date.now(),
  ): Promise<Result<Written, FencedError>> {
    const { meta, keys, changes } = this.#names;
    const changed = events
      .filter((event) => event.kind === "configPut" || event.kind === "configDeleted")
      .filter(({ key }) => this.#isMirrored(key));
    const names = changed.map(({ key }) => this.#scope.into + key);
    const operations = changed.flatMap((event) =>
      event.kind === "configPut" ? ["put", bodyOf(event)] : ["delete", ""],
    );
    const given = [changes, this.#confirmed, ...operations];
    return this.#written(revision, {
      script: changeScript,
      keys: [meta, keys, ...names],
      given,
      currentAtMs,
    });
  }

  /**
   * Looks for keys that Redis has evicted, then records that nothing has changed up to `revision`,
   * so that readers see how fresh the mirror is.
   */
  async heartbeat(revision: number): Promise<Result<Written, FencedError>> {
    const { meta, keys, changes } = this.#names;
    const confirmed = this.#confirmed;
    for (let page = 0; page < auditPagesMax; page++) {
      const audited = await this.#run(
        auditScript,
        [meta, keys],
        [this.#auditCursor, auditPageKeys],
      );
      if (!audited.ok) return audited;
      if (audited.value === "lost") return ok("lost");
      this.#auditCursor = String(audited.value);
      if (this.#auditCursor === "0") break;
    }
    return this.#written(revision, {
      script: heartbeatScript,
      keys: [meta, keys],
      given: [changes, confirmed],
    });
  }

  /** Runs a script that brings the mirror to `revision`. */
  async #written(
    revision: number,
    {
      script,
      keys,
      given,
      currentAtMs,
    }: {
      readonly script: string;
      readonly keys: readonly string[];
      readonly given: ScriptArguments;
      readonly currentAtMs?: number;
    },
  ): Promise<Result<Written, FencedError>> {
    const ran = await this.#run(script, keys, [...this.#stamp(revision, currentAtMs), ...given]);
    if (!ran.ok) return ran;
    if (ran.value === "lost") return ok("lost");
    this.#confirmed = Math.max(this.#confirmed, revision);
    return ok("written");
  }

  #run(script: string, keys: readonly string[], given: ScriptArguments = []) {
    return this.#redis.eval(this.#hold, script, keys, given);
  }

  #stamp(revision: number, currentAtMs = Date.now()): readonly string[] {
    return [
      String(revision),
      this.#hold.storeId,
      String(this.#hold.fence),
      new Date(currentAtMs).toISOString(),
      this.#scope.prefix,
    ];
  }

  /** The prefixes that the mirror lacks, as JSON. */
  #omitted(): string {
    const { prefix, sensitive = [] } = this.#scope;
    const skipsStaged = stagedRoot.startsWith(prefix) && isSkippedAsStaged(stagedRoot, prefix);
    return JSON.stringify([...(skipsStaged ? [stagedRoot] : []), ...sensitive]);
  }

  #isMirrored(key: string): boolean {
    const { prefix, into, sensitive = [] } = this.#scope;
    if (isSkippedAsStaged(key, prefix) || isSensitive(key, sensitive)) return false;
    // A key that collides with one of the mirror's own could overwrite the fencing token.
    return !Object.values(this.#names).includes(into + key);
  }
}

function bodyOf({
  value,
  contentType,
}: Pick<ConfigEntry, "value" | "contentType">): string | Uint8Array {
  if (value instanceof Uint8Array) return value;
  return typeof value === "string" && !/^application\/(.*\+)?json\b/.test(contentType)
    ? value
    : exactJson.stringify(value);
}

/**
 * Keys from an interrupted rebuild count as mirrored, so that this rebuild deletes those that are
 * obsolete.
 */
const beginScript = `
redis.call("HDEL", KEYS[1], "revision")
redis.call("HSET", KEYS[1], "omitted", ARGV[1])
redis.call("SUNIONSTORE", KEYS[2], KEYS[2], KEYS[3])
redis.call("DEL", KEYS[3])`;
const pageScript = `
for i = 2, #KEYS do
  redis.call("SET", KEYS[i], ARGV[i - 1])
  redis.call("SADD", KEYS[1], KEYS[i])
end`;
/**
 * In all scripts below, ARGV starts with the revision, store id, fencing token, time, prefix and
 * channel.
 */
const stampScript = `
redis.call("HSET", KEYS[1], "revision", ARGV[1], "storeId", ARGV[2], "fence", ARGV[3], "updatedAt", ARGV[4], "prefix", ARGV[5])
redis.call("HSET", KEYS[1], "keyCount", redis.call("SCARD", KEYS[2]))`;
/** ARGV[7] is the number of keys. If Redis has fewer, it lost pages during the rebuild. */
const endScript = `
if redis.call("SCARD", KEYS[3]) ~= tonumber(ARGV[7]) then return "lost" end
for _, key in ipairs(redis.call("SDIFF", KEYS[2], KEYS[3])) do redis.call("DEL", key) end
redis.call("DEL", KEYS[2])
if redis.call("EXISTS", KEYS[3]) == 1 then redis.call("RENAME", KEYS[3], KEYS[2]) end
${stampScript}
redis.call("PUBLISH", ARGV[6], ARGV[1])`;
/**
 * ARGV[7] is the last confirmed revision. If the set of keys was evicted, the keys of this change
 * start a new one, so that the rebuild deletes them if they are obsolete. Deleting the revision
 * shows readers and the next bridge that the mirror is incomplete.
 */
const knownScript = `
local known = redis.call("HGET", KEYS[1], "revision")
if not known or tonumber(known) < tonumber(ARGV[7]) then return "lost" end
if tonumber(redis.call("HGET", KEYS[1], "keyCount")) ~= redis.call("SCARD", KEYS[2]) then
  for i = 3, #KEYS do redis.call("SADD", KEYS[2], KEYS[i]) end
  redis.call("HDEL", KEYS[1], "revision")
  return "lost"
end`;
const changeScript = `${knownScript}
if tonumber(known) >= tonumber(ARGV[1]) then return "known" end
for i = 3, #KEYS do
  local at = 2 * i + 2
  if ARGV[at] == "put" then
    redis.call("SET", KEYS[i], ARGV[at + 1])
    redis.call("SADD", KEYS[2], KEYS[i])
  else
    redis.call("DEL", KEYS[i])
    redis.call("SREM", KEYS[2], KEYS[i])
  end
end
${stampScript}
redis.call("PUBLISH", ARGV[6], ARGV[1])`;
const heartbeatScript = `${knownScript}
if tonumber(known) > tonumber(ARGV[1]) then return "known" end
${stampScript}`;
/** Takes a cursor and a page size, and returns the next cursor. */
const auditScript = `
local page = redis.call("SSCAN", KEYS[2], ARGV[1], "COUNT", ARGV[2])
for _, key in ipairs(page[2]) do
  if redis.call("EXISTS", key) == 0 then
    redis.call("HDEL", KEYS[1], "revision")
    return "lost"
  end
end
return page[1]`;
