// A JSON Schema validator for drafts 2020-12 and 7. It compiles a schema into closures, and never
// into source code.
//
// It is our own because it must compare numbers exactly, and validators built on `JSON.parse` see
// only doubles. Stored schemas may have been written for Ajv, so its extensions keep their meaning.
import { exactJson } from "../../core/base/exact-json.ts";
import {
  type Check,
  type DynamicScope,
  every,
  isolated,
  type KeywordContext,
  type Violation,
  violation,
} from "./check.ts";
import { checkKeywords, type Draft, draft07, draftOf, keywords, metaSchemas } from "./drafts.ts";
import { rejectIgnoredRules } from "./ignored-rules.ts";
import { isObject, isString, type JsonObject } from "./json-values.ts";
import { ignoresSiblings, References, type Resource, resolve } from "./references.ts";

/**
 * Returns the first violation of a JSON text, or null. Throws a RangeError if the schema or the
 * value recurses too deeply.
 */
export type Validator = (json: Uint8Array) => Violation | null;

const noScope: DynamicScope = new Map();
const metaChecks = new Map<Draft, Check>();

/**
 * Throws an Error that names the problem if `text` is not a supported schema. A new schema must not
 * have rules that would be ignored. A stored one may, and its other rules still apply.
 */
export function compileSchema(text: string, { isNew = false } = {}): Validator {
  const document = exactJson.parse(text);
  checkAgainstMetaSchema(document, draftOf(document));
  const check = compileDocument(document, isNew);
  return (json) => {
    let value: unknown;
    try {
      value = exactJson.parse(
        Buffer.from(json.buffer, json.byteOffset, json.byteLength).toString(),
      );
    } catch (error) {
      if (error instanceof SyntaxError) return violation("is not valid JSON");
      throw error;
    }
    const found = check(value, noScope);
    return found === undefined ? null : { path: found.path, message: found.message };
  };
}

function checkAgainstMetaSchema(schema: unknown, draft: Draft): void {
  const found = metaCheckOf(draft)(schema, noScope);
  if (found === undefined) return;
  const fitsDraft07 = metaCheckOf(draft07)(schema, noScope) === undefined;
  const advice = fitsDraft07
    ? `. If this is a draft-07 schema, set $schema to "${draft07.uri}#"`
    : "";
  throw new Error(`${found.path || "the schema"} ${found.message}${advice}`);
}

function metaCheckOf(draft: Draft): Check {
  const check = metaChecks.get(draft) ?? compileDocument(metaSchemas.get(draft.uri));
  metaChecks.set(draft, check);
  return check;
}

function compileDocument(document: unknown, isNew = false): Check {
  return isObject(document) ? new Compiler(document, isNew).compileAll() : booleanSchema(document);
}

function booleanSchema(schema: unknown): Check {
  const result = schema === false ? violation("is not allowed") : undefined;
  return () => result;
}

/**
 * Compiles the subschemas that evaluation can reach. A mistake in an unused definition does not
 * make the schema unusable.
 */
class Compiler {
  readonly #document: JsonObject;
  readonly #isNew: boolean;
  readonly #references: References;
  readonly #compiled = new Map<JsonObject, Check>();
  readonly #dynamicAnchors = new Map<Resource, DynamicScope>();
  /**
   * The targets of references are compiled afterwards, so that cycles and long chains do not
   * exhaust the stack.
   */
  readonly #pending: (() => void)[] = [];

  constructor(document: JsonObject, isNew: boolean) {
    this.#isNew = isNew;
    this.#document = document;
    this.#references = new References(document, checkAgainstMetaSchema);
  }

  compileAll(): Check {
    const check = this.#compile(this.#document);
    for (const link of this.#pending) link();
    return check;
  }

  #compile(schema: unknown): Check {
    if (!isObject(schema)) return booleanSchema(schema);
    const check = this.#compiled.get(schema) ?? this.#compileKeywords(schema);
    this.#compiled.set(schema, check);
    return check;
  }

  #compileKeywords(schema: JsonObject): Check {
    const resource = this.#references.resourceOf(schema);
    if (!resource.isMetaSchema) checkKeywords(schema, resource.draft);
    if (!resource.isMetaSchema && this.#isNew) rejectIgnoredRules(schema, resource.draft);
    this.#rejectReferenceCycle(schema);
    const context: KeywordContext = {
      schema,
      enforcesFormats: !resource.isMetaSchema,
      compile: (subschema) => this.#compile(subschema),
      reference: (uri) => this.#link(this.#target(uri, resource)),
      dynamicReference: (uri) => this.#dynamicReference(uri, resource),
    };
    const applied = ignoresSiblings(schema, resource.draft) ? { $ref: schema["$ref"] } : schema;
    const used = [...keywords].filter(([name]) => Object.hasOwn(applied, name));
    const check = every(
      used.flatMap(([name, keyword]) => keyword(schema[name] as never, context) ?? []),
    );
    const tracks = used.some(([name]) => name.startsWith("unevaluated"));
    return this.#entering(resource, tracks ? isolated(check, { alwaysTrack: true }) : check);
  }

  #target(uri: string, from: Resource): unknown {
    const target = this.#references.find(uri, from);
    if (target === undefined)
      throw new Error(`$ref ${JSON.stringify(uri)} points to nothing in this schema`);
    return target;
  }

  #link(target: unknown): Check {
    let check: Check;
    this.#pending.push(() => {
      check = this.#compile(target);
    });
    return (value, scope, evaluated) => check(value, scope, evaluated);
  }

  /**
   * It is dynamic only if its static target declares the same `$dynamicAnchor` (2020-12 core
   * §8.2.3.2).
   */
  #dynamicReference(uri: string, from: Resource): Check {
    // Ajv resolves an undeclared anchor to the root, and stored schemas may rely on that.
    const target =
      this.#references.find(uri, from) ??
      (/^#[^/]/.test(uri) ? from.root : this.#target(uri, from));
    const fallback = this.#link(target);
    const { fragment } = resolve(uri, from.uri);
    if (!isObject(target) || target["$dynamicAnchor"] !== fragment) return fallback;
    return (value, scope, evaluated) => (scope.get(fragment) ?? fallback)(value, scope, evaluated);
  }

  /**
   * Adds the resource's dynamic anchors to the scope in which `check` runs. Those of outer
   * resources take precedence.
   */
  #entering(resource: Resource, check: Check): Check {
    if (resource.dynamicAnchors.size === 0) return check;
    const anchors =
      this.#dynamicAnchors.get(resource) ??
      new Map([...resource.dynamicAnchors].map(([name, schema]) => [name, this.#link(schema)]));
    this.#dynamicAnchors.set(resource, anchors);
    const names = [...anchors.keys()];
    return (value, scope, evaluated) =>
      check(
        value,
        names.every((name) => scope.has(name)) ? scope : new Map([...anchors, ...scope]),
        evaluated,
      );
  }

  #rejectReferenceCycle(start: JsonObject): void {
    const visited = new Set<unknown>();
    for (
      let schema: unknown = start;
      isObject(schema) && isString(schema["$ref"]) && !this.#compiled.has(schema);
    ) {
      if (visited.has(schema))
        throw new Error(`$ref ${JSON.stringify(schema["$ref"])} leads back to itself without end`);
      visited.add(schema);
      schema = this.#target(schema["$ref"], this.#references.resourceOf(schema));
    }
  }
}
