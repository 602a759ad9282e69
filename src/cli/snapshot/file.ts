import { createReadStream, readFileSync } from "node:fs";
import { err, ok, type Result } from "../../base/result.ts";
import { decryptStream, streamMagic, UndecryptableStream } from "../../security/encryption/encrypted-stream.ts";
import { type Keyring, parseKeyFile } from "../../security/encryption/keyring.ts";
import { reasonOf } from "../terminal/messages.ts";
import { InvalidSnapshot } from "./reader.ts";

export type KeyFlags = { readonly encryptionKeyFile?: string };

/** The size of one read, and of one write transaction in each new data directory. */
const chunkBytes = 4 * 1024 * 1024;

/** Reads the key file, or returns undefined if the flag is not set. */
export function masterKeysOf({ encryptionKeyFile: path }: KeyFlags): Result<Keyring | undefined, string> {
  if (path === undefined || path === "") return ok(undefined);
  try {
    const keys = parseKeyFile(readFileSync(path, "utf8"));
    return keys.ok ? keys : err(`${path}: ${keys.error}`);
  } catch (error) {
    return err(`cannot read ${path}: ${reasonOf(error)}`);
  }
}

/**
 * Yields the snapshot's plaintext. Throws InvalidSnapshot if `masterKeys` cannot decrypt it, and calls `onPlain` if it is not
 * encrypted.
 */
export async function* contentOf(file: string, masterKeys: Keyring | undefined, onPlain?: () => void): AsyncIterable<Uint8Array> {
  const chunks: AsyncIterableIterator<Buffer> = createReadStream(file, { highWaterMark: chunkBytes }).iterator();
  const first = await chunks.next();
  if (first.done === true) return;
  const all = (async function* () {
    yield first.value;
    yield* chunks;
  })();
  try {
    if (!streamMagic.equals(first.value.subarray(0, streamMagic.byteLength))) {
      onPlain?.();
      yield* all;
    } else if (masterKeys === undefined) throw new InvalidSnapshot("is encrypted: pass its key with --encryption-key-file");
    else yield* decryptStream(all, masterKeys);
  } catch (cause) {
    throw cause instanceof UndecryptableStream ? new InvalidSnapshot(cause.message, { cause }) : cause;
  } finally {
    await chunks.return?.();
  }
}
