// Parses and validates path, query and header parameters. Text is converted to a number or boolean
// only if the schema says so and the text is in canonical form. Unknown and repeated query
// parameters are rejected, because ignoring them would hide a mistake.
import type { IncomingMessage } from "node:http";
import type { ValidateFunction } from "ajv/dist/2020.js";
import { assert, unreachable } from "../../src/core/base/assert.ts";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { keyError } from "./key-path.ts";

/** JSON Schema 2020-12. */
export type JsonSchema = { readonly [keyword: string]: unknown };
export type ParameterLocation = "path" | "query" | "header";
export type ParameterObject = {
  readonly name: string;
  readonly in: ParameterLocation;
  readonly required?: boolean;
  readonly schema: JsonSchema;
  /** For a query parameter that stands for a path parameter: that one's name, which also works. */
  readonly "x-alias"?: string;
};

/** `message` completes a sentence whose subject is the invalid field. */
export type ValidationError = {
  readonly in: ParameterLocation | "body";
  readonly path: string;
  readonly message: string;
  /** The name of the parameter or field, if the error is that it is unknown. */
  readonly unknownInput?: string;
};

/** Resolves and compiles schemas that may refer to the rest of the spec. */
export type SchemaSource = {
  resolve(schema: JsonSchema): JsonSchema;
  compile(schema: JsonSchema): ValidateFunction;
};

type TextKind = "string" | "integer" | "number" | "boolean";
type Values = Record<string, unknown>;
type Texts = { readonly [name: string]: string | string[] | undefined };

/** Reads the parameters of one operation. It compiles them on the first request. */
export class ParameterReader {
  readonly #compile: (location: ParameterLocation) => ParameterSet;
  readonly #isStrict: boolean;
  #sets: Readonly<Record<ParameterLocation, ParameterSet>> | undefined;

  /** Unless `isStrict`, an invalid query string counts as none. */
  constructor(
    parameters: readonly ParameterObject[],
    source: SchemaSource,
    { isStrict }: { readonly isStrict: boolean },
  ) {
    this.#compile = (location) => new ParameterSet(parameters, location, source);
    this.#isStrict = isStrict;
  }

  readonly read = (
    request: IncomingMessage,
    pathTexts: Texts,
  ): Result<Record<"path" | "query" | "headers", Values>, ValidationError> => {
    this.#sets ??= {
      path: this.#compile("path"),
      query: this.#compile("query"),
      header: this.#compile("header"),
    };
    const sets = this.#sets;
    const url = request.url ?? "";
    const queryAt = url.indexOf("?");
    const texts = queryAt === -1 ? undefined : splitQuery(url.slice(queryAt + 1), sets.query.names);

    const named = texts?.ok ? withNameFromQuery(pathTexts, texts.value, sets.query) : undefined;
    if (named?.ok === false) return named;
    const path = sets.path.read(named?.value ?? pathTexts);
    if (!path.ok) return path;

    const given = texts?.ok ? sets.query.read(texts.value) : texts;
    const query = given !== undefined && (given.ok || this.#isStrict) ? given : sets.query.empty;
    if (!query.ok) return query;

    const headers = sets.header.read(request.headers);
    if (!headers.ok) return headers;
    return ok({ path: path.value, query: query.value, headers: headers.value });
  };
}

/** The compiled parameters of one location. */
class ParameterSet {
  /** Each parameter's name, by its name and by its alias. */
  readonly names = new Map<string, string>();
  /** The result for a request that has none of these parameters, as most do. */
  readonly empty: Result<Values, ValidationError>;
  readonly #location: ParameterLocation;
  /** `sentAs` is the name in `Texts`. Node.js puts header names in lower case. */
  readonly #fields: readonly { name: string; sentAs: string; kind: TextKind }[];
  readonly #defaults: Values = {};
  readonly #validate: ValidateFunction;

  constructor(all: readonly ParameterObject[], location: ParameterLocation, source: SchemaSource) {
    const parameters = all.filter((parameter) => parameter.in === location);
    for (const { name, "x-alias": alias = name } of parameters)
      this.names.set(name, name).set(alias, name);
    this.#location = location;
    this.#fields = parameters.map(({ name, schema: reference }) => {
      const schema = source.resolve(reference);
      if (schema["default"] !== undefined) this.#defaults[name] = schema["default"];
      const sentAs = location === "header" ? name.toLowerCase() : name;
      return { name, sentAs, kind: textKind(schema, name) };
    });
    this.#validate = source.compile({
      type: "object",
      properties: Object.fromEntries(parameters.map(({ name, schema }) => [name, schema])),
      required: parameters.filter(({ required }) => required === true).map(({ name }) => name),
    });
    const defaults = Object.freeze({ ...this.#defaults });
    this.empty = this.#validate(defaults)
      ? ok(defaults)
      : err(firstError(this.#validate, location));
  }

  read(texts: Texts): Result<Values, ValidationError> {
    let values: Values | undefined;
    for (const { name, sentAs, kind } of this.#fields) {
      const sent = texts[sentAs];
      if (sent === undefined) continue;
      const text = typeof sent === "string" ? sent : sent.join(", ");
      values ??= { ...this.#defaults };
      values[name] = kind === "string" ? text : fromText(text, kind);
    }
    if (values === undefined) return this.empty;
    return this.#validate(values) ? ok(values) : err(firstError(this.#validate, this.#location));
  }
}

/** Parses a query string. Fails on a malformed escape, and on an unknown or repeated parameter. */
function splitQuery(
  query: string,
  known: ReadonlyMap<string, string>,
): Result<Record<string, string>, ValidationError> {
  try {
    // URLSearchParams accepts malformed escapes; this throws.
    decodeURIComponent(query);
  } catch {
    return err({ in: "query", path: "", message: "is not valid percent-encoded UTF-8" });
  }
  const texts: Record<string, string> = {};
  for (const [sentAs, text] of new URLSearchParams(query)) {
    const name = known.get(sentAs);
    if (name === undefined)
      return err({
        in: "query",
        path: sentAs,
        message: "is not a parameter of this operation",
        unknownInput: sentAs,
      });
    if (Object.hasOwn(texts, name))
      return err({ in: "query", path: sentAs, message: "must be given at most once" });
    texts[name] = text;
  }
  return ok(texts);
}

/**
 * Proxies normalize paths but not query strings, so a client may send a key or a lock name in the
 * query string, with `-` in its place in the path. Errors name the path parameter either way.
 */
function withNameFromQuery(
  pathTexts: Texts,
  queryTexts: Readonly<Record<string, string>>,
  { names }: ParameterSet,
): Result<Texts, ValidationError> {
  for (const parameter of Object.keys(pathTexts)) {
    const name = queryTexts[names.get(parameter) ?? ""];
    if (name === undefined) continue;
    const invalidName = (message: string) => err({ in: "path", path: parameter, message } as const);
    if (pathTexts[parameter] !== "-")
      return invalidName(`must be - when the query string has the ${parameter}`);
    const invalid = keyError(name);
    return invalid === null
      ? ok({ ...pathTexts, [parameter]: name })
      : invalidName(`is not valid. ${invalid.replace(/\.$/, "")}`);
  }
  return ok(pathTexts);
}

export function firstError(
  validate: ValidateFunction,
  location: ValidationError["in"],
): ValidationError {
  const found = validate.errors?.[0];
  // The errors refer to the request, which the validator would retain.
  validate.errors = null;
  if (found === undefined) return { in: location, path: "", message: "is not valid" };
  const path = found.instancePath.slice(0, 200);
  // The spec uses `not` only for this.
  if (found.keyword === "not") {
    const names = (found.schema as { readonly required: readonly string[] }).required.join(" and ");
    return { in: location, path, message: `has ${names}, which exclude each other` };
  }
  if (found.keyword !== "additionalProperties")
    return { in: location, path, message: found.message ?? "is not valid" };
  const unknownInput = String(found.params["additionalProperty"]).slice(0, 200);
  return {
    in: location,
    path: `${path}/${unknownInput}`.slice(0, 200),
    message: "is not a known property",
    unknownInput,
  };
}

function textKind(schema: JsonSchema, name: string): TextKind {
  const type = schema["type"];
  assert(
    type === "string" || type === "integer" || type === "number" || type === "boolean",
    `parameter ${name} has a schema type that text cannot be read as: ${JSON.stringify(type)}`,
  );
  return type;
}

/**
 * Converts canonical text to its type. Any other text is returned unchanged, and then fails
 * validation.
 */
function fromText(text: string, kind: Exclude<TextKind, "string">): unknown {
  switch (kind) {
    case "integer":
      return /^(0|-?[1-9][0-9]{0,15})$/.test(text) && Number.isSafeInteger(Number(text))
        ? Number(text)
        : text;
    case "number":
      return /^-?[0-9]{1,15}(\.[0-9]{1,15})?$/.test(text) ? Number(text) : text;
    case "boolean":
      return text === "true" ? true : text === "false" ? false : text;
    default:
      return unreachable(kind);
  }
}
