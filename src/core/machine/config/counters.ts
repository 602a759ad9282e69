/** Atomic counters: keys whose value is a JSON integer. */
import { exactJson } from "../../base/exact-json.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { CommandBody, CommandError } from "../command.ts";
import { clusterVersionSupported, numberSpellingSinceVersion } from "../versions.ts";

type Addition = Pick<Extract<CommandBody, { readonly kind: "configAdd" }>, "by" | "min" | "max">;

/** Enough for all digits of a safe integer, a sign, and some surrounding white space. */
const numberBytesMax = 32;
const wholeNumber = /^[ \t\r\n]*-?(?:0|[1-9][0-9]*)[ \t\r\n]*$/;
const anyNumber = /^[ \t\r\n]*-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?[ \t\r\n]*$/;

/**
 * Adds to a counter. A missing key counts as 0. Apply must pass `clusterVersion`. A check before
 * apply must not, because the version may rise in between.
 */
export function sumOf(
  value: Uint8Array | undefined,
  { by, min, max }: Addition,
  clusterVersion: number = clusterVersionSupported,
): Result<number, CommandError> {
  const current = value === undefined ? 0 : numberIn(value, clusterVersion);
  if (current === undefined) return err({ kind: "notANumber" });
  // Both are safe integers, so a sum that is rounded is beyond `min` or `max` anyway.
  const sum = current + by;
  return sum >= min && sum <= max ? ok(sum) : err({ kind: "outOfRange", value: current, min, max });
}

export function numberValue(number: number): Uint8Array {
  return Uint8Array.from(String(number), (digit) => digit.charCodeAt(0));
}

function numberIn(value: Uint8Array, clusterVersion: number): number | undefined {
  if (value.byteLength > numberBytesMax) return undefined;
  const text = String.fromCharCode(...value);
  if (!(clusterVersion < numberSpellingSinceVersion ? wholeNumber : anyNumber).test(text))
    return undefined;
  // `Number` would round 1.0000000000000001 to a whole number.
  const number = exactJson.parse(text);
  return typeof number === "number" && Number.isSafeInteger(number) ? number : undefined;
}
