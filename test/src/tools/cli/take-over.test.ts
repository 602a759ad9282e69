import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { readOwnership } from "../../../../src/node/backup/takeover.ts";
import { takeOverLocation } from "../../../../src/tools/cli/snapshot/take-over.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { backupFiles } from "../../node/backup/memory-location.ts";

const [a, b, c] = ["a", "b", "c"].map((digit) => digit.repeat(16));
const replacedTwice = [`keyhold-store-${b}-owns-1-not-${a}`, `keyhold-store-${c}-owns-2-not-${b}`];
const neverTakenOver = [`keyhold-store-${a}`, `keyhold-store-${b}`, ...backupFiles(c, 7)];
/** As 1.3.0 could leave it. */
const writtenBeside = [`keyhold-store-${c}-owns-1`, ...backupFiles(a, 7), ...backupFiles(b, 9)];

function locationWith(names) {
  const directory = memoryDirectory();
  for (const name of names) writeFileSync(join(directory, name), "");
  const said = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => said.mockRestore());
  const takeOver = (flags) => takeOverLocation(directory, { ...flags, yes: true });
  return { directory, takeOver, said: () => said.mock.calls.join("\n") };
}

test.each([
  ["repeats an earlier one", replacedTwice, { store: b, replaces: a }],
  ["names no store to replace", replacedTwice, { store: b }],
  ["names no store to replace, and is the first", neverTakenOver, { store: b }],
  ["replaces another store than the only writer", neverTakenOver, { store: b, replaces: a }],
  ["replaces a store that writes beside the last one", writtenBeside, { store: b, replaces: a }],
])("a takeover that %s changes nothing, and names the owner", async (_, names, flags) => {
  const { directory, takeOver } = locationWith(names);
  await expect(takeOver(flags)).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringMatching(`belongs to store ${c} .* name it in --replaces`),
  });
  expect(readdirSync(directory).sort()).toEqual(names.toSorted());
});

test.each([
  ["repeats the last one", replacedTwice, { store: c, replaces: b }, "no store"],
  ["confirms the only writer", neverTakenOver, { store: c }, "no store"],
  ["takes the location back", replacedTwice, { store: b, replaces: c }, c],
  ["replaces the only writer", neverTakenOver, { store: b, replaces: c }, c],
  ["replaces the last one, beside other writers", writtenBeside, { store: b, replaces: c }, c],
])("a takeover that %s succeeds, and says what it stops", async (_, names, flags, stopped) => {
  const { directory, takeOver, said } = locationWith(names);
  await takeOver(flags);
  expect((await readOwnership(directoryLocation(directory))).owner).toBe(flags.store);
  expect(said()).toMatch(RegExp(`Will stop: +${stopped}`));
});
