import type { NodeSettings } from "../settings/settings.ts";
import { tlsLeakOf } from "../settings/tls-leak.ts";
import { ensureDirectory } from "../storage/directory.ts";
import { type Ownership, takeOwnership } from "../storage/ownership.ts";
import { ensurePrivate } from "../storage/private-directory.ts";
import { watchDirectoriesAhead } from "./directories-ahead.ts";
import { SettingContradicted } from "./errors.ts";
import { type Established, establish } from "./establish.ts";
import type { BootstrapOptions, BootstrapPorts } from "./ports.ts";
import { type RealPortsOptions, realPorts } from "./real-ports.ts";

export type Bootstrapped = Established & {
  /** The lock on the data directory. Release it when the node closes. */
  readonly ownership: Ownership;
  /** Names the directories that a recovery has set aside, and whose writes it may have lost. */
  readonly directoriesAhead: () => readonly string[];
};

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
    const withPorts = {
      ...options,
      ports: checkingFounder(realPorts(settings, options), settings),
    };
    await options.prepare?.(withPorts);
    const established = await establish(settings, withPorts);
    const directoriesAhead = watchDirectoriesAhead(settings.dataDir, established, options.log);
    return { ...established, ownership, directoriesAhead };
  } catch (error) {
    await ownership.release();
    throw error;
  }
}

/**
 * Every founder records its agreement before it tells the others, so a node that would leak memory
 * fails there. A member still starts and a new node still joins, so that an upgrade or a lost disk
 * causes no outage.
 */
function checkingFounder(ports: BootstrapPorts, settings: NodeSettings): BootstrapPorts {
  const leak = tlsLeakOf(settings);
  if (leak === undefined) return ports;
  const writeIdentity: typeof ports.records.writeIdentity = (identity) => {
    if (identity.standing.kind === "locked")
      throw new SettingContradicted({
        ...leak,
        message: `cannot found a cluster: ${leak.message}`,
      });
    ports.records.writeIdentity(identity);
  };
  return { ...ports, records: { ...ports.records, writeIdentity } };
}
