/**
 * Creates the first administrator of a cluster that requires authentication. Unless the operator
 * supplies a token, each node writes one to its data directory and proposes it. The first proposal
 * wins; the other nodes delete their files and log where the winner's is. No log contains the
 * token.
 */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { readFile, rename, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../base/assert.ts";
import type { Logger } from "../base/logger.ts";
import {
  digestOf,
  type KeyholdService,
  labelTextError,
  partsOfToken,
  thisNode,
  tokenText,
} from "../service/service.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { syncPath } from "../storage/durable-writes.ts";
import { writeNewAsync } from "../system/write-file.ts";
import { UnusableKeys } from "./host.ts";
import { newSecret } from "./real-ports.ts";
import {
  activationOrigin,
  readTokenHistory,
  type TokenHistory,
  type TokenParts,
} from "./token-history.ts";

/** In the data directory. */
export const adminTokenFile = "admin-token";

const retryMs = 200;
const timeoutMs = 5_000;

const newTokenCommand =
  'echo "khk_$(openssl rand -hex 6)_$(openssl rand -base64 32 | tr +/ _- | tr -d =)"';
const replaceAdvice = `Put a new token into the file, and restart the node. Create one with: ${newTokenCommand}`;
const rejections: Readonly<Record<Exclude<TokenHistory, "unused">, string>> = {
  ended: `it was revoked or has expired. ${replaceAdvice}`,
  inUse: `it belongs to a principal that is not an administrator. ${replaceAdvice}`,
  idUsed: `the cluster has used a token with its ID before. ${replaceAdvice}`,
  idEnded: `a token with its ID was revoked or has expired. ${replaceAdvice}`,
  forgotten:
    "the audit log no longer reaches back far enough to show that it was never revoked. To restore access, restart one node without that setting, which writes a new token to its data directory, or use `keyhold recover`",
};

/**
 * The token in KEYHOLD_ADMIN_TOKEN_FILE, or undefined without that setting. Throws UnusableKeys.
 */
export function readSuppliedToken({
  adminTokenFile: path,
  auth,
}: Pick<NodeSettings, "adminTokenFile" | "auth">): TokenParts | undefined {
  if (path === "") return undefined;
  const unusable = (why: string) =>
    new UnusableKeys(`KEYHOLD_ADMIN_TOKEN_FILE cannot be used: ${why}`);
  if (auth !== "required")
    throw unusable(
      "authentication is off, so the token would protect nothing. Set KEYHOLD_AUTH=required",
    );
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch (error) {
    throw unusable(messageOf(error));
  }
  const parts = partsOfToken(text.trim());
  if (parts !== undefined) return parts;
  throw unusable(`${path} does not contain a Keyhold token. Create one with: ${newTokenCommand}`);
}

export type FirstAdminOptions = {
  readonly suppliedToken?: TokenParts | undefined;
  readonly service: Pick<KeyholdService, "read" | "execute" | "identify" | "position">;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly logger: Pick<Logger, "info" | "warn">;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
};

/** Retries until an administrator exists, or the node stops. */
export async function createFirstAdmin(options: FirstAdminOptions): Promise<void> {
  const { suppliedToken, signal } = options;
  const attempt = () =>
    suppliedToken === undefined ? tryGenerated(options) : trySupplied(suppliedToken, options);
  while (!signal.aborted && !(await attempt()))
    await delay(retryMs, undefined, { signal }).catch(() => undefined);
}

/**
 * Returns true when done. The token becomes valid only if the cluster has no administrator token,
 * and has never used this one, so that a restart does not undo a revocation or an expiry.
 */
async function trySupplied(
  { id, secret }: TokenParts,
  { service, dataDir, logger }: FirstAdminOptions,
): Promise<boolean> {
  const found = await readAdmin(service);
  if (!found.ok) return false;
  if (found.value === null) {
    const token = { id, digest: digestOf(secret) };
    const history = await readTokenHistory({ service, dataDir }, token);
    if (history === undefined) return false;
    if (history !== "unused") {
      // Another node may have activated the same token since the first read.
      const again = await readAdmin(service);
      if (!again.ok || again.value !== null) return false;
      logger.warn(
        { tokenId: id },
        `no administrator token is valid, and the token in KEYHOLD_ADMIN_TOKEN_FILE is ignored, because ${rejections[history]}`,
      );
      return true;
    }
    if (!(await activate(service, token, "KEYHOLD_ADMIN_TOKEN_FILE")).ok) return false;
  }
  const identified = await service.identify(tokenText(id, secret), { timeoutMs });
  if (identified.ok) return true;
  if (identified.error.kind !== "unauthenticated") return false;
  logger.info(
    {},
    "the token in KEYHOLD_ADMIN_TOKEN_FILE is not valid, because the cluster already has another administrator token",
  );
  return true;
}

function activate(
  service: FirstAdminOptions["service"],
  token: { readonly id: string; readonly digest: string },
  label: string,
) {
  return service.execute<"identityBegin">(
    { kind: "identityBegin", ...token, label },
    { caller: thisNode, requestId: null, origin: activationOrigin(token), timeoutMs },
  );
}

function readAdmin(service: FirstAdminOptions["service"]) {
  return service.read(
    { kind: "adminToken" },
    { caller: thisNode, consistency: "linearizable", minRevision: null, timeoutMs },
  );
}

/** Returns true when done. Every step is idempotent, so the next start can resume after a crash. */
async function tryGenerated({
  service,
  nodeId,
  dataDir,
  logger,
}: FirstAdminOptions): Promise<boolean> {
  const path = resolve(join(dataDir, adminTokenFile));
  // The token keeps this name until it is known to be valid. A crash leaves it for the next start,
  // because its proposal may still commit.
  const proposedPath = `${path}.proposed`;
  const isLeftOver = existsSync(proposedPath);
  if (!isLeftOver) {
    const found = await readAdmin(service);
    if (!found.ok) return false;
    if (found.value !== null) return true;
    // Persist before proposing. If the proposal committed and a crash lost the file, no one could
    // ever authenticate.
    await writeNewAsync(proposedPath, `${newToken()}\n`);
    await syncPath(dataDir);
  }
  const token = (await readFile(proposedPath, "utf8")).trim();
  const parts = partsOfToken(token);
  if (parts === undefined) {
    // A crash interrupted the write, so the token was never proposed.
    await rm(proposedPath);
    return false;
  }
  if (isLeftOver) {
    const history = await readTokenHistory(
      { service, dataDir },
      {
        id: parts.id,
        digest: digestOf(parts.secret),
      },
    );
    if (history === undefined) return false;
    const found = await readAdmin(service);
    if (!found.ok) return false;
    if (history !== "unused" && found.value === null) {
      // The token may have been valid, and lost its access while this node was down.
      await rm(proposedPath);
      return false;
    }
  }
  const location = `${nodeId}: ${path}`;
  const label = labelTextError(location) === null ? location : nodeId;
  const begun = await activate(service, { id: parts.id, digest: digestOf(parts.secret) }, label);
  if (!begun.ok) return false;
  const identified = await service.identify(token, { timeoutMs });
  if (identified.ok) {
    await rename(proposedPath, path);
    await syncPath(dataDir);
    logger.info(
      { path },
      "wrote the first administrator's token to this file; keep it safe, or revoke it once there is another administrator",
    );
    return true;
  }
  if (identified.error.kind !== "unauthenticated") return false;
  await rm(proposedPath);
  logger.info(
    { at: begun.value.label },
    "an administrator already exists; its token was written to the location in `at`",
  );
  return true;
}

function newToken(): string {
  return tokenText(randomBytes(8).toString("hex"), newSecret());
}
