// Validates the status, headers and body of every response against the OpenAPI spec, and records
// it. rest.isolated.test.ts then checks that every documented response has occurred.
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import addFormatsModule from "ajv-formats";
import { document } from "../../../openapi/generated/document.ts";

/** A response and its request. */
export type Observed = {
  readonly method: string;
  readonly path: string;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Undefined if the response is not JSON. */
  readonly body: unknown;
  readonly text: string;
};

type Json = Readonly<Record<string, unknown>>;
type ResponseObject = {
  readonly headers?: Readonly<
    Record<string, { readonly required?: boolean; readonly schema: Json }>
  >;
  readonly content?: Readonly<Record<string, { readonly schema: Json }>>;
};

// Most validators run only a few times, so compiling them quickly matters more than their speed.
const ajv = new Ajv2020({
  strict: false,
  allErrors: true,
  inlineRefs: false,
  code: { optimize: false },
});
(addFormatsModule as unknown as (ajv: Ajv2020) => void)(ajv);
ajv.addSchema({ $id: "contract:", ...document }, "contract:");

const methods = ["get", "put", "post", "delete", "patch"];
const seen = new Set<string>();
/** Cached by schema, because hundreds of responses share a few dozen. */
const validators = new Map<Json, ValidateFunction>();

/** Identifies a documented response by operation, status and problem code. */
export type AnswerName = string;

/** Every recorded response. */
export function responsesSeen(): ReadonlySet<AnswerName> {
  return seen;
}

/** Every response in the spec. */
export function responsesDocumented(): ReadonlySet<AnswerName> {
  const names = new Set<AnswerName>();
  for (const { id, responses } of operations) {
    for (const [status, response] of Object.entries(responses)) {
      if (status === "default") continue;
      for (const code of codesOf(resolve(response) as ResponseObject))
        names.add(`${id} ${status} ${code}`);
    }
  }
  for (const [status, response] of Object.entries(document["x-unmatched"] as Json)) {
    for (const code of codesOf(resolve(response) as ResponseObject))
      names.add(`unmatched ${status} ${code}`);
  }
  for (const [status, response] of Object.entries(document["x-refused"] as Json)) {
    for (const code of codesOf(resolve(response) as ResponseObject))
      names.add(`refused ${status} ${code}`);
  }
  return names;
}

/** Validates a response that was sent before routing. Throws if it does not match the spec. */
export function recordRefusal(observed: Observed): void {
  const response = (document["x-refused"] as Json)[String(observed.status)];
  const where = `refused with ${observed.status}`;
  if (response === undefined)
    throw new Error(`${where}, which is not documented: ${observed.text.slice(0, 300)}`);
  const resolved = resolve(response) as ResponseObject;
  checkHeaders(where, observed, resolved);
  const mediaType = observed.headers["content-type"] ?? "";
  const content = resolved.content?.[mediaType];
  if (content === undefined) throw new Error(`${where} as ${mediaType}, which is not documented`);
  check(content.schema, { where, value: observed.body });
  seen.add(`refused ${observed.status} ${isProblem(observed.body) ? observed.body.code : "-"}`);
}

/** Throws if `observed` does not match the spec. */
export function record(observed: Observed): void {
  const { id, responses } = operationOf(observed);
  const where = `${observed.method} ${observed.path.slice(0, 80)} (${id}) answered ${observed.status}`;
  const response = responses[String(observed.status)];
  if (response === undefined)
    throw new Error(`${where}, which is not documented: ${observed.text.slice(0, 300)}`);
  const resolved = resolve(response) as ResponseObject;
  checkHeaders(where, observed, resolved);
  const mediaType = (observed.headers["content-type"] ?? "").split(";")[0] ?? "";
  const content = resolved.content?.[mediaType] ?? resolved.content?.["*/*"];
  // Like a 304, a response to HEAD has the headers of GET and no body.
  if (observed.method === "HEAD" || observed.status === 304) {
    if (observed.text !== "") throw new Error(`${where} with a body`);
  } else if (content === undefined)
    throw new Error(`${where} as ${mediaType}, which is not documented`);
  else if (observed.body !== undefined && content.schema["format"] !== "binary") {
    check(content.schema, { where, value: observed.body });
  }
  const code = isProblem(observed.body) ? observed.body.code : "-";
  if (observed.method !== "HEAD") seen.add(`${id} ${observed.status} ${code}`);
}

/** Throws unless `value` matches the named schema. */
export function checkSchema(name: string, value: unknown): void {
  check(resolve({ $ref: `#/components/schemas/${name}` }) as Json, { where: name, value });
}

function checkHeaders(where: string, observed: Observed, response: ResponseObject): void {
  for (const [name, object] of Object.entries(response.headers ?? {})) {
    const header = resolve(object) as { readonly required?: boolean; readonly schema: Json };
    const text = observed.headers[name.toLowerCase()];
    if (text === undefined) {
      if (header.required === true) throw new Error(`${where} without ${name}`);
      continue;
    }
    const schema = resolve(header.schema) as Json;
    const value = schema["type"] === "integer" ? Number(text) : text;
    check(header.schema, { where: `${where} with ${name}: ${text}`, value });
  }
}

function check(schema: Json, what: { readonly where: string; readonly value: unknown }): void {
  let validate = validators.get(schema);
  if (validate === undefined) {
    validate = ajv.compile(
      JSON.parse(JSON.stringify(schema).replaceAll('"$ref":"#/', '"$ref":"contract:#/')) as object,
    );
    validators.set(schema, validate);
  }
  if (validate(what.value)) return;
  throw new Error(
    `${what.where}: ${ajv.errorsText(validate.errors)} in ${JSON.stringify(what.value).slice(0, 500)}`,
  );
}

type OperationEntry = {
  readonly id: string;
  readonly method: string;
  readonly pattern: RegExp;
  readonly responses: Json;
};

/**
 * Keys and names contain slashes, so several templates can match a path. The one with the most
 * literal text comes first and wins.
 */
const operations: readonly OperationEntry[] = Object.entries(
  document["paths"] as Record<string, Record<string, { operationId: string; responses: Json }>>,
)
  .toSorted(([a], [b]) => fixedLength(b) - fixedLength(a))
  .flatMap(([template, item]) =>
    methods.flatMap((method) => {
      const operation = item[method];
      if (operation === undefined) return [];
      const pattern = templatePattern(template);
      return [
        {
          id: operation.operationId,
          method: method.toUpperCase(),
          pattern,
          responses: operation.responses,
        },
      ];
    }),
  );

function operationOf({ method, path }: Observed): {
  readonly id: string;
  readonly responses: Json;
} {
  const wanted = method === "HEAD" ? "GET" : method;
  const isRaw = wanted === "GET" && /[?&]raw=true/.test(path);
  const [bare = ""] = (isRaw ? path.replace(/^\/v1\/config\//, "/v1/raw/") : path).split("?");
  const matches = operations.filter(({ pattern }) => pattern.test(bare));
  // The path of a lock's action is not also a name to read.
  const isAction = /^\/v1\/(locks|elections|groups)\//.test(bare) && matches[0]?.method === "POST";
  const found =
    isAction && wanted === "GET" ? undefined : matches.find(({ method }) => method === wanted);
  return found ?? { id: "unmatched", responses: document["x-unmatched"] as Json };
}

function templatePattern(template: string): RegExp {
  const pattern = template
    .replaceAll(".", "\\.")
    .replaceAll(/\{(key|name)\}/g, ".*")
    .replaceAll(/\{\w+\}/g, "[^/]+");
  return new RegExp(`^${pattern}$`, "s");
}

function fixedLength(template: string): number {
  return template.replaceAll(/\{\w+\}/g, "").length;
}

/** The codes of a problem response, or "-" for any other response. */
function codesOf(response: ResponseObject): readonly string[] {
  const problem = response.content?.["application/problem+json"];
  if (problem === undefined) return ["-"];
  return [...codesIn(problem.schema), ...(response.content?.["application/json"] ? ["-"] : [])];
}

function codesIn(schema: Json): readonly string[] {
  // No suite provokes these for every operation.
  if ("x-common" in schema) return [];
  const resolved = resolve(schema) as Json;
  const own = (resolved["properties"] as { code?: { const?: string } } | undefined)?.code?.const;
  const parts = [
    ...((resolved["oneOf"] as Json[] | undefined) ?? []),
    ...((resolved["allOf"] as Json[] | undefined) ?? []),
  ];
  return [...(own === undefined ? [] : [own]), ...parts.flatMap(codesIn)];
}

function resolve(object: unknown): unknown {
  const reference = (object as { readonly $ref?: string }).$ref;
  if (reference === undefined) return object;
  let current: unknown = document;
  for (const part of reference.slice(2).split("/"))
    current = (current as Json)[part.replaceAll("~1", "/")];
  return resolve(current);
}

function isProblem(body: unknown): body is { readonly code: string; readonly status: number } {
  return (
    typeof body === "object" &&
    body !== null &&
    "code" in body &&
    "title" in body &&
    "status" in body
  );
}
