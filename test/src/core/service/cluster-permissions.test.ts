import { expect, test } from "vitest";
import { anyone, type Caller } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { NodeCluster } from "./node-cluster.ts";

const ada: Caller = { kind: "principal", name: "ada", credential: { kind: "certificate" } };
const bob: Caller = { ...ada, name: "bob" };
const remove = { kind: "remove", id: toNodeId("n2") } as const;

test("a denial is final only after the node has applied everything committed before", async () => {
  const cluster = new NodeCluster();
  const [leader, follower] = [cluster.member(0), cluster.member(2)];
  follower.away = true;
  const grant: CommandBody = { kind: "principalPut", name: "ada", roles: ["admin"] };
  const granted = leader.node.execute<"principalPut">(grant, {
    caller: anyone,
    requestId: null,
    timeoutMs: 5_000,
  });
  await cluster.tick(5);
  expect(await granted).toEqual({ ok: true, value: { created: true } });
  follower.away = false;

  const ask = ({ node }: typeof follower, caller: Caller) => {
    const options = { caller, timeoutMs: 500 };
    return Promise.all([
      node.changeMembership(remove, options),
      node.transferLeadership(null, options),
    ]);
  };
  const [allowed, refused] = [ask(follower, ada), ask(follower, bob)];
  await cluster.tick(20);
  const notLeader = { kind: "notLeader", leaderId: "n1" };
  expect(await allowed).toEqual([{ kind: "refused", refusal: notLeader }, notLeader]);
  expect(await refused).toEqual([{ kind: "unauthenticated" }, { kind: "unauthenticated" }]);

  follower.away = true;
  const unknown = ask(follower, bob);
  follower.node.stop();
  expect(await unknown).toEqual([{ kind: "shuttingDown" }, { kind: "shuttingDown" }]);
  cluster.stop();
});
