import fs from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { recoverCluster } from "../../../../src/node/backup/recover-cluster.ts";
import { restoreCluster } from "../../../../src/node/backup/restore.ts";
import { checkSnapshot } from "../../../../src/node/backup/snapshot-reader.ts";
import { writePeersFile } from "../../../../src/node/storage/peers-file.ts";
import { inProcess } from "../../../../src/node/system/files.ts";
import { checkFounding } from "../../../../src/tools/cli/snapshot/founding-check.ts";
import { canTrace, failCalls, replacing, traceFiles } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

/** The tests of `src/node/storage` check the steps within a state. */
const outsideStates = (steps: string[]) => steps.filter((step) => !step.includes(".new/"));

async function restore(directory: string, ids: readonly string[]) {
  const file = {
    masterKeys: undefined,
    async *read() {
      yield Buffer.from(snapshotOf(newStore()).join(""));
    },
  };
  const members = ids.map((id) => ({
    id,
    peerUrl: "http://127.0.0.1:1",
    apiUrl: "http://127.0.0.1:2",
  }));
  await restoreCluster(
    { ...file, ...(await checkSnapshot(file)) },
    { directory, clusterName: "c", members, revision: 1_000, wallTimeMs: 9, delaysLocks: true },
  );
}

test.each(["", "/a/b", "/missing/../a"])(
  "a restore to drop%s succeeds although drop cannot be read",
  async (path) => {
    const drop = join(memoryDirectory(), "drop");
    fs.mkdirSync(drop);
    failCalls(fs, "openSync", "EACCES", /drop$/);
    await restore(drop + path, ["m1"]);
    expect(fs.readdirSync(join(drop, path, "m1"))).toContain("IDENTITY");
  },
);

const check = (origin) => checkFounding(origin, { chosenBy: "location", s3: {} });

test("a restore fails if its parent directory has an I/O error, and leaves nothing", async () => {
  const parent = join(memoryDirectory(), "parent");
  fs.mkdirSync(parent);
  failCalls(fs, "openSync", "EIO", /parent$/);
  await expect(restore(parent, ["m1"])).rejects.toThrow("EIO");
  expect(fs.readdirSync(parent)).toEqual([]);
});

describe.runIf(canTrace)("when the call resolves", () => {
  test("a backup and its name are durable, and a large one was synced in parts", async () => {
    const root = memoryDirectory();
    fs.mkdirSync(join(root, "to"));
    const location = directoryLocation(join(root, "to"), () => inProcess);
    const write = (name: string, sizes: number[]) =>
      traceFiles(root, () =>
        location.write(
          name,
          sizes.map((size) => Buffer.alloc(size)),
        ),
      );
    expect(await write("a", [1, 1])).toEqual(["write to/a", "sync to/a", "sync to"]);
    expect(await write("b", [16 * 1024 * 1024, 1, 1])).toEqual([
      "write to/b",
      "sync to/b",
      "write to/b",
      "sync to/b",
      "sync to",
    ]);
  });

  test("each restored data directory is durable, with its state before its identity", async () => {
    const root = memoryDirectory();
    const steps = outsideStates(await traceFiles(root, () => restore(root, ["m1", "m2", "m3"])));
    for (const id of ["m1", "m2", "m3"]) {
      const state = `${id}/state-00000001`;
      expect(steps.filter((step) => step.includes(id))).toEqual([
        `mkdir ${id}`,
        `mkdir ${state}.new`,
        `sync ${state}.new`,
        `rename ${state}.new ${state}`,
        `sync ${id}`,
        ...replacing(`${id}/IDENTITY`),
      ]);
      expect(steps.slice(steps.indexOf(`mkdir ${id}`))).toContain("sync .");
    }
  });

  test("a recovered cluster is durable, with its state before its identity", async () => {
    const parent = memoryDirectory();
    await restore(parent, ["m1"]);
    const root = join(parent, "m1");
    writePeersFile(root, new Map());
    const steps = outsideStates(
      await traceFiles(root, () =>
        recoverCluster(root, { clusterName: "c", delaysLocks: true, check }),
      ),
    );
    expect(steps.slice(steps.indexOf("mkdir state-00000002.new") + 1)).toEqual([
      "sync state-00000002.new",
      "rename state-00000002.new state-00000002",
      "sync .",
      "remove PEERS",
      ...replacing("LINEAGE"),
      ...replacing("IDENTITY"),
    ]);
  });
});
