/** Renders a JSON Schema as a readable type: `{ key: Key, ttlMs: integer 500..86400000 }`. */

/** An object in the OpenAPI spec. */
export type Json = Readonly<Record<string, unknown>>;

/** Renders text from the spec as plain text or HTML. */
export type Writer = {
  readonly text: (text: string) => string;
  /** The name of another schema. */
  readonly name: (name: string) => string;
  readonly comment: (text: string) => string;
};

/** The type that `schema` describes, with a line for each field of an object. */
export function typeText(schema: Json, write: Writer, indent = ""): string {
  const { $ref, type, enum: values, oneOf, anyOf, allOf, items, properties } = schema;
  const inner = (part: unknown) => typeText(recordOf(part), write, indent);
  if (typeof $ref === "string") return write.name($ref.slice($ref.lastIndexOf("/") + 1));
  if ("const" in schema) return write.text(JSON.stringify(schema["const"]));
  if (Array.isArray(values)) return write.text(values.map((value) => JSON.stringify(value)).join(" | "));
  const choices = listOf(oneOf ?? anyOf);
  if (choices.length > 0) return choices.map(inner).join(" | ");
  if (allOf !== undefined) return listOf(allOf).map(inner).join(" & ");
  if (properties !== undefined) return objectText(schema, write, indent);
  const types = Array.isArray(type) ? type : [type ?? "any"];
  return types
    .map((one) => (one === "array" ? `${grouped(inner(items))}[]` : write.text(String(one) + boundsOf(schema, one))))
    .join(" | ");
}

/** Parenthesizes a union, so that an array of `a | b` is unambiguous. */
function grouped(type: string): string {
  return type.includes(" | ") && !type.startsWith("{") ? `(${type})` : type;
}

function objectText(schema: Json, write: Writer, indent: string): string {
  const required = listOf(schema["required"]);
  const deeper = `${indent}  `;
  const fields = Object.entries(recordOf(schema["properties"])).map(([name, value]) => {
    const field = recordOf(value);
    const comment =
      typeof field["description"] === "string" ? `  ${write.comment(field["description"].replace(/\s+/g, " ").trim())}` : "";
    return `${deeper}${write.text(name)}${required.includes(name) ? "" : "?"}: ${typeText(field, write, deeper)}${comment}`;
  });
  return fields.length === 0 ? "{}" : `{\n${fields.join("\n")}\n${indent}}`;
}

function boundsOf(schema: Json, type: unknown): string {
  const { minimum, maximum, maxLength, format } = schema;
  if (type === "integer" || type === "number") {
    if (minimum !== undefined && maximum !== undefined) return ` ${minimum}..${maximum}`;
    if (minimum !== undefined) return ` >= ${minimum}`;
    return maximum === undefined ? "" : ` <= ${maximum}`;
  }
  if (type !== "string") return "";
  return `${typeof format === "string" ? ` (${format})` : ""}${maxLength === undefined ? "" : ` up to ${maxLength} characters`}`;
}

/** A schema's anchor in the reference page. */
export function anchorOf(name: string): string {
  return `schema-${name}`;
}

/** `value` as a record; an empty one for anything else. */
export function recordOf(value: unknown): Json {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Json) : {};
}

/** `value` as a list; an empty one for anything else. */
export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** `value` as text; empty for anything else. */
export function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
