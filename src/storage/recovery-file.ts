/**
 * This file keeps what `keyhold recover` writes into a data folder (`RECOVERY`), until its node has told the cluster.
 */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { readChecksummed, writeChecksummed } from "./checksummed-file.ts";
import { syncPath } from "./directory.ts";

/** The token that is to be one of an admin; of its secret there is only the digest. */
export type WantedToken = { readonly principal: string; readonly id: string; readonly digest: string };

const fileName = "RECOVERY";

/** What is wanted in `directory`; undefined when nothing is, `damaged` when that cannot be read. Throws StorageError `unreadable`. */
export function readRecovery(directory: string): WantedToken | "damaged" | undefined {
  const content = readChecksummed(join(directory, fileName));
  if (content.kind === "absent") return undefined;
  if (content.kind !== "present" || typeof content.body !== "object" || content.body === null) return "damaged";
  const { principal, id, digest } = content.body as Readonly<Record<string, unknown>>;
  if (typeof principal !== "string" || typeof id !== "string" || typeof digest !== "string") return "damaged";
  return { principal, id, digest };
}

/** Durable when it returns. The directory must be owned. */
export function writeRecovery(directory: string, wanted: WantedToken): void {
  writeChecksummed(join(directory, fileName), wanted);
}

/** Durable when it resolves; does nothing where nothing is wanted. */
export async function removeRecovery(directory: string): Promise<void> {
  await rm(join(directory, fileName), { force: true });
  await syncPath(directory);
}
