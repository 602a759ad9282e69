/**
 * This file writes config into a Redis for readers that have only that. Each write is one script, which compares the fence of the bridge's
 * lock first (a paused bridge can do no harm) and never goes back to an older revision.
 */
import type { ConfigEntry, WatchEvent } from "../../../openapi/client/index.ts";
import {
  type FencedError,
  type FencedRedis,
  type FenceProof,
  fencedRedis,
  type RedisScripts,
} from "../../../openapi/redis/fenced-redis.ts";
import { exactJson } from "../../base/exact-json.ts";
import { ok, type Result } from "../../base/result.ts";

/** What a write found: `lost` when Redis no longer has all that it had, after a flush, an eviction, a crash or a failover. */
export type Written = "written" | "lost";

/** What is mirrored: config keys that begin with `prefix`, with `into` before each in Redis. */
export type MirrorPlace = { readonly prefix: string; readonly into: string };

/** How far the mirror is; null when it must be made anew. */
export type MirrorPosition = { readonly storeId: string; readonly revision: number } | null;

type ScriptArguments = NonNullable<Parameters<FencedRedis["eval"]>[3]>;

/** Keys that are set by one script: some milliseconds in which Redis answers nobody else. */
const pageKeysMax = 200;

/** Each heartbeat checks that this many pages of keys still exist, and the next one continues from there. */
const auditPagesMax = 10;
const auditPageKeys = 1_000;

/** Rejects unless Redis accepts the mirror's writes. It changes nothing, so it needs no fence. */
export async function probe(redis: RedisScripts, into: string): Promise<void> {
  const { meta, keys, next, fence } = mirrorNames(into);
  await redis.eval('return redis.call("HDEL", KEYS[1], "")', 4, meta, keys, next, fence);
}

/** The names in Redis that are not those of config keys. */
export function mirrorNames(into: string) {
  return {
    meta: `${into}__meta`,
    keys: `${into}__keys`,
    next: `${into}__next`,
    fence: `${into}__fence`,
    changes: `${into}__changes`,
  };
}

/** One mirror, written under `hold`. No method rejects. */
export class Mirror {
  readonly #redis: FencedRedis;
  readonly #hold: FenceProof;
  readonly #place: MirrorPlace;
  readonly #names: ReturnType<typeof mirrorNames>;
  /** The newest revision that Redis is known to have had. Where it shows an older one, it has lost what came between. */
  #confirmed = 0;
  #auditCursor = "0";

  constructor(redis: RedisScripts, hold: FenceProof, place: MirrorPlace) {
    this.#names = mirrorNames(place.into);
    this.#redis = fencedRedis(redis, { fenceKey: () => this.#names.fence });
    this.#hold = hold;
    this.#place = place;
  }

  /** Keeps earlier bridges out, and says how far they came. With `adoptStore`, a mirror of another store is taken over. */
  async claim(options: { readonly adoptStore: boolean }): Promise<Result<MirrorPosition, FencedError>> {
    const claimed = await this.#redis.claim(this.#hold, options);
    if (!claimed.ok) return claimed;
    const read = await this.#run('return redis.call("HMGET", KEYS[1], "storeId", "revision", "prefix")', [this.#names.meta]);
    if (!read.ok) return read;
    const [storeId, revision, prefix] = read.value as readonly (string | null)[];
    // A mirror of another prefix lacks keys that will not change, and has others for ever.
    if (typeof storeId !== "string" || typeof revision !== "string" || prefix !== this.#place.prefix) return ok(null);
    this.#confirmed = Number(revision);
    return ok({ storeId, revision: this.#confirmed });
  }

  /** Writes everything anew, and deletes what is no longer there. Until it has ended, the mirror has no revision: what it shows is a mixture. */
  async replace(revision: number, entries: readonly ConfigEntry[]): Promise<Result<Written, FencedError>> {
    const { meta, keys, next, changes } = this.#names;
    const begun = await this.#run(beginScript, [meta, keys, next]);
    if (!begun.ok) return begun;
    const mirrored = entries.filter(({ key }) => this.#isMirrored(key));
    for (let at = 0; at < mirrored.length; at += pageKeysMax) {
      const page = mirrored.slice(at, at + pageKeysMax);
      const written = await this.#run(pageScript, [next, ...page.map(({ key }) => this.#place.into + key)], page.map(bodyOf));
      if (!written.ok) return written;
    }
    return this.#written(revision, { script: endScript, keys: [meta, keys, next], given: [changes, mirrored.length] });
  }

  /** Writes the changes of one revision. Said again after an answer that was lost, it changes nothing. */
  async change(revision: number, events: readonly WatchEvent[]): Promise<Result<Written, FencedError>> {
    const { meta, keys, changes } = this.#names;
    const changed = events
      .filter((event) => event.kind === "configPut" || event.kind === "configDeleted")
      .filter(({ key }) => this.#isMirrored(key));
    const names = changed.map(({ key }) => this.#place.into + key);
    const operations = changed.flatMap((event) => (event.kind === "configPut" ? ["put", bodyOf(event)] : ["delete", ""]));
    const given = [changes, this.#confirmed, ...operations];
    return this.#written(revision, { script: changeScript, keys: [meta, keys, ...names], given });
  }

  /** Looks for keys that Redis has evicted, then records that nothing has changed up to `revision`, so that readers see how fresh the mirror is. */
  async beat(revision: number): Promise<Result<Written, FencedError>> {
    const { meta, keys, changes } = this.#names;
    const confirmed = this.#confirmed;
    for (let page = 0; page < auditPagesMax; page++) {
      const audited = await this.#run(auditScript, [meta, keys], [this.#auditCursor, auditPageKeys]);
      if (!audited.ok) return audited;
      if (audited.value === "lost") return ok("lost");
      this.#auditCursor = String(audited.value);
      if (this.#auditCursor === "0") break;
    }
    return this.#written(revision, { script: beatScript, keys: [meta, keys], given: [changes, confirmed] });
  }

  /** Runs a script that ends with the mirror at `revision`. */
  async #written(
    revision: number,
    { script, keys, given }: { readonly script: string; readonly keys: readonly string[]; readonly given: ScriptArguments },
  ): Promise<Result<Written, FencedError>> {
    const ran = await this.#run(script, keys, [...this.#stamp(revision), ...given]);
    if (!ran.ok) return ran;
    if (ran.value === "lost") return ok("lost");
    this.#confirmed = Math.max(this.#confirmed, revision);
    return ok("written");
  }

  #run(script: string, keys: readonly string[], given: ScriptArguments = []) {
    return this.#redis.eval(this.#hold, script, keys, given);
  }

  #stamp(revision: number): readonly string[] {
    return [String(revision), this.#hold.storeId, String(this.#hold.fence), new Date().toISOString(), this.#place.prefix];
  }

  /** A key whose place in Redis the mirror itself needs is left out: its value would take the place of the fence. */
  #isMirrored(key: string): boolean {
    return !Object.values(this.#names).includes(this.#place.into + key);
  }
}

/** JSON as JSON, text as text, bytes as bytes. */
function bodyOf({ value, contentType }: Pick<ConfigEntry, "value" | "contentType">): string | Uint8Array {
  if (value instanceof Uint8Array) return value;
  return typeof value === "string" && !/^application\/(.*\+)?json\b/.test(contentType) ? value : exactJson.stringify(value);
}

/** What a replacement wrote that was broken off counts as mirrored, so that the next one deletes it where it is no longer there. */
const beginScript = `
redis.call("HDEL", KEYS[1], "revision")
redis.call("SUNIONSTORE", KEYS[2], KEYS[2], KEYS[3])
redis.call("DEL", KEYS[3])`;
const pageScript = `
for i = 2, #KEYS do
  redis.call("SET", KEYS[i], ARGV[i - 1])
  redis.call("SADD", KEYS[1], KEYS[i])
end`;
/** The arguments of all that follow begin with revision, store, fence, time, prefix, and the channel of changes. */
const stampScript = `
redis.call("HSET", KEYS[1], "revision", ARGV[1], "storeId", ARGV[2], "fence", ARGV[3], "updatedAt", ARGV[4], "prefix", ARGV[5])
redis.call("HSET", KEYS[1], "keyCount", redis.call("SCARD", KEYS[2]))`;
/** Then the number of keys: with fewer, Redis has lost pages since the beginning. */
const endScript = `
if redis.call("SCARD", KEYS[3]) ~= tonumber(ARGV[7]) then return "lost" end
for _, key in ipairs(redis.call("SDIFF", KEYS[2], KEYS[3])) do redis.call("DEL", key) end
redis.call("DEL", KEYS[2])
if redis.call("EXISTS", KEYS[3]) == 1 then redis.call("RENAME", KEYS[3], KEYS[2]) end
${stampScript}
redis.call("PUBLISH", ARGV[6], ARGV[1])`;
/**
 * Then the revision that Redis is known to have had. If the set of keys was evicted, the keys of this change start a new one, so that the
 * rebuild deletes them if they are gone. Without a revision, the mirror tells its readers and the next bridge that it is incomplete.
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
const beatScript = `${knownScript}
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
