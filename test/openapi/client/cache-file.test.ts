import { mkdirSync, readdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { cacheFile } from "../../../openapi/node/cache-file.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";

test("copies of the module that write one cache at once all succeed, and leave one whole text", async () => {
  const directory = temporaryDirectory();
  const path = join(directory, "cache");
  const copy = await import("../../../openapi/node/cache-file.ts?copy");
  expect(copy.cacheFile).not.toBe(cacheFile);
  const texts = ["aaaa", "bbb", "cc", "d"];
  await Promise.all(
    texts.map((text, at) => (at % 2 ? cacheFile : copy.cacheFile)(path).write(text)),
  );
  expect(texts).toContain(await cacheFile(path).read());
  expect(readdirSync(directory)).toEqual(["cache"]);
});

test("a write that fails leaves no draft", async () => {
  const directory = temporaryDirectory();
  mkdirSync(join(directory, "cache"));
  await expect(cacheFile(join(directory, "cache")).write("a")).rejects.toThrow("EISDIR");
  expect(readdirSync(directory)).toEqual(["cache"]);
});

test("a write removes only the old drafts of its own file", async () => {
  const directory = temporaryDirectory();
  for (const name of ["cache.0123456789ab.new", "cache.new", "other.0123456789ab.new"]) {
    writeFileSync(join(directory, name), "");
    utimesSync(join(directory, name), 0, 0);
  }
  writeFileSync(join(directory, "cache.ffffffffffff.new"), "");
  await cacheFile(join(directory, "cache")).write("a");
  expect(readdirSync(directory).sort()).toEqual([
    "cache",
    "cache.ffffffffffff.new",
    "cache.new",
    "other.0123456789ab.new",
  ]);
});
