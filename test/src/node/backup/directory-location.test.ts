import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { inProcess } from "../../../../src/node/system/files.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";

/** Lists the files a1 and a2 beside the directory a3, and calls `meanwhile` between the two. */
async function listWhile(meanwhile) {
  const directory = join(temporaryDirectory(), "backups");
  mkdirSync(join(directory, "a3"), { recursive: true });
  for (const name of ["a1", "a2", "b"]) writeFileSync(join(directory, name), "x");
  async function call(name, path) {
    if (path === join(directory, "a2")) meanwhile(directory);
    return inProcess.call(name, path);
  }
  return directoryLocation(directory, () => ({ ...inProcess, call })).list("a");
}

const moveAway = (directory) => renameSync(directory, `${directory}.away`);

test("a listing fails if the directory vanishes meanwhile", async () => {
  await expect(listWhile(moveAway)).rejects.toMatchObject({
    name: "LocationUnavailable",
    message: expect.stringContaining("the directory does not exist"),
  });
});

test.each([
  ["a file is removed", (directory) => rmSync(join(directory, "a2"))],
  [
    "only the mount point remains",
    (directory) => {
      moveAway(directory);
      mkdirSync(join(directory, "a3"), { recursive: true });
    },
  ],
])("a listing has all the files of its first moment if %s meanwhile", async (_, meanwhile) => {
  expect(await listWhile(meanwhile)).toEqual([
    { name: "a1", bytes: 1 },
    { name: "a2", bytes: 0 },
  ]);
});
