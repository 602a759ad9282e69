/** What happened to a change request after a reviewer was shown it. */

import { isSameValue } from "../../../../openapi/client/config/value.ts";
import type {
  ChangeRecord,
  RecordedChange,
  RecordedVersion,
} from "../../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { nameOf } from "../../../core/machine/caller.ts";

export type News = {
  /** Changes with other contents. One that was added or removed has one side. */
  readonly amended: readonly {
    readonly key: string;
    readonly shown: RecordedChange | undefined;
    readonly latest: RecordedChange | undefined;
  }[];
  /** Keys whose current version is no longer the one that was shown. */
  readonly moved: readonly {
    readonly key: string;
    readonly shown: RecordedVersion | undefined;
    readonly latest: RecordedVersion | undefined;
  }[];
  readonly hasOtherRollout: boolean;
  readonly hasOtherComment: boolean;
  /** Whether the request itself differs, and not only the keys that it would change. */
  readonly isAmended: boolean;
};

/** The version that a change replaces. Undefined if the caller may not read the key. */
export function replacedBy({ movedTo, base }: RecordedChange): RecordedVersion | undefined {
  return movedTo ?? base;
}

/** Undefined if approving `latest` does exactly what `shown` displays, or it no longer waits. */
export function newsOf(shown: ChangeRecord, latest: ChangeRecord): News | undefined {
  if (latest.state !== "pending") return undefined;
  const keys = new Set([...shown.changes, ...latest.changes].map(({ key }) => key));
  const pairs = [...keys].map((key) => ({
    key,
    shown: pendingChange(shown, key),
    latest: pendingChange(latest, key),
  }));
  const amended = pairs.filter((pair) => !isSameChange(pair.shown, pair.latest));
  const moved = pairs
    .flatMap(({ key, shown, latest }) =>
      shown && latest ? { key, shown: replacedBy(shown), latest: replacedBy(latest) } : [],
    )
    .filter(({ shown, latest }) => shown?.revision !== latest?.revision);
  const hasOtherRollout = JSON.stringify(shown.rollout) !== JSON.stringify(latest.rollout);
  const hasOtherComment = shown.comment !== latest.comment;
  const isAmended =
    amended.length > 0 || hasOtherRollout || hasOtherComment || shown.size !== latest.size;
  return isAmended || moved.length > 0
    ? { amended, moved, hasOtherRollout, hasOtherComment, isAmended }
    : undefined;
}

/** A change's comment, unless it is the comment of the whole request. */
export function ownComment(request: ChangeRecord, { proposed }: RecordedChange) {
  const comment = proposed.entry?.comment;
  return comment && comment !== request.comment ? comment : undefined;
}

function pendingChange({ changes }: ChangeRecord, key: string): RecordedChange | undefined {
  return changes.find((change) => change.key === key && change.state === "pending");
}

function isSameChange(a: RecordedChange | undefined, b: RecordedChange | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  if (a.proposed.revision === b.proposed.revision) return true;
  const [one, other] = [a.proposed.entry, b.proposed.entry];
  return (
    one !== undefined &&
    one.contentType === other?.contentType &&
    isSameValue(one.value, other.value, jsonAsWritten)
  );
}

/** What happened to a key that has moved. */
export function moveText({ revision, entry }: RecordedVersion): string {
  const by = entry?.author ? ` by ${nameOf(entry.author)}` : "";
  const override = entry?.override ? `, in an emergency override: ${entry.override.reason}` : "";
  return `${revision === null ? "Deleted" : "Changed"}${by} after this was proposed${override}`;
}
