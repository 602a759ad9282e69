/**
 * This file checks values against one schema.
 */
import type { SchemaViolation } from "../../machine/command.ts";
import type { SchemaChecks, Unchecked } from "../../replica/ports.ts";

/** The text of a schema, and what the keys begin with that it is for. */
export type Schema = { readonly prefix: string; readonly text: string };
/** A key and what it has, or is to have. */
export type Value = { readonly key: string; readonly value: Uint8Array };

/** What is wrong with the values; all of them are when they were not checked. */
export async function violationsOf(
  checks: SchemaChecks,
  { prefix, text }: Schema,
  values: readonly Value[],
): Promise<readonly SchemaViolation[]> {
  if (values.length === 0) return [];
  const answer = await checks.check(
    text,
    values.map(({ value }) => value),
  );
  if (!answer.ok) {
    const message = `cannot be validated: ${whyUnchecked(answer.error)}`;
    return values.map(({ key }) => ({ key, prefix, path: "", message }));
  }
  return values.flatMap(({ key }, i) => {
    const fault = answer.value[i] ?? null;
    return fault === null ? [] : [{ key, prefix, ...fault }];
  });
}

/** As the end of a sentence. */
export function whyUnchecked(unchecked: Unchecked): string {
  return unchecked.kind === "unusable" ? unchecked.why : "the validator is temporarily unavailable";
}
