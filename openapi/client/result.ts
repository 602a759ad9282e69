/** Success with a value, or failure with an error that has a `code`. */
export type Result<Value, Failure> =
  { readonly ok: true; readonly value: Value } | { readonly ok: false; readonly error: Failure };

export function ok<Value>(value: Value): { readonly ok: true; readonly value: Value } {
  return { ok: true, value };
}

export function err<Failure>(error: Failure): { readonly ok: false; readonly error: Failure } {
  return { ok: false, error };
}

type AnyFailure = { readonly code: string; readonly detail?: string };

/** The exception that `unwrap` throws. `cause` is the error of the call, with all its fields. */
export class KeyholdError<Failure extends AnyFailure = AnyFailure> extends Error {
  override readonly name = "KeyholdError";
  readonly code: Failure["code"];
  declare readonly cause: Failure;

  constructor(failure: Failure) {
    super(failure.detail === undefined ? failure.code : `${failure.code}: ${failure.detail}`, {
      cause: failure,
    });
    this.code = failure.code;
  }
}

/**
 * Returns the value of a result, or throws a `KeyholdError`. Given a promise, it returns a promise.
 * An exception does not mean that nothing was written: check for the codes `outcome_unknown` and
 * `aborted`.
 *
 * @example
 * ```ts
 * const entry = await unwrap(client.config.get("payments/pool"));
 * console.log(entry.value);
 * ```
 */
export function unwrap<Value>(result: Result<Value, AnyFailure>): Value;
export function unwrap<Value>(result: PromiseLike<Result<Value, AnyFailure>>): Promise<Value>;
export function unwrap<Value>(
  result: Result<Value, AnyFailure> | PromiseLike<Result<Value, AnyFailure>>,
): Value | Promise<Value> {
  if ("then" in result) return Promise.resolve(result).then((settled) => unwrap(settled));
  if (result.ok) return result.value;
  throw new KeyholdError(result.error);
}
