/**
 * This file reads the bytes of a saved snapshot, whether or not it is encrypted.
 */
import { createReadStream, readFileSync } from "node:fs";
import { err, ok, type Result } from "../base/result.ts";
import { decryptStream, streamMagic, UndecryptableStream } from "../security/encryption/encrypted-stream.ts";
import { type Keyring, parseKeyFile } from "../security/encryption/keyring.ts";
import { BadSnapshot } from "./documents/snapshot.ts";
import type { KeyFlags } from "./snapshot-verb.ts";

/** Bytes that are read at once, and written in one transaction of each new folder. */
const portionBytes = 4 * 1024 * 1024;

/** The keys that the flag names; undefined without it. The error is a sentence. */
export function masterKeysOf({ encryptionKeyFile: path }: KeyFlags): Result<Keyring | undefined, string> {
  if (path === undefined || path === "") return ok(undefined);
  try {
    const keys = parseKeyFile(readFileSync(path, "utf8"));
    return keys.ok ? keys : err(`${path}: ${keys.error}`);
  } catch (error) {
    return err(`cannot read ${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** The snapshot in `file` as a node sent it. Throws BadSnapshot when it is encrypted and `masterKeys` do not open it; calls `onPlain` when it is not. */
export async function* contentOf(file: string, masterKeys: Keyring | undefined, onPlain?: () => void): AsyncIterable<Uint8Array> {
  const pieces: AsyncIterableIterator<Buffer> = createReadStream(file, { highWaterMark: portionBytes }).iterator();
  const first = await pieces.next();
  if (first.done === true) return;
  const all = (async function* () {
    yield first.value;
    yield* pieces;
  })();
  try {
    if (!streamMagic.equals(first.value.subarray(0, streamMagic.byteLength))) {
      onPlain?.();
      yield* all;
    } else if (masterKeys === undefined) throw new BadSnapshot("is encrypted: pass its key with --encryption-key-file");
    else yield* decryptStream(all, masterKeys);
  } catch (cause) {
    throw cause instanceof UndecryptableStream ? new BadSnapshot(cause.message, { cause }) : cause;
  } finally {
    await pieces.return?.();
  }
}
