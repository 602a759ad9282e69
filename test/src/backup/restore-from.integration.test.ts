import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { call } from "../../cluster/rest.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { TestCluster } from "../../kit/test-cluster.ts";
import { until } from "../../kit/until.ts";

const send = (node, method, path, json) =>
  call(node.apiUrl, { method, path, json, timeoutMs: 10_000 });

test("nodes with empty directories and the same settings found a cluster from the newest backup, once", async () => {
  const backups = join(temporaryDirectory(), "backups");
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_BACKUP_TO: backups, KEYHOLD_BACKUP_INTERVAL_MS: "1000" },
  });
  const { nodes } = cluster;
  const [first, second, third] = nodes;
  await send(first, "POST", "/v1/locks/held/acquire", { ttlMs: 600_000 });
  const { modRevision } = (await send(first, "PUT", "/v1/config/count", 1)).body;
  await until("a backup has the write", 30_000, async () => {
    return (
      (await send(first, "GET", "/v1/backups")).body.backups[0]?.revision >= modRevision ||
      undefined
    );
  });
  const lost = await send(first, "POST", "/v1/locks/job/acquire", { ttlMs: 500 });
  await Promise.all(nodes.map((node) => node.kill()));
  for (const { dataDir } of nodes) rmSync(dataDir, { recursive: true });

  const shared = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: cluster.peerUrls.join() };
  const start = (node, from) =>
    node.start(undefined, {
      ...shared,
      KEYHOLD_ADVERTISE_API_URL: node.apiUrl,
      KEYHOLD_ADVERTISE_PEER_URL: cluster.peerUrls[nodes.indexOf(node)],
      KEYHOLD_RESTORE_FROM: from,
    });
  for (const node of nodes) start(node, join(backups, "absent"));
  expect(await first.untilEnded(60_000)).toBe(78);
  expect(first.lastOutput).toContain("cannot restore from KEYHOLD_RESTORE_FROM");
  expect(existsSync(join(first.dataDir, "state-00000001"))).toBe(false);

  start(first, backups);
  await until("all three vote", 60_000, async () => {
    const members = (await send(third, "GET", "/v1/cluster"))?.body.members ?? [];
    return (
      members
        .map(({ id, kind }) => `${id} ${kind}`)
        .sort()
        .join() === "n1 voter,n2 voter,n3 voter" || undefined
    );
  });
  expect((await send(second, "PUT", "/v1/config/count", 2)).body.version).toBe(2);
  expect((await send(third, "POST", "/v1/locks/held/acquire", { ttlMs: 500 })).status).toBe(409);
  expect(
    (await send(third, "POST", "/v1/locks/job/acquire", { ttlMs: 500, waitMs: 5_000 })).body.fence,
  ).toBeGreaterThan(lost.body.fence);

  // A node that loses its directory later joins the living cluster.
  await first.kill();
  rmSync(first.dataDir, { recursive: true });
  start(first, backups);
  await first.untilReady();
  expect(first.lastOutput).not.toContain("restoring a backup");
  expect((await send(first, "GET", "/v1/config/count")).body.value).toBe(2);
});

test("waiting nodes that get the setting one after the other found the restored cluster", async () => {
  const backups = join(temporaryDirectory(), "backups");
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_BACKUP_TO: backups, KEYHOLD_BACKUP_INTERVAL_MS: "1000" },
  });
  const { nodes } = cluster;
  const [first, second, last] = nodes;
  const { modRevision } = (await send(first, "PUT", "/v1/config/count", 1)).body;
  await until(
    async () => (await send(first, "GET", "/v1/backups")).body.backups[0]?.revision >= modRevision,
  );
  await Promise.all(nodes.map((node) => node.kill()));
  for (const { dataDir } of nodes) rmSync(dataDir, { recursive: true });

  const start = (node, settings) =>
    node.start(undefined, {
      KEYHOLD_INITIAL_CLUSTER: "",
      KEYHOLD_PEERS: cluster.peerUrls.join(),
      KEYHOLD_ADVERTISE_API_URL: node.apiUrl,
      KEYHOLD_ADVERTISE_PEER_URL: cluster.peerUrls[nodes.indexOf(node)],
      ...settings,
    });
  // A setting of an earlier recovery keeps the last node from agreeing until it is restarted.
  start(last, { KEYHOLD_RECOVER_STORE: "1111111111111111" });
  for (const node of [first, second]) start(node, { KEYHOLD_RESTORE_FROM: backups });
  await until(() => last.lastOutput.includes("no node has a log of store"));
  await last.kill();
  start(last, { KEYHOLD_RESTORE_FROM: backups });

  await last.untilReady();
  expect((await send(last, "GET", "/v1/config/count")).body.value).toBe(1);
});
