/**
 * This file is the form in which `keyhold export` writes config, and `keyhold apply` and `import` read it: YAML, or JSON, which is YAML.
 * The revision in it is what makes a later `apply` a compare-and-set.
 */
import type { ConfigItem } from "../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { exactYaml } from "./exact-yaml.ts";
import { reasonOf, type Typed } from "./values.ts";

/** Config in a file. */
export type Document = {
  /** What the file was made from; undefined for one that was written by hand. */
  readonly exportedFrom: { readonly storeId: string; readonly revision: number; readonly prefix: string } | undefined;
  readonly entries: ReadonlyMap<string, Typed>;
};

const heading = [
  " Keyhold export. Compare it with `keyhold diff FILE`, and write it with `keyhold apply FILE`.",
  " Apply reports a conflict for a key that changed both here and in the store after the revision below.",
].join("\n");

/** The text of a file with `items`. Values that are not JSON stand under `other`, with their content type. */
export function documentText(exportedFrom: NonNullable<Document["exportedFrom"]>, items: readonly ConfigItem[]): string {
  const isPlain = ({ contentType }: ConfigItem) => contentType === "application/json";
  const config = Object.fromEntries(items.filter(isPlain).map(({ key, value }) => [key, value]));
  const other = Object.fromEntries(
    items
      .filter((item) => !isPlain(item))
      .map(({ key, contentType, value }) => [
        key,
        value instanceof Uint8Array ? { contentType, base64: Buffer.from(value).toString("base64") } : { contentType, value },
      ]),
  );
  const { storeId, revision, prefix } = exportedFrom;
  const body = { store: storeId, revision, prefix, config, ...(Object.keys(other).length === 0 ? {} : { other }) };
  return `#${heading.replaceAll("\n", "\n#")}\n${exactYaml.stringify(body)}`;
}

/** Reads an export, or any object, whose names are then keys. The error is a sentence. */
export function readDocument(text: string): Result<Document, string> {
  let parsed: unknown;
  try {
    parsed = exactYaml.parse(text);
  } catch (error) {
    return err(`is neither YAML nor JSON: ${(reasonOf(error).split("\n", 1)[0] ?? "").replace(/:$/, "")}`);
  }
  if (!isObject(parsed)) return err("contains no keys: expected a map such as {app/theme: dark}");
  const { store, revision, prefix, config, other } = parsed;
  if (!isExport(parsed)) {
    return ok({ exportedFrom: undefined, entries: new Map(Object.entries(parsed).map(([key, value]) => [key, { value }])) });
  }
  // Without its prefix, --prune would delete what the export never had.
  if (typeof store !== "string" || typeof revision !== "number" || typeof prefix !== "string") {
    return err("is an export without its store, revision or prefix field: export again, or keep only the keys under config");
  }
  if (!isObject(config ?? {})) return err("has an invalid config field: expected a map such as {app/theme: dark}");
  const entries = new Map<string, Typed>(Object.entries(config ?? {}).map(([key, value]) => [key, { value }]));
  for (const [key, typed] of Object.entries(isObject(other) ? other : {})) {
    if (!isObject(typed) || typeof typed["contentType"] !== "string") return err(`has no contentType for ${key}`);
    const { contentType, base64, value } = typed;
    entries.set(key, { contentType, value: typeof base64 === "string" ? Buffer.from(base64, "base64") : value });
  }
  return ok({ exportedFrom: { storeId: store, revision, prefix }, entries });
}

/** Reads `NAME=value` lines, as programs and containers take them. Every value is a string; quotes around it are not part of it. */
export function readEnvironmentFile(text: string): Result<Document, string> {
  const entries = new Map<string, Typed>();
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    if (/^\s*(#.*)?$/.test(line)) continue;
    const [, name, value = ""] = /^\s*(?:export\s+)?([A-Za-z_][\w.-]*)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (name === undefined) return err(`has an invalid line ${index + 1}: expected NAME=value`);
    entries.set(name, { value: /^(["']).*\1$/.test(value) ? value.slice(1, -1) : value });
  }
  return ok({ exportedFrom: undefined, entries });
}

/** Also one from which somebody deleted a line of the heading, or all keys: its own names must never be taken for keys. */
function isExport(parsed: Fields): boolean {
  const heading = ["store", "revision", "prefix"].filter((name) => Object.hasOwn(parsed, name));
  return Object.hasOwn(parsed, "config") && heading.length >= 2;
}

type Fields = { readonly [name: string]: unknown };

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
