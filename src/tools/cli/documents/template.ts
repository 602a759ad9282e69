// The template language of `keyhold render`:
//   {{ app/theme }}                  the value: a string as it is, other JSON as JSON
//   {{ payments/pool .size }}        a field, or a path such as .hosts.0
//   {{ payments/pool .size | 10 }}   with a default, in JSON
//   {{ "{{" }}                       two literal opening braces
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { isUnicode, textOf } from "./environment.ts";

type Place = { readonly key: string; readonly fields: readonly string[] };

type Placeholder = Place & {
  readonly fallback: { readonly value: unknown } | undefined;
  readonly line: number;
};

export type Template = {
  readonly parts: readonly (string | Placeholder)[];
  readonly keys: readonly string[];
};

/** Parses a template. An error names its line. */
export function parseTemplate(text: string): Result<Template, string> {
  const parts: (string | Placeholder)[] = [];
  let end = 0;
  let line = 1;
  for (const match of text.matchAll(/\{\{([\s\S]*?)\}\}/g)) {
    line += text.slice(end, match.index).split("\n").length - 1;
    const inner = (match[1] ?? "").trim();
    const placeholder = inner === '"{{"' ? ok("{{") : parsePlaceholder(inner, line);
    if (!placeholder.ok) return placeholder;
    parts.push(text.slice(end, match.index), placeholder.value);
    end = match.index + match[0].length;
    line += match[0].split("\n").length - 1;
  }
  parts.push(text.slice(end));
  return ok({
    parts,
    keys: [...new Set(parts.flatMap((part) => (typeof part === "string" ? [] : [part.key])))],
  });
}

/** The other keys that could hold a value that a placeholder does not find in `values`. */
export function keysNearMissing(
  { parts }: Template,
  values: ReadonlyMap<string, unknown>,
): readonly string[] {
  const missing = parts
    .filter((part) => typeof part !== "string")
    .filter((part) => valueAt(part, values) === undefined);
  return [...new Set(missing.flatMap(spellingsOf).map(({ key }) => key))].filter(
    (key) => !values.has(key),
  );
}

/**
 * Fills in the placeholders. Fails if a value is binary, is missing or null without a default, or
 * exists under another spelling, which a default would hide.
 */
export function render(
  { parts }: Template,
  values: ReadonlyMap<string, unknown>,
): Result<string, string> {
  let text = "";
  for (const part of parts) {
    if (typeof part === "string") {
      text += part;
      continue;
    }
    const stored = valueAt(part, values);
    const found = stored ?? part.fallback?.value;
    const what = spelled(part);
    const meant =
      stored === undefined &&
      spellingsOf(part).find((other) => valueAt(other, values) !== undefined);
    if (meant)
      return err(
        `line ${part.line}: ${what} does not exist, but ${spelled(meant)} does; write {{ ${spelled(meant)} }}`,
      );
    if (found === undefined && stored === null)
      return err(`line ${part.line}: ${what} is null; set a default, such as {{ ${what} | null }}`);
    if (found === undefined)
      return err(
        `line ${part.line}: ${what} does not exist; create it, or set a default with {{ ${what} | "..." }}`,
      );
    const raw = textOf(found);
    if (raw === undefined)
      return err(
        `line ${part.line}: ${part.key} has a binary value, which a template cannot include`,
      );
    if (!isUnicode(raw))
      return err(`line ${part.line}: ${what} has text that is not valid Unicode`);
    text += raw;
  }
  return ok(text);
}

function parsePlaceholder(text: string, line: number): Result<Placeholder, string> {
  const [, key, path = "", fallback] =
    /^([^\s|]+)(?:\s+((?:\.[^\s.|]+)+))?(?:\s*\|\s*([\s\S]+))?$/.exec(text) ?? [];
  if (key === undefined)
    return err(
      `line ${line}: invalid placeholder {{ ${text} }}; expected {{ key .field | default }}, or {{ "{{" }} for literal braces`,
    );
  const fields = path.split(".").slice(1);
  if (fallback === undefined) return ok({ key, fields, fallback: undefined, line });
  try {
    return ok({ key, fields, fallback: { value: jsonAsWritten.parse(fallback) }, line });
  } catch {
    return err(
      `line ${line}: the default ${fallback} is not valid JSON; put a string in double quotes`,
    );
  }
}

function spelled({ key, fields }: Place): string {
  return fields.length === 0 ? key : `${key} .${fields.join(".")}`;
}

/** Each way to divide a place into a key and fields, such as `db .host` and `db/host`. */
function spellingsOf({ key, fields }: Place): readonly Place[] {
  const names = [...key.split("/"), ...fields];
  return names
    .map((_, at) => ({ key: names.slice(0, at + 1).join("/"), fields: names.slice(at + 1) }))
    .filter((place) => place.key !== "" && place.key !== key);
}

function valueAt({ key, fields }: Place, values: ReadonlyMap<string, unknown>): unknown {
  return fields.reduce<unknown>(
    (found, name) =>
      typeof found === "object" && found !== null && Object.hasOwn(found, name)
        ? (found as Readonly<Record<string, unknown>>)[name]
        : undefined,
    values.get(key),
  );
}
