import { expect, test } from "vitest";
import { backupKeys, isKeyAgreed } from "../../../../src/node/backup/backup-keys.ts";
import { keyIdIn, keyringOf, newKey } from "../../../../src/node/security/encryption.ts";

const keys = { old: newKey(), next: newKey(), own: newKey() };
const keyringFor = (names) =>
  names === "" ? undefined : keyringOf(names.split(" ").map((name) => keys[name]));

/** The first key file is the leader's. `?` is a member that has not published the ids of its keys. */
function cluster([own, ...others], { turnsEncryptionOff = false, learners = 0 } = {}) {
  const ids = [own, ...others].map((_, i) => `n${i}`);
  const membership = {
    voters: ids.slice(0, ids.length - learners),
    addresses: Object.fromEntries(ids.map((id) => [id, {}])),
  };
  const recordOf = (names = "") => ({
    protections: names === "" ? undefined : ["encryption"],
    masterKeyIds: names === "?" ? undefined : keyringFor(names)?.keyIds,
  });
  const tables = {
    get: (table, id) => (table === "members" ? membership : recordOf(others[ids.indexOf(id) - 1])),
  };
  return [tables, { id: "n0", keys: keyringFor(own), turnsEncryptionOff }];
}

function keyUsedBy(files, options) {
  const { value, error } = backupKeys(...cluster(files, options));
  if (value === undefined) return error ?? "clear text";
  const keyId = keyIdIn(value.encrypt(Buffer.of(1), ""));
  return Object.keys(keys).find((name) => keyringFor(name).keyId === keyId);
}

test.each([
  ["a cluster without encryption", ["", "", ""], "clear text"],
  ["a cluster with one key", ["old", "old", "old"], "old"],
  ["a single node in a rotation", ["next old"], "next"],
  ["a rotation that has reached only the leader", ["next old", "old", "old"], "old"],
  ["a rotation that has reached a majority", ["next old", "next old", "old"], "next"],
  ["a rotation that has not reached the leader", ["old", "next old", "next old"], "old"],
  ["a follower with a key of its own", ["old", "own", "old"], "old"],
  ["the first encrypted member", ["old", "", ""], "old"],
  ["a rolling upgrade", ["old", "?", "?"], "old"],
])("%s has backups: %j gives %s", (_, files, key) => {
  expect(keyUsedBy(files)).toBe(key);
});

test.each([
  [["own", "old", "old"], "n0 has no master key that most encrypted voters have"],
  [["old", "next", "next"], "n0 has no master key that most encrypted voters have"],
  [["own", "old", ""], "n0 has no master key that most encrypted voters have"],
  [["", "old", ""], "requires encryption at rest, but the leader n0 has no master key"],
  [["", "?", ""], "requires encryption at rest, but the leader n0 has no master key"],
])("the leader of %j writes no backup", (files, why) => {
  expect(keyUsedBy(files)).toContain(why);
});

test("a leader that turns encryption off writes clear text", () => {
  expect(keyUsedBy(["", "old", "old"], { turnsEncryptionOff: true })).toBe("clear text");
});

test("a learner with a key of its own does not stop the backups", () => {
  expect(keyUsedBy(["old", "own"], { learners: 1 })).toBe("old");
});

test("the key is not agreed while most voters have published none", () => {
  expect(isKeyAgreed(...cluster(["old", "?", "?"]))).toBe(false);
  expect(isKeyAgreed(...cluster(["old", "old", "?"]))).toBe(true);
});
