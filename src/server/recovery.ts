/**
 * Restores access after all administrator tokens are lost. `keyhold recover` writes an approval of
 * a new token into the data directories of stopped nodes. Each node proposes its approval when it
 * starts, and the token becomes valid once a majority of voters has approved it. No log contains
 * the token.
 */
import { randomBytes } from "node:crypto";
import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../core/base/assert.ts";
import {
  digestOf,
  type KeyholdService,
  partsOfToken,
  thisNode,
  tokenText,
  toNodeId,
} from "../core/service/service.ts";
import { syncDirectory } from "../node/storage/durable-writes.ts";
import { StorageError } from "../node/storage/errors.ts";
import { readIdentity } from "../node/storage/identity-file.ts";
import { type Ownership, takeOwnership } from "../node/storage/ownership.ts";
import {
  readRecovery,
  removeRecovery,
  type WantedToken,
  writeRecovery,
} from "../node/storage/recovery-file.ts";
import { writeNew } from "../node/system/write-file.ts";
import { newSecret } from "./real-ports.ts";
import { activationOrigin, hasEnded } from "./token-history.ts";

/** In the data directory where the token was created. */
export const recoveredTokenFile = "recovered-token";

const retryMs = 500;
const timeoutMs = 5_000;
const approvalPattern = /^([0-9a-z]{1,64})\.([\w-]{43})\.([A-Za-z0-9][\w.:@+-]{0,127})$/;

/** Encodes an approval as one word, to be copied to other machines. It is not secret. */
export function approvalText({ principal, id, digest }: WantedToken): string {
  return `${id}.${digest}.${principal}`;
}

/** The inverse of `approvalText`. Undefined for any other text. */
export function parseApproval(text: string): WantedToken | undefined {
  const [, id, digest, principal] = approvalPattern.exec(text) ?? [];
  return id === undefined || digest === undefined || principal === undefined
    ? undefined
    : { principal, id, digest };
}

/** The approval of a token that the operator has created. Throws if it is malformed. */
export function approvalOf(token: string, principal: string): WantedToken {
  const parts = partsOfToken(token.trim());
  if (parts !== undefined) return { principal, id: parts.id, digest: digestOf(parts.secret) };
  throw new Error(
    'the file does not contain a Keyhold token. Create one with: echo "khk_$(openssl rand -hex 6)_$(openssl rand -base64 32 | tr +/ _- | tr -d =)"',
  );
}

/**
 * Writes an approval of `wanted` into each directory, replacing any earlier one. Without `wanted`,
 * it first creates a token for `principal` in the first directory. Rejects with StorageError, and
 * changes nothing, if a directory is not a member's, belongs to another user, or is in use.
 */
export async function approveToken(
  directories: readonly string[],
  what: { readonly principal: string; readonly wanted: WantedToken | undefined },
): Promise<{ readonly wanted: WantedToken; readonly tokenPath: string | undefined }> {
  const owned: Ownership[] = [];
  try {
    for (const directory of directories) {
      checkDirectory(directory);
      owned.push(await takeOwnership(directory));
    }
    const made =
      what.wanted === undefined
        ? createToken(at(directories, 0), what.principal)
        : { wanted: what.wanted, tokenPath: undefined };
    for (const directory of directories) writeRecovery(directory, made.wanted);
    return made;
  } finally {
    for (const ownership of owned) await ownership.release();
  }
}

function checkDirectory(directory: string): void {
  const owner = statSync(directory, { throwIfNoEntry: false })?.uid;
  if (owner === undefined || readIdentity(directory)?.standing.kind !== "established")
    throw new StorageError("cannotUse", `${directory} is not a member's data directory`);
  // The node could not read files that another user creates.
  if (owner !== process.getuid?.())
    throw new StorageError(
      "cannotUse",
      `${directory} belongs to another user: run this command as the user that runs the node`,
    );
}

function createToken(
  directory: string,
  principal: string,
): { readonly wanted: WantedToken; readonly tokenPath: string } {
  const [id, secret] = [randomBytes(8).toString("hex"), newSecret()];
  const tokenPath = resolve(join(directory, recoveredTokenFile));
  // Persist before any approval. Otherwise a crash could leave a valid token that no one has.
  writeNew(tokenPath, `${tokenText(id, secret)}\n`);
  syncDirectory(directory);
  return { tokenPath, wanted: { principal, id, digest: digestOf(secret) } };
}

export type RecoveryOptions = {
  readonly service: Pick<KeyholdService, "execute" | "read">;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly logger: { warn(fields: object, message: string): void };
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
};

/** Retries until this directory's approval, if it has one, is committed or the node stops. */
export async function proposeApproval({
  service,
  nodeId,
  dataDir,
  logger,
  signal,
}: RecoveryOptions): Promise<void> {
  const wanted = readRecovery(dataDir);
  if (wanted === undefined) return;
  if (wanted === "damaged")
    return logger.warn(
      { dataDir },
      "the RECOVERY file in the data directory is corrupt: run keyhold recover again",
    );
  const body = { kind: "identityRecover", member: toNodeId(nodeId), ...wanted } as const;
  const options = {
    caller: thisNode,
    requestId: null,
    origin: activationOrigin(wanted),
    timeoutMs,
  };
  while (!signal.aborted) {
    const isEnded = await hasEnded(service, wanted);
    // Recovery is the last way into a cluster, so only evidence of an ended token stops it.
    if (isEnded === true) {
      logger.warn(
        { principal: wanted.principal, tokenId: wanted.id },
        "did not approve the administrator token, because a token with its ID was revoked or has expired: run keyhold recover with a new token that has a new ID",
      );
      return removeRecovery(dataDir);
    }
    const outcome =
      isEnded === undefined ? undefined : await service.execute<"identityRecover">(body, options);
    if (outcome?.ok) {
      const { approvedBy, recovered } = outcome.value;
      const { principal, id } = wanted;
      const message = recovered
        ? "the new administrator token is valid: a majority of members approved it"
        : `approved a new administrator token; it becomes valid once a majority of members approve it: keyhold recover --approve ${approvalText(wanted)}`;
      // Once the token is valid, the approvals are only in the audit log.
      logger.warn({ principal, tokenId: id, ...(recovered ? {} : { approvedBy }) }, message);
      return removeRecovery(dataDir);
    }
    await delay(retryMs, undefined, { signal }).catch(() => undefined);
  }
}
