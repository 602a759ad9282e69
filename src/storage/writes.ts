import { assert } from "../base/assert.ts";
import type { TableWrite } from "../machine/state/tables.ts";

/** LMDB's limit on the bytes of a key, with pages of 4096 bytes. */
export const keyBytesMax = 1978;
const loneSurrogate = /\p{Surrogate}/u;

/** Whether `key` can be stored: 1 to 1978 bytes of UTF-8, which excludes lone surrogates. */
export function isKey(key: string): boolean {
  if (key.length === 0 || key.length > keyBytesMax || loneSurrogate.test(key)) return false;
  // A UTF-16 unit takes at most three bytes.
  return key.length * 3 <= keyBytesMax || Buffer.byteLength(key) <= keyBytesMax;
}

/** Throws InvariantViolation, before anything is written, unless every row can be stored. */
export function checkTableWrites(writes: readonly TableWrite[]): void {
  for (const { table, key } of writes) if (!isKey(key)) assert(false, `${JSON.stringify(key)} cannot be a key of ${table}`);
}
