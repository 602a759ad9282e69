import { cpSync, existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { call } from "../../../cluster/rest.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { keyhold } from "../../tools/cli/command.ts";

const send = (node, method, path, json) =>
  call(node.apiUrl, { method, path, json, timeoutMs: 10_000 });

test("nodes with empty directories and the same settings found a cluster from the newest backup, once", async () => {
  const backups = temporaryDirectory();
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
  const { storeId } = (await send(first, "GET", "/v1/cluster")).body;
  await Promise.all(nodes.map((node) => node.kill()));
  for (const { dataDir } of nodes) rmSync(dataDir, { recursive: true });

  const shared = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: cluster.peerUrls.join() };
  const start = (node, from) =>
    node.start(undefined, {
      ...shared,
      KEYHOLD_ADVERTISE_API_URL: node.apiUrl,
      KEYHOLD_ADVERTISE_PEER_URL: cluster.peerUrls[nodes.indexOf(node)],
      KEYHOLD_RESTORE_FROM: from,
      KEYHOLD_TAKE_OVER_FROM: storeId,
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
  expect(first.lastOutput).toContain("KEYHOLD_RESTORE_FROM is ignored, because this node joins");
  expect((await send(first, "GET", "/v1/config/count")).body.value).toBe(2);
});

test("waiting nodes that get the setting one after the other found the restored cluster", async () => {
  const backups = temporaryDirectory();
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_BACKUP_TO: backups, KEYHOLD_BACKUP_INTERVAL_MS: "1000" },
  });
  const { nodes } = cluster;
  const [first, second, last] = nodes;
  const { modRevision } = (await send(first, "PUT", "/v1/config/count", 1)).body;
  await until(
    async () => (await send(first, "GET", "/v1/backups")).body.backups[0]?.revision >= modRevision,
  );
  const { storeId } = (await send(first, "GET", "/v1/cluster")).body;
  const restore = { KEYHOLD_RESTORE_FROM: backups, KEYHOLD_TAKE_OVER_FROM: storeId };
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
  for (const node of [first, second]) start(node, restore);
  await until(() => last.lastOutput.includes("no node has a log of store"));
  await last.kill();
  start(last, restore);

  await last.untilReady();
  expect((await send(last, "GET", "/v1/config/count")).body.value).toBe(1);
});

/** Each node has its own backup directory. n1 has a backup of "old", and n2 a later one of "new". */
async function withSeparateBackups(cluster, settings) {
  const { nodes } = cluster;
  const directoryOf = ({ dataDir }) => `${dataDir}.backups`;
  const start = (node, more = {}) =>
    node.start(undefined, {
      ...settings,
      KEYHOLD_BACKUP_TO: directoryOf(node),
      KEYHOLD_BACKUP_INTERVAL_MS: "1000",
      ...more,
    });
  const killAll = () => Promise.all(nodes.map((node) => node.kill()));
  const backUp = async (node, value) => {
    const transfer = () => send(node, "POST", "/v1/cluster/transfer", { to: node.id });
    await until(async () => (await transfer())?.status === 200);
    const { modRevision } = (await send(node, "PUT", "/v1/config/k", value)).body;
    await until(
      async () => (await send(node, "GET", "/v1/backups")).body.backups[0]?.revision >= modRevision,
    );
  };
  const untilWaiting = (node, reason, detail) =>
    expect
      .poll(async () => (await send(node, "GET", "/readyz?verbose"))?.body.checks, {
        timeout: 60_000,
      })
      .toMatchObject([{ reason, detail: expect.stringContaining(detail) }]);

  await killAll();
  for (const node of nodes) {
    mkdirSync(directoryOf(node));
    start(node);
  }
  await backUp(nodes[0], "old");
  const { storeId } = (await send(nodes[0], "GET", "/v1/cluster")).body;
  return { directoryOf, start, killAll, backUp, untilWaiting, storeId };
}

test("with a backup directory on each machine, doctor warns, and a restore waits for the latest backup", async () => {
  await using cluster = await TestCluster.start();
  const { nodes } = cluster;
  const [n1, n2] = nodes;
  const { directoryOf, start, killAll, backUp, untilWaiting, storeId } =
    await withSeparateBackups(cluster);
  await backUp(n2, "new");
  expect(await keyhold(["doctor", "--endpoints", n1.apiUrl])).toMatchObject({
    status: 10,
    stdout: expect.stringContaining("not in shared storage: n1, n3 cannot see those that n2 has"),
  });

  await killAll();
  const restore = (node) => ({
    KEYHOLD_RESTORE_FROM: directoryOf(node),
    KEYHOLD_TAKE_OVER_FROM: storeId,
  });
  for (const node of nodes) {
    rmSync(node.dataDir, { recursive: true });
    start(node, restore(node));
  }
  for (const node of nodes)
    await untilWaiting(node, "later_backup", `set KEYHOLD_RESTORE_FROM=${directoryOf(n2)} on n2`);

  await killAll();
  for (const node of nodes) start(node, node === n2 ? restore(node) : {});
  await n1.untilReady();
  expect((await send(n1, "GET", "/v1/config/k")).body.value).toBe("new");
});

test("a survivor waits for a peer's later backup, also after a restart, and then uses it", async () => {
  await using cluster = await TestCluster.start();
  const { nodes } = cluster;
  const [n1, n2, n3] = nodes;
  const peers = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: cluster.peerUrls.join() };
  const { directoryOf, start, killAll, backUp, untilWaiting, storeId } = await withSeparateBackups(
    cluster,
    peers,
  );
  await n1.kill();
  await backUp(n2, "new");
  await killAll();
  for (const { dataDir } of [n2, n3]) rmSync(dataDir, { recursive: true });

  const recover = { KEYHOLD_RECOVER_STORE: storeId, KEYHOLD_TAKE_OVER_FROM: storeId };
  for (const node of nodes) start(node, recover);
  await untilWaiting(n1, "later_backup", "n2 has the later backup");
  await n1.kill();
  start(n1, recover);
  await untilWaiting(n1, "later_backup", "into KEYHOLD_BACKUP_TO on n1");

  for (const name of readdirSync(directoryOf(n2)).filter((one) => one.includes(".snapshot")))
    cpSync(join(directoryOf(n2), name), join(directoryOf(n1), name));
  await n3.untilReady();
  expect((await send(n3, "GET", "/v1/config/k")).body.value).toBe("new");
});
