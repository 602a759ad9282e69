/**
 * Catches options that a call does not support but that look like a condition or a TTL, such as `put(key, value, { ifRevision: 7
 * })`. Plain JavaScript has no compiler to catch them, and ignoring one would turn a guarded write into a blind one. A write
 * rejects with a TypeError. A read or a release is correct without the option, so it warns and continues. Other unknown
 * properties are ignored.
 */

/** Checks the arguments of one call. Returns the first suspicious option that the call does not support. */
type Check = (args: readonly unknown[]) => string | undefined;
type Rule = { readonly check: Check; readonly writes: boolean };

/** One rule for each method, so that a new method does not compile without one. */
export type OptionRules<Api> = {
  readonly [Name in keyof Api]: Api[Name] extends (...args: never[]) => unknown ? Rule : OptionRules<Api[Name]>;
};

const conditionalPrefix = /^(if|unless|only[_-]?[iI]f|expect(ed|s)?|IF|If)($|[A-Z_-])/;
/** Matched against the name in lower case, without `_` and `-`. */
const suspicious = new RegExp(
  `^(${[
    "if(none)?match|ifrev(ision)?|ifversion|if(not)?exists?|ifabsent|(pre)?cond(ition)?s?|cas(index)?|compare(and(set|swap))?|etag",
    "[nx]x|(must|not)exists?|exists|absent|createonly|(no)?overwrite|(prev|previous|old)(value|exists?|index|rev|revision|version)",
    "guard|hold|lock(name)?|fence|fenc(e|ing)token|dryrun",
    "(lease|lock|key)?ttl(in)?(ms|millis|s|secs?|seconds)?|timetolive|[ep]x(at)?|expir(es?|y|ation)(in|at|after|ttl|time)?(ms|s|secs?|seconds)?",
    "maxage(ms)?|lifetime(ms)?|ephemeral|lease(id|ms|time|duration)?|lockdelay(ms)?|renewfor(ms)?",
  ].join("|")})$`,
);
/** These are conditions only with a number: `{ version: "2.1.0" }` is more likely the caller's own metadata. */
const suspiciousNumber = /^((mod|create|from|min)?rev(ision)?|version|modifyindex)$/;
const entryFields: readonly string[] = ["version", "createRevision", "modRevision"];

function unknownIn(options: unknown, known: readonly string[]): string | undefined {
  if (typeof options !== "object" || options === null) return undefined;
  // Programs pass on an entry that they have read, to keep its content type and comment.
  const isEntry = "key" in options && entryFields.every((field) => field in options);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === null || known.includes(name) || (isEntry && entryFields.includes(name))) continue;
    const plain = name.toLowerCase().replaceAll(/[_-]/g, "");
    if (conditionalPrefix.test(name) || suspicious.test(plain)) return name;
    if (suspiciousNumber.test(plain) && /^(number|bigint|string)$/.test(typeof value) && /^[0-9]+$/.test(String(value)))
      return name;
  }
  return undefined;
}

/** A method that changes something, with its options at `index`. `known` lists the conditions and TTLs that it supports. */
export function write(index: number, ...known: readonly string[]): Rule {
  return { writes: true, check: (args) => unknownIn(args[index], known) };
}

/** Like `write`, for a method that only warns. */
export function read(index: number, ...known: readonly string[]): Rule {
  return { writes: false, check: (args) => unknownIn(args[index], ["minRevision", ...known]) };
}

/** `config.transact`, where each condition and each write is a set of options too. */
export const transaction: Rule = {
  writes: true,
  check: ([given, options]) => {
    const { conditions, writes, otherwise } = (given ?? {}) as Readonly<Record<string, unknown>>;
    const each = (list: unknown, known: readonly string[]) =>
      Array.isArray(list) ? list.map((one) => unknownIn(one, known)) : [];
    return [
      unknownIn(given, ["conditions"]),
      unknownIn(options, []),
      ...each(conditions, ["expect", "version", "lock"]),
      ...each(writes, ["leaseId"]),
      ...each(otherwise, ["leaseId"]),
    ].find((name) => name !== undefined);
  },
};

/** A write that takes two objects, each with its own rule. */
export function both(first: Rule, second: Rule): Rule {
  return { writes: true, check: (args) => first.check(args) ?? second.check(args) };
}

/** The message for an option that `method` does not support. */
export function unsupportedOption(method: string, option: string): string {
  const advice = "Conditions are `expect` and `guard`; a key expires with its `leaseId`. Check the options of this method.";
  return `${method} does not support the option ${JSON.stringify(option)}, which looks like a condition or a TTL. ${advice}`;
}

/** Returns `api` with each method behind its rule. `warn` receives each distinct warning once. */
export function withOptionChecks<Api extends object>(api: Api, rules: OptionRules<Api>, warn: (message: string) => void): Api {
  const warned = new Set<string>();
  const wrap = (part: object, partRules: object, path: string): object => {
    const entries = Object.entries(part).map(([name, member]) => {
      const rule = (partRules as Record<string, Rule>)[name] as Rule;
      if (typeof member !== "function") return [name, wrap(member, rule, `${path}${name}.`)];
      const checked = (...args: readonly unknown[]): unknown => {
        const option = rule.check(args);
        if (option === undefined) return member(...args);
        const message = unsupportedOption(path + name, option);
        if (rule.writes) return Promise.reject(new TypeError(message));
        if (!warned.has(message)) warn(message);
        warned.add(message);
        return member(...args);
      };
      return [name, checked];
    });
    return Object.fromEntries(entries);
  };
  return wrap(api, rules, "") as Api;
}
