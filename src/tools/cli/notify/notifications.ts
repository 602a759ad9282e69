/** What `keyhold notify` reports. A notification is also the JSON body of a webhook request. */

import type { ConfigEntry, WatchEvent } from "../../../../openapi/client/index.ts";
import { governedPrefix, policyDifferences } from "../../../core/machine/activity.ts";
import { deletionType, policyRoot, stagedRoot } from "../../../core/machine/rule-keys.ts";
import { effectOn } from "../../shared/changes/rollouts.ts";
import { formatValue } from "../terminal/output.ts";

export type ConfigEvent = Extract<WatchEvent, { readonly kind: "configPut" | "configDeleted" }>;
type Review = NonNullable<ConfigEntry["review"]>;

/** A key as it was at a revision. */
export type Version = { readonly key: string; readonly revision: number };
/** Why a value that was requested is absent. */
export type Withheld = "sensitive" | "binary" | "too_large" | "unavailable";

export type Change = {
  readonly key: string;
  /** `unknown`: a change request's proposal was purged or compacted before it could be read. */
  readonly action: "put" | "delete" | "unknown";
  readonly author: string | null;
  readonly comment: string | null;
  /** For an approved change, who proposed it and wrote its comment. Its author approved it. */
  readonly proposer?: string | null;
  /** For a proposal, the id of another request whose change to this key it overwrote. */
  readonly replaces?: number;
  /** For a rollout that is running, the share of clients that get the new value. */
  readonly percent?: number;
  /** For an override, the lease whose end will delete the key without approval. */
  readonly leaseId?: string;
  readonly value?: unknown;
  readonly withheld?: Withheld;
  /** The key's value before this revision, if it had one. */
  readonly previous?: unknown;
  readonly previousWithheld?: Withheld;
  /** For a policy or a schema. `differences` is for a policy whose earlier version is known. */
  readonly rule?: {
    readonly prefix: string;
    readonly differences?: ReturnType<typeof policyDifferences>;
  };
  /** Where to read the two values. These are not sent. */
  readonly version?: Version;
  readonly previousVersion?: Version;
};

type Request = Pick<Review, "proposer" | "comment" | "decidedBy" | "reason" | "rollout"> & {
  /** Null if the staged key was removed without a decision. */
  readonly id: number | null;
};

export type Missed = {
  readonly reason: "compacted" | "store_changed";
  /** The last revision that was reported. With `store_changed`, it is one of the earlier store. */
  readonly afterRevision: number;
};

export type Report = {
  readonly type:
    | "config.changed"
    | `change_request.${Review["state"] | "removed"}`
    | `rollout.${"started" | "advanced" | "promoted" | "aborted" | "cancelled"}`
    | `${"policy" | "schema"}.changed`
    | "notifications.missed";
  readonly changes: Change[];
  readonly request?: Request;
  /** An emergency override made these changes without approval. */
  readonly override?: { readonly reason: string };
  readonly missed?: Missed;
};

export type Notification = {
  readonly type: Report["type"];
  readonly timestamp: string;
  readonly data: Omit<Report, "type"> & {
    readonly storeId: string;
    readonly revision: number;
    /** A link to the console. */
    readonly url: string;
  };
};

type Context = {
  readonly revision: number;
  /** The author of the revision's deletions, which most of their events lack. */
  readonly deletedBy: string | null;
  /** Whether to report the key of a policy or schema as an ordinary key too. */
  readonly isOrdinary: (key: string) => boolean;
};

/** Groups the events of one revision by what happened. */
export function reportsOf(events: readonly ConfigEvent[], context: Context): readonly Report[] {
  const { revision, isOrdinary } = context;
  const override = events.find((event) => event.override !== undefined)?.override;
  const reports = new Map<string, Report>();
  const add = (type: Report["type"], change: Change, more: Partial<Report> = {}) => {
    const group = `${type} ${more.request?.id}`;
    reports.getOrInsert(group, { type, changes: [], ...more }).changes.push(change);
  };

  for (const event of events) {
    const { key } = event;
    const change = changeOf(event, context);
    if (key.startsWith(stagedRoot)) {
      const step = stepOf(event, revision);
      if (step === undefined) continue;
      const proposed = { ...change, ...replacedBy(event), ...sourcesOf(event, revision) };
      add(`change_request.${step.state}`, proposed, { request: step.request });
      continue;
    }
    const rule = ruleOf(event);
    if (rule !== undefined) {
      add(key.startsWith(policyRoot) ? "policy.changed" : "schema.changed", { ...change, rule });
      if (!isOrdinary(key)) continue;
    }
    const withSources = { ...change, ...sourcesOf(event, revision) };
    const marked = override && { override };
    const stage = rolloutStage(event);
    if (stage === undefined || stage === "cancelled") add("config.changed", withSources, marked);
    if (stage !== undefined) add(`rollout.${stage}`, withSources, marked);
  }
  // A decision comes before the changes that it causes.
  return [...reports.values()].sort((a, b) => Number(!a.request) - Number(!b.request));
}

/** For a staged key, this is the change that it proposes. */
function changeOf(event: ConfigEvent, { deletedBy }: Context): Change {
  const isStaged = event.key.startsWith(stagedRoot);
  const key = targetOf(event);
  const entry = entryOf(event);
  if (entry === undefined && isStaged)
    return { key, action: "unknown", author: event.review?.proposer ?? null, comment: null };
  const approval = isStaged || event.review?.state !== "approved" ? undefined : event.review;
  const proposed = approval && { proposer: approval.proposer };
  if (entry === undefined) {
    const isByLease = event.kind === "configDeleted" && event.reason === "leaseEnded";
    const author = isByLease ? null : deletedBy;
    return { key, action: "delete", author, comment: approval?.comment ?? null, ...proposed };
  }
  const { author, comment, rollout, contentType, override, leaseId } = entry;
  if (isStaged && contentType === deletionType) return { key, action: "delete", author, comment };
  const share = rollout && { percent: rollout.percent };
  const leased = override !== undefined && leaseId !== null && { leaseId };
  return { key, action: "put", author, comment, ...proposed, ...share, ...leased };
}

function replacedBy(event: ConfigEvent): Pick<Change, "replaces"> {
  const idOf = ({ review, modRevision }: ConfigEntry) => review?.id ?? modRevision;
  const before = previousOf(event);
  if (event.kind !== "configPut" || before === undefined || idOf(before) === idOf(event)) return {};
  return { replaces: idOf(before) };
}

function sourcesOf(event: ConfigEvent, revision: number): Partial<Change> {
  const key = targetOf(event);
  const entry = entryOf(event);
  const isStaged = key !== event.key;
  const hasValue = entry !== undefined && !(isStaged && entry.contentType === deletionType);
  // The event of a staged key does not say whether its target exists.
  const mayHaveExisted = isStaged || event.previous !== null;
  return {
    ...(hasValue && { version: { key: event.key, revision: entry.modRevision } }),
    ...(mayHaveExisted && { previousVersion: { key, revision: revision - 1 } }),
  };
}

function ruleOf(event: ConfigEvent): Change["rule"] {
  const prefix = governedPrefix(event.key);
  if (prefix === undefined) return undefined;
  const before = previousOf(event);
  if (!event.key.startsWith(policyRoot) || (before === undefined && event.previous !== null))
    return { prefix };
  return { prefix, differences: policyDifferences(before?.value, entryOf(event)?.value) };
}

function targetOf({ key }: ConfigEvent): string {
  return key.startsWith(stagedRoot) ? key.slice(stagedRoot.length) : key;
}

/** The version that an event writes. For the end of a request, the version that it proposed. */
function entryOf(event: ConfigEvent): ConfigEntry | undefined {
  if (event.kind === "configPut") return event;
  return event.key.startsWith(stagedRoot) ? previousOf(event) : undefined;
}

function previousOf({ previous }: ConfigEvent): ConfigEntry | undefined {
  return typeof previous === "object" && previous !== null ? previous : undefined;
}

/** Undefined for a key that an amendment dropped, because it is no longer part of the request. */
function stepOf(event: ConfigEvent, revision: number) {
  if (event.review !== undefined) {
    const { state, id, proposer, comment, decidedBy, reason } = event.review;
    if (event.kind === "configDeleted" && state === "amended") return undefined;
    // The review of a decision has no rollout, but that of the proposed version has.
    const rollout = entryOf(event)?.review?.rollout;
    const request = { id, proposer, comment, decidedBy, reason, ...(rollout && { rollout }) };
    return { state, request };
  }
  // A plain write to a staged key is a request of its own.
  const isPut = event.kind === "configPut";
  const { author: proposer = null, comment = null } = (isPut ? event : previousOf(event)) ?? {};
  return {
    state: isPut ? "proposed" : "removed",
    request: { id: isPut ? revision : null, proposer, comment, decidedBy: null, reason: null },
  } as const;
}

function rolloutStage(event: ConfigEvent) {
  const after = event.kind === "configPut" ? event : undefined;
  const before = previousOf(event);
  if (after?.rollout !== undefined) {
    const { rollout } = after;
    const version = { value: rollout.value, contentType: "application/json" };
    // An approved raise is a new rollout, whose first step is above that of the earlier one.
    const isRaise = before?.rollout && effectOn(before.rollout, version, rollout) === "raises";
    return rollout.step > 0 || isRaise ? "advanced" : "started";
  }
  if (before?.rollout === undefined) return undefined;
  if (after === undefined) return "cancelled";
  const value = formatValue(after.value);
  // The cluster writes this comment for every abort.
  if (after.comment?.startsWith("rollout aborted") && value === formatValue(before.value))
    return "aborted";
  return value === formatValue(before.rollout.value) ? "promoted" : "cancelled";
}

/** The fragment of the console's URL that shows a report. */
export function consoleFragment({ changes, request }: Omit<Report, "type">): string {
  if (request !== undefined && request.id !== null) return `#review?id=${request.id}`;
  const [first] = changes;
  if (first === undefined) return "#activity";
  if (first.rule !== undefined)
    return `#activity/${encoded(first.rule.prefix.replace(/[^/]*$/, ""))}`;
  if (changes.length === 1 && first.action === "put" && request === undefined)
    return `#config/${encoded(first.key)}${first.key.endsWith("/") ? "?as=key" : ""}`;
  let folder = first.key.replace(/[^/]*$/, "");
  for (const { key } of changes)
    while (!key.startsWith(folder)) folder = folder.replace(/[^/]*\/$/, "");
  return `#activity/${encoded(folder)}`;
}

/** Also encodes the characters that would end a link in Markdown. */
function encoded(key: string): string {
  return encodeURIComponent(key)
    .replaceAll("%2F", "/")
    .replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16)}`);
}

/** Says what was missed, for the log and for a chat message. */
export function missedText({ reason, afterRevision }: Missed, revision: number): string {
  return reason === "compacted"
    ? `Revisions ${afterRevision + 1} to ${revision} were compacted before they could be reported. The console's Activity page lists the changes that history retains.`
    : `The store was restored or replaced. Changes after revision ${afterRevision} of the earlier store may be lost or unreported. Notifications resume after revision ${revision}.`;
}
