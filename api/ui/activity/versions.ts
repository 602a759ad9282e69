import { type ConfigChange, type ConfigEntry, pagesOf } from "../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import { stagedRoot } from "../changes/changes.ts";
import { client } from "../cluster.ts";

/** The version that a key had at a revision. Null if the key was not set then, or that version is no longer retained. */
export async function versionAt(key: string, revision: number): Promise<Result<ConfigEntry | null, string>> {
  const read = await client.config.get(key, { revision });
  if (read.ok) return read;
  if (read.error.code === "key_not_found") return ok(null);
  if (read.error.code !== "compacted") return err(`Cannot read ${key}: ${read.error.detail}`);
  // A key's own history reaches further back than a read at a revision.
  for await (const page of pagesOf((next) => client.config.history(key, next))) {
    if (!page.ok) return err(`Cannot read the history of ${key}: ${page.error.detail}`);
    const version = page.value.items.find(({ modRevision }) => modRevision <= revision);
    if (version !== undefined) return ok(version.endRevision === null || version.endRevision > revision ? version : null);
  }
  return ok(null);
}

/** Up to `countMax` puts and deletes of one key, newest first. */
export async function changesOfKey(
  key: string,
  since: { readonly sinceRevision?: number; readonly sinceMs?: number },
  countMax = Number.POSITIVE_INFINITY,
): Promise<Result<readonly ConfigChange[], string>> {
  const changes: ConfigChange[] = [];
  const limit = Math.min(countMax, 1_000);
  for await (const page of pagesOf((next) => client.config.changes(key, { ...since, limit, ...next }))) {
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
 * How a proposal ended. An approval changes the key in the revision that deletes the proposal. Undefined for any other change, and
 * if the key's history cannot tell.
 */
export async function decisionOf({ kind, key, revision }: ConfigChange): Promise<"approved" | "rejected" | undefined> {
  if (kind !== "configDeleted" || !key.startsWith(stagedRoot)) return undefined;
  const target = key.slice(stagedRoot.length);
  const page = await client.config.changes(target, { sinceRevision: revision - 1, limit: 100 });
  if (!page.ok) return undefined;
  const { items, cursor, complete } = page.value;
  if (items.some((change) => change.key === target && change.revision === revision)) return "approved";
  return complete && (cursor === null || items.some((change) => change.key !== target)) ? "rejected" : undefined;
}

/** A change with the version that it replaced: null if there was none, and undefined if it has not been read. */
export type KeyChange = ConfigChange & { readonly before: ConfigEntry | null | undefined };

/** Takes `before` from the change that follows `change` in a list of changes, where that is possible. */
export function withBefore(change: ConfigChange, following: ConfigChange | undefined): KeyChange {
  if (change.kind === "configPut" && change.version === 1) return { ...change, before: null };
  const isOlderVersion = following?.key === change.key && following.kind === "configPut";
  const isAdjacent = isOlderVersion && (change.kind === "configDeleted" || change.version === following.version + 1);
  return { ...change, before: isAdjacent ? following : undefined };
}
