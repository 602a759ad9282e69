import { setImmediate as settled } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { createHeavyRequestLimiter } from "../../../api/limits/work-queues.ts";
import { encoded, startEtcdApi } from "../etcd/etcd-calls.ts";

test("two run, a failure frees its slot, and a request that has waited too long never runs", async () => {
  const timers = new Map<number, () => void>();
  const after = (ms: number, task: () => void) => {
    timers.set(ms, task);
    return () => void timers.delete(ms);
  };
  let nowMs = 0;
  const inTurn = createHeavyRequestLimiter({
    clock: { monotonicMs: () => nowMs, wallTimeMs: () => 0 },
    timers: { after },
  });
  const running = new Map<number, () => void>();
  const send = (ms: number, sentMs = nowMs) =>
    inTurn(
      { leftMs: () => ms - (nowMs - sentMs) },
      (leftMs) => new Promise<never>((_, fail) => running.set(leftMs, fail)),
    ).catch(() => "failed");
  const [, , late] = [1_000, 2_000, 100, 4_000, 5_000].map((ms) => send(ms));
  await settled();
  nowMs = 50;
  timers.get(50)?.();
  expect(await late).toMatchObject({ error: { code: "overloaded" } });
  running.get(1_000)?.();
  await settled();
  expect([...running.keys()]).toEqual([1_000, 2_000, 3_950]);
  for (const fail of running.values()) {
    fail();
    await settled();
  }
  void [7, 8, 9].map((ms) => send(ms));
  await settled();
  expect([...running.keys()].slice(3)).toEqual([4_950, 7, 8]);
});

const nine = [..."abcdefghi"];

test.each([
  ["/v1/diff/k?from=1", undefined],
  ["/v1/rollback/k", { toRevision: 1 }],
  ["/v1/rollback", { prefix: "k/", toRevision: 1 }],
  ["/v1/rollouts/k/start", { value: 1, steps: [{ percent: 10 }] }],
  ["/v1/txn", { writes: nine.map((key) => ({ key, value: 1 })) }],
  [
    "/v3/kv/txn",
    { success: nine.map((key) => ({ request_put: { key: `<${key}>`, value: "<1>" } })) },
  ],
])("of three requests to %s that take long, one is refused", async (path, body) => {
  const api = await startEtcdApi({ limits: { requestTimeoutMs: 400 } });
  onTestFinished(() => api.stop());
  api.service.giveTime();
  // On an empty store, an etcd call reads and writes before it reaches the limiter.
  const first = await fetch(`${api.url}/v1/config/first`, {
    method: "PUT",
    headers: { "content-type": "text/plain" },
    body: "1",
  });
  expect(first.status).toBe(201);
  let goOn = (): void => undefined;
  const held = new Promise<void>((resolve) => {
    goOn = resolve;
  });
  const { read, execute } = api.service;
  api.service.read = (query, options) =>
    query.kind === "permission" ? read(query, options) : held.then(() => read(query, options));
  api.service.execute = (command, options) => held.then(() => execute(command, options));
  const sent = body && {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: encoded(JSON.stringify(body)),
  };
  const answers = [1, 2, 3].map(async () => (await fetch(api.url + path, sent)).text());
  await Promise.race(answers).finally(goOn);
  expect(
    (await Promise.all(answers)).filter((text) => text.includes("heavyRequestsMax")),
  ).toHaveLength(1);
});
