import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { anyone } from "../../../src/machine/caller.ts";
import type { CommandBody } from "../../../src/service/service.ts";
import { movedBytesOf } from "../../../src/service/writes/moved-bytes.ts";
import { newestTables } from "../machine/histories.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const part = (prefix: string, range = {}) => make.removeRange(prefix, { ...range, inParts: true });
const deleting = (...keys: string[]) =>
  make.transaction([], Object.fromEntries(keys.map((key) => [key, null])));

test.each([
  ["a single delete", 0, make.remove("a/2")],
  ["a whole prefix", 0, make.removeRange("a/")],
  ["a transaction", 30, deleting("a/1", "a/2", "new")],
  ["a larger first branch", 40, { ...deleting("a/3"), otherwise: deleting("a/1").writes }],
  ["a larger second branch", 40, { ...deleting("a/1"), otherwise: deleting("a/3").writes }],
  ["a transaction past the limit", 100, deleting("b", "a/1", "a/2", "a/3", "c")],
  ["a prefix", 70, part("a/")],
  ["a range", 20, part("a/", { from: "a/2", below: "a/3" })],
  ["a range that is wider than its prefix", 30, part("b", { from: "a", below: "d" })],
  ["an inverted range", 0, part("a/", { below: "" })],
  ["a prefix past the limit", 100, part("")],
  ["a command without keys", 0, { kind: "leaseGrant", ttlMs: 500, owner: null }],
])("%s counts as moving %i bytes", (_, bytes, body) => {
  const machine = new MachineFixture(newestTables());
  for (const [key, size] of Object.entries({ "a/1": 10, "a/2": 20, "a/3": 40, b: 30, c: 5 }))
    machine.do(make.put(key, "x".repeat(size)));
  expect(movedBytesOf(machine.tables, body, 100)).toBe(bytes);
});

const options = { caller: anyone, requestId: null, timeoutMs: 5_000 };

function start(limits = {}) {
  const cluster = new NodeCluster({ windowBytesMax: 6_400, logEntriesMax: 1_000, ...limits });
  onTestFinished(() => cluster.stop());
  const { node } = cluster.member(0);
  const isBehind = vi.spyOn(node.inside, "isCheckpointBehind", "get");
  const send = async (body: CommandBody) => {
    void node.execute(body, options);
    await cluster.tick(1);
  };
  const keysIn = (table: "config" | "leases") =>
    Array.from(node.inside.tables.range(table, {}), ([key]) => key);
  return { cluster, node, isBehind, send, keysIn };
}

test.each([
  ["range delete", part],
  ["transaction", deleting],
])("the next %s of a large value waits while the checkpoint is behind", async (_, remove) => {
  const { cluster, isBehind, send, keysIn } = start();
  for (let round = 0; round < 2; round++) {
    for (const key of ["a", "b"]) await send(make.put(key, "x".repeat(6_350)));
    await send(make.put("small", "x".repeat(100)));

    isBehind.mockReturnValue(true);
    for (const key of ["a", "b", "small"]) await send(remove(key));
    await cluster.tick(100);
    expect(keysIn("config")).toEqual(["b"]);
    isBehind.mockReturnValue(false);
    await cluster.tick(10);
    expect(keysIn("config")).toEqual([]);
  }
});

test.each([
  ["succeeds if the checkpoint stays behind", (cluster) => cluster.tick(200), { ok: true }],
  ["fails if its node stops", (cluster) => cluster.stop(), { error: { kind: "shuttingDown" } }],
])("a burst of transactions over large values %s", async (_, proceed, result) => {
  const { cluster, node, isBehind, send } = start();
  const keys = ["a", "b", "c"];
  for (const key of keys) await send(make.put(key, "x".repeat(6_400)));
  isBehind.mockReturnValue(true);
  const results = [];
  for (const key of keys)
    void node.execute(deleting(key), options).then((each) => results.push(each));
  await cluster.tick(1);
  await proceed(cluster);
  await setImmediate();
  expect(results).toMatchObject([result, result, result]);
});

test("a compaction waits while the checkpoint is behind, and leases still expire on time", async () => {
  const { cluster, node, isBehind, send, keysIn } = start();
  for (let puts = 0; puts < 600; puts++) await send(make.put("k", "1"));
  await send({ kind: "leaseGrant", ttlMs: 500, owner: null });
  const { revision } = node.position();

  isBehind.mockReturnValue(true);
  await send({ kind: "historyCompact", revision });
  expect(keysIn("leases")).toHaveLength(1);
  await cluster.tick(55);
  expect(keysIn("leases")).toEqual([]);
  expect(node.status().compactRevision).toBeLessThan(revision);
  isBehind.mockReturnValue(false);
  await cluster.tick(10);
  expect(node.status().compactRevision).toBe(revision);
});
