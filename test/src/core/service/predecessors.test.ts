import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { thisNode } from "../../../../src/core/service/service.ts";
import { Predecessors } from "../../../../src/core/service/writes/predecessors.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

function start() {
  const predecessors = new Predecessors(new MachineFixture().tables);
  const follow = (requestId: string, ...follows: string[]) => {
    const successor = { requestId, follows, caller: thisNode, proposedAfter: 0 };
    const ended = predecessors.wait(successor, 1_000).then((may) => (may ? "goes" : "fails"));
    return Promise.race([ended, setImmediate("waits")]);
  };
  return { predecessors, follow };
}

test("a rejection fails the whole chain behind it, and no other write", async () => {
  const { predecessors, follow } = start();
  const chain = Array.from({ length: 10_000 }, (_, i) => follow(`${i + 1}`, `${i}`));
  const other = follow("b", "a");
  predecessors.rejected("0");
  expect(new Set(await Promise.all(chain))).toEqual(new Set(["fails"]));
  expect(await other).toBe("waits");
});

test("a client that has not heard of a rejection cannot retry in a busy loop", async () => {
  const { predecessors, follow } = start();
  predecessors.rejected("a");
  const outcomes = [];
  for (let i = 0; i < 4; i++) outcomes.push(await follow("b", "a"));
  expect(outcomes).toEqual(["fails", "fails", "fails", "waits"]);
});

test("the retry of a chain may arrive in any order", async () => {
  const { predecessors, follow } = start();
  predecessors.rejected("a");
  expect([await follow("b", "a"), await follow("c", "b")]).toEqual(["fails", "fails"]);
  const retry = follow("c", "b");
  predecessors.proposed("b");
  expect(await retry).toBe("goes");
});

test("only the latest rejections are remembered", async () => {
  const { predecessors, follow } = start();
  for (let i = 0; i < 2_000; i++) predecessors.rejected(`${i}`);
  expect([await follow("a", "0"), await follow("b", "1999")]).toEqual(["waits", "fails"]);
});

test.each(["a", "b", "c"])(
  "a write that follows a, b and c waits while only %s is missing",
  async (missing) => {
    const { predecessors, follow } = start();
    for (const id of ["a", "b", "c"]) if (id !== missing) predecessors.proposed(id);
    expect(await follow("d", "a", "b", "c")).toBe("waits");
    const next = follow("e", "a", "b", "c");
    predecessors.proposed(missing);
    expect(await next).toBe("goes");
  },
);

test("a proposal that has ended without being applied lets no further write follow it", async () => {
  const { predecessors, follow } = start();
  predecessors.proposed("a");
  expect(await follow("b", "a")).toBe("goes");
  predecessors.settled("a");
  expect(await follow("c", "a")).toBe("waits");
});

test("a write still follows its predecessor after another successor has timed out", async () => {
  const { predecessors, follow } = start();
  const successor = { requestId: "b", follows: ["a"], caller: thisNode, proposedAfter: 0 };
  const ends = [predecessors.wait(successor, 10), follow("c", "a")];
  predecessors.expire(10);
  predecessors.proposed("a");
  expect(await Promise.all(ends)).toEqual([false, "goes"]);
});

test("a write whose predecessor never arrives fails after a quarter of its timeout", async () => {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  await cluster.tick(30);
  const options = { caller: thisNode, requestId: "b", follows: ["a"], timeoutMs: 400 };
  const written = cluster.member(0).node.execute(make.put("k", "1"), options);
  await setImmediate();
  await cluster.tick(10);
  expect(await Promise.race([written, setImmediate("waits")])).toMatchObject({
    error: { limit: "followsMs" },
  });
});
