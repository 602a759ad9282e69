/**
 * This file checks values by a schema of the caller. It takes whatever has the interface of Standard Schema (https://standardschema.dev),
 * as the schemas of zod, valibot and arktype do, so this package needs none of them.
 */
import { err, ok, type Result } from "./result.ts";

/** The part of Standard Schema version 1 that the client uses. */
export type StandardSchema<Input = unknown, Output = Input> = {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
};

/** The result of a validation: the output value, or the issues. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** One validation error. `path` locates it within the value. */
export type SchemaIssue = {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
};

/** A value that was read or was about to be written does not match the caller's schema. Nothing was written. */
export type InvalidValue = { readonly code: "invalid_value"; readonly detail: string; readonly issues: readonly SchemaIssue[] };

/** The input type of `Schema`: the form in which a value is stored. */
export type InputOf<Schema extends StandardSchema> = NonNullable<Schema["~standard"]["types"]>["input"];
/** The output type of `Schema`. */
export type OutputOf<Schema extends StandardSchema> = NonNullable<Schema["~standard"]["types"]>["output"];

/** The value as the schema returns it. A schema that throws refuses the value. */
export async function checkValue<Schema extends StandardSchema>(
  schema: Schema,
  value: unknown,
): Promise<Result<OutputOf<Schema>, InvalidValue>> {
  try {
    return read(await schema["~standard"].validate(value));
  } catch (error) {
    return read({ issues: [{ message: String(error) }] });
  }
}

/** As `checkValue`, at once: a schema that answers later refuses every value. */
export function checkValueNow<Schema extends StandardSchema>(
  schema: Schema,
  value: unknown,
): Result<OutputOf<Schema>, InvalidValue> {
  try {
    const answer = schema["~standard"].validate(value);
    if (!(answer instanceof Promise)) return read(answer);
    // Nobody waits for it, so nobody would hear of its failure.
    answer.catch(() => undefined);
    return read({ issues: [{ message: "the schema is asynchronous, but config.live requires a synchronous one" }] });
  } catch (error) {
    return read({ issues: [{ message: String(error) }] });
  }
}

function read<Output>(answer: SchemaResult<unknown>): Result<Output, InvalidValue> {
  if (answer.issues === undefined) return ok(answer.value as Output);
  const detail = answer.issues
    .map((issue) => `${pathOf(issue).map(String).join(".") || "the value"}: ${issue.message}`)
    .join("; ");
  return err({ code: "invalid_value", detail, issues: answer.issues });
}

/** The way to what is wrong, as plain keys. */
export function pathOf({ path = [] }: SchemaIssue): readonly PropertyKey[] {
  return path.map((segment) => (typeof segment === "object" ? segment.key : segment));
}
