/**
 * Encryption at rest through key rotation under load, a full crash, a wrong key, backup and
 * restore.
 */
import { chmodSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { keyringOf, newKey } from "../../src/node/security/encryption.ts";
import { privateValue } from "../kit/logged-secrets.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { filesWith } from "../src/node/storage/files-with.ts";
import { keyhold } from "../src/tools/cli/command.ts";

test("no value reaches a disk in plaintext, and none is lost in a key rotation", async () => {
  const directory = temporaryDirectory();
  const [keyFile, saved] = [join(directory, "master.key"), join(directory, "saved")];
  const setKeys = (...keys: readonly Buffer[]) =>
    writeFileSync(keyFile, keys.map((key) => key.toString("hex")).join("\n"), { mode: 0o600 });
  const [old, next] = [newKey(), newKey()];
  setKeys(old);
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_ENCRYPTION_KEY_FILE: keyFile },
  });
  const client = createClient({ endpoints: cluster.urls });
  onTestFinished(() => client.close());
  const written: string[] = [];
  const put = async () => {
    const key = `k${written.length}`;
    expect(await client.config.put(key, privateValue)).toMatchObject({ ok: true });
    written.push(key);
  };
  const expectAll = async () => {
    for (const key of written)
      expect(await client.config.get(key)).toMatchObject({ value: { value: privateValue } });
  };
  await put();
  setKeys(next, old);
  for (const node of cluster.nodes) process.kill(node.pid, "SIGHUP");
  while (!cluster.nodes.every(({ output }) => output.includes(keyringOf([next]).keyId)))
    await put();
  await put();
  await Promise.all(cluster.nodes.map((node) => node.kill()));

  const first = at(cluster.nodes, 0);
  const exitCodeOfStart = async () => {
    first.start();
    return first.untilEnded(60_000);
  };
  setKeys(old);
  expect(await exitCodeOfStart()).toBe(78);
  setKeys(next);
  chmodSync(keyFile, 0o644);
  expect(await exitCodeOfStart()).toBe(2);
  chmodSync(keyFile, 0o640);
  chmodSync(first.dataDir, 0o755);
  expect(await exitCodeOfStart()).toBe(78);
  chmodSync(first.dataDir, 0o700);
  await cluster.startAll();
  await expectAll();

  const snapshot = (...args: readonly string[]) =>
    keyhold(["snapshot", ...args], { env: { KEYHOLD_ENCRYPTION_KEY_FILE: keyFile } });
  expect(await snapshot("save", saved, "--endpoints", cluster.urls.join())).toMatchObject({
    status: 0,
  });
  expect(await keyhold(["snapshot", "inspect", saved])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("is encrypted"),
  });
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  const members = cluster.nodes
    .map(({ id, apiUrl }, i) => `${id}=${cluster.peerUrls[i]}|${apiUrl}`)
    .join();
  expect(await snapshot("restore", saved, "--to", directory, "--members", members)).toMatchObject({
    status: 0,
  });
  expect(
    [directory, dirname(first.dataDir)].flatMap((each) => filesWith(each, privateValue)),
  ).toEqual([]);
  for (const { id, dataDir } of cluster.nodes) {
    rmSync(dataDir, { recursive: true });
    renameSync(join(directory, id), dataDir);
  }
  await cluster.startAll();
  await expectAll();
});
