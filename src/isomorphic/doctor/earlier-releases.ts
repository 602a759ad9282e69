/** Derives the reason codes that nodes of releases up to 0.4.0 do not send. */
import type { ClusterStatus } from "../../../openapi/client/index.ts";
import type { Wait, WaitReason } from "../../base/waiting.ts";

const besideBackups =
  /^(.*) holds backups of store (\w+), up to revision (\d+), but the data directories are empty/;

/** The first match applies. These sentences are released, so they never change. */
const sentences: readonly (readonly [string, WaitReason])[] = [
  ["but no node has a log of store", "no_surviving_log"],
  ["waiting for the leader to add this node. If a majority", "not_added"],
  ["waiting for the leader to add this node", "members_unreachable"],
  ["waiting for a member of the cluster, or for all peers", "peers_unreachable"],
];

export function waitInText(detail: string): Pick<Wait, "backup"> & { readonly reason: string } {
  const [, location = "", storeId, revision] = besideBackups.exec(detail) ?? [];
  if (storeId === undefined)
    return { reason: sentences.find(([text]) => detail.includes(text))?.[1] ?? "unknown" };
  return {
    reason: "empty_beside_backups" satisfies WaitReason,
    backup: { location, storeId, revision: Number(revision) },
  };
}

/** The reasons that have a field of their own in the status. */
export function notReadyInFields(status: ClusterStatus): NonNullable<ClusterStatus["notReady"]> {
  const when = (applies: unknown, reason: string, detail: string) =>
    applies ? [{ reason, detail }] : [];
  return [
    ...when(status.leaderId === null, "no_leader", `none known in term ${status.term}`),
    ...when(status.replacedBy, "replaced", `store ${status.replacedBy} has replaced its store`),
    ...when(status.diverged, "diverged", "a majority has contradicted its state"),
    ...when(status.quarantined, "quarantined", "part of its log was lost"),
  ];
}
