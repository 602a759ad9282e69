import { describe, expect, test } from "vitest";
import { findInCatalog, readCatalog } from "../../../../src/node/backup/catalog.ts";
import { readLineage, writeLineage } from "../../../../src/node/backup/lineage-file.ts";
import { LocationUnavailable } from "../../../../src/node/backup/location.ts";
import { claim, readOwnership, recordTakeover } from "../../../../src/node/backup/takeover.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { backupFiles, memoryLocation, startCheck } from "./memory-location.ts";

const claimAs = (storeId, files, takeOverFrom = "") =>
  claim(
    memoryLocation(files),
    { storeId, from: { storeId: "old", revision: 9 } },
    { takeOverFrom, wallTimeMs: 5 },
  );

async function takeOverAs(storeId, files) {
  const location = memoryLocation(files);
  await recordTakeover(location, await readOwnership(location), { storeId, wallTimeMs: 5 });
}

async function restored(files, chosen = "") {
  const location = memoryLocation(files);
  return findInCatalog(location, await readCatalog(location), chosen);
}

async function checked(storeId, files, lineage) {
  const node = { storeId, lineage };
  const check = startCheck(node, memoryLocation(files));
  await check.check();
  const mayBackUp = await check.permitBackup().then(
    () => true,
    () => false,
  );
  return { replacedBy: node.lineage.replacedBy, mayBackUp, ...check.status };
}

describe("a new store", () => {
  test("writes nothing to the location of another, and says how to go on", async () => {
    const files = new Set(backupFiles("old", 7));
    expect(await claimAs("new", files)).toMatch(
      /^\/b belongs to store old .*KEYHOLD_TAKE_OVER_FROM=old\./,
    );
    expect(await claimAs("new", files, "typo")).toContain("names store typo, which is not current");
    expect([...files]).toEqual(backupFiles("old", 7));
  });

  test("takes over with the files that the last release reads, and its setting then acts no more", async () => {
    const files = new Set(backupFiles("old", 7));
    expect(await claimAs("new", files, "old")).toBeUndefined();
    expect([...files].slice(2)).toEqual([
      "keyhold-store-new-from-old-r9",
      "keyhold-store-new-alone",
      "keyhold-store-new-owns-5-not-old",
      "keyhold-store-new-owns-5",
    ]);
    expect(await claimAs("again", files, "old")).toMatch(/already replaced.*_FROM=new\./);
    expect((await restored(files)).name, "until it has a backup").toBe(backupFiles("old", 7)[0]);
  });

  test("does not take a location back that the operator has returned to the old store", async () => {
    const files = new Set([
      ...backupFiles("old", 7),
      "keyhold-store-new-owns-5-not-old",
      "keyhold-store-old-owns-6",
    ]);
    expect(await claimAs("new", files, "old")).toContain("belongs to store old");
  });

  test("fails if the location does not list what it wrote", async () => {
    const location = { ...memoryLocation(new Set()), list: async () => [] };
    await expect(
      claim(location, { storeId: "new" }, { takeOverFrom: "", wallTimeMs: 5 }),
    ).rejects.toThrow("does not list");
  });
});

describe("a store that runs", () => {
  test("loses only its backups to the owner of its location", async () => {
    const files = new Set(backupFiles("other", 7));
    expect(await checked("own", files)).toEqual({
      replacedBy: null,
      mayBackUp: false,
      owner: "other",
      rivalStores: ["other"],
    });
    expect(files.size).toBe(2);
  });

  test("claims an empty location, unless it still waits for its state", async () => {
    const files = new Set();
    await startCheck({ storeId: "own" }, memoryLocation(files), { hasState: () => false }).check();
    expect(files.size).toBe(0);
    expect(await checked("own", files)).toEqual({
      replacedBy: null,
      mayBackUp: true,
      owner: "own",
    });
  });

  test("takes over a location that only one of its founders has, once", async () => {
    const files = new Set(backupFiles("old", 7));
    const node = { storeId: "new" };
    const check = startCheck(node, memoryLocation(files), { takeOverFrom: "old" });
    await check.check();
    expect((await checked("old", files)).replacedBy).toBe("new");
    files.add("keyhold-store-old-owns-900000000000000");
    await check.check();
    expect(node.lineage.replacedBy).toBe("old");
  });

  test.each([
    ["is empty", []],
    ["is from before the takeover", ["keyhold-store-own-owns-4"]],
    ["has only its own backups", backupFiles("own", 7)],
  ])("stays replaced if a listing %s", async (_, names) => {
    const files = new Set(names);
    expect(await checked("own", files, { replacedBy: "new", takeover: 5 })).toMatchObject({
      replacedBy: "new",
      mayBackUp: false,
    });
    expect([...files]).toEqual(names);
  });

  test("serves on, and makes no backup, while its location cannot be listed", async () => {
    const node = { storeId: "own" };
    const check = startCheck(
      node,
      memoryLocation(new Set(), () => Promise.reject(new LocationUnavailable("no route"))),
    );
    await check.check();
    expect(node.lineage.replacedBy).toBeNull();
    await expect(check.permitBackup()).rejects.toThrow("no route");
  });
});

describe("a store that has taken its location back", () => {
  const history = [
    ...backupFiles("first", 7),
    "keyhold-store-own-owns-4-not-first",
    "keyhold-store-trial-owns-5-not-own",
    "keyhold-store-own-owns-6-not-trial",
  ];

  /** What a node reads from its data directory after it has listed the whole history. */
  async function remembered() {
    const [node, dataDir] = [{ storeId: "own" }, memoryDirectory()];
    await startCheck(node, memoryLocation(new Set(history))).check();
    await writeLineage(dataDir, "own", node.lineage);
    return readLineage(dataDir, "own");
  }

  test.each([
    ["trial", history.slice(0, -1), undefined],
    ["first", history.slice(0, 2), ["first"]],
  ])("serves on while a stale listing belongs to %s", async (owner, stale, rivalStores) => {
    const [node, files] = [{ storeId: "own" }, new Set(history)];
    const check = startCheck(node, memoryLocation(files));
    await check.check();
    for (const name of history.slice(stale.length)) files.delete(name);
    await expect(check.permitBackup()).rejects.toThrow(
      RegExp(`has seen a later takeover.* --store own --replaces ${owner}$`),
    );
    expect([node.lineage.replacedBy, check.status]).toEqual([null, { owner, rivalStores }]);
    expect(await checked("own", files, await remembered()), "after a restart").toEqual({
      replacedBy: null,
      mayBackUp: false,
      owner,
      rivalStores,
    });

    for (const name of history) files.add(name);
    await check.permitBackup();
  });

  test("is not stopped again if 2.0.0 has stored only the number of its takeover", async () => {
    const lineage = { replacedBy: null, takeover: 6 };
    expect((await checked("own", new Set(history.slice(0, -1)), lineage)).replacedBy).toBeNull();
    expect((await checked("own", new Set(), lineage)).mayBackUp).toBe(true);
  });

  test("makes backups in a new or an emptied location, and alerts in another store's", async () => {
    expect((await checked("own", new Set(), await remembered())).mayBackUp).toBe(true);
    const foreign = new Set(["keyhold-store-other-owns-2"]);
    expect((await checked("own", foreign, await remembered())).rivalStores).toEqual(["other"]);
  });

  test.each([
    ["a later takeover", "trial", [...history, "keyhold-store-trial-owns-7-not-own"]],
    ["one at the same moment", "first", [...history, "keyhold-store-first-owns-6-not-trial"]],
    ["one with a slow clock in a new location", "next", ["keyhold-store-next-owns-2-not-own"]],
  ])("is stopped by %s", async (_, replacedBy, names) => {
    expect(await checked("own", new Set(names), await remembered())).toMatchObject({ replacedBy });
  });

  test("does not forget its takeover for an earlier one of its own, or write it again", async () => {
    const lineage = await remembered();
    for (const names of [history.slice(0, 3), history]) {
      const node = { storeId: "own", lineage };
      await startCheck(node, memoryLocation(new Set(names))).check();
      expect(node.lineage).toBe(lineage);
    }
  });
});

describe("a location of 1.3.0 without a takeover", () => {
  const marks = [
    "keyhold-store-a",
    "keyhold-store-a-at-0123456789ab",
    "keyhold-store-b-from-a-r5000",
  ];
  const inTurn = [...marks, ...backupFiles("a", 7, 1), ...backupFiles("b", 5_000, 2)];
  const shared = [...inTurn, ...backupFiles("a", 8, 3), "keyhold-store-a-outlives-b"];

  test("keeps the backups of the one store that still writes there, without an alert", async () => {
    expect(await checked("b", new Set(inTurn))).toEqual({ replacedBy: null, mayBackUp: true });
  });

  test("stops neither of two stores that write there, and alerts both", async () => {
    const both = { replacedBy: null, mayBackUp: true };
    expect(await checked("a", new Set(shared))).toEqual({ ...both, rivalStores: ["b"] });
    expect(await checked("b", new Set(shared))).toEqual({ ...both, rivalStores: ["a"] });
  });

  test("is restored only from the store that is named", async () => {
    expect((await restored(new Set(shared))).choice).toMatch(/several stores.*: b \(.*, a \(/);
    const { name, choice } = await restored(new Set(shared), "a");
    expect([name, choice]).toEqual([backupFiles("a", 8, 3)[0], undefined]);
  });

  test("takes the backups of the other store, and not its service, when one takes over", async () => {
    const files = new Set(shared);
    await takeOverAs("a", files);
    expect(await checked("a", files)).toEqual({ replacedBy: null, mayBackUp: true, owner: "a" });
    expect(await checked("b", files)).toEqual({
      replacedBy: null,
      mayBackUp: false,
      owner: "a",
      rivalStores: ["a"],
    });
  });

  test("keeps a store stopped that 1.3.0 had stopped, until it takes over", async () => {
    const lineage = { replacedBy: "b", takeover: 0 };
    expect((await checked("a", new Set(shared), lineage)).replacedBy).toBe("b");
    expect(
      (await checked("a", new Set([...shared, "keyhold-store-a-owns-5"]), lineage)).replacedBy,
    ).toBeNull();
  });
});

describe("a location in which 1.3.0 restored a store after a takeover, and without another", () => {
  const names = [
    ...backupFiles("a", 7, 1),
    ...backupFiles("b", 5_000, 2),
    "keyhold-store-b-owns-5-not-a",
    ...backupFiles("c", 9_000, 3),
  ];

  test("keeps the backups of the later store, and stops only the replaced one", async () => {
    expect(await checked("c", new Set(names))).toEqual({ replacedBy: null, mayBackUp: true });
    expect(await checked("b", new Set(names))).toMatchObject({ replacedBy: null, mayBackUp: true });
    expect(await checked("a", new Set(names))).toEqual({ replacedBy: "b", mayBackUp: false });
  });

  test("is restored only from the store that is named", async () => {
    expect((await restored(new Set(names))).choice).toMatch(/several stores.*: c \(.*, b \(/);
    expect((await restored(new Set(names), "c")).name).toBe(backupFiles("c", 9_000, 3)[0]);
  });

  test("lets no setting stop a store that it does not name", async () => {
    const files = new Set(names);
    expect(await claimAs("new", files, "a")).toContain("already replaced");
    expect(await claimAs("new", files, "c")).toMatch(
      /would also stop store b.* --store c --replaces b$/,
    );
    expect([...files]).toEqual(names);

    await takeOverAs("c", files);
    expect(await claimAs("new", files, "c")).toBeUndefined();
    expect((await checked("c", files)).replacedBy).toBe("new");
  });
});
