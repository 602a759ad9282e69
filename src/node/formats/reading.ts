import { parsedDepthMax } from "../../core/base/exact-json.ts";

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

/** Reports something that other readers treat differently. No text of a value is lost by it. */
export type Warn = (message: string) => void;

/** What a message calls the options for reading a file. */
export type OptionNames = {
  readonly format: string;
  readonly document: string;
  readonly keepNames: string;
};

export const flagNames: OptionNames = {
  format: "--format",
  document: "--document",
  keepNames: "--keep-names",
};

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
 * Matches a commit hash or a color that is also a valid number, such as 1234e56. Numbers that people
 * write with an exponent are shorter, or have a dot or a sign.
 */
export const hashLikeNumber = /^(?=.{6})\d+e\d+$/i;

/** Matches YAML text in which a no-break space stands for indentation, or follows a `-` or a name. */
export const misplacedNoBreakSpace = /^(?:-|[^\s:]+:)?\u00a0/;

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
