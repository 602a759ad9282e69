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

/** The driver may read a config object and parameters at once, so a caller may reuse them. */
export function copyOf(args: Arguments): Arguments {
  return args.map((arg) => {
    if (Array.isArray(arg)) return [...arg];
    const config = arg as Statement | undefined;
    if (config?.constructor !== Object || isSubmittable(config)) return arg;
    return Array.isArray(config.values) ? { ...config, values: [...config.values] } : { ...config };
  });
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
