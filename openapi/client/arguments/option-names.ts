/** Guesses what a program means by an option that a call does not have. */

type Given = Readonly<Record<string, unknown>>;

// These patterns match a name in lower case, without `_` and `-`.
const oneOf = (...patterns: readonly string[]) => new RegExp(`^(${patterns.join("|")})$`);
const condition = oneOf(
  "if(none)?match|ifrev(ision)?|ifversion|if(not)?exists?|ifabsent|(pre)?cond(ition)?s?|cas(index)?|compare(and(set|swap))?|etag",
  "[nx]x|(must|not)exists?|exists|absent|createonly|(no)?overwrite|(prev|previous|old)(value|exists?|index|rev|revision|version)",
);
const guard = oneOf("guard|hold|lock(name)?|fence|fenc(e|ing)token");
const ttl = oneOf(
  "(lease|lock|key)?ttl(in)?(ms|millis|s|secs?|seconds)?|timetolive|[ep]x(at)?|expir(es?|y|ation)(in|at|after|ttl|time)?(ms|s|secs?|seconds)?",
  "maxage(ms)?|lifetime(ms)?|ephemeral|lease(id|ms|time|duration)?",
);
const otherLimit = oneOf("dryrun|lockdelay(ms)?|renewfor(ms)?");
/**
 * These are conditions only with a number: `{ version: "2.1.0" }` is more likely the caller's own
 * metadata.
 */
const revision = oneOf("(mod|create|from|min)?rev(ision)?|version|modifyindex");

const conditionalPrefix = /^(if|unless|only[_-]?[iI]f|expect(ed|s)?|IF|If)($|[A-Z_-])/;
const entryFields: readonly string[] = ["version", "createRevision", "modRevision"];

function plainOf(name: string): string {
  return name.toLowerCase().replaceAll(/[_-]/g, "");
}

/** Whether ignoring an option could turn a guarded write into a blind one, or keep a key forever. */
export function isConditionOrTtl(option: string, given: Given): boolean {
  if (conditionalPrefix.test(option)) return true;
  const plain = plainOf(option);
  if (!revision.test(plain))
    return condition.test(plain) || guard.test(plain) || ttl.test(plain) || otherLimit.test(plain);
  // Programs pass on an entry that they have read, to keep its content type and comment.
  if (entryFields.includes(option) && ["key", ...entryFields].every((field) => field in given))
    return false;
  const value = given[option];
  return /^(number|bigint|string)$/.test(typeof value) && /^[0-9]+$/.test(String(value));
}

/**
 * Returns the first option that looks like a condition or a TTL and is not `known`. It is for calls
 * that have no signature.
 */
export function conditionOrTtlIn(
  options: unknown,
  ...known: readonly string[]
): string | undefined {
  if (typeof options !== "object" || options === null) return undefined;
  const given = options as Given;
  return Object.keys(given).find(
    (option) =>
      given[option] !== undefined &&
      given[option] !== null &&
      !known.includes(option) &&
      isConditionOrTtl(option, given),
  );
}

/** What other libraries call an option, and our names for it. */
type Synonyms = readonly (readonly [RegExp, ...(readonly string[])])[];

const synonyms: Synonyms = [
  [/^timeout(ms)?$/, "waitMs", "requestTimeoutMs"],
  [/^abort(signal|controller)$/, "signal"],
  [/^idempotencykey$/, "requestId"],
  [/^(api|auth|access)(key|token)$/, "token"],
  [/^((max)?retries|setback)$/, "retry"],
  [/^(transaction)?isolation(level)?$/, "isolation"],
  [/^owner$/, "candidate", "member"],
  [/^(startrevision|since)$/, "from", "sinceRevision"],
];
const preconditions = ["expect", "unchangedSince", "conditions"];
const synonymsOfConditions: Synonyms = [
  [ttl, "ttlMs", "expiresInMs", "leaseId"],
  [guard, "guard"],
  [revision, "toRevision", "revision", "from", "sinceRevision", ...preconditions],
  [condition, ...preconditions],
  [/^(if|unless|onlyif|expect)/, ...preconditions],
];

const usage: Readonly<Record<string, string>> = {
  guard: "Use { guard: hold }.",
  expect: 'Use "expect", such as { expect: { revision: 7 } }.',
  leaseId: 'Use "leaseId": a key expires with its lease, which leases.grant creates.',
};
const guardedCalls =
  'Pass "guard" in the last argument of config.put, delete, deletePrefix, update, patch, add or transact.';

/** A name without its unit or plural. */
function stemOf(name: string): string {
  return plainOf(name).replace(/(in)?(ms|millis|seconds|secs?|s)$/, "");
}

/** Whether at most one letter is added, left out, replaced, or swapped with the next. */
function isWithinOneEdit(a: string, b: string): boolean {
  if (a === b) return true;
  let same = 0;
  while (a[same] === b[same]) same++;
  const [restOfA, restOfB] = [a.slice(same + 1), b.slice(same + 1)];
  if (restOfA === restOfB || restOfA === b.slice(same) || restOfB === a.slice(same)) return true;
  return (
    a[same] === b[same + 1] && a[same + 1] === b[same] && restOfA.slice(1) === restOfB.slice(1)
  );
}

/** Short stems must be equal, because they often differ by one letter by chance. */
function hasSimilarStem(name: string, option: string): boolean {
  const [a, b] = [stemOf(name), stemOf(option)];
  return a.length < 5 || b.length < 5 ? a === b : isWithinOneEdit(a, b);
}

/** Whether `guard` would accept the value. */
function isHold(value: unknown): boolean {
  return typeof value === "object" && value !== null && "fence" in value && "name" in value;
}

function adviceToUse(name: string): string {
  return usage[name] ?? `Use "${name}"${name.endsWith("Ms") ? ", in milliseconds" : ""}.`;
}

const rememberedMax = 64;

/**
 * For a call with the options `known`, returns a function that says what to use instead of another
 * option. That returns undefined if the option seems to be the program's own.
 */
export function adviceOn(
  known: readonly string[],
): (option: string, given: Given, isCondition: boolean) => string | undefined {
  const meantBy = (option: string, table: Synonyms): string | undefined =>
    known.find((name) => hasSimilarStem(name, option)) ??
    table
      .flatMap(([pattern, ...names]) => (pattern.test(plainOf(option)) ? names : []))
      .find((name) => known.includes(name));
  // A program may pass the same extra properties with every call.
  const harmless = new Set<string>();

  return (option, given, isCondition) => {
    if (isHold(given[option])) return known.includes("guard") ? adviceToUse("guard") : guardedCalls;
    if (!isCondition && harmless.has(option)) return undefined;
    const misspelled = known.find((name) => isWithinOneEdit(plainOf(name), plainOf(option)));
    if (misspelled !== undefined) return adviceToUse(misspelled);

    const meant = meantBy(option, isCondition ? synonymsOfConditions : synonyms);
    if (meant !== undefined && given[meant] === undefined) return adviceToUse(meant);
    if (isCondition)
      return guard.test(plainOf(option)) && meant === undefined
        ? guardedCalls
        : `It supports ${known.join(", ")}.`;
    if (meant === undefined && harmless.size < rememberedMax) harmless.add(option);
    return undefined;
  };
}
