/**
 * This file reads and writes the JSON of protobuf messages, as etcd's gateway does: bytes are base64, 64-bit numbers are text, enums have a
 * name or a number, and a field that has its default is left out.
 */
import { ExactNumber } from "../../src/base/exact-json.ts";
import { type Err, ok, type Result } from "../../src/base/result.ts";
import { type EtcdError, reject } from "./errors.ts";

/** Turns JSON into a value; undefined and null are the default. `refuse` is told what is wrong, with etcd's text if clients know one, and the value is of no use then. */
export type Reader<Value> = (json: unknown, refuse: (what: string, error?: string) => void) => Value;
/** What a reader reads. */
export type Read<Of> = Of extends Reader<infer Value> ? Value : never;

/** Bytes in base64, which may have line breaks; default: none. */
export const bytes: Reader<Buffer> = (json, refuse) => {
  if (json === undefined || json === null) return nothing;
  const joined = typeof json === "string" ? json.replaceAll(/[\r\n]+/g, "") : undefined;
  const isBase64 = joined !== undefined && joined.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(joined);
  if (!isBase64) refuse("must be base64");
  return isBase64 ? Buffer.from(joined, "base64") : nothing;
};
const nothing = Buffer.alloc(0);

/** Text; default: empty. */
export const text: Reader<string> = (json, refuse) => {
  if (json === undefined || json === null) return "";
  if (typeof json !== "string") refuse("must be a string");
  return String(json);
};

/** True or false; default: false. */
export const flag: Reader<boolean> = (json, refuse) => {
  if (typeof json !== "boolean" && json !== undefined && json !== null) refuse("must be true or false");
  return json === true;
};

/** A 64-bit number, as text or as a number, read as exact decimal text; default: "0". */
export const id: Reader<string> = (json, refuse) => {
  if (json === undefined || json === null) return "0";
  const isText = typeof json === "string" || json instanceof ExactNumber;
  const isInteger = typeof json === "number" ? Number.isInteger(json) : isText && /^-?[0-9]{1,20}$/.test(String(json));
  const value = isInteger ? BigInt(typeof json === "number" ? json : String(json)) : undefined;
  if (value === undefined || BigInt.asIntN(64, value) !== value) refuse("must be a 64-bit integer");
  return String(value ?? 0);
};

/** The same as a number. One beyond the safe integers becomes the largest or smallest of them, which no store reaches. */
export const integer: Reader<number> = (json, refuse) =>
  Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(id(json, refuse)), Number.MAX_SAFE_INTEGER));

/** One of `names`, by name or place; default: the first. */
export function oneOf<Name extends string>(...names: readonly [Name, ...Name[]]): Reader<Name> {
  return (json, refuse) => {
    if (json === undefined || json === null) return names[0];
    const name = typeof json === "number" ? names[json] : names.find((one) => one === json);
    if (name === undefined) refuse(`must be one of ${names.join(", ")}`);
    return name ?? names[0];
  };
}

/** At most `itemsMax`; default: none. More are not looked at: a body may have hundreds of thousands. */
export function listOf<Item>(read: Reader<Item>, itemsMax: number, tooMany?: string): Reader<readonly Item[]> {
  return (json, refuse) => {
    if (json === undefined || json === null) return [];
    const isList = Array.isArray(json) && json.length <= itemsMax;
    if (!isList) refuse(`must be a list of at most ${itemsMax} items`, Array.isArray(json) ? tooMany : undefined);
    return isList ? json.map((item, place) => read(item, (what, error) => refuse(`[${place}] ${what}`, error))) : [];
  };
}

/** A message that may be missing. */
export function optional<Value>(read: Reader<Value>): Reader<Value | undefined> {
  return (json, refuse) => (json === undefined || json === null ? undefined : read(json, refuse));
}

/** A message with these fields, each under its name in snake_case or camelCase. Others are of a newer protocol, and ignored. */
export function message<Fields extends { readonly [name: string]: Reader<unknown> }>(
  fields: Fields,
): Reader<{ readonly [Name in keyof Fields]: Read<Fields[Name]> }> {
  const named = Object.entries(fields).map(([name, read]) => ({ name, camel: camelCase(name), read }));
  return (json, refuse) => {
    const isObject = typeof json === "object" && json !== null && !Array.isArray(json);
    if (!isObject && json !== undefined && json !== null) refuse("must be an object");
    const found = isObject ? new Map(Object.entries(json)) : new Map<string, unknown>();
    const values = named.map(({ name, camel, read }) => {
      const value = read(found.get(name) ?? found.get(camel), (what, error) => refuse(`${name} ${what}`, error));
      return [name, value] as const;
    });
    // Each field was read by its own reader; tsc cannot carry that through the list.
    return Object.fromEntries(values) as { readonly [Name in keyof Fields]: Read<Fields[Name]> };
  };
}

function camelCase(name: string): string {
  return name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** `json` as `read` reads it, or what is wrong first. */
export function readMessage<Value>(read: Reader<Value>, json: unknown): Result<Value, EtcdError> {
  let wrong: Err<EtcdError> | undefined;
  const value = read(json, (what, error) => {
    wrong ??= reject("invalidArgument", `${what}.`, error);
  });
  return wrong ?? ok(value);
}

/** A message as text. Its numbers are 64-bit ones. */
export function messageText(message: object): string {
  return JSON.stringify(message, (_name, value: unknown) => {
    if (typeof value === "number") return value === 0 ? undefined : String(value);
    const isDefault = value === "" || value === false || value === null || (Array.isArray(value) && value.length === 0);
    return isDefault ? undefined : value;
  });
}
