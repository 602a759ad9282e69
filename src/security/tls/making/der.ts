/**
 * This file writes the few kinds of DER (X.690) of which a certificate is made.
 */

/** A value with its tag and its length. */
export type Der = Buffer;

/** `tag` with what the parts are, one after the other. */
export function tagged(tag: number, ...parts: readonly Uint8Array[]): Der {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.of(tag), lengthOf(content.length), content]);
}

/** An ordered list. */
export function sequence(...parts: readonly Der[]): Der {
  return tagged(0x30, ...parts);
}

/** A whole number >= 0, from its bytes. */
export function integer(bytes: Uint8Array): Der {
  const first = bytes[0] ?? 0;
  // With its highest bit set, the integer would be read as negative.
  return first < 0x80 ? tagged(0x02, bytes) : tagged(0x02, Buffer.of(0), bytes);
}

/** Bits, of which the last `unused` do not count. */
export function bits(bytes: Uint8Array, unused = 0): Der {
  return tagged(0x03, Buffer.of(unused), bytes);
}

/** Bytes, or a whole value as bytes. */
export function octets(bytes: Uint8Array): Der {
  return tagged(0x04, bytes);
}

/** The name of an algorithm or a field, as in `2.5.4.3`. */
export function identifier(dotted: string): Der {
  const [first = 0, second = 0, ...rest] = dotted.split(".").map(Number);
  return tagged(0x06, Buffer.from([40 * first + second, ...rest.flatMap(inBase128)]));
}

/** True; false is left out. */
export const yes: Der = tagged(0x01, Buffer.of(0xff));

/** A moment, to the second. */
export function time(ms: number): Der {
  const [date = "", clock = ""] = new Date(ms).toISOString().split("T");
  const text = `${date}${clock.slice(0, 8)}Z`.replace(/[-:]/g, "");
  // Until 2049 with two digits of the year (RFC 5280, 4.1.2.5).
  return text < "2050" ? tagged(0x17, Buffer.from(text.slice(2))) : tagged(0x18, Buffer.from(text));
}

function lengthOf(length: number): Uint8Array {
  if (length < 0x80) return Buffer.of(length);
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(length);
  const shortest = bytes.subarray(bytes.findIndex((byte) => byte !== 0));
  return Buffer.of(0x80 | shortest.length, ...shortest);
}

function inBase128(part: number): readonly number[] {
  const digits = [part & 0x7f];
  for (let rest = part >> 7; rest > 0; rest >>= 7) digits.unshift(0x80 | (rest & 0x7f));
  return digits;
}
