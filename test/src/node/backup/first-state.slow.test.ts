/** Restores and recoveries of a cluster of one, in this process. The runbooks' tests use several. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { backupName } from "../../../../src/node/backup/catalog.ts";
import { loadSettings } from "../../../../src/node/settings/settings.ts";
import type { RunningNode } from "../../../../src/server/host.ts";
import { startNode } from "../../../../src/server/start-node.ts";
import { call } from "../../../cluster/rest.ts";
import { freePorts } from "../../../kit/ports.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

const lost = "5f0c2a9e41d7b368";
/** Above any revision that a restore derives from the clock. */
const farAhead = 5e15;

/** Returns a function that starts or restarts one node, and resolves once it responds to reads. */
async function newNode() {
  const [peerPort, apiPort] = await freePorts(2);
  const own = {
    nodeId: "n1",
    dataDir: memoryDirectory(),
    peerPort,
    apiPort,
    peers: `127.0.0.1:${peerPort}`,
    clusterSize: 1,
    tickMs: 10,
    mapBytesMax: 512 * 1024 * 1024,
  };
  const env = { KEYHOLD_PEER_SECRET: "a-secret-that-only-this-one-test-uses" };
  let running: RunningNode | undefined;
  onTestFinished(() => running?.stop());

  return async (flags) => {
    await running?.stop();
    running = undefined;
    const settings = loadSettings({ flags: { ...own, ...flags }, env, readText: () => "" });
    expect(settings.error).toBeUndefined();
    const logged = [];
    const log = (_, message) => logged.push(message);
    const logger = { debug() {}, info: log, warn: log, error: log };
    running = await startNode(settings.value, {
      logger,
      onFatal: expect.unreachable,
      onRetired: expect.unreachable,
    });
    const send = (method, path, json) =>
      call(running.apiUrl, {
        method,
        path: `/v1/${path}`,
        json,
        headers: { connection: "close" },
        timeoutMs: 30_000,
      });
    const { storeId, revision } = (await send("GET", "cluster")).body;
    return { send, storeId, revision, log: () => logged.join("\n") };
  };
}

/** Adds a backup with the key `saved` and the held lock `job`, and returns its path. */
function addBackup(directory, { revision = 2, isVerified = true, edit = (text) => text } = {}) {
  const machine = newStore(lost);
  machine.do(make.put("saved", "1"));
  machine.do(make.acquire("job", { ttlMs: 600_000 }));
  const path = join(directory, backupName({ storeId: lost, revision, createdAtMs: 1 }));
  writeFileSync(path, edit(snapshotOf(machine).join("")));
  if (isVerified) writeFileSync(`${path}.verified`, "");
  return path;
}

test("a node restores once, above every revision that it sees, and delays the locks that were held", async () => {
  const [restoreFrom, backupTo, start] = [memoryDirectory(), memoryDirectory(), await newNode()];
  addBackup(restoreFrom);
  addBackup(backupTo, { revision: farAhead, isVerified: false });
  const { send, storeId, revision, log } = await start({
    restoreFrom,
    backupTo,
    takeOverFrom: lost,
  });
  expect(revision).toBeGreaterThan(farAhead);
  expect(readdirSync(restoreFrom)).toContain(`keyhold-restored-r${revision}`);
  expect(readdirSync(backupTo)).toContain(`keyhold-store-${storeId}-from-${lost}-r${revision}`);
  expect(log()).toMatch(/has no .verified file.*restored a backup/s);
  expect(log()).not.toMatch(/leave its writes out|not encrypted|ABANDON/);
  expect((await send("POST", "locks/job/acquire", { ttlMs: 5_000 })).status).toBe(409);
  expect((await send("DELETE", "config/saved")).status).toBe(200);

  const again = await start({ restoreFrom });
  expect([again.storeId, (await again.send("GET", "config/saved")).status]).toEqual([storeId, 404]);
});

test("a damaged backup stops the node, which never starts empty instead", async () => {
  const [restoreFrom, start] = [memoryDirectory(), await newNode()];
  addBackup(restoreFrom, { edit: (text) => text.slice(0, -5) });
  await expect(start({ restoreFrom })).rejects.toMatchObject({
    exitCode: 78,
    message: expect.stringMatching(/KEYHOLD_RESTORE_FROM.*incomplete/),
  });
  await expect(start({})).rejects.toThrow("no longer set");

  addBackup(restoreFrom);
  const { send } = await start({ restoreFrom });
  expect((await send("GET", "config/saved")).status).toBe(200);
});

test("a recovery keeps the log's writes in a new store, once", async () => {
  const start = await newNode();
  const old = await start({});
  await old.send("PUT", "config/logged", { value: 1 });
  const recovered = await start({ recoverStore: old.storeId });
  expect(recovered.storeId).not.toBe(old.storeId);
  expect((await recovered.send("GET", "config/logged")).status).toBe(200);

  const again = await start({ recoverStore: old.storeId });
  expect([again.storeId, again.log()]).toEqual([
    recovered.storeId,
    expect.stringContaining("names another store"),
  ]);
});

test("a takeover stops a running store, also after a restart without its location", async () => {
  const [backupTo, startOld, startNew] = [memoryDirectory(), await newNode(), await newNode()];
  const old = await startOld({ backupTo, backupIntervalMs: 1_000 });
  const write = async ({ send }) => (await send("PUT", "config/a", { value: 1 })).body;
  expect(await write(old)).toMatchObject({ version: 1 });
  await until(() => old.log().includes("backup verified"));

  const next = await startNew({ backupTo, abandonStore: old.storeId, takeOverFrom: old.storeId });
  expect(next.log()).toContain("started an empty store");
  expect(await write(next)).toMatchObject({ version: 1 });
  expect(await until(async () => (await write(old)).replacedBy)).toBe(next.storeId);
  const again = await startOld({});
  expect([await write(again), again.log()]).toMatchObject([
    { replacedBy: next.storeId },
    expect.stringContaining(`store ${next.storeId} has replaced`),
  ]);
});
