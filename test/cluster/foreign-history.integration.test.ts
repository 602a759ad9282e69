import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readMeta } from "../../src/core/machine/state/meta.ts";
import { type Entry, toClusterTimeMs, toLogIndex, toTerm } from "../../src/core/raft/types.ts";
import { readIdentity } from "../../src/node/storage/identity-file.ts";
import { LmdbStorage } from "../../src/node/storage/lmdb-storage.ts";
import { logWrite } from "../contracts/entries.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { RotatingCaller } from "./rest.ts";

const endMsMax = 20_000;
/** More than the other nodes can append between this node's stop and their next term. */
const foreignEntries = 500;

/** Appends entries to a stopped node's log and marks them as committed and applied. */
async function addForeignEntries(node: TestNode): Promise<void> {
  const identity = readIdentity(node.dataDir);
  if (identity?.standing.kind !== "established") throw new Error(`${node.id} has not taken part`);
  const { clusterId, genesis } = identity.standing;
  await using storage = await LmdbStorage.open({
    directory: node.dataDir,
    clusterId,
    nodeId: identity.nodeId,
    initialMembership: genesis,
    mapSizeBytes: 8 * 1024 ** 3,
    logSegmentBytes: 1024 * 1024,
    pinnedFileBytesMax: 1024 ** 3,
    logCacheBytesMax: 1024 ** 2,
    onFatal: (error) => {
      throw error;
    },
    onEvent: () => undefined,
  });
  const { lastIndex } = storage.log;
  const meta = readMeta(storage.tables);
  const term = toTerm(storage.log.term(lastIndex) ?? 0);
  const entries = Array.from({ length: foreignEntries }, (_, position): Entry => {
    const index = toLogIndex(lastIndex + 1 + position);
    return {
      index,
      term,
      clusterTimeMs: toClusterTimeMs(meta.clusterTimeMs + 60_000),
      wallTimeMs: 0,
      payload: { kind: "noop" },
    };
  });
  const applied = {
    ...meta,
    appliedIndex: toLogIndex(lastIndex + foreignEntries),
    appliedTerm: term,
  };
  await new Promise<void>((resolve) => storage.writeLog(logWrite({ entries }), resolve));
  await new Promise<void>((resolve) =>
    storage.writeTables([{ table: "meta", key: "state", record: applied }], resolve),
  );
}

test("a node with committed entries from another history acknowledges nothing and exits with code 78", async () => {
  await using cluster = await TestCluster.start();
  const caller = new RotatingCaller(cluster.urls, 0);
  await caller.repeat({ method: "PUT", path: "/v1/config/kept", json: "kept" });
  const node = await cluster.follower();
  const others = cluster.nodes.filter((other) => other !== node);
  const tables = join(node.dataDir, "state-00000001", "data.mdb");
  await until("its state is on disk", endMsMax, () =>
    readFileSync(tables).includes("kept") ? true : undefined,
  );
  await node.stop();
  await addForeignEntries(node);
  // Restart the others, so that their next entries have a later term.
  await Promise.all(others.map((other) => other.kill()));
  for (const other of others) other.start();
  await Promise.all(others.map((other) => other.untilReady()));
  node.start();
  expect(await node.untilEnded(endMsMax)).toBe(78);
  expect(node.lastOutput).toContain("the committed log conflicts with the log of the leader");
  expect(node.lastOutput).toContain("its committed log conflicts");
  for (const other of others) expect(other.isRunning).toBe(true);
  const left = new RotatingCaller(
    others.map((other) => other.apiUrl),
    0,
  );
  expect((await left.repeat({ path: "/v1/config/kept" })).body["value"]).toBe("kept");
});
