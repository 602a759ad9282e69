/**
 * This file keeps what a live copy knows in a file, for programs in Node.js. It is apart from the client, which browsers load as well.
 */
import { mkdir, open, readFile, rename } from "node:fs/promises";
import { dirname } from "node:path";
import type { LiveCache } from "../client/live-cache.ts";

/**
 * The file at `path`, as the cache of one `config.live`. It is replaced as a whole, and only its owner can read it. Its folder is made when
 * it is missing. Two copies, or two processes, need a file each.
 *
 * @example
 * ```ts
 * const settings = client.config.live("shop/", { cache: cacheFile("./shop-settings.json") });
 * const ready = await settings.ready({ timeoutMs: 2_000 }); // also while the cluster is away
 * console.log(ready.ok ? ready.value : ready.error.code);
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
        // Else a power cut could leave the new name with nothing in it.
        await file.sync();
      } finally {
        await file.close();
      }
      await rename(beside, path);
    },
  };
}
