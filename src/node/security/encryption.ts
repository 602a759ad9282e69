/**
 * Encrypts single records with AES-256-GCM. A record is laid out as:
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
import { at } from "../../core/base/assert.ts";
import { err, ok, type Result } from "../../core/base/result.ts";

const algorithm = "aes-256-gcm";
const idBytes = 4;
const nonceBytes = 12;
const tagBytes = 16;
const counterBytes = 3;

export const keyBytes = 32;
/** The overhead of one encrypted record. */
export const encryptionBytes = idBytes + nonceBytes + tagBytes;

/**
 * `altered`: authentication failed, because the record or its associated data differs from what was
 * encrypted.
 */
export type Undecryptable =
  { readonly kind: "unknownKey"; readonly keyId: string } | { readonly kind: "altered" };

/** `context` is the associated data. It is not stored, and decryption needs the same value. */
export type Cipher = {
  encrypt(plain: Uint8Array, context: string): Buffer;
  decrypt(record: Uint8Array, context: string): Result<Buffer, Undecryptable>;
};

/**
 * The first key encrypts, and any key decrypts. `keyId` identifies the first in 8 hex digits. Key
 * ids are not secret.
 */
export type Keyring = Cipher & {
  readonly keyId: string;
  readonly keyIds: readonly string[];
  /** The keys from this one on. It must be among `keyIds`. */
  from(keyId: string): Keyring;
};

export function newKey(): Buffer {
  return randomBytes(keyBytes);
}

/** Needs at least one key. Each has `keyBytes` bytes. */
export function keyringOf(keys: readonly Uint8Array[]): Keyring {
  const named = keys.map((bytes) => [idOf(bytes), createSecretKey(bytes)] as const);
  const byId = new Map<string, KeyObject>(named.toReversed());
  const [keyId, first] = at(named, 0);
  const idOfFirst = Buffer.from(keyId, "hex");
  const nextNonce = nonces();
  return {
    keyId,
    keyIds: named.map(([id]) => id),
    from: (start) => keyringOf(keys.slice(named.findIndex(([id]) => id === start))),
    encrypt(plain, context) {
      const nonce = nextNonce();
      const cipher = createCipheriv(algorithm, first, nonce).setAAD(Buffer.from(context));
      return Buffer.concat([
        idOfFirst,
        nonce,
        cipher.update(plain),
        cipher.final(),
        cipher.getAuthTag(),
      ]);
    },
    decrypt(record, context) {
      if (record.byteLength < encryptionBytes) return err({ kind: "altered" });
      const key = byId.get(keyIdIn(record));
      if (key === undefined) return err({ kind: "unknownKey", keyId: keyIdIn(record) });
      const decipher = createDecipheriv(
        algorithm,
        key,
        record.subarray(idBytes, idBytes + nonceBytes),
      );
      decipher.setAAD(Buffer.from(context)).setAuthTag(record.subarray(-tagBytes));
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

/** Parses 64 hex digits per line, with comments after `#`. The error never quotes the file. */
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
 * Generates nonces of 72 random bits and a counter, in one reused buffer. Fully random nonces allow
 * 2^32 records per key (NIST SP 800-38D §8.3), which a busy node writes in a week. These reach the
 * same collision risk after 2^20 random prefixes, or 2^44 records.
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
