import { resolve } from "node:path";
import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { formatDuration } from "../../../core/base/units.ts";
import { openLocation, readCatalog } from "../../../node/backup/catalog.ts";
import type { Listing } from "../../shared/doctor/procedure.ts";
import { type S3Flags, s3SettingsFrom } from "../snapshot/flags.ts";

/** Lists the backups in a directory or under an `s3://` prefix, or says why it cannot. */
export async function listLocation(
  given: string,
  flags: S3Flags & { readonly timeout: number },
): Promise<Result<Listing, string>> {
  const isS3 = given.startsWith("s3://");
  const signal = AbortSignal.timeout(flags.timeout);
  const timeout = new Promise<never>((_, reject) =>
    signal.addEventListener("abort", () => reject(signal.reason)),
  );
  const list = async () => {
    // The commands run in another working directory.
    const url = isS3 ? given : resolve(given);
    const location = openLocation(url, { ...s3SettingsFrom(flags), signal });
    const { backups, names } = await readCatalog(location);
    return { location: location.url, backups, names };
  };
  return Promise.race([list(), timeout]).then(ok, (error: unknown) =>
    err(signal.aborted ? `no response within ${formatDuration(flags.timeout)}` : messageOf(error)),
  );
}
