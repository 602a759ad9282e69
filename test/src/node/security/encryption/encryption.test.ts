import { webcrypto } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import {
  decryptStream,
  encryptStream,
  UndecryptableStream,
} from "../../../../../src/node/security/encrypted-stream.ts";
import { keyringOf, parseKeyFile } from "../../../../../src/node/security/encryption.ts";

const [one, two] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];
const keys = keyringOf([one]);
const plain = Buffer.from("a value");
const flipped = (bytes: Buffer, at: number) =>
  Buffer.from(bytes.map((byte, i) => (i === at ? byte ^ 1 : byte)));

test("a record is a key id, a nonce, and AES-256-GCM with its context as associated data", async () => {
  const record = keys.encrypt(plain, "config/k");
  const key = await webcrypto.subtle.importKey("raw", one, "AES-GCM", false, ["decrypt"]);
  const algorithm = {
    name: "AES-GCM",
    iv: record.subarray(4, 16),
    additionalData: Buffer.from("config/k"),
  };
  expect(Buffer.from(await webcrypto.subtle.decrypt(algorithm, key, record.subarray(16)))).toEqual(
    plain,
  );
  expect(record.toString("hex", 0, 4)).toBe("b00c16e7");
});

test("a record that was changed, truncated or moved does not decrypt", () => {
  const record = keys.encrypt(plain, "here");
  expect(keys.decrypt(record, "here")).toEqual({ ok: true, value: plain });
  expect(keys.decrypt(record, "there")).toEqual({ ok: false, error: { kind: "altered" } });
  for (const at of record.keys())
    expect([
      keys.decrypt(flipped(record, at), "here").error?.kind,
      keys.decrypt(record.subarray(0, at), "here").error?.kind,
    ]).toEqual([expect.stringMatching(/^(unknownKey|altered)$/), "altered"]);
});

test("no nonce is reused, even after a restart with the same key", () => {
  const nonces = [keyringOf([one]), keyringOf([one])].flatMap((run) =>
    Array.from({ length: 300 }, () => run.encrypt(plain, "").toString("hex", 4, 16)),
  );
  expect(new Set(nonces).size).toBe(600);
});

test("the first key of a file encrypts and all decrypt; errors do not quote the file", () => {
  const parsed = parseKeyFile(
    `\ufeff# rotated\r\n${two.toString("hex")}\r\n\r\n${one.toString("hex")} # old`,
  );
  const both = parsed.ok ? parsed.value : expect.unreachable();
  expect([
    both.decrypt(keys.encrypt(plain, ""), "").ok,
    keys.decrypt(both.encrypt(plain, ""), "").error?.kind,
  ]).toEqual([true, "unknownKey"]);
  expect(parseKeyFile("\nhunter2")).toEqual({
    ok: false,
    error: "line 2 is not a key: a key is a line of 64 hex digits (openssl rand -hex 32)",
  });
  expect(parseKeyFile("# none").error).toContain("it holds no key");
});

const encrypted = (pieces: readonly Buffer[]) => buffer(encryptStream(Readable.from(pieces), keys));
const decrypted = (pieces: readonly Buffer[], by = keys) =>
  buffer(decryptStream(Readable.from(pieces), by));

test("a stream decrypts in any chunking", async () => {
  const large = Buffer.alloc(2_500_000, "xyz");
  expect(large.equals(await decrypted([await encrypted([large])]))).toBe(true);
  const bytes = await encrypted([plain, Buffer.alloc(0), plain]);
  expect(String(await decrypted([...bytes].map((byte) => Buffer.of(byte))))).toBe("a valuea value");
  await expect(decrypted([bytes], keyringOf([two]))).rejects.toThrow(
    "is encrypted with key b00c16e7",
  );
});

test("a stream that was changed, truncated, extended or reordered is rejected", async () => {
  const bytes = await encrypted([plain, plain]);
  const swapped = [
    bytes.subarray(0, 88),
    bytes.subarray(131, 174),
    bytes.subarray(88, 131),
    bytes.subarray(174),
  ];
  const wrong = [
    swapped,
    [bytes, Buffer.of(0)],
    ...[...bytes.keys()].flatMap((at) => [[flipped(bytes, at)], [bytes.subarray(0, at)]]),
  ];
  for (const pieces of wrong) await expect(decrypted(pieces)).rejects.toThrow(UndecryptableStream);
});
