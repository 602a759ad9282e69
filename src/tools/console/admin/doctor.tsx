import { useEffect, useState } from "preact/hooks";
import { adminTokenFindings } from "../../shared/doctor/admin-tokens.ts";
import { clientFindings } from "../../shared/doctor/clients.ts";
import { type Finding, needsAction } from "../../shared/doctor/finding.ts";
import { findingsOf } from "../../shared/doctor/findings.ts";
import { jobFindings } from "../../shared/doctor/jobs.ts";
import { roleFindings } from "../../shared/doctor/roles.ts";
import type { ClusterView } from "../../shared/doctor/view.ts";
import { client, repeat } from "../cluster.ts";
import { mayRead } from "../design/permitted.tsx";
import { quoted } from "../words.ts";
import { LeaderLink, useBackups } from "./backup-status.tsx";
import { Findings } from "./findings.tsx";

/** Each check reads every job. */
const jobsPeriodMs = 10_000;
/** Each check lists every client. */
const clientsPeriodMs = 10_000;
/** Each check reads every role, principal and token. */
const identityPeriodMs = 60_000;

const subjects = [
  { kind: "lock", noun: "jobs" },
  { kind: "config", noun: "clients" },
  { kind: "identity", noun: "roles and tokens" },
] as const;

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

async function checkRoles(): Promise<readonly Finding[]> {
  return mayRead("identity") && mayRead("config") ? roleFindings(client) : [];
}

function useFindings(
  periodMs: number,
  check: () => Promise<readonly Finding[]>,
): readonly Finding[] | undefined {
  const [findings, setFindings] = useState<readonly Finding[]>();
  useEffect(() => repeat(periodMs, async () => setFindings(await check())), [periodMs, check]);
  return findings;
}

/** What `keyhold doctor` would find wrong. The page sees the other members only through its node. */
export function Doctor({ view }: { readonly view: ClusterView }) {
  const loaded = useBackups(undefined);
  const [node, backups] = loaded?.ok ? loaded.value : [];
  // A follower knows of no failure, and may not see the leader's directory.
  const isLeader = node?.role === "leader";
  const others = [
    useFindings(jobsPeriodMs, checkJobs),
    useFindings(clientsPeriodMs, checkClients),
    useFindings(identityPeriodMs, checkTokens),
    useFindings(identityPeriodMs, checkRoles),
  ];
  const isChecking = loaded === undefined || others.includes(undefined);
  const unchecked = subjects.filter(({ kind }) => !mayRead(kind)).map(({ noun }) => noun);
  const findings = [
    ...findingsOf({ ...view, backups: isLeader ? backups : undefined }, []),
    ...(view.leaderId === null ? [] : others.flatMap((found) => found ?? [])),
  ].filter(needsAction);
  return (
    <section class="part" aria-label="Checks">
      <h2>Checks</h2>
      {findings.length > 0 && <Findings findings={findings} />}
      <p class="soft note">
        {findings.length === 0 && (isChecking ? "Checking… " : "No problems were found. ")}
        {unchecked.length > 0 && `Not checked, for lack of permission: ${unchecked.join(", ")}. `}
        {loaded?.ok === false && `The backups were not checked: ${loaded.error.detail} `}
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
