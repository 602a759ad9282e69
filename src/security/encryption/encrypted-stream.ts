/**
 * This file encrypts a stream of any length: a line that names the format, then records, each after its length in four bytes. The first
 * record is a new data key under the master key. The others are the content under that data key, each bound to its number; an empty one is
 * the last. So nothing can be left out, repeated or reordered unnoticed.
 */
import { encryptionBytes, type Keyring, keyringOf, newKey } from "./keyring.ts";

/** The bytes that an encrypted stream begins with. */
export const streamMagic = Buffer.from("keyhold encrypted 1\n");
const lengthBytes = 4;
const contentBytesMax = 1024 * 1024;

/** A stream cannot be decrypted. The message continues a sentence that begins with its name. */
export class UndecryptableStream extends Error {
  override readonly name = "UndecryptableStream";
}

/** `pieces`, encrypted. */
export async function* encryptStream(pieces: AsyncIterable<Uint8Array>, masterKeys: Keyring): AsyncIterable<Uint8Array> {
  const dataKey = newKey();
  const dataKeys = keyringOf([dataKey]);
  let number = 0;
  const framed = (keys: Keyring, plain: Uint8Array): Buffer => {
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(plain.byteLength + encryptionBytes);
    return Buffer.concat([length, keys.encrypt(plain, placeOf(number++))]);
  };
  yield Buffer.concat([streamMagic, framed(masterKeys, dataKey)]);
  for await (const piece of pieces) {
    for (let from = 0; from < piece.byteLength; from += contentBytesMax)
      yield framed(dataKeys, piece.subarray(from, from + contentBytesMax));
  }
  yield framed(dataKeys, Buffer.alloc(0));
}

/** The inverse of `encryptStream`, in pieces about as large as those that come in. Throws UndecryptableStream. */
export async function* decryptStream(pieces: AsyncIterable<Uint8Array>, masterKeys: Keyring): AsyncIterable<Uint8Array> {
  let [keys, number, isOver] = [masterKeys, 0, false];
  for await (const records of recordsIn(pieces)) {
    const content: Buffer[] = [];
    for (const record of records) {
      const plain = keys.decrypt(record, placeOf(number));
      if (!plain.ok && plain.error.kind === "unknownKey" && number === 0)
        throw new UndecryptableStream(`is encrypted with key ${plain.error.keyId}, which is not in the key file`);
      if (!plain.ok || isOver) throw new UndecryptableStream(`is damaged: record ${number} does not decrypt`);
      if (number++ === 0) keys = keyringOf([plain.value]);
      else content.push(plain.value);
      isOver = plain.value.byteLength === 0;
    }
    yield Buffer.concat(content);
  }
  if (!isOver) throw new UndecryptableStream("is not complete");
}

function placeOf(number: number): string {
  return `stream/${number}`;
}

/** The records that each piece completes. */
async function* recordsIn(pieces: AsyncIterable<Uint8Array>): AsyncIterable<readonly Buffer[]> {
  let [rest, isMarked] = [Buffer.alloc(0), false];
  for await (const piece of pieces) {
    rest = Buffer.concat([rest, piece]);
    if (!isMarked) {
      if (rest.byteLength < streamMagic.byteLength) continue;
      if (!streamMagic.equals(rest.subarray(0, streamMagic.byteLength))) throw new UndecryptableStream("is not encrypted");
      [rest, isMarked] = [rest.subarray(streamMagic.byteLength), true];
    }
    const records: Buffer[] = [];
    while (rest.byteLength >= lengthBytes) {
      const length = rest.readUInt32BE();
      if (length > contentBytesMax + encryptionBytes) throw new UndecryptableStream("is damaged: a record is too long");
      if (rest.byteLength < lengthBytes + length) break;
      records.push(rest.subarray(lengthBytes, lengthBytes + length));
      rest = rest.subarray(lengthBytes + length);
    }
    yield records;
  }
  if (rest.byteLength > 0) throw new UndecryptableStream("is not complete");
}
