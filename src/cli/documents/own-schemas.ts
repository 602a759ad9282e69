/** Checks a file's values against its own schemas, which no node can do before they are stored. */
import { splitIntoParts } from "../../base/parts.ts";
import type { Step } from "../../isomorphic/changes/plan.ts";
import { storedValue } from "../../isomorphic/changes/reserved-keys.ts";
import { transactionWritesMax, valueBytesMax } from "../../machine/limits.ts";
import { governs, schemaRoot, schemaScope } from "../../machine/rule-keys.ts";
import { SchemaProcess } from "../../schemas/schema-process.ts";
import type { Failure } from "../terminal/messages.ts";
import type { IsWrittenBy } from "./write-steps.ts";

type Violation = { readonly subject: string; readonly error: Failure };

const hints = {
  new: "correct the file, or remove the schema from it and use `keyhold schema set --force` afterwards",
  stored:
    "the file changes this key only in a later transaction, so first use `keyhold schema set --force`",
};

export async function ownSchemaErrors(
  steps: readonly Step[],
  isWrittenBy: IsWrittenBy,
  warn: (message: string) => void,
): Promise<readonly Violation[]> {
  const checker = new SchemaProcess();
  const found: (readonly Violation[])[] = [];
  try {
    for (const { key, after } of steps) {
      const prefix = schemaScope(key);
      if (prefix === undefined || after === undefined) continue;
      const text = new TextDecoder().decode(storedValue(after));
      found.push(await violationsOf(checker, { prefix, text }, steps, isWrittenBy, warn));
    }
    return found.flat();
  } finally {
    await checker.close();
  }
}

async function violationsOf(
  checker: SchemaProcess,
  { prefix, text }: { readonly prefix: string; readonly text: string },
  steps: readonly Step[],
  isWrittenBy: IsWrittenBy,
  warn: (message: string) => void,
): Promise<readonly Violation[]> {
  const values: { key: string; kind: keyof typeof hints; bytes: Uint8Array }[] = [];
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
    // This machine may be slower than the nodes, so they decide.
    if (!checked.ok) {
      const why = checked.error.kind === "unusable" ? checked.error.why : "the validator failed";
      warn(`Warning: cannot check the file against its schema for ${prefix}: ${why}.`);
      break;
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
