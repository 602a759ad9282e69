import { checkValueNow, pathOf, type SchemaIssue, type StandardSchema } from "./schema.ts";

const probesMax = 1_000;

/** Finds out which properties a Standard Schema declares. Without a schema, there are none. */
export class SchemaShape {
  readonly #schema: StandardSchema | undefined;
  readonly #probes = new Map<string, ReadonlySet<string>>();

  constructor(schema: StandardSchema | undefined) {
    this.#schema = schema;
  }

  /**
   * Describes an issue only in terms of the schema. Its message may quote the value, and its path
   * may include the keys of a record. The fields are those of zod, valibot and arktype.
   */
  causeOf(issue: SchemaIssue): string {
    const declared: string[] = [];
    for (const property of pathOf(issue).map(String)) {
      if (!this.readsAt(declared).has(property)) break;
      declared.push(property);
    }

    const fields = issue as Readonly<Record<string, unknown>>;
    const rule = fields["code"] ?? fields["type"];
    const limits = ["expected", "minimum", "maximum", "format"]
      .filter((field) => /^(string|number)$/.test(typeof fields[field]))
      .map((field) => `, ${field} ${fields[field]}`);
    const broken = typeof rule === "string" ? ` (${rule}${limits.join("")})` : "";
    return `${declared.join(".") || "the config"} does not match the schema${broken}`;
  }

  /**
   * Returns where the schema expects a name: `server/port` is a property of that name, unless the
   * schema has no such property and has an object `server`.
   */
  pathOf(name: string): readonly string[] {
    if (this.#schema === undefined) return [name];
    const path: string[] = [];
    let rest = name;
    for (let slash = rest.indexOf("/"); slash > 0; slash = rest.indexOf("/")) {
      const head = rest.slice(0, slash);
      const reads = this.readsAt(path);
      // A record at the top level keeps its flat names.
      if (reads.has(rest) || (path.length === 0 && !reads.has(head))) break;
      const tail = rest.slice(slash + 1);
      // The schema of a string or an array may read `length` from a value of any type.
      const inner = [...this.readsAt([...path, head])];
      if (!inner.some((property) => property !== "length" || tail === property)) break;
      path.push(head);
      rest = tail;
    }
    return [...path, rest];
  }

  /** Whether the schema reads the items of an array at `path`. */
  isArrayAt(path: readonly string[]): boolean {
    let isRead = false;
    const get = () => {
      isRead = true;
    };
    // A schema that coerces its input would otherwise read the items too.
    const probe = Object.defineProperties([], { 0: { get }, toString: { value: () => "" } });
    this.#validate(path, probe);
    return isRead;
  }

  /**
   * Returns the properties that the schema reads from an object at `path`, with "" if it lists
   * them. Standard Schema has no way to describe a shape, so this validates an empty object and
   * observes the accesses.
   */
  readsAt(path: readonly string[]): ReadonlySet<string> {
    const id = path.join("/");
    const known = this.#probes.get(id);
    if (known !== undefined) return known;

    const reads = new Set<string>();
    const note = (property: string | symbol) => {
      if (typeof property === "string" && !(property in {}) && property !== "then")
        reads.add(property);
      return property;
    };
    const probe: object = new Proxy(
      {},
      {
        get: (target, property) => Reflect.get(target, note(property)),
        has: (target, property) => note(property) in target,
        ownKeys: () => {
          note("");
          return [];
        },
      },
    );
    this.#validate(path, probe);
    if (this.#probes.size >= probesMax) this.#probes.clear();
    this.#probes.set(id, reads);
    return reads;
  }

  #validate(path: readonly string[], probe: object): void {
    const input = path.reduceRight((inner, name) => ({ [name]: inner }), probe);
    if (this.#schema !== undefined) checkValueNow(this.#schema, input);
  }
}
