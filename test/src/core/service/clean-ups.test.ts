import { expect, onTestFinished, test, vi } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { movedBytesOf } from "../../../../src/core/machine/commands/table.ts";
import type { CommandBody } from "../../../../src/core/service/service.ts";
import { newestTables } from "../machine/histories.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const part = (prefix: string, range = {}) => make.removeRange(prefix, { ...range, inParts: true });
const deleting = (...keys: string[]) =>
  make.transaction([], Object.fromEntries(keys.map((key) => [key, null])));

test.each([
  ["a single delete", 20, make.remove("a/2")],
  ["a put", 40, make.put("a/3", "1")],
  ["a put of a new key", 0, make.put("new", "1")],
  ["a rollout", 30, make.rollout("b", "1")],
  ["the end of a rollout", 30, make.endRollout("b", "promoted")],
  ["an approval", 30, { kind: "reviewDecide", state: "approved", changes: [{ key: "b" }] }],
  ["a rejection", 0, { kind: "reviewDecide", state: "rejected", changes: [{ key: "b" }] }],
  ["a whole prefix", 70, make.removeRange("a/")],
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

test("the end of a lease counts the values of its keys", () => {
  const machine = new MachineFixture(newestTables());
  const { leaseId, fence } = machine.do(make.acquire("owner"));
  const other = machine.do(make.acquireWith(leaseId, "other"));
  for (const key of ["a", "b"]) machine.do(make.put(key, "x".repeat(20), { lease: leaseId }));
  const endings = [
    make.revoke(leaseId),
    make.release("owner", leaseId, fence),
    make.release("other", leaseId, other.fence),
  ];
  expect(endings.map((body) => movedBytesOf(machine.tables, body, 100))).toEqual([40, 40, 0]);
});

test.each([
  ["a break", make.acquire("l"), () => make.breakLock("l")],
  [
    "the release of one lock of a set",
    make.acquireAll(["k", "l"]),
    ({ leaseId }, { holders }) => make.release("l", leaseId, holders[0].fence),
  ],
  [
    "a cancelled wait",
    make.acquire("held", { waitMs: 1_000 }),
    ({ ticket }) => make.cancel("held", ticket),
  ],
  [
    "the end of a run",
    make.startJob("l", 1),
    ({ fence }) => make.finishJob("l", fence, "succeeded"),
  ],
  [
    "a cancelled run",
    make.startJob("l", 1),
    () => ({ kind: "jobCancel", name: "l", tick: null, reason: null, by: null }),
  ],
])("%s counts the values on the lease that it ends", (_, begin, end) => {
  const machine = new MachineFixture(newestTables());
  machine.do(make.acquire("held"));
  const begun = machine.do(begin);
  machine.do(make.put("a", "x".repeat(20), { lease: begun.leaseId }));
  const body = end(begun, machine.tables.get("locks", "l"));
  expect(movedBytesOf(machine.tables, body, 100)).toBe(20);
  machine.do(body);
  expect(machine.tables.get("config", "a")).toBeUndefined();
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
  ["delete", (key) => make.remove(key)],
  ["replacement", (key) => make.put(key, "1")],
  ["prefix delete", (key) => make.removeRange(key)],
  ["part of a prefix delete", (key) => part(key)],
  ["transaction", (key) => deleting(key)],
  ["revocation", (_, leaseId) => make.revoke(leaseId)],
])("a %s waits if large values fill the window, and a small one passes it", async (_, remove) => {
  const { cluster, node, isBehind, send } = start();
  const sizes = { a: 12_000, b: 12_000, c: 12_000, small: 100 };
  const leases = {};
  for (const [key, size] of Object.entries(sizes)) {
    const granting = node.execute(make.lease(60_000), options);
    await cluster.tick(1);
    leases[key] = (await granting).value.leaseId;
    await send(make.put(key, "x".repeat(size), { lease: leases[key] }));
  }

  isBehind.mockReturnValue(true);
  const done: string[] = [];
  for (const key of Object.keys(sizes))
    void node.execute(remove(key, leases[key]), options).then(({ ok }) => ok && done.push(key));
  await cluster.tick(200);
  expect(done.toSorted()).toEqual(["a", "b", "small"]);
  isBehind.mockReturnValue(false);
  await cluster.tick(10);
  expect(done.at(-1)).toBe("c");
});

test("the end of a lease with a large value does not wait behind a backlog of puts", async () => {
  const { cluster, node, send } = start();
  const granting = node.execute(make.lease(60_000), options);
  await cluster.tick(1);
  const { leaseId } = (await granting).value;
  await send(make.put("leased", "x".repeat(1_000), { lease: leaseId }));

  const done: string[] = [];
  const puts = Array.from({ length: 12 }, (_, i) => make.put(`k${i}`, "x".repeat(6_000)));
  for (const body of [...puts, make.revoke(leaseId)])
    void node.execute(body, options).then(({ ok }) => ok && done.push(body.kind));
  await cluster.tick(200);
  expect(done).toHaveLength(13);
  expect(done.indexOf("leaseRevoke")).toBeLessThanOrEqual(2);
});

test("a delete that finds no space in time fails, and leaves its key", async () => {
  const { cluster, node, isBehind, send, keysIn } = start();
  for (const key of ["a", "b"]) await send(make.put(key, "x".repeat(25_600)));
  isBehind.mockReturnValue(true);
  await send(make.remove("a"));
  const second = node.execute(make.remove("b"), options);
  await cluster.tick(500);
  expect(await second).toMatchObject({ error: { kind: "overloaded", limit: "uncommittedLimit" } });
  expect(keysIn("config")).toEqual(["b"]);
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
