/** Restarts one or all nodes of a real cluster, gracefully and after a crash. */
import { expect, test } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { call, RotatingCaller } from "./rest.ts";

for (const how of ["kill", "stop"] as const) {
  const name = how === "kill" ? "after kill -9 of all three" : "after SIGTERM to all three";
  test(`${name} every key, its revision and a held lock are still there`, async () => {
    await using cluster = await TestCluster.start();
    const caller = new RotatingCaller(cluster.urls, 0);
    const etags: (string | null)[] = [];
    for (let index = 0; index < 20; index += 1) {
      etags.push(
        (await caller.repeat({ method: "PUT", path: `/v1/config/keys/${index}`, json: { index } }))
          .etag,
      );
    }
    const acquire = {
      method: "POST" as const,
      path: "/v1/locks/held/acquire",
      json: { ttlMs: 600_000, owner: "me" },
    };
    const held = await caller.repeat(acquire);
    expect(held.status).toBe(200);

    await Promise.all(cluster.nodes.map((node) => node[how]()));
    await cluster.startAll();

    for (let index = 0; index < 20; index += 1) {
      const reply = await caller.repeat({ path: `/v1/config/keys/${index}` });
      expect([reply.etag, reply.body["value"]]).toEqual([etags[index], { index }]);
    }
    const fence = held.body["fence"];
    expect(
      (await caller.repeat({ method: "POST", path: "/v1/locks/held/verify", json: { fence } }))
        .status,
    ).toBe(200);
    expect((await caller.repeat(acquire)).status).toBe(409);
    const next = await caller.repeat({ method: "PUT", path: "/v1/config/keys/next", json: 1 });
    expect(Number(next.body["modRevision"])).toBeGreaterThan(Number(fence));
  });
}

test("a graceful stop exits with code 0", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  expect(await at(cluster.nodes, 0).stop()).toBe(0);
});

test("a follower that was down catches up with what it missed", async () => {
  await using cluster = await TestCluster.start();
  const follower = await cluster.follower();
  await follower.kill();
  const caller = new RotatingCaller(
    cluster.nodes.filter((node) => node !== follower).map((node) => node.apiUrl),
    0,
  );
  const revision = await caller.putMany(300, (index) => ({
    key: `missed/${index % 30}`,
    json: index,
  }));
  follower.start();
  await follower.untilReady();
  const local = await call(follower.apiUrl, {
    path: `/v1/config?prefix=missed/&limit=100&consistency=stale&minRevision=${revision}`,
    timeoutMs: 10_000,
  });
  expect(local?.servedBy).toBe(follower.id);
  const items = local?.body["items"] as readonly { readonly value: number }[];
  expect(items.map((item) => item.value).sort((a, b) => a - b)).toEqual(
    Array.from({ length: 30 }, (_, index) => 270 + index),
  );
});

test("with two nodes down writes fail with an error, and they resume when one returns", async () => {
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_REQUEST_TIMEOUT_MS: "700" },
  });
  const [survivor, second, third] = [
    at(cluster.nodes, 0),
    at(cluster.nodes, 1),
    at(cluster.nodes, 2),
  ];
  await Promise.all([second.kill(), third.kill()]);
  const refused = await call(survivor.apiUrl, {
    method: "PUT",
    path: "/v1/config/k",
    json: 1,
    timeoutMs: 5000,
  });
  expect(["no_leader", "outcome_unknown"]).toContain(refused?.body["code"]);
  second.start();
  await second.untilReady();
  const reply = await new RotatingCaller([survivor.apiUrl, second.apiUrl], 0).repeat({
    method: "PUT",
    path: "/v1/config/k",
    json: 2,
  });
  expect([200, 201]).toContain(reply.status);
});

test("a follower that was down past log compaction gets a snapshot, and then the log", async () => {
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_LOG_ENTRIES_MAX: "100" },
  });
  const follower = await cluster.follower();
  await follower.kill();
  const caller = new RotatingCaller(
    cluster.nodes.filter((node) => node !== follower).map((node) => node.apiUrl),
    0,
  );
  await cluster.leaveBehind(300, (index) => ({ key: `missed/${index % 30}`, json: index }));
  follower.start();
  await follower.untilReady();
  const { revision } = await caller.repeat({
    method: "PUT",
    path: "/v1/config/missed/0",
    json: 300,
  });
  const path = `/v1/config?prefix=missed/&limit=100&consistency=stale&minRevision=${revision}`;
  const local = await call(follower.apiUrl, { path, timeoutMs: 10_000 });
  const items = local?.body["items"] as readonly { readonly value: number }[];
  expect(items.map((item) => item.value).sort((a, b) => a - b)).toEqual(
    Array.from({ length: 30 }, (_, index) => 271 + index),
  );
  expect(follower.output).toMatch(/"reason":null,"transfer":"receivingEnded"/);
});
