/**
 * The generated peer secret that one user's nodes share when they run on loopback and none is
 * configured.
 */

import { randomBytes } from "node:crypto";
import {
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { messageOf } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { options } from "../node/settings/options.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import { UnusableKeys } from "./host.ts";

/**
 * Returns `settings` with the secret from its `localSecretFile`. Throws if the node has peers and
 * the file is unusable.
 */
export function withLocalSecret(
  settings: NodeSettings,
  logger: Pick<Logger, "info">,
): NodeSettings {
  const { localSecretFile: file, members } = settings;
  if (file === undefined) return settings;
  try {
    const peerSecret = readOrCreate(file);
    logger.info(
      { file },
      "no peer secret is configured; using the generated one, which only this user's local nodes share",
    );
    return Object.freeze({ ...settings, peerSecret });
  } catch (error) {
    // A cluster of one needs no secret. Without it, its peer port rejects every caller.
    if (members.length === 1) return settings;
    throw new UnusableKeys(
      `cannot use the generated peer secret in ${file}: ${messageOf(error)}. Fix the file, or set KEYHOLD_PEER_SECRET`,
    );
  }
}

function readOrCreate(file: string): string {
  if (!existsSync(file)) createSecretFile(file);
  if (process.platform !== "win32" && (statSync(file).mode & 0o077) !== 0)
    throw new Error("other users have access to it");
  const secret = readFileSync(file, "utf8").trim();
  if (secret === "" || !options.peerSecret.pattern.test(secret))
    throw new Error("it does not contain a valid secret");
  return secret;
}

/**
 * Nodes often start together. A link publishes a complete file atomically and, unlike a rename,
 * never replaces the winner's.
 */
export function createSecretFile(file: string): void {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const draft = `${file}.${randomBytes(8).toString("hex")}`;
  try {
    writeFileSync(draft, `${randomBytes(32).toString("hex")}\n`, {
      mode: 0o600,
      flag: "wx",
      flush: true,
    });
    linkSync(draft, file);
  } catch (error) {
    if (!existsSync(file)) throw error;
  } finally {
    rmSync(draft, { force: true });
  }
}
