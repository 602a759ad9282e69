// Validates names and labels. The API uses the same rules as the command codec, to reject a text
// before it is proposed.

import { commentBytesMax, labelBytesMax, nameBytesMax, overrideReasonBytesMax } from "./limits.ts";

/** Length limits in UTF-8 bytes. */
export type TextBytes = { readonly min: number; readonly max: number };

export type TextError =
  /** It contains an unpaired surrogate, which UTF-8 cannot encode. */
  | { readonly kind: "notUnicode" }
  /** It has too few or too many bytes of UTF-8. */
  | { readonly kind: "length"; readonly bytes: number; readonly min: number; readonly max: number }
  /** It contains a control character. Those separate the parts of table keys. */
  | { readonly kind: "control" };

/** Returns the validation error, or null if `text` is well-formed and within the limits. */
export function textError(text: string, { min, max }: TextBytes): TextError | null {
  const bytes = utf8Bytes(text);
  if (bytes === -1) return { kind: "notUnicode" };
  return bytes < min || bytes > max ? { kind: "length", bytes, min, max } : null;
}

/** A name must not be empty or contain control characters. */
export function nameTextError(name: string, bytesMax = nameBytesMax): TextError | null {
  return (
    textError(name, { min: 1, max: bytesMax }) ?? (hasControl(name) ? { kind: "control" } : null)
  );
}

/** The reason for an override must say something, so spaces and punctuation alone are none. */
export function isOverrideReason(text: string): boolean {
  const isTooLong = textError(text, { min: 1, max: overrideReasonBytesMax }) !== null;
  return !isTooLong && /[\p{L}\p{N}]/u.test(text);
}

/** A label is the name of an owner or an author. */
export function labelTextError(label: string): TextError | null {
  return textError(label, { min: 0, max: labelBytesMax });
}

export function commentTextError(comment: string): TextError | null {
  return textError(comment, { min: 0, max: commentBytesMax });
}

/**
 * Copies a string that will be kept for a long time. V8 keeps a whole URL or header alive for as
 * long as a slice of it exists. Joining makes a flat copy, which V8 also compares faster.
 */
export function detached(text: string): string {
  return [text.slice(0, 1), text.slice(1)].join("");
}

/** The length in UTF-8, or -1 when a surrogate stands alone and there is no UTF-8. */
function utf8Bytes(text: string): number {
  let bytes = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x80) bytes += 1;
    else if (unit < 0x800) bytes += 2;
    else if (unit < 0xd800 || unit > 0xdfff) bytes += 3;
    else {
      const next = text.charCodeAt(i + 1);
      if (unit > 0xdbff || !(next >= 0xdc00 && next <= 0xdfff)) return -1;
      bytes += 4;
      i += 1;
    }
  }
  return bytes;
}

export function hasControl(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit < 0x20 || (unit >= 0x7f && unit <= 0x9f)) return true;
  }
  return false;
}

/** The labels of a proposed rollout are stored as properties, and encoders act on these names. */
export function isSpecialProperty(name: string): boolean {
  return name in Object.prototype || name === "toJSON";
}
