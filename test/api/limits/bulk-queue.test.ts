import type { IncomingHttpHeaders } from "node:http";
import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { createBulkQueue, startDeadline } from "../../../api/limits/work-queues.ts";
import { manualScheduler } from "../../src/core/flow/manual-scheduler.ts";

function setUp() {
  const manual = manualScheduler();
  const outcomes: string[] = [];
  const node = { pendingWrites: 0 };
  const enter = createBulkQueue(manual, () => node.pendingWrites);
  const send = async (
    name: string,
    bytes: number,
    headers: IncomingHttpHeaders = { "keyhold-timeout-ms": "1500" },
  ) => {
    const left = await enter(bytes, startDeadline(1_000, { headers }, manual));
    outcomes.push(`${name} ${left.ok ? left.value : left.error.extensions?.["limit"]}`);
  };
  /** Returns what has started or was rejected so far, and then runs an iteration at `atMs`. */
  const next = async (atMs: number) => {
    await setImmediate();
    const soFar = outcomes.splice(0);
    manual.world.nowMs = atMs;
    await manual.iterate();
    return soFar;
  };
  return { node, send, next };
}

test("one full batch starts per iteration, and one that has waited half its timeout is rejected", async () => {
  const { send, next } = setUp();
  for (const name of ["a", "b", "c"]) void send(name, 20_000);
  expect(await next(40)).toEqual(["a 1000"]);
  expect([await next(491), await next(501)]).toEqual([["b 960"], []]);
  void send("d", 20_000);
  expect(await next(600)).toEqual(["c batchTimeoutMs", "d 1000"]);
});

test("a request without a timeout of its own keeps its time while the queue moves, and is rejected when it stands still", async () => {
  const { node, send, next } = setUp();
  for (const name of ["a", "b", "c", "d", "e"]) void send(name, 20_000, {});
  const outcomes: string[] = [];
  // Each task takes 400 ms, and a pause follows it.
  for (const atMs of [400, 410, 810, 820, 1_220, 1_230]) outcomes.push(...(await next(atMs)));
  node.pendingWrites = 513;
  for (const atMs of [1_800, 2_400, 2_401]) outcomes.push(...(await next(atMs)));
  expect(outcomes).toEqual(["a 1000", "b 1000", "c 1000", "d 1000", "e batchTimeoutMs"]);
});

test("a long task is followed by a pause", async () => {
  const { send, next } = setUp();
  for (const name of ["a", "b"]) void send(name, 20_000);
  expect([await next(200), await next(210), await next(211)]).toEqual([["a 1000"], [], ["b 790"]]);
});

test("at most 64 MiB wait", async () => {
  const { send, next } = setUp();
  await send("first", 1024 * 1024);
  for (let number = 1; number <= 65; number++) void send(String(number), 1024 * 1024);
  expect(await next(1)).toEqual(["first 1000", "65 batchWaitingBytes"]);
});

test("queued batches wait while the node has many pending writes", async () => {
  const { node, send, next } = setUp();
  for (const name of ["a", "b"]) void send(name, 20_000);
  node.pendingWrites = 513;
  expect([await next(1), await next(2)]).toEqual([["a 1000"], []]);
  node.pendingWrites = 512;
  expect([await next(3), await next(4)]).toEqual([[], ["b 997"]]);
});
