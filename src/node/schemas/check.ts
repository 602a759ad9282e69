import type { JsonObject } from "./json-values.ts";

/** Why a value is invalid. `path` is a JSON pointer into the value. */
export type Violation = {
  readonly path: string;
  readonly message: string;
  readonly isConst?: true;
};

/**
 * The outermost schema for each `$dynamicAnchor` among the resources that evaluation has entered
 * (2020-12 core §7.1).
 */
export type DynamicScope = ReadonlyMap<string, Check>;

/**
 * The property names or item indexes of one value that keywords have evaluated (2020-12 core §11).
 */
export type Evaluated = Set<string | number>;

/**
 * A compiled schema or keyword. Returns the first violation, or undefined if the value is valid.
 * `evaluated` is passed only if an `unevaluatedProperties` or `unevaluatedItems` will read it.
 */
export type Check<Value = unknown> = (
  value: Value,
  scope: DynamicScope,
  evaluated?: Evaluated,
) => Violation | undefined;

/**
 * The schema in which a keyword is being compiled. It has passed its meta-schema, so keywords can
 * trust their arguments' types.
 */
export type KeywordContext = {
  readonly schema: JsonObject;
  /** False inside a meta-schema, whose formats are annotations. */
  readonly enforcesFormats: boolean;
  readonly compile: (subschema: unknown) => Check;
  readonly reference: (uri: string) => Check;
  readonly dynamicReference: (uri: string) => Check;
};

/** Compiles one keyword. Returns undefined if there is nothing to check. */
export type Keyword = (argument: never, context: KeywordContext) => Check | undefined;

/** The limit on the characters of a path or message, because names in a value can be long. */
export const textMax = 200;

export function violation(message: string): Violation {
  return { path: "", message: message.slice(0, textMax) };
}

/** Turns the violation of a property or item into a violation of its parent. */
export function within(name: string | number, found: Violation): Violation {
  const token = String(name).slice(0, textMax).replaceAll("~", "~0").replaceAll("/", "~1");
  return { ...found, path: `/${token}${found.path}`.slice(0, textMax) };
}

/** Applies `check` to values of one type. All other values pass. */
export function only<Value>(
  isType: (value: unknown) => value is Value,
  check: Check<Value>,
): Check {
  return (value, scope, evaluated) => (isType(value) ? check(value, scope, evaluated) : undefined);
}

export function every(checks: readonly Check[]): Check {
  if (checks.length === 1 && checks[0] !== undefined) return checks[0];
  return (value, scope, evaluated) => {
    for (const check of checks) {
      const found = check(value, scope, evaluated);
      if (found !== undefined) return found;
    }
    return undefined;
  };
}

/**
 * Hides from `check` what other keywords have evaluated, and keeps what it evaluates only if it
 * passes.
 */
export function isolated(check: Check, { alwaysTrack = false } = {}): Check {
  return (value, scope, evaluated) => {
    if (evaluated === undefined && !alwaysTrack) return check(value, scope);
    const own: Evaluated = new Set();
    const found = check(value, scope, own);
    if (found === undefined && evaluated !== undefined) for (const name of own) evaluated.add(name);
    return found;
  };
}
