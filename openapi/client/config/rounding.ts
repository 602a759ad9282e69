/** Finds the numbers of a JSON text that parsing has rounded, such as a 64-bit ID. */

/** Whether a parsed value, serialized as `text`, has a number that is long enough to be rounded. */
export function mayBeRounded(text: string): boolean {
  return numbersIn(text).some((number) => /[\d.]{16}|e/.test(number));
}

/** Whether `stored` has a number that JavaScript rounds, and that is missing from `rewritten`. */
export function isRounded(stored: string, rewritten: string): boolean {
  return numbersIn(stored).some((text) => losesDigits(text) && !rewritten.includes(text));
}

/** An integer that JavaScript prints with the same digits, such as 10 ** 18, is not rounded. */
export function hasRoundedInteger(json: string): boolean {
  return numbersIn(json).some((text) => /^\d{16,}$/.test(text) && losesDigits(text));
}

function losesDigits(text: string): boolean {
  const number = Number(text);
  // Other languages print a double with 17 digits, which is the same number.
  const forms = [String(number), ...(text.includes(".") ? [number.toPrecision(17)] : [])];
  return !forms.map(digitsOf).includes(digitsOf(text));
}

function numbersIn(text: string): readonly string[] {
  const withoutStrings = text.replace(/\\./g, "").replace(/"[^"]*"/g, "");
  return withoutStrings.match(/\d[\d.eE+-]*/g) ?? [];
}

/** The significant digits. Zero and Infinity have none. */
function digitsOf(number: string): string | undefined {
  return number.replace(/e.*|\./gi, "").match(/[1-9](\d*[1-9])?/)?.[0];
}
