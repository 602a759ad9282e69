/**
 * Decodes MessagePack in the same way with and without msgpackr's optional native addon. Without
 * it, msgpackr reads long strings with a TextDecoder, which takes a leading U+FEFF for a byte order
 * mark and drops it. A config key may start with that character, so replicas would diverge.
 */
import { pack, type Unpackr, unpack } from "msgpackr";

const mark = Buffer.from("\uFEFF");
/** msgpackr decodes strings up to this size itself, and correctly. */
const shortStringBytesMax = 64;
const probe = "\uFEFF".padEnd(shortStringBytesMax, "x");
const dropsMark = unpack(pack(probe)) !== probe;

/** As `unpackr.unpack`, but every string keeps its first character. */
export function unpackExactly(unpackr: Unpackr, body: Uint8Array): unknown {
  return unpackr.unpack(dropsMark ? withSpareMarks(body) : body);
}

/** Gives each long string that starts with U+FEFF a second one, for the TextDecoder to drop. */
function withSpareMarks(body: Uint8Array): Uint8Array {
  const bytes = Buffer.from(body.buffer, body.byteOffset, body.length);
  if (!bytes.includes(mark)) return body;
  const parts: Uint8Array[] = [];
  let copied = 0;
  for (let offset = 0; offset < bytes.length;) {
    const { isString, start, size } = tokenAt(bytes, offset);
    const isLong = isString && size > shortStringBytesMax;
    if (isLong && mark.equals(bytes.subarray(start, start + mark.length))) {
      const str32Header = Buffer.of(0xdb, 0, 0, 0, 0);
      str32Header.writeUInt32BE(size + mark.length, 1);
      parts.push(bytes.subarray(copied, offset), str32Header, mark);
      copied = start;
    }
    offset = start + size;
  }
  const joined = Buffer.concat([...parts, bytes.subarray(copied)]);
  // msgpackr returns binary fields in the class of its input.
  return Buffer.isBuffer(body) ? joined : new Uint8Array(joined);
}

type Token = { readonly isString: boolean; readonly start: number; readonly size: number };

/** Where a token's data is. The members of an array or a map are tokens of their own. */
function tokenAt(bytes: Buffer, offset: number): Token {
  const type = bytes.readUInt8(offset);
  const fixed = (size: number): Token => ({ isString: false, start: offset + 1, size });
  const counted = (width: number): Token => ({
    isString: type >= 0xd9,
    start: offset + 1 + width,
    size: bytes.readUIntBE(offset + 1, width),
  });
  if (type < 0xa0 || type >= 0xe0) return fixed(0); // fixint, fixmap, fixarray
  if (type < 0xc0) return { ...fixed(type - 0xa0), isString: true }; // fixstr
  if (type <= 0xc3) return fixed(0); // nil, false, true
  if (type <= 0xc6) return counted(2 ** (type - 0xc4)); // bin
  if (type <= 0xc9) {
    const extension = counted(2 ** (type - 0xc7));
    return { ...extension, size: 1 + extension.size };
  }
  if (type <= 0xcb) return fixed(4 * 2 ** (type - 0xca)); // float
  if (type <= 0xd3) return fixed(2 ** (type % 4)); // uint, int
  if (type <= 0xd8) return fixed(1 + 2 ** (type - 0xd4)); // fixext
  if (type <= 0xdb) return counted(2 ** (type - 0xd9)); // str
  return fixed(type % 2 === 0 ? 2 : 4); // array, map
}
