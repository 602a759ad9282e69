// What `keyhold dev` reads from the data directories of its nodes.
import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  type DirectorySummary,
  readDirectorySummary,
} from "../../../node/bootstrap/directory-summary.ts";
import { plural } from "../terminal/text.ts";

/**
 * Explains why an existing data directory does not fit the planned nodes, or returns undefined.
 * Members keep their original addresses and count, so with different ones the nodes would wait for
 * each other forever.
 */
export function devDataAdvice(
  dataDir: string,
  plans: readonly { readonly id: string; readonly apiUrl: string; readonly peerUrl: string }[],
): string | undefined {
  for (const { nodeId, nodes, address } of summariesIn(dataDir)) {
    const plan = plans.find(({ id }) => id === nodeId);
    const isSame =
      address === undefined ||
      (address.apiUrl === plan?.apiUrl && address.peerUrl === plan.peerUrl);
    if (nodes === plans.length && isSame) continue;
    const basePort = address === undefined ? undefined : basePortOf(nodeId, address.apiUrl);
    const isTls = address?.apiUrl.startsWith("https:") === true;
    const before = `${plural(nodes, "node")}${basePort === undefined ? "" : ` with base port ${basePort}`}${tlsOf(isTls, plan?.apiUrl)}`;
    const flags = `--nodes ${nodes}${basePort === undefined ? "" : ` --base-port ${basePort}`}${isTls ? " --tls" : ""}`;
    const variables = `NODES=${nodes}${basePort === undefined ? "" : ` BASE_PORT=${basePort}`}${isTls ? " TLS=1" : ""}`;
    return (
      `the data directory ${dataDir} belongs to a cluster of ${before}, and its size and addresses cannot change. To use it, pass ${flags} (make run ${variables}). ` +
      "To start a new cluster, choose another directory with --data-dir (make run DATA=...)"
    );
  }
  return undefined;
}

/** Mentions TLS only if the data or the plan uses it. */
function tlsOf(isTls: boolean, plannedUrl: string | undefined): string {
  if (isTls) return ", with TLS";
  return plannedUrl?.startsWith("https:") === true ? ", without TLS" : "";
}

/**
 * Skips data directories that are corrupt or of another version. Their nodes report that
 * themselves.
 */
function summariesIn(dataDir: string): readonly DirectorySummary[] {
  try {
    const directories = readdirSync(dataDir, { withFileTypes: true }).filter(
      (entry) => entry.isDirectory() && /^n\d$/.test(entry.name),
    );
    return directories.flatMap(({ name }) => {
      try {
        return readDirectorySummary(join(dataDir, name)) ?? [];
      } catch {
        return [];
      }
    });
  } catch {
    return [];
  }
}

function basePortOf(nodeId: string, apiUrl: string): number | undefined {
  const port = Number(URL.canParse(apiUrl) ? new URL(apiUrl).port : 0) - Number(nodeId.slice(1));
  return Number.isSafeInteger(port) && port > 0 ? port : undefined;
}

const pollMs = 50;
const tokenWaitMsMax = 10_000;

/**
 * Waits for a node to write the initial or recovered admin token, and returns its path. Returns
 * undefined if none appears in time, for example because the user has moved it.
 */
export async function adminTokenFileIn(
  dataDirs: readonly string[],
  stop: AbortSignal,
): Promise<string | undefined> {
  const files = ["admin-token", "recovered-token"].flatMap((name) =>
    dataDirs.map((dataDir) => resolve(dataDir, name)),
  );
  for (let waitedMs = 0; waitedMs < tokenWaitMsMax && !stop.aborted; waitedMs += pollMs) {
    const found = files.find((file) => existsSync(file));
    if (found !== undefined) return found;
    await delay(pollMs);
  }
  return undefined;
}
