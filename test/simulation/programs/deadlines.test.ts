import { expect, test } from "vitest";
import { clientSignatures } from "../../../openapi/client/arguments/signatures.ts";
import { unwrap } from "../../../openapi/client/index.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

const ttlMs = 60_000;
const waiting = { ttlMs, waitMs: 60_000 };
const hold = { name: "x", fence: 1, leaseId: "l1", ttlMs };

/** A valid argument for each parameter that does not take a string. */
const samples = {
  by: 1,
  changes: [{ key: "x", value: 1 }],
  compute: () => 1,
  grants: [],
  hold,
  job: () => {},
  limits: { leasesMax: 1 },
  member: { id: "n9" },
  names: ["x", "y"],
  patch: {},
  policy: {},
  prefix: "x/",
  query: { verb: "read", kind: "config", name: "x" },
  replacement: { by: "n9" },
  request: { id: 1, revision: 1 },
  revision: 1,
  roles: [],
  rules: {},
  ticket: 1,
  transaction: { writes: [{ key: "x", value: 1 }] },
  urls: {},
  versions: "all",
  work: () => {},
};
const requiredOptions = {
  "barriers.arrive": { parties: 2 },
  "config.diff": { from: 1 },
  "config.rollback": { toRevision: 1 },
  "config.rollbackPrefix": { toRevision: 1 },
  "config.rollouts.start": { steps: [{ percent: 1 }] },
  "elections.campaign": { ttlMs },
  "elections.lead": { ttlMs },
  "groups.join": { ttlMs, member: "m" },
  "jobs.run": { tick: 1, rerun: true },
  "jobs.schedule": { cron: "* * * * *", rerun: true },
  "leases.grant": { ttlMs },
  "locks.acquire": waiting,
  "locks.acquireAll": waiting,
  "locks.tryAcquire": { ttlMs },
  "locks.using": waiting,
  watch: { prefix: "x" },
};

/** Calls every method that has a signature, so a new method is tested without a change here. */
function* callAll(api, signatures, signal: AbortSignal, prefix = "") {
  for (const name of Object.keys(signatures)) {
    const path = prefix + name;
    if (path === "close" || path === "shutdown") continue;
    if (typeof api[name] !== "function") {
      yield* callAll(api[name], signatures[name], signal, `${path}.`);
      continue;
    }
    const token = path === "locks.resume" ? hold : { principal: "p" };
    const given = { ...samples, token, options: { ...requiredOptions[path], signal } };
    const made = api[name](
      ...Object.keys(signatures[name].parameters).map((one) => given[one] ?? "x"),
    );
    const stopped = made.stop && new Promise((end) => signal.addEventListener("abort", end));
    yield [
      path,
      stopped?.then(made.stop) ?? made.ready?.() ?? made[Symbol.asyncIterator]?.().next() ?? made,
    ];
  }
}

test.each(["down", "silent"])(
  "every method ends with its signal while the nodes are %s",
  async (state) => {
    const { cluster, startProgram, resultOf, pass } = await scriptedWithSdk(3);
    const { client } = startProgram();
    unwrap(await resultOf(client.config.put("x", 1)));
    for (const node of cluster.nodes) {
      if (state === "down") node.crash({ downMs: null });
      else node.pause({ durationMs: 60_000, keepsInbound: true });
    }
    const caller = new AbortController();
    const calls = new Map<string, Promise<unknown>>(
      callAll(client, clientSignatures, caller.signal),
    );
    const ended: string[] = [];
    for (const [path, call] of calls) void call.finally(() => ended.push(path));
    await pass(1_000);
    expect(ended).toEqual([]);
    caller.abort();
    await pass(300);
    expect([...calls.keys()].filter((path) => !ended.includes(path))).toEqual([]);
    expect(ended.length).toBeGreaterThan(90);
  },
);

test("using ends with its signal while its release waits for a silent node", async () => {
  const { cluster, startProgram, pass } = await scriptedWithSdk(1);
  const caller = new AbortController();
  let hasEnded = false;
  const work = () => cluster.leader().pause({ durationMs: 60_000, keepsInbound: true });
  const used = startProgram().client.locks.using("x", { ttlMs, signal: caller.signal }, work);
  void used.finally(() => {
    hasEnded = true;
  });
  await pass(1_000);
  expect(hasEnded).toBe(false);
  caller.abort();
  await pass(300);
  expect(hasEnded).toBe(true);
});

test("shutdown waits until the waiters that were aborted in an outage have left", async () => {
  const { cluster, startProgram, resultOf, pass } = await scriptedWithSdk(3);
  const [holder, waiter] = [startProgram(), startProgram()];
  unwrap(await resultOf(holder.client.locks.acquire("x", { ttlMs })));
  const caller = new AbortController();
  const options = { ...waiting, signal: caller.signal };
  const queueLength = async () =>
    unwrap(await resultOf(holder.client.locks.inspect("x"))).queueLength;
  for (let count = 0; count < 30; count++) void waiter.client.locks.acquire("x", options);
  await pass(500);
  expect(await queueLength()).toBe(30);

  for (const node of cluster.nodes) node.pause({ durationMs: 8_000, keepsInbound: false });
  caller.abort();
  await resultOf(waiter.client.shutdown({ timeoutMs: 30_000 }));
  expect(await queueLength()).toBe(0);
});

test("an acquire that reached no node leaves nothing for shutdown to wait for", async () => {
  const { cluster, startProgram, resultOf } = await scriptedWithSdk(1);
  cluster.leader().crash({ downMs: null });
  const process = startProgram();
  const caller = new AbortController();
  process.after(1_000, () => caller.abort());
  await resultOf(process.client.locks.acquire("x", { ...waiting, signal: caller.signal }));
  const abortedAtMs = cluster.scheduler.nowMs;
  await resultOf(process.client.shutdown());
  expect(cluster.scheduler.nowMs).toBe(abortedAtMs);
});
