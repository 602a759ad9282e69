import { ExactNumber, parsedDepthMax } from "../../base/exact-json.ts";

/** The size limit of a config file, in bytes. */
export const fileBytesMax = 64 * 1024 * 1024;
/** How deeply the maps and lists of a config file can nest. */
export const depthMax = parsedDepthMax;

/** Matches the start of a YAML file from `keyhold export`. */
export const exportHeading = /^store: \S+\nrevision: \d+\nprefix: /m;

/**
 * A file that cannot be read. The message continues a sentence that starts with the file's name.
 */
export class FormatError extends Error {
  override readonly name = "FormatError";
}

/** Reports something that was read, but perhaps not as its author meant it. */
export type Warn = (message: string) => void;

/** A parsed map. */
export type Fields = { readonly [name: string]: unknown };

/** A value as `config.put` takes it. */
export type Typed = { readonly value: unknown; readonly contentType?: string };

/** Whether `value` is a map, and not a list, bytes or an exact number. */
export function isFields(value: unknown): value is Fields {
  return (
    typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype
  );
}

/** The error for nesting beyond `depthMax`. */
export function tooDeep(): FormatError {
  return new FormatError(`is nested too deeply: the limit is ${depthMax} levels`);
}

/**
 * Describes a number that may be a version or an id, and that a program's JSON parser would change.
 */
export function numberWarning(value: unknown): string | undefined {
  if (!(value instanceof ExactNumber) || /^-?\d+\.0$/.test(value.text)) return undefined;
  return `${value.text}, a number that JavaScript programs read as ${Number(value.text)}`;
}

/** Turns a map of a file into an object. JavaScript puts names such as `404` first, in rising order. */
export function objectOf(map: ReadonlyMap<string, unknown>, warn: Warn | undefined): object {
  const object = Object.fromEntries(map);
  const names = map.keys();
  const moved = Object.keys(object).find((name) => name !== names.next().value);
  if (moved !== undefined)
    warn?.(
      `has a map in which ${moved} moves up, because whole numbers come first. If the order matters, use a list`,
    );
  return object;
}
