import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import { backupName } from "../../../src/backup/catalog.ts";
import { survivorMark } from "../../../src/bootstrap/restoring-founder.ts";
import { EarlierBackups } from "../../../src/server/earlier-backups.ts";

const [first, second] = ["1111111111111111", "2222222222222222"];
const files = [
  { name: backupName({ storeId: first, revision: 70, createdAtMs: 1 }), bytes: 1 },
  { name: backupName({ storeId: second, revision: 5_000, createdAtMs: 2 }), bytes: 1 },
];
const none = { restoreFrom: "", recoverStore: "", abandonStore: "", takeOverFrom: "" };
const empty = { a: "1", b: "2" };

/** Resolves once the first listing has ended, if it ever does. */
async function listed(list, settings = {}) {
  const earlier = new EarlierBackups({ url: "/backups", list }, { ...none, ...settings });
  earlier.blockerFor(undefined);
  await nextIteration();
  return earlier;
}

test("empty nodes found a cluster if the location is empty, or if there is none", async () => {
  expect((await listed(async () => [])).foundingBlocker(empty)).toBeUndefined();
  expect(new EarlierBackups(undefined, none).foundingBlocker(empty)).toBeUndefined();
});

test.each([
  ["fails", () => Promise.reject(new Error("access denied")), "access denied"],
  ["hangs", () => new Promise(() => {}), "no response yet"],
])(
  "a listing that %s does not count as empty, even with a store to abandon",
  async (_, list, why) => {
    expect((await listed(list, { abandonStore: first })).foundingBlocker(empty)?.detail).toContain(
      why,
    );
  },
);

test("a listing that hangs is not started again", async () => {
  let calls = 0;
  const earlier = await listed(() => new Promise(() => calls++));
  earlier.foundingBlocker(empty);
  expect(calls).toBe(1);
});

test.each([
  ["", false],
  [first, false],
  [second, true],
])(
  "with the store %j abandoned, an empty start and an older snapshot are allowed: %s",
  async (abandonStore, isAllowed) => {
    const earlier = await listed(async () => files, { abandonStore });
    const expected = isAllowed
      ? undefined
      : expect.stringContaining(`KEYHOLD_ABANDON_STORE=${second}`);
    expect(earlier.foundingBlocker(empty)?.detail).toEqual(expected);
    expect(earlier.blockerFor({ storeId: first, revision: 70 })?.detail).toEqual(expected);
  },
);

test("any snapshot of the latest store may be restored, and one that is later than all backups", async () => {
  const earlier = await listed(async () => files);
  expect(earlier.blockerFor({ storeId: second, revision: 4_000 })).toBeUndefined();
  expect(earlier.blockerFor({ storeId: "3333333333333333", revision: 9_000 })).toBeUndefined();
});

test("nodes that are set to recover a store never start empty", () => {
  const earlier = new EarlierBackups(undefined, {
    ...none,
    recoverStore: first,
    abandonStore: second,
  });
  expect(earlier.foundingBlocker({ a: "1-restoring" })?.detail).toContain(
    `no node has a log of store ${first}`,
  );
  expect(
    earlier.foundingBlocker({ a: "1", b: survivorMark({ storeId: first, term: 1, index: 1 }) }),
  ).toBeUndefined();
});

test.each([
  ["3333333333333333", "has no file of store 3333333333333333"],
  [second, "which is a copy"],
])("a takeover from store %s waits, and says why: %s", async (takeOverFrom, why) => {
  const outlived = { name: `keyhold-store-${first}-outlives-${second}`, bytes: 0 };
  const earlier = await listed(async () => [...files, outlived], { takeOverFrom });
  expect(earlier.blockerFor({ storeId: first, revision: 70 }).detail).toContain(why);
});

test("nodes with the setting of an earlier recovery name the store that a restore replaces", async () => {
  const own = files.filter(({ name }) => name.includes(second));
  const earlier = await listed(async () => own, { recoverStore: first });
  expect(earlier.foundingBlocker({ a: "1" }).detail).toContain(`KEYHOLD_TAKE_OVER_FROM=${second}`);
});

test("nodes that wait because of a copy's backups also name the owner", async () => {
  const outlived = { name: `keyhold-store-${first}-outlives-${second}`, bytes: 0 };
  const earlier = await listed(async () => [...files, outlived], { abandonStore: "3".repeat(16) });
  expect(earlier.foundingBlocker(empty).detail).toMatch(new RegExp(`is a copy.*${first}`));
});
