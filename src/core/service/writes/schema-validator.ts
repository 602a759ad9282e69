import { governedPrefix } from "../../machine/activity.ts";
import type { Checked, CommandBody, SchemaViolation } from "../../machine/command.ts";
import { computedOf, writesOf } from "../../machine/commands/table.ts";
import { policiesMax, schemaBytesMax, schemasMax } from "../../machine/limits.ts";
import { policyBytesMax, policySchema } from "../../machine/policies.ts";
import {
  correctedPrefix,
  governs,
  type KeyWrite,
  policyRoot,
  policyScope,
  schemaRoot,
  schemaScope,
} from "../../machine/rule-keys.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { scanSelected } from "../../machine/state/scans.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import type { Revision } from "../../machine/types.ts";
import type { Unavailable } from "../types.ts";
import { ExistingValues, type Findings } from "./existing-values.ts";
import {
  type Schema,
  type SchemaChecks,
  type Value,
  violationsOf,
  whyUnchecked,
} from "./schema-checks.ts";

/** Limits the violations in one error. */
const violationsMax = 16;

/** `violations` is non-empty exactly if the finding is `broken`. */
export type Validated = {
  readonly checked: Checked;
  readonly violations: readonly SchemaViolation[];
};
/** Validation did not run, and can be retried later. */
export type Deferred = Extract<Unavailable, { readonly kind: "overloaded" }>;

/** The text of each schema, by key prefix. */
type Schemas = ReadonlyMap<string, string>;

/**
 * Validates a command against this node's newest state: values against the schemas of their keys,
 * and new schemas and policies against their own rules. Apply (`machine/config/entries.ts`) checks
 * that the result's revision is still recent enough.
 */
export class SchemaValidator {
  readonly #tables: TableReader;
  readonly #checks: SchemaChecks;
  readonly #existing: ExistingValues;
  /** Cached until a schema changes. */
  #known: { readonly revision: Revision; readonly schemas: Schemas } | undefined;

  constructor(tables: TableReader, checks: SchemaChecks) {
    this.#tables = tables;
    this.#checks = checks;
    this.#existing = new ExistingValues(tables);
  }

  hasSchemaFor(key: string): boolean {
    return [...this.#schemas.keys()].some((prefix) => governs("schema", prefix, key));
  }

  /**
   * With `force`, existing values are not checked against the schemas that the command sets. No
   * check starts once `isWanted` returns false. If a check is deferred, the result is the
   * violations found so far, or else `overloaded`.
   */
  async validate(
    body: CommandBody,
    { force, isWanted }: { readonly force: boolean; readonly isWanted: () => boolean },
  ): Promise<Validated | Deferred> {
    const { revision, schemasRevision } = readMeta(this.#tables);
    let deferred: Deferred | undefined;
    const check: SchemaChecks["check"] = (schema, values) => {
      const result = this.#checks.check(schema, values, isWanted);
      // Do not add an await here. The check of a new schema must keep up with the clients that
      // write under it.
      void result.then((end) => {
        if (end.ok || end.error.kind !== "putOff") return;
        const retryMs = Math.ceil(end.error.retryMs);
        deferred = { kind: "overloaded", limit: "schemaRestMs", max: retryMs, retryMs };
      });
      return result;
    };
    const lists = this.#writesOf(body);
    const found: Findings[] = [];
    for await (const one of this.#findings(body, lists, { force, checks: { check } })) {
      if (deferred !== undefined) break;
      found.push(one);
    }
    const violations = found.flatMap((one) => one.violations).slice(0, violationsMax);
    if (deferred !== undefined && violations.length === 0) return deferred;
    // If the schemas have changed during validation, report the starting revision, so that apply
    // rejects the result.
    const isSame = readMeta(this.#tables).schemasRevision === schemasRevision;
    const validAt = found.reduce(
      (least, one) => (one.revision < least ? one.revision : least),
      readMeta(this.#tables).revision,
    );
    // A computed value that no rule governs stays valid, whatever becomes of its source.
    const isUngoverned = computedOf(body) !== undefined && lists.length > 0 && found.length === 0;
    const dependsOnValues = !force && !isUngoverned;
    const finding = violations.length > 0 ? "broken" : dependsOnValues ? "kept" : "forced";
    return { checked: { revision: isSame ? validAt : revision, finding }, violations };
  }

  /** Runs the checks lazily, one at a time. */
  async *#findings(
    body: CommandBody,
    lists: ReturnType<typeof writesOf>,
    { force, checks }: { readonly force: boolean; readonly checks: SchemaChecks },
  ): AsyncGenerator<Findings> {
    const { revision } = readMeta(this.#tables);
    for (const [list, writes] of lists.entries()) {
      const schemas = after(this.#schemas, writes);
      for (const { key, value } of writes) {
        if (value === null) continue;
        const misspelled = prefixViolation(key);
        if (misspelled !== undefined) {
          yield { violations: [misspelled], revision };
          continue;
        }
        for (const [prefix, text] of schemas)
          if (governs("schema", prefix, key))
            yield {
              violations: await violationsOf(checks, { prefix, text }, [{ key, value }]),
              revision,
            };
        if (policyScope(key) !== undefined)
          yield {
            violations: await this.#policyViolations({ key, value }, { writes, checks }),
            revision,
          };
        const prefix = schemaScope(key);
        if (prefix === undefined) continue;
        const set = { prefix, text: textOf(value) };
        const error = await schemaErrorOf(set, schemas.size, checks);
        if (error !== undefined)
          yield { violations: [{ key, prefix: schemaRoot, path: "", message: error }], revision };
        else if (!force) {
          const replaced = new Set(writes.map((write) => write.key));
          yield await this.#existing.validate({ body, list, schema: set, replaced, checks });
        }
      }
    }
  }

  /** The values that the command carries, or the one that it would compute now. */
  #writesOf(body: CommandBody): ReturnType<typeof writesOf> {
    const computed = computedOf(body);
    if (computed === undefined) return writesOf(body);
    const value = computed.value(this.#tables.get("config", computed.from)?.value);
    return value === undefined ? [] : [[{ key: computed.key, value }]];
  }

  async #policyViolations(
    { key, value }: Value,
    { writes, checks }: { readonly writes: readonly KeyWrite[]; readonly checks: SchemaChecks },
  ): Promise<readonly SchemaViolation[]> {
    const message =
      value.byteLength > policyBytesMax
        ? `is not a valid policy: it is larger than ${policyBytesMax} bytes`
        : `exceeds the limit of ${policiesMax} policies`;
    if (value.byteLength > policyBytesMax || this.#policiesAfter(writes) > policiesMax)
      return [{ key, prefix: policyRoot, path: "", message }];
    return violationsOf(checks, { prefix: policyRoot, text: policySchema }, [{ key, value }]);
  }

  /** The number of policies after `writes`. */
  #policiesAfter(writes: readonly KeyWrite[]): number {
    const prefixes = new Set((readMeta(this.#tables).policies ?? []).map(({ prefix }) => prefix));
    for (const { key, value } of writes) {
      const prefix = policyScope(key);
      if (prefix === undefined) continue;
      if (value === null) prefixes.delete(prefix);
      else prefixes.add(prefix);
    }
    return prefixes.size;
  }

  get #schemas(): Schemas {
    const { schemasRevision, migratedRevision = 0 } = readMeta(this.#tables);
    if (schemasRevision === undefined) return new Map();
    if (this.#known?.revision !== schemasRevision) {
      const rows = [
        ...scanSelected(this.#tables, "config", { scopes: [{ prefix: schemaRoot }], after: null }),
      ];
      const rules = rows.filter(([, { modRevision }]) => modRevision > migratedRevision);
      const schemas = new Map(
        rules.map(([key, { value }]) => [key.slice(schemaRoot.length), textOf(value)]),
      );
      this.#known = { revision: schemasRevision, schemas };
    }
    return this.#known.schemas;
  }
}

/** A rule for `billing/*` would be stored, and govern none of the keys under `billing/`. */
function prefixViolation(key: string): SchemaViolation | undefined {
  const prefix = governedPrefix(key);
  const corrected = prefix === undefined ? undefined : correctedPrefix(prefix);
  if (corrected === undefined) return undefined;
  const message = `has an invalid prefix: a prefix has no wildcards, and no white space at its ends. Write ${JSON.stringify(corrected)} instead of ${JSON.stringify(prefix)}`;
  return { key, prefix: key.startsWith(policyRoot) ? policyRoot : schemaRoot, path: "", message };
}

/** Why `text` is not a valid schema, as the rest of a sentence that starts with its key. */
async function schemaErrorOf(
  { text }: Schema,
  count: number,
  checks: SchemaChecks,
): Promise<string | undefined> {
  if (Buffer.byteLength(text) > schemaBytesMax)
    return `is not a valid schema: it is larger than ${schemaBytesMax} bytes`;
  if (count > schemasMax) return `exceeds the limit of ${schemasMax} schemas`;
  const result = await checks.check(text, []);
  return result.ok ? undefined : `is not a valid schema: ${whyUnchecked(result.error)}`;
}

/** The schemas after `writes`. A schema applies to the values that are written together with it. */
function after(schemas: Schemas, writes: readonly KeyWrite[]): Schemas {
  if (!writes.some(({ key }) => key.startsWith(schemaRoot))) return schemas;
  const left = new Map(schemas);
  for (const { key, value } of writes) {
    const prefix = schemaScope(key);
    if (prefix === undefined) continue;
    if (value === null) left.delete(prefix);
    else left.set(prefix, textOf(value));
  }
  return left;
}

function textOf(value: Uint8Array): string {
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString();
}
