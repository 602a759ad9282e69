/**
 * The RECOVERY file holds the request of `keyhold recover` until the node has submitted it to the
 * cluster.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { readChecksummed, writeChecksummed } from "./checksummed-file.ts";
import { syncPath } from "./durable-writes.ts";

/** The admin token to create. Only the digest of its secret is stored. */
export type WantedToken = {
  readonly principal: string;
  readonly id: string;
  readonly digest: string;
};

const fileName = "RECOVERY";

/**
 * Returns the pending request, undefined if there is none, or `damaged` if it is invalid. Throws
 * StorageError `unreadable`.
 */
export function readRecovery(directory: string): WantedToken | "damaged" | undefined {
  const content = readChecksummed(join(directory, fileName));
  if (content.kind === "absent") return undefined;
  if (content.kind !== "present" || typeof content.body !== "object" || content.body === null)
    return "damaged";
  const { principal, id, digest } = content.body as Readonly<Record<string, unknown>>;
  if (typeof principal !== "string" || typeof id !== "string" || typeof digest !== "string")
    return "damaged";
  return { principal, id, digest };
}

/** Durable when it returns. The caller must own the directory. */
export function writeRecovery(directory: string, wanted: WantedToken): void {
  writeChecksummed(join(directory, fileName), wanted);
}

/** Removes the file, if any. Durable when it resolves. */
export async function removeRecovery(directory: string): Promise<void> {
  await rm(join(directory, fileName), { force: true });
  await syncPath(directory);
}
