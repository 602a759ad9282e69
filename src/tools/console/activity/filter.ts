/** Which changes Activity shows, and how it groups them. */

import type { ConfigChange, ConfigEntry, WatchEvent } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { hourMs } from "../../../core/base/units.ts";
import { involves, isBookkeeping, isCounter } from "../../../core/machine/activity.ts";
import { isRule, stagedRoot } from "../../../core/machine/rule-keys.ts";

/**
 * A change with the version that it replaced: null if there was none, and undefined if it has not
 * been read.
 */
export type KeyChange = ConfigChange & { readonly before: ConfigEntry | null | undefined };

/** An event that is not a change to a key. `index` is its position in its revision. */
type OtherEvent = {
  readonly kind: "other";
  readonly revision: number;
  readonly at: string;
  readonly index: number;
  readonly event: WatchEvent;
};
export type FeedItem = KeyChange | OtherEvent;

/**
 * The filter as the URL holds it. `since` is a key of `periods` or a time, and `until` is a time or
 * empty. Any `routine` asks for counters and bookkeeping.
 */
export type FilterText = Readonly<
  Record<"prefix" | "author" | "kind" | "since" | "until" | "routine", string>
>;

export type Filter = {
  readonly prefix: string;
  readonly author: string;
  readonly kind: Kind;
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly hasRoutine: boolean;
};

type Kind = keyof typeof kinds;

export const kinds = {
  "": "All changes to keys",
  created: "Created",
  updated: "Updated",
  deleted: "Deleted",
  rollouts: "Rollouts",
  proposals: "Proposals",
  rules: "Policies and schemas",
  overrides: "Emergency overrides",
  locks: "Locks (live only)",
  members: "Members (live only)",
} as const;

export const defaultPeriod = "7d";
const defaultPeriodMs = 7 * 24 * hourMs;
export const periods: ReadonlyMap<string, { readonly label: string; readonly ms: number }> =
  new Map([
    ["1h", { label: "Last hour", ms: hourMs }],
    ["24h", { label: "Last 24 hours", ms: 24 * hourMs }],
    [defaultPeriod, { label: "Last 7 days", ms: defaultPeriodMs }],
    ["30d", { label: "Last 30 days", ms: 30 * 24 * hourMs }],
    ["all", { label: "All history", ms: Number.POSITIVE_INFINITY }],
  ]);

/** The cluster keeps no history of these kinds, and their events have no author. */
export function isLiveOnly(kind: string): kind is "locks" | "members" {
  return kind === "locks" || kind === "members";
}

export function parseFilter({
  prefix,
  author,
  kind,
  since,
  until,
  routine,
}: FilterText): Result<Filter, string> {
  if (!Object.hasOwn(kinds, kind))
    return err(`The URL has the unknown kind "${kind}". Choose a kind from the list.`);
  const period = periods.get(since);
  const sinceMs = Math.max(0, period === undefined ? Date.parse(since) : Date.now() - period.ms);
  const untilMs = until === "" ? Number.POSITIVE_INFINITY : Date.parse(until);
  if (Number.isNaN(sinceMs) || Number.isNaN(untilMs))
    return err(
      `The URL has the invalid time "${Number.isNaN(sinceMs) ? since : until}". Choose another time.`,
    );
  if (untilMs < sinceMs) return err("The time range ends before it starts.");
  return ok({ prefix, author, kind: kind as Kind, sinceMs, untilMs, hasRoutine: routine !== "" });
}

/** What Activity shows when its URL has no parameters. */
export function defaultFilter(): Filter {
  const sinceMs = Date.now() - defaultPeriodMs;
  const untilMs = Number.POSITIVE_INFINITY;
  return { prefix: "", author: "", kind: "", sinceMs, untilMs, hasRoutine: false };
}

export function matches(change: KeyChange, filter: Filter): boolean {
  const { author, kind, sinceMs, untilMs, hasRoutine } = filter;
  const atMs = Date.parse(change.at);
  return (
    (hasRoutine || !(isCounter(change) || isBookkeeping(change.key))) &&
    (author === "" || involves(change, author)) &&
    atMs >= sinceMs &&
    atMs <= untilMs &&
    isOfKind(change, kind)
  );
}

function isOfKind(change: KeyChange, kind: Kind): boolean {
  if (kind === "") return true;
  if (kind === "overrides") return change.override !== undefined;
  if (kind === "rules") return isRule(change.key);
  if (change.key.startsWith(stagedRoot)) return kind === "proposals";
  const hasRollout = change.kind === "configPut" && change.rollout !== undefined;
  if (kind === "rollouts") return hasRollout || change.before?.rollout !== undefined;
  if (change.kind === "configDeleted") return kind === "deleted";
  return !hasRollout && kind === (change.version === 1 ? "created" : "updated");
}

/**
 * Converts a time to the value of a `datetime-local` input, in the browser's time zone. Empty if it
 * is not a time.
 */
export function localTime(time: string | number): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return "";
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

/**
 * The last millisecond of the second in a `datetime-local` input. The console shows times in whole
 * seconds, so a change at 14:03:22.417 must count as made by 14:03:22.
 */
export function endOfSecond(local: string): number {
  return new Date(local).getTime() + 999;
}

/** The items of one revision. */
export type Group = readonly [FeedItem, ...FeedItem[]];

/**
 * Groups items that are sorted by revision. An approval writes a key and deletes its proposal, and
 * only the write is kept.
 */
export function byRevision(items: readonly FeedItem[]): readonly Group[] {
  const changed = new Set(
    items.map((item) => item.kind !== "other" && `${item.revision} ${stagedRoot}${item.key}`),
  );
  const groups: [FeedItem, ...FeedItem[]][] = [];
  for (const item of items) {
    const isApplied =
      item.kind === "configDeleted" &&
      item.review?.state === "approved" &&
      changed.has(`${item.revision} ${item.key}`);
    if (isApplied) continue;
    const last = groups.at(-1);
    if (last?.[0].revision === item.revision) last.push(item);
    else groups.push([item]);
  }
  return groups;
}
