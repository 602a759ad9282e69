import type { BackupStatus, ClusterStatus } from "../../../../openapi/client/index.ts";
import { formatBytes } from "../../../core/base/units.ts";
import { backupFindings } from "../../shared/doctor/backup-findings.ts";
import { Ago, Badge } from "../design/labels.tsx";
import { useDenial } from "../design/permitted.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Empty } from "../parts.tsx";
import { count, counted, moment } from "../words.ts";
import { LeaderLink, useBackups } from "./backup-status.tsx";
import { Findings } from "./findings.tsx";
import { Loaded, Page } from "./page.tsx";
import { duration } from "./quantities.tsx";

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
            Size: ({ bytes }) => formatBytes(bytes),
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
