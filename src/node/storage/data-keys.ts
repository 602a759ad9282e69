/**
 * Envelope encryption. The KEYS file holds the data keys of a data directory, encrypted with a
 * master key that is kept elsewhere.
 */
import { join } from "node:path";
import {
  type Cipher,
  type Keyring,
  keyBytes,
  keyIdIn,
  keyringOf,
  newKey,
} from "../security/encryption.ts";
import { readChecksummed, writeChecksummed, writeChecksummedAsync } from "./checksummed-file.ts";
import { currentState } from "./directory.ts";
import { StorageError, singleNodeAdvice } from "./errors.ts";

const fileName = "KEYS";
const associatedData = "data keys";
const replaceAdvice = `replace this node with one that has a new id and an empty data directory. ${singleNodeAdvice}`;

/** The cipher of one data directory. */
export type DataKeys = Cipher & {
  /**
   * Makes the first of `masterKeys` the only key that opens the directory, and starts a new data
   * key. Does nothing if that key is already in use. Durable when it resolves. Rejects with
   * DiskFull, or with `wrongKey` if the key in use is not among `masterKeys`; records are then
   * encrypted as before.
   */
  rotate(masterKeys: Keyring): Promise<void>;
};

/** The data keys, concatenated newest first, and the id of the master key that encrypts them. */
type Stored = { readonly keys: Buffer; readonly masterKeyId: string | null };

/**
 * Returns the cipher of `directory`, which the caller must own, or undefined without `masterKeys`.
 * A directory without a state gets its first data key, and a new first master key is adopted,
 * unless `rotates` is false. Throws StorageError `wrongKey` if the keys do not match the directory.
 */
export function openDataKeys(
  directory: string,
  masterKeys: Keyring | undefined,
  { rotates = true } = {},
): DataKeys | undefined {
  const path = join(directory, fileName);
  const record = recordIn(path);
  if (masterKeys === undefined) {
    if (record === undefined) return undefined;
    throw wrongKey(
      `${directory} is encrypted: set KEYHOLD_ENCRYPTION_KEY_FILE to a file with key ${keyIdIn(record)}`,
    );
  }
  if (record === undefined && currentState(directory) !== undefined) {
    const why = `${directory} has no ${fileName} file: it was created without encryption, or the file was lost`;
    throw wrongKey(`${why}. Start it without KEYHOLD_ENCRYPTION_KEY_FILE, or ${replaceAdvice}`);
  }
  const found =
    record === undefined
      ? { keys: Buffer.alloc(0), masterKeyId: null }
      : decrypted(path, record, masterKeys);
  const first = rotates ? rotation(found, masterKeys) : undefined;
  if (first !== undefined) writeChecksummed(path, first.body);
  let stored = first?.stored ?? found;
  let keyring = keyringIn(stored);
  return {
    encrypt: (plain, at) => keyring.encrypt(plain, at),
    decrypt(encrypted, at) {
      const plain = keyring.decrypt(encrypted, at);
      if (plain.ok || plain.error.kind !== "unknownKey") return plain;
      // This is not corruption, which would quarantine the state: the checksum was right, and the
      // correct KEYS file can decrypt the record.
      const why = `${path} lacks data key ${plain.error.keyId}: it is an older copy, or belongs to another data directory`;
      throw wrongKey(`${why}. Restore the correct file, or ${replaceAdvice}`);
    },
    async rotate(next) {
      // Otherwise a key file that was overwritten by mistake would make the operator's saved key
      // useless.
      if (!next.keyIds.some((id) => id === stored.masterKeyId))
        throw wrongKey(
          `key ${stored.masterKeyId} is in use. Keep it in the key file, below the new key, until the rotation has completed`,
        );
      const rotated = rotation(stored, next);
      if (rotated === undefined) return;
      // Stored before it is used: no record may reach the disk ahead of its key.
      await writeChecksummedAsync(path, rotated.body);
      stored = rotated.stored;
      keyring = keyringIn(stored);
    },
  };
}

function recordIn(path: string): Buffer | undefined {
  const content = readChecksummed(path);
  if (content.kind === "absent") return undefined;
  const body = content.kind === "present" ? content.body : undefined;
  if (typeof body === "object" && body !== null && "keys" in body && typeof body.keys === "string")
    return Buffer.from(body.keys, "base64");
  throw wrongKey(
    `${path} cannot be read (${"why" in content ? content.why : "it holds no keys"}): ${replaceAdvice}`,
  );
}

function decrypted(path: string, record: Buffer, masterKeys: Keyring): Stored {
  const keys = masterKeys.decrypt(record, associatedData);
  if (keys.ok) return { keys: keys.value, masterKeyId: keyIdIn(record) };
  if (keys.error.kind === "altered") throw wrongKey(`${path} was altered: ${replaceAdvice}`);
  const why = `${path} is encrypted with key ${keys.error.keyId}, which is not in KEYHOLD_ENCRYPTION_KEY_FILE`;
  throw wrongKey(`${why}. Add that key to the file. If it is lost, ${replaceAdvice}`);
}

/**
 * The keys after a rotation and the file's new body; undefined if the first master key is in use
 * already.
 */
function rotation(
  stored: Stored,
  masterKeys: Keyring,
): { readonly stored: Stored; readonly body: object } | undefined {
  if (stored.masterKeyId === masterKeys.keyId) return undefined;
  const keys = Buffer.concat([newKey(), stored.keys]);
  return {
    stored: { keys, masterKeyId: masterKeys.keyId },
    body: { keys: masterKeys.encrypt(keys, associatedData).toString("base64") },
  };
}

function keyringIn({ keys }: Stored): Keyring {
  return keyringOf(
    Array.from({ length: keys.byteLength / keyBytes }, (_, i) =>
      keys.subarray(i * keyBytes, (i + 1) * keyBytes),
    ),
  );
}

function wrongKey(message: string): StorageError {
  return new StorageError("wrongKey", `${message}.`);
}
