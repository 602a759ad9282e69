import { createMark, readCatalog } from "./catalog.ts";
import {
  originName,
  outlivingName,
  relativesOf,
  type StoreOrigin,
  takeoverName,
} from "./lineage.ts";
import type { Location } from "./location.ts";
import { canBeTakenOver, type Ownership, ownershipOf } from "./ownership.ts";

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
  const obstacle = obstacleToTakeover(ownership, location.url, from);
  if (obstacle !== undefined) throw new TakeoverRejected(obstacle);
  const isUsedUp = ownership.stores.get(from)?.role === "replaced";
  if (isUsedUp && ownership.owner !== origin.storeId) return false;

  await createMark(location, originName(origin));
  await takeOver(location, origin.storeId, { from, wallTimeMs });
  return true;
}

/** Why `KEYHOLD_TAKE_OVER_FROM` must not have the value `from`. */
export function obstacleToTakeover(
  { owner, stores }: Ownership,
  url: string,
  from: string,
): string | undefined {
  if (from === "" || owner === undefined) return undefined;
  const role = stores.get(from)?.role;
  if (role === undefined)
    return `${unknownStore(url, from, stores)}. Correct KEYHOLD_TAKE_OVER_FROM, or remove it`;
  if (role !== "copy") return undefined;
  return (
    `KEYHOLD_TAKE_OVER_FROM names store ${from}, which is a copy: store ${owner} owns ${url}. ` +
    "Remove the setting, or first make the copy the owner with keyhold snapshot take-over"
  );
}

function unknownStore(url: string, storeId: string, stores: Ownership["stores"]): string {
  return `${url} has no file of store ${storeId} (its stores: ${[...stores.keys()].join(", ") || "none"})`;
}
