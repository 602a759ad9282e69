/** What docs/operations/upgrades.md promises about clusters of mixed versions. */
import { decodeCommands } from "../../../src/core/codec/command-codec.ts";
import type { Command } from "../../../src/core/machine/command.ts";
import {
  commandSinceVersion,
  contentSinceVersion,
} from "../../../src/core/machine/commands/table.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import { clusterVersionMin } from "../../../src/core/machine/versions.ts";
import { membersOf } from "../../../src/core/raft/members.ts";
import type { Entry } from "../../../src/core/raft/types.ts";
import type { Cluster } from "../world/cluster.ts";
import type { Finding } from "./finding.ts";

/**
 * The version rises only when every member supports it, and no committed entry needs more than the
 * version before it. So a request that was answered with `upgrade_in_progress` wrote nothing.
 */
export function checkVersions(entries: readonly Entry[], cluster: Cluster): readonly Finding[] {
  const problems: string[] = [];
  let { membership } = cluster;
  let version = 1;
  for (const { index, payload } of entries) {
    if (payload.kind === "membership") membership = payload.membership;
    else if (payload.kind === "clusterVersion") {
      if (payload.version < version) problems.push(`entry ${index} lowers the version`);
      version = payload.version;
      const atMs = cluster.invariants.committedAtMs[index] ?? Number.POSITIVE_INFINITY;
      for (const { id, release } of cluster.nodes)
        if (membersOf(membership).includes(id) && release.supportedAt(atMs) < version)
          problems.push(`entry ${index} raises the version to ${version}, which ${id} lacks`);
    } else if (payload.kind === "command") {
      const commands = decodeCommands(payload.command);
      const needs = Math.max(...commands.map(versionNeededBy));
      if (needs > version)
        problems.push(
          `entry ${index} (${commands.map(({ body }) => body.kind)}) needs version ${needs}, at version ${version}`,
        );
    }
  }
  return problems.map((detail) => ({ check: "members know what they apply", detail }));
}

function versionNeededBy({ body }: Command): number {
  if (body.kind === "memberHello") return 1;
  return Math.max(clusterVersionMin, commandSinceVersion[body.kind], contentSinceVersion(body));
}

/** Describes how the cluster version lags behind what all members support, or returns null. */
export function versionLag(cluster: Cluster): string | null {
  const leader = cluster.leader();
  if (leader === null || leader.process === null) return "there is no leader";
  const members = cluster.nodes.filter(({ id }) => membersOf(leader.membership).includes(id));
  // A member that is down may never have published its version.
  if (members.some(({ alive }) => !alive)) return null;
  const supported = Math.min(...members.map(({ release }) => release.software.supported));
  const { clusterVersion } = readMeta(leader.process.service.inside.tables);
  return clusterVersion >= supported
    ? null
    : `the cluster stays at version ${clusterVersion}, although all members support ${supported}`;
}
