import { isUtf8 } from "node:buffer";
import type { Redis } from "ioredis";
import { type Typed, typedFile } from "../documents/values.ts";
import { fail } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";
import { rawOf } from "../terminal/output.ts";
import { type RedisConnection, reasonOf } from "./connection.ts";
import { onEachPrimary } from "./primaries.ts";

const scanCount = 500;

type RedisEntries = {
  readonly entries: ReadonlyMap<string, Typed>;
  /** The matching Redis keys of other types, such as hashes. */
  readonly others: readonly string[];
};

/**
 * Reads the Redis strings whose keys match a pattern, and removes the prefix `strip` from their
 * keys. As with files, valid JSON becomes JSON, other text a string, and anything else bytes.
 */
export async function readRedis(
  connection: RedisConnection,
  { match, strip }: { readonly match: string; readonly strip: string },
): Promise<RedisEntries> {
  const entries = new Map<string, Typed>();
  const others = new Set<string>();
  /** The Redis key of each entry. */
  const sources = new Map<string, string>();
  const add = async (redis: Redis, bytes: Buffer) => {
    const key = bytes.toString();
    if (!isUtf8(bytes))
      throw new Error(`the key ${JSON.stringify(key)} is not valid UTF-8. Exclude it with --match`);
    const type = await redis.type(key);
    if (type !== "string" && type !== "none") return void others.add(key);
    const value = await redis.getBuffer(key);
    // The key has expired since the scan.
    if (value === null) return;
    const name = key.startsWith(strip) ? key.slice(strip.length) : key;
    // SCAN may return a key more than once.
    const earlier = sources.get(name) ?? key;
    if (earlier !== key)
      throw new Error(
        `${JSON.stringify(earlier)} and ${JSON.stringify(key)} have the same name after --strip. Narrow --match`,
      );
    sources.set(name, key);
    entries.set(name, typedString(key, value, say));
  };
  try {
    await onEachPrimary(connection, async (redis) => {
      let cursor = "0";
      do {
        const [next, keys] = await redis.scanBuffer(cursor, "MATCH", match, "COUNT", scanCount);
        cursor = next.toString();
        await Promise.all(keys.map((key) => add(redis, key)));
      } while (cursor !== "0");
    });
  } catch (error) {
    fail("unavailable", `cannot read from Redis: ${reasonOf(error)}`);
  }
  return { entries, others: [...others].sort() };
}

/**
 * Types a Redis string as `typedFile` does, unless that would lose bytes. Only the layout of JSON
 * and the quotes of a JSON string may go, and `warn` then names the key.
 */
export function typedString(key: string, bytes: Buffer, warn: (message: string) => void): Typed {
  const typed = typedFile(key, bytes, undefined);
  if (typed.ok && bytes.equals(Buffer.from(rawOf(typed.value.value)))) return typed.value;
  if (!isUtf8(bytes)) return { value: bytes };
  const text = bytes.toString();
  if (!typed.ok || !/^\s*[[{"]/.test(text)) return { value: text };
  warn(`Read ${key} as JSON, so its spacing, escapes or outer quotes are not kept.`);
  return typed.value;
}
