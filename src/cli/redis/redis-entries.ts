/**
 * This file reads the strings of a Redis as config.
 */
import type { Redis } from "ioredis";
import { err, ok, type Result } from "../../base/result.ts";
import { reasonOf, type Typed, typedFile } from "../documents/values.ts";
import { say } from "../terminal/messages.ts";

const scanCount = 500;

/**
 * The strings whose keys match a pattern of Redis, without `strip` at the beginning of their keys. Text that is JSON becomes JSON, as with
 * values in files, other text a string, and anything else bytes. The error is a sentence.
 */
export async function readRedis(
  redis: Redis,
  { match, strip }: { readonly match: string; readonly strip: string },
): Promise<Result<ReadonlyMap<string, Typed>, string>> {
  const entries = new Map<string, Typed>();
  let cursor = "0";
  try {
    do {
      const [next, keys] = await redis.scan(cursor, "MATCH", match, "COUNT", scanCount);
      cursor = next;
      for (const key of keys) {
        const name = key.startsWith(strip) ? key.slice(strip.length) : key;
        const typed = entries.has(name) ? undefined : await readString(redis, key);
        if (typed !== undefined) entries.set(name, typed);
      }
    } while (cursor !== "0");
  } catch (error) {
    return err(`cannot read from Redis: ${reasonOf(error)}`);
  }
  return ok(entries);
}

async function readString(redis: Redis, key: string): Promise<Typed | undefined> {
  const type = await redis.type(key);
  // It has expired since it was found.
  if (type === "none") return undefined;
  if (type !== "string") {
    say(`Skipped ${key}: its Redis type is ${type}, and only strings are imported.`);
    return undefined;
  }
  const bytes = await redis.getBuffer(key);
  if (bytes === null) return undefined;
  const typed = typedFile(key, bytes, undefined);
  return typed.ok ? typed.value : { value: bytes.toString("utf8") };
}
