import { expect, test, vi } from "vitest";
import { lastVoters } from "../../../src/backup/recover-cluster.ts";
import { leaveLostStore } from "../../../src/backup/recover-store.ts";
import { ok } from "../../../src/base/result.ts";
import { awaitStoreStopped, discoverCluster } from "../../../src/bootstrap/discovery.ts";
import { survivingLogOf, survivorMark } from "../../../src/bootstrap/restoring-founder.ts";
import { readIdentity } from "../../../src/storage/identity-file.ts";
import { stoppedSurvivor } from "./survivor.ts";

const storeId = "5f0c2a9e41d7b368";
const self = { id: "n3", peerUrl: "http://n3:1", apiUrl: "http://n3:2" };
const config = {
  clusterName: "c",
  dataDir: "/data",
  recoverStore: storeId,
  discovery: { peerUrls: ["all"], self },
};
const survivor = {
  instanceId: "old",
  end: { storeId, term: 2, index: 9 },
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

test.each([
  { term: 2, index: 8, errors: 1 },
  { term: 1, index: 50, errors: 1 },
  { term: 2, index: 9, errors: 0 },
  { term: 3, index: 1, errors: 0 },
])(
  "a late survivor at term 2, index 9 reports a cluster that was founded from less: %o",
  async ({ term, index, errors }) => {
    const first = { n1: `a${survivorMark({ storeId, term, index })}` };
    const roster = { clusterName: "c", members: [] };
    const running = {
      kind: "established",
      clusterId: "new",
      first,
      roster,
      removed: [],
      instances: {},
    };
    const [before, after] = [among([running]), among([running])];
    expect(await awaitStoreStopped(config, survivor, before)).toBe("recovered");
    // This one had set its files aside already.
    const directory = {
      instanceId: `0123456789ab${survivorMark(survivor.end)}`,
      standing: { kind: "new" },
    };
    await expect(discoverCluster(config, directory, after)).rejects.toBe(waits);
    for (const { log } of [before, after])
      expect(log.error.mock.calls.map(([{ path }]) => path)).toEqual(
        Array(errors).fill(`/data/store-${storeId}`),
      );
  },
);
