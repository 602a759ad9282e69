import { type Layered, type Named, originsOf } from "../../../../openapi/client/live/layers.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { isFields } from "../../../node/formats/reading.ts";
import { textInBytes } from "../../../node/formats/text.ts";
import { rawOf } from "../terminal/output.ts";

/** Returns a value as a variable or a template shows it, or undefined for binary data. */
export function textOf(value: unknown): string | undefined {
  if (value instanceof Uint8Array) return textInBytes(value);
  return hasBytes(value) ? undefined : String(rawOf(value));
}

/** UTF-8 cannot encode a lone surrogate, which a JSON string may have. */
export function isUnicode(text: string): boolean {
  return text.isWellFormed();
}

/** A map has bytes in it if a binary key of another layer was merged into it. */
export function hasBytes(value: unknown): boolean {
  return value instanceof Uint8Array || (isFields(value) && Object.values(value).some(hasBytes));
}

export type Environment = {
  readonly variables: Readonly<Record<string, string>>;
  /** The key of each name that sets a variable, and of each variable that several layers set. */
  readonly origins: ReadonlyMap<string, string>;
};

/**
 * Turns names into environment variables: `db/pool-size` becomes DB_POOL_SIZE. A name that is
 * already a variable name, such as `http_proxy`, also keeps that name. With `oneNameEach`, it gets
 * only that name.
 *
 * Each layer is converted by itself, so that `POOL_SIZE` in one overrides `pool-size` in another,
 * under both names.
 */
export function environmentOf(
  names: Iterable<Layered>,
  { oneNameEach = false } = {},
): Result<Environment, string> {
  const all = [...names];
  const setters = new Map<string, Variable>();
  const shown: (readonly [string, Variable])[] = [];
  const contested = new Set<string>();
  for (const layer of [...new Set(all.map((one) => one.layer))].sort((a, b) => a - b)) {
    const variables = variablesOf(all.filter((one) => one.layer === layer));
    if (!variables.ok) return variables;
    const set = new Map(variables.value);
    for (const name of setters.keys()) {
      const override = set.get(variableNameOf(name));
      if (override === undefined) continue;
      contested.add(name);
      setters.set(name, override);
    }
    for (const [name, variable] of variables.value) {
      if ((setters.get(name)?.from.layer ?? layer) !== layer) contested.add(name);
      setters.set(name, variable);
      if (!(oneNameEach && variable.isAlias)) shown.push([name, variable]);
    }
  }

  const used = new Set([...setters.values()].map(({ from }) => from));
  const origins = originsOf(all.filter((one) => used.has(one)));
  for (const [name, { from }] of setters) if (contested.has(name)) origins.set(name, from.key);
  // The layer of a variable does not affect its line in a file, so an override moves no line.
  const positions = new Map<Named, number>(all.map((one, index) => [one, index]));
  const lineOf = ({ from, isOwn }: Variable) =>
    (isOwn ? all.length : 0) + (positions.get(from) ?? 0);
  const variables = shown
    .sort(([, a], [, b]) => lineOf(a) - lineOf(b))
    .map(([name]) => [name, setters.get(name)?.text ?? ""] as const);
  return ok({ variables: Object.fromEntries(variables), origins });
}

type Variable = {
  readonly from: Named;
  readonly text: string;
  /** Whether the variable is spelled as the name is, and not derived from it. */
  readonly isOwn: boolean;
  /** Whether it is derived from a name that also has a variable of its own. */
  readonly isAlias: boolean;
};

export function variableNameOf(name: string): string {
  return name
    .replace(/^[^A-Za-z0-9]+/, "")
    .replaceAll(/[^A-Za-z0-9]+/g, "_")
    .replace(/^\d/, "_$&")
    .toUpperCase();
}

function variablesOf(layer: readonly Named[]): Result<readonly [string, Variable][], string> {
  const own = new Map<string, Variable>();
  const derived = new Map<string, Variable>();
  const shared = new Set<string>();
  for (const from of layer) {
    const { key } = from;
    const rest = from.name.replace(/^\//, "");
    const name = variableNameOf(rest);
    // YAML reads `password:` as null, and a program would take the text "null" for the password.
    const text = textOf(from.value ?? "");
    if (name === "")
      return err(`${key} has no variable name after the prefix; use a shorter prefix`);
    if (text === undefined || text.includes("\0"))
      return err(`${key} has a binary value, which an environment variable cannot hold`);
    if (!isUnicode(text))
      return err(`${key} has text that is not valid Unicode, which a variable cannot hold`);
    const hasOwnName = /^[A-Za-z_][\w.-]*$/.test(rest);
    const other = derived.get(name);
    if (other !== undefined && !(hasOwnName && other.isAlias))
      return err(`${other.from.key} and ${key} both map to the variable ${name}`);
    if (hasOwnName) own.set(rest, { from, text, isOwn: true, isAlias: false });
    if (other !== undefined) shared.add(name);
    derived.set(name, { from, text, isOwn: false, isAlias: hasOwnName });
  }
  // Two names that differ only in case or punctuation, such as http_proxy and HTTP_PROXY, share no
  // derived variable.
  return ok([...[...derived].filter(([name]) => !shared.has(name)), ...own]);
}
