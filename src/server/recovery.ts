/**
 * This file is the way back when the tokens of all admins are lost. `keyhold recover` writes into the folders of stopped nodes which token
 * is to be one of an admin; when they start, each brings that into the log, where it counts once most voters have. The token itself is in no log.
 */
import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../base/at.ts";
import { digestOf, type KeyholdService, thisNode, tokenText, toNodeId } from "../service/service.ts";
import { syncFolder, writePrivate } from "../storage/directory.ts";
import { StorageError } from "../storage/errors.ts";
import { readIdentity } from "../storage/identity-file.ts";
import { type Ownership, takeOwnership } from "../storage/ownership.ts";
import { readRecovery, removeRecovery, type WantedToken, writeRecovery } from "../storage/recovery-file.ts";
import { newSecret } from "./api-ports.ts";

/** The name of the file with the new token, in the folder in which it was made. */
export const recoveredTokenFile = "recovered-token";

const retryMs = 500;
const timeoutMs = 5_000;
const approvalForm = /^([0-9a-z]{1,64})\.([\w-]{43})\.([A-Za-z0-9][\w.:@+-]{0,127})$/;

/** What is wanted as one word, for the machines of other nodes. It is no secret. */
export function approvalText({ principal, id, digest }: WantedToken): string {
  return `${id}.${digest}.${principal}`;
}

/** The inverse of `approvalText`; undefined for other words. */
export function parseApproval(text: string): WantedToken | undefined {
  const [, id, digest, principal] = approvalForm.exec(text) ?? [];
  return id === undefined || digest === undefined || principal === undefined ? undefined : { principal, id, digest };
}

/**
 * Lets the nodes of stopped members bring `wanted` into the log when they start, in place of what was wanted before. Without it, a new token for an admin named
 * `principal` is made, in a file of the first folder. Rejects with StorageError, and nothing is changed, when a folder is no member's, another user's, or in use.
 */
export async function approveToken(
  folders: readonly string[],
  what: { readonly principal: string; readonly wanted: WantedToken | undefined },
): Promise<{ readonly wanted: WantedToken; readonly tokenPath: string | undefined }> {
  const owned: Ownership[] = [];
  try {
    for (const folder of folders) {
      checkFolder(folder);
      owned.push(await takeOwnership(folder));
    }
    const made =
      what.wanted === undefined ? makeToken(at(folders, 0), what.principal) : { wanted: what.wanted, tokenPath: undefined };
    for (const folder of folders) writeRecovery(folder, made.wanted);
    return made;
  } finally {
    for (const ownership of owned) await ownership.release();
  }
}

function checkFolder(folder: string): void {
  const owner = statSync(folder, { throwIfNoEntry: false })?.uid;
  if (owner === undefined || readIdentity(folder)?.standing.kind !== "established")
    throw new StorageError("cannotUse", `${folder} is not a member's data directory`);
  // What another user writes here, the node could not read.
  if (owner !== process.getuid?.())
    throw new StorageError("cannotUse", `${folder} belongs to another user: run this command as the user that runs the node`);
}

function makeToken(folder: string, principal: string): { readonly wanted: WantedToken; readonly tokenPath: string } {
  const [id, secret] = [randomBytes(8).toString("hex"), newSecret()];
  const tokenPath = resolve(join(folder, recoveredTokenFile));
  // Durable before anybody approves it: a token that counts and that nobody has would be one more secret to revoke.
  writePrivate(tokenPath, `${tokenText(id, secret)}\n`);
  syncFolder(folder);
  return { tokenPath, wanted: { principal, id, digest: digestOf(secret) } };
}

/** What is needed of the node. */
export type RecoveryOptions = {
  readonly service: Pick<KeyholdService, "execute">;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly logger: { warn(fields: object, message: string): void };
  /** Ends the attempts: the node stops. */
  readonly signal: AbortSignal;
};

/** Settles when what this folder wants is in the log, or when the node stops; at once where nothing is wanted. */
export async function proposeApproval({ service, nodeId, dataDir, logger, signal }: RecoveryOptions): Promise<void> {
  const wanted = readRecovery(dataDir);
  if (wanted === undefined) return;
  if (wanted === "damaged")
    return logger.warn({ dataDir }, "the RECOVERY file in the data directory is corrupt: run keyhold recover again");
  const body = { kind: "identityRecover", member: toNodeId(nodeId), ...wanted } as const;
  while (!signal.aborted) {
    const outcome = await service.execute<"identityRecover">(body, { caller: thisNode, requestId: null, timeoutMs });
    if (outcome.ok) {
      const { approvedBy, recovered } = outcome.value;
      const { principal, id } = wanted;
      const message = recovered
        ? "the new administrator token is valid: a majority of members approved it"
        : `approved a new administrator token; it becomes valid once a majority of members approve it: keyhold recover --approve ${approvalText(wanted)}`;
      // Once the token is made, the approvals are in the audit trail, and no longer counted.
      logger.warn({ principal, tokenId: id, ...(recovered ? {} : { approvedBy }) }, message);
      return removeRecovery(dataDir);
    }
    await delay(retryMs, undefined, { signal }).catch(() => undefined);
  }
}
