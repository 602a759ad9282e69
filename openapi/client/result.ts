import { errorTable, type WorkFailed } from "./errors.ts";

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

/** What a caller's function has returned, once a failed `Result` is ruled out. */
export type Succeeded<Value> = Exclude<Value, { readonly ok: false }>;

type Returned = {
  readonly ok?: unknown;
  readonly ran?: unknown;
  readonly status?: unknown;
  readonly headers?: unknown;
  readonly value?: unknown;
  readonly error?: { readonly code?: unknown; readonly cause?: unknown } | null;
};

/**
 * Finds a failure in what a caller's function returned: anything with `ok: false` but a redirect, or a transaction
 * with `succeeded: false`. It also looks into successes, and into arrays, as from `Promise.all`. An
 * array may be a report with its own `ok` fields, so only the SDK's errors count there.
 */
export function failureIn(returned: unknown): WorkFailed | undefined {
  if (typeof returned !== "object") return undefined;
  // The loop also visits the entries that it adds, each value once.
  const values = new Map<unknown, boolean>([[returned, false]]);
  for (const [value, isInArray] of values) {
    if (Array.isArray(value)) for (const item of value) values.set(item, true);
    const result = (value ?? {}) as Returned;
    if (isUnmetTransaction(result)) return workFailed(result);
    if (result.ok === true || result.ran === true) values.set(result.value, isInArray);
    if (result.ok !== false || isRedirect(result)) continue;

    const { error } = result;
    if (error?.code === "work_failed") return workFailed(error.cause ?? error);
    if (!isInArray || Object.hasOwn(errorTable, String(error?.code)))
      return workFailed(error ?? result);
  }
  return undefined;
}

function workFailed(cause: unknown): WorkFailed {
  const detail = `the function returned a failure: ${describeFailure(cause)}`;
  return { code: "work_failed", detail, cause };
}

/** The `ok` of a Response is false for every status but 2xx. Status 0 is a network error. */
function isRedirect({ status, headers }: Returned): boolean {
  return typeof headers === "object" && Number(status) > 0 && Number(status) < 400;
}

/** `unmet` distinguishes a transaction from a program's own report. */
export function isUnmetTransaction(value: object): boolean {
  const { succeeded, unmet } = value as Readonly<Record<string, unknown>>;
  return succeeded === false && typeof unmet === "number";
}

/** Describes an Error, the error of a `Result`, a failed `Response`, or any other thrown value. */
export function describeFailure(cause: unknown): string {
  if (typeof cause !== "object" || cause === null) return String(cause) || "an empty string";
  const { message, code, detail, status, name, ok } = cause as Readonly<Record<string, unknown>>;
  if (typeof message === "string" && message !== "") return message;
  const parts = [code, detail].filter((part) => typeof part === "string");
  if (parts.length > 0) return parts.join(": ");
  if (isUnmetTransaction(cause)) return "a condition of the transaction was not met";
  if (typeof status === "number") return `status ${status}`;
  if (ok === false)
    return "an object with ok: false. To return it as data, wrap it, as in { outcome }";
  return typeof name === "string" ? name : "an error without a message";
}
