import { type ConfigEntry, type KeyholdClient, pagesOf } from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import type { Failure } from "./left-out.ts";

/**
 * The version that a key had at a revision. Null if the key was not set then, or that version is no
 * longer retained.
 */
export async function versionAt(
  client: KeyholdClient,
  key: string,
  revision: number,
): Promise<Result<ConfigEntry | null, Failure>> {
  const read = await client.config.get(key, { revision });
  if (read.ok) return read;
  if (read.error.code === "key_not_found") return ok(null);
  if (read.error.code !== "compacted") return read;
  // A key's own history reaches further back than a read at a revision.
  for await (const page of pagesOf((next) => client.config.history(key, next))) {
    if (!page.ok) return page;
    const version = page.value.items.find(({ modRevision }) => modRevision <= revision);
    if (version?.purged !== undefined) return ok(null);
    if (version !== undefined)
      return ok(version.endRevision === null || version.endRevision > revision ? version : null);
  }
  return ok(null);
}
