/** What a new store, and a directory that an offline command wrote, wait for before they serve. */
import { hash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { keyhold } from "../../tools/cli/command.ts";
import { Site } from "./site.ts";

const missing = "the directory does not exist";

test("a missing directory makes a founder wait, costs a member only its backups, and is never created", async () => {
  const backups = join(temporaryDirectory(), "backups");
  const site = await Site.create({ KEYHOLD_BACKUP_TO: backups });
  await site.start();
  await site.untilWaiting("backups_unavailable", missing);
  expect(existsSync(backups)).toBe(false);
  mkdirSync(backups);
  await site.node.untilReady();
  await site.backUp("mounted");

  await site.node.stop();
  renameSync(backups, `${backups}.unmounted`);
  await site.serve();
  await site.expectServing();
  await site.untilBackupFails(missing);
  expect(existsSync(backups)).toBe(false);

  renameSync(`${backups}.unmounted`, backups);
  await site.backUp("mounted again");
});

/** A stopped node whose data directory has "old", and whose backups have "new". */
async function survivorBehindBackup() {
  const env = { KEYHOLD_BACKUP_TO: temporaryDirectory() };
  const site = await Site.create(env);
  const { dataDir } = site.node;
  const storeId = await site.serve();
  await site.backUp("old");
  await site.node.stop();
  cpSync(dataDir, `${dataDir}.old`, { recursive: true, filter: (path) => !path.includes("/LOCK") });
  await site.serve();
  await site.backUp("new");
  await site.node.stop();
  rmSync(dataDir, { recursive: true });
  renameSync(`${dataDir}.old`, dataDir);
  return { site, storeId, env };
}

/** The digest of each file, without the lock files that any reader writes. */
function contentsOf(directory: string) {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .map((entry) => ({ entry, path: join(entry.parentPath, entry.name) }))
    .filter(({ path }) => !/lock/i.test(path.slice(directory.length)))
    .map(({ entry, path }) => `${path} ${entry.isFile() ? hash("sha256", readFileSync(path)) : ""}`)
    .sort();
}

test("recover-cluster fails for a survivor that is behind a backup, and changes nothing", async () => {
  const { site, storeId, env } = await survivorBehindBackup();
  const { dataDir } = site.node;
  const contents = () => [dataDir, env.KEYHOLD_BACKUP_TO].map(contentsOf);
  const before = contents();
  expect(await keyhold(["recover-cluster", dataDir], { env })).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(`has the later backup .*KEYHOLD_ABANDON_STORE=${storeId}`),
  });
  expect(contents()).toEqual(before);

  const abandoning = { env: { ...env, KEYHOLD_ABANDON_STORE: storeId } };
  expect(await keyhold(["recover-cluster", dataDir], abandoning)).toMatchObject({ status: 0 });
  await site.serve({ KEYHOLD_TAKE_OVER_FROM: storeId });
  expect(await site.read()).toBe("old");
});

test("a survivor that was recovered without sight of a later backup waits at its first start", async () => {
  const { site, storeId } = await survivorBehindBackup();
  expect(await keyhold(["recover-cluster", site.node.dataDir])).toMatchObject({ status: 0 });
  await site.start({ KEYHOLD_TAKE_OVER_FROM: storeId });
  await site.untilWaiting("later_backup", `KEYHOLD_ABANDON_STORE=${storeId}`);

  await site.serve({ KEYHOLD_TAKE_OVER_FROM: storeId, KEYHOLD_ABANDON_STORE: storeId });
  expect(await site.read()).toBe("old");
});

test.each(["the setting", "the command"])(
  "a directory that was restored offline waits until it takes over with %s",
  async (means) => {
    const url = temporaryDirectory();
    const production = await Site.create({ KEYHOLD_BACKUP_TO: url });
    const old = await production.serve();
    await production.backUp("saved");
    const next = await Site.create({ KEYHOLD_BACKUP_TO: url });
    const flags = ["--to", dirname(next.node.dataDir), "--members", next.member];
    const restored = await keyhold(["snapshot", "restore", url, ...flags]);
    const [, storeId] = /as store (\w+)/.exec(restored.stderr);

    await next.start();
    await next.untilWaiting("other_store", `KEYHOLD_TAKE_OVER_FROM=${old}`);
    expect(readdirSync(url).join()).not.toContain(storeId);
    expect((await production.get("/v1/cluster")).replacedBy).toBeNull();

    if (means === "the setting") await next.start({ KEYHOLD_TAKE_OVER_FROM: old });
    else await keyhold(["snapshot", "take-over", url, "--store", storeId, "--replaces", old]);
    await next.node.untilReady();
    expect(await next.read()).toBe("saved");
    await production.untilReplacedBy(storeId);

    // Only the first start needs the location.
    await next.serve({ KEYHOLD_BACKUP_TO: join(url, "unmounted") });
    await next.expectServing();
  },
);

test("a drill with production's name and peers waits, also while that member restarts", async () => {
  const url = temporaryDirectory();
  const production = await Site.create({ KEYHOLD_BACKUP_TO: url });
  await production.serve();
  await production.backUp("saved");
  const peers = new URL(/=(.*)\|/.exec(production.member)[1]).host;
  const drill = await Site.create({ KEYHOLD_RESTORE_FROM: url, KEYHOLD_PEERS: peers });
  await drill.start();
  await drill.untilWaiting("cannot_join", "n1 already runs");

  await production.serve();
  await production.backUp("restarted");
  await drill.untilWaiting("cannot_join", "n1 already runs");
  expect((await production.get("/v1/cluster")).members).toHaveLength(1);
});
