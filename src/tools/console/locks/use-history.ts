import { useEffect, useState } from "preact/hooks";
import type { WatchFailure } from "../../../../openapi/client/index.ts";
import { client, watch } from "../cluster.ts";
import { throttled } from "../countdown.tsx";
import { type Attempt, Attempts } from "./attempts.ts";

/** One lock, or all locks under a prefix. */
export type Target = { readonly key: string } | { readonly prefix: string };

export type History = {
  /** Undefined until the replay has caught up. */
  readonly attempts?: readonly Attempt[];
  /** The first revision that was replayed. */
  readonly from?: number;
  readonly problem?: string;
  /** Replays every retained revision. Absent if there are no earlier ones. */
  readonly lookBack?: () => void;
};

/**
 * A busy lock has an event in most revisions, and replaying all that are retained would take
 * seconds.
 */
const recentRevisions = 10_000;

/**
 * Replays the recent events of locks and follows new ones. The cluster stores no time for a wait,
 * but a ticket is the revision at which the wait began, so the replay reaches back to the oldest
 * current ticket and fence.
 */
export function useHistory(target: Target): History {
  const [history, setHistory] = useState<History>({});
  const [isWhole, setWhole] = useState(false);
  useEffect(() => {
    const ended = new AbortController();
    const { signal } = ended;
    const show = (next: History) => !signal.aborted && setHistory(next);
    void (async () => {
      const start = isWhole ? 1 : await recentStart(target);
      if (typeof start === "string") return show({ problem: start });
      for (let from = start; ;) {
        const attempts = new Attempts();
        const earlier = from === start && from > 1 ? { lookBack: () => setWhole(true) } : {};
        let failure: WatchFailure | undefined;
        const publish = throttled(
          () => failure === undefined && show({ attempts: attempts.list(), from, ...earlier }),
        );
        let isSynced = false;
        for await (const item of watch({
          targets: [{ kind: "lock", ...target }],
          from: { revision: from },
          signal,
        })) {
          if (item.kind === "events")
            for (const event of item.events) attempts.apply(event, item.wallTimeMs);
          if (item.kind === "synced") isSynced = true;
          if (item.kind === "failed") failure = item.error;
          else if (isSynced) publish();
        }
        if (failure === undefined) return;
        if (failure.compactRevision === undefined) return show({ problem: failure.detail });
        from = failure.compactRevision + 1;
      }
    })();
    return () => ended.abort();
  }, [JSON.stringify(target), isWhole]);
  return history;
}

/** Returns a revision, or an error message. */
async function recentStart(target: Target): Promise<number | string> {
  const [page, lock] = await Promise.all([
    client.locks.list({ prefix: "key" in target ? target.key : target.prefix, limit: 1 }),
    "key" in target ? client.locks.inspect(target.key) : undefined,
  ]);
  if (!page.ok) return page.error.detail;
  const current = lock?.ok
    ? [
        ...lock.value.holders.map(({ fence }) => fence),
        ...lock.value.queue.map(({ ticket }) => ticket),
      ]
    : [];
  return Math.max(1, Math.min(page.value.revision - recentRevisions, ...current));
}
