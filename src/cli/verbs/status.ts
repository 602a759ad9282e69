/**
 * This file is `keyhold status`: every node of the cluster in a table, once or again and again.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Command } from "commander";
import { onCluster, type Session, withClusterFlags } from "../cluster/on-cluster.ts";
import { type ClusterView, failuresLeft, healthOf, type MemberView, viewOf } from "../cluster/view.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { type Report, redraw } from "../terminal/output.ts";
import { bytesText, type Cell } from "../terminal/text.ts";

type Flags = { readonly watch?: true; readonly every: number };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .option("-w, --watch", "refresh until Ctrl-C")
    .addOption(timeOption("--every <time>", "refresh interval for --watch", "1s"))
    .addHelpText("after", examples("keyhold status", "keyhold status --watch", "keyhold status -o json | jq .leaderId"))
    .action(onCluster<Flags, []>((session) => (session.flags.watch === true ? repeat(session) : once(session))));
}

async function once({ client, print, place }: Session<Flags>): Promise<Exit> {
  const view = await viewOf(client);
  if (!view.ok) return failWith(place.endpoints.join(", "), view.error);
  await print(reportOf(view.value));
  say(healthOf(view.value));
  return view.value.leaderId === null || failuresLeft(view.value) < 0 ? "unavailable" : "ok";
}

/** On a terminal each picture takes the place of the one before; elsewhere they follow each other. */
async function repeat({ client, print, format, flags, place }: Session<Flags>): Promise<Exit> {
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stop.abort());
  while (!stop.signal.aborted) {
    const view = await viewOf(client);
    if (stop.signal.aborted) break;
    if (format === "table" && process.stdout.isTTY) {
      if (view.ok) redraw(reportOf(view.value).people, healthOf(view.value));
      else redraw(`no node is reachable at ${place.endpoints.join(", ")}`);
    } else if (view.ok) await print(reportOf(view.value));
    else failWith(place.endpoints.join(", "), view.error);
    await delay(flags.every, undefined, { signal: stop.signal }).catch(() => undefined);
  }
  return "ok";
}

function reportOf(view: ClusterView): Report {
  const { reported, members, leaderId } = view;
  const heads = ["NODE", "ROLE", "TERM", "APPLIED", "LAG", "SIZE", "USED", "VERSION", "URL", "RELEASE"];
  return {
    data: {
      clusterId: reported.clusterId,
      storeId: reported.storeId,
      leaderId,
      revision: reported.revision,
      compactRevision: reported.compactRevision,
      failuresLeft: failuresLeft(view),
      members: members.map(({ own, ...member }) => ({ ...member, answers: own !== undefined, status: own ?? null })),
    },
    items: members.map(({ own, ...member }) => ({ ...member, answers: own !== undefined, status: own ?? null })),
    raw: leaderId ?? "",
    people: { heads, rows: members.map(rowOf) },
  };
}

function rowOf({ id, kind, apiUrl, version, lagEntries, own }: MemberView): readonly Cell[] {
  const role = own === undefined ? "unreachable" : own.quarantined ? "recovering" : own.role;
  const shownRole = kind === "voter" ? role : `${role} (${kind})`;
  if (own === undefined) return [id, shownRole, null, null, lagEntries, null, null, version, apiUrl, null];
  const full = `${Math.round((100 * own.stateBytes) / own.stateBytesMax)}%`;
  // Releases before 0.2.0 do not report their version.
  const release = own.version ?? "0.1.0";
  return [id, shownRole, own.term, own.appliedIndex, lagEntries, bytesText(own.stateBytes), full, version, apiUrl, release];
}
