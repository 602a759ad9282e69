/** Formats numbers, times and commands for display. */
import { isSafeInPath } from "../../../openapi/client/connection/names.ts";

const counts = new Intl.NumberFormat("en");
/** Cached, because `toLocaleDateString` with options creates a formatter on every call. */
const days = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", year: "numeric" });

/** `12,345`. */
export function count(value: number): string {
  return counts.format(value);
}

/** `1 key`, `12,345 keys`. */
export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** `4.2 s`, `3 min 20 s`, `5 h 12 min`. */
export function span(ms: number): string {
  const seconds = ms / 1000;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  if (whole < 60) return `${whole} s`;
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`;
  return `${Math.floor(whole / 3600)} h ${Math.floor((whole % 3600) / 60)} min`;
}

/** `18 Dec 2026, 14:03:22`. */
export function moment(iso: string | number): string {
  return `${days.format(new Date(iso))}, ${clock(iso)}`;
}

/** `14:03:22`. */
export function clock(iso: string | number): string {
  return new Date(iso).toLocaleTimeString("en-GB");
}

/** What follows a value that is proposed as a rollout. Empty without steps. */
export function asRollout(steps: readonly { readonly percent: number }[] | undefined): string {
  return steps ? ` as a rollout to ${steps.map(({ percent }) => percent).join("%, ")}%` : "";
}

/** Quotes `text` as one shell word. */
export function quoted(text: string): string {
  return /^[\w./:@%+=,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** The path and query of a key. A key that a proxy could rewrite in a path goes into the query. */
export function keyUrl(key: string, ...query: readonly string[]): string {
  const isSafe = isSafeInPath(key);
  const search = [...(isSafe ? [] : [`key=${encodeURIComponent(key)}`]), ...query].join("&");
  return `/v1/config/${isSafe ? key : "-"}${search === "" ? "" : `?${search}`}`;
}

/**
 * Describes a failed write. It claims that nothing was written only if that is certain. If a policy
 * requires a comment, `commentAdvice` replaces the API's advice to send a header.
 */
export function failedWrite(
  error: { readonly code: string; readonly detail: string; readonly subcode?: string },
  commentAdvice = "Enter one in the Comment field.",
): string {
  const detail =
    error.subcode === "comment_required"
      ? `A policy requires a comment on every write. ${commentAdvice}`
      : error.detail;
  return isUnknown(error)
    ? "The write may or may not have been applied: the cluster did not answer."
    : `Nothing was written: ${detail.replace(/^(?:Nothing was written|The request was not executed)[.:] /, "")}`;
}

/** Whether a failed write may still have been applied. */
export function isUnknown({ code }: { readonly code: string }): boolean {
  return code === "outcome_unknown" || code === "aborted" || code === "bad_response";
}
