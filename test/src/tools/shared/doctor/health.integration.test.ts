import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { keyringOf, newKey } from "../../../../../src/node/security/encryption.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../../kit/test-cluster.ts";
import { keyhold } from "../../cli/command.ts";

const patiently = { timeout: 60_000 };
const metricsOf = async ({ apiUrl }) => (await fetch(`${apiUrl}/metrics`)).text();
const run = (cluster, command) =>
  keyhold([command, "--endpoints", cluster.urls.join(), "--timeout", "3s"]);

test("a member with another master key is reported until it is rotated to the cluster's", async () => {
  const directory = temporaryDirectory();
  const keyFile = (name, ...keys) => {
    const path = join(directory, name);
    writeFileSync(path, keys.map((key) => key.toString("hex")).join("\n"), { mode: 0o600 });
    return { KEYHOLD_ENCRYPTION_KEY_FILE: path };
  };
  const [common, own] = [newKey(), newKey()];
  const [commonId, ownId] = [common, own].map((key) => keyringOf([key]).keyId);
  await using cluster = await TestCluster.start({ environment: keyFile("common", common) });
  const n3 = cluster.nodes[2];
  await n3.kill();
  n3.start(undefined, keyFile("own", own, common));
  await n3.untilReady();

  const groups = expect.stringContaining(`${commonId} on n1, n2; ${ownId} on n3`);
  expect(await run(cluster, "doctor")).toMatchObject({ status: 10, stdout: groups });
  expect(await run(cluster, "status")).toMatchObject({ status: 0, stderr: groups });
  expect(await metricsOf(n3)).toContain(`keyhold_encryption_key_info{key_id="${ownId}"} 1`);

  keyFile("own", common, own);
  await expect.poll(() => metricsOf(n3), patiently).toContain(`key_id="${commonId}"`);
  expect((await run(cluster, "doctor")).stdout).not.toContain("master key");
});

test("doctor fails while a directory that was set aside is ahead, also after a restart", async () => {
  await using cluster = await TestCluster.start();
  const [n1, n2, n3] = cluster.nodes;
  const { storeId } = await (await fetch(`${n1.apiUrl}/v1/cluster`)).json();
  await n3.kill();
  const endpoints = ["--endpoints", `${n1.apiUrl},${n2.apiUrl}`];
  expect(await keyhold(["put", "only-copy", "1", ...endpoints])).toMatchObject({ status: 0 });
  await Promise.all([n1.kill(), n2.kill()]);

  const kept = `${n1.dataDir}.kept`;
  renameSync(n1.dataDir, kept);
  rmSync(n2.dataDir, { recursive: true });
  const recovery = {
    KEYHOLD_INITIAL_CLUSTER: "",
    KEYHOLD_PEERS: cluster.peerUrls.join(),
    KEYHOLD_RECOVER_STORE: storeId,
  };
  for (const node of cluster.nodes) node.start(undefined, recovery);
  const doctor = () => run(cluster, "doctor");
  await expect.poll(doctor, patiently).toMatchObject({ status: 0 });

  await n1.kill();
  rmSync(n1.dataDir, { recursive: true });
  renameSync(kept, n1.dataDir);
  const ahead = { status: 10, stdout: expect.stringMatching(`store-${storeId}\\s+in\\s+the`) };
  n1.start(undefined, recovery);
  await expect.poll(doctor, patiently).toMatchObject(ahead);
  await n1.kill();
  n1.start(undefined, { ...recovery, KEYHOLD_RECOVER_STORE: "" });
  await expect.poll(doctor, patiently).toMatchObject(ahead);

  renameSync(join(n1.dataDir, `store-${storeId}`), kept);
  await expect.poll(doctor, patiently).toMatchObject({ status: 0 });
});

test("status gives each node's reason after a loss of data, with and without a survivor", async () => {
  await using cluster = await TestCluster.start();
  const [n1, n2, n3] = cluster.nodes;
  await Promise.all([n1.kill(), n2.kill()]);
  rmSync(n1.dataDir, { recursive: true });
  n1.start(undefined, { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: cluster.peerUrls.join() });
  const expectReason = async (node, name, reason) => {
    await expect
      .poll(() => metricsOf(node), patiently)
      .toContain(`not_ready{reason="${reason}"} 1`);
    const stderr = expect.stringContaining(`${name} is not ready (${reason})`);
    expect(await run(cluster, "status")).toMatchObject({ status: 5, stderr });
  };

  await expectReason(n3, "n3", "no_leader");
  await expectReason(n1, n1.apiUrl, "not_added");
  await n3.kill();
  await expectReason(n1, n1.apiUrl, "members_unreachable");

  const startEmpty = async (settings) => {
    await n1.kill();
    rmSync(n1.dataDir, { recursive: true });
    n1.start(undefined, { KEYHOLD_INITIAL_CLUSTER: "", ...settings });
  };
  await startEmpty({ KEYHOLD_PEERS: cluster.peerUrls.join() });
  await expectReason(n1, n1.apiUrl, "peers_unreachable");

  const alone = { KEYHOLD_PEERS: cluster.peerUrls[0], KEYHOLD_CLUSTER_SIZE: "1" };
  const storeId = "0123456789abcdef";
  await startEmpty({ ...alone, KEYHOLD_RECOVER_STORE: storeId });
  await expectReason(n1, n1.apiUrl, "no_surviving_log");

  const backups = temporaryDirectory();
  for (const suffix of ["", ".verified"])
    writeFileSync(join(backups, `keyhold-20260101T000000000Z-${storeId}-r2.snapshot${suffix}`), "");
  await startEmpty({ ...alone, KEYHOLD_BACKUP_TO: backups });
  await expectReason(n1, n1.apiUrl, "empty_beside_backups");
});
