import type { NodeSettings } from "../settings/settings.ts";
import { ensureDirectory } from "../storage/directory.ts";
import { type Ownership, takeOwnership } from "../storage/ownership.ts";
import { ensurePrivate } from "../storage/private-directory.ts";
import { type Established, establish } from "./establish.ts";
import type { BootstrapOptions } from "./ports.ts";
import { type RealPortsOptions, realPorts } from "./real-ports.ts";

/** Release `ownership`, the lock on the data directory, when the node closes. */
export type Bootstrapped = Established & { readonly ownership: Ownership };

type RealOptions = Omit<BootstrapOptions, "ports"> &
  RealPortsOptions & {
    /** Runs first, once the data directory is locked. */
    readonly prepare?: (options: BootstrapOptions) => Promise<void>;
  };

/**
 * Locks the data directory, then runs `establish` with the real disk, clock and network. Raft
 * starts only afterwards.
 */
export async function bootstrap(
  settings: NodeSettings,
  options: RealOptions,
): Promise<Bootstrapped> {
  ensureDirectory(settings.dataDir);
  ensurePrivate(settings.dataDir);
  const ownership = await takeOwnership(settings.dataDir);
  try {
    const withPorts = { ...options, ports: realPorts(settings, options) };
    await options.prepare?.(withPorts);
    return { ...(await establish(settings, withPorts)), ownership };
  } catch (error) {
    await ownership.release();
    throw error;
  }
}
