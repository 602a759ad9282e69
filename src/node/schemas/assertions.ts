// The keywords that test a value directly, without a subschema.
import { fullFormats } from "ajv-formats/dist/formats.js";
import { exactJson } from "../../core/base/exact-json.ts";
import {
  type Check,
  every,
  type Keyword,
  type KeywordContext,
  only,
  type Violation,
  violation,
} from "./check.ts";
import {
  compareNumbers,
  fingerprint,
  isArray,
  isInteger,
  isMultipleOf,
  isNumber,
  isObject,
  isString,
  type JsonNumber,
  type JsonObject,
} from "./json-values.ts";

const types = {
  null: (value: unknown) => value === null,
  boolean: (value: unknown) => typeof value === "boolean",
  integer: isInteger,
  number: isNumber,
  string: isString,
  array: isArray,
  object: isObject,
};
type TypeName = keyof typeof types;

const operators = {
  "<=": (order: number) => order <= 0,
  ">=": (order: number) => order >= 0,
  "<": (order: number) => order < 0,
  ">": (order: number) => order > 0,
};
type Operator = keyof typeof operators;

type Format = {
  readonly type?: "string" | "number";
  readonly validate: true | RegExp | ((value: string | number) => boolean);
  readonly compare?: (a: string, b: string) => number | undefined;
};

export const assertions = {
  type(given: TypeName | readonly TypeName[], { schema }) {
    const names = [given].flat();
    // OpenAPI 3.0 spells the type "null" this way.
    if (schema["nullable"] === true && !names.includes("null")) names.push("null");
    const tests = names.map((name) => types[name]);
    return rule(`must be ${names.join()}`, (value) => tests.some((test) => test(value)));
  },
  const: (allowed: unknown) =>
    rule(`must be equal to constant: ${exactJson.stringify(allowed)}`, isAmong([allowed]), {
      isConst: true,
    }),
  enum: (allowed: readonly unknown[]) =>
    rule(
      `must be equal to one of the allowed values: ${exactJson.stringify(allowed).slice(1, -1)}`,
      isAmong(allowed),
    ),

  maximum: numberLimit("<="),
  minimum: numberLimit(">="),
  exclusiveMaximum: numberLimit("<"),
  exclusiveMinimum: numberLimit(">"),
  multipleOf: (divisor: JsonNumber) =>
    rule(
      `must be multiple of ${divisor}`,
      (value) => !isNumber(value) || isMultipleOf(value, divisor),
    ),

  maxLength: sizeLimit("more", "characters", codePointCount),
  minLength: sizeLimit("fewer", "characters", codePointCount),
  pattern(source: string) {
    const pattern = compilePattern(source);
    return rule(
      `must match pattern "${source}"`,
      (value) => !isString(value) || pattern.test(value),
    );
  },
  format,
  // Extensions of ajv-formats, for dates and times.
  formatMaximum: formatLimit("<="),
  formatMinimum: formatLimit(">="),
  formatExclusiveMaximum: formatLimit("<"),
  formatExclusiveMinimum: formatLimit(">"),

  maxItems: sizeLimit("more", "items", itemCount),
  minItems: sizeLimit("fewer", "items", itemCount),
  uniqueItems: (isRequired: boolean) => (isRequired ? only(isArray, findDuplicate) : undefined),

  maxProperties: sizeLimit("more", "properties", propertyCount),
  minProperties: sizeLimit("fewer", "properties", propertyCount),
  required: (names: readonly string[]) =>
    requires(names, (name) => `must have required property '${name}'`),
  dependentRequired: (lists: Readonly<Record<string, readonly string[]>>) =>
    every(
      Object.entries(lists).map(([name, needed]) => ifPresent(name, requiredWith(name, needed))),
    ),
} satisfies Record<string, Keyword>;

/**
 * The standard asks for Unicode mode. That mode rejects common escapes such as `\_`, so those
 * patterns run without it.
 */
export function compilePattern(source: string): RegExp {
  try {
    return new RegExp(source, "u");
  } catch (error) {
    // Outside Unicode mode, `\p{L}` would match the letters "p{L}", and PCRE's `\A`, `\Z` and `\h`
    // would match a letter too.
    const escapes = source.match(/\\./g) ?? [];
    if (
      escapes.some((sequence) => /[^\W\d_bBcdDfknrsStuvwWx]/.test(sequence)) ||
      /\\[ux]\{|\[:[a-z]+:\]/.test(source)
    )
      throw error;
    return new RegExp(source);
  }
}

/** Applies `check` to objects that have the property `name`. */
export function ifPresent(name: string, check: Check): Check {
  return only(isObject, (value, scope, evaluated) =>
    Object.hasOwn(value, name) ? check(value, scope, evaluated) : undefined,
  );
}

export function requiredWith(present: string, names: readonly string[]): Check {
  return requires(
    names,
    (name) => `must have property ${name} when property ${present} is present`,
  );
}

function requires(names: readonly string[], describe: (missing: string) => string): Check {
  return only(isObject, (value: JsonObject) => {
    const missing = names.find((name) => !Object.hasOwn(value, name));
    return missing === undefined ? undefined : violation(describe(missing));
  });
}

function rule(
  message: string,
  isValid: (value: unknown) => boolean,
  marks?: Partial<Violation>,
): Check {
  const found = { ...violation(message), ...marks };
  return (value) => (isValid(value) ? undefined : found);
}

function isAmong(allowed: readonly unknown[]): (value: unknown) => boolean {
  const isComposite = (value: unknown) => isArray(value) || isObject(value);
  const hasComposite = allowed.some(isComposite);
  const strings = new Set(allowed.filter(isString));
  const fingerprints = new Set(allowed.map(fingerprint));
  return (value) =>
    isString(value)
      ? strings.has(value)
      : (hasComposite || !isComposite(value)) && fingerprints.has(fingerprint(value));
}

function numberLimit(operator: Operator) {
  const holds = operators[operator];
  return (limit: JsonNumber) =>
    rule(
      `must be ${operator} ${limit}`,
      (value) => !isNumber(value) || holds(compareNumbers(value, limit)),
    );
}

/** `sizeOf` returns undefined for values of other types. */
function sizeLimit(
  excess: "more" | "fewer",
  unit: string,
  sizeOf: (value: unknown) => number | undefined,
) {
  return (limit: JsonNumber) =>
    rule(`must NOT have ${excess} than ${limit} ${unit}`, (value) => {
      const size = sizeOf(value);
      return (
        size === undefined || (excess === "more" ? size <= Number(limit) : size >= Number(limit))
      );
    });
}

function codePointCount(value: unknown): number | undefined {
  if (!isString(value)) return undefined;
  let count = 0;
  for (const _codePoint of value) count += 1;
  return count;
}

function itemCount(value: unknown): number | undefined {
  return isArray(value) ? value.length : undefined;
}

function propertyCount(value: unknown): number | undefined {
  return isObject(value) ? Object.keys(value).length : undefined;
}

function findDuplicate(items: readonly unknown[]): ReturnType<Check> {
  const indexes = new Map<string, number>();
  for (const [index, item] of items.entries()) {
    const key = fingerprint(item);
    const earlier = indexes.get(key);
    if (earlier !== undefined)
      return violation(
        `must NOT have duplicate items (items ${earlier} and ${index} are identical)`,
      );
    indexes.set(key, index);
  }
  return undefined;
}

export function formatNamed(name: unknown): Format | undefined {
  if (!isString(name) || !Object.hasOwn(fullFormats, name)) return undefined;
  const found = fullFormats[name as keyof typeof fullFormats];
  return (typeof found === "object" && "validate" in found ? found : { validate: found }) as Format;
}

/**
 * An unknown format is an annotation (2020-12 validation §7.2.3). Zod, for one, writes its own
 * names next to a `pattern`.
 */
function format(name: string, { enforcesFormats }: KeywordContext): Check | undefined {
  const { type = "string", validate = true } = formatNamed(name) ?? {};
  if (validate === true || !enforcesFormats) return undefined;
  const test = (value: string | number) =>
    validate instanceof RegExp ? validate.test(String(value)) : validate(value);
  const message = `must match format "${name}"`;
  if (type === "string") return rule(message, (value) => !isString(value) || test(value));
  const isWhole = name.startsWith("int");
  return rule(
    message,
    (value) => !isNumber(value) || (test(Number(value)) && (!isWhole || isInteger(value))),
  );
}

function formatLimit(operator: Operator) {
  return (limit: unknown, { schema }: KeywordContext) => {
    const found = formatNamed(schema["format"]);
    if (found?.validate === true) return undefined;
    const compare = found?.compare;
    if (compare === undefined || !isString(limit))
      throw new Error(
        'a limit such as "formatMaximum" must be a string, next to a date or time "format"',
      );
    return rule(`should be ${operator} ${limit}`, (value) => {
      const order = isString(value) ? compare(value, limit) : undefined;
      return order === undefined || Number.isNaN(order) || operators[operator](order);
    });
  };
}
