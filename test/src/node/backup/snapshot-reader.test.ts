import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import {
  checkSnapshot,
  InvalidSnapshot,
  keyIdOf,
} from "../../../../src/node/backup/snapshot-reader.ts";
import { encryptStream } from "../../../../src/node/security/encrypted-stream.ts";
import { keyringOf, newKey } from "../../../../src/node/security/encryption.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

const machine = newStore();
const { leaseId } = machine.do(make.acquire("held", { ttlMs: 7_000 }));
machine.do(make.put("a", "é"));
machine.do({ ...make.put("b", ""), value: Uint8Array.of(255, 0, 254), leaseId });
machine.do(make.put("c", ""));
const whole = snapshotOf(machine).join("");
const [head, ...rest] = whole.split(/(?<=\n)/);
const keys = keyringOf([newKey()]);
const encrypted = await buffer(encryptStream(chunksOf(whole), keys));

async function* chunksOf(content, size = 2 ** 24) {
  const bytes = Buffer.from(content);
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

test.each([
  [false, whole, undefined],
  [true, encrypted, keys.keyId],
])("a snapshot (encrypted: %s) can arrive byte by byte", async (isEncrypted, content, keyId) => {
  const read = () => chunksOf(content, 1);
  expect(await keyIdOf(read())).toBe(keyId);
  expect(await checkSnapshot({ read, masterKeys: keys })).toMatchObject({
    isEncrypted,
    keys: 3,
    leasedKeys: 1,
    valueBytes: 5,
    heldLocks: 1,
    leases: 1,
    rows: { locks: 1 },
  });
});

const endless = "x".repeat(8 * 1024 * 1024 + 1);
const foreign = "not a Keyhold snapshot";

test.each([
  ["no bytes", "", foreign],
  ["text", "text\n", foreign],
  ["null for a head", "null\n", foreign],
  ["no head", rest.join(""), foreign],
  ["an endless head", endless, foreign],
  ["a later format", whole.replace('"format":1', '"format":2'), "has format 2"],
  ["an endless line", head + endless, "a line exceeds"],
  ["a broken line", `${head}{\n`, "line 2 is not valid JSON"],
  ["null for a line", `${head}null\n`, "line 2 is not a JSON object"],
  ["a number for a line", `${head}1\n`, "line 2 is not a JSON object"],
  ["an unknown line", `${head}{"kind":"new"}\n`, "unknown kind"],
  ["a wrong count", whole.replace('"lines":', '"lines":1'), "checksum"],
  ["no end marker", head + rest.slice(0, -1).join(""), "incomplete"],
  ["bytes after its end", `${whole}x`, "incomplete"],
  ["a line after its end", whole + head, "after the end marker"],
  ["encryption but no key", encrypted, "--encryption-key-file"],
  ["another key", encrypted, keys.keyId, keyringOf([newKey()])],
])("a file with %s is rejected", async (_, content, why, masterKeys = undefined) => {
  const checking = checkSnapshot({ read: () => chunksOf(content), masterKeys });
  await expect(checking).rejects.toThrow(InvalidSnapshot);
  await expect(checking).rejects.toThrow(why);
});
