import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { newKey } from "../../src/node/security/encryption.ts";
import { Environment } from "../../src/node/storage/environment.ts";
import { encodedIn, RecordEncoder } from "../../src/node/storage/records.ts";
import { runbooksOf } from "../docs/pages.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { metricOf, mismatchesAfterPass } from "./state-checks.ts";

/**
 * Changes a value in a stopped node's data file and gives the row a valid checksum, as a bug or bad
 * memory would.
 */
async function falsify(dataDir: string, key: string): Promise<void> {
  const state = readdirSync(dataDir).find((name) => /^state-\d{8}$/.test(name));
  const environment = await Environment.open(join(dataDir, String(state)), {
    mapSizeBytes: 2 ** 30,
  });
  const row = Buffer.from(encodedIn(environment.tables.config.get(key), "config", key));
  row.write("evil", row.indexOf("good"));
  await environment.tables.config.put(key, new RecordEncoder().wrap(row, "config", key));
  await environment.close();
}

test("a replica with a falsified value is repaired and keeps the evidence, and one with its own encryption key is left alone", async () => {
  await using cluster = await TestCluster.start({
    steady: true,
    environment: { KEYHOLD_STATE_CHECK_INTERVAL_MS: "100" },
  });
  const [victim] = cluster.nodes;
  const client = createClient({ endpoints: cluster.urls });
  onTestFinished(() => client.close());
  await client.config.put("key", "good");

  const keyFile = join(temporaryDirectory(), "master.key");
  writeFileSync(keyFile, newKey().toString("hex"), { mode: 0o600 });
  const { node: encrypted, member } = await cluster.newcomer("n4");
  expect(await client.cluster.addLearner(member)).toMatchObject({ ok: true });
  encrypted.start(undefined, { KEYHOLD_ENCRYPTION_KEY_FILE: keyFile });
  await encrypted.untilReady();
  const nodes = [...cluster.nodes, encrypted];
  for (const node of nodes) await expect.poll(() => metricOf(node, "keyhold_keys")).toBe(1);
  expect(await mismatchesAfterPass(nodes)).toEqual([0, 0, 0, 0]);

  await victim.stop();
  await falsify(victim.dataDir, "key");
  await cluster.startAll();
  let written = 0;
  const isRepaired = async () => {
    expect(await client.config.put("count", ++written)).toMatchObject({ ok: true });
    return (await metricOf(victim, "keyhold_state_repairs_total")) === 1;
  };
  await expect.poll(isRepaired, { timeout: 120_000 }).toBe(true);
  expect(await mismatchesAfterPass(nodes)).toEqual([1, 0, 0, 0]);
  await expect
    .poll(() => victim.lastOutput)
    .toContain("a snapshot has replaced the state that a majority contradicted");
  const setAside = () => readdirSync(victim.dataDir).filter((name) => name.startsWith("damaged-"));
  await expect.poll(setAside).toHaveLength(1);
  const evidence = join(victim.dataDir, String(setAside()[0]));
  expect([
    existsSync(join(evidence, "DIVERGED")),
    readFileSync(join(evidence, "data.mdb")).includes("evil"),
  ]).toEqual([true, true]);

  await victim.stop();
  await cluster.startAll();
  const read = async (key: string) =>
    (await fetch(`${victim.apiUrl}/v1/config/${key}?raw=true`)).text();
  expect([await read("key"), await read("count")]).toEqual([
    expect.stringContaining("good"),
    String(written),
  ]);
});

test("the manual's steps get a key back from the encrypted state that a wrong majority has replaced", async () => {
  const cwd = temporaryDirectory();
  const encryption = { KEYHOLD_ENCRYPTION_KEY_FILE: join(cwd, "master.key") };
  writeFileSync(encryption.KEYHOLD_ENCRYPTION_KEY_FILE, newKey().toString("hex"), { mode: 0o600 });
  await using cluster = await TestCluster.start({
    steady: true,
    // A node would replay an earlier comparison with its changed state, and be outvoted itself.
    environment: { KEYHOLD_STATE_CHECK_INTERVAL_MS: "0", ...encryption },
  });
  const [healthy, ...majority] = cluster.nodes;
  const client = createClient({ endpoints: cluster.urls });
  onTestFinished(() => client.close());
  for (const key of ["lost", "kept"]) await client.config.put(key, "good");
  for (const node of cluster.nodes) await expect.poll(() => metricOf(node, "keyhold_keys")).toBe(2);
  for (const node of majority) {
    await node.stop();
    const environment = await Environment.open(join(node.dataDir, "state-00000001"), {
      mapSizeBytes: 2 ** 30,
    });
    expect(environment.tables.config.removeSync("lost")).toBe(true);
    await environment.close();
  }
  await healthy.stop();
  for (const node of cluster.nodes)
    node.start(undefined, { KEYHOLD_STATE_CHECK_INTERVAL_MS: "100" });
  await expect
    .poll(() => readdirSync(healthy.dataDir), { timeout: 120_000 })
    .toContain("damaged-00000001");
  expect(await client.config.get("lost")).toMatchObject({ error: { code: "key_not_found" } });

  const runbooks = runbooksOf("docs/operations/troubleshooting.md");
  const { member } = await cluster.newcomer("copy");
  const run = (commands: string, settings: object) => {
    const local = commands
      .replaceAll(
        /7801|7901/g,
        (port) => new URL(port === "7801" ? member.apiUrl : member.peerUrl).port,
      )
      .replaceAll("/var/lib/keyhold", healthy.dataDir)
      .replaceAll(/^(exec )?keyhold /gm, `$1"${process.execPath}" "${keyholdMain}" `);
    const env = { PATH: process.env.PATH, HOME: cwd, ...settings };
    return promisify(execFile)("bash", ["--norc", "-ec", local], { cwd, env });
  };
  await run(runbooks.get("copy-set-aside"), encryption);
  const copy = run(`exec ${runbooks.get("serve-set-aside")}`, encryption);
  onTestFinished(() => void copy.child.kill("SIGKILL"));
  await expect.poll(async () => (await fetch(`${member.apiUrl}/readyz`)).status).toBe(200);
  await run(runbooks.get("import-set-aside"), { KEYHOLD_ENDPOINTS: cluster.urls.join() });
  copy.child.kill();
  await copy;
  expect(await client.config.get("lost")).toMatchObject({ value: { value: "good" } });
});
