/** Decides what a notifier watches. One target that its token may not read fails a whole watch. */
import type { Grant, WatchTarget } from "../../../../openapi/generated/types.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { printable } from "../terminal/text.ts";

export type Coverage = {
  readonly targets: readonly WatchTarget[];
  /** What is not reported and why, as sentences for the log. */
  readonly gaps: readonly string[];
};

export function coverageOf(
  prefixes: readonly string[],
  /** Undefined if authentication is off. */
  grants: readonly Grant[] | undefined,
): Coverage {
  const targets: WatchTarget[] = [];
  const gaps: string[] = [];
  const add = (prefix: string, what: string, options: { readonly rules?: true } = {}) => {
    const share = grants === undefined ? "all" : readableShare(prefix, grants);
    if (share !== "none") targets.push({ kind: "config", prefix, previous: true, ...options });
    if (share === "all") return;
    const lacks = `The token lacks the permission read:config:${printable(prefix)}*`;
    gaps.push(`${lacks}, so ${share === "none" ? "no" : "only some"} ${what} there are reported.`);
  };
  for (const prefix of prefixes) {
    add(prefix, "changes", { rules: true });
    add(stagedRoot + prefix, "change requests");
  }
  return { targets, gaps };
}

function readableShare(prefix: string, grants: readonly Grant[]): "all" | "some" | "none" {
  const reading = grants.filter(({ kind, verbs }) => kind === "config" && verbs.includes("read"));
  // A grant without a name or a prefix covers all keys.
  if (reading.some((grant) => grant.exact === undefined && prefix.startsWith(grant.prefix ?? "")))
    return "all";
  return reading.some((grant) => (grant.exact ?? grant.prefix)?.startsWith(prefix))
    ? "some"
    : "none";
}
