import { err, ok, type Result } from "../../../src/base/result.ts";
import { stagedRoot } from "../changes/changes.ts";
import type { KeyChange } from "./versions.ts";

/** The filter as the URL holds it. `since` is a key of `periods` or a time, and `until` is a time or empty. */
export type FilterText = Readonly<Record<"prefix" | "author" | "kind" | "since" | "until", string>>;

export type Filter = {
  readonly prefix: string;
  readonly author: string;
  readonly kind: Kind;
  readonly sinceMs: number;
  readonly untilMs: number;
};

type Kind = keyof typeof kinds;

export const kinds = {
  "": "All changes to keys",
  created: "Created",
  updated: "Updated",
  deleted: "Deleted",
  rollouts: "Rollouts",
  proposals: "Proposals",
  locks: "Locks (live only)",
  members: "Members (live only)",
} as const;

const hourMs = 3_600_000;
export const defaultPeriod = "7d";
export const periods: ReadonlyMap<string, { readonly label: string; readonly ms: number }> = new Map([
  ["1h", { label: "Last hour", ms: hourMs }],
  ["24h", { label: "Last 24 hours", ms: 24 * hourMs }],
  ["7d", { label: "Last 7 days", ms: 7 * 24 * hourMs }],
  ["30d", { label: "Last 30 days", ms: 30 * 24 * hourMs }],
  ["all", { label: "All history", ms: Number.POSITIVE_INFINITY }],
]);

/** The cluster keeps no history of these kinds, and their events have no author. */
export function isLiveOnly(kind: string): kind is "locks" | "members" {
  return kind === "locks" || kind === "members";
}

export function parseFilter({ prefix, author, kind, since, until }: FilterText): Result<Filter, string> {
  if (!Object.hasOwn(kinds, kind)) return err(`The URL has the unknown kind "${kind}". Choose a kind from the list.`);
  const period = periods.get(since);
  const sinceMs = Math.max(0, period === undefined ? Date.parse(since) : Date.now() - period.ms);
  const untilMs = until === "" ? Number.POSITIVE_INFINITY : Date.parse(until);
  if (Number.isNaN(sinceMs) || Number.isNaN(untilMs))
    return err(`The URL has the invalid time "${Number.isNaN(sinceMs) ? since : until}". Choose another time.`);
  if (untilMs < sinceMs) return err("The time range ends before it starts.");
  return ok({ prefix, author, kind: kind as Kind, sinceMs, untilMs });
}

export function matches(change: KeyChange, { author, kind, sinceMs, untilMs }: Filter): boolean {
  const atMs = Date.parse(change.at);
  return (author === "" || change.author === author) && atMs >= sinceMs && atMs <= untilMs && isOfKind(change, kind);
}

function isOfKind(change: KeyChange, kind: Kind): boolean {
  if (kind === "") return true;
  if (change.key.startsWith(stagedRoot)) return kind === "proposals";
  const hasRollout = change.kind === "configPut" && change.rollout !== undefined;
  if (kind === "rollouts") return hasRollout || change.before?.rollout !== undefined;
  if (change.kind === "configDeleted") return kind === "deleted";
  return !hasRollout && kind === (change.version === 1 ? "created" : "updated");
}

/** Converts a time to the value of a `datetime-local` input, in the browser's time zone. Empty if it is not a time. */
export function localTime(time: string | number): string {
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return "";
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}
