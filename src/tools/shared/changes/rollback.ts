/** Plans the rollback of a prefix, which the CLI or the console then shows, applies or proposes. */
import type { ConfigEntry, KeyholdClient } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import type { Failure, LeftOut } from "./left-out.ts";
import { versionAt } from "./version-at.ts";

/** The keys that a rollback changes, as of `fromRevision`. */
export type RollbackPlan = {
  readonly toRevision: number;
  readonly fromRevision: number;
  readonly restored: readonly string[];
  readonly deleted: readonly string[];
  readonly leftOut: readonly LeftOut[];
  /** The changes exceed one transaction, and so one change request. */
  readonly needsParts: boolean;
};

type Target = { readonly toRevision: number } | { readonly toTimeMs: number };

/** The option that overcomes each error of a dry run. */
const remedies = { too_large: "inParts", compacted: "skipUnavailable" } as const;

/** Finds the keys to roll back. A key whose earlier value is no longer stored is left out. */
export async function planRollback(
  client: KeyholdClient,
  prefix: string,
  { to, exclude = [] }: { readonly to: Target; readonly exclude?: readonly string[] },
): Promise<Result<RollbackPlan, Failure>> {
  const options = { ...to, dryRun: true, ...(exclude.length > 0 && { exclude }) };
  const added: { inParts?: true; skipUnavailable?: true } = {};
  let planned = await client.config.rollbackPrefix(prefix, options);
  while (!planned.ok) {
    const { code } = planned.error;
    if ((code !== "too_large" && code !== "compacted") || added[remedies[code]]) return planned;
    added[remedies[code]] = true;
    planned = await client.config.rollbackPrefix(prefix, { ...options, ...added });
  }

  const { restored, deleted, fromRevision, skipped = [] } = planned.value;
  const toRevision =
    "toRevision" in to ? to.toRevision : (planned.value.toRevision ?? fromRevision);
  const needsParts = added.inParts === true;
  return ok({ toRevision, fromRevision, restored, deleted, leftOut: skipped, needsParts });
}

/** The options with which `config.rollbackPrefix` applies the plan. */
export function optionsOf({ toRevision, fromRevision, leftOut }: RollbackPlan) {
  const isUnavailable = ({ reason }: LeftOut) => reason === "purged" || reason === "compacted";
  const exclude = leftOut.filter((one) => !isUnavailable(one)).map(({ key }) => key);
  return {
    toRevision,
    fromRevision,
    ...(exclude.length > 0 && { exclude }),
    ...(leftOut.some(isUnavailable) && { skipUnavailable: true }),
  };
}

/** An undefined side means that the key is not set. */
type Change = {
  readonly key: string;
  readonly before: ConfigEntry | undefined;
  readonly after: ConfigEntry | undefined;
};

/** Reads both versions of the plan's first `countMax` keys. */
export async function changesOf(
  client: KeyholdClient,
  { restored, deleted, fromRevision, toRevision }: RollbackPlan,
  countMax = Number.POSITIVE_INFINITY,
): Promise<Result<readonly Change[], Failure>> {
  const changes: Change[] = [];
  for (const key of [...restored, ...deleted].sort().slice(0, countMax)) {
    const [current, old] = await Promise.all([
      versionAt(client, key, fromRevision),
      versionAt(client, key, toRevision),
    ]);
    if (!current.ok) return current;
    if (!old.ok) return old;
    // A proposal made from these changes would delete the key.
    if (old.value === null && restored.includes(key)) {
      const detail = `The earlier version of ${key} is no longer in the history.`;
      return err({ code: "compacted", detail });
    }
    changes.push({ key, before: current.value ?? undefined, after: old.value ?? undefined });
  }
  return ok(changes);
}
