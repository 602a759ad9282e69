import { useEffect, useState } from "preact/hooks";
import { adminTokenFindings } from "../../../src/isomorphic/doctor/admin-tokens.ts";
import { clientFindings } from "../../../src/isomorphic/doctor/clients.ts";
import { type Finding, needsAction } from "../../../src/isomorphic/doctor/finding.ts";
import { findingsOf } from "../../../src/isomorphic/doctor/findings.ts";
import { jobFindings } from "../../../src/isomorphic/doctor/jobs.ts";
import type { ClusterView } from "../../../src/isomorphic/doctor/view.ts";
import { client, repeat } from "../cluster.ts";
import { mayRead } from "../design/permitted.tsx";
import { quoted } from "../words.ts";
import { LeaderLink, useBackups } from "./backups.tsx";
import { Findings } from "./findings.tsx";

/** Each check reads every job. */
const jobsPeriodMs = 10_000;
/** Each check lists every client. */
const clientsPeriodMs = 10_000;
/** Each check reads every principal and token. */
const tokensPeriodMs = 60_000;

async function checkJobs(): Promise<readonly Finding[]> {
  return mayRead("lock")
    ? jobFindings(client, (action, name) => `keyhold job ${action} ${quoted(name)}`)
    : [];
}

async function checkClients(): Promise<readonly Finding[]> {
  if (!mayRead("config")) return [];
  return clientFindings(client, (subcommand, keys, flags = []) => {
    const isFlagLike = keys.some((key) => key.startsWith("-"));
    const words = isFlagLike ? [...flags, "--", ...keys] : [...keys, ...flags];
    return `keyhold ${subcommand} ${words.map(quoted).join(" ")}`;
  });
}

async function checkTokens(): Promise<readonly Finding[]> {
  return mayRead("identity") ? adminTokenFindings(client, Date.now()) : [];
}

function useFindings(
  periodMs: number,
  check: () => Promise<readonly Finding[]>,
): readonly Finding[] {
  const [findings, setFindings] = useState<readonly Finding[]>([]);
  useEffect(() => repeat(periodMs, async () => setFindings(await check())), [periodMs, check]);
  return findings;
}

/** What `keyhold doctor` would find wrong. The page sees the other members only through its node. */
export function Doctor({ view }: { readonly view: ClusterView }) {
  const loaded = useBackups(undefined);
  const [node, backups] = loaded?.ok ? loaded.value : [];
  // A follower knows of no failure, and may not see the leader's directory.
  const isLeader = node?.role === "leader";
  const ofJobs = useFindings(jobsPeriodMs, checkJobs);
  const ofClients = useFindings(clientsPeriodMs, checkClients);
  const ofTokens = useFindings(tokensPeriodMs, checkTokens);
  const findings = [
    ...findingsOf({ ...view, backups: isLeader ? backups : undefined }, []),
    ...(view.leaderId === null ? [] : [...ofJobs, ...ofClients, ...ofTokens]),
  ].filter(needsAction);
  return (
    <section class="part" aria-label="Checks">
      <h2>Checks</h2>
      {findings.length > 0 && <Findings findings={findings} />}
      <p class="soft note">
        {findings.length === 0 && "No problems were found. "}
        <code>keyhold doctor</code> also checks that your machine reaches every member, and why a
        node has not joined.{" "}
        {node && !isLeader && (
          <>
            Only the leader checks the backups. <LeaderLink node={node} />
          </>
        )}
      </p>
    </section>
  );
}
