/**
 * A reference is an object with the property `"$ref": "keyhold:KEY"`. It stands for the value of
 * that key, and is broken if it has any other property. Nodes, live configs, the CLI and the console
 * all use the rules in this file.
 */

const scheme = "keyhold:";
/** The references that are followed for one value. */
const referencesMax = 256;
/** The length of a chain of references. Each value can also be deeply nested itself. */
const chainLengthMax = 8;

type Fields = Readonly<Record<string, unknown>>;

/** False for arrays and class instances, such as bytes and lossless numbers. */
export function isPlainObject(value: unknown): value is Fields {
  if (typeof value !== "object" || value === null) return false;
  // A comparison with Object.prototype would fail in a test runner's sandbox, which has its own.
  return Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype) === null;
}

/** The key that `fields` refers to, if it is a reference. */
export function referredKey(fields: Fields): string | undefined {
  const { $ref: target } = fields;
  return typeof target === "string" && target.startsWith(scheme)
    ? target.slice(scheme.length)
    : undefined;
}

/** Copies only the objects and arrays around a reference that `replace` changes. */
function mapReferences(
  value: unknown,
  replace: (key: string, reference: Fields) => unknown,
): unknown {
  if (!Array.isArray(value) && !isPlainObject(value)) return value;
  const fields = value as Fields;
  let copy: object | undefined;
  // `Object.entries` allocates a string and a pair for each array item, which takes tenths of a
  // second for a large value.
  for (const name of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const inner = mapReferences(fields[name], replace);
    if (inner === fields[name]) continue;
    copy ??= Array.isArray(value) ? [...value] : { ...value };
    Reflect.set(copy, name, inner);
  }
  const key = referredKey(fields);
  return key === undefined ? (copy ?? value) : replace(key, (copy ?? value) as Fields);
}

/** The key of each reference in `value`, which may itself be one. */
export function referencesIn(value: unknown): readonly string[] {
  return findReferences(value).map(([key]) => key);
}

function findReferences(value: unknown): readonly (readonly [key: string, reference: Fields])[] {
  const found: [string, Fields][] = [];
  mapReferences(value, (key, reference) => {
    found.push([key, reference]);
    return reference;
  });
  return found;
}

/** The key `from` refers to `key`. With `whyBroken`, the reference must not be followed. */
type Lookup = {
  readonly from: string;
  readonly key: string;
  readonly whyBroken: string | undefined;
};

/**
 * Returns the value of `from` with all references replaced. It yields each reference, and the
 * caller passes that key's stored value to `next`, so the caller may read it asynchronously. After a
 * broken reference, the caller stops, or passes undefined to learn of the other references.
 */
export function resolveReferences(
  from: string,
  value: unknown,
): Generator<Lookup, unknown, unknown> {
  return resolveChain([from], value, { followed: 0 });
}

/** `value` is that of the last key in `chain`. */
function* resolveChain(
  chain: readonly string[],
  value: unknown,
  counts: { followed: number },
): Generator<Lookup, unknown, unknown> {
  const resolved = new Map<string, unknown>();
  for (const [key, reference] of findReferences(value)) {
    const whyBroken = blockerFor(key, reference, chain, ++counts.followed);
    const stored = yield { from: chain.at(-1) ?? "", key, whyBroken };
    resolved.set(key, yield* resolveChain([...chain, key], stored, counts));
  }
  return resolved.size === 0 ? value : mapReferences(value, (key) => resolved.get(key));
}

function blockerFor(
  key: string,
  reference: Fields,
  chain: readonly string[],
  count: number,
): string | undefined {
  if (Object.keys(reference).length > 1)
    return "cannot be combined with the other fields next to $ref; remove them, or store the whole value";
  if (chain.includes(key)) return "creates a reference cycle";
  if (chain.length > chainLengthMax) return `is more than ${chainLengthMax} references deep`;
  return count > referencesMax ? `exceeds the limit of ${referencesMax} references` : undefined;
}

/**
 * Returns a decoded value for a copy of `source` at `target`: its references into the source name
 * the copies. Otherwise a writer of the source could change the target.
 */
export function withMovedReferences(
  value: unknown,
  { source, target }: { readonly source: string; readonly target: string },
): unknown {
  return mapReferences(value, (key, reference) => {
    // A target inside the source has keys that are under both.
    const isInTarget = target.startsWith(source) && key.startsWith(target);
    return key.startsWith(source) && !isInTarget
      ? { ...reference, $ref: scheme + target + key.slice(source.length) }
      : reference;
  });
}
