/**
 * This file tests that what is woken together goes on a little at a time.
 */
import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { Resumptions } from "../../api/limits/resumptions.ts";
import { Slices } from "../../api/limits/slices.ts";
import { Answers } from "../../api/rest/answers.ts";
import { ok } from "../../src/base/result.ts";
import { realTime } from "../../src/server/real-time.ts";
import { anyone } from "../../src/service/service.ts";
import { encoded, startEtcdApi } from "./etcd-calls.ts";
import { send, startApi } from "./harness.ts";
import { testLimits } from "./limits.ts";

/** On the real event loop, with a clock that only work moves. */
function setUp() {
  const world = { nowMs: 0, turn: 0 };
  const resumptions = new Resumptions({ sliceMs: 4, nowMs: () => world.nowMs, soon: (task) => void setImmediate(task) });
  /** How many of `works` ended in the fullest turn of the event loop; each settles with the turn in which it did. */
  const mostInOneTurn = async (works: readonly Promise<number>[]) => {
    let counting = setImmediate(function count() {
      world.turn += 1;
      counting = setImmediate(count);
    });
    const turns = await Promise.all(works).finally(() => clearImmediate(counting));
    return Math.max(...turns.map((turn) => turns.filter((other) => other === turn).length));
  };
  const work = (ms: number) => async () => {
    await Promise.resolve();
    world.nowMs += ms;
    return world.turn;
  };
  return { world, resumptions, mostInOneTurn, work };
}

test.each([
  { count: 30, costMs: 10, most: 1 },
  { count: 30, costMs: 1, most: 4 },
  { count: 1_000, costMs: 0, most: 128 },
])("of $count that take $costMs ms each, $most go on in a turn", async ({ count, costMs, most }) => {
  const { resumptions, mostInOneTurn, work } = setUp();
  expect(await mostInOneTurn(Array.from({ length: count }, () => resumptions.turn().then(work(costMs))))).toBe(most);
});

test.each([
  { waitedMs: 4, most: 30 },
  { waitedMs: 5, most: 4 },
])("of those that have waited $waitedMs ms for the same thing, $most go on together", async ({ waitedMs, most }) => {
  const { world, resumptions, mostInOneTurn, work } = setUp();
  const coming = Promise.resolve();
  const works = Array.from({ length: 30 }, () => resumptions.after(coming).then(work(1)));
  world.nowMs += waitedMs;
  expect(await mostInOneTurn(works)).toBe(most);
});

test("a request waits for a turn when it took long to learn who calls, and only then", async () => {
  let nowMs = 0;
  const api = await startApi({ auth: "required", monotonicMs: () => nowMs });
  onTestFinished(() => api.stop());
  using turn = vi.spyOn(Resumptions.prototype, "turn");
  for (const [takenMs, turns] of [
    [0, 0],
    [100, 1],
  ] as const) {
    api.service.identify = async () => {
      await Promise.resolve();
      nowMs += takenMs;
      return ok(anyone);
    };
    await send(api, "GET", "/v1/config/k", { headers: { authorization: "Bearer new" } });
    expect(turn).toHaveBeenCalledTimes(turns);
  }
});

test("nor does it wait behind etcd's watches", async () => {
  let nowMs = 0;
  const api = await startEtcdApi({ auth: "required", monotonicMs: () => nowMs });
  onTestFinished(() => api.stop());
  const headers = { authorization: "Bearer new" };
  api.service.identify = async () => ok(anyone);
  using turn = vi.spyOn(Resumptions.prototype, "turn");
  const body = encoded('{"create_request":{"key":"<k>"}}');
  const watching = await fetch(`${api.url}/v3/watch`, { method: "POST", headers, body });
  await expect.poll(() => turn.mock.contexts.length).toBeGreaterThan(0);
  api.service.identify = async () => {
    await Promise.resolve();
    nowMs += 100;
    return ok(anyone);
  };
  await send(api, "GET", "/v1/config/k", { headers });
  await watching.body?.cancel();
  expect(new Set(turn.mock.contexts).size).toBe(2);
});

test("scrapes that come together share one text, and a later one has its own", async () => {
  const { api, stop } = await startApi();
  onTestFinished(stop);
  let looks = 0;
  api.metrics.add({ name: "keyhold_certificate_days_left", value: () => ++looks });
  await Promise.all([api.metrics.render(), api.metrics.render()]);
  expect((await api.metrics.render()).text).toContain("\nkeyhold_certificate_days_left 2\n");
});

test("a part of a stream is with the kernel when its slice looks at the clock", async () => {
  const slices = new Slices({ sliceMs: 4, nowMs: () => 0, soon: () => undefined });
  const answers = new Answers(testLimits.answers, { warn: () => undefined }, { timers: realTime.timers, slices });
  const server = createServer();
  onTestFinished(() => {
    answers.close();
    server.close().closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  get({ host: "127.0.0.1", port: (server.address() as AddressInfo).port }).on("error", () => undefined);
  const [, response] = await once(server, "request");
  answers.writeStream(response, { next: () => Buffer.from("part"), whenReady: () => undefined, close: () => undefined });
  expect(response.writableLength).toBe(0);
});
