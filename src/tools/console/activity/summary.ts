// Describes a change to a key in one line.

import { isJson, isSameValue } from "../../../../openapi/client/config/value.ts";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { formatBytes } from "../../../core/base/units.ts";
import { differenceText, policyDifferences } from "../../../core/machine/activity.ts";
import { nameOf } from "../../../core/machine/caller.ts";
import { deletionType, policyScope, stagedRoot } from "../../../core/machine/rule-keys.ts";
import { textInBytes } from "../../../node/formats/text.ts";
import { threeWay } from "../../shared/changes/three-way.ts";
import { type Content, isSame, textOf } from "../changes/content.ts";
import { asRollout, moment } from "../words.ts";
import type { KeyChange } from "./filter.ts";

/** A change in one line, and the two sides of its diff. */
export type Summary = {
  readonly verb: string;
  readonly tone?: "good" | "warn" | "bad";
  readonly text: string;
  /** For a change to a text, both versions. Their `changedLines` say more than `text`. */
  readonly texts?: readonly [old: string, next: string];
  readonly sides: readonly [before: Content | undefined, after: Content | undefined];
  readonly labels: readonly [string, string];
};

const previewMax = 60;
const listedMax = 3;

export function summaryOf(change: KeyChange): Summary {
  const before = change.before ?? undefined;
  const after = change.kind === "configPut" ? change : undefined;
  const diff = { sides: [before, after], labels: ["Before", "After"] } as const;
  if (after?.purged !== undefined) {
    const { by, atMs } = after.purged;
    const text = `erased${by === null ? "" : ` by ${nameOf(by)}`}, ${moment(atMs)}`;
    return { ...diff, verb: "purged", tone: "bad", text };
  }
  const proposed = change.key.startsWith(stagedRoot) ? (after ?? before) : undefined;
  if (proposed !== undefined) {
    const text =
      proposed.contentType === deletionType
        ? "deletion of the key"
        : preview(proposed) + asRollout(proposed.review?.rollout?.steps);
    return after === undefined
      ? { ...diff, verb: "closed", text }
      : { ...diff, verb: "proposed", tone: "warn", text };
  }
  const isKnown = before !== undefined || after?.version === 1;
  if (policyScope(change.key) !== undefined && isKnown) {
    const rules = policyDifferences(rulesIn(before), rulesIn(after)).map(differenceText);
    const text = rules.join(", ").replaceAll("->", "→") || "same rules";
    return {
      ...diff,
      verb: after ? (before ? "updated" : "created") : "deleted",
      tone: "warn",
      text,
    };
  }
  if (change.kind === "configDeleted") {
    const text =
      change.reason === "leaseEnded"
        ? "its lease expired or was revoked"
        : before
          ? `was ${preview(before)}`
          : "";
    return { ...diff, verb: "deleted", tone: "bad", text };
  }
  if (change.rollout !== undefined) {
    const { step, steps, percent } = change.rollout;
    const next = { value: change.rollout.value, contentType: "application/json" };
    // A version does not say whether a person or the schedule took its step.
    const earlier = percentBeforeRaise(before, change);
    const share = earlier === undefined ? ` for ${percent}%` : `, from ${earlier}% to ${percent}%`;
    const text = `${difference(change, next)}${share} of clients (step ${step + 1} of ${steps.length})`;
    return {
      verb: earlier === undefined ? "rollout" : "advanced",
      tone: "warn",
      text,
      sides: [change, next],
      labels: ["Old value", "New value"],
    };
  }
  if (change.version === 1)
    return { ...diff, verb: "created", tone: "good", text: preview(change) };
  if (before === undefined) return { ...diff, verb: "updated", text: preview(change) };
  const ending = rolloutEnding(before, change);
  if (ending === "aborted")
    return { ...diff, verb: ending, tone: "bad", text: `all clients use ${preview(change)} again` };
  return {
    ...diff,
    ...(ending ? { verb: ending, tone: "good" } : { verb: "updated" }),
    text: difference(before, change),
    ...(isAlike(before, change) &&
      !isJson(change.contentType) && { texts: [textOf(before), textOf(change)] }),
  };
}

/** Undefined unless `after` gives the value of the same rollout to more clients. */
function percentBeforeRaise(before: ConfigItem | undefined, after: ConfigItem): number | undefined {
  if (before?.rollout === undefined || after.rollout === undefined) return undefined;
  const { value, percent } = before.rollout;
  return percent < after.rollout.percent && isSameValue(value, after.rollout.value, jsonAsWritten)
    ? percent
    : undefined;
}

/** A policy with plain numbers, whatever their spelling. */
function rulesIn(policy: Content | undefined): unknown {
  return policy && isJson(policy.contentType)
    ? JSON.parse(jsonAsWritten.stringify(policy.value))
    : undefined;
}

/**
 * How `after` ended the rollout of `before`. Undefined if there was none, or another write
 * cancelled it.
 */
export function rolloutEnding(
  before: ConfigItem,
  after: ConfigItem,
): "promoted" | "aborted" | undefined {
  const { rollout } = before;
  if (rollout === undefined) return undefined;
  // The cluster writes this comment for every abort.
  if (after.comment?.startsWith("rollout aborted") && isSame(before, after)) return "aborted";
  return isSameValue(rollout.value, after.value, jsonAsWritten) ? "promoted" : undefined;
}

function isAlike(before: Content, after: Content): boolean {
  return before.contentType === after.contentType && !isBinary(before) && !isBinary(after);
}

/** The changed fields of JSON. Of any other values, it shows how they start. */
function difference(before: Content, after: Content): string {
  if (!isAlike(before, after) || !isJson(after.contentType))
    return `${preview(before)} → ${preview(after)}`;
  const fields = threeWay({ base: before.value, theirs: before.value, yours: after.value });
  const shown = (value: unknown) =>
    value === undefined ? "(not set)" : shortened(jsonAsWritten.stringify(value));
  return listed(
    fields,
    ({ path, base, yours }) =>
      `${path && `${shortened(path.replace(/^\./, ""))}: `}${shown(base)} → ${shown(yours)}`,
  );
}

export function listed<Item>(changes: readonly Item[], describe: (change: Item) => string): string {
  const parts = changes.slice(0, listedMax).map(describe);
  if (changes.length > listedMax) parts.push(`and ${changes.length - listedMax} more`);
  return parts.join(", ") || "same value";
}

export function preview(content: Content): string {
  const { value, contentType } = content;
  if (isBinary(content)) return `${formatBytes(content.value.length)} of ${contentType}`;
  return shortened(isJson(contentType) ? jsonAsWritten.stringify(value) : textOf(content));
}

function isBinary(content: Content): content is Content & { readonly value: Uint8Array } {
  return content.value instanceof Uint8Array && textInBytes(content.value) === undefined;
}

export function shortened(text: string): string {
  return text.length > previewMax
    ? `${text.slice(0, previewMax).replace(/\p{Surrogate}$/u, "")}…`
    : text;
}
