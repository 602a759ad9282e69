import fs, { readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Environment } from "../../../../src/node/storage/environment.ts";
import { Reserve } from "../../../../src/node/storage/reserve.ts";
import { intercept, systemError } from "../../../kit/file-calls.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { optionsFor } from "./storage-options.ts";

/** A disk on which no file can grow beyond `bytesMax`. */
async function diskOf(bytesMax: number) {
  intercept(fs, "write", (real, fd, bytes, offset, length, position, done) =>
    position >= bytesMax
      ? done(systemError("ENOSPC"))
      : real(fd, bytes, offset, Math.min(length, bytesMax - position), position, done),
  );
  // The module keeps the `write` that it finds when it loads, so each disk needs a copy of it.
  const copy = `../../../../src/node/storage/reserve.ts?${bytesMax}`;
  return import(/* @vite-ignore */ copy);
}

function reserveIn(Class = Reserve) {
  const path = join(memoryDirectory(), "data.mdb");
  writeFileSync(path, "");
  const reserve = new Class(path);
  onTestFinished(() => reserve.close());
  return { reserve, path };
}

test("a write is rejected only if the disk lacks the space that it needs itself", async () => {
  const { reserve } = reserveIn((await diskOf(300_000)).Reserve);
  await reserve.upTo(300_000);
  await expect(reserve.upTo(300_010)).rejects.toThrow("Free at least 10 bytes");
});

test("a reserve never overwrites what LMDB has appended, and stays a little ahead", async () => {
  const { reserve, path } = reserveIn();
  writeFileSync(path, "pages");
  await reserve.upTo(5);
  expect(statSync(path).size).toBe(5);
  writeFileSync(path, "more pages");
  await reserve.upTo(4_000_000);
  const bytes = readFileSync(path);
  expect(bytes.toString("latin1", 0, 11)).toBe("more pages\0");
  expect(bytes.length).toBeGreaterThanOrEqual(4_500_000);
  expect(bytes.length).toBeLessThan(5_000_000);
});

test("on a nearly full disk, existing tables can be opened but new ones cannot", async () => {
  const disk = await diskOf(200_000);
  await expect(disk.makeSpaceToOpen(memoryDirectory())).rejects.toThrow(
    "Free at least 62144 bytes",
  );
  const { reserve, path } = reserveIn(disk.Reserve);
  await expect(reserve.forNewFile()).rejects.toThrow("Free at least 62144 bytes");
  expect(await disk.makeSpaceToOpen(join(path, ".."))).toEqual({ isNew: false });
});

test("on a full disk, tables can be opened only if their reader table has all its blocks", async () => {
  const directory = memoryDirectory();
  const lock = join(directory, "lock.mdb");
  await (await Environment.open(directory, optionsFor(directory))).close();
  expect(readdirSync(directory).sort()).toEqual(["data.mdb", "lock.mdb"]);
  const disk = await diskOf(0);
  expect(await disk.makeSpaceToOpen(directory)).toEqual({ isNew: false });
  for (const size of [0, 1_000_000]) {
    truncateSync(lock, size);
    await expect(disk.makeSpaceToOpen(directory)).rejects.toThrow("Free at least 8272 bytes");
  }
});
