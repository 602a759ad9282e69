/**
 * Runs each recovery procedure of the manual from its own commands, after `kill -9` of all nodes
 * under a writer and a lock holder. Several disasters hit one cluster in a row, and the settings of
 * each recovery stay set.
 */
import { execFile } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { openLocation } from "../../../../src/node/backup/catalog.ts";
import { call } from "../../../cluster/rest.ts";
import { allPages, runbooksOf } from "../../../docs/pages.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { until } from "../../../kit/until.ts";
import { lacks } from "../../../programs.ts";
import { keyhold } from "../../tools/cli/command.ts";
import { startMinio } from "./minio.ts";

// These pages have tests of their own.
const runbooks = new Map(
  allPages().flatMap((page) =>
    /(kubernetes|authentication|troubleshooting)\.md$/.test(page) ? [] : [...runbooksOf(page)],
  ),
);
const msMax = 60_000;
/** `keyhold server` only prints its settings, so that the test can own the process. */
const shellFunction = `keyhold() {
  if [ "$*" = server ]; then env | sed -n 's/^KEYHOLD_/server KEYHOLD_/p'
  else KEYHOLD_ENDPOINTS=$ENDPOINTS KEYHOLD_TOKEN=$TOKEN "${process.execPath}" "${keyholdMain}" "$@"; fi
}`;

/** A cluster, its operator's shell, and what its clients were told. */
class Site {
  directory = temporaryDirectory();
  backups = join(this.directory, "backups");
  /** For all nodes, on top of the cluster's own. */
  settings = {};
  token = "";
  /** The store that a procedure replaces, and the one that a takeover names. */
  storeId = "";
  newStoreId = "";
  /** The revision of each acknowledged key. */
  written = new Map();
  fence = 0;
  #disasters = 0;

  static async start({ size = 3, hasPeers = false, environment = {}, isOnS3 = false } = {}) {
    const site = new Site();
    const minio = isOnS3 ? await startMinio() : undefined;
    if (minio === undefined) mkdirSync(site.backups);
    else {
      onTestFinished(minio.stop);
      site.backups = "s3://backups/keyhold";
    }
    site.credentials = minio?.environment ?? {};
    site.location = openLocation(site.backups, minio?.settings);
    site.cluster = await TestCluster.start({
      nodes: size,
      environment: { KEYHOLD_BACKUP_TO: site.backups, ...site.credentials, ...environment },
    });
    site.nodes = [...site.cluster.nodes];
    site.peerUrls = [...site.cluster.peerUrls];
    if (hasPeers)
      site.settings = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: site.peerUrls.join() };
    return site;
  }

  [Symbol.asyncDispose]() {
    return this.cluster[Symbol.asyncDispose]();
  }

  send(node, method, path, json) {
    const headers = this.token === "" ? {} : { authorization: `Bearer ${this.token}` };
    return call(node.apiUrl, { method, path, json, headers, timeoutMs: 20_000 });
  }

  start(...nodes) {
    for (const node of nodes) node.start(undefined, this.settings);
  }

  /**
   * Runs commands of the manual on a node's machine, with this site's paths and addresses, and
   * starts the node if they do.
   */
  async run(commands, node = this.nodes[0]) {
    const local = commands
      .replaceAll("/tmp/", `${this.directory}/`)
      .replaceAll("/var/lib/keyhold", node.dataDir)
      .replaceAll("s3://backups/keyhold", this.backups)
      .replaceAll("OLD_ID", this.storeId)
      .replaceAll("NEW_ID", this.newStoreId)
      .replaceAll(/https:\/\/10\.0\.0\.(\d):7101/g, (_, n) => this.peerUrls[n - 1])
      .replaceAll(/https:\/\/10\.0\.0\.(\d):7001/g, (_, n) => this.nodes[n - 1].apiUrl);
    const endpoints = this.nodes.filter(({ isRunning }) => isRunning).map(({ apiUrl }) => apiUrl);
    const env = {
      PATH: process.env.PATH,
      XDG_CONFIG_HOME: this.directory,
      ENDPOINTS: endpoints.join(),
      TOKEN: this.token,
    };
    const { stdout } = await promisify(execFile)(
      "bash",
      ["--norc", "-ec", `${shellFunction}\n${local}`],
      {
        cwd: this.directory,
        env,
      },
    );
    const settings = Object.fromEntries(
      [...stdout.matchAll(/^server (\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]),
    );
    if (Object.keys(settings).length > 0) {
      const { KEYHOLD_NODE_ID, KEYHOLD_JOIN, ...shared } = settings;
      Object.assign(this.settings, shared);
      node.start(undefined, { ...this.settings, ...settings });
    }
    return stdout;
  }

  /** Restarts every node as a runbook says. */
  async runOnAll(name) {
    await this.killAll();
    for (const node of this.nodes) await this.run(runbooks.get(name), node);
  }

  doctor() {
    return keyhold(["doctor", "--endpoints", this.nodes.map(({ apiUrl }) => apiUrl).join()]);
  }

  async killAll() {
    await Promise.all(this.nodes.map((node) => node.kill()));
  }

  lose(...nodes) {
    for (const { dataDir } of nodes) rmSync(dataDir, { recursive: true });
  }

  /**
   * Kills all nodes while one client writes and another takes a lock again and again. `meanwhile`
   * runs under that load.
   */
  async powerCut(meanwhile = async () => {}) {
    const node = this.nodes.findLast(({ isRunning }) => isRunning);
    const round = ++this.#disasters;
    this.held = `/v1/locks/held-${round}/acquire`;
    await until("a lock is held", msMax, async () => {
      return (
        (await this.send(node, "POST", this.held, { ttlMs: 600_000 }))?.status === 200 || undefined
      );
    });
    this.storeId = (await this.send(node, "GET", "/v1/cluster")).body.storeId;
    const done = { writes: 0, grants: 0 };
    const writer = async () => {
      for (let i = 0; node.isRunning; i++) {
        const reply = await this.send(node, "PUT", `/v1/config/w/${round}-${i}`, i);
        if (reply?.status !== 201 && reply?.status !== 200) continue;
        this.written.set(`w/${round}-${i}`, reply.body.modRevision);
        done.writes++;
      }
    };
    const holder = async () => {
      while (node.isRunning) {
        const reply = await this.send(node, "POST", "/v1/locks/job/acquire", {
          ttlMs: 500,
          waitMs: 5_000,
        });
        if (reply?.status !== 200) continue;
        this.fence = reply.body.fence;
        done.grants++;
        await this.send(node, "DELETE", `/v1/leases/${reply.body.leaseId}`);
      }
    };
    const load = Promise.all([writer(), holder()]);
    const progress = () => {
      const { writes, grants } = done;
      return until(
        "the clients progress",
        msMax,
        () => (done.writes > writes + 10 && done.grants > grants + 1) || undefined,
      );
    };
    await progress();
    await meanwhile();
    await progress();
    await this.killAll();
    await load;
  }

  /** Waits for a verified backup with all writes so far. */
  async untilBackedUp() {
    const revision = Math.max(...this.written.values());
    await until(
      "a backup has the writes",
      msMax,
      async () => (await this.backedUpRevision()) >= revision || undefined,
    );
  }

  async files() {
    return (await this.location.list("keyhold-")).map(({ name }) => name).sort();
  }

  async backedUpRevision() {
    const names = await this.files();
    return Math.max(
      0,
      ...names.map((name) => Number(/-r(\d+)\.snapshot\.verified$/.exec(name)?.[1] ?? 0)),
    );
  }

  /** Waits until the node says why it is not ready. */
  async untilWaiting(node, cause) {
    const detail = async () => (await this.send(node, "GET", "/readyz"))?.body.detail;
    await expect.poll(detail, { timeout: msMax }).toMatch(cause);
  }

  /**
   * Checks that these nodes vote, that every write up to `revision` is there, and that the next
   * fence is the highest.
   */
  async expectRecovered({ voters = this.nodes, revision = Number.POSITIVE_INFINITY } = {}) {
    const node = voters.at(-1);
    await Promise.all(voters.map((voter) => voter.untilReady()));
    const members = async () =>
      (await this.send(node, "GET", "/v1/cluster")).body.members
        .map(({ id, kind }) => `${id.split(".")[0]} ${kind}`)
        .sort();
    await expect.poll(members, { timeout: msMax }).toEqual(voters.map(({ id }) => `${id} voter`));

    for (const [key, writtenAt] of this.written) if (writtenAt > revision) this.written.delete(key);
    const found = new Map();
    for (let after = ""; after !== undefined;) {
      const query = `prefix=w/&limit=1000${after === "" ? "" : `&after=${after}`}`;
      const { items } = (await this.send(node, "GET", `/v1/config?${query}`)).body;
      for (const { key, modRevision } of items) found.set(key, modRevision);
      after = items.at(-1)?.key;
    }
    expect([...this.written].filter(([key, writtenAt]) => found.get(key) !== writtenAt)).toEqual(
      [],
    );
    if (revision === 0) expect(found.size).toBe(0);
    else expect((await this.send(node, "POST", this.held, { ttlMs: 500 })).status).toBe(409);

    const { fence } = (
      await this.send(node, "POST", "/v1/locks/job/acquire", { ttlMs: 500, waitMs: 15_000 })
    ).body;
    expect(fence).toBeGreaterThan(this.fence);
    this.fence = fence;
  }
}

test("every runbook block of the manual is run below, or by the tests of the data file", () => {
  const source = [
    import.meta.filename,
    join(import.meta.dirname, "../storage/data-file.isolated.test.ts"),
  ]
    .map((file) => readFileSync(file, "utf8"))
    .join("\n");
  expect(runbooks.size).toBeGreaterThan(0);
  expect([...runbooks.keys()].filter((name) => !source.includes(`("${name}")`))).toEqual([]);
});

test("KEYHOLD_RECOVER_STORE keeps the best surviving log, and can stay set", async () => {
  const keyFile = join(temporaryDirectory(), "key");
  writeFileSync(keyFile, "ab".repeat(32), { mode: 0o600 });
  await using site = await Site.start({
    hasPeers: true,
    environment: { KEYHOLD_ENCRYPTION_KEY_FILE: keyFile },
  });
  const [n1, n2, n3] = site.nodes;
  // A node may respond before its own log has the write, unless the quorum needs it.
  const cutWithN3InQuorum = () => site.powerCut(() => n1.kill());
  await cutWithN3InQuorum();
  site.lose(n1, n2);
  const lost = site.storeId;

  // The empty nodes see the survivor, as restarted pods would. Its state lacks what only its log
  // has.
  site.start(n1, n2, n3);
  await site.untilWaiting(n1, "recover from quorum loss");
  const endpoints = ["--endpoints", n3.apiUrl];
  expect((await keyhold(["status", ...endpoints])).stderr).toContain(`The store id is ${lost}.`);
  const saved = await keyhold([
    "snapshot",
    "save",
    "--stale",
    join(site.directory, "stale"),
    `--encryption-key-file=${keyFile}`,
    ...endpoints,
  ]);
  expect(saved.stderr).toMatch(
    /Warning: .* It lacks the last \d+ of the entries .*KEYHOLD_RECOVER_STORE=/,
  );

  await site.runOnAll("recover-store");
  await site.expectRecovered();
  expect(readdirSync(join(n3.dataDir, `store-${lost}`))).toContain("IDENTITY");
  await site.run(runbooks.get("recover-store-cleanup"), n3);
  expect(existsSync(join(n3.dataDir, `store-${lost}`))).toBe(false);

  // The first node falls behind. With the old id still set, a restart changes nothing, and an empty
  // node replaces its old self.
  await site.powerCut(() => n1.kill());
  const recovered = site.storeId;
  const behind = join(site.directory, "behind");
  renameSync(n1.dataDir, behind);
  site.start(n1, n2, n3);
  await site.expectRecovered();
  expect((await site.send(n1, "GET", "/v1/cluster")).body.storeId).toBe(recovered);
  await cutWithN3InQuorum();

  // A survivor touches nothing while a peer runs the old store, and then the longer of two logs
  // wins.
  site.lose(n1, n2);
  renameSync(behind, n1.dataDir);
  site.start(n3);
  await site.run(runbooks.get("recover-store"), n1);
  await site.untilWaiting(n1, `a peer still runs store ${recovered}`);
  expect(existsSync(join(n1.dataDir, `store-${recovered}`))).toBe(false);
  await site.runOnAll("recover-store");
  await site.expectRecovered();
  expect(existsSync(join(n1.dataDir, `store-${recovered}`))).toBe(true);

  // A directory of the old store that returns is set aside again.
  await n1.kill();
  renameSync(join(n1.dataDir, `store-${recovered}`), behind);
  site.lose(n1);
  renameSync(behind, n1.dataDir);
  site.start(n1);
  await site.expectRecovered();
  expect(existsSync(join(n1.dataDir, `store-${recovered}`))).toBe(true);
});

test.for(["a directory", "S3"])(
  "with %s, a backup is used if it is ahead of the survivor, and nodes without data wait for a decision every time",
  async (kind, { skip }) => {
    skip(kind === "S3" && lacks("minio"));
    await using site = await Site.start({
      isOnS3: kind === "S3",
      hasPeers: true,
      environment: { KEYHOLD_BACKUP_INTERVAL_MS: "1000" },
    });
    const [n1, n2, n3] = site.nodes;
    await site.powerCut(async () => {
      await n1.kill();
      const count = site.written.size;
      await until(
        "there are writes without the first node",
        msMax,
        () => site.written.size > count + 1 || undefined,
      );
      await site.untilBackedUp();
    });
    site.lose(n2, n3);
    let revision = await site.backedUpRevision();
    await site.runOnAll("recover-store");
    await site.expectRecovered({ revision });
    delete site.settings.KEYHOLD_RECOVER_STORE;

    await site.powerCut(() => site.untilBackedUp());
    site.lose(n1, n2, n3);
    site.start(n1, n2, n3);
    await site.untilWaiting(
      n2,
      new RegExp(`KEYHOLD_RESTORE_FROM=.*KEYHOLD_ABANDON_STORE=${site.storeId}`),
    );
    const abandoned = (await site.files()).findLast(
      (name) => name.includes(site.storeId) && name.endsWith(".verified"),
    );
    await site.runOnAll("start-empty");
    await site.expectRecovered({ revision: 0 });

    // Neither the setting that started empty nor the name of an old file gives up the next store.
    await site.powerCut(() => site.untilBackedUp());
    site.lose(n1, n2, n3);
    site.start(n1, n2, n3);
    await site.untilWaiting(n2, `KEYHOLD_ABANDON_STORE=${site.storeId}`);
    await site.killAll();
    site.settings.KEYHOLD_RESTORE_FROM = `${site.backups}/${abandoned.replace(".verified", "")}`;
    site.start(n1, n2, n3);
    await site.untilWaiting(
      n1,
      new RegExp(`is set to start from store .*KEYHOLD_ABANDON_STORE=${site.storeId}`),
    );
    revision = await site.backedUpRevision();
    await site.runOnAll("restore");
    await site.expectRecovered({ revision });
    expect(
      await keyhold(["snapshot", "verify", site.backups], { env: site.credentials }),
    ).toMatchObject({
      status: 0,
      stderr: "",
    });

    await expect.poll(() => site.doctor(), { timeout: msMax }).toMatchObject({ status: 0 });

    // The mounts fail, and come back. The settings of the restore are still there.
    await site.powerCut();
    const takeovers = async () => (await site.files()).filter((name) => name.includes("-owns-"));
    const before = await takeovers();
    for (const { dataDir } of site.nodes) renameSync(dataDir, `${dataDir}.unmounted`);
    site.start(n1, n2, n3);
    await site.untilWaiting(n2, new RegExp(`belongs to store ${site.storeId} .*already replaced`));
    await site.killAll();
    expect(await takeovers()).toEqual(before);
    site.lose(n1, n2, n3);
    for (const { dataDir } of site.nodes) renameSync(`${dataDir}.unmounted`, dataDir);
    site.start(n1, n2, n3);
    await site.expectRecovered();
  },
);

test("old nodes that return after a restore grant no lock, until the operator lets their store serve", async () => {
  await using site = await Site.start({
    hasPeers: true,
    environment: { KEYHOLD_BACKUP_INTERVAL_MS: "1000" },
  });
  const [n1, n2] = site.nodes;
  await site.powerCut(() => site.untilBackedUp());
  const [old, revision] = [site.storeId, await site.backedUpRevision()];
  for (const { dataDir } of site.nodes) renameSync(dataDir, `${dataDir}.old`);
  await site.runOnAll("restore");
  await site.expectRecovered({ revision });
  const later = (await site.send(n1, "GET", "/v1/cluster")).body.storeId;
  await site.killAll();
  site.lose(...site.nodes);
  for (const { dataDir } of site.nodes) renameSync(`${dataDir}.old`, dataDir);

  const acquire = (node) => site.send(node, "POST", "/v1/locks/new/acquire", { ttlMs: 500 });
  const expectReplaced = async (node) => {
    const first = await until("the node responds", msMax, async () => {
      const reply = await acquire(node);
      // While a node looks for its cluster, it rejects everything.
      return reply?.status === 503 && reply.body.code !== "recovering" ? undefined : reply;
    });
    expect(first).toMatchObject({ status: 503, body: { code: "recovering", replacedBy: later } });
    await site.untilWaiting(node, `store ${later} has replaced`);
  };
  site.start(...site.nodes);
  await Promise.all(site.nodes.map(expectReplaced));
  const file = join(site.directory, "old.keyhold");
  expect(await keyhold(["snapshot", "save", file, "--endpoints", n1.apiUrl])).toMatchObject({
    status: 0,
  });

  await n1.kill();
  n1.start(undefined, { ...site.settings, KEYHOLD_BACKUP_TO: "" });
  await expectReplaced(n1);

  Object.assign(site, { storeId: later, newStoreId: old });
  await site.run(runbooks.get("take-over"));
  await n2.untilReady();
  await expect.poll(async () => (await acquire(n2))?.status, { timeout: msMax }).toBe(200);
  expect((await site.send(n2, "GET", "/v1/backups")).body.owner).toBe(old);
});

test("a clone can be repeated, one with production's location waits, and only a takeover stops production", async () => {
  const environment = { KEYHOLD_BACKUP_INTERVAL_MS: "1000" };
  await using site = await Site.start({ size: 1, environment });
  await using other = await Site.start({ size: 1, environment });
  const [[production], [clone]] = [site.nodes, other.nodes];
  const put = () => site.send(production, "PUT", "/v1/config/k", "production");
  const get = async (node, path) => (await site.send(node, "GET", path))?.body;
  site.written.set("k", (await put()).body.modRevision);
  await site.untilBackedUp();
  const { storeId } = await get(production, "/v1/cluster");
  Object.assign(other, { storeId, backups: site.backups });
  const startClone = async (commands) => {
    await clone.kill();
    other.lose(clone);
    other.settings = { KEYHOLD_BACKUP_TO: site.backups };
    await other.run(commands);
    await clone.untilReady();
    expect((await get(clone, "/v1/config/k")).value).toBe("production");
    await site.send(clone, "PUT", "/v1/config/k", "clone");
    return (await get(clone, "/v1/cluster")).storeId;
  };

  for (const _ of ["first", "second"]) {
    const drill = await startClone(runbooks.get("clone"));
    expect(readdirSync(site.backups).join()).not.toContain(drill);
  }

  // It waits whether production runs or not, and leaves no trace.
  for (const isDown of [false, true]) {
    if (isDown) await production.kill();
    await clone.kill();
    other.lose(clone);
    other.settings = { KEYHOLD_BACKUP_TO: site.backups, KEYHOLD_RESTORE_FROM: site.backups };
    other.start(clone);
    await site.untilWaiting(
      clone,
      new RegExp(`belongs to store ${storeId} .*KEYHOLD_TAKE_OVER_FROM=${storeId}`),
    );
  }
  site.start(production);
  await production.untilReady();
  expect((await put()).status).toBe(200);

  // A clone that runs, and is then given production's location, loses only its backups.
  await startClone(runbooks.get("clone"));
  const { storeId: copy } = await get(clone, "/v1/cluster");
  await clone.stop();
  clone.start(undefined, { KEYHOLD_BACKUP_TO: site.backups });
  await expect
    .poll(() => get(clone, "/v1/backups"), { timeout: msMax })
    .toMatchObject({
      owner: storeId,
      rivalStores: [storeId],
      lastFailure: { message: expect.stringContaining(`belongs to store ${storeId}`) },
    });
  expect((await site.send(clone, "PUT", "/v1/config/k", "clone")).status).toBe(200);
  expect((await site.files()).join()).not.toContain(copy);
  const status = await keyhold(["status", "-o", "json", "--endpoints", clone.apiUrl]);
  expect(JSON.parse(status.stdout).rivalStores).toEqual([storeId]);
  expect(status.stderr).toContain(`Warning: store ${storeId} owns the backup location`);
  const metrics = await (await fetch(`${clone.apiUrl}/metrics`)).text();
  expect(metrics).toContain("\nkeyhold_backup_rival_stores 1\n");

  const successor = await startClone(runbooks.get("restore"));
  await site.untilWaiting(production, `store ${successor} has replaced`);
});

test("a restore into another location says that the old store still serves, and the takeover stops it", async () => {
  const environment = { KEYHOLD_BACKUP_INTERVAL_MS: "1000" };
  await using site = await Site.start({ size: 1, environment });
  await using other = await Site.start({ size: 1, environment });
  const [[old], [restored]] = [site.nodes, other.nodes];
  const put = (node) => site.send(node, "PUT", "/v1/config/k", 1);
  site.written.set("k", (await put(old)).body.modRevision);
  await site.untilBackedUp();
  const storeIdOf = async (node) => (await site.send(node, "GET", "/v1/cluster")).body.storeId;
  other.settings = { KEYHOLD_BACKUP_TO: join(other.directory, "new-site") };
  mkdirSync(other.settings.KEYHOLD_BACKUP_TO);
  Object.assign(other, { storeId: await storeIdOf(old), backups: site.backups });
  await restored.kill();
  other.lose(restored);
  await other.runOnAll("restore");
  await restored.untilReady();
  other.newStoreId = await storeIdOf(restored);

  expect(restored.lastOutput).toContain(
    `keyhold snapshot take-over OLD_LOCATION --store ${other.newStoreId} --replaces ${other.storeId}`,
  );
  expect((await put(old)).status).toBe(200);
  await other.run(runbooks.get("take-over"));
  await site.untilWaiting(old, `store ${other.newStoreId} has replaced`);
  expect((await put(restored)).status).toBe(200);
});

test("a purge and a key rotation are each followed by a backup", async () => {
  const keyFile = join(temporaryDirectory(), "key");
  writeFileSync(keyFile, "ab".repeat(32), { mode: 0o600 });
  await using site = await Site.start({ environment: { KEYHOLD_ENCRYPTION_KEY_FILE: keyFile } });
  const [n1] = site.nodes;
  await site.cluster.untilSettled();
  await until("the first backup", msMax, async () =>
    (await site.files()).find((name) => name.endsWith(".verified")),
  );
  for (const value of ["leaked", "rotated"]) await site.send(n1, "PUT", "/v1/config/secret", value);
  const { modRevision } = (await site.send(n1, "GET", "/v1/config/secret")).body;
  await site.run("keyhold purge secret --all --yes");
  await until(
    "a backup follows",
    msMax,
    async () => (await site.backedUpRevision()) >= modRevision || undefined,
  );

  // A new leader does not wait for the pause between two extra backups.
  await site.killAll();
  writeFileSync(keyFile, `${"cd".repeat(32)}\n${"ab".repeat(32)}\n`);
  site.start(...site.nodes);
  const newKey = join(site.directory, "new-key");
  writeFileSync(newKey, "cd".repeat(32), { mode: 0o600 });
  const verify = () =>
    keyhold(["snapshot", "verify", site.backups, "--encryption-key-file", newKey]);
  await expect.poll(verify, { timeout: msMax, interval: 2000 }).toMatchObject({ status: 0 });
});

test("a cluster with a fixed list of members is restored offline, replaces a node, and restarts from a survivor", async () => {
  await using site = await Site.start();
  const [n1, n2, n3] = site.nodes;
  let revision = 0;
  await site.powerCut(async () => {
    revision = Math.max(...site.written.values());
    await site.run(runbooks.get("by-hand"));
  });
  site.lose(n1, n2, n3);
  await site.run(runbooks.get("restore-offline"));
  for (const { id, dataDir } of site.nodes)
    renameSync(join(site.directory, "restored", id), dataDir);
  site.start(n1, n2, n3);
  await site.untilWaiting(n2, `belongs to store ${site.storeId}`);
  await site.runOnAll("start-restored");
  await site.expectRecovered({ revision });

  await site.powerCut();
  site.lose(n3);
  site.start(n1, n2);
  await Promise.all([n1.untilReady(), n2.untilReady()]);
  const { node: n4, member } = await site.cluster.newcomer("n4");
  site.nodes.push(n4);
  site.peerUrls.push(member.peerUrl);
  await site.run(runbooks.get("add-replacement"), n4);
  await n4.untilReady();
  await site.run(runbooks.get("replace"));
  await site.expectRecovered({ voters: [n1, n2, n4] });

  await site.powerCut(() => n1.kill());
  site.lose(n4);
  const ends = [];
  for (const node of [n1, n2]) {
    const [, term, index] = /term (\d+), index (\d+)/
      .exec(await site.run(runbooks.get("compare-survivors"), node))
      .map(Number);
    ends.push({ node, term, index });
  }
  const state = readdirSync(n2.dataDir).findLast((name) => name.startsWith("state-"));
  writeFileSync(join(n2.dataDir, state, "DIVERGED"), "");
  await expect(site.run(runbooks.get("compare-survivors"), n2)).rejects.toThrow(
    "a majority of the replicas contradicted",
  );
  rmSync(join(n2.dataDir, state, "DIVERGED"));
  const [{ node: best }] = ends.sort((a, b) => b.term - a.term || b.index - a.index);
  await site.run(runbooks.get("recover-cluster"), best);
  await site.expectRecovered({ voters: [best] });
});

test("a majority of the data directories creates a new administrator token", async () => {
  await using site = await Site.start({ environment: { KEYHOLD_AUTH: "required" } });
  const [n1, n2, n3] = site.nodes;
  const paths = site.nodes.map(({ dataDir }) => join(dataDir, "admin-token"));
  const path = await until("there is an administrator", msMax, () =>
    paths.find((each) => existsSync(each)),
  );
  site.token = readFileSync(path, "utf8").trim();
  await site.powerCut();
  rmSync(path);

  const [first, others] = runbooks.get("recover-admin").split("\n");
  const code = (await site.run(first, n1)).trim();
  await site.run(others.replace("CODE", code), n2);
  site.start(n1, n2, n3);
  site.token = readFileSync(join(n1.dataDir, "recovered-token"), "utf8").trim();
  await expect
    .poll(async () => (await site.send(n3, "GET", "/v1/config?prefix=none"))?.status, {
      timeout: msMax,
    })
    .toBe(200);
  await site.expectRecovered();
});
