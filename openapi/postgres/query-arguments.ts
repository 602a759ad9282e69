/** What the arguments of the driver's `query` show before PostgreSQL has run the statement. */
import type { Encoder } from "./drivers.ts";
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
 * also the contents of each parameter, for which `encode` is given.
 */
export function copyOf(args: Arguments, encode: Encoder | undefined): Arguments {
  const copyValues = (values: unknown[]) => values.map((value) => encoded(value, encode));
  return args.map((arg) => {
    if (Array.isArray(arg)) return copyValues(arg);
    if (typeof arg !== "object" || arg === null || isSubmittable(arg as Statement)) return arg;
    const config: Record<string, unknown> = { ...arg };
    // A query builder may have getters for these.
    for (const field of configFields) if (field in arg) config[field] = Reflect.get(arg, field);
    if (Array.isArray(config["values"])) config["values"] = copyValues(config["values"]);
    return Object.setPrototypeOf(config, Object.getPrototypeOf(arg));
  });
}

const configFields = ["text", "values", "name", "rowMode", "types"];

function encoded(value: unknown, encode: Encoder | undefined): unknown {
  if (encode === undefined) return value;
  try {
    const sent = encode(value);
    return ArrayBuffer.isView(sent) ? new Uint8Array(sent) : sent;
  } catch (error) {
    // The driver reports it, in the way that the form of the call asks for.
    return {
      toPostgres() {
        throw error;
      },
    };
  }
}

/**
 * Only white space separates a command's keyword from the start of the text, a semicolon or the end
 * of a comment. So no such command is missed. A match proves nothing, because it may be inside a literal.
 */
function mayRun(keywords: string): (args: Arguments) => boolean {
  // It looks back from the keyword, because a search forward from each `--` would be quadratic.
  const before = String.raw`(?<=(^|;|\*/|--[^\r\n]*[\r\n])\s*\1)`;
  const pattern = new RegExp(String.raw`\b(${keywords})\b${before}`, "i");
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
