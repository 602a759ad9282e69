import { type KeyholdClient, unwrap } from "../../openapi/client/index.ts";

/**
 * Makes the keys under `prefix` the rest of a delete in parts, without 8 MiB of values. It adds keys
 * whose names exceed one delete, and stops after the first part. Returns the last revision.
 */
export async function beginDelete(
  config: KeyholdClient["config"],
  prefix: string,
): Promise<number> {
  const writes = Array.from({ length: 280 }, (_, i) => ({
    key: `${prefix}!${i}`.padEnd(480, "x"),
    value: 1,
  }));
  while (writes.length > 0) await unwrap(config.transact({ writes: writes.splice(0, 64) }));
  const stop = new AbortController();
  await config.deletePrefix(prefix, {
    inParts: true,
    signal: stop.signal,
    onProgress: () => stop.abort(),
  });
  return (await unwrap(config.deletePrefix(`${prefix}!`))).revision;
}
