/** Upgrades the stores of backup locations that the last release has left, in a directory and on S3. */
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { eventually } from "../kit/until.ts";
import { lacks } from "../programs.ts";
import { startMinio } from "../src/node/backup/minio.ts";
import { Site } from "../src/node/backup/site.ts";
import { keyhold } from "../src/tools/cli/command.ts";
import { builtRelease } from "./releases.ts";

const released = builtRelease().main;

async function expectOwnership(site: Site, expected: { owner?: string; rivalStores?: string[] }) {
  await eventually(async () => {
    const { owner, rivalStores } = await site.get("/v1/backups");
    expect({ owner, rivalStores }).toEqual(expected);
  });
  const metrics = await (await fetch(`${site.node.apiUrl}/metrics`)).text();
  expect(metrics).toContain(`\nkeyhold_backup_rival_stores ${expected.rivalStores?.length ?? 0}\n`);
}

describe.each(["a directory", "S3"])("in %s", (kind) => {
  const it = test.skipIf(kind === "S3" && lacks("minio"));
  let minio: Awaited<ReturnType<typeof startMinio>> | undefined;
  beforeAll(async () => {
    if (kind === "S3" && !lacks("minio")) minio = await startMinio();
  }, 90_000);
  afterAll(() => minio?.stop());

  /** A new location, in which production runs on the last release and has a backup. */
  async function newLocation() {
    const url = kind === "S3" ? `s3://backups/${randomUUID()}` : temporaryDirectory();
    const env = { ...minio?.environment, KEYHOLD_BACKUP_TO: url };
    const newSite = () => Site.create(env);
    const takeOver = async (...flags: string[]) => {
      const ended = await keyhold(["snapshot", "take-over", url, ...flags], { env });
      expect(ended).toMatchObject({ status: 0 });
      return ended.stderr;
    };
    const production = await newSite();
    const productionId = await production.serve({}, released);
    await production.backUp("first");
    const restore = { KEYHOLD_RESTORE_FROM: url };
    return { env, restore, newSite, takeOver, production, productionId };
  }

  it("a store that the last release stopped stays stopped until it takes over", async () => {
    const { restore, newSite, takeOver, production, productionId } = await newLocation();
    await production.node.stop();
    const next = await newSite();
    const taking = { KEYHOLD_TAKE_OVER_FROM: productionId };
    const nextId = await next.serve({ ...restore, ...taking }, released);
    await next.backUp("next");
    await production.start({}, released);
    await production.untilReplacedBy(nextId);

    await production.start();
    await eventually(async () => expect(await production.write("late")).toBeDefined());
    // This shows that the node has listed the location.
    await expectOwnership(production, { owner: nextId });
    expect(await production.write("late")).toMatchObject({ replacedBy: nextId });

    await takeOver("--store", productionId, "--replaces", nextId);
    await production.node.untilReady();
    await production.backUp("back");
    await next.untilReplacedBy(productionId);
  });

  it.each([
    ["a recovery", "KEYHOLD_RECOVER_STORE", "first"],
    ["an offline recovery", "", "first"],
    ["an empty start", "KEYHOLD_ABANDON_STORE", undefined],
  ])("%s replaces a store that has only run on the last release", async (_, setting, value) => {
    const { env, production, productionId } = await newLocation();
    const { dataDir } = production.node;
    await production.node.kill();
    if (value === undefined) rmSync(dataDir, { recursive: true });
    if (setting === "")
      expect(await keyhold(["recover-cluster", dataDir], { env })).toMatchObject({ status: 0 });

    const owner = await production.serve({
      ...(setting && { [setting]: productionId }),
      KEYHOLD_TAKE_OVER_FROM: productionId,
    });
    expect(owner).not.toBe(productionId);
    expect(await production.read()).toBe(value);
    await production.backUp("next");
    await expectOwnership(production, { owner });
  });

  it("a restore stops a node of the last release only if it takes over", async () => {
    const { restore, newSite, production, productionId } = await newLocation();
    const next = await newSite();
    await next.start(restore);
    await next.untilWaiting("other_store", `KEYHOLD_TAKE_OVER_FROM=${productionId}`);
    await production.backUp("last");

    const nextId = await next.serve({ ...restore, KEYHOLD_TAKE_OVER_FROM: productionId });
    expect(await next.read()).toBe("last");
    await production.untilReplacedBy(nextId);
  });
});
