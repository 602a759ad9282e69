import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { parseJson } from "../../../node/formats/json.ts";
import { attempt } from "../../../node/formats/parse.ts";
import { parseYaml } from "../../../node/formats/yaml.ts";
import { exactYaml } from "../../shared/documents/exact-yaml.ts";
import { isJson, pretty } from "../json-text.ts";

/**
 * How the user writes a value. `string`, `json` and `yaml` are stored as JSON, and `text` as it is.
 */
export type Notation = "string" | "json" | "yaml" | "text";
export type Input = { readonly text: string; readonly notation: Notation };

/** The text to store, and a warning if part of the input may not mean what it seems to. */
export type Body = { readonly text: string; readonly warning?: string };

/** The input that shows stored text. */
export function inputOf(text: string, isStoredAsJson: boolean): Input {
  if (!isStoredAsJson) return { text, notation: "text" };
  const value: unknown = isJson(text) ? JSON.parse(text) : undefined;
  // A text area would turn carriage returns into line feeds.
  return typeof value === "string" && !value.includes("\r")
    ? { text: value, notation: "string" }
    : { text: pretty(text), notation: "json" };
}

export function bodyOf({ text, notation }: Input): Result<Body, string> {
  if (notation === "text") return ok({ text });
  if (notation === "string") return ok({ text: JSON.stringify(text) });
  if (notation === "json") {
    if (isJson(text)) return ok({ text });
    if (!/^\s*[[{"]/.test(text))
      return err(
        "The value is not valid JSON. For a string without quotes, choose the type String.",
      );
    const lenient = attempt(() => parseJson(text));
    return err(
      lenient.ok
        ? "JSON allows neither comments nor trailing commas."
        : `The value ${lenient.error}.`,
    );
  }
  const warnings: string[] = [];
  const documents = attempt(() =>
    parseYaml(text, (warning) => warnings.push(`The value ${warning}.`)),
  );
  if (!documents.ok) return err(`The value ${documents.error}.`);
  const [value] = documents.value;
  if (documents.value.length !== 1) return err("The value must be exactly one YAML document.");
  if (hasBytes(value)) return err("The value has !!binary data, which JSON cannot hold.");
  const [warning] = warnings;
  return ok({
    text: jsonAsWritten.stringify(value),
    ...(warning === undefined ? {} : { warning }),
  });
}

/** Rewrites the input in another notation. Text that cannot be converted stays as it was typed. */
export function converted(input: Input, notation: Notation): Input {
  const kept = { text: input.text, notation };
  const body = bodyOf(input);
  if (!body.ok || input.text === "" || notation === "text" || input.notation === "text")
    return kept;
  // Someone who typed 20 as a string and then chooses JSON means the number.
  if (input.notation === "string" && isJson(input.text)) return kept;
  if (notation === "json") return { text: pretty(body.value.text), notation };
  if (notation === "yaml") return { text: exactYaml.fromJson(body.value.text), notation };
  const shown = inputOf(body.value.text, true);
  return shown.notation === "string" ? shown : kept;
}

function hasBytes(value: unknown): boolean {
  return (
    value instanceof Uint8Array ||
    (typeof value === "object" && value !== null && Object.values(value).some(hasBytes))
  );
}
