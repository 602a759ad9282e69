import { expect, test } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { replayLog } from "../../../../src/node/backup/recover-cluster.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { DriverCluster } from "../../core/replica/driver-cluster.ts";

test("a recovery keeps an acknowledged write that is the last entry of the survivor's log", () => {
  const cluster = new DriverCluster();
  const { n1, n2, genesis } = cluster;
  cluster.fill(1, 2);
  const ends = cluster.put(n1, "last");
  cluster.settle();
  expect(ends).toMatchObject([{ kind: "applied", outcome: { ok: true } }]);

  // The survivor has no checkpoint, so every write comes from its log.
  const tables = new MemoryTables();
  const { log } = n2.storage;
  const standing = { kind: "established", clusterId: "c-test", genesis, first: {} };
  Array.from(replayLog(tables, { identity: { nodeId: n2.id, standing }, log }));

  expect([...tables.range("config", {})].map(([key]) => key)).toEqual(["key-1", "key-2", "last"]);
  expect(readMeta(tables).appliedIndex).toBe(log.lastIndex);
});
