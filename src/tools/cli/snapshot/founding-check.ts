import { messageOf } from "../../../core/base/assert.ts";
import { isOutage, openLocation, readCatalog } from "../../../node/backup/catalog.ts";
import type { OfflineFounding } from "../../../node/backup/lineage-file.ts";
import type { Location } from "../../../node/backup/location.ts";
import {
  foundingBlocker,
  highestRevision,
  type Origin,
} from "../../../node/backup/restore-check.ts";
import type { S3Settings } from "../../../node/backup/s3-location.ts";
import { fail } from "../terminal/command-error.ts";

/**
 * The check before a cluster is founded, for a store that is made offline. Like a node, it lists
 * `source` and `KEYHOLD_BACKUP_TO`, and obeys `KEYHOLD_ABANDON_STORE`. Resolves with the highest
 * revision that is known, too.
 */
export async function checkFounding(
  { storeId, revision, logIndex }: Origin,
  {
    chosenBy,
    source,
    s3,
  }: {
    readonly chosenBy: "file" | "location";
    readonly source?: Location | undefined;
    readonly s3: S3Settings;
  },
): Promise<{ readonly founding: OfflineFounding; readonly known: number }> {
  const [backupTo, abandonStore = ""] = ["KEYHOLD_BACKUP_TO", "KEYHOLD_ABANDON_STORE"].map((name) =>
    process.env[name]?.trim(),
  );
  const node = "this machine";
  const listings = [];
  for (const location of [source, backupTo ? openLocation(backupTo, s3) : undefined]) {
    if (location === undefined) continue;
    const catalog = await readCatalog(location).catch((error: unknown) => {
      const message = `cannot check ${location.url} for later backups: ${messageOf(error)}. If that location is lost, unset KEYHOLD_BACKUP_TO`;
      fail(isOutage(error) ? "unavailable" : "usage", message);
    });
    listings.push({ node, url: location.url, catalog });
  }

  const founding = { origin: { storeId, revision, logIndex }, chosenBy, abandonStore };
  const blocker = foundingBlocker({ ...founding, node }, listings);
  if (blocker !== undefined) fail("usage", blocker.detail);
  return { founding, known: Math.max(revision, highestRevision(listings)) };
}
