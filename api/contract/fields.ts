// Validates the request fields that a JSON Schema cannot. The spec limits characters, but the state
// machine limits bytes and requires well-formed Unicode, and a command that it would reject must
// not reach the log. Each function fails with `invalid_request`.

import { err, ok, type Result } from "../../src/core/base/result.ts";
import {
  commentBytesMax,
  commentTextError,
  type LeaseId,
  labelBytesMax,
  labelTextError,
  parseLeaseId,
} from "../../src/core/service/service.ts";
import { keyError } from "./key-path.ts";
import { invalidRequest, type Problem } from "./problem.ts";

/** Returns null for an absent owner. */
export function ownerOf(owner: string | undefined): Result<string | null, Problem> {
  if (owner === undefined) return ok(null);
  const error = labelTextError(owner);
  if (error === null) return ok(owner);
  if (error.kind === "notUnicode")
    return err(
      invalidRequest(
        "The owner contains an unpaired surrogate, which is not valid Unicode.",
        "body/owner",
      ),
    );
  return err(
    invalidRequest(`The owner exceeds the limit of ${labelBytesMax} bytes of UTF-8.`, "body/owner"),
  );
}

/**
 * Validates a comment or reason, and returns null if it is absent. `path` locates the field in the
 * error.
 */
export function commentOf(
  comment: string | undefined,
  path = "body/comment",
): Result<string | null, Problem> {
  if (comment === undefined) return ok(null);
  return commentTextError(comment) === null
    ? ok(comment)
    : err(
        invalidRequest(
          `The ${path.split("/").at(-1)} exceeds the limit of ${commentBytesMax} bytes of UTF-8, or is not valid Unicode.`,
          path,
        ),
      );
}

/** Validates a key or lock name. */
export function keyOf(key: string, path: string): Result<string, Problem> {
  const error = keyError(key);
  return error === null ? ok(key) : err(invalidRequest(error, path));
}

/** The spec's pattern also matches ids above the largest possible revision. */
export function leaseIdOf(text: string): Result<LeaseId, Problem> {
  const leaseId = parseLeaseId(text);
  return leaseId === undefined
    ? err(invalidRequest(`${text.slice(0, 40)} is not a valid lease id.`))
    : ok(leaseId);
}

/** As `leaseIdOf`, but returns null for an absent field. */
export function optionalLeaseIdOf(text: string | undefined): Result<LeaseId | null, Problem> {
  return text === undefined ? ok(null) : leaseIdOf(text);
}

export function allLeaseIds(texts: readonly string[]): Result<readonly LeaseId[], Problem> {
  const leaseIds: LeaseId[] = [];
  for (const text of texts) {
    const leaseId = leaseIdOf(text);
    if (!leaseId.ok) return leaseId;
    leaseIds.push(leaseId.value);
  }
  return ok(leaseIds);
}

/**
 * Parses the items of the body's array `name`, and stops at the first error. The path `body` in
 * that error becomes the item's path.
 */
export function parseItems<Item, Parsed>(
  items: readonly Item[],
  name: string,
  parse: (item: Item) => Result<Parsed, Problem>,
): Result<readonly Parsed[], Problem> {
  const parsed: Parsed[] = [];
  for (const [position, item] of items.entries()) {
    const one = parse(item);
    if (!one.ok) return err(relocate(one.error, `body/${name}/${position}`));
    parsed.push(one.value);
  }
  return ok(parsed);
}

function relocate(problem: Problem, at: string): Problem {
  const errors = problem.extensions?.["errors"];
  if (!Array.isArray(errors)) return problem;
  const relocated = errors.map((error: { readonly path: string }) => ({
    ...error,
    path: error.path.replace(/^body/, at),
  }));
  return { ...problem, extensions: { ...problem.extensions, errors: relocated } };
}
