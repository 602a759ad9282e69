/**
 * Encrypts a stream of any length. The format is a magic line followed by records, each with a
 * four-byte length prefix. The first record is a new data key, encrypted with the master key. The
 * others hold the content, encrypted with the data key, and an empty one ends the stream. Each
 * record authenticates its sequence number, so omitted, duplicated and reordered records are
 * detected.
 */
import { encryptionBytes, type Keyring, keyringOf, newKey } from "./encryption.ts";

export const streamMagic = Buffer.from("keyhold encrypted 1\n");
const lengthBytes = 4;
const contentBytesMax = 1024 * 1024;

/** A stream cannot be decrypted. The message continues a sentence that begins with its name. */
export class UndecryptableStream extends Error {
  override readonly name = "UndecryptableStream";
}

export async function* encryptStream(
  chunks: AsyncIterable<Uint8Array>,
  masterKeys: Keyring,
): AsyncIterable<Uint8Array> {
  const dataKey = newKey();
  const dataKeys = keyringOf([dataKey]);
  let number = 0;
  const framed = (keys: Keyring, plain: Uint8Array): Buffer => {
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(plain.byteLength + encryptionBytes);
    return Buffer.concat([length, keys.encrypt(plain, contextOf(number++))]);
  };
  yield Buffer.concat([streamMagic, framed(masterKeys, dataKey)]);
  for await (const chunk of chunks) {
    for (let from = 0; from < chunk.byteLength; from += contentBytesMax)
      yield framed(dataKeys, chunk.subarray(from, from + contentBytesMax));
  }
  yield framed(dataKeys, Buffer.alloc(0));
}

/**
 * The inverse of `encryptStream`. It yields chunks about as large as its input's. Throws
 * UndecryptableStream.
 */
export async function* decryptStream(
  chunks: AsyncIterable<Uint8Array>,
  masterKeys: Keyring,
): AsyncIterable<Uint8Array> {
  let [keys, number, isComplete] = [masterKeys, 0, false];
  for await (const records of recordsIn(chunks)) {
    const content: Buffer[] = [];
    for (const record of records) {
      const plain = keys.decrypt(record, contextOf(number));
      if (!plain.ok && plain.error.kind === "unknownKey" && number === 0)
        throw new UndecryptableStream(
          `is encrypted with key ${plain.error.keyId}, which is not in the key file`,
        );
      if (!plain.ok || isComplete)
        throw new UndecryptableStream(`is damaged: record ${number} does not decrypt`);
      if (number++ === 0) keys = keyringOf([plain.value]);
      else content.push(plain.value);
      isComplete = plain.value.byteLength === 0;
    }
    yield Buffer.concat(content);
  }
  if (!isComplete) throw new UndecryptableStream("is not complete");
}

function contextOf(number: number): string {
  return `stream/${number}`;
}

/** Yields the records that each input chunk completes. */
async function* recordsIn(chunks: AsyncIterable<Uint8Array>): AsyncIterable<readonly Buffer[]> {
  let [rest, hasMagic] = [Buffer.alloc(0), false];
  for await (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk]);
    if (!hasMagic) {
      if (rest.byteLength < streamMagic.byteLength) continue;
      if (!streamMagic.equals(rest.subarray(0, streamMagic.byteLength)))
        throw new UndecryptableStream("is not encrypted");
      [rest, hasMagic] = [rest.subarray(streamMagic.byteLength), true];
    }
    const records: Buffer[] = [];
    while (rest.byteLength >= lengthBytes) {
      const length = rest.readUInt32BE();
      if (length > contentBytesMax + encryptionBytes)
        throw new UndecryptableStream("is damaged: a record is too long");
      if (rest.byteLength < lengthBytes + length) break;
      records.push(rest.subarray(lengthBytes, lengthBytes + length));
      rest = rest.subarray(lengthBytes + length);
    }
    yield records;
  }
  if (rest.byteLength > 0) throw new UndecryptableStream("is not complete");
}
