// Checks the arguments of the SDK's calls, because plain JavaScript has no compiler to do that.
// signatures.ts describes each call with the kinds in this file.
//
// A mistake fails the call only if the call cannot work with it. Any other mistake is a warning,
// because a program may have run with it for years. Unknown options are ignored, unless they look
// like a misspelled option, a condition or a TTL, or their value is a hold.

import { invalidRequest } from "../errors.ts";
import { err } from "../result.ts";
import { adviceOn, isConditionOrTtl } from "./option-names.ts";

/**
 * `invalid` fails the call with `invalid_request`. `condition` throws on a write, which would
 * otherwise be a blind one, and warns on a read.
 */
type Severity = "warn" | "condition" | "invalid" | "throw";

type Mistake = { readonly severity: Severity; readonly path: string } & (
  | { readonly expected: string; readonly value: unknown }
  | { readonly option: string; readonly advice: string }
);

/** What an argument or an option must be. */
export type Kind = {
  /** Completes "it must be". */
  readonly expected: string;
  /** Whether a value has the right type, whatever is inside it. */
  readonly fits: (value: unknown) => boolean;
  readonly check: (value: unknown) => readonly Mistake[];
  readonly isRequired?: true;
};

export type Fields = Readonly<Record<string, Kind>>;

const none: readonly Mistake[] = [];

function isAbsent(value: unknown): value is null | undefined {
  return value === undefined || value === null;
}

function within(step: string, mistakes: readonly Mistake[]): readonly Mistake[] {
  return mistakes.map((mistake) => ({ ...mistake, path: step + mistake.path }));
}

/** A kind that may be absent, and warns of a value that does not fit. */
export function kind(
  expected: string,
  fits: Kind["fits"],
  checkInside?: (value: never) => readonly Mistake[],
): Kind {
  const check: Kind["check"] = (value) => {
    if (isAbsent(value)) return none;
    if (!fits(value)) return [{ severity: "warn", path: "", expected, value }];
    return checkInside?.(value as never) ?? none;
  };
  return { expected, fits, check };
}

/** Makes the values for which `isWrong` holds fail the call. */
export function failing(base: Kind, severity: "invalid" | "throw", isWrong: Kind["fits"]): Kind {
  const { expected, check } = base;
  return {
    ...base,
    check: (value) => (isWrong(value) ? [{ severity, path: "", expected, value }] : check(value)),
  };
}

/** A value that does not fit fails the call. */
export function strict(base: Kind, severity: "invalid" | "throw" = "throw"): Kind {
  return failing(base, severity, (value) => !isAbsent(value) && !base.fits(value));
}

/** A value that is missing or does not fit fails the call. */
export function required(base: Kind, severity: "invalid" | "throw" = "throw"): Kind {
  const isWrong = (value: unknown) => isAbsent(value) || !base.fits(value);
  return { ...failing(base, severity, isWrong), isRequired: true };
}

/** An option that may be left out, but warns with `advice` if it is given as null or undefined. */
export function notEmpty(base: Kind, advice: string): Kind {
  const expected = `${base.expected}. ${advice}`;
  return {
    ...base,
    check: (value) =>
      isAbsent(value) ? [{ severity: "warn", path: "", expected, value }] : base.check(value),
  };
}

export const anything = kind("anything", () => true);
export const text = kind("a string", (value) => typeof value === "string");
export const number = kind("a number", (value) => typeof value === "number");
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
      if (!Array.isArray(list)) return none;
      let found = none;
      for (const [index, value] of list.entries()) {
        const mistakes = item.check(value);
        if (mistakes.length > 0) found = [...found, ...within(`[${index}]`, mistakes)];
      }
      return found;
    },
  );
}

/** Names the objects that programs pass by mistake for another one. */
function specialObject(value: object): string | undefined {
  if (Array.isArray(value)) return "an array";
  if (value instanceof Promise) return "a promise (await it)";
  if (value instanceof AbortSignal) return "an AbortSignal";
  return "~standard" in value ? "a schema" : undefined;
}

function isObject(value: unknown): boolean {
  return typeof value === "object" && value !== null && specialObject(value) === undefined;
}

/** An object of options. Messages show the first three of `fields` as an example. */
export function object(fields: Fields, { isClosed = false } = {}): Kind {
  const kinds = new Map(Object.entries(fields));
  const names = [...kinds.keys()];
  const needed = [...kinds].filter(([, { isRequired }]) => isRequired);
  const advise = adviceOn(names);
  const checkInside = (given: Readonly<Record<string, unknown>>) => {
    let found = none;
    for (const option of Object.keys(given)) {
      const known = kinds.get(option);
      if (known?.isRequired) continue;
      if (known !== undefined) {
        const mistakes = known.check(given[option]);
        if (mistakes.length > 0) found = [...found, ...within(`.${option}`, mistakes)];
        continue;
      }
      if (isAbsent(given[option])) continue;
      const isCondition = isClosed || isConditionOrTtl(option, given);
      const severity = isClosed ? "throw" : isCondition ? "condition" : "warn";
      const advice = advise(option, given, isCondition);
      if (advice !== undefined) found = [...found, { severity, path: "", option, advice }];
    }

    for (const [option, { check }] of needed) {
      const mistakes = check(given[option]);
      if (mistakes.length > 0) found = [...found, ...within(`.${option}`, mistakes)];
    }
    return found;
  };
  return kind(`an object such as { ${names.slice(0, 3).join(", ")} }`, isObject, checkInside);
}

/**
 * An object of options in which every mistake throws, including an unknown name. Do not apply it to
 * a call that was released without it, because existing programs would break.
 */
export function exactly(fields: Fields): Kind {
  const kinds = Object.entries(fields).map(([option, base]) => {
    const isWrong = (value: unknown) =>
      value === null || (value !== undefined && !base.fits(value));
    return [option, failing(base, "throw", isWrong)] as const;
  });
  return required(object(Object.fromEntries(kinds), { isClosed: true }));
}

/** An object that has at least these properties, such as one that another call returned. */
export function having(what: string, ...properties: readonly string[]): Kind {
  return kind(what, (value) =>
    properties.every((name) => (value as Readonly<Record<string, unknown>>)[name] !== undefined),
  );
}

/** Never quotes a string, which may be a secret in the wrong position. */
function describe(value: unknown, severity: Severity): string {
  if (isAbsent(value) && severity === "warn") return "null or undefined";
  if (value === undefined) return "missing";
  if (Number.isNaN(value)) return "NaN";
  // Warnings are not repeated, so they must not differ with each number.
  if (value === null || (typeof value === "number" && severity !== "warn")) return String(value);
  if (typeof value !== "object") return `a ${typeof value}`;
  const isResult = "ok" in value && ("value" in value || "error" in value);
  return specialObject(value) ?? (isResult ? "a Result (pass its value)" : "an object");
}

/** The arguments of one method, in order. `stream` is a method that does not return a promise. */
type Signature = {
  readonly effect: "write" | "read" | "stream";
  readonly parameters: Fields;
};

export const write = (parameters: Fields): Signature => ({ effect: "write", parameters });
export const read = (parameters: Fields): Signature => ({ effect: "read", parameters });
export const stream = (parameters: Fields): Signature => ({ effect: "stream", parameters });

/** One signature for each method, so that a new method does not compile without one. */
export type Signatures<Api> = {
  readonly [Name in keyof Api]: Api[Name] extends (...args: never[]) => unknown
    ? Signature
    : Signatures<Api[Name]>;
};

type Warn = (message: string) => void;

const warningsMax = 16;

/** Returns `call` behind the checks of its signature. `warn` receives each warning once. */
export function checked<Call extends (...args: never[]) => unknown>(
  method: string,
  { effect, parameters }: Signature,
  warn: Warn | undefined,
  call: Call,
): Call {
  const names = Object.keys(parameters);
  const kinds = Object.values(parameters);
  const optionsAt = names.indexOf("options");
  const warned = new Set<string>();
  const describeMistake = (mistake: Mistake): string => {
    const { path, severity } = mistake;
    if ("option" in mistake) {
      const where = path === "options" ? "" : ` in ${path}`;
      return `${method} does not support the option ${JSON.stringify(mistake.option)}${where}. ${mistake.advice}`;
    }
    const actual = describe(mistake.value, severity);
    return `in ${method}(${names.join(", ")}), ${path} is ${actual}: it must be ${mistake.expected}`;
  };

  /** Returns the outcome of a call that must not run. */
  const report = (mistakes: readonly Mistake[]): Promise<unknown> | undefined => {
    const fatal =
      mistakes.find(
        ({ severity }) => severity === "throw" || (severity === "condition" && effect === "write"),
      ) ?? mistakes.find(({ severity }) => severity === "invalid");
    if (fatal !== undefined) {
      const message = describeMistake(fatal);
      if (effect === "stream") throw new TypeError(message);
      return fatal.severity === "invalid"
        ? Promise.resolve(err(invalidRequest(message)))
        : Promise.reject(new TypeError(message));
    }

    for (const message of mistakes.map(describeMistake)) {
      if (warned.has(message) || warned.size >= warningsMax) continue;
      warned.add(message);
      warn?.(message);
    }
    return undefined;
  };

  const wrapped = (...args: unknown[]): unknown => {
    let found = none;
    for (let index = 0; index < kinds.length; index++) {
      const mistakes = kinds[index]?.check(args[index]) ?? none;
      if (mistakes.length > 0) found = [...found, ...within(names[index] ?? "", mistakes)];
    }
    // Programs pass `close` itself as a listener, which gets any arguments.
    if (kinds.length > 0 && typeof args[kinds.length] === "function")
      found = [...found, extraCallback];
    const failure = found.length > 0 ? report(found) : undefined;
    if (failure !== undefined) return failure;

    // A call would send the characters of a string as options, and fail on null.
    const options = optionsAt < 0 ? undefined : args[optionsAt];
    if (options === null || typeof options === "string") args[optionsAt] = undefined;
    return call(...(args as never[]));
  };
  return wrapped as unknown as Call;
}

const extraCallback: Mistake = {
  severity: "warn",
  path: "the next argument",
  value: () => {},
  expected: "left out, because it is never called",
};

/** Returns `api` with each method behind its signature. */
export function withChecks<Api extends object>(
  api: Api,
  signatures: Signatures<Api>,
  warn: Warn | undefined,
  path = "",
): Api {
  const entries = Object.entries(api).map(([name, member]) => {
    const own = signatures[name as keyof Api];
    return typeof member === "function"
      ? [name, checked(path + name, own as Signature, warn, member)]
      : [name, withChecks<object>(member, own, warn, `${path}${name}.`)];
  });
  return Object.fromEntries(entries);
}
