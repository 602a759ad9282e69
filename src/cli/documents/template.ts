// The template language of `keyhold render`:
//   {{ app/theme }}                  the value: a string as it is, other JSON as JSON
//   {{ payments/pool .size }}        a field, or a path such as .hosts.0
//   {{ payments/pool .size | 10 }}   with a default, in JSON
//   {{ "{{" }}                       two literal opening braces
import { jsonAsWritten } from "../../base/exact-json.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { textOf } from "./environment.ts";

type Placeholder = {
  readonly key: string;
  readonly fields: readonly string[];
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

/** Fills in the placeholders. Fails if a value is binary, or is missing or null without a default. */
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
    const stored = fieldOf(values.get(part.key), part.fields);
    const found = stored ?? part.fallback?.value;
    const what = part.fields.length === 0 ? part.key : `${part.key} .${part.fields.join(".")}`;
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

function fieldOf(value: unknown, fields: readonly string[]): unknown {
  return fields.reduce<unknown>(
    (found, name) =>
      typeof found === "object" && found !== null && Object.hasOwn(found, name)
        ? (found as Readonly<Record<string, unknown>>)[name]
        : undefined,
    value,
  );
}
