/**
 * This file judges the picture of a cluster: what is wrong, what will be, and what to do. Pure.
 */
import { type ClusterView, failuresLeft, healthOf } from "./view.ts";

/** One thing that was looked at. `help` says what to do unless it is `ok`. */
export type Finding = { readonly level: "ok" | "warning" | "wrong"; readonly what: string; readonly help: string };

/** Entries by which a member may lag before somebody should look at it, as `/readyz` has it. */
const lagMax = 1_000;
/** The part of its room at which a store should be looked at. */
const fullMax = 0.8;

/** Days before its end from which on a certificate is a finding, as a node warns of it. */
const certificateDaysMin = 14;

/** All findings, in the order in which one would look. */
export function findingsOf(view: ClusterView, endpoints: readonly string[]): readonly Finding[] {
  const { reported, members, leaderId, voters } = view;
  const left = failuresLeft(view);
  const full = reported.stateBytes / reported.stateBytesMax;
  const silent = members.filter(({ own }) => own === undefined);
  const recovering = members.filter(({ own }) => own?.quarantined === true);
  const lagging = members.filter(({ own, lagEntries }) => own !== undefined && (lagEntries ?? 0) > lagMax);
  const learners = members.filter(({ kind }) => kind === "learner");
  // A node of an earlier version says nothing of it.
  const expiring = members.filter(({ own }) => (own?.certificateDaysLeft ?? certificateDaysMin) < certificateDaysMin);
  const names = (some: readonly { readonly id: string }[]) => some.map(({ id }) => id).join(", ");
  const urls = members.map(({ apiUrl }) => apiUrl);
  const strange = endpoints.filter((endpoint) => !urls.includes(endpoint));
  return [
    {
      level: leaderId === null || left < 0 ? "wrong" : left === 0 && voters > 1 ? "warning" : "ok",
      what: healthOf(view),
      help: voters > 1 ? "start the nodes that do not answer" : "",
    },
    ...silent.map(({ id, apiUrl }) => ({
      level: "warning" as const,
      what: `${id} does not answer at ${apiUrl}`,
      help: "start it; if its disk is lost, keyhold member replace",
    })),
    ...judge(voters % 2 === 0, `${voters} voters bear no more failures than ${voters - 1}`, "add one, or remove one"),
    ...judge(voters === 1, "a single voter: its failure is the end of the service", "fine for trying out; else run three"),
    ...judge(
      recovering.length > 0,
      `${names(recovering)} lost a part of the log`,
      "it recovers while a leader is there; look at its disk",
    ),
    ...judge(
      lagging.length > 0,
      `${names(lagging)} lag by more than ${lagMax} entries`,
      "look at the disk and the network of the node",
    ),
    ...expiring.map(({ id, own }) => ({
      level: "warning" as const,
      what: `a certificate of ${id} ${(own?.certificateDaysLeft ?? 0) < 0 ? "has expired" : `expires in ${own?.certificateDaysLeft} days`}`,
      help: "replace its files, which needs no restart",
    })),
    ...judge(learners.length > 0, `${names(learners)} have no vote yet`, "keyhold member promote"),
    ...judge(reported.joint, "a change of the voters is under way", "it ends by itself when majorities of both sides answer"),
    ...judge(
      full >= fullMax,
      `the store is ${Math.round(100 * full)} % full`,
      "delete what is not needed, or give the members larger maps",
    ),
    ...judge(
      strange.length > 0,
      `${strange.join(", ")} is no address of a member`,
      `fine for a proxy; the members are at ${urls.join(", ")}`,
    ),
  ];
}

function judge(isSo: boolean, what: string, help: string): readonly Finding[] {
  return isSo ? [{ level: "warning", what, help }] : [];
}
