import { findingsOf } from "../../../src/doctor/findings.ts";
import { Loading } from "../design/labels.tsx";
import { useDenial } from "../design/permitted.tsx";
import { LeaderLink, useBackups } from "./backups.tsx";
import { Findings } from "./findings.tsx";
import { clusterView } from "./loading.ts";
import { Page } from "./page.tsx";

export function Doctor() {
  const readDenial = useDenial([{ kind: "cluster", verb: "read" }]);
  const loaded = useBackups(readDenial);
  const view = clusterView();
  const [node, backups] = loaded?.ok ? loaded.value : [];
  // A follower knows of no failure, and may not see the leader's directory.
  const isLeader = node?.role === "leader";
  return (
    <Page title="Doctor" summary="Checks of the quorum, the members, certificates, storage and backups." readDenial={readDenial}>
      {view === undefined ? (
        <Loading />
      ) : (
        <Findings findings={findingsOf({ ...view, backups: isLeader ? backups : undefined }, [])} />
      )}
      <section class="unchecked" aria-label="Checks that need the CLI">
        <h3>Checks that need the CLI</h3>
        <p class="soft">
          This page sees the other members through the node that serves it. <code>keyhold doctor</code> contacts each one, and
          also checks:
        </p>
        <ul>
          <li>That your machine reaches every member, and that your endpoints are the members' API URLs.</li>
          <li>Why a running node has not formed or joined the cluster. Here it appears as unreachable.</li>
          {loaded !== undefined && !isLeader && (
            <li>The age and the failures of backups, which only the leader knows. {node && <LeaderLink node={node} />}</li>
          )}
        </ul>
      </section>
    </Page>
  );
}
