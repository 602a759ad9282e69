/** Requests that are retried while only some nodes require authentication. */
import { createHash } from "node:crypto";
import { afterEach, beforeEach, expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const principal = (name: string) => ({
  kind: "principal",
  name,
  credential: { kind: "certificate" },
});
const [ada, bob, eve] = ["ada", "bob", "eve"].map(principal);

const id = "3b241101-e2bb-4255-8caf-4136c566a962";

let cluster: NodeCluster;
beforeEach(async () => {
  cluster = new NodeCluster({ logEntriesMax: 1_000 });
  for (const name of ["ada", "bob"]) await send({ kind: "principalPut", name, roles: ["admin"] });
  await send({ kind: "principalPut", name: "eve", roles: [] });
});
afterEach(() => cluster.stop());

async function send(body, caller = anyone, requestId = null) {
  const done = cluster.member(1).node.execute(body, { caller, requestId, timeoutMs: 5_000 });
  await cluster.tick(20);
  return done;
}

const switches = [
  ["without and then with", anyone, ada],
  ["with and then without", ada, anyone],
];

test.each(switches)("a write that is sent %s a principal runs once", async (_, first, second) => {
  const written = await send(make.put("k", "1"), first, id);
  expect(written).toMatchObject({ value: { version: 1 } });
  expect(await send(make.put("k", "1"), second, id)).toEqual(written);
  expect(await send(make.put("k", "1"), first, id)).toEqual(written);
});

test.each(switches)(
  "another write with an id that is sent %s one fails",
  async (_, first, second) => {
    await send(make.put("k", "1"), first, id);
    expect((await send(make.put("k", "2"), second, id)).error.kind).toBe("requestMismatch");
  },
);

test.each(switches)(
  "a waiter that polls %s a principal keeps its place",
  async (_, first, second) => {
    const acquire = make.acquire("l", { ttlMs: 60_000, waitMs: 600_000 });
    await send(acquire);
    const { ticket } = (await send(acquire, first, id)).value;
    await send(acquire, anyone, "behind");

    const signal = new AbortController().signal;
    const poll = { caller: second, requestId: id, timeoutMs: 5_000, holdMs: 60_000, signal };
    const waiting = cluster.member(2).node.acquire(acquire, poll);
    await cluster.tick(20);
    await send({ kind: "lockBreak", name: "l" });
    expect(await waiting).toMatchObject({ value: { kind: "granted", ticket } });
  },
);

test("a principal without the permission does not learn the result", async () => {
  await send(make.put("k", "1"), anyone, id);
  expect((await send(make.put("k", "1"), eve, id)).error.kind).toBe("permissionDenied");
});

test("a principal does not get the result of another one", async () => {
  await send(make.put("k", "1"), ada, id);
  expect(await send(make.put("k", "2"), bob, id)).toMatchObject({ value: { version: 2 } });
  expect((await send(make.put("k", "1"), bob, id)).error.kind).toBe("requestMismatch");
});

test.each(switches)(
  "a chosen id that is sent %s a principal is not shared",
  async (_, first, second) => {
    const hash = createHash("md5").update("deploy-42").digest("hex");
    const namedUuid = id.replace("-4255-", "-5255-");
    for (const chosen of ["deploy-42", hash, namedUuid]) {
      await send(make.put("k", "1"), first, chosen);
      expect((await send(make.put("k", "1"), second, chosen)).error.kind).toBe("requestMismatch");
    }
  },
);
