/**
 * This file finds the token of the first admin in the folders of `keyhold dev`: the node that made it says so in its log only.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

const pollMs = 50;
const madeMsMax = 10_000;

/** The file with the token, or else that of `keyhold recover`; undefined when none is there after a while, as when somebody has put it elsewhere. */
export async function adminTokenFileIn(dataDirs: readonly string[], stop: AbortSignal): Promise<string | undefined> {
  const files = ["admin-token", "recovered-token"].flatMap((name) => dataDirs.map((dataDir) => resolve(dataDir, name)));
  for (let waitedMs = 0; waitedMs < madeMsMax && !stop.aborted; waitedMs += pollMs) {
    const found = files.find((file) => existsSync(file));
    if (found !== undefined) return found;
    await delay(pollMs);
  }
  return undefined;
}
