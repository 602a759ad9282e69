/**
 * This file checks the short texts that people read. The document bounds their characters; the state machine bounds their
 * bytes, and accepts well-formed Unicode only. What it would refuse must not reach the log, so it is asked here.
 */

import { err, ok, type Result } from "../../src/base/result.ts";
import {
  commentBytesMax,
  commentFault,
  type LeaseId,
  labelBytesMax,
  labelFault,
  parseLeaseId,
} from "../../src/service/service.ts";
import { keyError } from "./key-path.ts";
import { invalidRequest, type Problem } from "./problem.ts";

/** The `owner` of a request body, null when it has none, or `invalid_request`. */
export function ownerOf(owner: string | undefined): Result<string | null, Problem> {
  if (owner === undefined) return ok(null);
  const fault = labelFault(owner);
  if (fault === null) return ok(owner);
  if (fault.kind === "notUnicode")
    return err(invalidRequest("The owner contains an unpaired surrogate, which is not valid Unicode.", "body/owner"));
  return err(invalidRequest(`The owner exceeds the limit of ${labelBytesMax} bytes of UTF-8.`, "body/owner"));
}

/** A comment or a reason at `path` of a request, null when it has none, or `invalid_request`. */
export function commentOf(comment: string | undefined, path = "body/comment"): Result<string | null, Problem> {
  if (comment === undefined) return ok(null);
  return commentFault(comment) === null
    ? ok(comment)
    : err(invalidRequest(`The text exceeds the limit of ${commentBytesMax} bytes of UTF-8, or is not valid Unicode.`, path));
}

/** A key or the name of a lock at `path` of a request, or `invalid_request`. */
export function keyOf(key: string, path: string): Result<string, Problem> {
  const fault = keyError(key);
  return fault === null ? ok(key) : err(invalidRequest(fault, path));
}

/** The lease id, or `invalid_request`: the document's pattern accepts ids above every revision. */
export function leaseIdOf(text: string): Result<LeaseId, Problem> {
  const leaseId = parseLeaseId(text);
  return leaseId === undefined ? err(invalidRequest(`${text.slice(0, 40)} is not a valid lease id.`)) : ok(leaseId);
}

/** All `texts` as lease ids, or the problem with the first that is none. */
export function allLeaseIds(texts: readonly string[]): Result<readonly LeaseId[], Problem> {
  const leaseIds: LeaseId[] = [];
  for (const text of texts) {
    const leaseId = leaseIdOf(text);
    if (!leaseId.ok) return leaseId;
    leaseIds.push(leaseId.value);
  }
  return ok(leaseIds);
}

/** Each item of the body's list `name` translated, or the first problem, in which `body` stands for the item. */
export function parseItems<Item, Made>(
  items: readonly Item[],
  name: string,
  translate: (item: Item) => Result<Made, Problem>,
): Result<readonly Made[], Problem> {
  const made: Made[] = [];
  for (const [position, item] of items.entries()) {
    const one = translate(item);
    if (!one.ok) return err(placedAt(one.error, `body/${name}/${position}`));
    made.push(one.value);
  }
  return ok(made);
}

function placedAt(problem: Problem, at: string): Problem {
  const errors = problem.extensions?.["errors"];
  if (!Array.isArray(errors)) return problem;
  const placed = errors.map((fault: { readonly path: string }) => ({ ...fault, path: fault.path.replace(/^body/, at) }));
  return { ...problem, extensions: { ...problem.extensions, errors: placed } };
}
