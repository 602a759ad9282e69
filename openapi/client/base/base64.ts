// Base64 for values. `Uint8Array` has methods for it on every supported server runtime, but not in
// the older ones of the supported browsers, which take the slow way through a binary string.

type Bytes = Uint8Array & { readonly toBase64?: () => string };
const Bytes: typeof Uint8Array & { readonly fromBase64?: (text: string) => Uint8Array } =
  Uint8Array;

/** Ignores white space and missing padding. Throws for any other text that is not base64. */
export function decodeBase64(text: string): Uint8Array {
  return Bytes.fromBase64?.(text) ?? Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}

export function encodeBase64(bytes: Bytes): string {
  return bytes.toBase64?.() ?? btoa(new TextDecoder("utf-16le").decode(Uint16Array.from(bytes)));
}
