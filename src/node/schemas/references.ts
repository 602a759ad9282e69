import { type Draft, draft07, draft2020, draftOf, metaSchemas, subschemasOf } from "./drafts.ts";
import { fingerprint, isArray, isObject, isString, type JsonObject } from "./json-values.ts";

/** A document, or a subschema with its own `$id` (2020-12 core §4.3.5). */
export type Resource = {
  readonly uri: string;
  readonly root: JsonObject;
  readonly draft: Draft;
  readonly isMetaSchema: boolean;
  readonly anchors: Map<string, JsonObject>;
  readonly dynamicAnchors: Map<string, JsonObject>;
};

/** The base URI of a document without `$id`. */
const defaultBase = "keyhold:/schema";
const latestMetaSchema = "http://json-schema.org/schema";

/**
 * Resolves the references of one document. A URI is only a name here: nothing is ever fetched or
 * read from a file.
 */
export class References {
  readonly #resources = new Map<string, Resource>();
  readonly #owners = new Map<JsonObject, Resource>();
  readonly #validate: (schema: unknown, draft: Draft) => void;

  /**
   * `validate` must throw if a target outside the standard places for subschemas, such as under
   * `x-...`, is not a valid schema.
   */
  constructor(document: JsonObject, validate: (schema: unknown, draft: Draft) => void) {
    this.#validate = validate;
    this.#addDocument(document);
  }

  resourceOf(schema: JsonObject): Resource {
    const resource = this.#owners.get(schema);
    if (resource === undefined) throw new Error("a subschema belongs to no resource");
    return resource;
  }

  /**
   * The schema that `reference` names. Undefined if the resource exists, but has no such anchor or
   * location.
   */
  find(reference: string, from: Resource): unknown {
    const { uri, fragment } = resolve(reference, from.uri);
    if (uri === latestMetaSchema) return this.find(`${draft2020.uri}#${fragment}`, from);
    const metaSchema = metaSchemas.get(uri);
    if (metaSchema !== undefined && !this.#resources.has(uri)) this.#addDocument(metaSchema);
    const resource = this.#resources.get(uri);
    if (resource === undefined)
      throw new Error(
        `$ref ${JSON.stringify(reference)} names another document, which is never loaded: copy it into $defs`,
      );
    if (fragment === "") return resource.root;
    if (!fragment.startsWith("/")) return resource.anchors.get(fragment);
    // Generators write "#/" for the root, although that pointer names the property "".
    return this.#follow(fragment, resource) ?? (fragment === "/" ? resource.root : undefined);
  }

  #follow(pointer: string, resource: Resource): unknown {
    let owner = resource;
    let target: unknown = resource.root;
    for (const token of pointer.slice(1).split("/")) {
      const name = token.replaceAll("~1", "/").replaceAll("~0", "~");
      if (!(isObject(target) || isArray(target)) || !Object.hasOwn(target, name)) return undefined;
      target = (target as JsonObject)[name];
      if (isObject(target)) owner = this.#owners.get(target) ?? owner;
    }
    if (isObject(target) && this.#owners.has(target)) return target;
    if (typeof target !== "boolean") this.#validate(target, owner.draft);
    if (isObject(target)) this.#index(target, owner);
    return target;
  }

  #addDocument(root: JsonObject): void {
    const { uri } = resolve(isString(root["$id"]) ? root["$id"] : "", defaultBase);
    this.#index(
      root,
      this.#addResource({
        uri,
        root,
        draft: draftOf(root),
        isMetaSchema: metaSchemas.get(uri) === root,
      }),
    );
  }

  #addResource(given: Omit<Resource, "anchors" | "dynamicAnchors">): Resource {
    const resource = { ...given, anchors: new Map(), dynamicAnchors: new Map() };
    const earlier = this.#resources.get(given.uri);
    if (earlier === undefined) this.#resources.set(given.uri, resource);
    else if (earlier.root !== given.root)
      assertSame(earlier.root, given.root, String(given.root["$id"]));
    return resource;
  }

  #index(schema: JsonObject, parent: Resource): void {
    const { $id, $anchor, $dynamicAnchor } = schema;
    let resource = parent;
    const anchors = [$anchor, $dynamicAnchor];
    if (isString($id) && !ignoresSiblings(schema, parent.draft)) {
      const { uri, fragment } = resolve($id, parent.uri);
      if (schema !== parent.root && uri !== parent.uri)
        resource = this.#addResource({ ...parent, uri, root: schema });
      // Draft-07 writes an anchor as the fragment of `$id`.
      if (fragment !== "" && !fragment.startsWith("/")) anchors.push(fragment);
    }
    this.#owners.set(schema, resource);
    for (const name of anchors.filter(isString)) {
      const earlier = resource.anchors.get(name);
      if (earlier === undefined) resource.anchors.set(name, schema);
      else assertSame(earlier, schema, `#${name}`);
    }
    if (isString($dynamicAnchor)) resource.dynamicAnchors.set($dynamicAnchor, schema);
    for (const subschema of subschemasOf(schema)) this.#index(subschema, resource);
  }
}

/** In draft-07, `$ref` replaces the schema that contains it (core §8.3). */
export function ignoresSiblings(schema: JsonObject, draft: Draft): boolean {
  return draft === draft07 && Object.hasOwn(schema, "$ref");
}

/** Splits a reference into an absolute URI and a decoded fragment. */
export function resolve(
  reference: string,
  base: string,
): { readonly uri: string; readonly fragment: string } {
  const hash = reference.includes("#") ? reference.indexOf("#") : reference.length;
  const [path, fragment] = [reference.slice(0, hash), decode(reference.slice(hash + 1))];
  if (path === "") return { uri: base, fragment };
  // A URN cannot be the base of a relative URL.
  const usable = [base, defaultBase].find((candidate) => URL.canParse(path, candidate));
  return { uri: usable === undefined ? path : new URL(path, usable).href, fragment };
}

function decode(fragment: string): string {
  try {
    return decodeURIComponent(fragment);
  } catch {
    // The author wrote a literal "%".
    return fragment;
  }
}

function assertSame(first: JsonObject, second: JsonObject, name: string): void {
  if (fingerprint(first) !== fingerprint(second))
    throw new Error(`two different subschemas are named ${JSON.stringify(name)}`);
}
