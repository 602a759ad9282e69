// Arithmetic and equality on the output of `exactJson.parse`. JSON Schema treats numbers as
// decimals of any precision (2020-12 core §4.2.1), and Keyhold stores every digit, so no verdict
// may depend on rounding to a double.
import { ExactNumber } from "../../core/base/exact-json.ts";

export type JsonNumber = number | ExactNumber;
export type JsonObject = Readonly<Record<string, unknown>>;

/**
 * `sign * digits * 10 ** exponent`. `digits` has no leading or trailing zeros, and is empty for
 * zero.
 */
type Decimal = { readonly sign: number; readonly digits: string; readonly exponent: bigint };

export function isNumber(value: unknown): value is JsonNumber {
  return typeof value === "number" || value instanceof ExactNumber;
}

export function isInteger(value: unknown): boolean {
  return value instanceof ExactNumber ? decimalOf(value).exponent >= 0n : Number.isInteger(value);
}

export function isString(value: unknown): value is string {
  return typeof value === "string";
}

export function isArray(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

export function isObject(value: unknown): value is JsonObject {
  return typeof value === "object" && value !== null && !isArray(value) && !isNumber(value);
}

/** Negative if `a < b`, zero if they are equal, and positive otherwise. */
export function compareNumbers(a: JsonNumber, b: JsonNumber): number {
  // Rounding preserves order, so the digits matter only if both round to the same double.
  const [roundedA, roundedB] = [Number(a), Number(b)];
  if (roundedA !== roundedB) return roundedA < roundedB ? -1 : 1;
  if (typeof a === "number" && typeof b === "number") return 0;
  const [x, y] = [decimalOf(a), decimalOf(b)];
  if (x.sign !== y.sign) return x.sign - y.sign;
  const magnitude = x.exponent + BigInt(x.digits.length) - y.exponent - BigInt(y.digits.length);
  if (magnitude !== 0n) return magnitude > 0n ? x.sign : -x.sign;
  if (x.digits === y.digits) return 0;
  return x.digits > y.digits ? x.sign : -x.sign;
}

/** `divisor` must be positive. */
export function isMultipleOf(value: JsonNumber, divisor: JsonNumber): boolean {
  if (Number.isSafeInteger(value) && Number.isSafeInteger(divisor))
    return Number(value) % Number(divisor) === 0;
  const [x, y] = [decimalOf(value), decimalOf(divisor)];
  if (x.sign === 0) return true;
  const shift = x.exponent - y.exponent;
  if (shift < 0n) return false;
  // The divisor has fewer than four factors of 2 or 5 per digit, so further powers of ten change
  // nothing. This keeps 1e999999999 cheap.
  const shiftMax = BigInt(4 * y.digits.length);
  return (
    (BigInt(x.digits) * 10n ** (shift < shiftMax ? shift : shiftMax)) % BigInt(y.digits) === 0n
  );
}

/** A string that two values share exactly if JSON Schema calls them equal (2020-12 core §4.2.2). */
export function fingerprint(value: unknown): string {
  if (isNumber(value)) {
    const rounded = Number(value);
    if (Number.isFinite(rounded) && compareNumbers(value, rounded) === 0) return String(rounded);
    const { sign, digits, exponent } = decimalOf(value);
    return `${sign}*${digits}e${exponent}`;
  }
  if (isArray(value)) return `[${value.map(fingerprint).join()}]`;
  if (!isObject(value)) return JSON.stringify(value);
  const names = Object.keys(value).sort();
  return `{${names.map((name) => `${JSON.stringify(name)}:${fingerprint(value[name])}`).join()}}`;
}

function decimalOf(value: JsonNumber): Decimal {
  const [, minus, whole = "", fraction = "", power = "0"] =
    /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(String(value)) ?? [];
  const all = whole + fraction;
  const start = all.search(/[1-9]/);
  if (start < 0) return { sign: 0, digits: "", exponent: 0n };
  let end = all.length;
  while (all[end - 1] === "0") end -= 1;
  return {
    sign: minus === "-" ? -1 : 1,
    digits: all.slice(start, end),
    exponent: BigInt(power) + BigInt(whole.length - end),
  };
}
