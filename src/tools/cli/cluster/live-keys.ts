import { setTimeout as delay } from "node:timers/promises";
import { withCause } from "../../../../openapi/client/errors.ts";
import type {
  ConfigEntry,
  KeyholdClient,
  Result,
  Watch,
  WatchOptions,
} from "../../../../openapi/client/index.ts";
import { watchResolved } from "../../../../openapi/client/live/resolved-watch.ts";
import { StoreGuard } from "../../../../openapi/client/live/store-guard.ts";
import { compareKeys } from "../../../core/machine/state/tables.ts";
import { TimeLimit } from "../../../node/system/time-limit.ts";
import type { Failure } from "../terminal/failure.ts";
import { say } from "../terminal/messages.ts";
import { noticeWatchFailure, noticeWatchStatus } from "../terminal/retry-notices.ts";
import type { KeyReports } from "./key-reports.ts";

/** `references` are the other keys whose values an entry includes. */
export type LiveKeys = ReadonlyMap<
  string,
  ConfigEntry & { readonly references: readonly string[] }
>;
type Targets = NonNullable<WatchOptions["targets"]>;

const reopenMs = 1_000;

/**
 * Yields the current keys, and again after each revision that changes one, until `signal` aborts.
 * It fails if no current node responds within `firstMsMax`. After that, it never fails: it waits out
 * any outage, and reopens a watch that has failed, because a permission or a token can come back.
 * A target that is empty in another store keeps its last keys. A broken reference is an error at first.
 * Later, it postpones all changes.
 */
export async function* liveKeys(
  client: KeyholdClient,
  options: {
    readonly targets: Targets;
    readonly firstMsMax: number;
    readonly signal: AbortSignal;
    /** Default: true. */
    readonly resolve?: boolean | undefined;
    /** Whether a broken reference in this key matters. Default: in every key. */
    readonly needs?: (key: string) => boolean;
    /** The caller tells it which keys its program has. Without it, the watch reports nothing. */
    readonly reports: KeyReports | undefined;
  },
): AsyncGenerator<Result<LiveKeys, Failure>, undefined, undefined> {
  const { targets, firstMsMax, signal: stopped, resolve, reports, needs = () => true } = options;
  const late = new AbortController();
  const limit = new TimeLimit(firstMsMax, () => late.abort());
  const signal = AbortSignal.any([stopped, late.signal]);
  const guarded = createGuard(targets, reports);
  let watch: Watch | undefined;
  const open = (all: Targets) => {
    watch = client.watch({ targets: all, signal, ...watchOptionsOf(reports) });
    return watch;
  };
  const get = (key: string) => client.config.get(key, { signal });
  async function* reopened() {
    for (;;) {
      let hasFailed = false;
      for await (const item of watchResolved({ targets, resolve, open, get })) {
        hasFailed = item.kind === "failed";
        yield item;
      }
      // A watch ends without a failure when `signal` aborts or the client is closed.
      if (!hasFailed) return;
      await delay(reopenMs, undefined, { signal }).catch(() => undefined);
    }
  }
  let last: { readonly storeId: string | undefined; readonly revision: number } | undefined;
  let failedWith: string | undefined;
  try {
    for await (const item of reopened()) {
      if (item.kind === "failed") {
        if (last === undefined) return yield { ok: false, error: item.error };
        if (item.error.code !== failedWith) noticeWatchFailure(item.error);
        failedWith = item.error.code;
      }
      if (item.kind !== "resolved") continue;
      failedWith = undefined;
      // A reopened watch may be on a node that lags.
      if (last && last.storeId === item.storeId && item.revision < last.revision) continue;
      limit.cancel();
      const broken = [...item.broken].filter(([key]) => needs(key));
      const detail = broken[0]?.[1].detail;
      const { storeId, revision } = item;
      const entries = [...item.entries].map(
        ([key, entry]) => [key, { ...entry, references: item.referencesOf(key) }] as const,
      );
      if (detail === undefined)
        yield { ok: true, value: guarded(storeId, revision, new Map(entries)) };
      else if (last === undefined)
        return yield { ok: false, error: { code: "reference_broken", detail } };
      else {
        say(`Ignoring changes until this is fixed: ${detail}.`);
        reports?.postponed(
          { storeId, revision },
          broken.map(([key]) => key),
        );
      }
      last = { storeId, revision };
    }
  } finally {
    limit.cancel();
  }
  if (late.signal.aborted) yield notCurrent(firstMsMax, watch);
}

function watchOptionsOf(reports: KeyReports | undefined): WatchOptions {
  return {
    resync: true,
    whole: true,
    onStatus: noticeWatchStatus,
    ...(reports && { reportOf: () => reports.seen }),
  };
}

function notCurrent(waitedMs: number, watch: Watch | undefined): Result<never, Failure> {
  const text = `no node responded within ${waitedMs} ms with current values`;
  const detail = withCause(text, watch?.lastError() ?? undefined);
  return { ok: false, error: { code: "unreachable", subcode: "not_current", detail } };
}

/** Returns a function that adds the kept keys of an earlier store to the stored ones. */
function createGuard(
  targets: Targets,
  reports: KeyReports | undefined,
): (storeId: string | undefined, revision: number, stored: LiveKeys) => LiveKeys {
  const names = targets.map(
    (target) => ("key" in target && target.key) || ("prefix" in target && target.prefix) || "",
  );
  const guard = new StoreGuard(names, (text) => say(`The cluster's ${text}.`));
  let last: LiveKeys = new Map();
  return (storeId, revision, stored) => {
    const keys = guard.filter(storeId ?? "", { changes: [...stored], isWhole: true }, () => [
      ...last,
    ]);
    // A merged map must have the same order in a process that has just started.
    const sorted = keys.toSorted(([a], [b]) => compareKeys(a, b));
    last = new Map(sorted.flatMap(([key, entry]) => (entry === undefined ? [] : [[key, entry]])));
    reports?.received(last, { storeId, revision, incomplete: guard.kept.size > 0 });
    return last;
  };
}
