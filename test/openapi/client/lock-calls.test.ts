// What each simple call about locks and leases sends, and what it tells hooks.
import { expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { json, problem } from "./fake-node.ts";
import {
  delayed,
  queued,
  silence,
  success,
  terms,
  token,
  waiting,
  withScript,
} from "./lock-script.ts";

const stale = { consistency: "stale" };

function withHooks(script = {}) {
  const reported: string[] = [];
  const call = ({ operation, name = "-" }) => void reported.push(`${operation} ${name}`);
  return { reported, ...withScript(script, { hooks: { call } }) };
}

test.each([
  ["locks.inspect", ["x", stale], "getLock x", "GET /v1/locks/x?consistency=stale", null],
  ["locks.list", [{ limit: 5 }], "listLocks -", "GET /v1/locks?limit=5", null],
  ["locks.cancelWait", ["x", 5, {}], "cancelWait x", "DELETE /v1/locks/x/queue/5", null],
  [
    "locks.askForRelease",
    ["x", { by: "ann", reason: "why" }],
    "askForRelease x",
    "POST /v1/locks/x/ask",
    { by: "ann", reason: "why" },
  ],
  [
    "locks.break",
    ["x", { reason: "why", fence: 7 }],
    "breakLock x",
    "DELETE /v1/locks/x/holder?reason=why&fence=7",
    null,
  ],
  ["leases.grant", [terms], "grantLease -", "POST /v1/leases", { ...terms, owner: "me" }],
  [
    "leases.grant",
    [{ ...terms, requestId: "0123456789abcdef" }],
    "grantLease -",
    "POST /v1/leases",
    terms,
  ],
  ["leases.keepAlive", ["l7", {}], "keepAliveLease -", "POST /v1/leases/l7/keepalive", null],
  ["leases.revoke", ["l7", {}], "revokeLease -", "DELETE /v1/leases/l7", null],
  ["leases.get", ["l7", stale], "getLease -", "GET /v1/leases/l7?consistency=stale", null],
  ["leases.list", [{ owner: "ann" }], "listLeases -", "GET /v1/leases?owner=ann", null],
  [
    "elections.proclaim",
    [token, "v", {}],
    "proclaim x",
    "POST /v1/elections/x/proclaim",
    { leaseId: "l7", fence: 7, value: "v" },
  ],
  [
    "barriers.arrive",
    ["b", { parties: 2, waitMs: 0 }],
    "arriveAtBarrier b",
    "POST /v1/barriers/b?holdMs=0",
    { parties: 2 },
  ],
])(
  "%s with %j sends one request, and none once its signal has aborted",
  async (call, args, hook, line, body) => {
    const { client, finish, requests, reported } = withHooks(
      call === "barriers.arrive" ? { b: [success({ passed: true })] } : {},
    );
    const [group, method] = call.split(".");
    await unwrap(finish(client[group][method](...args)));
    expect(reported).toEqual([hook]);

    const aborted = args.with(-1, { ...args.at(-1), signal: AbortSignal.abort() });
    expect((await finish(client[group][method](...aborted))).error.code).toBe("aborted");
    const lineOf = ({ method, url }) => `${method} ${url.replace("http://a", "")}`;
    expect(requests.map((one) => [lineOf(one.request), one.body])).toEqual([[line, body]]);
  },
);

test("hooks see the calls of a resumed hold, of a set and of a withdrawal", async () => {
  const granted = ["x", "y"].map((name) => ({ name, fence: 7 }));
  const { locks, finish, abortIn, reported } = withHooks({
    acquire: [
      json(200, { storeId: "s1", leaseId: "l7", ttlMs: 15_000, locks: granted }),
      silence,
      queued(),
    ],
  });
  await unwrap(finish(locks.resume(token)));
  expect(reported.splice(0)).toEqual(["verifyLock x", "keepAliveLease x"]);
  await unwrap(finish(locks.acquireAll(["x", "y"], waiting)));
  expect(reported.splice(0)).toEqual(["acquireLocks x"]);
  await finish(locks.acquire("x", { ...waiting, signal: abortIn(10) }));
  expect(reported).toEqual(["acquireLock x", "acquireLock x", "cancelWait x"]);
});

test("a host without a default owner names none", async () => {
  const { client, acquire, finish, requests } = withScript(
    {},
    { environment: { owner: undefined } },
  );
  await acquire();
  await unwrap(finish(client.leases.grant(terms)));
  expect(requests.map(({ body }) => body)).toEqual([{ ...terms, waitMs: 0 }, terms]);
});

test("a break is retried during an upgrade", async () => {
  const { locks, finish } = withScript({
    holder: [problem(503, "upgrade_in_progress"), success()],
  });
  expect(await finish(locks.break("x", { fence: 7 }))).toMatchObject({ ok: true });
});

test("a renewal or a release without a response has an unknown outcome", async () => {
  const { client, acquire, finish } = withScript({ keepalive: [silence], release: [silence] });
  const renewed = await finish(client.leases.keepAlive("l7", { timeoutMs: 100 }));
  const released = await finish((await acquire()).release({ timeoutMs: 100 }));
  expect([renewed.error.code, released.error.code]).toEqual(["outcome_unknown", "outcome_unknown"]);
});

test("a revoke waits for the writes that attach a key to its lease, and for no others", async () => {
  const { client, run, timesOf } = withScript({ k: [delayed(700, success())] });
  void client.config.put("k", 1, { leaseId: "l7" });
  await run(0);
  for (const leaseId of ["l7", "l8"]) void client.leases.revoke(leaseId);
  await run(1_000);
  expect([timesOf("l7"), timesOf("l8")]).toEqual([[700], [0]]);
});
