import { mkdir, open, readFile, rename } from "node:fs/promises";
import { dirname } from "node:path";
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
      const beside = `${path}.${process.pid}.new`;
      const file = await open(beside, "w", 0o600);
      try {
        await file.writeFile(text);
        // Otherwise a power failure could leave an empty file under the final name.
        await file.sync();
      } finally {
        await file.close();
      }
      await rename(beside, path);
    },
  };
}
