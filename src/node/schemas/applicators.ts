// The keywords that apply subschemas to a value or to its properties and items.
import { compilePattern, ifPresent, requiredWith } from "./assertions.ts";
import {
  type Check,
  every,
  isolated,
  type Keyword,
  type KeywordContext,
  only,
  type Violation,
  violation,
  within,
} from "./check.ts";
import { isArray, isObject, type JsonObject } from "./json-values.ts";

export const applicators = {
  $ref: (uri: string, { reference }) => reference(uri),
  $dynamicRef: (uri: string, { dynamicReference }) => dynamicReference(uri),
  // From draft 2019-09. Without `$recursiveAnchor`, it is a plain reference.
  $recursiveRef: (uri: string, { dynamicReference }) => dynamicReference(uri),

  not(subschema: unknown, { compile }) {
    const check = compile(subschema);
    return (value, scope) =>
      check(value, scope) === undefined
        ? violation('must NOT match the schema in "not"')
        : undefined;
  },
  anyOf(subschemas: readonly unknown[], { compile }) {
    const checks = subschemas.map((subschema) => isolated(compile(subschema)));
    return (value, scope, evaluated) => {
      const violations: Violation[] = [];
      for (const check of checks) {
        const found = check(value, scope, evaluated);
        if (found !== undefined) violations.push(found);
        // If properties or items are being tracked, every alternative that matches contributes.
        else if (evaluated === undefined) return undefined;
      }
      return violations.length < checks.length ? undefined : closest(violations);
    };
  },
  oneOf(subschemas: readonly unknown[], { compile }) {
    const checks = subschemas.map((subschema) => isolated(compile(subschema)));
    return (value, scope, evaluated) => {
      const violations = checks
        .map((check) => check(value, scope, evaluated))
        .filter((found) => found !== undefined);
      const matches = checks.length - violations.length;
      if (matches === 0) return closest(violations);
      return matches === 1
        ? undefined
        : violation(`must match exactly one schema in oneOf, but matches ${matches}`);
    };
  },
  allOf: (subschemas: readonly unknown[], { compile }) => every(subschemas.map(compile)),
  if(subschema: unknown, { schema, compile }) {
    const condition = isolated(compile(subschema));
    const [ifValid, ifInvalid] = [compile(schema["then"] ?? true), compile(schema["else"] ?? true)];
    return (value, scope, evaluated) =>
      (condition(value, scope, evaluated) === undefined ? ifValid : ifInvalid)(
        value,
        scope,
        evaluated,
      );
  },

  prefixItems: tuple,
  items(given: unknown, context) {
    // Draft-07 writes a tuple as a list in `items`.
    if (isArray(given)) return tuple(given, context);
    const prefix = context.schema["prefixItems"];
    return itemsFrom(isArray(prefix) ? prefix.length : 0, context.compile(given));
  },
  additionalItems: (subschema: unknown, { schema, compile }) =>
    isArray(schema["items"]) ? itemsFrom(schema["items"].length, compile(subschema)) : undefined,
  contains(subschema: unknown, { schema, compile }) {
    const check = compile(subschema);
    const [min, max] = [
      Number(schema["minContains"] ?? 1),
      Number(schema["maxContains"] ?? Number.POSITIVE_INFINITY),
    ];
    return only(isArray, (items, scope, evaluated) => {
      let matches = 0;
      for (const [index, item] of items.entries()) {
        if (check(item, scope) !== undefined) continue;
        matches += 1;
        evaluated?.add(index);
      }
      if (matches < min) return violation(`must contain at least ${min} valid item(s)`);
      return matches > max ? violation(`must contain at most ${max} valid item(s)`) : undefined;
    });
  },

  properties(subschemas: JsonObject, { compile }) {
    const checks = new Map(
      Object.entries(subschemas).map(([name, subschema]) => [name, compile(subschema)]),
    );
    return eachProperty((name) => checks.get(name));
  },
  propertyNames(subschema: unknown, { compile }) {
    const check = compile(subschema);
    return only(isObject, (value, scope) => {
      for (const name of Object.keys(value)) {
        const found = check(name, scope);
        if (found !== undefined)
          return within(name, violation(`has an invalid name: it ${found.message}`));
      }
      return undefined;
    });
  },
  additionalProperties(subschema: unknown, context) {
    const check = otherProperties(subschema, context);
    const named = new Set(Object.keys(context.schema["properties"] ?? {}));
    const patterns = Object.keys(context.schema["patternProperties"] ?? {}).map(compilePattern);
    return eachProperty((name) =>
      named.has(name) || patterns.some((pattern) => pattern.test(name)) ? undefined : check,
    );
  },
  dependencies,
  dependentSchemas: dependencies,
  patternProperties: (subschemas: JsonObject, { compile }) =>
    every(
      Object.entries(subschemas).map(([source, subschema]) => {
        const [pattern, check] = [compilePattern(source), compile(subschema)];
        return eachProperty((name) => (pattern.test(name) ? check : undefined));
      }),
    ),

  // These two must stay last, because they depend on what the others have evaluated.
  unevaluatedItems(subschema: unknown, { compile }) {
    const check = compile(subschema);
    return eachItem((index, evaluated) => (evaluated?.has(index) ? undefined : check));
  },
  unevaluatedProperties(subschema: unknown, context) {
    const check = otherProperties(subschema, context);
    return eachProperty((name, evaluated) => (evaluated?.has(name) ? undefined : check));
  },
} satisfies Record<string, Keyword>;

/** Picks the check for a property or item, or undefined to leave it unevaluated. */
type Selector<Name> = (
  name: Name,
  evaluated: ReadonlySet<string | number> | undefined,
) => Check | undefined;

function eachProperty(select: Selector<string>): Check {
  return (value, scope, evaluated) => {
    if (!isObject(value)) return undefined;
    for (const name of Object.keys(value)) {
      const check = select(name, evaluated);
      if (check === undefined) continue;
      const found = check(value[name], scope);
      if (found !== undefined) return within(name, found);
      evaluated?.add(name);
    }
    return undefined;
  };
}

function eachItem(select: Selector<number>): Check {
  return (value, scope, evaluated) => {
    if (!isArray(value)) return undefined;
    for (let index = 0; index < value.length; index++) {
      const check = select(index, evaluated);
      if (check === undefined) continue;
      const found = check(value[index], scope);
      if (found !== undefined) return within(index, found);
      evaluated?.add(index);
    }
    return undefined;
  };
}

function tuple(subschemas: readonly unknown[], { compile }: KeywordContext): Check {
  const checks = subschemas.map(compile);
  return eachItem((index) => checks[index]);
}

function itemsFrom(first: number, check: Check): Check {
  return eachItem((index) => (index < first ? undefined : check));
}

function otherProperties(subschema: unknown, { compile }: KeywordContext): Check {
  return subschema === false ? () => violation("is not a known property") : compile(subschema);
}

function dependencies(given: JsonObject, { compile }: KeywordContext): Check {
  return every(
    Object.entries(given).map(([name, needed]) =>
      ifPresent(
        name,
        isArray(needed) ? requiredWith(name, needed as readonly string[]) : compile(needed),
      ),
    ),
  );
}

/**
 * Reports the alternative that got deepest into the value, which is usually the one that the author
 * meant.
 */
function closest(violations: readonly Violation[]): Violation | undefined {
  const depthOf = ({ path }: Violation) => (path === "" ? 0 : path.split("/").length);
  // A wrong constant is usually the tag of another variant in a discriminated union.
  const rankOf = (found: Violation) => (found.isConst ? -1 : depthOf(found));
  return violations.reduce((best, found) => (rankOf(found) > rankOf(best) ? found : best));
}
