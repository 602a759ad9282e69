/** The findings about backups and their location. */
import type { BackupStatus } from "../../../../openapi/client/index.ts";
import { isFromFuture } from "../../../core/base/future.ts";
import { formatAge } from "../../../core/base/units.ts";
import { takeOverCommand } from "../../../node/backup/ownership.ts";
import type { Finding } from "./finding.ts";
import type { ClusterView } from "./view.ts";

/**
 * Reports nothing if no backups are scheduled, because the operator may save snapshots in another
 * way.
 */
export function backupFindings(
  status: BackupStatus | undefined,
  nowMs: number,
): readonly Finding[] {
  if (status?.enabled !== true) return [];
  const { destination, intervalMs = 0, lastSuccessAtMs, lastFailure } = status;
  const help = `check the leader's log, and that it can list, write, read and delete files in ${destination}`;
  if (lastSuccessAtMs !== undefined && isFromFuture(lastSuccessAtMs, nowMs)) {
    const failure = lastFailure === undefined ? "" : `; ${lastFailure.message}`;
    return [
      {
        level: "warning",
        what: `the backup that a restore would choose is dated ${formatAge(lastSuccessAtMs - nowMs)} in the future, and may be out of date${failure}`,
        help: "correct the clocks of the nodes and of this machine, then write any key, so that the next backup ranks above it",
      },
    ];
  }
  const ageMs = lastSuccessAtMs === undefined ? undefined : nowMs - lastSuccessAtMs;
  const age =
    ageMs === undefined
      ? `there is no backup in ${destination} yet`
      : `the last backup is ${formatAge(ageMs)} old`;
  if (lastFailure !== undefined)
    return [{ level: "warning", what: `${age}; ${lastFailure.message}`, help }];
  // The extra minute allows for a backup in progress, and for a difference between the clocks.
  const isLate = ageMs === undefined || ageMs > 2 * intervalMs + 60_000;
  return [{ level: isLate ? "warning" : "ok", what: age, help }];
}

/** The findings for other stores that the nodes have found in their backup location. */
export function lineageFindings(view: ClusterView): readonly Finding[] {
  const { reported, members, backups } = view;
  const statuses = [reported, ...members.map(({ own }) => own)];
  const hasChoice =
    backups?.owner === undefined &&
    new Set(backups?.backups.map(({ storeId }) => storeId)).size > 1;
  const noOwner: Finding = {
    level: "ok",
    isNote: true,
    what: "the backup location has several stores and no takeover, so a restore must name one",
    help: `to make this store the owner, run: ${takeOverCommand(backups?.destination ?? "LOCATION", reported.storeId)}`,
  };
  const later = new Set(statuses.flatMap((status) => status?.replacedBy ?? []));
  return [
    ...members.flatMap(({ id, own }) =>
      (own?.directoriesAhead ?? []).map((name) => ({
        level: "wrong" as const,
        what: `${name} in the data directory of ${id} is ahead of what the recovery started from, and may hold the only copy of acknowledged writes`,
        help: "do not delete it. Copy the missing values to the cluster, then move it out of the data directory; see docs/operations/backup-and-recovery.md#recover-from-quorum-loss",
      })),
    ),
    ...[...later].map((storeId) => ({
      level: "wrong" as const,
      what: `store ${storeId} has replaced this store, ${reported.storeId}`,
      help: "stop these nodes, keep their data directories, and use the later store",
    })),
    ...(later.size === 0 && hasChoice ? [noOwner] : []),
    ...rivalFindings(view),
  ];
}

export function rivalFindings({ backups }: ClusterView): readonly Finding[] {
  return (backups?.rivalStores ?? []).map((storeId) => ({
    level: "warning",
    what: `store ${storeId} ${backups?.owner === storeId ? "owns" : "also uses"} the backup location, and both stores may grant the same lock`,
    help: "stop the store that clients must not use, or give each its own location; see docs/operations/troubleshooting.md#two-stores-are-live",
  }));
}
