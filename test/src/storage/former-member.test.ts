import { mkdirSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { finishSettingStoreAside, setStoreAside } from "../../../src/storage/former-member.ts";
import { readIdentity, writeIdentity } from "../../../src/storage/identity-file.ts";
import { emptyHistory } from "../../../src/storage/incarnation-history.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";

const genesis = {
  voters: ["a"],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};
const next = {
  nodeId: "a",
  instanceId: "next",
  history: emptyHistory,
  leasePromiseMs: 0,
  standing: { kind: "new" },
};
const former = {
  ...next,
  instanceId: "former",
  standing: { kind: "established", clusterId: "c", genesis, first: {} },
};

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

test("leaving one store twice keeps both sets of files", () => {
  const directory = member();
  setStoreAside(directory, "s", { former, next });
  const path = setStoreAside(member(directory), "s", {
    former: { ...former, instanceId: "again" },
    next,
  });
  expect([path, `${path}.1`].map((each) => readIdentity(each).instanceId)).toEqual([
    "again",
    "former",
  ]);
});
