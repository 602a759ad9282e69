/**
 * A node that would leak memory founds no cluster. It still starts as a member and still joins, so
 * that an upgrade or a lost disk causes no outage.
 */
import type { NodeSettings } from "../settings/settings.ts";
import { tlsLeakOf } from "../settings/tls-leak.ts";
import { SettingContradicted } from "./errors.ts";
import type { BootstrapPorts } from "./ports.ts";

/** Throws SettingContradicted. */
export function checkMayFound(settings: NodeSettings): void {
  const leak = tlsLeakOf(settings);
  if (leak !== undefined)
    throw new SettingContradicted({ ...leak, message: `cannot found a cluster: ${leak.message}` });
}

/** Every founder records its agreement before it tells the others, so the check runs there. */
export function checkingFounder(ports: BootstrapPorts, settings: NodeSettings): BootstrapPorts {
  const writeIdentity: typeof ports.records.writeIdentity = (identity) => {
    if (identity.standing.kind === "locked") checkMayFound(settings);
    ports.records.writeIdentity(identity);
  };
  return { ...ports, records: { ...ports.records, writeIdentity } };
}
