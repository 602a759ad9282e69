import type { BackupStatus, ClusterStatus } from "../../../openapi/client/index.ts";
import { backupFindings } from "../../../src/isomorphic/doctor/backup-findings.ts";
import { client, pageOn } from "../cluster.ts";
import { Ago, Badge } from "../design/labels.tsx";
import { useDenial } from "../design/permitted.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Empty } from "../parts.tsx";
import { count, counted, moment, size } from "../words.ts";
import { Findings } from "./findings.tsx";
import { both, useLoaded } from "./loading.ts";
import { Loaded, Page } from "./page.tsx";
import { duration } from "./quantities.tsx";

/** The status and the backups of the node that serves the page. */
export function useBackups(denial: string | undefined) {
  return useLoaded(() => both(client.cluster.status(), client.cluster.backups()), denial);
}

export function Backups() {
  const readDenial = useDenial([{ kind: "cluster", verb: "read" }]);
  const loaded = useBackups(readDenial);
  return (
    <Page
      title="Backups"
      summary="The leader writes each backup on a schedule, and reads it back to verify it."
      readDenial={readDenial}
    >
      <Loaded outcome={loaded}>
        {([node, status]) =>
          status.enabled ? (
            <Schedule node={node} status={status} />
          ) : (
            <Empty command="KEYHOLD_BACKUP_TO=s3://backups/keyhold">
              No backups are scheduled on this node. Set a directory or an S3 URL on every node, or
              run <code>keyhold snapshot save</code> yourself.
            </Empty>
          )
        }
      </Loaded>
    </Page>
  );
}

function Schedule({
  node,
  status,
}: {
  readonly node: ClusterStatus;
  readonly status: BackupStatus;
}) {
  const { destination, intervalMs = 0, keep = 0, encrypted, backups } = status;
  const facts = {
    Destination: <code>{destination}</code>,
    Schedule: `Every ${duration(intervalMs).replace(/^1 /, "")}, keeping ${counted(keep, "backup")}`,
    Encryption: encrypted ? "On" : "Off: a backup holds every value in clear text",
  };
  return (
    <>
      <Findings findings={backupFindings(status, Date.now())} />
      {node.role !== "leader" && (
        <p class="soft note">
          This is what {node.nodeId} finds at the destination. Only the leader knows why a backup
          failed. <LeaderLink node={node} />
        </p>
      )}
      <dl>
        {Object.entries(facts).map(([term, fact]) => (
          <div key={term}>
            <dt>{term}</dt>
            <dd>{fact}</dd>
          </div>
        ))}
      </dl>
      {backups.length === 0 ? (
        <Empty>There are no verified backups yet.</Empty>
      ) : (
        <Table
          label="Backups"
          items={backups}
          keyOf={({ name }) => name}
          columns={{
            Created: ({ createdAtMs }) => (
              <>
                <span class="prose">
                  <Ago time={new Date(createdAtMs).toISOString()} />
                </span>
                <Detail>{moment(createdAtMs)}</Detail>
              </>
            ),
            Revision: ({ revision }) => count(revision),
            Size: ({ bytes }) => size(bytes),
            File: ({ name, storeId }) => (
              <>
                <code>{name}</code>{" "}
                {storeId !== node.storeId && <Badge tone="warn">another store</Badge>}
              </>
            ),
          }}
        />
      )}
    </>
  );
}

/** Opens the current page on the leader, if there is one. */
export function LeaderLink({ node }: { readonly node: ClusterStatus }) {
  const leader = node.members.find(({ id }) => id === node.leaderId);
  const href = leader && pageOn(leader.apiUrl);
  return href === undefined ? null : <a href={href}>Open this page on {leader?.id}</a>;
}
