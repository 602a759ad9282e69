/**
 * This file holds the values that are there against a schema that is about to be set: page by page, then those that were written meanwhile, until there
 * is nothing new.
 */

import type { CommandBody, SchemaViolation } from "../../machine/command.ts";
import { keysChangedSince } from "../../machine/config/change-log.ts";
import { mustFit } from "../../machine/rule-keys.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { scanSelected } from "../../machine/state/scan.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import type { Revision } from "../../machine/types.ts";
import { type ConfigRecord, valueBytesOf } from "../../machine/types.ts";
import { type Schema, type SchemaChecks, type Value, violationsOf } from "./schema-checks.ts";

/** Values that are checked at a time. */
const pageLengthMax = 64;
const pageBytesMax = 1024 * 1024;

/** What broke schemas, by the state of a revision. */
export type Found = { readonly violations: readonly SchemaViolation[]; readonly revision: Revision };

/** A schema with the command that sets it. */
type Asked = {
  readonly body: CommandBody;
  /** Which of its lists of writes sets it: another one may set another schema under the same key. */
  readonly list: number;
  readonly schema: Schema;
  /** Keys that the command writes itself. */
  readonly replaced: ReadonlySet<string>;
  /** Once nobody waits for the command any more, they refuse everything: so it ends soon. */
  readonly checks: SchemaChecks;
};

/** The values of one node. */
export class ExistingValues {
  readonly #tables: TableReader;
  /** What passed last, and up to when: a command that must be examined again goes on from there. */
  #passed: (Pick<Asked, "body" | "list" | "schema"> & { readonly revision: Revision }) | undefined;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  /** The first violations, or none up to the revision. */
  async examine(asked: Asked): Promise<Found> {
    const { body, list, schema } = asked;
    const passed = this.#passed;
    const isKnown = passed?.body === body && passed.list === list && passed.schema.prefix === schema.prefix;
    const first = isKnown ? { violations: [], revision: passed.revision } : await this.#examineAll(asked);
    const found = first.violations.length > 0 ? first : await this.#examineNews(asked, first.revision);
    this.#passed = found.violations.length > 0 ? undefined : { body, list, schema, revision: found.revision };
    return found;
  }

  async #examineAll({ schema, ...asked }: Asked): Promise<Found> {
    const { revision } = readMeta(this.#tables);
    let last: string | null = null;
    do {
      const page: readonly Value[] = this.#pageAfter(last, schema.prefix);
      const violations = await violationsOf(asked.checks, schema, page.filter(isFor(schema, asked)));
      if (violations.length > 0) return { violations, revision };
      last = page.at(-1)?.key ?? null;
    } while (last !== null);
    return { violations: [], revision };
  }

  async #examineNews({ schema, ...asked }: Asked, from: Revision): Promise<Found> {
    for (let revision = from; ; ) {
      const { revision: newest, compactRevision } = readMeta(this.#tables);
      if (newest === revision) return { violations: [], revision };
      const keys = keysChangedSince(this.#tables, revision, { newest, compactRevision });
      // Too many to tell: all are looked at once more.
      if (keys === undefined) return this.#examineAll({ schema, ...asked });
      const news = [...new Set(keys)].flatMap((key) => this.#valueOf(key)).filter(isFor(schema, asked));
      const violations = await violationsOf(asked.checks, schema, news);
      if (violations.length > 0) return { violations, revision: newest };
      revision = newest;
    }
  }

  #pageAfter(last: string | null, prefix: string): readonly Value[] {
    const page: Value[] = [];
    let bytes = 0;
    for (const [key, record] of scanSelected(this.#tables, "config", { scopes: [{ prefix }], after: last })) {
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

/** Clients use the value of a rollout as well, and it becomes that of the key without another check. */
function valuesIn(key: string, { value, rollout }: ConfigRecord): readonly Value[] {
  return [{ key, value }, ...(rollout === undefined ? [] : [{ key, value: rollout.value }])];
}

function isFor({ prefix }: Schema, { replaced }: Pick<Asked, "replaced">): (value: Value) => boolean {
  return ({ key }) => mustFit(key, prefix) && !replaced.has(key);
}
