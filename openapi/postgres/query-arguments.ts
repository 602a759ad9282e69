/** What the arguments of the driver's `query` show before PostgreSQL has run the statement. */
import { isSubmittable, type Statement } from "./scoped-client.ts";

type Arguments = readonly unknown[];

export function textOf([statement]: Arguments): unknown {
  const given = statement as (Statement & { readonly cursor?: Statement }) | undefined;
  // A query stream wraps a cursor.
  return given?.text ?? given?.cursor?.text ?? given;
}

/** PostgreSQL takes parameters only with a single statement, and not with COMMIT or ROLLBACK. */
export function hasParameters([statement, given]: Arguments): boolean {
  const values = Array.isArray(given) ? given : (statement as Statement | undefined)?.values;
  return Array.isArray(values) && values.length > 0;
}

export function isCursor([statement]: Arguments): boolean {
  return typeof (statement as Statement | undefined)?.read === "function";
}

/**
 * A caller may reuse what the driver reads at the call. That is a config object, and in a pipeline
 * also the contents of each parameter.
 */
export function copyOf(args: Arguments, isPipeline: boolean): Arguments {
  const copyValues = (values: unknown[]) => (isPipeline ? values.map(copyOfValue) : [...values]);
  return args.map((arg) => {
    if (Array.isArray(arg)) return copyValues(arg);
    const config = arg as Statement | null;
    if (typeof config !== "object" || config === null || isSubmittable(config)) return arg;
    // Older drivers, which have no pipeline, accept a class whose private fields a copy would lack.
    if (!isPipeline && config.constructor !== Object) return arg;
    const { text, values } = config;
    const current = { text, values: Array.isArray(values) ? copyValues(values) : values };
    return Object.create(Object.getPrototypeOf(config), {
      ...Object.getOwnPropertyDescriptors(config),
      ...Object.getOwnPropertyDescriptors({ ...config, ...current }),
    });
  });
}

/** Returns a value that `pg` will encode as it would encode `value` now. */
function copyOfValue(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  try {
    if (ArrayBuffer.isView(value))
      return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
    // `instanceof` would miss the dates of another realm.
    if (Object.prototype.toString.call(value) === "[object Date]") return new Date(value as Date);
    if (Array.isArray(value)) return value.map(copyOfValue);
    const { toPostgres } = value as { readonly toPostgres?: unknown };
    if (typeof toPostgres !== "function") return JSON.stringify(value);
    // It takes the driver's encoder, which is not available here.
    if (toPostgres.length > 0) return value;
    const converted = copyOfValue(toPostgres.call(value));
    return { toPostgres: () => converted };
  } catch {
    // The driver meets the same error, and reports it in its own way.
    return value;
  }
}

/**
 * Only blanks separate a command's keyword from the start of a line, a semicolon or the end of a
 * comment. So no such command is missed. A match proves nothing, because it may be inside a literal.
 */
function mayRun(keywords: string): (args: Arguments) => boolean {
  const pattern = new RegExp(String.raw`(^|;|\*/)[ \t\f\v]*(${keywords})\b`, "im");
  return (args) => {
    const text = textOf(args);
    return !hasParameters(args) && typeof text === "string" && pattern.test(text);
  };
}

export const mayCommit = mayRun("COMMIT|END|PREPARE");
const mayEndOrUnguard = mayRun("COMMIT|END|PREPARE|ABORT|ROLLBACK|CLOSE");
const mayCopy = mayRun("COPY");

/** Whether the next statement can follow without a check that the transaction is still open. */
export function cannotEnd(args: Arguments): boolean {
  return hasParameters(args) || (typeof textOf(args) === "string" && !mayEndOrUnguard(args));
}

/** COPY FREEZE fails while any cursor is open. */
export function mayFreeze(args: Arguments): boolean {
  return mayCopy(args) && /\bFREEZE\b/i.test(textOf(args) as string);
}
