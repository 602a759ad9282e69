/**
 * This file makes the first admin of a cluster that asks for identity: a node writes a token into its data folder, and then proposes it. Of all
 * nodes that do so one wins; the others remove their files, and say where the winner's is. The token itself is in no log.
 */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { digestOf, type KeyholdService, labelFault, partsOfToken, thisNode, tokenText } from "../service/service.ts";
import { syncFolder, writePrivate } from "../storage/directory.ts";
import { newSecret } from "./api-ports.ts";

/** The name of the file in the data folder. */
export const adminTokenFile = "admin-token";

const retryMs = 200;
const timeoutMs = 5_000;

/** What is needed of the node. */
export type FirstAdminOptions = {
  readonly service: Pick<KeyholdService, "read" | "execute" | "identify">;
  readonly nodeId: string;
  readonly dataDir: string;
  readonly logger: { info(fields: object, message: string): void };
  /** Ends the attempts: the node stops. */
  readonly signal: AbortSignal;
};

/** Settles when an admin can come in, or when the node stops. */
export async function createFirstAdmin(options: FirstAdminOptions): Promise<void> {
  while (!options.signal.aborted && !(await tryOnce(options)))
    await delay(retryMs, undefined, { signal: options.signal }).catch(() => undefined);
}

/** Whether there is nothing left to do. Every step can be repeated, also by the next start. */
async function tryOnce({ service, nodeId, dataDir, logger }: FirstAdminOptions): Promise<boolean> {
  const path = resolve(join(dataDir, adminTokenFile));
  // Under this name until it is certain that it counts: a start that ended before leaves it for the next one, since its proposal may still win.
  const proposedPath = `${path}.proposed`;
  if (!existsSync(proposedPath)) {
    const found = await service.read(
      { kind: "wayIn" },
      { caller: thisNode, consistency: "linearizable", minRevision: null, timeoutMs },
    );
    if (!found.ok) return false;
    if (found.value !== null) return true;
    // Durable before it is proposed: a token that counts and that nobody has would lock everybody out.
    writePrivate(proposedPath, `${newToken()}\n`);
    syncFolder(dataDir);
  }
  const token = readFileSync(proposedPath, "utf8").trim();
  const parts = partsOfToken(token);
  if (parts === undefined) {
    // The machine stopped while it was written, so it was never proposed.
    rmSync(proposedPath);
    return false;
  }
  const place = `${nodeId}: ${path}`;
  const label = labelFault(place) === null ? place : nodeId;
  const body = { kind: "identityBegin", id: parts.id, digest: digestOf(parts.secret), label } as const;
  const begun = await service.execute<"identityBegin">(body, { caller: thisNode, requestId: null, timeoutMs });
  if (!begun.ok) return false;
  const counts = await service.identify(token, { timeoutMs });
  if (counts.ok) {
    renameSync(proposedPath, path);
    syncFolder(dataDir);
    logger.info(
      { path },
      "wrote the first administrator's token to this file; keep it safe, or revoke it once there is another administrator",
    );
    return true;
  }
  if (counts.error.kind !== "unauthenticated") return false;
  rmSync(proposedPath);
  logger.info({ at: begun.value.label }, "an administrator already exists; its token was written to the location in `at`");
  return true;
}

function newToken(): string {
  return tokenText(randomBytes(8).toString("hex"), newSecret());
}
