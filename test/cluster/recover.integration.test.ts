/** Recovers from the loss of the only admin token, using the disks of two of three nodes. */
import { existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { keyhold } from "../src/tools/cli/command.ts";

const msMax = 60_000;

test("admin recovery succeeds with a majority of the disks, and not with one", {
  timeout: 180_000,
}, async () => {
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_AUTH: "required", KEYHOLD_TICK_MS: "60" },
  });
  const [n1, n2, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
  const first = await until("there is a first admin", msMax, () => {
    const found = cluster.nodes
      .map(({ dataDir }) => join(dataDir, "admin-token"))
      .find((path) => existsSync(path));
    return found;
  });
  rmSync(first);

  const running = await keyhold(["recover", n1.dataDir]);
  expect(running).toMatchObject({
    status: 2,
    stdout: "",
    stderr: expect.stringContaining("in use"),
  });
  const notToken = await keyhold([
    "recover",
    n1.dataDir,
    "--token-file",
    join(n1.dataDir, "IDENTITY"),
  ]);
  expect(notToken).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("does not contain a Keyhold token"),
  });
  const notDataDir = await keyhold(["recover", join(n1.dataDir, "..")]);
  expect(notDataDir).toMatchObject({
    status: 2,
    stdout: "",
    stderr: expect.stringContaining("not a member's data directory"),
  });

  await n1.stop();
  const begun = await keyhold(["recover", n1.dataDir, "--principal", "ann"]);
  expect(begun).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^[0-9a-f]{16}\.[\w-]{43}\.ann\n$/),
  });
  const path = join(n1.dataDir, "recovered-token");
  expect(statSync(path).mode & 0o777).toBe(0o600);
  const client = createClient({ endpoints: [n3.apiUrl], token: readFileSync(path, "utf8").trim() });
  await startUntilLogged(n1, "once a majority of members approve it");
  expect(await client.identity.whoami()).toMatchObject({
    ok: false,
    error: { code: "unauthenticated" },
  });

  await n2.stop();
  expect(await keyhold(["recover", n2.dataDir, "--approve", begun.stdout.trim()])).toMatchObject({
    status: 0,
    stdout: "",
  });
  await startUntilLogged(n2, "a majority of members approved");
  expect(await client.identity.whoami()).toMatchObject({ ok: true, value: { principal: "ann" } });
  const trail = await client.identity.audit({ limit: 1 });
  expect(trail).toMatchObject({
    ok: true,
    value: { items: [{ action: "identityRecovered", target: "ann", about: ["n1", "n2"] }] },
  });
  // A node logs the approval before it removes the file.
  for (const { dataDir } of [n1, n2])
    await expect.poll(() => existsSync(join(dataDir, "RECOVERY"))).toBe(false);
  client.close();
});

/** Starts a node and waits until it logs `message`. */
async function startUntilLogged(node: TestNode, message: string): Promise<void> {
  node.start();
  await until(
    `${node.id} says ${message}`,
    msMax,
    () => node.lastOutput.includes(message) || undefined,
  );
}
