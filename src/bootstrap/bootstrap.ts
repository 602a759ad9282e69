/**
 * This file brings a node to the point where it may take part: it takes the data folder, and lets `establish.ts` do the rest in the real
 * world. Raft does not run before it returns.
 */

import type { Config } from "../config/config.ts";
import { ensureDirectory } from "../storage/directory.ts";
import { type Ownership, takeOwnership } from "../storage/ownership.ts";
import { ensurePrivate } from "../storage/permissions.ts";
import type { PeerCredentials } from "../transport/peer-connection.ts";
import { type Established, establish } from "./establish.ts";
import type { BootstrapOptions } from "./ports.ts";
import { realPorts } from "./real-ports.ts";

/** The lock of the data folder is to be released when the node is closed. */
export type Bootstrapped = Established & { readonly ownership: Ownership };

type RealOptions = Omit<BootstrapOptions, "ports"> & {
  /** What this node shows to others, and asks of them, where nodes call each other by TLS. */
  readonly credentials: PeerCredentials | undefined;
};

/**
 * Resolves when this node may take part; a first start waits for the other members without a time limit. Rejects with NotAdmitted,
 * StorageError or SettingContradicted when it must not, and with the reason of `signal` when that is aborted.
 */
export async function bootstrap(config: Config, options: RealOptions): Promise<Bootstrapped> {
  ensureDirectory(config.dataDir);
  ensurePrivate(config.dataDir);
  const ownership = await takeOwnership(config.dataDir);
  try {
    return { ...(await establish(config, { ...options, ports: realPorts(config, options.credentials) })), ownership };
  } catch (error) {
    await ownership.release();
    throw error;
  }
}
