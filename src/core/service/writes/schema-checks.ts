import type { Result } from "../../base/result.ts";
import type { SchemaViolation } from "../../machine/command.ts";

/** `path` is a JSON Pointer into the value. */
type SchemaError = { readonly path: string; readonly message: string };

export type Unchecked =
  /** The schema is invalid, or cannot be evaluated for these values. */
  | { readonly kind: "unusable"; readonly why: string }
  /** The check did not run, and can be retried after `retryMs`. */
  | { readonly kind: "putOff"; readonly retryMs: number };

/** The port that validates values against JSON Schemas. */
export interface SchemaChecks {
  /**
   * Returns an error or null for each value. Without values, it checks a schema that is about to be
   * set. A queued check is put off if `isWanted` returns false. Never rejects.
   */
  check(
    schema: string,
    values: readonly Uint8Array[],
    isWanted?: () => boolean,
  ): Promise<Result<readonly (SchemaError | null)[], Unchecked>>;
}

/** A schema and the key prefix that it applies to. */
export type Schema = { readonly prefix: string; readonly text: string };
export type Value = { readonly key: string; readonly value: Uint8Array };

/** If the values cannot be checked, each of them is reported as a violation. */
export async function violationsOf(
  checks: SchemaChecks,
  { prefix, text }: Schema,
  values: readonly Value[],
): Promise<readonly SchemaViolation[]> {
  if (values.length === 0) return [];
  const result = await checks.check(
    text,
    values.map(({ value }) => value),
  );
  if (!result.ok) {
    const message = `cannot be validated: ${whyUnchecked(result.error)}`;
    return values.map(({ key }) => ({ key, prefix, path: "", message }));
  }
  return values.flatMap(({ key }, i) => {
    const error = result.value[i] ?? null;
    return error === null ? [] : [{ key, prefix, ...error }];
  });
}

/** Returns the end of a sentence. */
export function whyUnchecked(unchecked: Unchecked): string {
  return unchecked.kind === "unusable" ? unchecked.why : "the validator is temporarily unavailable";
}
