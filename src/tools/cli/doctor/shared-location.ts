/** Finds out whether all voters see the same backups. Any of them can become the leader. */
import { setTimeout as delay } from "node:timers/promises";
import type { BackupStatus, KeyholdClient } from "../../../../openapi/client/index.ts";
import { listingAgeMsMax } from "../../../node/backup/catalog.ts";
import type { Finding } from "../../shared/doctor/finding.ts";
import { memberMsMax } from "../../shared/doctor/survey.ts";
import type { ClusterView } from "../../shared/doctor/view.ts";

type Seen = { readonly id: string; readonly apiUrl: string; readonly status: BackupStatus };

export async function sharedLocationFindings(
  { members, reported }: ClusterView,
  client: Pick<KeyholdClient, "cluster">,
): Promise<readonly Finding[]> {
  const query = async (nodes: readonly Omit<Seen, "status">[]): Promise<readonly Seen[]> => {
    const responses = nodes.map(async ({ id, apiUrl }) => {
      const status = await client.cluster.backups({ endpoint: apiUrl, timeoutMs: 2 * memberMsMax });
      return status.ok ? [{ id, apiUrl, status: status.value }] : [];
    });
    return (await Promise.all(responses)).flat();
  };
  const newestAtMs = ({ status }: Seen) => status.lastSuccessAtMs ?? 0;
  const all = await query(
    members.filter(({ kind, own, isProxied }) => kind !== "learner" && own && !isProxied),
  );
  const [best] = all.toSorted((a, b) => newestAtMs(b) - newestAtMs(a));
  if (best === undefined) return [];

  // A network file system may show the newest file late, so one common backup is enough.
  const names = best.status.backups.flatMap(({ name, storeId }) =>
    storeId === reported.storeId ? [name] : [],
  );
  const seesNone = (node: Seen) =>
    newestAtMs(node) < newestAtMs(best) &&
    !node.status.backups.some(({ name }) => names.includes(name));
  const suspects = all.filter(seesNone);
  if (suspects.length === 0) return [];

  // Their listings may be from before the first backup.
  await delay(listingAgeMsMax);
  const apart = (await query(suspects)).filter(seesNone).map(({ id }) => id);
  if (apart.length === 0) return [];
  return [
    {
      level: "warning",
      what: `the backups are not in shared storage: ${apart.join(", ")} cannot see those that ${best.id} has in ${best.status.destination}`,
      help: "give every node the same KEYHOLD_BACKUP_TO, in a bucket or on a network file system that each can list. Otherwise the newest backup is lost with its machine",
    },
  ];
}
