import { createMark, readCatalog } from "./catalog.ts";
import {
  originName,
  outlivingName,
  relativesOf,
  type StoreOrigin,
  takeoverName,
} from "./lineage.ts";
import type { Location } from "./location.ts";
import {
  canBeTakenOver,
  type Ownership,
  ownershipOf,
  possibleSuccessors,
  takeOverCommand,
} from "./ownership.ts";

/** The takeover names an unsuitable store, or another takeover has overtaken it. */
export class TakeoverRejected extends Error {
  override readonly name = "TakeoverRejected";
}

/**
 * Makes a store the owner of a location. That replaces the former owner and the undecided stores,
 * because clients may have used any of them. Copies and unrelated clusters keep serving. If it is
 * interrupted, a second call completes it.
 */
export async function takeOver(
  location: Location,
  storeId: string,
  { wallTimeMs, from }: { readonly wallTimeMs: number; readonly from?: string },
): Promise<Ownership> {
  const { stores, takeover, lineage } = ownershipOf(await readCatalog(location));
  if (!stores.has(storeId)) throw new TakeoverRejected(unknownStore(location.url, storeId, stores));

  const others = [...stores.values()].filter((store) => store.storeId !== storeId);
  const relatives = relativesOf(lineage, storeId, from);
  const replaced = others
    .filter((store) => canBeTakenOver(store) && relatives.has(store.storeId))
    .map((store) => store.storeId);
  const outlive = async (ids: readonly string[]) => {
    for (const id of ids)
      if (!lineage.outlives(storeId, id)) await createMark(location, outlivingName(storeId, id));
  };
  // First, because the former owner's records no longer count after the takeover.
  await outlive(
    others.flatMap(({ storeId: id, role }) =>
      role === "replaced" || replaced.includes(id) ? [] : [id],
    ),
  );

  // The clock keeps the numbers rising, which nodes remember, even if the location was emptied.
  const number = Math.max(takeover + 1, Math.floor(wallTimeMs));
  // The file without a second id remains when an operator deletes the files of an old store.
  for (const replaces of new Set([...replaced, from, undefined]))
    await createMark(location, takeoverName({ storeId, number, replaces }));
  // Nodes of release 0.4.0 need these to serve beside a later store.
  const first = stores.get(storeId)?.firstRevision ?? 0;
  await outlive(
    others.flatMap(({ storeId: id, role, firstRevision }) =>
      firstRevision > first && (role === "replaced" || replaced.includes(id)) ? [id] : [],
    ),
  );

  const after = ownershipOf(await readCatalog(location));
  if (after.owner !== storeId)
    throw new TakeoverRejected(
      `store ${after.owner} has taken ${location.url} over at the same time`,
    );
  return after;
}

/**
 * Carries out `KEYHOLD_TAKE_OVER_FROM` for a store that is about to start. Resolves with false if
 * another store has already replaced `from`, so that the setting is left over.
 */
export async function takeOverAsFounder(
  location: Location,
  origin: StoreOrigin,
  { from, wallTimeMs }: { readonly from: string; readonly wallTimeMs: number },
): Promise<boolean> {
  const ownership = ownershipOf(await readCatalog(location));
  const blocker = takeoverBlocker(ownership, location.url, from);
  if (blocker !== undefined) throw new TakeoverRejected(blocker);
  const { owner = origin.storeId, stores } = ownership;
  if (owner !== origin.storeId && !canBeTakenOver(stores.get(from))) {
    if (stores.get(owner)?.backups.some(({ isVerified }) => isVerified)) return false;
    // This is a second attempt at that restore, or a drill beside a store that has just started.
    throw new TakeoverRejected(
      `store ${owner} has already taken ${location.url} over, but has no backup yet. ` +
        `To replace that store, set KEYHOLD_TAKE_OVER_FROM=${owner}. For a drill, remove the setting`,
    );
  }

  await createMark(location, originName(origin));
  await takeOver(location, origin.storeId, { from, wallTimeMs });
  return true;
}

/** Why `KEYHOLD_TAKE_OVER_FROM` must not have the value `from`. */
export function takeoverBlocker(
  { owner, stores, takeover, lineage }: Ownership,
  url: string,
  from: string,
): string | undefined {
  if (from === "" || owner === undefined) return undefined;
  const named = stores.get(from);
  if (named === undefined) {
    const mayBeDeleted = takeover > 0 || lineage.origins.some((origin) => origin.from === from);
    if (mayBeDeleted) return undefined;
    return `${unknownStore(url, from, stores)}. Correct KEYHOLD_TAKE_OVER_FROM, or remove it`;
  }
  if (named.role === "replaced") return undefined;
  if (named.role !== "copy") {
    const next = possibleSuccessors({ lineage, stores }, named).at(-1);
    if (next === undefined) return undefined;
    return (
      `KEYHOLD_TAKE_OVER_FROM names store ${from}, but store ${next.storeId} may have replaced it. ` +
      `Make the store that clients last used the owner: ${takeOverCommand(url, "ID")}`
    );
  }
  return (
    `KEYHOLD_TAKE_OVER_FROM names store ${from}, which is a copy: store ${owner} owns ${url}. ` +
    "Remove the setting, or first make the copy the owner with keyhold snapshot take-over"
  );
}

function unknownStore(url: string, storeId: string, stores: Ownership["stores"]): string {
  return `${url} has no file of store ${storeId} (its stores: ${[...stores.keys()].join(", ") || "none"})`;
}
