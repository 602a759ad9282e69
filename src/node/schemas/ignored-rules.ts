import { formatNamed } from "./assertions.ts";
import { type Draft, keywords } from "./drafts.ts";
import { isString, type JsonObject } from "./json-values.ts";
import { ignoresSiblings } from "./references.ts";

/**
 * Throws if a subschema has a rule that the standard says to ignore, because its author expects it to
 * apply.
 */
export function rejectIgnoredRules(schema: JsonObject, draft: Draft): void {
  const { $ref, format, pattern } = schema;
  const sibling = Object.keys(schema).find((name) => name !== "$ref" && keywords.has(name));
  if (sibling !== undefined && ignoresSiblings(schema, draft))
    throw new Error(
      `${draft.name} ignores "${sibling}" next to "$ref": ${JSON.stringify($ref)}. Move the $ref into "allOf"`,
    );
  // Zod writes its own format names next to a pattern that enforces them.
  if (isString(format) && pattern === undefined && formatNamed(format) === undefined)
    throw new Error(
      `the format ${JSON.stringify(format)} is unknown, so it cannot be enforced. Correct or remove it, or add a "pattern"`,
    );
}
