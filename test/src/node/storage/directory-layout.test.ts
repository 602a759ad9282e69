import fs, { mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  beginState,
  ensureDirectory,
  removeOldStates,
  setAside,
} from "../../../../src/node/storage/directory.ts";
import { DiskFull } from "../../../../src/node/storage/errors.ts";
import { Reserve } from "../../../../src/node/storage/reserve.ts";
import { failCalls, intercept } from "../../../kit/file-calls.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";

test("a directory is created with its parents and mode 0700, and an existing one is left unchanged", () => {
  const folder = join(temporaryDirectory(), "a", "b");
  for (let i = 0; i < 2; i++) ensureDirectory(folder);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
});

/** A file where a directory should be. */
function file(): string {
  const path = join(temporaryDirectory(), "file");
  writeFileSync(path, "");
  return path;
}

test.each([
  { name: "below /proc", path: () => "/proc/keyhold/n1" },
  { name: "in the place of a file", path: () => file() },
  { name: "below a file", path: () => join(file(), "n1") },
  {
    name: "with a name that no file system takes",
    path: () => join(temporaryDirectory(), "x".repeat(300)),
  },
])("a folder $name is refused within a moment, by name", ({ path }) => {
  const folder = path();
  expect(() => ensureDirectory(folder)).toThrow(`the data directory ${folder} cannot be used`);
});

test("a reserve appends zeros to the file, and reports a full disk", async () => {
  const path = join(temporaryDirectory(), "data");
  writeFileSync(path, "data");
  const reserve = new Reserve(path);
  await reserve.upTo(100_000);
  expect(statSync(path).size).toBeGreaterThanOrEqual(100_000);
  reserve.close();
  // A device that is always full.
  const full = new Reserve("/dev/full");
  await expect(full.upTo(1)).rejects.toThrow(DiskFull);
  full.close();
});

test("a directory that another node creates at the same moment is used", () => {
  const folder = join(temporaryDirectory(), "a");
  intercept(fs, "mkdirSync", (real, ...args) => {
    real(...args);
    real(...args);
  });
  ensureDirectory(folder);
  expect(readdirSync(folder)).toEqual([]);
});

test.each(["mkdirSync", "writeSync", "fsyncSync"])(
  "a directory is rejected with the reason if %s fails",
  (call) => {
    const folder = join(temporaryDirectory(), call === "mkdirSync" ? "a" : "");
    failCalls(fs, call, "EROFS");
    expect(() => ensureDirectory(folder)).toThrow("cannot be used: EROFS");
  },
);

test("only the named state is set aside, and never the current one", () => {
  const folder = temporaryDirectory();
  for (const number of [1, 2, 3, 4]) mkdirSync(join(folder, `state-0000000${number}`));
  for (const number of [2, 2, 4]) setAside(folder, number);
  expect(readdirSync(folder).sort()).toEqual([
    "damaged-00000002",
    "state-00000001",
    "state-00000003",
    "state-00000004",
  ]);
});

test("a new state gets a number above that of an unfinished one", async () => {
  const folder = temporaryDirectory();
  for (const number of [1, 2]) expect((await beginState(folder)).number).toBe(number);
  await removeOldStates(folder);
  expect(readdirSync(folder).sort()).toEqual(["state-00000001.new", "state-00000002.new"]);
});
