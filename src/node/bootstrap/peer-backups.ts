/** Connects both ways of forming a cluster to the comparison of the nodes' backups. */
import type { BackupReport } from "../../core/base/backup-report.ts";
import { ok, type Result } from "../../core/base/result.ts";
import type { Wait } from "../../core/base/waiting.ts";
import type { IdentityStanding } from "../storage/identity-file.ts";
import type { ClusterInfo, InstanceSet } from "../transport/cluster-info.ts";
import type { BootstrapOptions } from "./ports.ts";

type Locked = Extract<IdentityStanding, { readonly kind: "locked" }>;

/** The standing to persist if the backups let this node lock on `set`, or else what it waits for. */
export function lockIfBackupsAgree(
  set: InstanceSet,
  responses: Iterable<readonly [string, ClusterInfo]>,
  { backups }: Pick<BootstrapOptions, "backups">,
): Result<Locked, Wait> {
  const reports = new Map<string, BackupReport | undefined>();
  for (const [id, one] of responses) {
    if (one.kind === "new") reports.set(id, one.backups);
    // A node that has locked has agreed, even if it has restarted since.
    if (one.kind === "locked") reports.set(id, one.backups && { locations: one.backups.locations });
  }
  const agreed = backups?.agree(set, reports) ?? ok([]);
  if (!agreed.ok) return agreed;
  const peerBackups = agreed.value;
  return ok({ kind: "locked", set, ...(peerBackups.length === 0 ? {} : { peerBackups }) });
}
