import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { backupName } from "../../../../src/node/backup/catalog.ts";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { readOwnership } from "../../../../src/node/backup/takeover.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { keyhold } from "./command.ts";
import { Terminal } from "./pty.ts";

const [old, production, other] = ["a", "b", "c"].map((digit) => digit.repeat(16));

/** Production was restored from the old store three hours ago, and has taken over. */
function location() {
  const directory = temporaryDirectory();
  const names = [
    backupName({ storeId: old, revision: 7, createdAtMs: Date.now() - 3 * 3_600_000 }),
    backupName({ storeId: production, revision: 2e9, createdAtMs: Date.now() - 5 * 60_000 }),
    `keyhold-store-${old}`,
    `keyhold-store-${production}-from-${old}-r2000000000`,
    `keyhold-store-${production}-owns-1-not-${old}`,
  ];
  for (const name of names) writeFileSync(join(directory, name), "");
  return { directory, isChanged: () => readdirSync(directory).length > names.length };
}

const ownershipIn = (directory) => readOwnership(directoryLocation(directory));

const willStop = `Will stop:    ${production} (newest backup 5 min old)`;

test.for([
  ["", "n\n", false],
  ["", "y\n", true],
  ["--yes", undefined, true],
])(
  "on a terminal, with %j and the answer %j, the old id takes over: %s",
  async ([flag, answer, acts], context) => {
    const { directory, isChanged } = location();
    const command = `${process.execPath} ${keyholdMain} snapshot take-over ${directory} --store ${old} --replaces ${production} ${flag}`;
    const terminal = new Terminal(context, command, {});
    if (answer !== undefined) {
      await terminal.shows("Take over? [y/N]");
      expect(isChanged()).toBe(false);
      terminal.type(answer);
    }
    expect(await terminal.closed).toEqual([acts ? 0 : 1, null]);
    expect(terminal.screen).toContain(willStop);
    expect(terminal.screen).toContain(`Store ${production} has higher fencing tokens`);
    expect(isChanged()).toBe(acts);
  },
);

test("a store that takes over while the question is open is not stopped unannounced", async (context) => {
  const { directory } = location();
  const command = `${process.execPath} ${keyholdMain} snapshot take-over ${directory} --store ${old} --replaces ${production}`;
  const terminal = new Terminal(context, command, {});
  await terminal.shows("Take over? [y/N]");
  writeFileSync(join(directory, `keyhold-store-${other}-owns-2-not-${production}`), "");
  terminal.type("y\n");
  expect(await terminal.closed).toEqual([2, null]);
  expect(terminal.screen).toContain("another store has just taken");
  expect(readdirSync(directory).join()).not.toContain(`${old}-owns`);
});

test("a script is not asked", async () => {
  const { directory } = location();
  const flags = ["--store", old, "--replaces", production];
  expect(await keyhold(["snapshot", "take-over", directory, ...flags])).toEqual({
    status: 0,
    stdout: "",
    stderr: expect.stringContaining(willStop),
  });
  expect(await ownershipIn(directory)).toMatchObject({ owner: old, replaced: [production] });
});

test("a store that makes its backups elsewhere can replace the owner", async () => {
  const { directory } = location();
  const flags = ["--store", other, "--replaces", production];
  expect((await keyhold(["snapshot", "take-over", directory, ...flags])).stderr).toContain(
    willStop,
  );
  expect((await ownershipIn(directory)).owner).toBe(other);
});

test("of several stores without an owner, only the one in --replaces is stopped", async () => {
  const directory = temporaryDirectory();
  for (const storeId of [old, production, other])
    writeFileSync(join(directory, backupName({ storeId, revision: 7, createdAtMs: 1 })), "");
  const flags = ["--store", production, "--replaces", old];
  expect((await keyhold(["snapshot", "take-over", directory, ...flags])).stderr).toMatch(
    new RegExp(`Will stop: +${old} [^,]*\\nNot stopped: +${other} .*loses its backups`),
  );
  expect(await ownershipIn(directory)).toMatchObject({ owner: production, replaced: [old] });
});

test.each([
  ["a mistyped new id beside the real new store", other, old, `belongs to store ${production}`],
  ["an old id that the location lacks", production, other, `no file of store ${other}`],
  ["one id for both", old, old, "--store must be the id of the new store"],
  ["a placeholder", "NEW_ID", production, "16 hexadecimal digits"],
])("%s changes nothing", async (_, store, replaces, why) => {
  const { directory, isChanged } = location();
  const flags = ["--store", store, "--replaces", replaces];
  expect(await keyhold(["snapshot", "take-over", directory, ...flags])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining(why),
  });
  expect(isChanged()).toBe(false);
});
