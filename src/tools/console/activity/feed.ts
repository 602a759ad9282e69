import {
  type ConfigChange,
  type EventsItem,
  pagesOf,
  type WatchEvent,
  type WatchTarget,
} from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { sampledPerKeyMax } from "../../../core/machine/activity.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { client, watch } from "../cluster.ts";
import { mayRead } from "../design/permitted.tsx";
import { watchProblem } from "../foreground.ts";
import { type FeedItem, type Filter, isLiveOnly, matches } from "./filter.ts";
import { changesOfKey, withBefore } from "./versions.ts";

export type Feed = {
  /** Newest first. */
  readonly items: readonly FeedItem[];
  /** Whether the history has been read and the watch has caught up. */
  readonly isLive: boolean;
  /** Whether older items were dropped to stay within the limit. */
  readonly hasMore: boolean;
  /** False if compaction has removed changes that may match. */
  readonly isComplete: boolean;
};

type Wanted = {
  readonly filter: Filter;
  readonly itemsMax: number;
  /** Shows only the newest changes of each key, so that a busy key cannot displace the others. */
  readonly sample?: true;
};

/** A sample needs more pages only if its values are large. */
const samplePagesMax = 16;

const emptyFeed: Feed = { items: [], isLive: false, hasMore: false, isComplete: true };

/**
 * Reads the newest `itemsMax` changes that match, and then watches for more. Resolves with the
 * reason if it fails.
 */
export async function followFeed(
  wanted: Wanted,
  show: (feed: Feed) => void,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { filter } = wanted;
  const listing = isLiveOnly(filter.kind)
    ? ok({ feed: emptyFeed, revision: undefined, prefixes: [] })
    : await listNewest(wanted, show, signal);
  if (!listing.ok) return `Cannot list the changes: ${listing.error}`;
  const { revision, prefixes: listed } = listing.value;
  let { feed } = listing.value;
  show(feed);

  const from = revision === undefined ? "now" : { revision: revision + 1 };
  for await (const item of watch({ targets: targetsOf(filter, listed), from, signal })) {
    if (item.kind === "failed") return watchProblem("for changes", item.error);
    const shown = feed;
    if (item.kind === "synced") feed = { ...feed, isLive: true };
    if (item.kind === "events") feed = withItems(feed, await itemsOf(item), wanted);
    if (feed !== shown) show(feed);
  }
  return undefined;
}

/** The changes up to `revision`, and the prefixes that the user may read. */
type Listing = {
  readonly feed: Feed;
  readonly revision: number;
  readonly prefixes: readonly string[];
};

/**
 * The API sorts changes by key. To find the newest without reading all, this reads those of the
 * last few revisions, and goes further back until it has enough.
 */
async function listNewest(
  wanted: Wanted,
  show: (feed: Feed) => void,
  signal: AbortSignal,
): Promise<Result<Listing, string>> {
  const { prefix, kind } = wanted.filter;
  const head = await client.config.list({ prefix, limit: 1, keysOnly: true, signal });
  if (!head.ok) return err(head.error.detail);
  const { revision } = head.value;
  let known = emptyFeed;
  // Only the version before it shows that a change ended a rollout, and that version may be of any
  // age.
  for (let depth = kind === "rollouts" ? revision : 4; ; depth *= 8) {
    const sinceRevision = Math.max(0, revision - depth);
    // Only the last round can be long, and shows its progress.
    const progress = sinceRevision === 0 && !wanted.sample ? show : () => {};
    const listing = await listBetween({ ...wanted, sinceRevision, revision }, progress, signal);
    if (!listing.ok) return listing;
    let { feed } = listing.value;
    if (wanted.sample) {
      // A round that ran out of pages may lack newer changes, which the rounds before it have.
      const oldest = known.items.at(-1)?.revision ?? revision + 1;
      const older = feed.items.filter((item) => item.revision < oldest);
      feed = withItems({ ...feed, items: known.items }, older, wanted);
    }
    if (feed.hasMore || sinceRevision === 0) return ok({ ...listing.value, feed });
    known = feed;
  }
}

async function listBetween(
  {
    sinceRevision,
    revision,
    ...wanted
  }: Wanted & Readonly<Record<"sinceRevision" | "revision", number>>,
  show: (feed: Feed) => void,
  signal: AbortSignal,
): Promise<Result<Listing, string>> {
  const { filter, sample } = wanted;
  const routine = filter.hasRoutine ? {} : { counters: false, bookkeeping: false };
  let pages = 0;
  const sinceMs =
    filter.kind === "rollouts" || filter.sinceMs === 0 ? {} : { sinceMs: filter.sinceMs - 1 };
  let feed = emptyFeed;
  const prefixes: string[] = [];
  for (const prefix of withStagedPrefix(filter.prefix)) {
    const query = {
      sinceRevision,
      ...sinceMs,
      ...routine,
      ...(sample && { sample }),
      rules: prefix === filter.prefix,
    };
    // The last change of a page waits for the next page, which may have the version that it
    // replaced.
    let carried: readonly ConfigChange[] = [];
    for await (const page of pagesOf((next) =>
      client.config.changes(prefix, { ...query, limit: 1_000, signal, ...next }),
    )) {
      if (!page.ok && page.error.code === "permission_denied" && prefix !== filter.prefix) break;
      if (!page.ok) return err(page.error.detail);
      const { items, cursor, complete } = page.value;
      // Each page is read at the latest revision. The watch delivers whatever is newer.
      const changes = [...carried, ...items.filter((change) => change.revision <= revision)];
      carried = cursor === null ? [] : changes.slice(-1);
      const found = changes
        .slice(0, changes.length - carried.length)
        .map((change, index) => withBefore(change, changes[index + 1]));
      feed = { ...withItems(feed, found, wanted), isComplete: feed.isComplete && complete };
      show(feed);
      if (cursor === null) prefixes.push(prefix);
      else if (sample && ++pages >= samplePagesMax)
        return ok({ feed: { ...feed, hasMore: true }, revision, prefixes: [filter.prefix] });
    }
  }
  return ok({ feed, revision, prefixes });
}

/** Returns the same feed if none of `found` matches the filter. */
function withItems(
  feed: Feed,
  found: readonly FeedItem[],
  { filter, itemsMax, sample }: Wanted,
): Feed {
  const wanted = found.filter((item) => item.kind === "other" || matches(item, filter));
  if (wanted.length === 0) return feed;
  const counts = new Map<string, number>();
  const isShown = (item: FeedItem) => {
    if (!sample || item.kind === "other") return true;
    const count = counts.get(item.key) ?? 0;
    counts.set(item.key, count + 1);
    return count < sampledPerKeyMax;
  };
  const items = [...feed.items, ...wanted].sort((a, b) => b.revision - a.revision).filter(isShown);
  return {
    ...feed,
    items: items.slice(0, itemsMax),
    hasMore: feed.hasMore || items.length > itemsMax,
  };
}

/** The prefix, and the prefix of the proposals for its keys unless it covers them. */
export function withStagedPrefix(prefix: string): readonly string[] {
  return stagedRoot.startsWith(prefix) ||
    prefix.startsWith(stagedRoot) ||
    !mayRead("config", stagedRoot + prefix)
    ? [prefix]
    : [prefix, stagedRoot + prefix];
}

function targetsOf({ kind, prefix }: Filter, listed: readonly string[]): readonly WatchTarget[] {
  if (kind === "members") return [{ kind: "member" }];
  return kind === "locks"
    ? [{ kind: "lock", prefix }]
    : listed.map((each) => ({
        kind: "config",
        prefix: each,
        previous: true,
        rules: each === prefix,
      }));
}

async function itemsOf({ revision, wallTimeMs, events }: EventsItem): Promise<readonly FeedItem[]> {
  const at = new Date(wallTimeMs).toISOString();
  const deleter = await deleterOf(events, revision);
  return events.map((event, index): FeedItem => {
    if (event.kind !== "configPut" && event.kind !== "configDeleted")
      return { kind: "other", revision, at, index, event };
    const before = event.previous === "omitted" ? undefined : event.previous;
    if (event.kind === "configPut") return { ...event, revision, at, before };
    return { ...event, revision, at, before, author: event.reason === "deleted" ? deleter : null };
  });
}

/**
 * A watch names the author of few deletions, but the history names all. All deletions of a revision
 * have one author.
 */
async function deleterOf(events: readonly WatchEvent[], revision: number): Promise<string | null> {
  const deletion = events.find(
    (event) => event.kind === "configDeleted" && event.reason === "deleted",
  );
  if (deletion?.kind !== "configDeleted") return null;
  if (deletion.author !== undefined) return deletion.author;
  const changes = await changesOfKey(deletion.key, { sinceRevision: revision - 1 });
  return (
    (changes.ok ? changes.value.find((change) => change.revision === revision)?.author : null) ??
    null
  );
}
