/** The choice of a procedure, from what the nodes at `http://n1` to `http://n3` respond. */

import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join, relative } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createClient } from "../../../../../openapi/client/index.ts";
import { Command } from "../../../../../src/tools/cli/command.ts";
import { defineDoctor } from "../../../../../src/tools/cli/commands/doctor.ts";
import { defineOkToStop } from "../../../../../src/tools/cli/commands/ok-to-stop.ts";
import { instructionsOf, inventoryOf } from "../../../../../src/tools/cli/doctor/instructions.ts";
import { listLocation } from "../../../../../src/tools/cli/doctor/listing.ts";
import { exitCodes } from "../../../../../src/tools/cli/terminal/exit-codes.ts";
import { findingsOf } from "../../../../../src/tools/shared/doctor/findings.ts";
import {
  chooseProcedure,
  isSilent,
  notLost,
} from "../../../../../src/tools/shared/doctor/procedure.ts";
import { surveyOf } from "../../../../../src/tools/shared/doctor/survey.ts";
import { viewOf } from "../../../../../src/tools/shared/doctor/view.ts";
import { anchorsOf, root } from "../../../../docs/pages.ts";
import { ordinaryStatus } from "../../../../kit/status.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";

const session = vi.hoisted(() => ({}));
vi.mock("../../../../../src/tools/cli/cluster/session.ts", async (original) => {
  const real = await original();
  const withClusterFlags = (command, output) =>
    Object.assign(real.withClusterFlags(command, output), {
      onCluster: (work) => command.action((flags) => work({ ...session, flags })),
    });
  return { ...real, withClusterFlags };
});

const ids = ["n1", "n2", "n3"];
const urls = ids.map((id) => `http://${id}`);
const members = ids.map((id) => ({
  id,
  kind: "voter",
  apiUrl: `http://${id}`,
  peerUrl: `http://${id}:7101`,
  version: 8,
}));
const restoredRevision = 1_800_000_000_000_000;

/** A node of the store `old`, without a leader. */
const old = (change = {}) => ({
  ...ordinaryStatus,
  clusterId: "c-old",
  storeId: "old",
  revision: 50,
  role: "follower",
  leaderId: null,
  term: 2,
  appliedIndex: 60,
  lastIndex: 60,
  quarantined: false,
  joint: false,
  members,
  ...change,
});
/** A node of the store that has replaced it. */
const next = (change = {}) =>
  old({ clusterId: "c-new", storeId: "new", revision: restoredRevision, ...change });
const leads = { role: "leader", leaderId: "n1" };
const follows = { leaderId: "n1" };
const changing = {
  joint: true,
  members: [...members, { id: "n0", kind: "leaving", apiUrl: "http://n0" }],
};
const replaced = { replacedBy: "new", notReady: [{ reason: "replaced", detail: "" }] };

const down = { code: "unreachable", detail: "ECONNREFUSED" };
const untrusted = {
  code: "unreachable",
  subcode: "certificate_rejected",
  detail: "TLS certificate verification failed (X)",
};
const needsCertificate = {
  code: "unreachable",
  subcode: "tls_failed",
  detail: "ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED",
};
const forbids = { code: "permission_denied", detail: "read:cluster is required" };
const denies = { code: "unauthenticated", detail: "the token is unknown" };
const waits = (reason, more = {}) => ({
  code: "no_leader",
  detail: `waiting: ${reason}`,
  waiting: { reason, ...more },
});
const joining = waits("not_added");
const abandoned = waits("members_unreachable");
const lacksPeers = waits("peers_unreachable");
const recovering = waits("recovering");
const besideBackups = waits("empty_beside_backups", {
  backup: { location: "/b", storeId: "old", revision: 40 },
});

const backup = (storeId, revision, change = {}) => ({
  name: `${storeId}-r${revision}`,
  storeId,
  revision,
  createdAtMs: 1_000,
  isVerified: true,
  ...change,
});
const oldBackup = backup("old", 40);
const newBackup = backup("new", restoredRevision, { createdAtMs: 2_000 });

function clientOf(nodes, endpoints) {
  const responseAt = (url) => {
    const node = nodes[[...urls, "http://n4"].indexOf(url)] ?? down;
    return "code" in node
      ? { ok: false, error: node }
      : { ok: true, value: { nodeId: url.slice(-2), ...node } };
  };
  const isFinal = ({ ok, error }) => ok || error.code === "unauthenticated";
  const any = endpoints.map(responseAt).find(isFinal) ?? { ok: false, error: down };
  return {
    cluster: {
      status: async ({ endpoint } = {}) => (endpoint === undefined ? any : responseAt(endpoint)),
      backups: async () => ({ ok: false }),
      storeId: async () => ({ ok: false }),
    },
  };
}

/** `backups` is the listing, or why it failed. `seen` is what a node lists. */
async function situationOf(
  nodes,
  { endpoints = urls, backups, names = [], seen, rivals, lost = [] } = {},
) {
  const survey = await surveyOf(clientOf(nodes, endpoints), endpoints);
  const listing =
    typeof backups === "string"
      ? { ok: false, error: backups }
      : backups && { ok: true, value: { location: "/b", backups, names } };
  const reported =
    seen === "disabled"
      ? { enabled: false, backups: [] }
      : seen && { enabled: true, destination: "/node/b", backups: seen, rivalStores: rivals };
  return { ...survey, listing, reported, lost };
}

/** All nodes: the strongest claim that an operator can make. */
const lost = urls;
const backups = [oldBackup];
const takenOver = ["keyhold-store-new-owns-1-not-old"];
const drilled = {
  backups: [newBackup, oldBackup],
  names: ["keyhold-store-old-owns-1", "keyhold-store-old-alone"],
};
const kind = (name, fields = {}) => ({ kind: name, ...fields });
const serving = (node) => [node(leads), node(follows), node(follows)];
const withMembers = (change) => ({ members: members.map((one) => ({ ...one, ...change(one) })) });
const behindProxy = withMembers(() => ({ apiUrl: "http://n3" }));
const elsewhere = withMembers(({ id }) => ({ apiUrl: `http://other-${id}` }));
const withLearner = {
  members: [...members, { id: "r", kind: "learner", apiUrl: "http://r", version: 8 }],
};

const founding = next({
  revision: 0,
  appliedIndex: 0,
  lastIndex: 0,
  ...withMembers(({ id }) => ({ kind: id === "n1" ? "voter" : "learner" })),
});

// biome-ignore format: a table
const cases = [
  ["all voters serve", serving(old), { backups }, undefined],
  ["the leader and another voter are out of reach, but serve", [down, old(follows), down], { lost }, undefined],
  ["an empty node is joining a leader", [old(leads), old(follows), joining], {}, undefined],
  ["one voter is silent", [old(leads), old(follows), down], {}, kind("start-nodes", { nodes: ["n3"], lost: ["n3"], ifLost: kind("replace-a-node") })],
  ["one voter is lost", [old(leads), old(follows), down], { lost: ["n3"] }, kind("replace-a-node", { nodes: ["n3"] })],
  ["a voter that is declared lost responds", serving(old), { lost }, undefined],
  ["a majority runs without a leader", [old(), old(), down], { lost, backups }, kind("restore-contact")],
  ["only a majority of the new voters runs during a membership change", [old(changing), old(), down], { backups }, kind("start-nodes", { nodes: ["n3", "n0"], ifLost: kind("quorum-loss") })],
  ["all new voters run during a membership change", [old(changing), old(), old()], { lost: ["n0"], backups }, kind("restore-contact")],
  ["a majority is silent", [down, down, old()], { backups }, kind("start-nodes", { nodes: ["n1", "n2"], ifLost: kind("quorum-loss") })],
  ["one silent voter of two is declared lost", [down, down, old()], { lost: ["n1"], backups }, kind("start-nodes", { nodes: ["n2"], lost: ["n1", "n2"] })],
  ["one voter is empty, and a silent one would make a quorum", [joining, down, old()], { backups }, kind("start-nodes", { nodes: ["n2"] })],
  ["all members advertise one address", [down, down, old(behindProxy)], { endpoints: ["http://n3"], backups }, kind("start-nodes", { nodes: ["n1", "n2"] })],
  ["a silent learner may have the best log", [joining, joining, old(withLearner)], { backups }, kind("start-nodes", { nodes: ["r"] })],
  ["an endpoint that is no member is silent", [joining, joining, old()], { endpoints: [...urls, "http://n4"], backups }, kind("start-nodes", { nodes: ["http://n4"] })],
  ["a majority is lost", [down, down, old()], { lost: ["n1", "n2"], backups }, kind("quorum-loss", { storeId: "old", survivors: ["n3"], unusable: [], backup: oldBackup })],
  ["a majority runs empty", [joining, joining, old()], { backups }, kind("quorum-loss", { storeId: "old" })],
  ["a majority is quarantined", [old({ quarantined: true }), old({ quarantined: true }), old()], { backups }, kind("quorum-loss", { survivors: ["n3"] })],
  ["one founder builds a restored store, and the others have no state yet", [recovering, founding, founding], { backups: [backup("restored", restoredRevision)] }, kind("let-nodes-finish")],
  ["a majority has begun a recovery", [recovering, recovering, old()], { lost, backups }, kind("let-nodes-finish")],
  ["the only survivor has diverged", [joining, joining, old({ diverged: true })], { backups }, kind("restore", { unusable: ["n3", "http://n1", "http://n2"] })],
  ["a node of a replaced store is in a voter's place", [joining, next(), old(replaced)], { lost: ["n3"], backups }, kind("quorum-loss", { storeId: "new", unusable: ["n3 at http://n3"] })],
  ["a majority has started on old directories", [next(), old(replaced), old(replaced)], { backups }, kind("start-nodes", { misplaced: ["n2", "n3"], lost: ["n2", "n3"], ifLost: kind("quorum-loss") })],
  ["an old node has the name of the survivor", [next(), joining, joining, old({ ...replaced, nodeId: "n1" })], { endpoints: [...urls, "http://n4"], backups }, kind("retire-old-nodes", { nodes: [], surplus: ["n1 at http://n4"] })],
  ["an old node has the name of a serving member", [...serving(next), old({ nodeId: "n1.i00000000" })], { endpoints: [...urls, "http://n4"] }, kind("retire-old-nodes", { nodes: [], surplus: ["n1.i00000000 at http://n4"] })],
  ["an old node is in a voter's place", [next(leads), next(follows), old()], {}, kind("start-nodes", { misplaced: ["n3"], ifLost: kind("retire-old-nodes") })],

  ["a survivor makes no backups", [joining, joining, old()], { seen: "disabled" }, kind("quorum-loss")],
  ["only the survivor has listed the backups", [joining, joining, old()], { seen: backups }, kind("find-backups", { why: "unknown", location: "/node/b" })],
  ["the survivor does not say whether it makes backups", [joining, joining, old()], {}, kind("find-backups", { why: "unknown" })],
  ["the location of a survivor cannot be listed", [down, down, old()], { lost, backups: "denied", seen: backups }, kind("find-backups", { why: "unlisted", lost: [...urls, "backups"] })],
  ["the location of a survivor is empty", [joining, joining, old()], { backups: [], seen: [] }, kind("find-backups", { why: "empty" })],
  ["the survivor has seen a later backup", [joining, joining, old()], { backups, seen: [backup("old", 45)] }, kind("find-backups", { why: "incomplete" })],
  ["the location of a survivor is lost", [joining, joining, old()], { lost: ["backups"], backups: "no such bucket" }, kind("quorum-loss", { backup: undefined })],

  ["an old node runs beside the new store", [next(leads), next(follows), old()], { lost: ["n3"] }, kind("retire-old-nodes", { storeId: "new", nodes: ["n3 at http://n3"], surplus: [] })],
  ["the old node is the only endpoint", [next(leads), next(follows), old()], { endpoints: ["http://n3"], lost }, kind("retire-old-nodes", { storeId: "new" })],
  ["the new store was founded empty, and the old node has the only data", [next({ ...leads, revision: 1 }), next({ ...follows, revision: 1 }), old()], {}, kind("choose-a-store")],
  ["a node of an unrelated cluster is among the endpoints", [next(leads), next(follows), old(elsewhere)], {}, kind("choose-a-store")],
  ["only one node claims that the new store has a leader", [next(leads), down, old()], { lost }, kind("choose-a-store")],
  ["the old node is replaced, and the new store's quorum is out of reach", [next(leads), down, old(replaced)], { lost }, kind("stop-replaced-store", { nodes: ["n3 at http://n3"] })],
  ["the old node was replaced by a third store", [joining, next(), old({ replacedBy: "third" })], { backups }, kind("choose-a-store", { storeIds: ["new", "third"] })],
  ["the old node rejects the token", [next(leads), next(follows), denies], { lost }, undefined],
  ["the new nodes reject the token", [denies, denies, old()], { lost, backups }, kind("examine-nodes", { urls: ["http://n1", "http://n2"] })],
  ["the token lacks a permission on the new nodes", [forbids, forbids, old()], { lost, backups }, kind("examine-nodes")],
  ["the new nodes have another CA", [untrusted, untrusted, old()], { lost, backups }, kind("examine-nodes")],
  ["the new nodes require a client certificate", [needsCertificate, needsCertificate, old()], { lost, backups }, kind("examine-nodes")],
  ["only the old node sees the new ones", [down, down, old({ foreignPeers: [{ id: "n1", clusterId: "c-new", peerUrl: "http://p1" }] })], { lost, backups }, kind("examine-nodes", { urls: ["http://p1"] })],
  ["only the backups show the new store", [down, down, old()], { lost, backups: [newBackup, oldBackup] }, kind("choose-a-store", { storeIds: ["old", "new"] })],
  ["the old node knows that it is replaced", [down, down, old(replaced)], { lost, backups }, kind("stop-replaced-store", { laterId: "new" })],
  ["old nodes with a leader know that they are replaced", [old({ ...leads, ...replaced }), old(follows), old(follows)], {}, kind("stop-replaced-store")],
  ["old nodes have a leader, and the new store has none", [old(leads), old(follows), next()], {}, kind("choose-a-store")],
  ["old nodes have a leader, and have not seen the takeover", serving(old), { backups, names: takenOver }, kind("choose-a-store")],
  ["a store was founded while the location of another was not mounted", serving(old), { backups: [newBackup] }, kind("choose-a-store")],
  ["two stores have a leader", [old(leads), old(follows), next({ role: "leader", leaderId: "n3" })], {}, kind("choose-a-store", { storeIds: ["new", "old"] })],
  ["neither store has a leader", [down, next(), old()], { lost, backups }, kind("choose-a-store")],
  ["a known rehearsal shares the location", serving(old), { seen: [newBackup], rivals: ["new"] }, undefined],
  ["the location belongs to an unrelated store", serving(old), { backups: [backup("other", 9_000)] }, kind("choose-a-store", { storeIds: ["old", "other"] })],
  ["the location belongs to a store with lower revisions", serving(next), { backups }, kind("choose-a-store", { storeIds: ["new", "old"] })],
  ["the location has backups of the replaced store", serving(next), { backups, names: takenOver }, undefined],

  ["no node responds", [down, down, down], { backups }, kind("start-nodes", { nodes: urls, ifLost: kind("restore") })],
  ["two silent nodes of three are declared lost", [down, down, down], { lost: urls.slice(1), backups }, kind("start-nodes", { nodes: ["http://n1"] })],
  ["waiting nodes may have set a log aside", [lacksPeers, lacksPeers, down], { lost: ["http://n3"], backups }, kind("start-nodes", { nodes: [], waiting: ["http://n1", "http://n2"] })],
  ["the only endpoint is empty, and reaches a member", [joining, down, down], { endpoints: ["http://n1"], lost, backups }, kind("find-nodes")],
  ["the only endpoint is empty, and has seen a cluster", [abandoned, down, down], { endpoints: ["http://n1"], backups }, kind("start-nodes", { waiting: ["http://n1"] })],
  ["the only endpoint is lost", [down, old(leads), old(follows)], { endpoints: ["http://n1"], lost: ["http://n1"], backups }, kind("restore", { unusable: ["http://n1"] })],
  ["a survivor waits in a recovery", [lacksPeers, down, recovering], { lost, backups }, kind("let-nodes-finish")],
  ["no certificate is trusted", [untrusted, untrusted, untrusted], { lost, backups }, kind("examine-nodes")],
  ["all nodes are lost", [down, down, down], { lost, backups: [newBackup, oldBackup], names: takenOver }, kind("restore", { backup: newBackup, takeOverFrom: "new", unusable: urls })],
  ["the owner is lost before its first backup", [down, down, down], { lost, backups, names: [...takenOver, "keyhold-store-new-from-old-r9000"] }, kind("restore", { backup: oldBackup, takeOverFrom: "new" })],
  ["a later store has not taken over", [down, down, down], { lost, backups: [newBackup, oldBackup] }, kind("choose-a-store", { storeIds: ["new", "old"] })],
  ["all nodes are lost after a drill", [down, down, down], { lost, ...drilled }, kind("restore", { backup: oldBackup, takeOverFrom: "old" })],
  ["a majority is lost after a drill", [joining, joining, old()], drilled, kind("quorum-loss", { takeOverFrom: "old" })],
  ["a majority of a copy is lost", [joining, joining, next()], drilled, kind("choose-a-store", { storeIds: ["new", "old"] })],
  ["a majority is lost of a store that shares its location without a takeover", [joining, joining, next()], { backups: [newBackup, oldBackup] }, kind("choose-a-store", { storeIds: ["new", "old"] })],
  ["a majority is lost of a store that has taken over", [joining, joining, next()], { backups: [newBackup, oldBackup], names: takenOver }, kind("quorum-loss", { takeOverFrom: "new" })],
  ["a majority is lost beside an owner without backups", [joining, joining, next()], { backups: [newBackup], names: drilled.names }, kind("quorum-loss", { storeId: "new", takeOverFrom: undefined })],
  ["the only survivor of a copy has diverged", [joining, joining, next({ diverged: true })], drilled, kind("choose-a-store")],
  ["a survivor has not seen the takeover", [joining, joining, old()], { backups, names: takenOver }, kind("choose-a-store", { storeIds: ["old", "new"] })],
  ["all nodes run empty", [besideBackups, besideBackups, besideBackups], { backups }, kind("restore", { backup: oldBackup, unusable: [] })],
  ["empty nodes see backups that the given location lacks", [besideBackups, besideBackups, besideBackups], { backups: [backup("old", 30)] }, kind("find-backups", { why: "incomplete", location: "/b" })],
  ["empty nodes see production's backups, and the given location is a clone's", [besideBackups, besideBackups, besideBackups], { backups: [newBackup] }, kind("find-backups", { why: "incomplete", location: "/b" })],
  ["empty nodes see backups that are declared lost", [besideBackups, besideBackups, besideBackups], { lost: ["backups"] }, kind("start-empty", { storeId: "old" })],
  ["backups that are declared lost exist", [down, down, down], { lost: [...urls, "backups"], backups }, kind("restore")],
  ["the newest backup is not verified", [down, down, down], { lost, backups: [backup("old", 45, { isVerified: false }), oldBackup] }, kind("restore", { backup: oldBackup })],
  ["a later store has only a backup that is not verified", [down, down, down], { lost, backups: [{ ...newBackup, isVerified: false }, oldBackup] }, kind("choose-a-store")],
  ["an earlier store has the latest backup", [down, down, down], { lost, backups: [newBackup, backup("old", 45, { createdAtMs: 3_000 })] }, kind("choose-a-store", { storeIds: ["new", "old"] })],
  ["all nodes are lost, and the backups are unknown", [down, down, down], { lost }, kind("find-backups", { why: "unknown" })],
  ["all nodes are lost, and the location cannot be listed", [down, down, down], { lost, backups: "timeout" }, kind("find-backups", { why: "unlisted" })],
  ["all nodes are lost, and the location is empty", [down, down, down], { lost, backups: [] }, kind("find-backups", { why: "empty" })],
  ["all is lost but a backup that is not verified", [down, down, down], { lost: [...urls, "backups"], backups: [backup("old", 45, { isVerified: false })] }, kind("start-empty", { storeId: "old" })],
  ["all is lost", [down, down, down], { lost: [...urls, "backups"] }, kind("start-empty", { storeId: undefined })],
];

describe.each(cases)("when %s", (_name, nodes, options, expected) => {
  test(`doctor chooses ${expected?.kind ?? "no procedure"}, in any order of the endpoints`, async () => {
    const { endpoints = urls } = options;
    const chosen = chooseProcedure(await situationOf(nodes, options));
    expect({ chosen }).toMatchObject({ chosen: expected });
    const reversed = await situationOf(nodes, { ...options, endpoints: endpoints.toReversed() });
    expect(chooseProcedure(reversed)?.kind).toBe(expected?.kind);
  });
});

test("an unknown code loses no data", async () => {
  const node = waits("of_a_later_release");
  const situation = await situationOf([node, node, node], { backups, lost });
  expect(chooseProcedure(situation)).toEqual({ kind: "let-nodes-finish" });
});

test("no mix of nodes loses data while one is silent and not declared lost, or hides its status", async () => {
  const states = [old(), old(replaced), old({ diverged: true }), next(), next(leads), down];
  states.push(joining, abandoned, lacksPeers, recovering, besideBackups);
  const unknown = [
    [down, ["n2", "n3", "http://n2", "http://n3", "backups"]],
    ...[denies, forbids, untrusted].map((node) => [node, [...urls, "backups"]]),
  ];
  const chosen = new Set();
  for (const [n1, lost] of unknown)
    for (const n2 of states)
      for (const n3 of states)
        chosen.add(chooseProcedure(await situationOf([n1, n2, n3], { lost, backups }))?.kind);
  expect(chosen).toContain("start-nodes");
  for (const name of ["quorum-loss", "restore", "start-empty", "replace-a-node"])
    expect(chosen).not.toContain(name);
});

test("declaring a node lost has no effect if it responds, or if its name is unknown", async () => {
  const lost = ["n1", "http://n2", "n3", "n9", "backups"];
  expect(notLost(await situationOf([down, down, old()], { lost }))).toEqual(["n3", "n9"]);
});

test("a store in a location without an owner is told how to take over, and passes doctor", async () => {
  const view = await viewOf(clientOf(serving(next), urls));
  const backups = { enabled: false, backups: [newBackup, oldBackup], destination: "/b c" };
  expect(findingsOf({ ...view.value, backups }, urls).slice(1)).toMatchObject([
    { level: "ok", isNote: true, help: expect.stringContaining("take-over '/b c' --store new") },
  ]);
});

test("the findings name a store that has replaced this one, and one that has run beside it", async () => {
  const view = await viewOf(
    clientOf([old(leads), old({ ...follows, ...replaced }), old(follows)], urls),
  );
  const backups = { enabled: false, backups: [], rivalStores: ["rehearsal"] };
  expect(findingsOf({ ...view.value, backups }, urls).slice(1)).toMatchObject([
    { level: "wrong", what: "store new has replaced this store, old" },
    { level: "warning", what: expect.stringContaining("store rehearsal also uses") },
  ]);
});

test.each([
  [
    "learner",
    old(follows),
    "stop n3.i7e362c07 at http://n4, and run `keyhold member remove n3.i7e362c07`",
  ],
  [
    "voter",
    old(follows),
    "stop n3.i7e362c07 at http://n4, and run `keyhold member remove n3.i7e362c07`",
  ],
  ["learner", down, "keyhold member replace n3 --by n3.i7e362c07"],
])(
  "a %s with the name of another member is named, and never promoted (%#)",
  async (kind, n3, help) => {
    const id = "n3.i7e362c07";
    const all = [{ ...members[2], id, kind, apiUrl: "http://n4" }, ...members];
    const nodes = [
      old({ ...leads, members: all }),
      old(follows),
      n3,
      old({ ...follows, nodeId: id }),
    ];
    const findings = findingsOf((await viewOf(clientOf(nodes, urls), urls)).value, urls);
    expect(findings).toContainEqual({
      level: "warning",
      what: `n3 and ${id} share the name n3`,
      help: expect.stringContaining(help),
    });
    expect(JSON.stringify(findings)).not.toContain("promote");
  },
);

describe("the commands", () => {
  async function run(define, args) {
    const errors = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => {
      errors.mockRestore();
      process.exitCode = undefined;
    });
    const command = new Command();
    define(command);
    await command.run(args);
    return errors.mock.calls.join("\n");
  }

  async function doctor(nodes, ...args) {
    let findings = [];
    Object.assign(session, {
      client: clientOf(nodes, urls),
      connection: { endpoints: urls, from: "--endpoints" },
      format: "json",
      print: ({ data }) => {
        findings = data;
      },
    });
    const stderr = await run(defineDoctor, args);
    return { stderr, findings, exit: process.exitCode };
  }

  test.each([
    [[next(), old(replaced), old(replaced)], []],
    [[old(), down, down], []],
    [[old(), down, joining], ["waiting: not_added"]],
  ])("no finding of doctor gives advice beside a procedure (%#)", async (nodes, causes) => {
    const { findings } = await doctor(nodes, "--lost", "n2,n3,backups");
    expect(findings.at(-1).procedure.name).toBe("quorum-loss");
    expect(new Set(findings.slice(0, -1).map(({ help }) => help))).toEqual(
      new Set(["follow the procedure first", ...causes]),
    );
  });

  test("doctor suggests a local cluster only if it prints no procedure", async () => {
    expect(await doctor([], "--lost", `${urls},backups`)).toMatchObject({
      exit: exitCodes.unavailable,
      stderr: expect.stringMatching(/ECONNREFUSED \(unreachable\)$/),
      findings: [{ procedure: { name: "start-empty" } }],
    });
    expect((await doctor([])).stderr).toContain("keyhold dev");
  });

  test("ok-to-stop fails on an unusable certificate, and names it", async () => {
    const directory = temporaryDirectory();
    const file = join(directory, "keyhold.env");
    const settings = [
      `KEYHOLD_DATA_DIR=${directory}`,
      "KEYHOLD_CLUSTER_SIZE=1",
      "KEYHOLD_PEERS=https://127.0.0.1:7101",
      ...["PEER_CERT", "PEER_KEY", "CLUSTER_CA"].map((name) => `KEYHOLD_${name}_FILE=${file}`),
    ];
    writeFileSync(file, settings.join("\n"));
    expect(await run(defineOkToStop, ["--config", file])).toContain("certificate for peers");
    expect(process.exitCode).toBe(1);
  });
});

test.each([
  ["ECONNREFUSED", true],
  ["ECONNRESET", true],
  ["CERT_HAS_EXPIRED", false],
  ["EPROTO", false],
  ["ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED", false],
])("a node to which the SDK's connection fails with %s is silent: %s", async (code, expected) => {
  const endpoints = ["https://127.0.0.1:1/tls"];
  const fetch = () => Promise.reject(new TypeError("fetch failed", { cause: { code } }));
  const client = createClient({ endpoints, callsOver: "rest", environment: { fetch } });
  onTestFinished(client.close);
  const { error } = await client.cluster.status({ endpoint: endpoints[0], timeoutMs: 200 });
  const { failed } = await situationOf([error, old(), old()]);
  expect([error.detail, failed.map(isSilent)]).toEqual([expect.stringContaining(code), [expected]]);
});

test("every procedure names pages and headings that exist", async () => {
  const situations = await Promise.all(cases.map(([, nodes, more]) => situationOf(nodes, more)));
  const text = JSON.stringify(
    situations.flatMap((one) => chooseProcedure(one) ?? []).map(instructionsOf),
  );
  const links = [...text.matchAll(/(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)];
  const broken = links.filter(
    ([, page, anchor]) => !existsSync(join(root, page)) || (anchor && !anchorsOf(page).has(anchor)),
  );
  expect([links.length > 0, broken]).toEqual([true, []]);
});

test("the findings describe the store that is served, although an old node responds first", async () => {
  const endpoints = urls.toReversed();
  const view = await viewOf(clientOf([next(leads), next(follows), old()], endpoints), endpoints);
  expect(findingsOf(view.value, endpoints).map(({ what }) => what)).toEqual([
    "2 of 3 voters are reachable: one more failure may lose the quorum",
    "n3 at http://n3 belongs to another cluster: c-old with store old, not c-new with store new",
  ]);
});

test("what is left lists each store, the other nodes and the newest backups", async () => {
  const backups = [newBackup, oldBackup, backup("old", 30)];
  expect(
    inventoryOf(await situationOf([next(), down, old(replaced)], { backups, names: takenOver })),
  ).toEqual([
    "store new on n1: 3 voters configured, revision 1800000000000000 applied, has no leader",
    "store old on n3: 3 voters configured, revision 50 applied, replaced by store new",
    "no response: http://n2",
    "3 verified backups in /b",
    "newest backup of store new (the owner): revision 1800000000000000, 1970-01-01T00:00:02Z",
    "newest backup of store old (replaced): revision 40, 1970-01-01T00:00:01Z",
  ]);
});

test("a shell reads a backup's path in the commands as it is", () => {
  const location = `/my backups/it's $HOME; \`id\` \\ "x"`;
  const { steps } = instructionsOf(kind("restore", { location, backup: oldBackup, unusable: [] }));
  const script = [
    `keyhold() { printf '%s\\n' "\${3:-$KEYHOLD_RESTORE_FROM}"; }`,
    ...steps.flatMap(({ command }) => command ?? []),
  ];
  expect(execFileSync("bash", ["-c", script.join("\n")], { encoding: "utf8" })).toBe(
    `${location}/old-r40\n${location}\n`,
  );
});

test("the command that keeps a replaced store names the store that it stops", async () => {
  const procedure = chooseProcedure(await situationOf([down, down, old(replaced)], { backups }));
  expect(instructionsOf(procedure).notes).toEqual([
    expect.stringMatching(/take-over \/b --store old --replaces new$/),
  ]);
});

test.each(["quorum-loss", "restore", "start-empty"])("%s has a step for the fences", (name) => {
  const given = { location: "/b", backup: oldBackup, survivors: [], unusable: [] };
  expect(instructionsOf(kind(name, given)).steps).toContainEqual({
    text: expect.stringContaining("#move-the-fences"),
  });
});

describe("the backup location", () => {
  const flags = { timeout: 10_000, s3Region: "us-east-1", s3Addressing: "path" };

  test("is listed under its absolute path", async () => {
    const location = temporaryDirectory();
    const name = "keyhold-20261226T225600123Z-5f0c2a9e41d7b368-r7.snapshot";
    for (const file of [name, `${name}.verified`]) writeFileSync(join(location, file), "");
    expect(await listLocation(`${relative(".", location)}/`, flags)).toMatchObject({
      value: { location, backups: [{ name, revision: 7, isVerified: true }] },
    });
  });

  test("counts as empty only if it exists", async () => {
    const location = join(temporaryDirectory(), "backups");
    expect((await listLocation(location, flags)).error).toContain("does not exist");
    mkdirSync(location);
    expect((await listLocation(location, flags)).value.backups).toEqual([]);
  });

  test("is given up on if it does not respond", async () => {
    const server = createServer(() => {});
    await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
    vi.stubEnv("AWS_ACCESS_KEY_ID", "id");
    vi.stubEnv("AWS_SECRET_ACCESS_KEY", "key");
    onTestFinished(() => {
      vi.unstubAllEnvs();
      server.close().closeAllConnections();
    });
    const s3Endpoint = `http://127.0.0.1:${server.address().port}`;
    expect(await listLocation("s3://b/p", { ...flags, s3Endpoint, timeout: 100 })).toEqual({
      ok: false,
      error: "no response within 100 ms",
    });
  });
});
