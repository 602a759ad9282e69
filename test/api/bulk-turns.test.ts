/**
 * This file tests how many batches a turn begins, and what becomes of those that wait.
 */
import { expect, test } from "vitest";
import { createBulkTurns } from "../../api/rest/bulk-turns.ts";

function setUp() {
  let nowMs = 0;
  const coming: (() => void)[] = [];
  const ends: string[] = [];
  const node = { pendingWrites: 0 };
  const soon = (task: () => void) => void coming.push(task);
  const after = (_: number, task: () => void) => {
    soon(task);
    return () => undefined;
  };
  const clock = { monotonicMs: () => nowMs, wallTimeMs: () => 0 };
  const take = createBulkTurns({ clock, turns: { soon }, timers: { after } }, () => node.pendingWrites);
  const send = async (name: string, bytes: number) => {
    const turn = await take({ bytes, timeoutMs: 1_000 });
    ends.push(`${name} ${turn.ok ? turn.value : turn.error.extensions?.["limit"]}`);
  };
  /** What this turn began or refused; the next one is at `atMs`. */
  const endTurn = async (atMs: number) => {
    await Promise.resolve();
    nowMs = atMs;
    for (const task of coming.splice(0)) task();
    return ends.splice(0);
  };
  return { node, send, endTurn };
}

test("a turn begins one full batch, and small ones beside it; one that has waited for half its time is refused", async () => {
  const { send, endTurn } = setUp();
  for (const name of ["a", "b", "c"]) void send(name, 20_000);
  void send("renewals", 200);
  expect(await endTurn(40)).toEqual(["a 1000", "renewals 1000"]);
  expect([await endTurn(491), await endTurn(501)]).toEqual([["b 960"], []]);
  void send("d", 20_000);
  expect(await endTurn(600)).toEqual(["c batchTimeoutMs", "d 1000"]);
});

test("a turn that took long is followed by a rest, in which the node serves its peers", async () => {
  const { send, endTurn } = setUp();
  for (const name of ["a", "b"]) void send(name, 20_000);
  expect([await endTurn(200), await endTurn(210), await endTurn(211)]).toEqual([["a 1000"], [], ["b 790"]]);
});

test("the bodies that wait are bounded", async () => {
  const { send, endTurn } = setUp();
  for (let number = 0; number < 66; number++) void send(String(number), 1024 * 1024);
  expect(await endTurn(1)).toEqual(["0 1000", "65 batchWaitingBytes"]);
});

test("full batches wait while the node has many writes under way", async () => {
  const { node, send, endTurn } = setUp();
  for (const name of ["a", "b"]) void send(name, 20_000);
  node.pendingWrites = 513;
  expect([await endTurn(1), await endTurn(2)]).toEqual([["a 1000"], []]);
  node.pendingWrites = 512;
  expect([await endTurn(3), await endTurn(4)]).toEqual([[], ["b 997"]]);
});
