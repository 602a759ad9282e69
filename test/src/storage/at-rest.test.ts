/**
 * Protection of a data directory at rest: file modes, and encryption across rotations, wrong keys
 * and snapshots.
 */
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { type Entry, toLogIndex } from "../../../src/raft/types.ts";
import { type Keyring, keyringOf, newKey } from "../../../src/security/encryption.ts";
import { openDataKeys } from "../../../src/storage/data-keys.ts";
import { LmdbStorage } from "../../../src/storage/lmdb-storage.ts";
import { ensurePrivate } from "../../../src/storage/private-directory.ts";
import { decodeChecked, encodedIn, RecordEncoder } from "../../../src/storage/records.ts";
import { appliedAt, baseAt, noop } from "../../contracts/entries.ts";
import { written } from "../../contracts/storage-contract.ts";
import { privateValue } from "../../kit/logged-secrets.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";
import { filesWith } from "./files-with.ts";
import { optionsFor } from "./storage-options.ts";

const [oldKey, nextKey] = [newKey(), newKey()];
const [old, next] = [keyringOf([oldKey]), keyringOf([nextKey])];
const both = keyringOf([nextKey, oldKey]);
const entry = (index: number): Entry => ({
  ...noop(index, 1),
  payload: {
    kind: "command",
    id: { incarnationId: "r", sequence: index },
    command: new TextEncoder().encode(privateValue),
  },
});
const write = (storage: LmdbStorage, index: number) =>
  written(storage, {
    entries: [entry(index)],
    tableWrites: [
      appliedAt(baseAt(index, 1)),
      { table: "requestOrder", key: `k${index}`, record: privateValue },
    ],
  });
const open = async (folder: string, keys?: Keyring) =>
  LmdbStorage.open({ ...optionsFor(folder), cipher: openDataKeys(folder, keys) });

async function filledFolder(keys?: Keyring): Promise<string> {
  const folder = memoryDirectory();
  await using storage = await open(folder, keys);
  await write(storage, 1);
  return folder;
}

test("a value appears in the log and tables of an unencrypted data directory, and nowhere in an encrypted one", async () => {
  expect(filesWith(await filledFolder(), privateValue)).toEqual(["00000001.log", "data.mdb"]);
  expect(filesWith(await filledFolder(old), privateValue)).toEqual([]);
});

test("after a rotation the new key alone opens all that was written, and the old key with the old KEYS nothing new", async () => {
  const folder = await filledFolder(old);
  const before = readFileSync(join(folder, "KEYS"));
  {
    const cipher = openDataKeys(folder, old);
    await using storage = await LmdbStorage.open({ ...optionsFor(folder), cipher });
    await cipher?.rotate(both);
    await write(storage, 2);
  }
  await expect(open(folder, old)).rejects.toThrow(`is encrypted with key ${next.keyId}`);
  const after = readFileSync(join(folder, "KEYS"));
  writeFileSync(join(folder, "KEYS"), before);
  await expect(open(folder, old)).rejects.toThrow("lacks data key");
  writeFileSync(join(folder, "KEYS"), after);
  await using storage = await open(folder, next);
  expect(storage.log.entries({ from: toLogIndex(1), to: toLogIndex(2), bytesMax: 1000 })).toEqual([
    entry(1),
    entry(2),
  ]);
  expect([...storage.tables.range("requestOrder", {})]).toEqual([
    ["k1", privateValue],
    ["k2", privateValue],
  ]);
});

test("a rotation that cannot be stored changes nothing, and one that a node has missed is made at its start", async () => {
  const folder = await filledFolder(old);
  {
    const cipher = openDataKeys(folder, old);
    await using storage = await LmdbStorage.open({ ...optionsFor(folder), cipher });
    mkdirSync(join(folder, "KEYS.new"));
    await expect(cipher?.rotate(both)).rejects.toThrow();
    rmSync(join(folder, "KEYS.new"), { recursive: true });
    await write(storage, 2);
  }
  openDataKeys(folder, both);
  await using storage = await open(folder, next);
  expect(storage.tables.get("requestOrder", "k2")).toBe(privateValue);
});

test("a key file that has lost the key in use rotates nothing", async () => {
  const folder = await filledFolder(old);
  await expect(openDataKeys(folder, old)?.rotate(next)).rejects.toThrow("Keep it in the key file");
  await using storage = await open(folder, old);
  expect(storage.tables.get("requestOrder", "k1")).toBe(privateValue);
});

test.each([
  {
    name: "no key",
    made: old,
    opened: undefined,
    says: "is encrypted: set KEYHOLD_ENCRYPTION_KEY_FILE",
  },
  { name: "another key", made: old, opened: next, says: "Add that key to the file" },
  {
    name: "a key that it never had",
    made: undefined,
    opened: old,
    says: "it was created without encryption",
  },
  {
    name: "its key and without KEYS",
    made: old,
    opened: old,
    isLost: true,
    says: "the file was lost",
  },
  {
    name: "neither key nor KEYS",
    made: old,
    opened: undefined,
    isLost: true,
    says: "its KEYS file is missing",
  },
])(
  "a folder that is opened with $name is refused, and not taken for damaged",
  async ({ made, opened, isLost, says }) => {
    const folder = await filledFolder(made);
    if (isLost) rmSync(join(folder, "KEYS"));
    const before = readdirSync(folder);
    await expect(open(folder, opened)).rejects.toMatchObject({
      code: "wrongKey",
      message: expect.stringContaining(says),
    });
    expect(readdirSync(folder)).toEqual(before);
  },
);

test("a row that is moved to another key is corrupt, even with a matching checksum", () => {
  const encrypted = encodedIn(new RecordEncoder(old).encode("v", "config", "a"), "config", "a");
  const movedTo = (key: string) =>
    decodeChecked(new RecordEncoder().wrap(encrypted, "config", key), "config", key, old);
  expect(movedTo("a")).toBe("v");
  expect(() => movedTo("b")).toThrow("does not decrypt");
});

test("a snapshot moves between directories with different keys, and is never on disk in clear text", async () => {
  await using sender = await open(await filledFolder(old), old);
  const folder = memoryDirectory();
  await using receiver = await open(folder, next);
  const [source, sink] = [
    sender.openSnapshot({ meta: baseAt(1, 1), chunkBytesMax: 100 }),
    receiver.beginSnapshot(),
  ];
  for (let bytes = source.read(0); bytes !== null; bytes = source.read(sink.nextSequence))
    await sink.write(bytes);
  await new Promise<void>((done) =>
    receiver.installSnapshot({ hardState: undefined, entries: [entry(2)] }, done),
  );
  expect(receiver.tables.get("requestOrder", "k1")).toBe(privateValue);
  await receiver.close();
  expect(filesWith(folder, privateValue)).toEqual([]);
});

test.each([
  [".", 0o750],
  ["KEYS", 0o640],
  ["state-00000001/data.mdb", 0o604],
  ["state-00000001/log", 0o701],
])(
  "a folder is private as it is made, and refused when %s is open to others",
  async (name, mode) => {
    const folder = await filledFolder(old);
    ensurePrivate(folder);
    chmodSync(join(folder, name), mode);
    expect(() => ensurePrivate(folder)).toThrow(
      `${join(folder, name)} has mode ${mode.toString(8)}`,
    );
  },
);

test("a volume with a Kubernetes fsGroup is accepted, unless others can read a file or write to its root", async () => {
  const volume = await filledFolder(old);
  for (const name of readdirSync(volume, { recursive: true, encoding: "utf8" }))
    chmodSync(join(volume, name), statSync(join(volume, name)).isDirectory() ? 0o2770 : 0o660);
  mkdirSync(join(volume, "lost+found"), { mode: 0o777 });
  chmodSync(volume, 0o2775);
  ensurePrivate(volume);
  chmodSync(join(volume, "KEYS"), 0o664);
  expect(() => ensurePrivate(volume)).toThrow("KEYS has mode 664");
  chmodSync(volume, 0o2777);
  expect(() => ensurePrivate(volume)).toThrow(`${volume} has mode 777`);
});

test("an empty volume is made private", () => {
  const folder = memoryDirectory();
  mkdirSync(join(folder, "lost+found"));
  chmodSync(folder, 0o755);
  ensurePrivate(folder);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
});
