// The text of an export in each format, and the warnings about what an import of it would lose.
import { isDeepStrictEqual } from "node:util";
import { resolveReferences } from "../../../../openapi/client/config/references.ts";
import { isMap, type Layered, parentsOf } from "../../../../openapi/client/live/layers.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { dotenvLine, isReadAlike, isShellName, shellLine } from "../../../node/formats/dotenv.ts";
import { readDocument } from "../../shared/documents/document.ts";
import { exactYaml } from "../../shared/documents/exact-yaml.ts";
import { isTooDeepForFile, type Origin, revisionedExport } from "../../shared/documents/export.ts";
import { environmentOf, hasBytes, textOf } from "./environment.ts";

/** A name to export. With layers, its value may be merged from several keys. */
export type Exported = Layered & { readonly contentType: string };

/**
 * The form of an export. Only the `revisioned` layout records its origin and content types;
 * variables are always flat.
 */
export type ExportForm = {
  readonly format: "yaml" | "json" | "env" | "sh";
  readonly layout: "revisioned" | "flat" | "nested";
};

type Tree = Map<string, unknown>;

/** Returns the text of an export, or says which key the form cannot express. */
export function exportText(
  origin: Origin,
  items: readonly Exported[],
  { format, layout }: ExportForm,
): Result<string, string> {
  const referring =
    format === "env" || format === "sh"
      ? items.find(({ key, value }) => resolveReferences(key, value).next().done !== true)
      : undefined;
  if (referring !== undefined)
    return err(
      `${referring.key} has a reference, which an export does not resolve; use \`keyhold env\` or \`keyhold render\``,
    );
  if (format === "env") return envText(items);
  if (format === "sh") return shellText(items);
  if (layout === "revisioned") return ok(revisionedExport(origin, items, format));
  const body = plain(items, layout);
  if (!body.ok) return body;
  if (format === "json") return ok(`${exactJson.stringify(body.value, undefined, 2)}\n`);
  return ok(exactYaml.stringify(body.value));
}

function plain(items: readonly Exported[], layout: "flat" | "nested"): Result<unknown, string> {
  const names = new Map<string, Exported>();
  for (const item of items) {
    const value = item.value instanceof Uint8Array ? textOf(item.value) : item.value;
    if (value === undefined || hasBytes(value))
      return err(`${item.key} has a binary value; export it without --${layout}`);
    names.set(item.name, { ...item, value });
  }
  if (layout === "flat")
    return ok(Object.fromEntries([...names].map(([name, { value }]) => [name, value])));

  const root: Tree = new Map();
  for (const item of names.values()) {
    const path = item.name.split("/");
    let tree = root;
    for (const [depth, parentName] of parentsOf(item.name).entries()) {
      const parent = names.get(parentName);
      if (parent?.layer === item.layer && !fits(parent.value, path.slice(depth + 1), item.value))
        return err(`${item.key} cannot be nested, because a parent of it has a value; use --flat`);
      const name = path[depth] ?? "";
      let inner = tree.get(name);
      if (!(inner instanceof Map)) {
        const value = parent === undefined ? inner : parent.value;
        inner = new Map(Object.entries(isMap(value) ? value : {}));
        tree.set(name, inner);
      }
      tree = inner as Tree;
    }
    const leaf = path.at(-1) ?? "";
    if (!(tree.get(leaf) instanceof Map)) tree.set(leaf, item.value);
  }
  return ok(fieldsOf(root));
}

/** Whether `value` can be set at `path` inside `parent` without replacing another value. */
function fits(parent: unknown, [name, ...rest]: readonly string[], value: unknown): boolean {
  if (name === undefined) return isDeepStrictEqual(parent, value);
  return isMap(parent) && (!Object.hasOwn(parent, name) || fits(parent[name], rest, value));
}

function fieldsOf(node: unknown): unknown {
  return node instanceof Map
    ? Object.fromEntries([...node].map(([name, value]) => [name, fieldsOf(value)]))
    : node;
}

function envText(items: readonly Exported[]): Result<string, string> {
  const environment = environmentOf(items, { oneNameEach: true });
  if (!environment.ok) return environment;
  let text = "";
  for (const [name, value] of Object.entries(environment.value.variables)) {
    const line = dotenvLine(name, value);
    if (line === undefined || !isReadAlike(value)) {
      const item = items.find((one) => namesOf(one).includes(name) && textOf(one.value) === value);
      return err(
        `${item?.key} has a carriage return, or an apostrophe together with one of " $ \` \\, which a .env file cannot hold safely; use --format sh`,
      );
    }
    text += line;
  }
  return ok(text);
}

/** Sets the variables of `keyhold env`, apart from names that a shell cannot set. */
function shellText(items: readonly Exported[]): Result<string, string> {
  const environment = environmentOf(items);
  if (!environment.ok) return environment;
  const { variables } = environment.value;
  const isSet = (name: string) => isShellName(name) && Object.hasOwn(variables, name);
  const missing = items.find((item) => !namesOf(item).some(isSet));
  if (missing !== undefined)
    return err(`${missing.key} has no variable name of its own that a shell accepts`);
  const entries = Object.entries(variables).filter(([name]) => isSet(name));
  return ok(entries.map(([name, value]) => shellLine(name, value)).join(""));
}

/** The variables that a key would get if it were alone. */
function namesOf(item: Exported, { oneNameEach = false } = {}): string[] {
  const environment = environmentOf([item], { oneNameEach });
  return environment.ok ? Object.keys(environment.value.variables) : [];
}

/**
 * Names the keys that an import of the export would not store as they are. It reads the text
 * back to find them, and so needs no list of what each format loses.
 */
export function exportWarnings(
  items: readonly Exported[],
  form: ExportForm & { readonly text: string; readonly isMerged?: boolean },
): readonly string[] {
  const { text, format, layout, isMerged } = form;
  const warn = (isAffected: (item: Exported) => boolean, sentence: (keys: string) => string) => {
    const keys = [...new Set(items.filter(isAffected).map(({ key }) => key))];
    return keys.length === 0 ? [] : [sentence(keys.join(", "))];
  };
  if (format === "sh") return [];
  if (format !== "env" && layout === "revisioned")
    return warn(
      isTooDeepForFile,
      (keys) =>
        `the value of ${keys} is nested too deeply for a file, so the export has it in base64.`,
    );

  const isNested = layout === "nested";
  const options = { name: "-", format, flatten: isNested, keepNames: true, warn: () => {} };
  const read = readDocument(Buffer.from(text), options);
  if (!read.ok && items.some(isTooDeepForFile))
    return warn(
      isTooDeepForFile,
      (keys) =>
        `this file cannot be applied, because the value of ${keys} is nested too deeply. Use a default export.`,
    );
  const changed = warn(
    ({ name, value, contentType }) => {
      // Nesting merged layers is meant to erase which keys they had.
      if (isMerged === true && isNested) return contentType !== "application/json";
      const back = read.ok ? read.value.entries.get(name) : undefined;
      if (back === undefined || contentType !== "application/json") return true;
      return exactJson.stringify(back.value) !== exactJson.stringify(value);
    },
    (keys) =>
      `applying this file would not restore the name, type or value of ${keys}. A default export keeps them.`,
  );
  if (format !== "env") return changed;
  const unset = warn(
    (item) => !namesOf(item, { oneNameEach: true }).every(isShellName),
    (keys) => `a shell does not accept the name of ${keys}. For a shell, use --format sh.`,
  );
  return [...changed, ...unset];
}
