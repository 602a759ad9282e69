import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { newKey } from "../../src/node/security/encryption.ts";
import { privateValue } from "../kit/logged-secrets.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { filesWith } from "../src/node/storage/files-with.ts";
import { keyhold } from "../src/tools/cli/command.ts";

test("a node without the cluster's key or authentication runs only if it turns them off", async () => {
  const directory = temporaryDirectory();
  const [keyFile, tokenFile] = [join(directory, "master.key"), join(directory, "token")];
  const token = `khk_first_${newKey().toString("base64url")}`;
  writeFileSync(keyFile, newKey().toString("hex"), { mode: 0o600 });
  writeFileSync(tokenFile, token, { mode: 0o600 });
  const auth = { KEYHOLD_AUTH: "required", KEYHOLD_ADMIN_TOKEN_FILE: tokenFile };
  await using cluster = await TestCluster.start({
    environment: { ...auth, KEYHOLD_ENCRYPTION_KEY_FILE: keyFile },
  });
  const client = createClient({ endpoints: cluster.urls, token });
  onTestFinished(() => client.close());
  await expect.poll(() => client.config.put("key", privateValue)).toMatchObject({ ok: true });
  const run = (command: string) =>
    keyhold([command, "--endpoints", cluster.urls.join()], { env: { KEYHOLD_TOKEN: token } });
  expect((await run("status")).stderr).toContain("requires encryption and authentication");

  const { node, member } = await cluster.newcomer("n4");
  expect(await client.cluster.addLearner(member)).toMatchObject({ ok: true });
  node.start(undefined, auth);
  expect(await node.untilEnded(60_000)).toBe(78);
  expect(node.lastOutput).toMatch(
    /Set KEYHOLD_ENCRYPTION_KEY_FILE\..*KEYHOLD_TURN_OFF=encryption /,
  );
  expect(filesWith(node.dataDir, privateValue)).toEqual([]);

  node.start(undefined, { ...auth, KEYHOLD_TURN_OFF: "encryption" });
  await node.untilReady();
  await expect
    .poll(async () => (await run("doctor")).stdout)
    .toContain("encryption at rest is OFF on n4");

  await node.stop();
  node.start(undefined, { KEYHOLD_TURN_OFF: "encryption" });
  expect(await node.untilEnded(60_000)).toBe(78);
  expect(node.lastOutput).toMatch(/Set KEYHOLD_AUTH=required\..*=encryption,authentication /);

  node.start(undefined, { KEYHOLD_TURN_OFF: "encryption,authentication" });
  await node.untilReady();
  expect((await fetch(`${node.apiUrl}/v1/config/key`)).status).toBe(200);
});
