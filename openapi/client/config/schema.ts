/** Validates values with a caller's Standard Schema, such as one of zod, valibot or arktype. */
import { err, ok, type Result } from "../result.ts";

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

/**
 * A value that was read or was about to be written does not match the caller's schema. Nothing was
 * written.
 */
export type InvalidValue = {
  readonly code: "invalid_value";
  readonly detail: string;
  readonly issues: readonly SchemaIssue[];
};

/** The input type of `Schema`: the form in which a value is stored. */
export type InputOf<Schema extends StandardSchema> = NonNullable<
  Schema["~standard"]["types"]
>["input"];
/** The output type of `Schema`. */
export type OutputOf<Schema extends StandardSchema> = NonNullable<
  Schema["~standard"]["types"]
>["output"];

/** Returns the schema's output. An exception from the schema is a validation error. */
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

/** Like `checkValue`, but synchronous. An asynchronous schema rejects every value. */
export function checkValueNow<Schema extends StandardSchema>(
  schema: Schema,
  value: unknown,
): Result<OutputOf<Schema>, InvalidValue> {
  try {
    const result = schema["~standard"].validate(value);
    if (!(result instanceof Promise)) return read(result);
    // Avoid an unhandled rejection.
    result.catch(() => undefined);
    return read({
      issues: [
        { message: "the schema is asynchronous, but config.live requires a synchronous one" },
      ],
    });
  } catch (error) {
    return read({ issues: [{ message: String(error) }] });
  }
}

function read<Output>(result: SchemaResult<unknown>): Result<Output, InvalidValue> {
  if (result.issues === undefined) return ok(result.value as Output);
  return err({ code: "invalid_value", detail: detailOf(result.issues), issues: result.issues });
}

export function detailOf(issues: readonly SchemaIssue[]): string {
  return issues
    .map((issue) => `${pathOf(issue).map(String).join(".") || "the value"}: ${issue.message}`)
    .join("; ");
}

export function pathOf({ path = [] }: SchemaIssue): readonly PropertyKey[] {
  return path.map((segment) => (typeof segment === "object" ? segment.key : segment));
}
