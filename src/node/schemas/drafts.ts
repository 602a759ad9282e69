// The supported drafts of JSON Schema, with their keywords and meta-schemas.
import { createRequire } from "node:module";
import { applicators } from "./applicators.ts";
import { assertions } from "./assertions.ts";
import type { Keyword } from "./check.ts";
import { isArray, isObject, isString, type JsonObject } from "./json-values.ts";

export type Draft = {
  readonly name: "2020-12" | "draft-07";
  /** The URI of its meta-schema. */
  readonly uri: string;
  /** Keywords that only other drafts have. */
  readonly foreign: ReadonlySet<string>;
};

export const draft2020: Draft = {
  name: "2020-12",
  uri: "https://json-schema.org/draft/2020-12/schema",
  foreign: new Set(["additionalItems"]),
};

export const draft07: Draft = {
  name: "draft-07",
  uri: "http://json-schema.org/draft-07/schema",
  foreign: new Set([
    ...[
      "$anchor",
      "$dynamicAnchor",
      "$dynamicRef",
      "$recursiveRef",
      "prefixItems",
      "minContains",
      "maxContains",
    ],
    ...["dependentRequired", "dependentSchemas", "unevaluatedItems", "unevaluatedProperties"],
  ]),
};

/** The keywords that check something, in the order of evaluation. */
export const keywords: ReadonlyMap<string, Keyword> = new Map(
  Object.entries({ ...assertions, ...applicators }),
);

/** Keywords that check nothing by themselves. */
const passive: ReadonlySet<string> = new Set([
  ...[
    "$schema",
    "$id",
    "$anchor",
    "$dynamicAnchor",
    "$defs",
    "definitions",
    "$vocabulary",
    "$comment",
  ],
  ...["then", "else", "minContains", "maxContains", "nullable"],
  ...["title", "description", "default", "deprecated", "readOnly", "writeOnly", "examples"],
  ...["contentMediaType", "contentEncoding", "contentSchema"],
  // Annotations from OpenAPI, from editors, and from Zod's registry.
  ...["example", "externalDocs", "discriminator", "xml", "id"],
  ...[
    "markdownDescription",
    "enumDescriptions",
    "markdownEnumDescriptions",
    "enumNames",
    "defaultSnippets",
  ],
  ...[
    "deprecationMessage",
    "errorMessage",
    "patternErrorMessage",
    "doNotSuggest",
    "allowComments",
    "allowTrailingCommas",
  ],
]);

const withSubschemas = [
  ...[
    "not",
    "anyOf",
    "oneOf",
    "allOf",
    "if",
    "then",
    "else",
    "prefixItems",
    "items",
    "additionalItems",
    "contains",
  ],
  ...["propertyNames", "additionalProperties", "unevaluatedItems", "unevaluatedProperties"],
];
const withNamedSubschemas = [
  "$defs",
  "definitions",
  "properties",
  "patternProperties",
  "dependencies",
  "dependentSchemas",
];

const require = createRequire(import.meta.url);
const vocabularies = [
  "core",
  "applicator",
  "unevaluated",
  "validation",
  "meta-data",
  "format-annotation",
  "content",
];

/**
 * The published meta-schemas by URI, from the copies that Ajv ships. They are the only other
 * documents that a `$ref` can name.
 */
export const metaSchemas: ReadonlyMap<string, JsonObject> = new Map(
  ["draft-07", "2020-12/schema", ...vocabularies.map((name) => `2020-12/meta/${name}`)]
    .map((name) => require(`ajv/dist/refs/json-schema-${name}.json`) as JsonObject)
    .map((schema) => [String(schema["$id"]).replace(/#$/, ""), schema]),
);

/**
 * The draft that a document's `$schema` names, or 2020-12 without one. Throws for an unsupported
 * draft.
 */
export function draftOf(document: unknown): Draft {
  const uri = isObject(document) ? document["$schema"] : undefined;
  if (!isString(uri) || /^https?:\/\/json-schema\.org\/(draft\/2020-12\/.*|schema#?)$/.test(uri))
    return draft2020;
  // Draft-07 only added keywords to draft-06.
  if (/^https?:\/\/json-schema\.org\/draft-0[67]\/schema#?$/.test(uri)) return draft07;
  throw new Error(
    `unsupported $schema ${JSON.stringify(uri)}: use "${draft2020.uri}" or "${draft07.uri}#"`,
  );
}

/**
 * The standard ignores unknown keywords. Keyhold rejects them, because a misspelled keyword would
 * silently enforce nothing.
 */
export function checkKeywords(schema: JsonObject, draft: Draft): void {
  for (const name of Object.keys(schema)) {
    if (draft.foreign.has(name)) {
      const other = draft === draft07 ? draft2020 : draft07;
      throw new Error(
        `the keyword "${name}" is not part of ${draft.name}: remove it, or set $schema to "${other.uri}"`,
      );
    }
    if (!keywords.has(name) && !passive.has(name) && !name.startsWith("x-"))
      throw new Error(
        `unknown keyword: ${JSON.stringify(name)}. Check its spelling, or start an annotation's name with "x-"`,
      );
  }
}

export function subschemasOf(schema: JsonObject): readonly JsonObject[] {
  const named = withNamedSubschemas.map((name) => schema[name]).filter(isObject);
  const direct = withSubschemas.flatMap((name) =>
    isArray(schema[name]) ? schema[name] : [schema[name]],
  );
  return [...direct, ...named.flatMap(Object.values)].filter(isObject);
}
