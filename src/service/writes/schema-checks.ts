/**
 * This file checks values against one schema.
 */
import type { Result } from "../../base/result.ts";
import type { SchemaViolation } from "../../machine/command.ts";

/** What is wrong with a value; `path` leads to the place in it, as a JSON pointer. */
type SchemaFault = { readonly path: string; readonly message: string };

/** Why values were not checked against a schema. */
export type Unchecked =
  /** The schema cannot be used, or not for these values. */
  | { readonly kind: "unusable"; readonly why: string }
  /** Nothing was tried, so nothing is known of the values; it can be tried again after so many milliseconds. */
  | { readonly kind: "putOff"; readonly retryMs: number };

/** Holds values against JSON Schemas. */
export interface SchemaChecks {
  /**
   * For each value what is wrong with it, null when nothing is; or why they were not checked. A check that is not wanted any more when its turn
   * comes is put off. Never rejects.
   */
  check(
    schema: string,
    values: readonly Uint8Array[],
    isWanted?: () => boolean,
  ): Promise<Result<readonly (SchemaFault | null)[], Unchecked>>;
}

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
