/** The first start of a data directory that an offline command has written. */
import { expect, test } from "vitest";
import { noLineage, writeLineage } from "../../../../src/node/backup/lineage-file.ts";
import { LocationUnavailable } from "../../../../src/node/backup/location.ts";
import { admitOfflineStore, awaitOwnership } from "../../../../src/node/backup/new-store.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { backupFiles, memoryLocation } from "./memory-location.ts";

const unmounted = () => Promise.reject(new LocationUnavailable("not mounted"));
const byCommand = "keyhold-store-new-owns-5-not-old";

/**
 * Makes a directory of the store `new`. Returns a function that starts its node, and resolves with
 * "starts", or with the wait in which it has stopped the node.
 */
async function madeOffline(origin = { storeId: "old", revision: 7 }, abandonStore = "") {
  const dataDir = memoryDirectory();
  const founding = { origin, chosenBy: "location", abandonStore, revision: 10_000 };
  await writeLineage(dataDir, "new", { ...noLineage, founding });

  return async (files, { before, ...settings } = {}) => {
    const stopping = new AbortController();
    const founder = {
      location: files && memoryLocation(files, before),
      logger: { info() {}, warn() {} },
      signal: stopping.signal,
      onWaiting: (wait) => stopping.abort(wait),
    };
    const node = { nodeId: "n1", dataDir, abandonStore: "", takeOverFrom: "", ...settings };
    return admitOfflineStore("new", node, founder).then(
      () => "starts",
      (error) => error.cause ?? error,
    );
  };
}

test.each([
  ["other_store", 7, {}],
  ["later_backup", 8, { takeOverFrom: "old" }],
  ["backups_unwritable", 7, { takeOverFrom: "old", before: unmounted }],
])("a node that is stopped while it waits with %s waits again", async (reason, revision, how) => {
  const files = new Set(backupFiles("old", revision));
  const start = await madeOffline();
  expect([await start(files, how), await start(files, how)]).toMatchObject([
    { reason },
    { reason },
  ]);
  expect([...files]).toEqual(backupFiles("old", revision));
});

test("only the first start that succeeds needs the location", async () => {
  const files = new Set(backupFiles("old", 7));
  const start = await madeOffline();
  expect(await start(files, { takeOverFrom: "old" })).toBe("starts");
  expect(files).toContain("keyhold-store-new-from-old-r10000");
  expect(await start(files, { before: unmounted })).toBe("starts");
});

test("a node starts once the command has taken over for its store", async () => {
  const start = await madeOffline();
  expect(await start(new Set([...backupFiles("old", 7), byCommand]))).toBe("starts");
});

test("a later backup is given up by the offline command's setting, or by the node's", async () => {
  const files = () => new Set(backupFiles("old", 8));
  const [plain, abandoning] = [await madeOffline(), await madeOffline(undefined, "old")];
  expect(await plain(files(), { takeOverFrom: "old", abandonStore: "old" })).toBe("starts");
  expect(await abandoning(files(), { takeOverFrom: "old" })).toBe("starts");
});

test("a later backup does not hold up a node whose store already makes backups", async () => {
  const files = new Set([...backupFiles("old", 8), byCommand, ...backupFiles("new", 10_000)]);
  expect(await (await madeOffline())(files)).toBe("starts");
});

test("a takeover by the command does not give up production's backups for a clone's data", async () => {
  const files = new Set([...backupFiles("old", 7), "keyhold-store-new-alone", byCommand]);
  const start = await madeOffline({ storeId: "clone", revision: 9_000 });
  expect(await start(files)).toMatchObject({
    reason: "other_store",
    detail: expect.stringContaining("KEYHOLD_ABANDON_STORE=old"),
  });
  expect(await start(files, { abandonStore: "old" })).toBe("starts");
});

test("the other nodes of a store start once one has given up the earlier store", async () => {
  const files = new Set(backupFiles("old", 7));
  const clone = { storeId: "clone", revision: 9_000 };
  const [first, second] = [await madeOffline(clone), await madeOffline(clone)];
  expect(await first(files, { abandonStore: "old", takeOverFrom: "old" })).toBe("starts");
  expect(await second(files)).toBe("starts");
});

test("a node that makes no backups starts at once", async () => {
  expect(await (await madeOffline())(undefined)).toBe("starts");
});

test("a founder that is stopped during its claim does not start", async () => {
  const stopping = new AbortController();
  const location = memoryLocation(new Set(), async () => stopping.abort(new Error("stopped")));
  await expect(
    awaitOwnership({ storeId: "new", takeOverFrom: "" }, { location, signal: stopping.signal }),
  ).rejects.toThrow("stopped");
});

test("a founder of an empty store waits beside an owner, and logs how to replace it", async () => {
  const [stopping, logged] = [new AbortController(), []];
  const founder = {
    location: memoryLocation(new Set(["keyhold-store-old"])),
    logger: { warn: (_, message) => logged.push(message) },
    signal: stopping.signal,
    onWaiting: (wait) => stopping.abort(wait),
  };
  await expect(awaitOwnership({ storeId: "new", takeOverFrom: "" }, founder)).rejects.toMatchObject(
    { cause: { reason: "other_store" } },
  );
  expect(logged).toEqual([
    expect.stringMatching(/belongs to store old .*first empty this cluster's data directories$/),
  ]);
});
