/** Takes one cluster through several disasters, and runs only the commands that `doctor` prints. */
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { call } from "../../../../cluster/rest.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../../kit/test-cluster.ts";
import { keyholdMain } from "../../../../kit/test-node.ts";
import { until } from "../../../../kit/until.ts";
import { lacks } from "../../../../programs.ts";
import { startMinio } from "../../../node/backup/minio.ts";
import { keyhold } from "../../cli/command.ts";

const msMax = 60_000;
/** `keyhold server` only prints its settings, so that the test can own the process. */
const shellFunction = `keyhold() {
  if [ "$*" = server ]; then env | sed -n 's/^KEYHOLD_/server KEYHOLD_/p'
  else "${process.execPath}" "${keyholdMain}" "$@"; fi
}`;

class Site {
  directory = temporaryDirectory();
  backups = join(this.directory, "the site's backups");
  fence = 0;

  /** `s3` has the settings of a bucket that takes the place of the directory. */
  static async start(s3) {
    const site = new Site();
    mkdirSync(site.backups);
    site.s3 = s3;
    site.cluster = await TestCluster.start({
      environment: { KEYHOLD_BACKUP_TO: site.backups, KEYHOLD_BACKUP_INTERVAL_MS: "1000", ...s3 },
    });
    site.nodes = site.cluster.nodes;
    site.settings = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: site.cluster.peerUrls.join() };
    await site.expectServing();
    await call(site.nodes[0].apiUrl, { method: "PUT", path: "/v1/config/k", json: 1 });
    return site;
  }

  [Symbol.asyncDispose]() {
    return this.cluster[Symbol.asyncDispose]();
  }

  get(node, path) {
    return call(node.apiUrl, { method: "GET", path });
  }

  start(...nodes) {
    for (const node of nodes) node.start(undefined, this.settings);
  }

  async kill(...nodes) {
    await Promise.all(nodes.map((node) => node.kill()));
  }

  async lose(...nodes) {
    await this.kill(...nodes);
    for (const { dataDir } of nodes) rmSync(dataDir, { recursive: true });
  }

  /** The last node is the first endpoint. */
  doctor(...flags) {
    const endpoints = this.cluster.urls.toReversed().join();
    return keyhold(["doctor", "--endpoints", endpoints, "--timeout", "3s", ...flags], {
      env: this.s3,
    });
  }

  /** Runs `doctor` again with the `--lost` that a report offers. */
  confirmLoss({ stdout }, ...flags) {
    return this.doctor("--lost", /run it with --lost '?([^'\n]+)/.exec(stdout)[1], ...flags);
  }

  /** Runs the commands of a report on each node's machine, and starts the node as they do. */
  async follow({ stdout }, nodes) {
    const procedure = stdout.slice(stdout.indexOf("\nProcedure: "));
    const commands = procedure.match(/^ {7}\S.*$/gm).join("\n");
    for (const node of nodes) {
      const env = { PATH: process.env.PATH, KEYHOLD_DATA_DIR: node.dataDir, ...this.s3 };
      const script = `${shellFunction}\n${commands}`;
      const ran = await promisify(execFile)("bash", ["--norc", "-ec", script], { env });
      const settings = [...ran.stdout.matchAll(/^server (\w+)=(.*)$/gm)].map((one) => one.slice(1));
      node.start(undefined, { ...this.settings, ...Object.fromEntries(settings) });
    }
  }

  async untilAnswering(node, path, pattern) {
    const text = async () => JSON.stringify((await this.get(node, path))?.body);
    await expect.poll(text, { timeout: msMax }).toMatch(pattern);
  }

  /** Waits for three voters, checks that fencing tokens have risen, and waits for a backup. */
  async expectServing() {
    const [node] = this.nodes;
    await Promise.all(this.nodes.map((each) => each.untilReady()));
    const kinds = async () =>
      (await this.get(node, "/v1/cluster")).body.members.map(({ kind }) => kind);
    await expect.poll(kinds, { timeout: msMax }).toEqual(["voter", "voter", "voter"]);
    const path = `/v1/locks/after-${this.fence}/acquire`;
    const request = { method: "POST", path, json: { ttlMs: 500 }, timeoutMs: 20_000 };
    const { fence } = (await call(node.apiUrl, request)).body;
    expect(fence).toBeGreaterThan(this.fence);
    this.fence = fence;
    this.storeId = (await this.get(node, "/v1/cluster")).body.storeId;
  }

  async untilBackedUp() {
    const { revision } = (await this.get(this.nodes[0], "/v1/cluster")).body;
    await until("a backup is current", msMax, async () => {
      const backups = (await this.get(this.nodes[0], "/v1/backups"))?.body.backups;
      return backups?.[0]?.revision >= revision;
    });
  }
}

test("doctor's commands recover from quorum loss, and replace an old node that returns", async () => {
  await using site = await Site.start();
  const [n1, n2, n3] = site.nodes;
  const lost = site.storeId;
  await site.untilBackedUp();
  await site.untilAnswering(n3, "/v1/config/k", '"value":1');
  await site.lose(n1, n2);
  await site.kill(n3);
  const copy = join(site.directory, "copy");
  cpSync(n3.dataDir, copy, { recursive: true, filter: (path) => !path.includes("/LOCK") });

  site.start(n3);
  await site.untilAnswering(n3, "/v1/cluster", lost);
  const silent = await site.doctor("-o", "json");
  expect([silent.status, JSON.parse(silent.stdout).at(-1)]).toMatchObject([
    10,
    { level: "wrong", procedure: { name: "start-nodes", loses: "nothing" } },
  ]);

  site.start(n1, n2);
  for (const node of [n1, n2]) await site.untilAnswering(node, "/readyz", "waiting for the leader");
  const unmounted = await site.doctor("--backups", join(site.directory, "unmounted"));
  expect(unmounted.stdout).toContain("Procedure: Find the backups");
  expect(unmounted.stdout).not.toContain("KEYHOLD_RECOVER_STORE");
  const report = await site.doctor("--backups", site.backups);
  expect(report.stdout).toMatch(
    /Procedure: Recover from quorum loss\n.* did not reach n3 or the backup of 2/,
  );
  await site.kill(n1, n2, n3);
  await site.follow(report, site.nodes);
  await site.expectServing();
  expect((await site.get(n1, "/v1/config/k")).body.value).toBe(1);

  await site.lose(n3);
  renameSync(copy, n3.dataDir);
  site.start(n3);
  await site.untilAnswering(n3, "/v1/cluster", lost);
  await site.cluster.leader();
  const misplaced = await site.doctor();
  expect(misplaced.stdout).toContain("check for a wrong volume");
  const mixed = await site.confirmLoss(misplaced);
  expect(mixed.stdout).toContain("2 of 3 voters are reachable");
  expect(mixed.stdout).toContain("Procedure: Replace the nodes of the old store");
  expect(mixed.stdout).not.toContain("KEYHOLD_RECOVER_STORE=");
  await site.kill(n3);
  await site.follow(mixed, [n3]);
  await site.expectServing();
});

test("doctor's commands replace a node, but only one that is declared lost", async () => {
  await using site = await Site.start();
  // Only a leader with KEYHOLD_PEERS swaps a node for its old self.
  await site.kill(...site.nodes);
  site.start(...site.nodes);
  await site.expectServing();
  const node = await site.cluster.follower();
  node.pause();
  const silent = await site.doctor();
  expect(silent.stdout).toContain("Procedure: Start the missing nodes");
  node.resume();
  await node.untilReady();
  const refuted = await site.confirmLoss(silent);
  expect(refuted.stdout).toContain(`--lost has no effect on ${node.id}`);
  expect(refuted.stdout).not.toContain("Procedure:");

  await site.kill(node);
  const report = await site.confirmLoss(silent);
  expect(report.stdout).toContain("Procedure: Replace a node\n  It loses nothing.");
  await site.follow(report, [node]);
  await site.expectServing();
  expect((await site.get(node, "/v1/cluster")).body.nodeId).toMatch(`${node.id}.i`);
});

test("doctor's commands restore a backup, stop the old nodes, and start empty above the old fences", async () => {
  await using site = await Site.start();
  const [n1] = site.nodes;
  await site.untilBackedUp();
  await site.kill(...site.nodes);
  for (const { dataDir } of site.nodes) renameSync(dataDir, `${dataDir}.before`);
  expect(await site.doctor()).toMatchObject({ status: 5, stdout: "" });

  site.start(...site.nodes);
  for (const node of site.nodes)
    await site.untilAnswering(node, "/readyz", "the data directories are empty");
  const report = await site.doctor("--backups", site.backups);
  expect([report.status, report.stdout]).toEqual([
    10,
    expect.stringMatching(/Procedure: Restore a backup\n.*every change after 2.*A purge/s),
  ]);
  await site.kill(...site.nodes);
  await site.follow(report, site.nodes);
  await site.expectServing();
  expect((await site.get(n1, "/v1/config/k")).body.value).toBe(1);

  await site.untilBackedUp();
  await site.lose(...site.nodes);
  for (const { dataDir } of site.nodes) renameSync(`${dataDir}.before`, dataDir);
  site.start(...site.nodes);
  await site.untilAnswering(n1, "/v1/cluster", `"replacedBy":"${site.storeId}"`);
  const replaced = await site.doctor();
  expect([replaced.status, replaced.stdout]).toEqual([
    10,
    expect.stringContaining("Procedure: Stop the replaced store"),
  ]);

  await site.kill(...site.nodes);
  for (const name of readdirSync(site.backups)) rmSync(join(site.backups, name));
  const location = ["--backups", site.backups];
  const empty = await site.confirmLoss(await site.doctor(...location), ...location);
  expect(empty.stdout).toContain("Procedure: Find the backups");
  const nothing = await site.confirmLoss(empty, ...location);
  expect([nothing.status, nothing.stdout]).toEqual([
    5,
    expect.stringContaining("Procedure: Start empty"),
  ]);
  await site.follow(nothing, site.nodes);
  await site.expectServing();
  expect((await site.get(n1, "/v1/config/k")).status).toBe(404);
});

test.skipIf(lacks("minio"))("doctor's commands restore a backup from S3", async () => {
  const minio = await startMinio();
  onTestFinished(minio.stop);
  const url = "s3://backups/site";
  await using site = await Site.start({ ...minio.environment, KEYHOLD_BACKUP_TO: url });
  await site.untilBackedUp();
  await site.lose(...site.nodes);

  site.start(...site.nodes);
  for (const node of site.nodes)
    await site.untilAnswering(node, "/readyz", "the data directories are empty");
  const report = await site.doctor("--backups", url);
  expect(report.stdout).toContain("Procedure: Restore a backup");
  await site.kill(...site.nodes);
  await site.follow(report, site.nodes);
  await site.expectServing();
  expect((await site.get(site.nodes[0], "/v1/config/k")).body.value).toBe(1);
  await site.untilBackedUp();
});
