/**
 * This file examines what is about to be written: values by the schemas of their keys, and schemas and policies by what they must be. It reads the
 * newest state of this node, and says by which revision the answer counts: apply compares that (`machine/config/schemas.ts`).
 */

import type { Checked, CommandBody, SchemaViolation } from "../../machine/command.ts";
import { changesRules, definitionOf, writesOf } from "../../machine/commands/table.ts";
import { numberValue, sumOf } from "../../machine/config/counters.ts";
import { policiesMax, schemaBytesMax, schemasMax } from "../../machine/limits.ts";
import { policyBytesMax, policySchema } from "../../machine/policies.ts";
import { type KeyWrite, mustFit, policyRoot, policyScope, schemaRoot, schemaScope } from "../../machine/rule-keys.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { scanSelected } from "../../machine/state/scan.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import type { Revision } from "../../machine/types.ts";
import type { Unavailable } from "../types.ts";
import { ExistingValues, type Found } from "./existing-values.ts";
import { type Schema, type SchemaChecks, type Value, violationsOf, whyUnchecked } from "./schema-checks.ts";

/** Violations that are told. */
const violationsMax = 16;

/** What came out; there are violations when the finding is `broken`. */
export type Examined = { readonly checked: Checked; readonly violations: readonly SchemaViolation[] };
/** Nothing came out, and later something may. */
export type Late = Extract<Unavailable, { readonly kind: "overloaded" }>;

/** By what the keys under them begin with. */
type Schemas = ReadonlyMap<string, string>;

/** The schemas of one node. */
export class SchemaValidator {
  readonly #tables: TableReader;
  readonly #checks: SchemaChecks;
  readonly #present: ExistingValues;
  /** As they were when one changed last. */
  #known: { readonly revision: Revision; readonly schemas: Schemas } | undefined;

  constructor(tables: TableReader, checks: SchemaChecks) {
    this.#tables = tables;
    this.#checks = checks;
    this.#present = new ExistingValues(tables);
  }

  /** Whether a command must be examined: it writes values, and there are schemas, or will be. */
  concerns(body: CommandBody): boolean {
    if (!definitionOf(body).validated) return false;
    return readMeta(this.#tables).schemasRevision !== undefined || changesRules(body);
  }

  /** Whether there is a schema for the value of a key. */
  hasSchemaFor(key: string): boolean {
    return [...this.#schemas.keys()].some((prefix) => mustFit(key, prefix));
  }

  /**
   * With `force` it does not matter whether what is there already breaks the schemas that the command sets. When nobody wants it any more, no
   * check is begun. A check that is put off ends it: what was broken before stays broken, and else nothing is known.
   */
  async examine(
    body: CommandBody,
    { force, isWanted }: { readonly force: boolean; readonly isWanted: () => boolean },
  ): Promise<Examined | Late> {
    const { revision, schemasRevision } = readMeta(this.#tables);
    let late: Late | undefined;
    const check: SchemaChecks["check"] = (schema, values) => {
      const answer = this.#checks.check(schema, values, isWanted);
      // The answer is returned without another await: the check of a new schema must keep up with those who write under it.
      void answer.then((end) => {
        if (end.ok || end.error.kind !== "putOff") return;
        const retryMs = Math.ceil(end.error.retryMs);
        late = { kind: "overloaded", limit: "schemaRestMs", max: retryMs, retryMs };
      });
      return answer;
    };
    const found: Found[] = [];
    for await (const one of this.#findings(body, { force, checks: { check } })) {
      if (late !== undefined) break;
      found.push(one);
    }
    const violations = found.flatMap((one) => one.violations).slice(0, violationsMax);
    if (late !== undefined && violations.length === 0) return late;
    // What was found by schemas that have changed since does not count any more.
    const isSame = readMeta(this.#tables).schemasRevision === schemasRevision;
    const counts = found.reduce((least, one) => (one.revision < least ? one.revision : least), readMeta(this.#tables).revision);
    // Without a schema for it, any sum will do.
    const looksAround = !force && (body.kind !== "configAdd" || found.length > 0);
    const finding = violations.length > 0 ? "broken" : looksAround ? "kept" : "forced";
    return { checked: { revision: isSame ? counts : revision, finding }, violations };
  }

  /** One check after the other, each made when it is asked for. */
  async *#findings(
    body: CommandBody,
    { force, checks }: { readonly force: boolean; readonly checks: SchemaChecks },
  ): AsyncGenerator<Found> {
    const { revision } = readMeta(this.#tables);
    for (const [list, writes] of this.#writesOf(body).entries()) {
      const schemas = after(this.#schemas, writes);
      for (const { key, value } of writes) {
        if (value === null) continue;
        for (const [prefix, text] of schemas)
          if (mustFit(key, prefix))
            yield { violations: await violationsOf(checks, { prefix, text }, [{ key, value }]), revision };
        if (policyScope(key) !== undefined)
          yield { violations: await this.#faultsOfPolicy({ key, value }, { writes, checks }), revision };
        const prefix = schemaScope(key);
        if (prefix === undefined) continue;
        const set = { prefix, text: textOf(value) };
        const fault = await faultOf(set, schemas.size, checks);
        if (fault !== undefined) yield { violations: [{ key, prefix: schemaRoot, path: "", message: fault }], revision };
        else if (!force) {
          const replaced = new Set(writes.map((write) => write.key));
          yield await this.#present.examine({ body, list, schema: set, replaced, checks });
        }
      }
    }
  }

  /** An addition as the put that it is now. What cannot be added leaves the value as it is. */
  #writesOf(body: CommandBody): ReturnType<typeof writesOf> {
    if (body.kind !== "configAdd") return writesOf(body);
    const { key } = body;
    const present = this.#tables.get("config", key)?.value;
    const sum = sumOf(present, body);
    return [[{ key, value: sum.ok ? numberValue(sum.value) : (present ?? numberValue(0)) }]];
  }

  async #faultsOfPolicy(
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

  /** How many policies there are once these writes are made. */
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
      const rows = [...scanSelected(this.#tables, "config", { scopes: [{ prefix: schemaRoot }], after: null })];
      const rules = rows.filter(([, { modRevision }]) => modRevision > migratedRevision);
      const schemas = new Map(rules.map(([key, { value }]) => [key.slice(schemaRoot.length), textOf(value)]));
      this.#known = { revision: schemasRevision, schemas };
    }
    return this.#known.schemas;
  }
}

/** Why a text cannot be a schema, as what follows the name of its key. */
async function faultOf({ text }: Schema, count: number, checks: SchemaChecks): Promise<string | undefined> {
  if (Buffer.byteLength(text) > schemaBytesMax) return `is not a valid schema: it is larger than ${schemaBytesMax} bytes`;
  if (count > schemasMax) return `exceeds the limit of ${schemasMax} schemas`;
  const answer = await checks.check(text, []);
  return answer.ok ? undefined : `is not a valid schema: ${whyUnchecked(answer.error)}`;
}

/** The schemas as they are after some writes: what is set together with values is for these, too. */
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
