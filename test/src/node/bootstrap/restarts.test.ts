import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import { establish } from "../../../../src/node/bootstrap/establish.ts";
import { storeIdOf } from "../../../../src/node/bootstrap/formation.ts";
import { realPorts } from "../../../../src/node/bootstrap/real-ports.ts";
import {
  restoringFounder,
  survivorMark,
} from "../../../../src/node/bootstrap/restoring-founder.ts";
import { readIdentity, writeIdentity } from "../../../../src/node/storage/identity-file.ts";
import { emptyHistory } from "../../../../src/node/storage/incarnation-history.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";

const self = { id: "a", peerUrl: "http://a:1", apiUrl: "http://a:2" };
const log = { info: () => undefined, warn: () => undefined };
const silence = err({ kind: "unreachable", detail: "no response" });
const member = ok({
  kind: "established",
  first: {},
  instances: {},
  removed: [],
  roster: { clusterName: "c", members: [] },
});
const waits = "it waits";
/** A tenth of the election timeout below. Only a node that listens for callers pauses this long. */
const listenStepMs = 70;

/**
 * Starts a node with the cluster size one, and stops it when it has to wait. Its queries get
 * `responses`, and then reach only the node itself, which is enough to found a cluster.
 */
function start(
  dataDir,
  { restoreFrom = "", responses = [], ports = {}, settings = {}, backups, caller, onWaiting } = {},
) {
  const config = {
    nodeId: "a",
    dataDir,
    clusterName: "c",
    initialCluster: "",
    members: [],
    joinUrls: [],
    autopilot: true,
    restoreFrom,
    insecure: true,
    peerHost: "127.0.0.1",
    peerSecret: "",
    peerCertFile: "",
    readLeases: false,
    tickMs: 50,
    electionTicks: 14,
    discovery: { peerUrls: [self.peerUrl], self, clusterSize: 1, role: "voter", mayFound: true },
    ...settings,
  };
  const stopping = new AbortController();
  let ownResponse = () => silence;
  return establish(config, {
    log,
    backups,
    onWaiting,
    signal: stopping.signal,
    ports: {
      ...realPorts(config, { clusterSize: () => 1, log }),
      resolve: async (url) => ok([url]),
      discover: async () => responses.shift() ?? ownResponse(),
      pause: async (ms) => ms === listenStepMs || stopping.abort(waits),
      serveFormation: async (respond, { onCaller }) => {
        if (caller !== undefined) onCaller(caller);
        ownResponse = () => ok(respond());
        return async () => {
          ownResponse = () => silence;
        };
      },
      ...ports,
    },
  });
}

function removedMember() {
  const directory = memoryDirectory();
  const standing = { kind: "refused", why: "it was removed" };
  writeIdentity(directory, {
    nodeId: "a",
    instanceId: "old",
    history: emptyHistory,
    leasePromiseMs: 0,
    standing,
  });
  return directory;
}

test.each([
  { before: "", after: "/backups", restoring: "a" },
  { before: "/backups", after: "", restoring: undefined },
])(
  "a node that waited with the backup $before founds a cluster with the backup $after",
  async ({ before, after, restoring }) => {
    const directory = memoryDirectory();
    await expect(start(directory, { restoreFrom: before, responses: [silence] })).rejects.toBe(
      waits,
    );
    expect(restoringFounder((await start(directory, { restoreFrom: after })).first)).toBe(
      restoring,
    );
  },
);

test.each(["", "/backups"])(
  "a node keeps its instance id while the backup stays %j",
  async (restoreFrom) => {
    const directory = memoryDirectory();
    await expect(start(directory, { restoreFrom, responses: [silence] })).rejects.toBe(waits);
    const { instanceId } = readIdentity(directory);
    expect(await start(directory, { restoreFrom })).toMatchObject({ instanceId });
    expect(await start(directory, { restoreFrom })).toMatchObject({ instanceId });
  },
);

test("a node that has agreed to found an empty cluster rejects a backup, and changes nothing", async () => {
  const directory = memoryDirectory();
  await start(directory);
  const locked = readIdentity(directory);
  await expect(start(directory, { restoreFrom: "/backups" })).rejects.toThrow(
    /KEYHOLD_RESTORE_FROM.*found an empty cluster/,
  );
  expect(readIdentity(directory)).toEqual(locked);
});

test.each([1, 2])(
  "a node that saw a cluster in %i rounds founds none after a restart, and still joins",
  async (rounds) => {
    const directory = memoryDirectory();
    await expect(start(directory, { responses: Array(rounds).fill(member) })).rejects.toBe(waits);
    const { instanceId } = readIdentity(directory);
    await expect(start(directory, { restoreFrom: "/backups" })).rejects.toBe(waits);
    const nodeId = `a.i${instanceId.slice(0, 8)}`;
    const roster = { clusterName: "c", members: [{ ...self, id: nodeId }] };
    const accepted = ok({ ...member.value, clusterId: "running", roster });
    expect(await start(directory, { responses: [member, accepted] })).toMatchObject({
      clusterId: "running",
      nodeId,
      instanceId,
    });
  },
);

test("a removed member founds no cluster, before or after a restart", async () => {
  const directory = removedMember();
  await expect(start(directory)).rejects.toBe(waits);
  await expect(start(directory)).rejects.toBe(waits);
  expect(readdirSync(directory).sort()).toEqual(["IDENTITY", "removed-a"]);
  expect(readIdentity(join(directory, "removed-a")).instanceId).toBe("old");
});

test("a removed member that crashes right after it has set its files aside founds no cluster", async () => {
  const directory = removedMember();
  const crash = () => {
    throw new Error("crashed");
  };
  const records = { readIdentity: () => readIdentity(directory), writeIdentity: crash };
  await expect(start(directory, { ports: { records } })).rejects.toThrow("crashed");
  await expect(start(directory)).rejects.toBe(waits);
});

test.each([
  ["peers", {}],
  ["a fixed list", { discovery: undefined, members: [self] }],
])("a node with %s agrees to nothing while there is a blocker to founding", async (_, settings) => {
  const directory = memoryDirectory();
  await expect(
    start(directory, {
      settings,
      backups: {
        report: () => undefined,
        agree: () => err({ reason: "empty_beside_backups", detail: "there are backups" }),
      },
    }),
  ).rejects.toBe(waits);
  expect(readIdentity(directory).standing).toEqual({ kind: "new" });
  expect((await start(directory, { settings })).genesis.voters).toEqual(["a"]);
});

const bare = { discovery: undefined, members: [self] };
const listed = { ...bare, initialCluster: "a=http://a:1|http://a:2" };
/** Unlike the file, they let a member restart without a state. */
function recordsInMemory() {
  let identity: unknown;
  const writeIdentity = (next) => {
    identity = next;
  };
  return { records: { readIdentity: () => identity, writeIdentity } };
}
const formerPeer = { id: "b", clusterId: "old", peerUrl: "http://b:1" };

test.each([{ peerHost: "0.0.0.0" }, { peerHost: "10.0.0.1" }, { peerSecret: "configured" }])(
  "an empty node with %j founds a cluster only from a list, and then restarts without it",
  async (forPeers) => {
    const [directory, onWaiting] = [memoryDirectory(), vi.fn()];
    const [settings, ports] = [{ ...bare, ...forPeers }, recordsInMemory()];
    await expect(start(directory, { settings, ports, onWaiting })).rejects.toBe(waits);
    await expect(start(directory, { settings, ports, restoreFrom: "/backups" })).rejects.toBe(
      waits,
    );
    expect(onWaiting.mock.calls).toEqual([
      [{ reason: "cannot_join", detail: expect.stringContaining("KEYHOLD_CLUSTER_SIZE=1") }],
    ]);

    const founded = await start(directory, { settings: { ...listed, ...forPeers }, ports });
    founded.begin();
    expect((await start(directory, { settings, ports })).clusterId).toBe(founded.clusterId);
  },
);

test.each([
  {},
  { peerSecret: "generated", localSecretFile: "/home/ann/peer-secret" },
  { peerCertFile: "node.crt" },
])("a single node with %j and a peer port on loopback needs no list", async (own) => {
  const { genesis } = await start(memoryDirectory(), { settings: { ...bare, ...own } });
  expect(genesis.voters).toEqual(["a"]);
});

test.each([
  ["peers", {}],
  ["a list of itself", listed],
  ["only a certificate", { ...bare, peerCertFile: "node.crt" }],
])(
  "a lone node with %s that a member calls founds nothing, even after a restart",
  async (_, settings) => {
    const directory = memoryDirectory();
    await expect(start(directory, { settings, caller: formerPeer })).rejects.toBe(waits);
    await expect(start(directory, { settings })).rejects.toBe(waits);
    expect(readIdentity(directory).standing).toEqual({ kind: "new", hasSeenCluster: true });
  },
);

test("a caller stops no node that has a store, and a caller without a cluster stops none", async () => {
  const [directory, ports] = [memoryDirectory(), recordsInMemory()];
  const caller = { ...formerPeer, clusterId: "forming" };
  const founded = await start(directory, { settings: listed, ports, caller });
  founded.begin();
  const restarted = await start(directory, { settings: listed, ports, caller: formerPeer });
  expect(restarted.clusterId).toBe(founded.clusterId);
});

test("a blocker to founding does not keep a node from joining", async () => {
  const directory = memoryDirectory();
  await expect(
    start(directory, {
      responses: [member],
      backups: {
        report: () => undefined,
        agree: () => err({ reason: "empty_beside_backups", detail: "there are backups" }),
      },
    }),
  ).rejects.toBe(waits);
  expect(readIdentity(directory).standing).toEqual({ kind: "new", hasSeenCluster: true });
});

test("an empty node neither joins the store to recover, nor founds a cluster beside it", async () => {
  const directory = memoryDirectory();
  const responses = [ok({ ...member.value, clusterId: "lost" })];
  await expect(
    start(directory, { responses, settings: { recoverStore: storeIdOf("lost") } }),
  ).rejects.toBe(waits);
  expect(readIdentity(directory).standing).toEqual({ kind: "new" });
});

test("a node that saw a cluster founds none without a survivor, even if it is set to recover and to restore", async () => {
  const directory = memoryDirectory();
  await expect(start(directory, { responses: [member] })).rejects.toBe(waits);
  await expect(
    start(directory, { restoreFrom: "/backups", settings: { recoverStore: storeIdOf("lost") } }),
  ).rejects.toBe(waits);
  expect(readIdentity(directory).standing.kind).toBe("new");
});

const survivor = (term, index) =>
  `0123456789ab${survivorMark({ storeId: storeIdOf("lost"), term, index })}`;

test("a read replica with the best log founds the cluster, and keeps its instance id if a backup is set too", async () => {
  const directory = memoryDirectory();
  const instanceId = survivor(2, 9);
  writeIdentity(directory, {
    nodeId: "a",
    instanceId,
    history: emptyHistory,
    leasePromiseMs: 0,
    standing: { kind: "new" },
  });
  const discovery = {
    peerUrls: [self.peerUrl],
    self,
    clusterSize: 1,
    role: "learner",
    mayFound: false,
  };
  expect(
    (await start(directory, { restoreFrom: "/backups", settings: { discovery } })).first,
  ).toEqual({ a: instanceId });
});

test("the log with the highest term, then the highest index, outranks the others and any backup", () => {
  expect(
    restoringFounder({
      a: "1-restoring",
      b: survivor(9, 500),
      c: survivor(10, 35),
      d: survivor(10, 36),
    }),
  ).toBe("d");
  expect(survivor(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER).length).toBeLessThanOrEqual(64);
});
