import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { lastVoters } from "../../../../src/node/backup/recover-cluster.ts";
import { leaveLostStore } from "../../../../src/node/backup/recover-store.ts";
import { watchDirectoriesAhead } from "../../../../src/node/bootstrap/directories-ahead.ts";
import { awaitStoreStopped, discoverCluster } from "../../../../src/node/bootstrap/discovery.ts";
import { survivingLogOf, survivorMark } from "../../../../src/node/bootstrap/restoring-founder.ts";
import { readIdentity } from "../../../../src/node/storage/identity-file.ts";
import { stoppedSurvivor } from "./survivor.ts";

const storeId = "5f0c2a9e41d7b368";
const self = { id: "n3", peerUrl: "http://n3:1", apiUrl: "http://n3:2" };
const config = {
  peerCertFile: "",
  apiClientCaFile: "",
  peerHost: "127.0.0.1",
  apiHost: "127.0.0.1",
  clusterName: "c",
  dataDir: "/data",
  recoverStore: storeId,
  discovery: { peerUrls: ["all"], self },
};
const survivor = {
  instanceId: "old",
  voters: ["n1", "n2.i0123abcd", "n3"],
};
const waits = "it waits";

/**
 * One DNS name leads to this node and to the peers that give `responses`. The node is stopped when
 * it has to wait.
 */
function among(responses) {
  const stopping = new AbortController();
  const all = responses.map((response) => () => response);
  let nowMs = 0;
  const ports = {
    monotonicMs: () => (nowMs += 10_000),
    clusterSize: () => 3,
    resolve: async () => ok(Object.keys(all)),
    discover: async (url) => ok(all[url]()),
    pause: async () => stopping.abort(waits),
    async serveFormation(respond) {
      all.push(respond);
      return async () => undefined;
    },
  };
  return {
    ports,
    signal: stopping.signal,
    log: { warn: vi.fn(), error: vi.fn() },
    write() {},
    all,
  };
}

const empty = (id: string) => ({
  kind: "new",
  instanceId: id,
  members: [],
  applicant: { id, mayFound: true },
});

test("a spare node does not stand in for a voter that is absent from DNS, but an empty node of its name does", async () => {
  const options = among(["n1", "n4"].map(empty));
  await expect(awaitStoreStopped(config, survivor, options)).rejects.toBe(waits);
  expect(options.log.warn).toHaveBeenCalledWith(
    {},
    expect.stringContaining("does not lead to n2. "),
  );
  expect(await awaitStoreStopped(config, survivor, among(["n1", "n2"].map(empty)))).toBe("stopped");
});

test("an empty voter that has seen the cluster counts, although it is no applicant yet", async () => {
  const n2 = among([]);
  const settings = { ...config, discovery: { ...config.discovery, self: { ...self, id: "n2" } } };
  const directory = { instanceId: "new", standing: { kind: "new", hasSeenCluster: true } };
  await expect(discoverCluster(settings, directory, n2)).rejects.toBe(waits);
  expect(await awaitStoreStopped(config, survivor, among([empty("n1"), n2.all[0]()]))).toBe(
    "stopped",
  );
});

test("a survivor is ranked by the term and the index of its last entry", async () => {
  const { directory, storeId, lastIndex } = await stoppedSurvivor("n3");
  const settings = { ...config, nodeId: "n3", dataDir: directory, recoverStore: storeId };
  await leaveLostStore(settings, undefined, among(["n1", "n2"].map(empty)));
  const { instanceId } = readIdentity(directory);
  expect(survivingLogOf(instanceId)).toEqual({ storeId, term: 6, index: lastIndex });
});

test("the voters of a log are those of its last membership, also the outgoing ones", () => {
  const payload = { kind: "membership", membership: { voters: ["b"], votersOutgoing: ["c"] } };
  const base = { lastIncludedIndex: 4, membership: { voters: ["a"], votersOutgoing: [] } };
  expect(
    [4, 5].map((lastIndex) => lastVoters({ base, lastIndex, entries: () => [{ payload }] })),
  ).toEqual([["a"], ["b", "c"]]);
});

/** The data directory of a node that has returned after the recovery, and has set its log aside. */
async function lateSurvivor() {
  const { directory, storeId, lastIndex } = await stoppedSurvivor("n3");
  const { clusterId } = readIdentity(directory).standing;
  const foundedFrom = (term, index) => ({
    clusterId: "new",
    first: { n1: `a${survivorMark({ storeId, term, index })}` },
  });
  const running = { ...foundedFrom(1, 1), kind: "established", roster: { clusterName: "c" } };
  const settings = { ...config, nodeId: "n3", dataDir: directory, recoverStore: storeId };
  await leaveLostStore(settings, undefined, among([running]));
  const log = { error: vi.fn() };
  const start = (cluster) => watchDirectoriesAhead(directory, cluster, log);
  return { directory, name: `store-${storeId}`, clusterId, lastIndex, foundedFrom, start, log };
}

const laterCluster = { clusterId: "later", first: { n1: "a" } };

test.each([
  { term: 6, more: -1, isAhead: true },
  { term: 5, more: 50, isAhead: true },
  { term: 6, more: 0, isAhead: false },
  { term: 7, more: -1, isAhead: false },
])(
  "a log that ends in term 6 is compared with the founder's, and the result outlasts that cluster: %o",
  async ({ term, more, isAhead }) => {
    const { directory, name, lastIndex, foundedFrom, start, log } = await lateSurvivor();
    const ahead = isAhead ? [name] : [];
    expect(start(foundedFrom(term, lastIndex + more))()).toEqual(ahead);
    expect(log.error.mock.calls.map(([{ path }]) => path)).toEqual(
      ahead.map((one) => join(directory, one)),
    );
    expect(start(laterCluster)()).toEqual(ahead);
  },
);

test("a directory is ahead until it is moved away, also if the record of its log's end is damaged", async () => {
  const { directory, name, foundedFrom, start } = await lateSurvivor();
  writeFileSync(join(directory, name, "UNRECOVERED"), "");
  const ahead = start(foundedFrom(9, 99));
  expect(ahead()).toEqual([name]);
  renameSync(join(directory, name), join(directory, "kept"));
  expect(ahead()).toEqual([]);
});

test("a directory is not ahead of its own store, which goes on after a recovery that was called off", async () => {
  const { clusterId, start } = await lateSurvivor();
  expect(start({ clusterId, first: {} })()).toEqual([]);
});
