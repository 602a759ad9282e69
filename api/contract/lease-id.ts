/**
 * This file reads the id of a lease out of a request.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { type LeaseId, parseLeaseId } from "../../src/service/service.ts";
import { invalidRequest, type Problem } from "./problem.ts";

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
