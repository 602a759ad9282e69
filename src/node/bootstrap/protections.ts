/**
 * Keeps out a node that lacks encryption at rest or authentication while its cluster has them.
 *
 * The node checks itself before it opens its storage, its API or a Raft stream. Members never
 * reject a peer for this: one that lags may still believe in a requirement that has ended, and
 * would then deny a majority its leader.
 */
import type { Protection } from "../../core/base/protections.ts";
import type { Result } from "../../core/base/result.ts";
import {
  type ProtectionSettings,
  protectionsOf,
  settingFor,
  turnedOff,
} from "../settings/protections.ts";
import type { IdentityRecord } from "../storage/identity-file.ts";
import type { ClusterInfo, ClusterInfoFailure } from "../transport/cluster-info.ts";
import { SettingContradicted } from "./errors.ts";
import type { BootstrapPorts, BootstrapSettings } from "./ports.ts";

/**
 * Returns ports on which this node tells other founders what it has. A query on them rejects with
 * SettingContradicted if the response requires something that this node lacks.
 */
export function checkingProtections(
  ports: BootstrapPorts,
  settings: BootstrapSettings,
): BootstrapPorts {
  const check = (result: Result<ClusterInfo, ClusterInfoFailure>) => {
    if (result.ok && !isOtherCluster(result.value, settings.clusterName)) {
      const { kind, requires = [] } = result.value;
      const by = kind === "established" ? "the cluster requires" : "another founder has";
      requireAll(requires, settings, by);
    }
    return result;
  };
  return {
    ...ports,
    queryPeer: (...query) => ports.queryPeer(...query).then(check),
    discover: (...query) => ports.discover(...query).then(check),
    serveFormation: (respond, options) =>
      ports.serveFormation(() => ({ ...respond(), requires: protectionsOf(settings) }), options),
  };
}

/** Discovery may reach the nodes of a cluster with another name. */
function isOtherCluster(response: ClusterInfo, ownName: string): boolean {
  const name =
    response.kind === "established" ? response.roster?.clusterName : response.clusterName;
  return name !== undefined && name !== ownName;
}

/**
 * Throws SettingContradicted if a member restarts without the authentication that it had. It asks
 * no peer, because a member that is cut off still serves stale reads. Encryption needs no such
 * check: an encrypted data directory does not open without its key.
 */
export function checkRestart(
  { hadAuthentication }: IdentityRecord,
  settings: BootstrapSettings,
): void {
  if (hadAuthentication === true)
    requireAll(
      ["authentication"],
      settings,
      `the data in ${settings.dataDir} was last served with`,
    );
}

const described: Readonly<Record<Protection, string>> = {
  encryption: "encryption at rest",
  authentication: "authentication",
};

/** Throws SettingContradicted, with a message that begins with `by`. */
export function requireAll(
  required: readonly Protection[],
  settings: ProtectionSettings,
  by: string,
): void {
  const lack = describeLack(required, settings);
  if (lack !== undefined) throw new SettingContradicted({ message: `${by} ${lack}`, exitCode: 78 });
}

/**
 * Names what `settings` lack of `required`, and the remedy, as the object of a verb such as
 * "requires". Undefined if they lack nothing that is not turned off.
 */
export function describeLack(
  required: readonly Protection[],
  settings: ProtectionSettings,
): string | undefined {
  const [own, off] = [protectionsOf(settings), turnedOff(settings)];
  const missing = required.filter((one) => !own.includes(one) && !off.includes(one));
  if (missing.length === 0) return undefined;

  const all = (texts: Readonly<Record<Protection, string>>) =>
    missing.map((one) => texts[one]).join(" and ");
  return (
    `${all(described)}, which this node lacks. Set ${all(settingFor)}. ` +
    `To weaken the cluster deliberately, set KEYHOLD_TURN_OFF=${[...off, ...missing].join()} instead`
  );
}
