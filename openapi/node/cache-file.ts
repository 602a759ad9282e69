import { randomBytes } from "node:crypto";
import { mkdir, open, readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { LiveCache } from "../client/live/cache.ts";

/**
 * Creates a cache for one `config.live`, in the file at `path`. The file is replaced atomically and
 * is readable only by its owner. Missing directories are created. Each live config and each process
 * needs its own file.
 *
 * @example
 * ```ts
 * const settings = client.config.live("shop/", { cache: cacheFile("./shop-settings.json") });
 * // With a cache from an earlier run, this succeeds even if the cluster is unreachable.
 * console.log(await unwrap(settings.ready({ timeoutMs: 2_000 })));
 * ```
 */
export function cacheFile(path: string): LiveCache {
  let sweep: Promise<void> | undefined;
  return {
    read: async () => {
      try {
        return await readFile(path, "utf8");
      } catch (error) {
        // Not `instanceof Error`: that is false for Node's own errors inside Jest's sandbox.
        if ((error as { readonly code?: unknown }).code === "ENOENT") return null;
        throw error;
      }
    },
    write: async (text) => {
      await mkdir(dirname(path), { recursive: true });
      // Threads and copies of this module, as after a hot reload, all have the same process ID.
      const draft = `${path}.${randomBytes(6).toString("hex")}.new`;
      try {
        await writeSynced(draft, text);
        await rename(draft, path);
      } catch (error) {
        await rm(draft, { force: true }).catch(() => {});
        throw error;
      }
      // The cache is written even if its directory cannot be listed.
      sweep ??= removeAbandonedDrafts(path).catch(() => {});
      await sweep;
    },
  };
}

async function writeSynced(path: string, text: string): Promise<void> {
  const file = await open(path, "wx", 0o600);
  try {
    await file.writeFile(text);
    // Otherwise a power failure could leave an empty file under the final name.
    await file.sync();
  } finally {
    await file.close();
  }
}

const abandonedAfterMs = 3_600_000;

/** A process that exits during a write leaves its draft behind. */
async function removeAbandonedDrafts(path: string): Promise<void> {
  for (const name of await readdir(dirname(path))) {
    if (/^(.*)\.[0-9a-f]{12}\.new$/.exec(name)?.[1] !== basename(path)) continue;
    const draft = join(dirname(path), name);
    if (Date.now() - (await stat(draft)).mtimeMs > abandonedAfterMs) await rm(draft);
  }
}
