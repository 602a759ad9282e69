/**
 * Conditional requests (RFC 9110 §13). The OpenAPI spec decides: an operation that declares
 * `If-Match` and `If-None-Match` honours them, and every other mutation rejects them. No write runs
 * with a precondition ignored.
 */
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { type Precondition, toRevision } from "../../src/core/service/service.ts";
import { matchesRevision, parseTagList, revisionsIn, type TagList } from "../contract/headers.ts";
import { invalidRequest, type Problem } from "../contract/problem.ts";

/** The parsed conditional headers of a request. */
export type Conditions = { readonly ifMatch?: TagList; readonly ifNoneMatch?: TagList };

type ConditionalHeaders = { readonly "If-Match"?: string; readonly "If-None-Match"?: string };
type Expectation = "absent" | "exists" | number | undefined;
type ConditionalRequest = {
  readonly headers: ConditionalHeaders & { readonly "Idempotency-Key"?: string };
  readonly expect?: Expectation;
};

/**
 * Attempts of a write whose condition accepts several versions, while other clients keep changing
 * the key.
 */
const attemptsMax = 8;
/**
 * No key ever has this revision, so the write fails with the usual 412, after the usual
 * authorization.
 */
const neverTrue: Precondition = {
  kind: "modRevision",
  revision: toRevision(Number.MAX_SAFE_INTEGER),
};

/** Parses the conditional headers. Fails with `invalid_request` if one is malformed. */
export function conditionsOf(headers: ConditionalHeaders): Result<Conditions, Problem> {
  const conditions: { ifMatch?: TagList; ifNoneMatch?: TagList } = {};
  for (const [name, field] of conditionalFields) {
    const text = headers[name];
    if (text === undefined) continue;
    const list = parseTagList(text);
    if (list === undefined)
      return err(
        invalidRequest(
          `${name} must be * or a list of quoted entity tags, such as "41", "42".`,
          `header/${name}`,
        ),
      );
    conditions[field] = list;
  }
  return ok(conditions);
}

const conditionalFields = [
  ["If-Match", "ifMatch"],
  ["If-None-Match", "ifNoneMatch"],
] as const;

/** The precondition that the `expect` field of a JSON body states. */
export function preconditionOf(expect: Expectation): Precondition {
  if (expect === undefined) return { kind: "none" };
  return typeof expect === "number"
    ? { kind: "modRevision", revision: toRevision(expect) }
    : { kind: expect };
}

/**
 * Runs `write` under the request's precondition, from its headers or from `expect` in its body.
 *
 * The state machine compares a key with one version only. When the headers accept several, the
 * first attempt guesses. A failed attempt writes nothing and reports the actual version; if the
 * headers accept that version, the next attempt is pinned to it.
 */
export function writeConditionally<Value>(
  request: ConditionalRequest,
  write: (precondition: Precondition) => Promise<Result<Value, Problem>>,
): Promise<Result<Value, Problem>> {
  const { headers, expect } = request;
  const isConditional = headers["If-Match"] !== undefined || headers["If-None-Match"] !== undefined;
  return isConditional ? writeUnderHeaders(request, write) : write(preconditionOf(expect));
}

async function writeUnderHeaders<Value>(
  { headers, expect }: ConditionalRequest,
  write: (precondition: Precondition) => Promise<Result<Value, Problem>>,
): Promise<Result<Value, Problem>> {
  const conditions = conditionsOf(headers);
  if (!conditions.ok) return conditions;
  const { ifMatch, ifNoneMatch } = conditions.value;
  const path = ifMatch === undefined ? "header/If-None-Match" : "header/If-Match";
  if (ifMatch !== undefined && ifNoneMatch !== undefined)
    return err(invalidRequest("Send either If-Match or If-None-Match, not both.", path));
  const { first, isOnly } = firstAttempt(conditions.value);
  if (
    expect !== undefined &&
    !(isOnly && JSON.stringify(first) === JSON.stringify(preconditionOf(expect)))
  )
    return err(
      invalidRequest(
        "The conditional header and `expect` state different conditions. Send only one of them.",
        path,
      ),
    );
  if (isOnly) return write(first);
  // A retry could pin another version, and would then be a different request under the same key.
  if (headers["Idempotency-Key"] !== undefined)
    return err(
      invalidRequest(
        "With an Idempotency-Key, the condition must be * or a single entity tag in If-Match.",
        path,
      ),
    );
  for (let [attempt, precondition] = [1, first]; ; attempt++) {
    const result = await write(precondition);
    if (result.ok || result.error.code !== "revision_mismatch" || attempt === attemptsMax)
      return result;
    const actual = result.error.extensions?.["actual"];
    if (!accepts(conditions.value, actual)) return result;
    precondition = preconditionOf(typeof actual === "number" ? actual : "absent");
  }
}

/** `isOnly`: the conditions accept nothing but `first`. */
function firstAttempt({ ifMatch, ifNoneMatch }: Conditions): {
  readonly first: Precondition;
  readonly isOnly: boolean;
} {
  if (ifMatch === undefined) return { first: { kind: "absent" }, isOnly: ifNoneMatch === "*" };
  if (ifMatch === "*") return { first: { kind: "exists" }, isOnly: true };
  const revisions = revisionsIn(ifMatch, "strong");
  return {
    first: revisions.length === 0 ? neverTrue : preconditionOf(Math.max(...revisions)),
    isOnly: revisions.length <= 1,
  };
}

function accepts({ ifMatch, ifNoneMatch }: Conditions, actual: unknown): boolean {
  if (typeof actual !== "number") return ifMatch === undefined;
  if (ifMatch !== undefined) return matchesRevision(ifMatch, actual, "strong");
  return ifNoneMatch !== undefined && !matchesRevision(ifNoneMatch, actual, "weak");
}
