import type { CommandBody, SchemaViolation } from "../../machine/command.ts";
import { keysChangedSince } from "../../machine/config/change-log.ts";
import { governs } from "../../machine/rule-keys.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { scanSelected } from "../../machine/state/scans.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import { type ConfigRecord, type Revision, valueBytesOf } from "../../machine/types.ts";
import { type Schema, type SchemaChecks, type Value, violationsOf } from "./schema-checks.ts";

/** Limits the values in one check. */
const pageLengthMax = 64;
const pageBytesMax = 1024 * 1024;

/** The violations in the state at `revision`. */
export type Findings = {
  readonly violations: readonly SchemaViolation[];
  readonly revision: Revision;
};

type Request = {
  readonly body: CommandBody;
  /**
   * The transaction branch that sets the schema. The other branch may set a different schema under
   * the same key.
   */
  readonly list: number;
  readonly schema: Schema;
  /** Keys that the command writes itself. */
  readonly replaced: ReadonlySet<string>;
  /** They fail every check after the command has timed out, which ends the scan. */
  readonly checks: SchemaChecks;
};

/**
 * Validates the existing values against a schema that is about to be set. It scans them page by
 * page, and then checks the values written in the meantime until there are no new ones.
 */
export class ExistingValues {
  readonly #tables: TableReader;
  /**
   * The last successful scan. If its command has to be validated again, the scan resumes at
   * `revision`.
   */
  #passed:
    | (Pick<Request, "body" | "list" | "schema"> & { readonly revision: Revision })
    | undefined;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  /** Returns the first violations, or the revision up to which there are none. */
  async validate(request: Request): Promise<Findings> {
    const { body, list, schema } = request;
    const passed = this.#passed;
    const isKnown =
      passed?.body === body && passed.list === list && passed.schema.prefix === schema.prefix;
    const first = isKnown
      ? { violations: [], revision: passed.revision }
      : await this.#scanAll(request);
    const found =
      first.violations.length > 0 ? first : await this.#scanChanges(request, first.revision);
    this.#passed =
      found.violations.length > 0 ? undefined : { body, list, schema, revision: found.revision };
    return found;
  }

  async #scanAll({ schema, ...request }: Request): Promise<Findings> {
    const { revision } = readMeta(this.#tables);
    let last: string | null = null;
    do {
      const page: readonly Value[] = this.#pageAfter(last, schema.prefix);
      const violations = await violationsOf(
        request.checks,
        schema,
        page.filter(isFor(schema, request)),
      );
      if (violations.length > 0) return { violations, revision };
      last = page.at(-1)?.key ?? null;
    } while (last !== null);
    return { violations: [], revision };
  }

  async #scanChanges({ schema, ...request }: Request, from: Revision): Promise<Findings> {
    for (let revision = from; ;) {
      const { revision: newest, compactRevision } = readMeta(this.#tables);
      if (newest === revision) return { violations: [], revision };
      const keys = keysChangedSince(this.#tables, revision, { newest, compactRevision });
      // Too much has changed to list the keys, so scan everything again.
      if (keys === undefined) return this.#scanAll({ schema, ...request });
      const changed = [...new Set(keys)]
        .flatMap((key) => this.#valueOf(key))
        .filter(isFor(schema, request));
      const violations = await violationsOf(request.checks, schema, changed);
      if (violations.length > 0) return { violations, revision: newest };
      revision = newest;
    }
  }

  #pageAfter(last: string | null, prefix: string): readonly Value[] {
    const page: Value[] = [];
    let bytes = 0;
    for (const [key, record] of scanSelected(this.#tables, "config", {
      scopes: [{ prefix }],
      after: last,
    })) {
      page.push(...valuesIn(key, record));
      bytes += valueBytesOf(record);
      if (page.length >= pageLengthMax || bytes >= pageBytesMax) break;
    }
    return page;
  }

  #valueOf(key: string): readonly Value[] {
    const record = this.#tables.get("config", key);
    return record === undefined ? [] : valuesIn(key, record);
  }
}

/**
 * A rollout's value is checked too, because clients read it and it later becomes the key's value
 * without another check.
 */
function valuesIn(key: string, { value, rollout }: ConfigRecord): readonly Value[] {
  return [{ key, value }, ...(rollout === undefined ? [] : [{ key, value: rollout.value }])];
}

function isFor(
  { prefix }: Schema,
  { replaced }: Pick<Request, "replaced">,
): (value: Value) => boolean {
  return ({ key }) => governs("schema", prefix, key) && !replaced.has(key);
}
