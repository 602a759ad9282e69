// What the client retries or gives up by itself is reported once, with its cause.
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";
import { startSocketNodes } from "./socket-nodes.ts";
import { must, parentFolder } from "./test-cluster-clients.ts";

const terms = { ttlMs: 15_000 };
const untilAborted = (signal) => new Promise((done) => signal.addEventListener("abort", done));

test("a token function that throws is reported once until it works again, without the token", async () => {
  let next = () => "khk_a";
  const { client, finish, warnings } = startSocketNodes({ a: {} }, { token: () => next() });
  const missing = () => {
    throw new Error("no such file");
  };
  for (next of [missing, missing, () => "khk_b", () => JSON.parse("khk_secret")])
    await must(finish(client.config.get("k")));
  expect(warnings).toEqual(
    ["Error: no such file", "SyntaxError"].map(
      (cause) => `The client cannot get its current token, and sends the previous one: ${cause}`,
    ),
  );
});

describe("a candidate", () => {
  test.each([
    [
      "quota_exceeded",
      ['The client cannot acquire the lock "x", and tries again (quota_exceeded): quota_exceeded'],
    ],
    ["wait_timeout", []],
  ])("that gets %s keeps trying, and warns at most once", async (rejects, expected) => {
    const { client, finish, pass, nodes, warnings } = startSocketNodes({ a: { rejects } });
    const led = client.elections.lead("x", terms, () => "done");
    await pass(2_000);
    nodes.a.rejects = undefined;
    expect([await must(finish(led)), warnings]).toEqual(["done", expected]);
  });

  test("that is stopped after it has lost its lock gets the result of that work", async () => {
    const { client, finish, pass, nodes, warnings } = startSocketNodes({ a: {} });
    const stop = new AbortController();
    const led = client.elections.lead("x", { ...terms, signal: stop.signal }, ({ signal }) => {
      nodes.a.rejects = "no_leader";
      return untilAborted(signal).then(() => "paid");
    });
    await pass(28_000);
    stop.abort();
    expect((await finish(led)).error).toMatchObject({
      code: "aborted",
      detail: expect.stringMatching(/last error: no_leader$/),
      result: "paid",
    });
    expect(warnings).toContainEqual(expect.stringMatching(/has lost the lock "x".*no_leader$/));
  });

  test("that a shutdown stops gives no warning", async () => {
    const { client, finish, pass, warnings } = startSocketNodes({ a: {} });
    const led = client.elections.lead("x", terms, ({ signal }) => untilAborted(signal));
    await pass(200);
    await finish(client.shutdown());
    expect([(await led).error.detail, warnings]).toEqual([
      "the client was shut down or closed, or the call's signal aborted",
      [],
    ]);
  });
});

describe("a watch in a long outage", () => {
  const warning = "A watch receives no changes, and keeps trying: no_leader";
  test.each([
    ["warns once", {}, {}, [warning, warning]],
    ["warns until it can report its status", {}, { onStatus() {} }, [warning]],
    ["leaves the report to a hook", { hooks: { retry() {} } }, {}, []],
  ])("%s", async (_, clientOptions, options, expected) => {
    const { client, pass, nodes, sockets, warnings } = startSocketNodes({ a: {} }, clientOptions);
    const follow = async () => {
      for await (const _ of client.watch({ prefix: "", ...options }));
    };
    void follow();
    for (const outageMs of [25_000, 5_000, 12_000]) {
      nodes.a.rejects = "no_leader";
      for (const { send } of sockets) send("close", "transport close");
      await pass(outageMs);
      nodes.a.rejects = undefined;
      await pass(1_000);
    }
    expect(warnings).toEqual(expected);
  });
});

test("a live config says that its node is behind its cache", async () => {
  const { client, pass, warnings } = startSocketNodes({ a: {} });
  const cached = { keyhold: 1, prefix: "", storeId: "s1", revision: 9, values: [] };
  const cache = { read: async () => JSON.stringify(cached), write: async () => {} };
  const live = client.config.live("", { cache });
  await pass(11_000);
  const cause = "the node is at revision 1, and the values are already at 9";
  expect([live.status.lastError, warnings]).toEqual([cause, [expect.stringContaining(cause)]]);
});

describe("on a real node", () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await createTestCluster({ parentFolder });
  });
  afterAll(() => cluster.stop());

  /** A client whose requests to `blocked` paths fail. It aborts its signal at the first of them. */
  function connect(blocked = /^$/) {
    const stop = new AbortController();
    const refuse = (request: Request) => {
      if (!blocked.test(`${request.method} ${request.url}`)) return fetch(request);
      throw Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
    };
    const client = createClient({
      endpoints: cluster.endpoints,
      environment: { fetch: refuse, warn() {} },
      hooks: { retry: () => queueMicrotask(() => stop.abort()) },
      retry: { delayMsMax: 20 },
    });
    onTestFinished(() => client.close());
    return { client, stop, signal: stop.signal };
  }

  test("a job that is aborted while it cannot start names the failure", async () => {
    const { client, signal } = connect(/\/start$/);
    expect(
      (await client.jobs.run("job", { tick: 1, signal, rerun: true }, () => {})).error,
    ).toMatchObject({
      code: "aborted",
      detail: expect.stringMatching(/last error: .*ECONNREFUSED$/),
    });
  });

  test.each([
    [{ id: 1 }, { id: 1 }],
    [{ id: 1n }, undefined],
  ])("a lock_lost with the result %o can be logged as JSON", async (value, logged) => {
    const { error } = await connect().client.locks.using("logged", terms, async () => {
      await cluster.breakLock("logged");
      return value;
    });
    const { code, result } = JSON.parse(JSON.stringify(error));
    expect([code, result, { ...error }.result]).toEqual(["lock_lost", logged, value]);
  });

  test("an update that is aborted between its rounds names the conflict", async () => {
    const { client, stop, signal } = connect();
    let rounds = 0;
    const compute = () => (++rounds === 1 ? client.config.put("busy", 1) : (stop.abort() ?? 2));
    expect((await client.config.update("busy", compute, { signal })).error).toMatchObject({
      code: "aborted",
      detail: expect.stringMatching(/last error: The precondition failed/),
    });
  });
});
