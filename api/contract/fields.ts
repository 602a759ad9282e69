/**
 * This file checks the short texts that people read. The document bounds their characters; the state machine bounds their
 * bytes, and accepts well-formed Unicode only. What it would refuse must not reach the log, so it is asked here.
 */

import { err, ok, type Result } from "../../src/base/result.ts";
import { commentBytesMax, commentFault, labelBytesMax, labelFault } from "../../src/service/service.ts";
import { keyFault } from "./key-path.ts";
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
  const fault = keyFault(key);
  return fault === null ? ok(key) : err(invalidRequest(fault, path));
}
