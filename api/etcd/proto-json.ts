// The JSON mapping of protobuf, as in etcd's gateway. Bytes are base64, 64-bit integers are
// strings, enums are names or numbers, and fields with default values are omitted.
import { ExactNumber } from "../../src/core/base/exact-json.ts";
import { type Err, ok, type Result } from "../../src/core/base/result.ts";
import { type EtcdError, reject } from "./errors.ts";

/**
 * Parses a field. Undefined and null give the default value. On invalid input it calls `report`,
 * with etcd's error string if there is one, and its result must be discarded.
 */
export type Reader<Value> = (
  json: unknown,
  report: (what: string, error?: string) => void,
) => Value;
/** The type that a reader returns. */
export type Read<Of> = Of extends Reader<infer Value> ? Value : never;

/** Bytes in either alphabet of base64, with optional padding and line breaks; default: none. */
export const bytes: Reader<Buffer> = (json, report) => {
  if (json === undefined || json === null) return nothing;
  const joined = typeof json === "string" ? json.replaceAll(/[\r\n]+/g, "") : undefined;
  const isBase64 =
    joined !== undefined &&
    (joined.endsWith("=") ? joined.length % 4 === 0 : joined.length % 4 !== 1) &&
    /^[\w+/-]*={0,2}$/.test(joined);
  if (!isBase64) report("must be base64");
  return isBase64 ? Buffer.from(joined, "base64") : nothing;
};
const nothing = Buffer.alloc(0);

/** A string; default: empty. */
export const text: Reader<string> = (json, report) => {
  if (json === undefined || json === null) return "";
  if (typeof json !== "string") report("must be a string");
  return String(json);
};

/** True or false; default: false. */
export const flag: Reader<boolean> = (json, report) => {
  if (typeof json !== "boolean" && json !== undefined && json !== null)
    report("must be true or false");
  return json === true;
};

/** A 64-bit number, as text or as a number, read as exact decimal text; default: "0". */
export const id: Reader<string> = (json, report) => {
  if (json === undefined || json === null) return "0";
  const isText = typeof json === "string" || json instanceof ExactNumber;
  const isInteger =
    typeof json === "number"
      ? Number.isInteger(json)
      : isText && /^-?[0-9]{1,20}$/.test(String(json));
  const value = isInteger ? BigInt(typeof json === "number" ? json : String(json)) : undefined;
  if (value === undefined || BigInt.asIntN(64, value) !== value) report("must be a 64-bit integer");
  return String(value ?? 0);
};

/**
 * The same as a number. One beyond the safe integers becomes the largest or smallest of them, which
 * no store reaches.
 */
export const integer: Reader<number> = (json, report) =>
  Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(id(json, report)), Number.MAX_SAFE_INTEGER));

/** An enum, by name or index; default: the first name. */
export function oneOf<Name extends string>(...names: readonly [Name, ...Name[]]): Reader<Name> {
  return (json, report) => {
    if (json === undefined || json === null) return names[0];
    const name = typeof json === "number" ? names[json] : names.find((one) => one === json);
    if (name === undefined) report(`must be one of ${names.join(", ")}`);
    return name ?? names[0];
  };
}

/**
 * A repeated field; default: empty. The length is checked first, because a body can have hundreds
 * of thousands of items.
 */
export function listOf<Item>(
  read: Reader<Item>,
  itemsMax: number,
  tooMany?: string,
): Reader<readonly Item[]> {
  return (json, report) => {
    if (json === undefined || json === null) return [];
    const isList = Array.isArray(json) && json.length <= itemsMax;
    if (!isList)
      report(
        `must be a list of at most ${itemsMax} items`,
        Array.isArray(json) ? tooMany : undefined,
      );
    return isList
      ? json.map((item, index) => read(item, (what, error) => report(`[${index}] ${what}`, error)))
      : [];
  };
}

/** A message that may be missing. */
export function optional<Value>(read: Reader<Value>): Reader<Value | undefined> {
  return (json, report) => (json === undefined || json === null ? undefined : read(json, report));
}

/**
 * A message. Field names may be snake_case or camelCase. Unknown fields are ignored, for forward
 * compatibility.
 */
export function message<Fields extends { readonly [name: string]: Reader<unknown> }>(
  fields: Fields,
): Reader<{ readonly [Name in keyof Fields]: Read<Fields[Name]> }> {
  const named = Object.entries(fields).map(([name, read]) => ({
    name,
    camel: camelCase(name),
    read,
  }));
  return (json, report) => {
    const isObject = typeof json === "object" && json !== null && !Array.isArray(json);
    if (!isObject && json !== undefined && json !== null) report("must be an object");
    const found = isObject ? new Map(Object.entries(json)) : new Map<string, unknown>();
    const values = named.map(({ name, camel, read }) => {
      const value = read(found.get(name) ?? found.get(camel), (what, error) =>
        report(`${name} ${what}`, error),
      );
      return [name, value] as const;
    });
    // Each field was read by its own reader; tsc cannot carry that through the list.
    return Object.fromEntries(values) as { readonly [Name in keyof Fields]: Read<Fields[Name]> };
  };
}

function camelCase(name: string): string {
  return name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** Parses a message, or returns its first error. */
export function readMessage<Value>(read: Reader<Value>, json: unknown): Result<Value, EtcdError> {
  let firstError: Err<EtcdError> | undefined;
  const value = read(json, (what, error) => {
    firstError ??= reject("invalidArgument", `${what}.`, error);
  });
  return firstError ?? ok(value);
}

/** Serializes a message. All numbers are treated as 64-bit integers. */
export function messageText(message: object): string {
  return JSON.stringify(message, (_name, value: unknown) => {
    if (typeof value === "number") return value === 0 ? undefined : String(value);
    const isDefault =
      value === "" ||
      value === false ||
      value === null ||
      (Array.isArray(value) && value.length === 0);
    return isDefault ? undefined : value;
  });
}
