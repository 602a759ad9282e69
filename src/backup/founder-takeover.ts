/** Carries out `KEYHOLD_TAKE_OVER_FROM`, and reports which stores that stops, and which not. */

import { messageOf } from "../base/assert.ts";
import type { Logger } from "../base/logger.ts";
import type { Wait } from "../base/waiting.ts";
import type { NodeSettings } from "../settings/settings.ts";
import type { StoreOrigin } from "./lineage.ts";
import { type Location, LocationUnavailable, whenAvailable } from "./location.ts";
import { canBeTakenOver, ownershipOf, takeOverCommand } from "./ownership.ts";
import type { Listing } from "./restore-check.ts";
import {
  describeStore,
  type TakeoverPlan,
  TakeoverRejected,
  takeOverAsFounder,
} from "./takeover.ts";

type Founder = {
  readonly settings: Pick<NodeSettings, "nodeId" | "takeOverFrom">;
  /** Undefined if the node makes no backups. */
  readonly location: Location | undefined;
  /** Where the restored snapshot is. */
  readonly source: Location | undefined;
  /** What all nodes have listed before the takeover. */
  readonly listings: readonly Listing[];
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly signal: AbortSignal;
  readonly onWaiting: (cause: Wait) => void;
};

/** Waits while the location cannot be written. Rejects with TakeoverRejected. */
export async function takeOverIfAsked(store: StoreOrigin, founder: Founder): Promise<void> {
  const { settings, location, source, listings, logger } = founder;
  const { nodeId, takeOverFrom: from } = settings;
  const ownershipIn = (wanted: Location | undefined) => {
    const listing = listings.find(({ node, url }) => node === nodeId && url === wanted?.url);
    return ownershipOf(listing?.catalog ?? { backups: [], names: [] });
  };
  const { owner, stores } = ownershipIn(location);
  if (from === "") {
    if (location !== undefined && owner !== undefined)
      logger.warn(
        { destination: location.url, owner },
        "sharing a backup location without a takeover is deprecated, and stops no old node that is still serving. " +
          `If this store replaces the owner, run: ${takeOverCommand(location.url, store.storeId)}. A clone needs its own KEYHOLD_BACKUP_TO, or none`,
      );
    return;
  }

  const warnNotStopped = (why: string, url = "OLD_LOCATION") =>
    logger.warn(
      { from },
      `KEYHOLD_TAKE_OVER_FROM has not stopped the nodes of store ${from} ${why}. If they still run, both stores may grant the same lock. ` +
        `Unless this cluster is a clone, stop them with: ${takeOverCommand(url, store.storeId, from)}`,
    );
  const isTaken = location !== undefined && (await takeOverWhenWritable(location, store, founder));
  if (isTaken && stores.has(from))
    logger.info({ destination: location.url, from }, "took the backup location over");
  else if (stores.has(from))
    logger.warn(
      { from },
      "KEYHOLD_TAKE_OVER_FROM has no effect, because that store is already replaced",
    );

  // Old nodes list only their own location. It may be the source, even if this one is a mirror.
  if (source?.url !== location?.url && canBeTakenOver(ownershipIn(source).stores.get(from)))
    warnNotStopped(`that back up to ${source?.url}`, source?.url);
  else if (location === undefined) warnNotStopped("because KEYHOLD_BACKUP_TO is not set");
  else if (!stores.has(from)) warnNotStopped(`because ${location.url} has no file of that store`);
}

/** Resolves with false if the setting is left over. */
function takeOverWhenWritable(
  location: Location,
  store: StoreOrigin,
  { settings: { takeOverFrom: from }, logger, signal, onWaiting }: Founder,
): Promise<boolean> {
  const { url } = location;
  const announce = ({ stops }: TakeoverPlan) => {
    if (stops.length === 0) return;
    const stores = stops.map((one) => describeStore(one, Date.now())).join(", ");
    logger.warn({ destination: url }, `the takeover will stop these stores: ${stores}`);
  };
  const attempt = () =>
    takeOverAsFounder(location, store, { from, wallTimeMs: Date.now(), announce }).catch(
      (error: unknown) => {
        // A read-only or full file system can be repaired while the node waits, like an outage.
        throw error instanceof TakeoverRejected ? error : new LocationUnavailable(messageOf(error));
      },
    );
  return whenAvailable(attempt, {
    signal,
    onWaiting(why) {
      const detail =
        `cannot write the takeover to ${url}: ${why}. Make that location writable. To start without stopping the old nodes, ` +
        "make sure that they are off, restart this node without KEYHOLD_TAKE_OVER_FROM, and run this once the location is writable: " +
        takeOverCommand(url, store.storeId, from);
      logger.warn({}, detail);
      onWaiting({ reason: "backups_unwritable", detail });
    },
  });
}
