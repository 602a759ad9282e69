/** A change request as lines of text. No value is shortened. */

import { structuredPatch } from "diff";
import { deletionType, isJson } from "../../../../openapi/client/config/value.ts";
import type { ChangeRecord } from "../../../../openapi/client/index.ts";
import { type ConfigEntry, movedKeys } from "../../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { textInBytes } from "../../../node/formats/text.ts";
import { mask } from "../../shared/access/sensitive.ts";
import { decidersOf } from "../../shared/changes/deciders.ts";
import { type Merge, mergeOf } from "../../shared/changes/merge.ts";
import { approvalEffect } from "../../shared/changes/rollouts.ts";
import type { ShowValue } from "../cluster/masking.ts";
import { fieldTable } from "../documents/conflicts.ts";
import type { Block } from "../terminal/output.ts";
import { commandLine } from "../terminal/text.ts";
import type { RecordedChange, RecordedVersion } from "./record.ts";
import { rolloutLines } from "./rollout-lines.ts";

/** Beyond this many changed lines, a diff shows both values whole. */
const editsMax = 2_000;

const absences = {
  purged: "was purged",
  expired: "is no longer stored",
  tooLarge: "could not be read",
} as const;

/** The request's steps, and everything that its approval does or did. */
export function linesOf(record: ChangeRecord, show: ShowValue): readonly Block[] {
  const { id, state, proposer, createdAt, steps, decidedBy, reason, changes } = record;
  const isOutOfDate = state === "pending" && movedKeys(record).length > 0;
  const lines: Block[] = [
    `Change request ${id}, by ${nameOf(proposer)} at ${createdAt}`,
    `State: ${state}${isOutOfDate ? ", out of date" : ""}${decidedBy ? ` by ${decidedBy}` : ""}`,
    ...(reason ? [`Reason: ${reason}`] : []),
  ];
  for (const { at, action, by, revision, comment } of steps.length > 1 ? steps : [])
    lines.push(
      `  ${at} ${action} by ${nameOf(by)} at revision ${revision}${comment ? `: ${comment}` : ""}`,
    );
  const comments = [record.comment, ...changes.map(({ proposed }) => proposed.entry?.comment)];
  for (const comment of new Set(comments)) if (comment) lines.push(`Comment: ${comment}`);
  lines.push(...rolloutLines(record.rollout));
  for (const change of changes) lines.push("", ...changeLines(record, change, show));
  if (isOutOfDate) lines.push(...mergeConflictLines(mergeOf(record), show));
  const deciders = decidersOf(record);
  if (deciders !== undefined) lines.push("", deciders);
  const warnings = warningsOf(record).map((one) => `Warning: ${one}`);
  return warnings.length === 0 ? lines : [...lines, "", ...warnings];
}

/** A table for each key in which the request and a later change conflict. */
export function mergeConflictLines({ conflicts }: Merge, show: ShowValue): readonly Block[] {
  return conflicts.flatMap(({ key, fields }) => [
    "",
    `The request (YOURS) conflicts with the later change of ${key} (THEIRS):`,
    fieldTable(stagedRoot + key, fields, show),
  ]);
}

/** The commands that act on exactly this version of a pending request. */
export function nextSteps(record: ChangeRecord): readonly string[] {
  if (record.state !== "pending" || !record.complete || record.changes.length < record.size)
    return [];
  const seen = movedKeys(record).flatMap(({ key, revision }) => [
    "--seen",
    `${key}=${revision ?? "absent"}`,
  ]);
  const command = (verb: string) =>
    commandLine(`request ${verb}`, [String(record.id), String(record.revision)], seen);
  if (seen.length === 0) return ["", `To approve: ${command("approve")}`];
  const merges = mergeOf(record).conflicts.length === 0;
  return [
    "",
    merges
      ? `To keep the later changes, its proposer runs: ${command("refresh")}`
      : `To keep the later changes, its proposer merges them and uses --amend ${record.id}.`,
    `To approve it and overwrite the later changes: ${command("approve")}`,
  ];
}

export function nameOf(author: string | null): string {
  return author ?? "an anonymous client";
}

function changeLines(
  record: ChangeRecord,
  { key, deletes, state, proposed, base, movedTo }: RecordedChange,
  show: ShowValue,
): readonly string[] {
  const before = movedTo ?? base;
  const notes = [
    deletes ? "deleted" : retyped(before?.entry, proposed.entry),
    state === record.state ? undefined : state,
  ].filter((note) => note !== undefined);
  const lines = [
    key + notes.map((note) => ` (${note})`).join(""),
    ...absenceOf("earlier", before),
    ...absenceOf("proposed", deletes ? undefined : proposed),
    ...diffOf(key, [before?.entry, deletes ? undefined : proposed.entry], show),
  ];
  if (movedTo === undefined) return lines;

  const { entry } = movedTo;
  const what =
    movedTo.revision === null
      ? "it was deleted"
      : `it changed at revision ${movedTo.revision}${entry?.author ? `, by ${entry.author}` : ""}${entry?.comment ? ` (${entry.comment})` : ""}`;
  const override = entry?.override ? [`Emergency override: ${entry.override.reason}`] : [];
  const later = [
    ...override,
    ...absenceOf("earlier", base),
    ...diffOf(key, [base?.entry, entry], show),
  ];
  return [...lines, `After the proposal, ${what}:`, ...later.map((line) => `  ${line}`)];
}

function retyped(before: Content, after: Content): string | undefined {
  return after?.contentType === (before?.contentType ?? "application/json")
    ? undefined
    : after?.contentType;
}

function absenceOf(which: string, version: RecordedVersion | undefined): readonly string[] {
  return version?.missing ? [`(the ${which} value ${absences[version.missing]})`] : [];
}

function warningsOf(record: ChangeRecord): readonly string[] {
  const { state, size, rollout, complete, changes } = record;
  const warnings = [...record.warnings];
  for (const { key, deletes, base, movedTo } of changes) {
    if (base === undefined)
      warnings.push(`The current value of ${key} is not shown: you may not read it.`);
    if (state !== "pending") continue;
    const before = (movedTo ?? base)?.entry;
    if (movedTo !== undefined) warnings.push(`${key} has changed since this was proposed.`);
    const onRollout = approvalEffect(record, key);
    if (onRollout !== undefined) warnings.push(onRollout.text);
    if (before?.leaseId && !deletes && rollout === undefined)
      warnings.push(`Approving detaches ${key} from its lease, so it no longer expires.`);
  }
  if (state === "pending" && !complete)
    warnings.push("The request has lost a change, and cannot be approved.");
  else if (changes.length < size)
    warnings.push(`You may read ${changes.length} of its ${size} keys.`);
  return warnings;
}

/** How the proposed values differ from `reviewed`, the staged keys of an earlier version. */
export function amendmentLines(
  record: ChangeRecord,
  reviewed: readonly ConfigEntry[],
  show: ShowValue,
): readonly string[] {
  const earlier = new Map(reviewed.map((entry) => [entry.key.slice(stagedRoot.length), entry]));
  const current = new Map(record.changes.map(({ key, proposed }) => [key, proposed.entry]));
  const lines: string[] = [];
  for (const key of new Set([...earlier.keys(), ...current.keys()])) {
    const [old, next] = [earlier.get(key), current.get(key)];
    if (!current.has(key)) lines.push(`${key} (no longer in the request)`);
    else if (old?.contentType !== next?.contentType || textOf(old) !== textOf(next)) {
      const note = old === undefined ? "new in the request" : retyped(old, next);
      const isDeletion = next?.contentType === deletionType;
      const head = isDeletion ? `${key} (now deleted)` : note ? `${key} (${note})` : key;
      lines.push(head, ...diffOf(key, [old, next], show));
    }
  }
  const plans = [reviewed[0]?.review?.rollout, record.rollout].map(rolloutLines);
  if (plans[0]?.join("\n") !== plans[1]?.join("\n"))
    lines.push(...plans.flatMap((plan, side) => plan.map((line) => "-+"[side] + line)));
  return lines.length === 0 ? ["The proposed values are the same."] : lines;
}

type Content = Pick<ConfigEntry, "value" | "contentType"> | undefined;

function diffOf(
  key: string,
  [before, after]: readonly [Content, Content],
  show: ShowValue,
): readonly string[] {
  if (show(stagedRoot + key, null) === mask) return [`${mask} (--reveal shows it)`];
  const [old, next] = [textOf(before), textOf(after)];
  if (old === next) return old === "" ? [] : ["(the same value)"];
  const patch = structuredPatch("", "", old, next, "", "", { maxEditLength: editsMax });
  if (patch !== undefined)
    return patch.hunks.flatMap(({ lines }, index) => (index === 0 ? lines : ["...", ...lines]));
  const marked = (mark: string, text: string) =>
    text
      .split("\n")
      .slice(0, -1)
      .map((line) => mark + line);
  return [...marked("-", old), ...marked("+", next)];
}

function textOf(content: Content): string {
  if (content === undefined || content.contentType === deletionType) return "";
  const { value, contentType } = content;
  if (value instanceof Uint8Array)
    return `${textInBytes(value) ?? `base64: ${value.toBase64()}`}\n`;
  return `${isJson(contentType) ? jsonAsWritten.stringify(value, undefined, 2) : String(value)}\n`;
}
