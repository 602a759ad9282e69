/**
 * Creates the first administrator of a cluster that requires authentication, and has never had an
 * administrator token. Unless the operator supplies a token, each node writes one to its data
 * directory and proposes it. The first proposal wins; the other nodes delete their files and log
 * where the winner's is. No log contains the token.
 */

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile, rename, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { ok } from "../core/base/result.ts";
import {
  digestOf,
  type KeyholdService,
  labelTextError,
  partsOfToken,
  thisNode,
  tokenText,
} from "../core/service/service.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import { syncPath } from "../node/storage/durable-writes.ts";
import { readTextSync } from "../node/system/text-file.ts";
import { writeNewAsync } from "../node/system/write-file.ts";
import { UnusableKeys } from "./host.ts";
import { newSecret } from "./real-ports.ts";
import { activationOrigin } from "./token-history.ts";

export type TokenParts = { readonly id: string; readonly secret: string };

/** In the data directory. */
export const adminTokenFile = "admin-token";

const retryMs = 200;
const timeoutMs = 5_000;

const noAdminToken = "no administrator token is valid; if you need one, run `keyhold recover`";
const newTokenCommand =
  'echo "khk_$(openssl rand -hex 6)_$(openssl rand -base64 32 | tr +/ _- | tr -d =)"';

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
    text = readTextSync(path);
  } catch (error) {
    throw unusable(messageOf(error));
  }
  const parts = partsOfToken(text.trim());
  if (parts !== undefined) return parts;
  throw unusable(`${path} does not contain a Keyhold token. Create one with: ${newTokenCommand}`);
}

export type FirstAdminOptions = {
  readonly suppliedToken?: TokenParts | undefined;
  readonly service: Pick<KeyholdService, "read" | "execute" | "identify">;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly logger: Pick<Logger, "info" | "warn">;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
};

/** Retries until the store has had an administrator, or the node stops. */
export async function createFirstAdmin(options: FirstAdminOptions): Promise<void> {
  const { suppliedToken, signal } = options;
  const attempt = () =>
    suppliedToken === undefined ? tryGenerated(options) : trySupplied(suppliedToken, options);
  while (!signal.aborted && !(await attempt()))
    await delay(retryMs, undefined, { signal }).catch(() => undefined);
}

/** Returns true when done. */
async function trySupplied(
  { id, secret }: TokenParts,
  { service, logger }: FirstAdminOptions,
): Promise<boolean> {
  const admin = await begin(service, { id, secret }, "KEYHOLD_ADMIN_TOKEN_FILE");
  if (!admin.ok) return false;
  if (admin.value.id === null) {
    logger.warn(
      {},
      `the token in KEYHOLD_ADMIN_TOKEN_FILE is ignored, because the cluster has had an administrator token; ${noAdminToken}`,
    );
    return true;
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

/**
 * Makes the token the first administrator's, unless the store has had one. Below cluster version 15,
 * apply does not check that, so the read does.
 */
async function begin(
  service: FirstAdminOptions["service"],
  { id, secret }: TokenParts,
  label: string,
) {
  const found = await readAdmin(service);
  if (!found.ok) return found;
  if (found.value !== null) return ok(found.value);
  const token = { id, digest: digestOf(secret) };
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
  if (!existsSync(proposedPath)) {
    const found = await readAdmin(service);
    if (!found.ok) return false;
    if (found.value?.id === null) logger.warn({}, noAdminToken);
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
  const location = `${nodeId}: ${path}`;
  const label = labelTextError(location) === null ? location : nodeId;
  const begun = await begin(service, parts, label);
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
  if (begun.value.id === null) logger.warn({}, noAdminToken);
  else
    logger.info(
      { at: begun.value.label },
      "an administrator already exists; its token was written to the location in `at`",
    );
  return true;
}

function newToken(): string {
  return tokenText(randomBytes(8).toString("hex"), newSecret());
}
