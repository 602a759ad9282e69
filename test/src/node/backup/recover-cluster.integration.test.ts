import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { call } from "../../../cluster/rest.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { keyhold } from "../../tools/cli/command.ts";

const send = (node, method, path, json) =>
  call(node.apiUrl, { method, path, json, timeoutMs: 10_000 });

test("a survivor restarts the cluster with its whole log, and the old members cannot affect it", async () => {
  await using cluster = await TestCluster.start({ environment: { KEYHOLD_CLUSTER_NAME: "prod" } });
  const survivor = await cluster.follower();
  const others = cluster.nodes.filter((node) => node !== survivor);
  const held = await send(survivor, "POST", "/v1/locks/held/acquire", { ttlMs: 600_000 });
  expect((await keyhold(["recover-cluster", survivor.dataDir])).status).toBe(2);
  // These are in the log, and the kill comes before their checkpoint.
  for (let i = 1; i <= 20; i++) await send(survivor, "PUT", "/v1/config/count", i);
  await until("the survivor has the last write on disk", 10_000, async () => {
    const { members } = (await send(await cluster.leader(), "GET", "/v1/cluster")).body;
    return members.every(({ lagEntries }) => lagEntries === 0) || undefined;
  });
  await survivor.kill();
  const lost = await until("the others grant a lock", 20_000, async () => {
    const reply = await send(others[0], "POST", "/v1/locks/job/acquire", { ttlMs: 600_000 });
    return reply?.status === 200 ? reply : undefined;
  });
  await Promise.all(others.map((node) => node.kill()));

  const recover = (...flags) => keyhold(["recover-cluster", survivor.dataDir, ...flags]);
  expect(await recover("--dry-run")).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/the log ends at term \d+, index \d+/),
  });
  expect(await recover()).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("--cluster-name"),
  });
  // Putting the old IDENTITY back leaves what a crash before the last step does.
  const [identity, saved] = [
    join(survivor.dataDir, "IDENTITY"),
    join(temporaryDirectory(), "IDENTITY"),
  ];
  copyFileSync(identity, saved);
  expect(await recover("--cluster-name", "prod")).toMatchObject({ status: 0 });
  copyFileSync(saved, identity);
  expect(await recover("--cluster-name", "prod")).toMatchObject({ status: 0 });

  survivor.start(undefined, { KEYHOLD_INITIAL_CLUSTER: "" });
  await survivor.untilReady();
  expect((await send(survivor, "GET", "/v1/config/count")).body).toMatchObject({
    value: 20,
    version: 20,
  });
  expect((await send(survivor, "POST", "/v1/locks/held/acquire", { ttlMs: 1_000 })).status).toBe(
    409,
  );
  expect(
    (await send(survivor, "POST", `/v1/leases/${held.body.leaseId}/keepalive`)).body.code,
  ).toBe("lease_not_found");
  expect(
    (await send(survivor, "POST", "/v1/locks/job/acquire", { ttlMs: 1_000 })).body.fence,
  ).toBeGreaterThan(lost.body.fence);
  const before = (await send(survivor, "GET", "/v1/cluster")).body;

  for (const node of others) node.start();
  await Promise.all(others.map((node) => node.untilReady()));
  expect((await send(others[0], "PUT", "/v1/config/count", 99)).status).toBe(200);
  expect((await send(survivor, "PUT", "/v1/config/count", 21)).body.version).toBe(21);
  const { term, storeId } = before;
  expect((await send(survivor, "GET", "/v1/cluster")).body).toMatchObject({
    role: "leader",
    term,
    storeId,
    members: [{ id: survivor.id }],
  });
  await Promise.all(others.map((node) => node.kill()));

  const { node, member } = await cluster.newcomer("n4");
  await send(survivor, "POST", "/v1/cluster/members", member);
  node.start();
  await node.untilReady();
  expect((await send(node, "GET", "/v1/config/count")).body.value).toBe(21);
});
