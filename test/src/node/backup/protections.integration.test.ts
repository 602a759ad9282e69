/** A backup is as strong as its cluster, for each way to save and to restore. */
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
import { expect, test } from "vitest";
import { keyringOf } from "../../../../src/node/security/encryption.ts";
import { call } from "../../../cluster/rest.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { keyhold } from "../../tools/cli/command.ts";

const auth = { KEYHOLD_AUTH: "required" };
const noAuth = { KEYHOLD_AUTH: "off" };
const [oldKey, nextKey, ownKey] = ["01", "02", "03"].map((byte) => byte.repeat(32));

function keyFile(path, ...keys) {
  writeFileSync(`${path}.new`, keys.join("\n"), { mode: 0o600 });
  renameSync(`${path}.new`, path);
  return { KEYHOLD_ENCRYPTION_KEY_FILE: path };
}

const send = (node, method, path, { json, token } = {}) =>
  call(node.apiUrl, {
    method,
    path,
    json,
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    timeoutMs: 10_000,
  });

function adminTokenOf({ nodes }) {
  return until("there is an administrator", 30_000, () => {
    const file = nodes.map(({ dataDir }) => join(dataDir, "admin-token")).find(existsSync);
    return (file && readFileSync(file, "utf8").trim()) || undefined;
  });
}

const membersOf = ({ nodes, peerUrls }) =>
  nodes.map(({ id, apiUrl }, i) => `${id}=${peerUrls[i]}|${apiUrl}`).join();

const discovering = (cluster, node) => ({
  KEYHOLD_INITIAL_CLUSTER: "",
  KEYHOLD_PEERS: cluster.peerUrls.join(),
  KEYHOLD_CLUSTER_SIZE: String(cluster.nodes.length),
  KEYHOLD_ADVERTISE_API_URL: node.apiUrl,
  KEYHOLD_ADVERTISE_PEER_URL: cluster.peerUrls[cluster.nodes.indexOf(node)],
});

async function expectRefusal(node, settings, why) {
  node.start(undefined, settings);
  expect(await node.untilEnded(60_000), node.lastOutput).toBe(78);
  expect(node.lastOutput).toContain(why);
}

/** Starts the node, and resolves with the status of a read of `db` without a token. */
async function readWithoutToken(node, settings) {
  node.start(undefined, settings);
  await node.untilReady();
  const { status } = await send(node, "GET", "/v1/config/db");
  await node.kill();
  return status;
}

test("an encrypted cluster is saved only with a key, and a download restores only with one", async () => {
  const cwd = temporaryDirectory();
  const key = keyFile(join(temporaryDirectory(), "key"), oldKey);
  await using cluster = await TestCluster.start({ nodes: 1, environment: key });
  const [node] = cluster.nodes;
  await send(node, "PUT", "/v1/config/db", { json: "a private value" });
  const snapshot = (args, env) =>
    keyhold(["snapshot", ...args], { cwd, env: { KEYHOLD_ENDPOINTS: node.apiUrl, ...env } });

  for (const args of [["file"], ["file", "--stale"], ["file", "--keys-only"], ["-"]])
    expect(await snapshot(["save", ...args])).toMatchObject({
      status: 2,
      stdout: "",
      stderr: expect.stringContaining("the cluster is encrypted at rest"),
    });
  expect(readdirSync(cwd)).toEqual([]);
  expect(await snapshot(["save", "file"], key)).toMatchObject({ status: 0 });
  expect(readFileSync(join(cwd, "file"), "latin1")).toMatch(/^keyhold encrypted 1\n/);

  writeFileSync(join(cwd, "clear"), await (await fetch(`${node.apiUrl}/v1/snapshot/full`)).text());
  const restore = (to, env) =>
    snapshot(["restore", "clear", "--to", to, "--members", membersOf(cluster)], env);
  expect(await restore("refused")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("a cluster that required encryption at rest"),
  });
  expect(existsSync(join(cwd, "refused"))).toBe(false);
  expect(await restore("encrypted", key)).toMatchObject({ status: 0 });
  expect(await restore("open", { KEYHOLD_TURN_OFF: "encryption" })).toMatchObject({ status: 0 });
}, 120_000);

test("a cluster with authentication is saved whole, and restored with it, unless that is turned off", async () => {
  const cwd = temporaryDirectory();
  await using cluster = await TestCluster.start({ nodes: 1, environment: auth });
  const [node] = cluster.nodes;
  const env = { KEYHOLD_ENDPOINTS: node.apiUrl, KEYHOLD_TOKEN: await adminTokenOf(cluster) };
  const run = async (...args) => {
    const ended = await keyhold(args, { cwd, env });
    expect(ended).toMatchObject({ status: 0 });
    return ended.stdout.trim();
  };
  await run("put", "db", "1");
  await run("role", "set", "reader", "read:config", "read:lock", "read:lease");
  const reader = await run("token", "create", "nightly", "--role", "reader");
  await run("snapshot", "save", "full");
  const full = readFileSync(join(cwd, "full"));
  expect(
    await keyhold(["snapshot", "save", "full", "--token", reader], { cwd, env }),
  ).toMatchObject({
    status: 8,
    stderr: expect.stringContaining("--keys-only"),
  });
  expect(readFileSync(join(cwd, "full")).equals(full)).toBe(true);
  await run("snapshot", "save", "keys", "--keys-only", "--token", reader);
  await node.kill();

  const turnedOff = { ...noAuth, KEYHOLD_TURN_OFF: "authentication" };
  for (const file of ["full", "keys"]) {
    const restoring = { ...discovering(cluster, node), KEYHOLD_RESTORE_FROM: join(cwd, file) };
    rmSync(node.dataDir, { recursive: true });
    await expectRefusal(
      node,
      { ...restoring, ...noAuth },
      "a cluster that required authentication",
    );
    if (file === "full") expect(await readWithoutToken(node, restoring)).toBe(401);
    else expect(await readWithoutToken(node, { ...restoring, ...turnedOff })).toBe(200);
  }

  await run("snapshot", "restore", "full", "--to", "restored", "--members", membersOf(cluster));
  rmSync(node.dataDir, { recursive: true });
  renameSync(join(cwd, "restored", node.id), node.dataDir);
  await expectRefusal(node, noAuth, "was last served with authentication");
  expect(await readWithoutToken(node, turnedOff)).toBe(200);
}, 180_000);

test("a survivor that never had authentication does not recover its cluster without it", async () => {
  await using cluster = await TestCluster.start();
  const [survivor, , secured] = cluster.nodes;
  await send(survivor, "PUT", "/v1/config/db", { json: 1 });
  await secured.stop();
  secured.start(undefined, auth);
  const { storeId } = await until("the cluster requires authentication", 30_000, async () => {
    const { body } = await send(survivor, "GET", "/v1/cluster");
    return body.clusterRequires.length > 0 ? body : undefined;
  });
  await Promise.all(cluster.nodes.map((node) => node.kill()));

  await expectRefusal(
    survivor,
    { ...discovering(cluster, survivor), KEYHOLD_RECOVER_STORE: storeId },
    `store ${storeId} required authentication`,
  );
  expect(await keyhold(["recover-cluster", survivor.dataDir])).toMatchObject({ status: 0 });
  const alone = { KEYHOLD_INITIAL_CLUSTER: "" };
  await expectRefusal(survivor, alone, "was last served with authentication");
  expect(await readWithoutToken(survivor, { ...alone, ...auth })).toBe(401);
}, 120_000);

test("a token that is revoked between two regular backups stays revoked after a restore", async () => {
  const backups = temporaryDirectory();
  await using cluster = await TestCluster.start({ nodes: 1, environment: auth });
  const [node] = cluster.nodes;
  const token = await adminTokenOf(cluster);
  const env = { KEYHOLD_ENDPOINTS: node.apiUrl, KEYHOLD_TOKEN: token };
  const leaked = (
    await keyhold(["token", "create", "app", "--role", "admin"], { env })
  ).stdout.trim();
  await node.stop();
  node.start(undefined, { KEYHOLD_BACKUP_TO: backups });
  const untilBackups = (count) =>
    until(`there are ${count} backups`, 60_000, async () => {
      const listed = (await send(node, "GET", "/v1/backups", { token }))?.body.backups;
      return listed?.length === count ? listed : undefined;
    });
  await untilBackups(1);
  expect((await send(node, "GET", "/v1/cluster", { token: leaked })).status).toBe(200);
  expect(await keyhold(["token", "revoke", leaked.split("_")[1]], { env })).toMatchObject({
    status: 0,
  });
  const [{ storeId }] = await untilBackups(2);
  await node.kill();

  rmSync(node.dataDir, { recursive: true });
  node.start(undefined, {
    ...discovering(cluster, node),
    KEYHOLD_BACKUP_TO: backups,
    KEYHOLD_RESTORE_FROM: backups,
    KEYHOLD_TAKE_OVER_FROM: storeId,
  });
  await node.untilReady();
  expect((await send(node, "GET", "/v1/cluster", { token })).status).toBe(200);
  expect((await send(node, "GET", "/v1/cluster", { token: leaked })).status).toBe(401);
}, 120_000);

test("a leader with a key of its own writes no backup, and backups follow a rotation", async () => {
  const directory = temporaryDirectory();
  const backups = join(directory, "backups");
  mkdirSync(backups);
  await using cluster = await TestCluster.start();
  const { nodes } = cluster;
  const [odd, ...others] = nodes;
  const setKeys = (node, ...keys) => keyFile(join(directory, node.id), ...keys);
  await Promise.all(nodes.map((node) => node.kill()));
  for (const node of nodes) {
    rmSync(node.dataDir, { recursive: true });
    node.start(undefined, {
      ...setKeys(node, node === odd ? ownKey : oldKey),
      KEYHOLD_BACKUP_TO: backups,
      KEYHOLD_BACKUP_INTERVAL_MS: "1000",
      KEYHOLD_BACKUP_KEEP: "1000",
    });
  }
  const idOf = (key) => keyringOf([Buffer.from(key, "hex")]).keyId;
  /** The id follows the first line and the length of the first record. */
  const usedKeyIds = () =>
    readdirSync(backups)
      .filter((name) => name.endsWith(".verified"))
      .sort()
      .map((name) =>
        readFileSync(join(backups, name.replace(".verified", ""))).toString("hex", 24, 28),
      );
  const lead = (node) =>
    until(
      async () =>
        (await send(node, "POST", "/v1/cluster/transfer", { json: { to: node.id } }))?.status ===
        200,
    );

  await until("the leader refuses", 60_000, async () => {
    await lead(odd);
    return (
      (await send(odd, "GET", "/v1/backups")).body.lastFailure?.message.includes(
        "has no master key that most",
      ) || undefined
    );
  });

  const before = usedKeyIds().length;
  setKeys(odd, nextKey, oldKey, ownKey);
  await until("it uses the old key", 60_000, () => usedKeyIds().length > before || undefined);
  expect(new Set(usedKeyIds())).toEqual(new Set([idOf(oldKey)]));

  for (const node of others) setKeys(node, nextKey, oldKey);
  await until(
    "it uses the next key",
    60_000,
    () => usedKeyIds().at(-1) === idOf(nextKey) || undefined,
  );
}, 180_000);
