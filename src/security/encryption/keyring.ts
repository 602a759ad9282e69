/**
 * This file encrypts single records with AES-256-GCM. The layout of a record:
 *
 *     key id (4 bytes) | nonce (12) | ciphertext | tag (16)
 */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createSecretKey,
  type KeyObject,
  randomBytes,
  randomFillSync,
} from "node:crypto";
import { at } from "../../base/at.ts";
import { err, ok, type Result } from "../../base/result.ts";

const algorithm = "aes-256-gcm";
const idBytes = 4;
const nonceBytes = 12;
const tagBytes = 16;
const counterBytes = 3;

/** Bytes of a key. */
export const keyBytes = 32;
/** Bytes by which encryption lengthens a record. */
export const encryptionBytes = idBytes + nonceBytes + tagBytes;

/** Why a record does not decrypt. `altered`: it, or its place, is not what was encrypted. */
export type Undecryptable = { readonly kind: "unknownKey"; readonly keyId: string } | { readonly kind: "altered" };

/** Encrypts and decrypts records. `place` is the associated data: it is not stored, and a record decrypts only with the same one. */
export type Cipher = {
  encrypt(plain: Uint8Array, place: string): Buffer;
  decrypt(record: Uint8Array, place: string): Result<Buffer, Undecryptable>;
};

/** Keys of which the first encrypts, and all decrypt. `keyId` names the first in 8 hex digits, and is no secret; `keyIds` names all. */
export type Keyring = Cipher & { readonly keyId: string; readonly keyIds: readonly string[] };

/** A new random key. */
export function newKey(): Buffer {
  return randomBytes(keyBytes);
}

/** The keyring of `keys`: at least one, each of `keyBytes`. */
export function keyringOf(keys: readonly Uint8Array[]): Keyring {
  const named = keys.map((bytes) => [idOf(bytes), createSecretKey(bytes)] as const);
  const byId = new Map<string, KeyObject>(named.toReversed());
  const [keyId, first] = at(named, 0);
  const idOfFirst = Buffer.from(keyId, "hex");
  const nextNonce = nonces();
  return {
    keyId,
    keyIds: named.map(([id]) => id),
    encrypt(plain, place) {
      const nonce = nextNonce();
      const cipher = createCipheriv(algorithm, first, nonce).setAAD(Buffer.from(place));
      return Buffer.concat([idOfFirst, nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
    },
    decrypt(record, place) {
      if (record.byteLength < encryptionBytes) return err({ kind: "altered" });
      const key = byId.get(keyIdIn(record));
      if (key === undefined) return err({ kind: "unknownKey", keyId: keyIdIn(record) });
      const decipher = createDecipheriv(algorithm, key, record.subarray(idBytes, idBytes + nonceBytes));
      decipher.setAAD(Buffer.from(place)).setAuthTag(record.subarray(-tagBytes));
      const plain = decipher.update(record.subarray(idBytes + nonceBytes, -tagBytes));
      try {
        decipher.final();
        return ok(plain);
      } catch {
        return err({ kind: "altered" });
      }
    },
  };
}

/** The id of the key that `record` was encrypted with. */
export function keyIdIn(record: Uint8Array): string {
  return Buffer.from(record.subarray(0, idBytes)).toString("hex");
}

/** The keys in a file: 64 hex digits a line, and comments after `#`. The error is a sentence that shows nothing of the text. */
export function parseKeyFile(text: string): Result<Keyring, string> {
  const advice = "a key is a line of 64 hex digits (openssl rand -hex 32)";
  const lines = text.split("\n").map((line) => line.replace(/#.*/, "").trim());
  const wrong = lines.findIndex((line) => !/^([0-9a-f]{64})?$/i.test(line));
  if (wrong !== -1) return err(`line ${wrong + 1} is not a key: ${advice}`);
  const keys = lines.filter((line) => line !== "").map((line) => Buffer.from(line, "hex"));
  return keys.length === 0 ? err(`it holds no key: ${advice}`) : ok(keyringOf(keys));
}

function idOf(key: Uint8Array): string {
  return keyIdIn(createHmac("sha256", key).update("keyhold key id").digest());
}

/**
 * Nonces of 72 random bits and a counter, each valid until the next is asked for. Purely random ones would allow 2^32 records for a key
 * (NIST SP 800-38D, 8.3), which a busy node writes in a week; these reach the same risk after 2^20 draws, or 2^44 records.
 */
function nonces(): () => Buffer {
  const nonce = Buffer.alloc(nonceBytes);
  let counter = 0;
  return () => {
    if (counter === 0) randomFillSync(nonce);
    nonce.writeUIntBE(counter, nonceBytes - counterBytes, counterBytes);
    counter = (counter + 1) % 256 ** counterBytes;
    return nonce;
  };
}
