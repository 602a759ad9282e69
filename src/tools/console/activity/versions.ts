import { type ConfigChange, type ConfigEntry, pagesOf } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { versionAt as readVersion } from "../../shared/changes/version-at.ts";
import { client } from "../cluster.ts";
import type { KeyChange } from "./filter.ts";
import { preview } from "./summary.ts";

/**
 * The version that a key had at a revision. Null if the key was not set then, or that version is no
 * longer retained.
 */
export async function versionAt(
  key: string,
  revision: number,
): Promise<Result<ConfigEntry | null, string>> {
  const read = await readVersion(client, key, revision);
  return read.ok ? read : err(`Cannot read ${key}: ${read.error.detail}`);
}

/** Up to `countMax` puts and deletes of one key, newest first. */
export async function changesOfKey(
  key: string,
  since: { readonly sinceRevision?: number; readonly sinceMs?: number },
  countMax = Number.POSITIVE_INFINITY,
): Promise<Result<readonly ConfigChange[], string>> {
  const changes: ConfigChange[] = [];
  const limit = Math.min(countMax, 1_000);
  for await (const page of pagesOf((next) =>
    client.config.changes(key, { ...since, limit, ...next }),
  )) {
    if (!page.ok) return err(`Cannot read the history of ${key}: ${page.error.detail}`);
    for (const change of page.value.items) {
      // A key sorts before all others that start with its name.
      if (change.key !== key) return ok(changes);
      if (changes.push(change) === countMax) return ok(changes);
    }
  }
  return ok(changes);
}

/**
 * What happened to a proposal. A deletion by an earlier release has no review, and is an approval if
 * the key changed in the same revision. Undefined for any other change, and if history cannot tell.
 */
export async function decisionOf({
  kind,
  key,
  revision,
  review,
}: ConfigChange): Promise<string | undefined> {
  if (!key.startsWith(stagedRoot)) return undefined;
  if (kind !== "configDeleted") return review?.state;
  if (review !== undefined) return review.state === "amended" ? "removed" : review.state;
  const target = key.slice(stagedRoot.length);
  const page = await client.config.changes(target, { sinceRevision: revision - 1, limit: 100 });
  if (!page.ok) return undefined;
  const { items, cursor, complete } = page.value;
  if (items.some((change) => change.key === target && change.revision === revision))
    return "approved";
  return complete && (cursor === null || items.some((change) => change.key !== target))
    ? "rejected"
    : undefined;
}

/**
 * Takes `before` from the change that follows `change` in a list of changes, where that is
 * possible.
 */
export function withBefore(change: ConfigChange, following: ConfigChange | undefined): KeyChange {
  if (typeof change.previous === "object") return { ...change, before: change.previous };
  if (change.kind === "configPut" && change.version === 1) return { ...change, before: null };
  const isOlderVersion = following?.key === change.key && following.kind === "configPut";
  const isAdjacent =
    isOlderVersion &&
    (change.kind === "configDeleted"
      ? !mayBeAddedTo(following)
      : change.version === following.version + 1);
  if (isAdjacent && following.purged !== undefined) return { ...change, before: null };
  return { ...change, before: isAdjacent ? following : undefined };
}

/** Whether additions may have followed a version. A list that omits counters does not show them. */
function mayBeAddedTo(version: ConfigEntry): boolean {
  return version.rollout === undefined && /^\s*-?\d[\d.e+-]*\s*$/i.test(preview(version));
}
