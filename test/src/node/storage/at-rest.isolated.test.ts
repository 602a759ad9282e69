/**
 * Protection of a data directory at rest: file modes, and encryption across rotations, wrong keys
 * and snapshots.
 */

/**
 * Protection of a data directory at rest: file modes, and encryption across rotations, wrong keys
 * and snapshots.
 */
import fs, {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { type Entry, toLogIndex } from "../../../../src/core/raft/types.ts";
import { type Keyring, keyringOf, newKey } from "../../../../src/node/security/encryption.ts";
import { writeChecksummed } from "../../../../src/node/storage/checksummed-file.ts";
import { openDataKeys } from "../../../../src/node/storage/data-keys.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { ensurePrivate, makePrivate } from "../../../../src/node/storage/private-directory.ts";
import { decodeChecked, encodedIn, RecordEncoder } from "../../../../src/node/storage/records.ts";
import { appliedAt, baseAt, noop } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { intercept } from "../../../kit/file-calls.ts";
import { privateValue } from "../../../kit/logged-secrets.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { filesWith } from "./files-with.ts";
import { withEachPartWrong } from "./fixtures.ts";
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

test("only a node that may rotate, and has a new master key, changes KEYS", async () => {
  const folder = memoryDirectory();
  const encrypted = openDataKeys(folder, old).encrypt(Buffer.from("v"), "here");
  const before = readFileSync(join(folder, "KEYS"), "utf8");
  await openDataKeys(folder, old).rotate(old);
  const cipher = openDataKeys(folder, both, { rotates: false });
  expect(readFileSync(join(folder, "KEYS"), "utf8")).toBe(before);
  expect(cipher.decrypt(encrypted, "here")).toEqual({ ok: true, value: Buffer.from("v") });
  expect(cipher.decrypt(encrypted, "there")).toEqual({ ok: false, error: { kind: "altered" } });
});

test("a KEYS file that is invalid, altered or damaged is rejected, and the error says which", () => {
  const folder = memoryDirectory();
  const path = join(folder, "KEYS");
  for (const body of [{}, ...withEachPartWrong({ keys: "" })]) {
    writeChecksummed(path, body);
    expect(() => openDataKeys(folder, old)).toThrow("it holds no keys");
  }
  writeChecksummed(path, { keys: old.encrypt(newKey(), "other data").toString("base64") });
  expect(() => openDataKeys(folder, old)).toThrow("was altered");
  writeFileSync(path, "{}");
  expect(() => openDataKeys(folder, old)).toThrow("its checksum is wrong");
});

test("an unencrypted directory with the KEYS file of another is rejected", async () => {
  const options = { ...optionsFor(await filledFolder()), cipher: old };
  await expect(LmdbStorage.open(options)).rejects.toThrow("is not encrypted");
});

test("a directory is made private, except for other users' files and the targets of links", () => {
  const folder = memoryDirectory();
  const paths = [folder, join(folder, "a"), join(folder, "z"), join(memoryDirectory(), "target")];
  for (const path of paths.slice(1)) writeFileSync(path, "");
  for (const path of paths) chmodSync(path, 0o755);
  symlinkSync(paths[3], join(folder, "link"));
  const modes = () => paths.map((path) => statSync(path).mode & 0o777);
  {
    using _ = vi.spyOn(process, "geteuid").mockReturnValue(statSync(folder).uid + 1);
    makePrivate(folder);
  }
  expect(modes()).toEqual([0o755, 0o755, 0o755, 0o755]);
  makePrivate(folder);
  expect(modes()).toEqual([0o700, 0o700, 0o700, 0o755]);
  ensurePrivate(folder);
});

test("an empty volume of another user and group is rejected, except on Windows", () => {
  const volume = memoryDirectory();
  chmodSync(volume, 0o2770);
  using _user = vi.spyOn(process, "geteuid").mockReturnValue(statSync(volume).uid + 1);
  using _groups = vi.spyOn(process, "getgroups").mockReturnValue([]);
  expect(() => ensurePrivate(volume)).toThrow("has mode 770");
  using _platform = vi.spyOn(process, "platform", "get").mockReturnValue("win32");
  ensurePrivate(volume);
});

test("a file of another group in an fsGroup volume is rejected, and one that has just gone is skipped", () => {
  const volume = memoryDirectory();
  for (const name of ["gone", "other"]) writeFileSync(join(volume, name), "");
  chmodSync(join(volume, "other"), 0o660);
  chmodSync(volume, 0o2770);
  intercept(fs, "lstatSync", (real, path, options) => {
    if (path.endsWith("/gone")) fs.unlinkSync(path);
    const found = real(path, options);
    if (path.endsWith("/other")) found.gid += 1;
    return found;
  });
  expect(() => ensurePrivate(volume)).toThrow("other has mode 660");
});
