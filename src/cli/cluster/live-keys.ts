/**
 * This file follows some keys: all of them, and then again all of them after every change.
 */
import type { ConfigEntry, KeyholdClient, Result, WatchOptions } from "../../../openapi/client/index.ts";
import type { Failure } from "../terminal/messages.ts";

/** What is followed, by key. */
export type LiveKeys = ReadonlyMap<string, ConfigEntry>;

/**
 * Yields the keys as they are, and again after each revision that changes one, until `signal` aborts. While no node answers, what was yielded
 * last stands; only when no node answers within `firstMsMax` is that an error, and the end.
 */
export async function* liveKeys(
  client: KeyholdClient,
  options: Pick<WatchOptions, "prefix" | "targets"> & { readonly firstMsMax: number; readonly signal: AbortSignal },
): AsyncGenerator<Result<LiveKeys, Failure>, undefined, undefined> {
  const { firstMsMax, signal, ...what } = options;
  const watch = client.watch({ ...what, signal, resync: true });
  let present: Map<string, ConfigEntry> | undefined;
  const timer = setTimeout(() => watch.close(), firstMsMax);
  try {
    for await (const item of watch) {
      if (item.kind === "failed") return yield { ok: false, error: item.error };
      if (item.kind === "snapshot") {
        clearTimeout(timer);
        present = new Map(item.config.map((entry) => [entry.key, entry]));
        yield { ok: true, value: present };
      }
      if (item.kind !== "events" || present === undefined) continue;
      present = new Map(present);
      for (const event of item.events) {
        if (event.kind === "configPut") present.set(event.key, event);
        if (event.kind === "configDeleted") present.delete(event.key);
      }
      yield { ok: true, value: present };
    }
  } finally {
    clearTimeout(timer);
  }
  if (present === undefined && !signal.aborted) {
    yield { ok: false, error: { code: "unreachable", detail: `no node responded within ${firstMsMax} ms` } };
  }
}
