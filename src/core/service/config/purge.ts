import { splitIntoParts } from "../../base/parts.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Origin } from "../../machine/audit.ts";
import { thisNode } from "../../machine/caller.ts";
import { holdsValue, withStagedKey } from "../../machine/config/purge.ts";
import { purgedTogether } from "../../machine/limits.ts";
import type { Page, Purgeable } from "../../machine/query.ts";
import type { Revision } from "../../machine/types.ts";
import type { ServiceError } from "../types.ts";
import { windowBytesDefault } from "../writes/write-window.ts";
import type { CompoundCall } from "./compound-call.ts";
import { readNext } from "./compound-call.ts";

type Purge = {
  readonly key: string;
  /** The revisions that wrote the chosen versions, or null for all past versions. */
  readonly revisions: readonly Revision[] | null;
  readonly origin: Origin;
};

type PurgeError =
  | ServiceError
  /** No version of the key was written at `revision`. */
  | { readonly kind: "noSuchVersion"; readonly revision: Revision }
  /** The current version of `holder` has the value that was written at `revision`. */
  | { readonly kind: "stillCurrent"; readonly revision: Revision; readonly holder: string };

/**
 * A purge only reads the values that it erases, which costs about a quarter as much as moving them.
 * All its parts share one request's timeout, so they must not be smaller than necessary.
 */
const partLimits = {
  countMax: purgedTogether,
  bytesMax: 4 * windowBytesDefault,
  bytesOf: ({ valueBytes }: Purgeable) => valueBytes,
};
/** The share of its timeout for which a purge limits the bytes of its parts. */
const smallPartsShare = 1 / 4;

/**
 * Purges the past versions of a key and of its proposals: all of them, or those with the value of a
 * chosen version. Returns how many it erased. It may take several commands. After a failure, the
 * same request erases the rest.
 */
export async function purgeVersions(
  call: CompoundCall,
  { key, revisions, origin }: Purge,
): Promise<Result<number, PurgeError>> {
  let purged = 0;
  const erase = async (found: readonly Purgeable[]): Promise<Result<null, ServiceError>> => {
    const versions = found.map(({ isStaged, endRevision }) => ({ isStaged, endRevision }));
    const done = await call.service.execute<"configPurge">(
      { kind: "configPurge", key, versions },
      { ...call.writes(), requestId: null, since: null, origin },
    );
    if (done.ok) purged += done.value.purged;
    return done.ok ? ok(null) : done;
  };
  // An empty purge checks the permissions, and brings this node up to date.
  const allowed = await erase([]);
  if (!allowed.ok) return allowed;
  const values = revisions === null ? ok(null) : await chosenValues(call, key, revisions);
  if (!values.ok) return values;

  const query = { kind: "purgePlan", key, values: values.value } as const;
  const isChosen = ({ isStaged, modRevision }: Purgeable) =>
    !isStaged && revisions?.includes(modRevision) === true;
  const chosen: Purgeable[] = [];
  const waiting: Purgeable[] = [];
  let after: string | null = null;
  do {
    const page: Result<Page<readonly Purgeable[]>, ServiceError> = await readNext(call, {
      ...query,
      after,
    });
    if (!page.ok) return page;
    for (const version of page.value.items.flat())
      (isChosen(version) ? chosen : waiting).push(version);
    after = page.value.next;
    // The chosen versions go last, because a retry needs their values to find the copies.
    if (after === null) waiting.push(...chosen);
    // On a slow link, many small parts would use up the timeout. Finishing matters more.
    const isLate = call.remainingMs() < call.timeoutMs * (1 - smallPartsShare);
    const limits = isLate ? { ...partLimits, bytesMax: Number.POSITIVE_INFINITY } : partLimits;
    const parts = [...splitIntoParts(waiting.splice(0), limits)];
    // The next page may add to the last part.
    if (after !== null) waiting.push(...(parts.pop() ?? []));
    for (const part of parts) {
      const erased = await erase(part);
      if (!erased.ok) return erased;
    }
  } while (after !== null);
  return ok(purged);
}

/** The values that the revisions wrote. That of a rollout's step is the rollout's new value. */
async function chosenValues(
  call: CompoundCall,
  key: string,
  revisions: readonly Revision[],
): Promise<Result<readonly Uint8Array[], PurgeError>> {
  const written = new Map<Revision, Uint8Array>();
  for (const revision of revisions) {
    const found = await readNext(call, { kind: "configVersion", key, revision });
    if (!found.ok) {
      const missing = found.error.kind === "compacted" ? found.error.missing : undefined;
      if (missing !== undefined && "purged" in missing && missing.purged === revision) continue;
      return found;
    }
    const record = found.value?.record;
    if (record?.modRevision !== revision) return err({ kind: "noSuchVersion", revision });
    written.set(revision, record.rollout?.value ?? record.value);
  }

  for (const holder of withStagedKey(key)) {
    const current = await call.service.read(
      { kind: "config", key: holder, revision: null },
      { ...call.reads(), consistency: "stale", caller: thisNode },
    );
    if (!current.ok) return current;
    for (const [revision, value] of written)
      if (current.value !== null && holdsValue(current.value.record, value))
        return err({ kind: "stillCurrent", revision, holder });
  }
  return ok([...written.values()]);
}
