/**
 * Reads the past of a prefix by replaying a watch. Unlike the history of single keys, that includes deletions and their times.
 */
import type { EventsItem, KeyholdClient } from "../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Failure } from "../terminal/messages.ts";

/** The revisions that a replay covered. Changes before `first` were compacted, unless it is 1. */
type Replayed = { readonly first: number; readonly last: number };
type Replay = { readonly prefix: string; readonly timeoutMs: number };

/** Calls `visit` for each retained revision that changed a key under `prefix`, oldest first, until it returns false. */
export async function replayChanges(
  client: KeyholdClient,
  { prefix, timeoutMs }: Replay,
  visit: (item: EventsItem) => boolean,
): Promise<Result<Replayed, Failure>> {
  const now = await client.config.list({ prefix, limit: 1, keysOnly: true });
  if (!now.ok) return now;
  const last = now.value.revision;
  let hasVisited = false;
  replay: for (let first = 1; first <= last; ) {
    const watch = client.watch({ prefix, from: { revision: first } });
    // A watch reconnects indefinitely.
    const timer = setTimeout(() => watch.close(), timeoutMs);
    try {
      for await (const item of watch) {
        timer.refresh();
        if (item.kind === "failed") {
          const { code, compactRevision = 0 } = item.error;
          if (code !== "compacted" || hasVisited) return err(item.error);
          first = Math.max(first, compactRevision) + 1;
          if (first > last) return ok({ first, last });
          continue replay;
        }
        hasVisited ||= item.kind === "events";
        const continues = item.kind !== "events" || item.revision > last || visit(item);
        if (!continues || item.revision >= last) return ok({ first, last });
      }
    } finally {
      clearTimeout(timer);
    }
    return err({ code: "unreachable", detail: `no node sent the changes within ${timeoutMs} ms` });
  }
  return ok({ first: 1, last });
}

/** A revision at which the keys under `prefix` were as they were at `timeMs` on the leader's clock. */
export async function revisionAt(client: KeyholdClient, replay: Replay, timeMs: number): Promise<Result<number, Failure>> {
  let isCovered = false;
  let found: number | undefined;
  const replayed = await replayChanges(client, replay, ({ revision, wallTimeMs }) => {
    if (wallTimeMs > timeMs) found = revision - 1;
    else isCovered = true;
    return found === undefined;
  });
  if (!replayed.ok) return replayed;
  // A compacted change may be later than `timeMs`, unless some retained change, of any key, is not.
  if (!isCovered && replayed.value.first > 1) {
    await replayChanges(client, { ...replay, prefix: "" }, ({ revision, wallTimeMs }) => {
      isCovered = wallTimeMs <= timeMs && revision <= (found ?? revision);
      return false;
    });
    if (!isCovered)
      return err({ code: "compacted", detail: `the retained history does not reach back to ${new Date(timeMs).toISOString()}` });
  }
  return ok(found ?? replayed.value.last);
}
