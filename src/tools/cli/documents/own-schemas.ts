/** Checks a file's values against its own schemas, which no node can do before they are stored. */
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { splitIntoParts } from "../../../core/base/parts.ts";
import { transactionWritesMax, valueBytesMax } from "../../../core/machine/limits.ts";
import { governs, schemaRoot, schemaScope } from "../../../core/machine/rule-keys.ts";
import { SchemaProcess } from "../../../node/schemas/schema-process.ts";
import type { OwnSchemas, Rejection } from "../../shared/changes/predict.ts";
import { type KeyChange, storedValue } from "../../shared/changes/reserved-keys.ts";
import type { IsWrittenBy } from "../../shared/changes/transactions.ts";
import { allItems } from "../cluster/session.ts";

type Violation = Rejection & { readonly error: { readonly hint?: string } };

export const ownSchemas: OwnSchemas = {
  changedValues: ownSchemaErrors,
  unchangedValues: unchangedValueErrors,
};

const hints = {
  new: "correct the file, or remove the schema from it and use `keyhold schema set --force` afterwards",
  stored:
    "the file changes this key only in a later transaction, so first use `keyhold schema set --force`",
  unchecked:
    "correct the schema, or set it first with `keyhold schema set`, so that the nodes check",
};

async function ownSchemaErrors(
  steps: readonly KeyChange[],
  isWrittenBy: IsWrittenBy,
): Promise<readonly Violation[]> {
  const checker = new SchemaProcess();
  const found: (readonly Violation[])[] = [];
  try {
    for (const { key, after } of steps) {
      const prefix = schemaScope(key);
      if (prefix === undefined || after === undefined) continue;
      const text = new TextDecoder().decode(storedValue(after));
      found.push(await violationsOf(checker, { prefix, text }, steps, isWrittenBy));
    }
    return found.flat();
  } finally {
    await checker.close();
  }
}

async function unchangedValueErrors(
  client: KeyholdClient,
  schema: KeyChange,
  steps: readonly KeyChange[],
): Promise<readonly Violation[]> {
  const prefix = schemaScope(schema.key) ?? "";
  const read = await allItems((next) => client.config.list({ prefix, limit: 1000, ...next }));
  if (!read.ok) return [{ subject: `listing ${prefix}`, error: read.error }];
  const changed = new Set(steps.map(({ key }) => key));
  const unchanged = read.value.items
    .filter(({ key }) => !changed.has(key))
    .map((before) => ({ key: before.key, before, after: undefined }));
  const found = await ownSchemaErrors([schema, ...unchanged], () => false);
  return found.map(({ subject, error: { hint: _, ...error } }) => ({ subject, error }));
}

async function violationsOf(
  checker: SchemaProcess,
  { prefix, text }: { readonly prefix: string; readonly text: string },
  steps: readonly KeyChange[],
  isWrittenBy: IsWrittenBy,
): Promise<readonly Violation[]> {
  const values: { key: string; kind: "new" | "stored"; bytes: Uint8Array }[] = [];
  for (const { key, before, after } of steps) {
    if (!governs("schema", prefix, key)) continue;
    if (after !== undefined) values.push({ key, kind: "new", bytes: storedValue(after) });
    if (before !== undefined && !isWrittenBy(key, schemaRoot + prefix))
      values.push({ key, kind: "stored", bytes: storedValue(before) });
  }
  const parts = splitIntoParts(values, {
    countMax: transactionWritesMax,
    bytesMax: valueBytesMax,
    bytesOf: ({ bytes }) => bytes.length,
  });
  const violations: Violation[] = [];
  for (const part of parts) {
    const checked = await checker.check(
      text,
      part.map(({ bytes }) => bytes),
    );
    if (!checked.ok) {
      const why = checked.error.kind === "unusable" ? checked.error.why : "the validator failed";
      const detail = `The file cannot be checked against this schema: ${why}.`;
      const error = { code: "schema_violation", detail, hint: hints.unchecked };
      return [...violations, { subject: schemaRoot + prefix, error }];
    }
    for (const [index, { key, kind }] of part.entries()) {
      const found = checked.value[index];
      if (!found) continue;
      const where = found.path && ` at ${found.path}`;
      const detail = `By the file's schema for "${prefix}", the ${kind} value${where} ${found.message}.`;
      const hint = hints[kind];
      violations.push({ subject: key, error: { code: "schema_violation", detail, hint } });
    }
  }
  return violations;
}
