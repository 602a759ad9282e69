import { hash, randomBytes } from "node:crypto";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../../../openapi/client/index.ts";
import {
  findSnapshot,
  listBackups,
  markVerified,
  removeBackup,
} from "../../../../src/node/backup/catalog.ts";
import { s3Location } from "../../../../src/node/backup/s3-location.ts";
import { call } from "../../../cluster/rest.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { lacks } from "../../../programs.ts";
import { keyhold } from "../../tools/cli/command.ts";
import { lacksSlowSystem, SlowSystem } from "../system/slow-system.ts";
import { startMinio } from "./minio.ts";
import { failure, reset, strictStore } from "./s3-stand-in.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

const backupName = "keyhold-20260101T000000000Z-old-r1.snapshot";

test("a node that restores waits out an outage and a denial, for which the CLI exits with 5 and 2", async () => {
  const { url, files, faults } = await strictStore();
  files
    .set(backupName, Buffer.from(snapshotOf(newStore()).join("")))
    .set(`${backupName}.verified`, Buffer.of());
  const env = {
    KEYHOLD_BACKUP_S3_ENDPOINT: url,
    AWS_ACCESS_KEY_ID: "id",
    AWS_SECRET_ACCESS_KEY: "secret",
  };
  const failures = () => [reset, reset, reset, reset, failure(403, "AccessDenied")];
  faults.push(...failures());
  for (const status of [5, 2, 0])
    expect(await keyhold(["snapshot", "inspect", "s3://backups"], { env })).toMatchObject({
      status,
    });

  faults.push(...failures());
  await using cluster = await TestCluster.start({
    nodes: 1,
    environment: { ...env, KEYHOLD_RESTORE_FROM: "s3://backups" },
  });
  expect(cluster.nodes[0].output).toMatch(/ECONNRESET.*AccessDenied.*restored a backup/s);
});

describe.skipIf(lacks("minio"))("with MinIO", () => {
  let minio: Awaited<ReturnType<typeof startMinio>>;
  beforeAll(async () => {
    minio = await startMinio();
  }, 90_000);
  afterAll(() => minio?.stop());

  const mebibyte = 1024 * 1024;

  test.each([0, 8 * mebibyte, 17 * mebibyte + 1])(
    "a file of %i bytes is written, listed, read and removed",
    async (size) => {
      const location = s3Location(`s3://backups/sizes/a=${size}/`, minio.settings);
      const bytes = randomBytes(size);
      await location.write("a file+&.keyhold", [bytes.subarray(0, 5), bytes.subarray(5)]);
      expect(await location.list("a")).toEqual([{ name: "a file+&.keyhold", bytes: size }]);
      const found = await findSnapshot(`${location.url}/a file+&.keyhold`, minio.settings);
      expect(hash("sha256", await buffer(found.location.read(found.name)))).toBe(
        hash("sha256", bytes),
      );
      await location.remove("a file+&.keyhold");
      await location.remove("a file+&.keyhold");
      expect(await location.list("")).toEqual([]);
    },
  );

  test("an upload whose source fails leaves neither a file nor parts", async () => {
    const location = s3Location("s3://backups/failed", minio.settings);
    const chunks = function* () {
      yield Buffer.alloc(9 * mebibyte);
      throw new Error("the source failed");
    };
    await expect(location.write("file", chunks())).rejects.toThrow("the source failed");
    expect(await location.list("")).toEqual([]);
    const uploads = await (
      await minio.client.fetch(`${minio.settings.endpoint}/backups?uploads&prefix=failed/file`)
    ).text();
    expect(uploads).toContain("<ListMultipartUploadsResult");
    expect(uploads).not.toContain("<UploadId>");
  });

  test("a listing continues past its first page", async () => {
    const location = s3Location("s3://backups/many", minio.settings, { filesPerPage: 2 });
    const names = ["f1", "f2", "f3", "f4", "f5"];
    for (const name of names) await location.write(name, []);
    expect((await location.list("f")).map(({ name }) => name)).toEqual(names);
  });

  test("errors name the cause", async () => {
    await expect(s3Location("s3://absent", minio.settings).list("")).rejects.toThrow(
      "HTTP 404 NoSuchBucket",
    );
    const wrong = s3Location("s3://backups", { ...minio.settings, secretAccessKey: "wrong" });
    await expect(wrong.write("file", [])).rejects.toThrow("HTTP 403 SignatureDoesNotMatch");
    await expect(wrong.write("file", [Buffer.alloc(7 * mebibyte)])).rejects.toThrow(
      "HTTP 403 SignatureDoesNotMatch",
    );
  });

  test("a bucket with Object Lock takes backups, and keeps the versions of those that are removed", async () => {
    const bucket = `${minio.settings.endpoint}/locked`;
    await minio.client.fetch(bucket, {
      method: "PUT",
      headers: { "x-amz-bucket-object-lock-enabled": "true" },
    });
    const rule =
      "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>";
    const body = `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${rule}</ObjectLockConfiguration>`;
    expect(
      (await minio.client.fetch(`${bucket}?object-lock`, { method: "PUT", body })).status,
    ).toBe(200);

    const location = s3Location("s3://locked", minio.settings, { filesPerPage: 1 });
    const newer = backupName.replace("-r1", "-r2");
    for (const [name, bytes] of [
      [backupName, 9 * mebibyte],
      [newer, 5],
    ]) {
      await location.write(name, [Buffer.alloc(bytes)]);
      await markVerified(location, name);
    }
    const { headers } = await minio.client.fetch(`${bucket}/${backupName}`, { method: "HEAD" });
    expect(headers.get("x-amz-object-lock-mode")).toBe("COMPLIANCE");
    await removeBackup(location, backupName);
    expect(await listBackups(location)).toMatchObject([{ name: newer, isVerified: true }]);
    const version = await minio.client.fetch(
      `${bucket}/${backupName}?versionId=${headers.get("x-amz-version-id")}`,
    );
    expect((await version.arrayBuffer()).byteLength).toBe(9 * mebibyte);
  });

  test.skipIf(lacksSlowSystem())("virtual addressing names the bucket in the host", async () => {
    using system = new SlowSystem();
    system.name("backups.store.test", 0, "unknown");
    const endpoint = minio.settings.endpoint.replace("127.0.0.1", "store.test");
    const env = {
      ...minio.environment,
      ...system.environment,
      KEYHOLD_BACKUP_S3_ENDPOINT: endpoint,
    };
    const inspect = () =>
      keyhold(["snapshot", "inspect", "s3://backups/virtual/file", "--s3-addressing", "virtual"], {
        env,
      });
    await s3Location("s3://backups/virtual", minio.settings).write("file", [
      Buffer.from(snapshotOf(newStore()).join("")),
    ]);
    expect(await inspect()).toMatchObject({
      status: 5,
      stderr: expect.stringContaining("ENOTFOUND backups.store.test"),
    });
    system.clear();
    expect(await inspect()).toMatchObject({
      status: 0,
      stdout: expect.stringContaining("checksum verified"),
    });
  });

  test("a node and the CLI get their credentials from STS with a web identity", async () => {
    const tokenFile = join(temporaryDirectory(), "token");
    const env = {
      ...minio.environment,
      AWS_ACCESS_KEY_ID: "",
      AWS_SECRET_ACCESS_KEY: "",
      AWS_SHARED_CREDENTIALS_FILE: "",
      AWS_ENDPOINT_URL_STS: minio.settings.endpoint,
      AWS_ROLE_ARN: minio.roleArn,
      AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
    };
    const token = await minio.webToken("sts");
    writeFileSync(tokenFile, token);
    await using cluster = await TestCluster.start({
      nodes: 1,
      environment: { ...env, KEYHOLD_BACKUP_TO: "s3://backups/role" },
    });
    await until(
      "a backup is verified",
      60_000,
      () => cluster.nodes[0].output.includes("backup verified") || undefined,
    );
    expect(cluster.nodes[0].output).not.toContain(token);
    expect(await keyhold(["snapshot", "verify", "s3://backups/role"], { env })).toMatchObject({
      status: 0,
    });

    writeFileSync(tokenFile, await minio.webToken("another audience"));
    expect(await keyhold(["snapshot", "verify", "s3://backups/role"], { env })).toMatchObject({
      status: 5,
      stderr: expect.stringMatching(/cannot get credentials from STS at .*HTTP 400/),
    });
  });

  test("a restore takes the location over, and the command gives it back", async () => {
    const url = "s3://backups/takeover";
    const env = minio.environment;
    const environment = { ...env, KEYHOLD_BACKUP_TO: url, KEYHOLD_BACKUP_INTERVAL_MS: "1000" };
    const get = async ({ urls }, path) => (await call(urls[0], { path }))?.body;
    const expectWrite = ({ urls }, body) =>
      expect
        .poll(() => call(urls[0], { method: "PUT", path: "/v1/config/k", json: 1 }), {
          timeout: 60_000,
        })
        .toMatchObject({ body });
    const accepted = { modRevision: expect.any(Number) };

    await using old = await TestCluster.start({ nodes: 1, environment });
    await until(
      "a backup is verified",
      60_000,
      () => old.nodes[0].output.includes("backup verified") || undefined,
    );
    const { storeId } = await get(old, "/v1/cluster");
    await using next = await TestCluster.start({
      nodes: 1,
      environment: { ...environment, KEYHOLD_RESTORE_FROM: url, KEYHOLD_TAKE_OVER_FROM: storeId },
    });
    const { storeId: nextId } = await get(next, "/v1/cluster");
    await expectWrite(old, { replacedBy: nextId });
    await expectWrite(next, accepted);

    expect(
      await keyhold(["snapshot", "take-over", url, "--store", storeId, "--replaces", nextId], {
        env,
      }),
    ).toMatchObject({ status: 0 });
    await expectWrite(next, { replacedBy: storeId });
    await expectWrite(old, accepted);
  });

  test("encrypted backups continue after a failover, and restore tokens, history and the audit log", async () => {
    const directory = temporaryDirectory();
    const keyFile = join(directory, "key");
    writeFileSync(keyFile, "07".repeat(32), { mode: 0o600 });
    const env = { ...minio.environment, KEYHOLD_ENCRYPTION_KEY_FILE: keyFile };
    const schedule = {
      KEYHOLD_BACKUP_TO: "s3://backups/prod",
      KEYHOLD_BACKUP_INTERVAL_MS: "1000",
      KEYHOLD_BACKUP_KEEP: "2",
    };
    await using cluster = await TestCluster.start({
      environment: { ...env, ...schedule, KEYHOLD_AUTH: "required" },
    });
    const readToken = ({ dataDir }) => {
      try {
        return [readFileSync(join(dataDir, "admin-token"), "utf8").trim()];
      } catch {
        return [];
      }
    };
    const token = await until(
      "there is an administrator",
      20_000,
      () => cluster.nodes.flatMap(readToken)[0],
    );
    const connect = (secret) => {
      const client = createClient({ endpoints: cluster.urls, token: secret });
      onTestFinished(() => client.close());
      return client;
    };
    const ok = async (pending) => {
      const result = await pending;
      expect(result).toMatchObject({ ok: true });
      return result.value;
    };
    const admin = connect(token);
    const grants = ["config", "lock", "lease"].map((kind) => ({
      kind,
      verbs: ["read"],
      prefix: "",
    }));
    await ok(admin.identity.putRole("reader", grants));
    await ok(admin.identity.putPrincipal("app", ["reader"]));
    const { token: appToken } = await ok(admin.identity.createToken({ principal: "app" }));
    await ok(admin.config.put("pool", 1));
    await ok(admin.config.put("pool", 2));

    const endpoints = { KEYHOLD_ENDPOINTS: cluster.urls.join() };
    const limited = await keyhold(["snapshot", "save", "keys", "--keys-only"], {
      cwd: directory,
      env: { ...env, ...endpoints, KEYHOLD_TOKEN: appToken },
    });
    expect(limited).toMatchObject({ status: 0 });
    const inspected = await keyhold(["snapshot", "inspect", "keys"], { cwd: directory, env });
    expect(inspected.stdout).toContain("keys only");

    const { leaderId, storeId } = await ok(admin.cluster.status());
    await cluster.nodes.find(({ id }) => id === leaderId).kill();
    const { modRevision } = await ok(admin.config.put("pool", 3));
    const status = await until(
      "the backups without the last write are deleted",
      60_000,
      async () => {
        const { value } = await admin.cluster.backups();
        return value?.backups.length >= 2 &&
          value.backups.every(({ revision }) => revision >= modRevision)
          ? value
          : undefined;
      },
    );
    expect(status).toMatchObject({
      enabled: true,
      destination: "s3://backups/prod",
      encrypted: true,
    });
    const headers = { authorization: `Bearer ${token}` };
    const metrics = await (
      await fetch(`${cluster.nodes.find(({ isRunning }) => isRunning).apiUrl}/metrics`, { headers })
    ).text();
    expect(metrics).toMatch(/^keyhold_backup_last_success_timestamp_seconds \d{10}/m);
    expect(metrics).toMatch(/^keyhold_backup_failures_total \d/m);
    expect(
      (await keyhold(["doctor"], { env: { ...endpoints, KEYHOLD_TOKEN: token } })).stdout,
    ).toContain("the last backup is");
    await Promise.all(cluster.nodes.map((node) => node.kill()));

    expect(await keyhold(["snapshot", "verify", "s3://backups/prod"], { env })).toMatchObject({
      status: 0,
      stdout: expect.stringContaining("restores with 1 key, 2 principals, 1 role, 2 tokens"),
    });
    const members = cluster.nodes
      .map(({ id, apiUrl }, i) => `${id}=${cluster.peerUrls[i]}|${apiUrl}`)
      .join();
    const restore = [
      "snapshot",
      "restore",
      "s3://backups/prod",
      "--to",
      directory,
      "--members",
      members,
    ];
    expect(await keyhold(restore, { env })).toMatchObject({ status: 0 });
    for (const { id, dataDir } of cluster.nodes) {
      rmSync(dataDir, { recursive: true });
      renameSync(join(directory, id), dataDir);
    }
    for (const node of cluster.nodes) node.start(undefined, { KEYHOLD_TAKE_OVER_FROM: storeId });
    await cluster.startAll();
    const read = (path, secret) =>
      call(cluster.urls[0], {
        path,
        timeoutMs: 10_000,
        headers: { authorization: `Bearer ${secret}` },
      });
    expect((await read("/v1/config/pool", appToken)).body.value).toBe(3);
    expect((await read("/v1/history/pool", appToken)).body.items.map(({ value }) => value)).toEqual(
      [3, 2, 1],
    );
    expect((await read("/v1/audit", appToken)).status).toBe(403);
    expect((await read("/v1/audit", token)).body.items.map(({ action }) => action)).toEqual([
      "storeRestored",
      "tokenCreated",
      "principalPut",
      "rolePut",
      "adminCreated",
    ]);
  });
});
