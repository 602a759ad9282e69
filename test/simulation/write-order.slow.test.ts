// A client's concurrent writes to one key, at a round trip of 20 ms in virtual time.
import { describe, expect, test, vi } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { Driver } from "../../src/core/replica/driver.ts";
import { thisNode } from "../../src/core/service/service.ts";
import { make } from "../src/core/machine/machine-fixture.ts";
import { balancerUrl } from "./clients/sdk-network.ts";
import { SdkProcess } from "./clients/sdk-process.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

const roundTripMs = 20;
const upTo = (length: number) => Array.from({ length }, (_, i) => i + 1);

async function start({ isWarm = true, voters = 1, options = {} } = {}) {
  const world = await scriptedWithSdk(voters);
  const { network, cluster, resultOf, pass } = world;
  // The jitter reorders requests that have a connection each.
  network.delayMs = () => roundTripMs / 2 + network.random.fraction();
  const { client, machine } = world.startProgram(cluster.nodes, options);
  for (const _ of upTo(isWarm ? 15 : 0)) {
    await resultOf(client.config.put("warm", 1));
    await pass(100);
  }
  /** Starts `count` calls in one tick. */
  const burst = async (count: number, call) => {
    const beganMs = cluster.scheduler.nowMs;
    const values = await resultOf(Promise.all(upTo(count).map((i) => unwrap(call(i)))));
    return { values, roundTrips: (cluster.scheduler.nowMs - beganMs) / roundTripMs };
  };
  return { ...client, ...world, machine, burst };
}

const wide = (value: number) => upTo(9).map((n) => ({ key: `k/${n}`, value }));
const writes = {
  puts: (config, i) => config.put("k:", i),
  "puts of bytes": (config, i) => config.put("k:", Buffer.from([i])),
  "puts with their own request IDs": (config, i) => config.put("k:", i, { requestId: `own-${i}` }),
  "puts and additions": (config, i) => (i % 2 ? config.put("k:", i) : config.add("k:")),
  "puts and prefix deletes": (config, i) =>
    i % 2 ? config.put("k:", i) : config.deletePrefix("k:"),
  "wide transactions": (config, i) => config.transact({ writes: wide(i) }),
};

test.each(Object.keys(writes))("%s keep their order, and share round trips", async (name) => {
  const { config, burst } = await start();
  const { values, roundTrips } = await burst(60, (i) => writes[name](config, i));
  const revisions = values.map(({ modRevision, revision }) => modRevision ?? revision);
  expect(revisions).toEqual(upTo(60).map((i) => revisions[0] + i - 1));
  expect(roundTrips).toBeLessThan(20);
});

test("a new client's puts share round trips too", async () => {
  const { config, burst } = await start({ isWarm: false });
  const { values, roundTrips } = await burst(600, (i) => config.put("k:", i));
  expect(values.map(({ version }) => version)).toEqual(upTo(600));
  expect(roundTrips).toBeLessThan(10);
});

test("a write is proposed only twice, however often the one that it follows fails", async () => {
  const { cluster, resultOf, pass } = await start();
  const { service } = cluster.leader().process;
  const put = (requestId, more) =>
    service.execute(make.put("k:", "1"), {
      caller: thisNode,
      requestId,
      timeoutMs: 3_000,
      ...more,
    });
  using propose = vi.spyOn(Driver.prototype, "propose");
  const second = put("second", { follows: ["first"] });
  for (const _ of upTo(10)) {
    await resultOf(put("first", { since: { storeId: "another", index: 1 } }));
    await pass(roundTripMs);
  }
  expect((await resultOf(second)).error).toMatchObject({ kind: "overloaded", limit: "followsMs" });
  expect(propose).toHaveBeenCalledTimes(12);
});

const abortable = {
  puts: (config, options) => upTo(20).map((i) => config.put("k:", i, options)),
  "puts of bytes": (config, options) =>
    upTo(20).map((i) => config.put("k:", Buffer.from([i]), options)),
  "a prefix delete": (config, options) => [config.deletePrefix("k:", options)],
  "a patch": (config, options, revision) => [
    config.patch("k:", { a: 1 }, { ...options, expect: { revision } }),
  ],
};

test.each(Object.keys(abortable))("a write does not pass %s aborted in flight", async (name) => {
  const { config, network, resultOf, pass } = await start({ options: { callsOver: "rest" } });
  const { modRevision } = unwrap(await resultOf(config.put("k:", {})));
  const task = new AbortController();
  network.delayMs = () => 200;
  const calls = abortable[name](config, { signal: task.signal }, modRevision);
  await pass(1);
  network.delayMs = () => 1;
  task.abort();
  for (const { error } of await resultOf(Promise.all(calls), 1)) expect(error.code).toBe("aborted");

  const last = unwrap(await resultOf(config.put("k:", "cancelled"), 1_000));
  await pass(1_000);
  expect(last.modRevision).toBeGreaterThan(modRevision + 1);
  expect((await resultOf(config.get("k:"))).value?.value).toBe("cancelled");
});

test("a write does not pass a prefix rollback that was aborted after its plan", async () => {
  const { config, network, resultOf, pass } = await start({ options: { callsOver: "rest" } });
  const { modRevision: toRevision } = unwrap(await resultOf(config.put("k:", 1)));
  await resultOf(config.put("k:", 2));
  const task = new AbortController();
  network.delayMs = () => 200;
  void config.rollbackPrefix("k:", { toRevision, signal: task.signal });
  await pass(500);
  network.delayMs = () => 1;
  task.abort();
  expect(unwrap(await resultOf(config.put("k:", "cancelled"))).version).toBe(4);
});

test("writes keep their order when a balancer spreads them over the nodes", async () => {
  const { network, machine, burst } = await start({ isWarm: false, voters: 3 });
  const world = { network, random: network.random, name: "b", endpoints: [balancerUrl] };
  const { config } = new SdkProcess(machine, world).client;
  const { values } = await burst(60, (i) => config.put("k:", Buffer.from([i])));
  expect(values.map(({ version }) => version)).toEqual(upTo(60));
});

test("the later writes do not pass one in the middle that the leader rejects", async () => {
  const { config, burst, cluster } = await start();
  const { propose } = Driver.prototype;
  let proposals = 0;
  using _ = vi.spyOn(Driver.prototype, "propose").mockImplementation(function (proposal, release) {
    if (++proposals !== 20) return propose.call(this, proposal, release);
    // By then, the later ones are on their way to the log.
    cluster.scheduler.after(1, () => {
      proposal.settle({ kind: "overloaded", limit: "applyLag", max: 1 });
      release();
    });
  });
  const { values } = await burst(60, (i) => config.put("k:", i));
  expect(proposals).toBeGreaterThan(61);
  expect(values.map(({ version }) => version)).toEqual(upTo(60));
});

test("a write that is invalid or fails its condition has its own result, and stops no other", async () => {
  const { config, resultOf } = await start();
  const options = [{}, { expect: "absent" }, {}, { comment: "x".repeat(2_000) }, {}];
  const results = await resultOf(Promise.all(options.map((one) => config.put("k:", 1, one))));
  const outcomes = results.map(({ value, error }) => value?.version ?? error.code);
  expect(outcomes).toEqual([1, "revision_mismatch", 2, "invalid_request", 3]);
});

const malformed = {
  "a long comment": (config) => config.put("k:", 0, { comment: "x".repeat(2_000) }),
  "a repeated key": (config) => config.transact({ writes: Array(2).fill({ key: "k:", value: 0 }) }),
  "a large value": (config) => config.put("k:", Buffer.alloc(2 ** 20 + 1)),
};

describe.each([
  ["on a socket", "socket", writes.puts],
  ["in batches", "rest", writes.puts],
  ["in requests of their own", "rest", writes["puts of bytes"]],
])("writes %s", (_, callsOver, write) => {
  test.each(Object.keys(malformed))("do not wait for one with %s", async (name) => {
    const { config, burst, pass } = await start({ options: { callsOver } });
    // A busy client gets a socket, and then the right to write on it.
    for (const _ of upTo(3)) {
      await burst(20, (i) => config.put(`warm/${i}`, 1));
      await pass(200);
    }
    const rejected = [];
    const { values, roundTrips } = await burst(9, (i) => {
      if (i % 3 === 1) rejected.push(malformed[name](config));
      return write(config, i);
    });
    expect(values.map(({ version }) => version)).toEqual(upTo(9));
    for (const { error } of await Promise.all(rejected))
      expect(error.code).toBe(name === "a large value" ? "too_large" : "invalid_request");
    // One wait at the node would take over 30.
    expect(roundTrips).toBeLessThan(20);
  });
});

test("writes that violate a schema delay no others", async () => {
  const { config, burst, resultOf } = await start();
  unwrap(await resultOf(config.schemas.set("k:", { type: "number" })));
  const { values, roundTrips } = await burst(30, (i) => {
    void config.put("k:", "text");
    return config.put("k:", i);
  });
  expect(values.map(({ version }) => version)).toEqual(upTo(30));
  expect(roundTrips).toBeLessThan(5);
});

test("an addition under a schema does not block one that it follows, and that arrives later", async () => {
  const { config, cluster, resultOf, pass } = await start();
  unwrap(await resultOf(config.schemas.set("k:", { type: "number" })));
  const { service } = cluster.leader().process;
  const add = (requestId, follows?) =>
    service.execute(make.add("k:", 1), { caller: thisNode, requestId, follows, timeoutMs: 3_000 });
  const second = add("second", ["first"]);
  await pass(roundTripMs);
  const results = await resultOf(Promise.all([add("first"), second]));
  expect(results.map(({ value }) => value?.version)).toEqual([1, 2]);
});

test("more writes than the retry budget keep their order through a crash of every node", async () => {
  const { config, burst, cluster } = await start({ voters: 3 });
  for (const node of cluster.nodes) cluster.scheduler.after(12, () => node.crash({ downMs: 500 }));
  const { values } = await burst(500, (i) => config.put("k:", i));
  expect(values.map(({ version }) => version)).toEqual(upTo(500));
});

test("the conflicts of concurrent updates do not hold up their retries", async () => {
  const { config, pass } = await start();
  let done = 0;
  const update = () => config.update("k:", (entry) => (entry?.value ?? 0) + 1);
  for (const _ of upTo(100)) void update().then(({ ok }) => ok && done++);
  await pass(50 * roundTripMs);
  expect(done).toBeGreaterThan(10);
});

test("a hold is renewed while its release waits for the writes that it guards", async () => {
  const { config, locks, resultOf } = await start();
  await resultOf(config.put("k:", {}));
  // Each patch takes two round trips, so together they outlast the TTL.
  const patch = (guard) => upTo(40).map((i) => config.patch("k:", { i }, { guard }));
  const patches = unwrap(await resultOf(locks.using("l", { ttlMs: 1_000 }, patch)));
  expect((await resultOf(Promise.all(patches))).filter(({ ok }) => !ok)).toEqual([]);
});

test("a release waits for a guarded update, unless the update's function awaits it", async () => {
  const { config, locks, resultOf, pass } = await start();
  const outcomes = [];
  for (const isInside of [true, false]) {
    const guard = unwrap(await resultOf(locks.acquire("l", { ttlMs: 15_000 })));
    const compute = async () => {
      for (const _ of upTo(3)) await config.get("other");
      if (isInside) await guard.release();
      return 1;
    };
    const updated = config.update("k:", compute, { guard });
    await pass(2 * roundTripMs);
    const results = await resultOf(Promise.all([updated, guard.release()]), 1_000);
    outcomes.push(results.map(({ error }) => error?.code ?? "ok"));
  }
  expect(outcomes).toEqual([
    ["not_holder", "ok"],
    ["ok", "ok"],
  ]);
});

test("an update whose function hangs keeps a released lock only until its timeout", async () => {
  const { config, locks, resultOf } = await start();
  const guard = unwrap(await resultOf(locks.acquire("l", { ttlMs: 1_000 })));
  void config.update("k:", () => new Promise(() => {}), { guard, timeoutMs: 2_000 });
  expect((await resultOf(guard.release(), 3_000)).ok).toBe(true);
});

test("a backlog of writes is reported as the client's", async () => {
  const { config, resultOf } = await start();
  await resultOf(config.put("k:", {}));
  for (const i of upTo(20)) void config.patch("k:", { i });
  const late = { timeoutMs: 300 };
  const calls = [config.put("k:", 1, late), config.update("k:", () => 1, late)];
  for (const { error } of await resultOf(Promise.all(calls)))
    expect(error).toMatchObject({ code: "overloaded", title: "Client has a backlog" });
});
