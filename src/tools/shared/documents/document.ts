import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { nestsBeyond } from "../../../core/base/nesting.ts";
import type { Result } from "../../../core/base/result.ts";
import { attempt, parseFile, syntaxes } from "../../../node/formats/parse.ts";
import {
  depthMax,
  type Fields,
  FormatError,
  flagNames,
  isFields,
  type OptionNames,
  type Typed,
  type Warn,
} from "../../../node/formats/reading.ts";
import { utf8Of } from "../../../node/formats/text.ts";
import { bytesOfBase64, kindOf, storeReaders } from "./other-stores.ts";

/** The values of `--format`. */
export const fileFormats = [...syntaxes, "configmap", "consul", "etcd"] as const;

/** The keys and values of a config file. */
export type Document = {
  /** Where `keyhold export` read the keys, or undefined for any other file. */
  readonly exportedFrom:
    | { readonly storeId: string; readonly revision: number; readonly prefix: string }
    | undefined;
  readonly entries: ReadonlyMap<string, Typed>;
  /** True for an export without `format: 2`, which has 1 where the store has 1.0. */
  readonly hasRespelledNumbers?: boolean;
  /** True for a format that has no numbers or booleans. See `withStoredTypes`. */
  readonly hasOnlyText?: boolean | undefined;
};

export type DocumentOptions = {
  /** The file's name or path, which implies the format unless `format` is given. */
  readonly name: string;
  readonly format?: (typeof fileFormats)[number] | undefined;
  /** Which of several documents to read, counted from 1. */
  readonly document?: number | undefined;
  /** Makes a key of each leaf of nested maps, such as `server/port`. Lists stay whole. */
  readonly flatten?: boolean | undefined;
  /** With `flatten`, leaves a map whole if one of its names cannot be a segment of a key. */
  readonly keepNames?: boolean | undefined;
  readonly warn: Warn;
  /** Default: the flags of the CLI. */
  readonly optionNames?: OptionNames;
};

/**
 * Reads a config file of any supported format. The error continues a sentence that starts with the
 * file's name.
 */
export function readDocument(
  content: Uint8Array | string,
  options: DocumentOptions,
): Result<Document, string> {
  const { name, format, warn, optionNames } = options;
  const isJson = format === "consul" || format === "etcd";
  const parsed = parseFile(content, {
    name,
    syntax: isJson ? "json" : format === "configmap" ? "yaml" : format,
    warn,
    optionNames,
  });
  if (!parsed.ok) return parsed;
  return attempt(() => {
    const { syntax, documents } = parsed.value;
    const chosen = choose(documents, options);
    const { hasKeyNames, ...read } = documentOf(chosen, options);
    const isOfOtherStore = hasKeyNames && read.exportedFrom === undefined;
    const hasOnlyText = isOfOtherStore || ["env", "ini", "properties"].includes(syntax);
    const document = hasOnlyText ? { ...read, hasOnlyText } : read;
    return options.flatten === true
      ? { ...document, entries: flattened(document.entries, options, hasKeyNames) }
      : document;
  });
}

function choose(
  parsed: readonly unknown[],
  { document, warn, optionNames = flagNames }: DocumentOptions,
): unknown {
  // `kubectl get -o yaml` wraps several objects in a List.
  const all = parsed.flatMap((one) =>
    isFields(one) && /^(?:ConfigMap)?List$/.test(String(kindOf(one))) ? one["items"] : [one],
  );
  const count = all.length === 1 ? "1 document" : `${all.length} documents`;
  if (document !== undefined && document > all.length)
    throw new FormatError(`has ${count}, so ${optionNames.document} ${document} is too high`);
  if (document !== undefined || all.length < 2) return all[(document ?? 1) - 1];
  const configMaps = all.filter((one) => kindOf(one) === "ConfigMap");
  if (configMaps.length !== 1)
    throw new FormatError(
      `has ${count}. Choose one with ${optionNames.document}, from 1 to ${all.length}`,
    );
  warn(`has ${count}, and only its ConfigMap was read`);
  return configMaps[0];
}

/** `hasKeyNames` is true for the output of a store, whose names are keys and not a structure. */
function documentOf(
  parsed: unknown,
  { format, warn, optionNames = flagNames }: DocumentOptions,
): Document & { readonly hasKeyNames: boolean } {
  for (const [name, read] of Object.entries(storeReaders)) {
    const entries = read(parsed, warn);
    if (entries !== undefined)
      return { exportedFrom: undefined, entries: typedEntries(entries), hasKeyNames: true };
    if (format === name)
      throw new FormatError(
        `does not have the structure that ${optionNames.format} ${format} expects`,
      );
  }
  if (!isFields(parsed)) {
    throw new FormatError(
      `contains no keys: expected a map such as {app/theme: dark}. For another format, set ${optionNames.format} to one of: ${fileFormats.join(", ")}`,
    );
  }
  return isExport(parsed)
    ? { ...exportOf(parsed), hasKeyNames: true }
    : {
        exportedFrom: undefined,
        entries: typedEntries(Object.entries(parsed)),
        hasKeyNames: false,
      };
}

function typedEntries(entries: readonly (readonly [string, unknown])[]): Map<string, Typed> {
  const typed = new Map<string, Typed>();
  for (const [key, value] of entries) {
    if (typed.has(key)) throw new FormatError(`repeats ${key}`);
    typed.set(key, { value });
  }
  return typed;
}

/**
 * Also recognizes an export that lost one line of its heading, whose own fields must never be taken
 * for keys.
 */
function isExport(parsed: Fields): boolean {
  const heading = ["store", "revision", "prefix"].filter((name) => Object.hasOwn(parsed, name));
  return Object.hasOwn(parsed, "config") && heading.length >= 2;
}

function exportOf({
  store,
  revision,
  prefix,
  format,
  config,
  other,
  ...unknown
}: Fields): Document {
  // Without the prefix, --prune would delete keys that the export never had.
  if (typeof store !== "string" || typeof revision !== "number" || typeof prefix !== "string") {
    throw new FormatError(
      "is an export without its store, revision or prefix field: export again, or keep only the keys under config",
    );
  }
  const plain = config ?? {};
  if (!isFields(plain))
    throw new FormatError("has an invalid config field: expected a map such as {app/theme: dark}");
  const entries = typedEntries(Object.entries(plain));
  for (const [key, typed] of Object.entries(isFields(other) ? other : {})) {
    if (!isFields(typed) || typeof typed["contentType"] !== "string")
      throw new FormatError(`has no contentType for ${key}`);
    const { contentType, base64, value } = typed;
    entries.set(key, {
      contentType,
      value: base64 === undefined ? value : parsedIfDeep(bytesOfBase64(base64, key), contentType),
    });
  }
  const [stray] = [...Object.keys(unknown), ...(isFields(other ?? {}) ? [] : ["other"])];
  if (stray !== undefined)
    throw new FormatError(
      `has the top-level field ${stray}, but an export has its keys in the maps config and other. Indent or remove it`,
    );
  return {
    exportedFrom: { storeId: store, revision, prefix },
    entries,
    ...(format === undefined ? { hasRespelledNumbers: true } : {}),
  };
}

/** An export has deep JSON as bytes, which would never equal the stored value. */
function parsedIfDeep(bytes: Uint8Array, contentType: string): unknown {
  if (!/^(?:application\/|[^;]*\+)json\s*(?:;|$)/i.test(contentType)) return bytes;
  try {
    const value = jsonAsWritten.parse(utf8Of(bytes) ?? "");
    return nestsBeyond(value, depthMax - 3) ? value : bytes;
  } catch {
    // The node rejects these bytes.
    return bytes;
  }
}

/** Matches the names that would be several segments of a key, or that no key may contain. */
const notSegment = /^\.\.?$|[/\p{Cc}\p{Surrogate}]/u;

/**
 * Replaces each non-empty map with one entry for each of its leaves. Warns of each name that
 * `export --nested` would split. Throws FormatError if two leaves get the same key.
 */
function flattened(
  entries: ReadonlyMap<string, Typed>,
  { keepNames, warn, optionNames = flagNames }: DocumentOptions,
  hasKeyNames: boolean,
): ReadonlyMap<string, Typed> {
  const leaves = new Map<string, Typed>();
  const split = "which a nested export splits at each slash";
  const add = (key: string, typed: Typed) => {
    const fields = isFields(typed.value) ? Object.entries(typed.value) : [];
    if (fields.length === 0 || (keepNames && fields.some(([name]) => notSegment.test(name)))) {
      if (leaves.has(key)) throw new FormatError(`has two values for ${key} when it is flattened`);
      leaves.set(key, typed);
      return;
    }
    for (const [name, value] of fields) {
      if (name.includes("/"))
        warn(
          `has the name ${name} in ${key}, ${split}. With ${optionNames.keepNames}, ${key} stays one value`,
        );
      add(`${key}/${name}`, { value });
    }
  };
  for (const [key, typed] of entries) {
    if (!hasKeyNames && key.includes("/")) warn(`has the top-level name ${key}, ${split}`);
    add(key, typed);
  }
  return leaves;
}
