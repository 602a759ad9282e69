/** What the arguments of the driver's `query` show before PostgreSQL has run the statement. */
import type { Encoder } from "./drivers.ts";
import { isSubmittable, type Statement } from "./scoped-client.ts";

type Arguments = readonly unknown[];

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
 * What a statement may do to the transaction. `escape` is a string of several commands that commits,
 * or that continues after a rollback. PostgreSQL cannot be made to stop it: in `ROLLBACK TO s; COMMIT`,
 * the first command closes every cursor that was opened after the savepoint.
 */
export type Risk = "none" | "rollback" | "commit" | "escape" | "unknown";

export function textOf([statement]: Arguments): unknown {
  const given = statement as (Statement & { readonly cursor?: Statement }) | undefined;
  // A query stream wraps a cursor.
  return given?.text ?? given?.cursor?.text ?? given;
}

/** The setting standard_conforming_strings. If it is off, `\'` does not end a literal. */
export type Conforming = "on" | "off";

/** Without `conforming`, the risk of a text whose reading depends on it is unknown. */
export function riskOf(args: Arguments, conforming?: Conforming): Risk {
  if (!args[0] || hasParameters(args)) return "none";
  const text = textOf(args);
  if (typeof text !== "string") return "unknown";
  if (!mayEnd.test(text)) return "none";
  if (conforming === undefined && text.includes("\\'")) return "unknown";
  return riskIn(commandsIn(codeOf(text, conforming ?? "on")));
}

/** Without `conforming`, both readings count, unless one is a syntax error, which runs nothing. */
export function endingIn(text: string, conforming?: Conforming): "commit" | "rollback" | undefined {
  if (!mayEnd.test(text)) return undefined;
  const readings = (conforming ? [conforming] : (["on", "off"] as const))
    .map((setting) => codeOf(text, setting))
    .filter((code) => !/['\\]/.test(code))
    .map(commandsIn);
  if (readings.map(riskIn).some((risk) => risk === "commit" || risk === "escape")) return "commit";
  return readings.flat().some((one) => fullRollback.test(one)) ? "rollback" : undefined;
}

/** The same for texts that differ only in their comments and their quoted text. */
export function outlineOf(text: string): string {
  return codeOf(text, "on").trim();
}

/** COPY FREEZE fails while any cursor is open. */
export function mayFreeze(args: Arguments): boolean {
  const text = textOf(args);
  return typeof text === "string" && /\bCOPY\b/i.test(text) && /\bFREEZE\b/i.test(text);
}

function commandsIn(code: string): readonly string[] {
  return code.match(/[^;\s][^;]*/g) ?? [];
}

function riskIn(commands: readonly string[]): Risk {
  if (commands.some((one) => commit.test(one))) return commands.length > 1 ? "escape" : "commit";
  if (commands.slice(0, -1).some((one) => fullRollback.test(one))) return "escape";
  return commands.some((one) => /^(ROLLBACK|ABORT)/i.test(one)) ? "rollback" : "none";
}

/** It looks back from the keyword, because a search forward from each `--` would be quadratic. */
const mayEnd = /\b(COMMIT|END|PREPARE|ABORT|ROLLBACK)\b(?<=(^|;|\*\/|--[^\r\n]*[\r\n])\s*\1)/i;
const commit = /^(COMMIT|END|PREPARE\s+TRANSACTION)\b(?!\s*(AS|\())/i;
const fullRollback = /^(ROLLBACK|ABORT)\b(?!.*\bTO\b)/is;
/** A line comment, "…" or $tag$…$tag$, or the start of a block comment, of '…' or of E'…'. */
const notCode =
  /--[^\r\n]*|\/\*|'|"[^"]*"?|(?<![\w$\x80-\uffff])(?:[eE]'|(\$[\w\x80-\uffff]*\$).*?(?:\1|$))/gs;
/**
 * An escape, the gap between two parts of a literal, or its end. One pattern for a whole literal
 * would overflow the stack on millions of escapes.
 */
const inEscapeString = /\\.|'\s*(?:--[^\r\n]*[\r\n]\s*)*'|'/gs;

/**
 * Leaves out comments, which nest, quoted text and function bodies (§4.1 of PostgreSQL's manual).
 * A literal or a comment that does not end leaves a quote.
 */
function codeOf(text: string, conforming: Conforming): string {
  for (let code = "", at = 0, depth = 0, pattern = notCode; ;) {
    pattern.lastIndex = at;
    const found = pattern.exec(text);
    if (pattern === notCode) code += `${text.slice(at, found?.index)} `;
    else if (found === null) code += "'";
    if (found === null) return code.replaceAll(/\bBEGIN\s+ATOMIC\b(.*?;)??\s*END\b/gis, "");

    const [token] = found;
    at = pattern.lastIndex;
    depth += Number(token === "/*") - Number(token === "*/");
    if (depth > 0) pattern = /\/\*|\*\//g;
    else if (pattern === notCode && /^e?'/i.test(token))
      pattern = token === "'" && conforming === "on" ? /'/g : inEscapeString;
    else if (token === "*/" || token === "'") pattern = notCode;
  }
}
