// Compiles the OpenAPI spec to validators. This is the only place where `unknown` becomes a typed
// request. An operation is compiled on its first request, in a few milliseconds, because compiling
// all of them would add a quarter of a second to startup.
import type { IncomingMessage } from "node:http";
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import addFormatsModule from "ajv-formats";
import type { components, operations } from "../../openapi/generated/types.ts";
import { assert } from "../../src/core/base/assert.ts";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import {
  firstError,
  type JsonSchema,
  type ParameterObject,
  ParameterReader,
  type SchemaSource,
  type ValidationError,
} from "./parameters.ts";

export type OperationId = keyof operations;
export type Schemas = components["schemas"];

type PartOf<Id extends OperationId, Part extends string> = operations[Id] extends {
  parameters: { [key in Part]?: infer Found };
}
  ? NonNullable<Found>
  : Record<never, never>;

export type Parameters<Id extends OperationId> = {
  readonly path: PartOf<Id, "path">;
  readonly query: PartOf<Id, "query">;
  readonly headers: PartOf<Id, "header">;
};

export type BodyOf<Id extends OperationId> = operations[Id] extends {
  requestBody?: { content: { "application/json": infer Found } };
}
  ? Found
  : never;

/** An item of `x-conditions`. */
export type Condition = { readonly names: readonly string[]; readonly strict?: boolean };

/** A parameter or a body field. With `list`, it is a field of each item of that array. */
export type Input = {
  readonly in: ValidationError["in"];
  readonly name: string;
  readonly list?: string;
};

/** The JSON bodies of the operation's successful responses. */
export type ReplyOf<Id extends OperationId> = Id extends unknown
  ? JsonIn<operations[Id]["responses"][keyof operations[Id]["responses"] & (200 | 201 | 202)]>
  : never;
type JsonIn<Sent> = Sent extends { content: { "application/json": infer Found } } ? Found : never;

export type Operation<Id extends OperationId = OperationId> = {
  readonly id: Id;
  readonly method: string;
  /** As in the spec: `/v1/config/{key}`. */
  readonly template: string;
  readonly hasBody: boolean;
  /** Whether it takes `If-Match` and `If-None-Match`. */
  readonly isConditional: boolean;
  /** The operation's `x-permission`. `open` means that it needs no authentication. */
  readonly permission: string;
  parameters(
    request: IncomingMessage,
    path: Record<string, string>,
  ): Result<Parameters<Id>, ValidationError>;
  readonly conditions: readonly Condition[];
  /** The operation's `x-ignores`. */
  readonly ignored: readonly string[];
  inputs(): readonly Input[];
  checkBody(body: unknown): Result<BodyOf<Id>, ValidationError>;
};

export type Contract = {
  readonly operations: readonly Operation[];
  operation<Id extends OperationId>(id: Id): Operation<Id>;
  /**
   * A validator for a named schema, for values that do not arrive over REST. It is compiled on
   * first use.
   */
  schema<Name extends keyof Schemas>(
    name: Name,
  ): (value: unknown) => Result<Schemas[Name], ValidationError>;
  /**
   * As `schema`, for part of a body that json-text.ts has already checked for unpaired surrogates.
   */
  part<Name extends keyof Schemas>(
    name: Name,
  ): (value: unknown) => Result<Schemas[Name], ValidationError>;
  /** As `part`, but it leaves `field` unchecked, so that its contents can fail one by one. */
  envelope<Name extends keyof Schemas, Field extends keyof Schemas[Name]>(
    name: Name,
    field: Field,
  ): (
    value: unknown,
  ) => Result<Omit<Schemas[Name], Field> & Record<Field, unknown>, ValidationError>;
};

type OperationObject = {
  readonly operationId: string;
  readonly "x-permission"?: string;
  readonly "x-ignores"?: readonly string[];
  readonly responses: object;
  readonly parameters?: readonly (ParameterObject | { readonly $ref: string })[];
  readonly requestBody?: {
    readonly content: { readonly [mediaType: string]: { readonly schema?: JsonSchema } };
  };
};
type Document = {
  readonly "x-conditions": readonly Condition[];
  readonly paths: { readonly [template: string]: { readonly [method: string]: OperationObject } };
};

const methods = ["get", "put", "post", "delete", "patch"] as const;
const documentId = "keyhold:document";
// ajv-formats is CommonJS, and its types put the default export one level too high.
const addFormats = addFormatsModule as unknown as (ajv: Ajv2020) => void;

/**
 * `document` is the parsed keyhold.yaml, and must be valid. A schema that does not compile throws
 * on first use.
 */
export function createContract(document: object): Contract {
  const ajv = new Ajv2020({
    strict: false,
    useDefaults: true,
    allErrors: false,
    inlineRefs: false,
    validateSchema: false,
    // Adds the failed schema to an error.
    verbose: true,
  });
  addFormats(ajv);
  ajv.addSchema({ $id: documentId, ...document }, documentId);
  const source: SchemaSource = {
    resolve: (schema) => resolve(document, schema),
    compile: (schema) => ajv.compile(absolute(schema) as JsonSchema),
  };
  const operationsById = new Map<string, Operation>();
  for (const [template, item] of Object.entries((document as Document).paths)) {
    for (const method of methods) {
      const object = item[method];
      if (object === undefined) continue;
      const shared =
        (item as unknown as { parameters?: OperationObject["parameters"] }).parameters ?? [];
      const parameters = [...shared, ...(object.parameters ?? [])].map(
        (found) => resolve(document, found) as ParameterObject,
      );
      const operation = compileOperation({
        template,
        method: method.toUpperCase(),
        object,
        parameters,
        source,
        conditions: (document as Document)["x-conditions"],
      });
      operationsById.set(object.operationId, operation);
    }
  }
  const compiledByName = new Map<string, ValidateFunction>();
  const compileNamed = (name: string): ValidateFunction => {
    const validate =
      compiledByName.get(name) ?? source.compile({ $ref: `#/components/schemas/${name}` });
    compiledByName.set(name, validate);
    return validate;
  };
  return {
    operations: [...operationsById.values()],
    operation<Id extends OperationId>(id: Id) {
      const found = operationsById.get(id);
      assert(found !== undefined, `the OpenAPI spec has no operation ${id}`);
      return found as unknown as Operation<Id>;
    },
    schema<Name extends keyof Schemas>(name: Name) {
      const validate = once(() => compileNamed(name));
      return (value: unknown) =>
        hasLoneSurrogate(value) ? err(notUnicode) : checked<Schemas[Name]>(validate(), value);
    },
    part<Name extends keyof Schemas>(name: Name) {
      const validate = once(() => compileNamed(name));
      return (value: unknown) => checked<Schemas[Name]>(validate(), value);
    },
    envelope(name, field) {
      const whole = resolve<JsonSchema>(document, { $ref: `#/components/schemas/${name}` });
      const properties = { ...(whole["properties"] as object), [field]: true };
      const validate = once(() => source.compile({ ...whole, properties }));
      return (value) => checked(validate(), value);
    },
  };
}

const notUnicode: ValidationError = {
  in: "body",
  path: "",
  message: "contains an unpaired surrogate",
};

function compileOperation(options: {
  readonly template: string;
  readonly method: string;
  readonly object: OperationObject;
  readonly parameters: readonly ParameterObject[];
  readonly source: SchemaSource;
  readonly conditions: readonly Condition[];
}): Operation {
  const { object, parameters, source } = options;
  const permission = object["x-permission"];
  assert(permission !== undefined, `operation ${object.operationId} has no x-permission`);
  const jsonSchema = object.requestBody?.content["application/json"]?.schema;
  // An operation that has no 400 response, such as a probe, ignores invalid query parameters.
  const reader = new ParameterReader(parameters, source, { isStrict: "400" in object.responses });
  const bodyCheckOf = once(() =>
    jsonSchema === undefined ? undefined : source.compile(jsonSchema),
  );
  return {
    id: object.operationId as OperationId,
    method: options.method,
    template: options.template,
    hasBody: object.requestBody !== undefined,
    permission,
    isConditional: parameters.some(({ name }) => name === "If-Match"),
    parameters: reader.read as Operation["parameters"],
    conditions: options.conditions,
    ignored: object["x-ignores"] ?? [],
    inputs: () => [...parameters, ...bodyInputs(jsonSchema ?? {}, source)],
    checkBody(body) {
      const validate = bodyCheckOf();
      return validate === undefined ? ok(body as never) : checked<never>(validate, body);
    },
  };
}

/** The fields of a body, and those of the items of its arrays. */
function bodyInputs(body: JsonSchema, source: SchemaSource): readonly Input[] {
  const fieldsOf = (schema: unknown = {}): Record<string, JsonSchema> => {
    const { properties, oneOf = [] } = source.resolve(schema as JsonSchema);
    return Object.assign({}, properties, ...(oneOf as unknown[]).map(fieldsOf));
  };
  return Object.entries(fieldsOf(body)).flatMap(([field, schema]): Input[] => [
    { in: "body", name: field },
    ...Object.keys(fieldsOf(source.resolve(schema)["items"])).map(
      (name): Input => ({ in: "body", name, list: field }),
    ),
  ]);
}

/** Memoizes `make`. */
function once<Value>(make: () => Value): () => Value {
  let cached: { readonly value: Value } | undefined;
  return () => {
    cached ??= { value: make() };
    return cached.value;
  };
}

function checked<Value>(
  validate: ValidateFunction,
  value: unknown,
): Result<Value, ValidationError> {
  return validate(value) ? ok(value as Value) : err(firstError(validate, "body"));
}

/** Follows a chain of `$ref`s within the spec. */
function resolve<Found extends object>(document: object, found: Found): Found {
  let current: unknown = found;
  for (let hops = 0; hops < 16; hops++) {
    const reference = (current as { readonly $ref?: unknown }).$ref;
    if (typeof reference !== "string") return current as Found;
    current = document;
    for (const part of reference.slice("#/".length).split("/")) {
      current = (current as Record<string, unknown>)[
        part.replaceAll("~1", "/").replaceAll("~0", "~")
      ];
      assert(typeof current === "object" && current !== null, `${reference} leads nowhere`);
    }
  }
  throw new TypeError(`a $ref chain in the OpenAPI spec does not end: ${JSON.stringify(found)}`);
}

/** Makes the references in `schema` absolute, so that it compiles outside the spec. */
function absolute(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(absolute);
  if (typeof schema !== "object" || schema === null) return schema;
  return Object.fromEntries(
    Object.entries(schema).map(([key, value]) => [
      key,
      key === "$ref" && typeof value === "string" && value.startsWith("#")
        ? documentId + value
        : absolute(value),
    ]),
  );
}

/** Whether any string or property name in parsed JSON contains an unpaired surrogate. */
export function hasLoneSurrogate(value: unknown): boolean {
  const left: unknown[] = [value];
  while (left.length > 0) {
    const next = left.pop();
    if (typeof next === "string") {
      if (!next.isWellFormed()) return true;
    } else if (typeof next === "object" && next !== null && !ArrayBuffer.isView(next)) {
      for (const [name, inner] of Object.entries(next)) {
        if (!name.isWellFormed()) return true;
        left.push(inner);
      }
    }
  }
  return false;
}
