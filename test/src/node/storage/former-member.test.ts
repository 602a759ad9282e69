import { mkdirSync, readdirSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  finishSettingStoreAside,
  setMemberAside,
  setStoreAside,
} from "../../../../src/node/storage/former-member.ts";
import { readIdentity, writeIdentity } from "../../../../src/node/storage/identity-file.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { member as former, newcomer as next } from "./fixtures.ts";

function member(directory = memoryDirectory()) {
  mkdirSync(join(directory, "state-00000001"));
  writeFileSync(join(directory, "KEYS"), "");
  writeIdentity(directory, former);
  return directory;
}

/** What a crash leaves just before the commit point. */
function interrupted() {
  const directory = member();
  mkdirSync(join(directory, "store-s.moving"));
  writeIdentity(join(directory, "store-s.moving"), former);
  return directory;
}

test("a crash before the new identity is written leaves the member as it was", () => {
  const directory = interrupted();
  finishSettingStoreAside(directory);
  expect(readdirSync(directory).sort()).toEqual(["IDENTITY", "KEYS", "state-00000001"]);
  expect(readIdentity(directory)).toEqual(former);
});

test("the next start completes a move that a crash interrupted", () => {
  const directory = interrupted();
  writeIdentity(directory, next);
  renameSync(join(directory, "state-00000001"), join(directory, "store-s.moving/state-00000001"));
  finishSettingStoreAside(directory);
  expect(readdirSync(directory).sort()).toEqual(["IDENTITY", "store-s"]);
  expect(readdirSync(join(directory, "store-s")).sort()).toEqual([
    "IDENTITY",
    "KEYS",
    "state-00000001",
  ]);
  expect(readIdentity(join(directory, "store-s"))).toEqual(former);
});

test.each([
  {
    what: "a store",
    leave: (directory, record) => setStoreAside(directory, "s", { former: record, next }),
    kept: ["store-s.1", "store-s.2", "store-s"],
  },
  { what: "a cluster", leave: setMemberAside, kept: ["removed-a", "removed-a-2", "removed-a-3"] },
])(
  "leaving $what three times keeps each set of files, and moves none of the operator's",
  ({ leave, kept }) => {
    const directory = memoryDirectory();
    const records = ["DAMAGED", "HIGH-WATER", "KEYS", "LINEAGE", "PEERS", "RECOVERY"];
    const others = ["admin-token", "notes.moving"];
    for (const instanceId of ["1", "2", "3"]) {
      for (const name of [...records, ...others]) writeFileSync(join(directory, name), "");
      const path = leave(member(directory), { ...former, instanceId });
      expect(readdirSync(path).sort()).toEqual([...records, "IDENTITY", "state-00000001"].sort());
      expect(statSync(path).mode & 0o777).toBe(0o700);
      finishSettingStoreAside(directory);
    }
    expect(readdirSync(directory).sort()).toEqual(["IDENTITY", ...others, ...kept].sort());
    expect(kept.map((name) => readIdentity(join(directory, name)).instanceId)).toEqual([
      "1",
      "2",
      "3",
    ]);
  },
);

test("the interrupted move of a removed member continues in the same directory", () => {
  const directory = member();
  mkdirSync(join(directory, "removed-a"));
  renameSync(join(directory, "KEYS"), join(directory, "removed-a/KEYS"));
  expect(readdirSync(setMemberAside(directory, former)).sort()).toEqual([
    "IDENTITY",
    "KEYS",
    "state-00000001",
  ]);
});
