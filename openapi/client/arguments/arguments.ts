// Checks the arguments of the SDK's calls, because plain JavaScript has no compiler to do that.
// signatures.ts describes each call with the kinds in this file. A mistake, such as an unknown
// option or a wrong type, fails the call before it sends anything.

import { currentRound, hasFailed, type Outcome, watched } from "../base/unseen.ts";
import { type Environment, hostEnvironment } from "../environment.ts";
import { invalidRequest } from "../errors.ts";
import { err } from "../result.ts";

type Mistake = { readonly path: string } & (
  | { readonly kind: Kind; readonly value: unknown }
  | { readonly option: string; readonly known: readonly string[] }
);

/** What an argument or an option must be. */
export type Kind = {
  /** Completes "it must be". */
  readonly expected: string;
  /** Whether a value has the right type, whatever is inside it. */
  readonly fits: (value: unknown) => boolean;
  readonly checkInside?: ((value: never) => Mistake | undefined) | undefined;
  /** By default, a value may be left out, null or undefined. */
  readonly presence?: "required" | "notEmpty" | "notNull";
  /** A wrong value fails the call with `invalid_request`, and not with a TypeError. */
  readonly isInput?: true;
};

export type Fields = Readonly<Record<string, Kind>>;

/** `step` is the value's name in its parent. */
function check(kind: Kind, value: unknown, step: string): Mistake | undefined {
  const isAbsent = value === undefined || value === null;
  if (isAbsent && (kind.presence === undefined || (kind.presence === "notNull" && value !== null)))
    return undefined;
  if (isAbsent || !kind.fits(value)) return { path: step, kind, value };
  const inside = kind.checkInside?.(value as never);
  return inside && { ...inside, path: step + inside.path };
}

export function kind(
  expected: string,
  fits: Kind["fits"],
  checkInside?: Kind["checkInside"],
): Kind {
  return { expected, fits, checkInside };
}

export function required(base: Kind): Kind {
  return { ...base, presence: "required" };
}

/**
 * A guard or a condition. It may be left out, but must not be null or undefined: a variable that
 * has no value yet would otherwise make the write unconditional.
 */
export function notEmpty(base: Kind): Kind {
  const expected = `${base.expected}. To make the call without it, leave the property out`;
  return { ...base, expected, presence: "notEmpty" };
}

export const anything = kind("anything", () => true);
export const text = kind("a string", (value) => typeof value === "string");
export const number = kind(
  "a number",
  (value) => typeof value === "number" && !Number.isNaN(value),
);
export const flag = kind("true or false", (value) => typeof value === "boolean");
export const callback = kind("a function", (value) => typeof value === "function");
/** A number that also works as a string of digits, because it is sent in a URL or converted. */
export const digits = kind(
  "a number",
  (value) =>
    typeof value === "number" || (typeof value !== "object" && /^\d+$/.test(String(value))),
);

export function listOf(item: Kind): Kind {
  return kind(
    "an array",
    (value) => typeof value === "object" && Symbol.iterator in (value as object),
    (list: unknown) => {
      for (const [index, value] of Array.isArray(list) ? list.entries() : []) {
        const mistake = check(item, value, `[${index}]`);
        if (mistake !== undefined) return mistake;
      }
      return undefined;
    },
  );
}

/** Names the objects that programs pass by mistake for another one. */
function specialObject(value: object): string | undefined {
  if (Array.isArray(value)) return "an array";
  if (Symbol.iterator in value) return "a collection";
  if (value instanceof Promise) return "a promise (await it)";
  if (value instanceof AbortSignal) return "an AbortSignal";
  return "~standard" in value ? "a schema" : undefined;
}

export function isObject(value: unknown): boolean {
  return typeof value === "object" && value !== null && specialObject(value) === undefined;
}

/**
 * An object of options, which has no others unless they are undefined. Messages show the first
 * three of `fields` as an example.
 */
export function object(fields: Fields): Kind {
  const kinds = new Map(
    Object.entries(fields).map(([option, kind]) => [option, { kind, step: `.${option}` }]),
  );
  const known = [...kinds.keys()];
  const needed = known.filter((option) => fields[option]?.presence === "required");
  const checkOption = (option: string, value: unknown): Mistake | undefined => {
    const field = kinds.get(option);
    if (field !== undefined) return check(field.kind, value, field.step);
    return value === undefined ? undefined : { path: "", option, known };
  };
  const checkInside = (given: Readonly<Record<string, unknown>>): Mistake | undefined => {
    for (const option of Object.keys(given)) {
      const mistake = checkOption(option, given[option]);
      if (mistake !== undefined) return mistake;
    }
    for (const option of needed) {
      const mistake = checkOption(option, given[option]);
      if (mistake !== undefined) return mistake;
    }
    return undefined;
  };
  return kind(`an object such as { ${known.slice(0, 3).join(", ")} }`, isObject, checkInside);
}

/** A required object of options, in which null does not stand for an option's default. */
export function exactly(fields: Fields): Kind {
  const kinds = Object.entries(fields).map(
    ([option, base]) => [option, { presence: "notNull", ...base }] as const,
  );
  return required(object(Object.fromEntries(kinds)));
}

/** An object that has at least these properties, such as one that another call returned. */
export function having(what: string, ...properties: readonly string[]): Kind {
  return kind(what, (value) =>
    properties.every((name) => (value as Readonly<Record<string, unknown>>)[name] !== undefined),
  );
}

/** Never quotes a string, which may be a secret in the wrong position. */
function describe(value: unknown, { presence }: Kind): string {
  if (value === undefined) return presence === "notEmpty" ? "undefined" : "missing";
  if (value === null || typeof value === "number") return String(value);
  if (typeof value !== "object") return `a ${typeof value}`;
  const isResult = "ok" in value && ("value" in value || "error" in value);
  return specialObject(value) ?? (isResult ? "a Result (pass its value)" : "an object");
}

function messageOf(method: string, names: readonly string[], mistake: Mistake): string {
  const { path } = mistake;
  if ("option" in mistake) {
    const where = path === "options" ? "" : ` in ${path}`;
    return `${method} does not support the option ${JSON.stringify(mistake.option)}${where}. It supports ${mistake.known.join(", ")}.`;
  }
  const actual = describe(mistake.value, mistake.kind);
  return `in ${method}(${names.join(", ")}), ${path} is ${actual}: it must be ${mistake.kind.expected}`;
}

/** Throws TypeError for a mistake in the named arguments of a call that has no signature. */
export function checkArguments(
  method: string,
  parameters: Fields,
  ...args: readonly unknown[]
): void {
  checked(method, stream(parameters), (..._: readonly unknown[]) => {})(...args);
}

/** The arguments of one method, in order. `stream` is a method that does not return a promise. */
type Signature = {
  readonly effect: "write" | "read" | "stream";
  readonly parameters: Fields;
  /** Whether a failure leaves things as the caller wanted them, so that it needs no check. */
  readonly isHarmless?: ((outcome: Outcome, first: never) => boolean) | undefined;
};

/** A call whose failure must not pass unseen. */
export const write = (parameters: Fields, isHarmless?: Signature["isHarmless"]): Signature => ({
  effect: "write",
  parameters,
  isHarmless,
});
export const read = (parameters: Fields): Signature => ({ effect: "read", parameters });
export const stream = (parameters: Fields): Signature => ({ effect: "stream", parameters });

/** One signature for each method, so that a new method does not compile without one. */
export type Signatures<Api> = {
  readonly [Name in keyof Api]: Api[Name] extends (...args: never[]) => unknown
    ? Signature
    : Signatures<Api[Name]>;
};

const noCallback = kind("left out, because it is never called", (next) => !callback.fits(next));

/** Returns `run` behind the checks of its signature. What it throws becomes a rejection. */
function checked<Run extends (...args: never[]) => unknown>(
  method: string,
  { effect, parameters, isHarmless }: Signature,
  run: Run,
  environment = hostEnvironment,
): Run {
  const names = Object.keys(parameters);
  // Programs pass `close` itself as a listener, which gets any arguments.
  const kinds = names.length === 0 ? [] : [...Object.values(parameters), noCallback];
  const optionsAt = names.indexOf("options");
  const mayOmitOptions = optionsAt >= 0 && optionsAt === names.length - 2;
  const wrapped = (...args: unknown[]): unknown => {
    if (mayOmitOptions && args.length === names.length - 1 && callback.fits(args[optionsAt]))
      args.splice(optionsAt, 0, undefined);
    for (let index = 0; index < kinds.length; index++) {
      const mistake = check(kinds[index] as Kind, args[index], names[index] ?? "the next argument");
      if (mistake === undefined) continue;
      const message = messageOf(method, names, mistake);
      if (effect === "stream") throw new TypeError(message);
      return "kind" in mistake && mistake.kind.isInput
        ? Promise.resolve(err(invalidRequest(message)))
        : Promise.reject(new TypeError(message));
    }
    if (optionsAt >= 0 && args[optionsAt] === null) args[optionsAt] = undefined;
    if (effect === "stream") return run(...(args as never[]));
    try {
      return run(...(args as never[]));
    } catch (error) {
      return Promise.reject(error);
    }
  };
  if (effect !== "write") return wrapped as unknown as Run;

  const isNamed = /^(key|name|prefix|group)$/.test(names[0] ?? "");
  const watching = (...args: unknown[]): Promise<Outcome> => {
    const [first] = args;
    const round = currentRound();
    return (wrapped(...args) as Promise<Outcome>).then((outcome) => {
      if (!hasFailed(outcome) || isHarmless?.(outcome, first as never)) return outcome;
      const about =
        isNamed && typeof first === "string" ? ` of ${JSON.stringify(first.slice(0, 512))}` : "";
      return watched(outcome, { name: method + about, round, environment });
    });
  };
  return watching as unknown as Run;
}

/** Returns `api` with each method behind its signature. `path` precedes their names in messages. */
export function withChecks<Api extends object>(
  api: Api,
  signatures: Signatures<Api>,
  path = "",
  environment?: Environment,
): Api {
  const entries = Object.entries(api).map(([name, member]) => {
    const own = signatures[name as keyof Api];
    return typeof member === "function"
      ? [name, checked(path + name, own as Signature, member, environment)]
      : [name, withChecks<object>(member, own, `${path}${name}.`, environment)];
  });
  return Object.fromEntries(entries);
}
