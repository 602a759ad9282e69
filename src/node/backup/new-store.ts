/** A new store does not start until it owns its backup location. */
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../core/base/assert.ts";
import type { Logger } from "../../core/base/logger.ts";
import type { Wait } from "../../core/base/waiting.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { readIdentity } from "../storage/identity-file.ts";
import { readCatalog } from "./catalog.ts";
import { noLineage, readLineage, writeLineage } from "./lineage-file.ts";
import type { Location } from "./location.ts";
import { markPrefix, ownershipOf, type StoreOrigin } from "./ownership.ts";
import { foundingBlocker } from "./restore-check.ts";
import { claim } from "./takeover.ts";

type Founder = {
  /** Undefined if the node makes no backups. */
  readonly location: Location | undefined;
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly signal: AbortSignal;
  readonly onWaiting: (cause: Wait) => void;
};

const retryMs = 2_000;

/** Whether a node has agreed to found a cluster, and has not taken part in it yet. */
export function isFounder(dataDir: string): boolean {
  return readIdentity(dataDir)?.standing.kind === "locked";
}

/** Resolves once the store owns the location. `blocker` is a further check, before each claim. */
export async function awaitOwnership(
  store: StoreOrigin & { readonly takeOverFrom: string },
  { location, logger, signal, onWaiting }: Founder,
  blocker?: (location: Location) => Promise<Wait | undefined>,
): Promise<void> {
  if (location === undefined) return;
  const attempt = async (): Promise<Wait | undefined> => {
    const wait = await blocker?.(location);
    if (wait !== undefined) return wait;
    const detail = await claim(location, store, { ...store, wallTimeMs: Date.now() });
    if (detail === undefined) return undefined;
    // The founders of a store that starts at revision 1 have agreed to that, whatever is set later.
    const first = store.from ? "" : ". To replace it, first empty this cluster's data directories";
    return { reason: "other_store", detail: detail + first };
  };
  for (let last: Wait | undefined; ; await delay(retryMs, undefined, { signal })) {
    const wait = await attempt().catch(
      (error: unknown): Wait => ({
        reason: "backups_unwritable",
        detail: `cannot record the new store in ${location.url}: ${messageOf(error)}. Repair that location, or set another KEYHOLD_BACKUP_TO`,
      }),
    );
    signal.throwIfAborted();
    if (wait === undefined) {
      const { takeOverFrom: from } = store;
      if (from !== "")
        logger.info({ destination: location.url, from }, "took the backup location over");
      return;
    }
    if (wait.reason !== last?.reason) logger.warn({}, wait.detail);
    onWaiting(wait);
    last = wait;
  }
}

/**
 * For the first start of a store that was made offline, perhaps on a machine that could not see the
 * backups. It does nothing for any other store.
 */
export async function admitOfflineStore(
  storeId: string,
  settings: Pick<NodeSettings, "nodeId" | "dataDir" | "abandonStore" | "takeOverFrom">,
  founder: Founder,
): Promise<void> {
  const { nodeId: node, dataDir, takeOverFrom } = settings;
  const { founding } = readLineage(dataDir, storeId);
  if (founding === undefined) return;
  const { origin, revision } = founding;
  const abandonStore = settings.abandonStore || founding.abandonStore;
  const from = origin && { storeId: origin.storeId, revision };
  await awaitOwnership({ storeId, from, takeOverFrom }, founder, async (location) => {
    const catalog = await readCatalog(location);
    // Another of its nodes has passed this check.
    if (catalog.backups.some((backup) => backup.storeId === storeId)) return undefined;
    // A takeover by the command gives up no backups, so it must not hide the earlier owner.
    const hasClaimed = ownershipOf(catalog).users.has(storeId);
    const names = catalog.names.filter(
      (name) => hasClaimed || !name.startsWith(markPrefix + storeId),
    );
    const listings = [{ node, url: location.url, catalog: { ...catalog, names } }];
    const wait = foundingBlocker({ ...founding, node, abandonStore }, listings);
    return wait && { ...wait, detail: `${wait.detail}. A restore needs empty data directories` };
  });
  await writeLineage(dataDir, storeId, noLineage);
}
