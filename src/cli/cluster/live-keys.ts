import type {
  ConfigEntry,
  KeyholdClient,
  Result,
  WatchOptions,
} from "../../../openapi/client/index.ts";
import { watchResolved } from "../../../openapi/client/live/resolved-watch.ts";
import { type Failure, say } from "../terminal/messages.ts";
import { noticeWatchStatus } from "../terminal/retry-notices.ts";

export type LiveKeys = ReadonlyMap<string, ConfigEntry>;

/**
 * Yields the current keys, and again after each revision that changes one, until `signal` aborts.
 * It fails if no current node responds within `firstMsMax`. After that, it waits out any outage.
 */
export async function* liveKeys(
  client: KeyholdClient,
  options: Pick<WatchOptions, "prefix" | "targets"> & {
    readonly firstMsMax: number;
    readonly signal: AbortSignal;
    readonly resolve?: boolean | undefined;
  },
): AsyncGenerator<Result<LiveKeys, Failure>, undefined, undefined> {
  const { firstMsMax, signal, resolve, ...what } = options;
  if (resolve === true)
    return yield* resolvedKeys(
      client,
      what.targets ?? [{ kind: "config", prefix: what.prefix ?? "" }],
      options,
    );
  const watch = client.watch({ ...what, signal, resync: true, onStatus: noticeWatchStatus });
  let current: Map<string, ConfigEntry> | undefined;
  const timer = setTimeout(() => watch.close(), firstMsMax);
  try {
    for await (const item of watch) {
      if (item.kind === "failed") return yield { ok: false, error: item.error };
      if (item.kind === "snapshot") {
        clearTimeout(timer);
        current = new Map(item.config.map((entry) => [entry.key, entry]));
        yield { ok: true, value: current };
      }
      if (item.kind !== "events" || current === undefined) continue;
      current = new Map(current);
      for (const event of item.events) {
        if (event.kind === "configPut") current.set(event.key, event);
        if (event.kind === "configDeleted") current.delete(event.key);
      }
      yield { ok: true, value: current };
    }
  } finally {
    clearTimeout(timer);
  }
  if (current === undefined && !signal.aborted) {
    yield {
      ok: false,
      error: {
        code: "unreachable",
        detail: `no node responded within ${firstMsMax} ms with current values`,
      },
    };
  }
}

/**
 * Like `liveKeys`, with references resolved. A broken reference is an error at first. Later, it
 * postpones all changes.
 */
async function* resolvedKeys(
  client: KeyholdClient,
  targets: NonNullable<WatchOptions["targets"]>,
  { firstMsMax, signal: stopped }: { readonly firstMsMax: number; readonly signal: AbortSignal },
): AsyncGenerator<Result<LiveKeys, Failure>, undefined, undefined> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), firstMsMax);
  const signal = AbortSignal.any([stopped, late.signal]);
  let isFirst = true;
  try {
    for await (const item of watchResolved({
      targets,
      open: (all) =>
        client.watch({ targets: all, signal, resync: true, onStatus: noticeWatchStatus }),
      get: (key) => client.config.get(key, { signal }),
    })) {
      if (item.kind === "failed") return yield { ok: false, error: item.error };
      if (item.kind !== "resolved") continue;
      clearTimeout(timer);
      const [detail] = item.broken.values();
      if (detail === undefined) yield { ok: true, value: item.entries };
      else if (isFirst) return yield { ok: false, error: { code: "reference_broken", detail } };
      else say(`Ignoring changes until a reference is fixed: ${detail}.`);
      isFirst = false;
    }
  } finally {
    clearTimeout(timer);
  }
  if (late.signal.aborted)
    yield {
      ok: false,
      error: {
        code: "unreachable",
        detail: `no node responded within ${firstMsMax} ms with current values`,
      },
    };
}
