import type * as wire from "../../generated/types.ts";
import { ok, type Result } from "../result.ts";

/** A node of 1.3.0 shows only one request, as `retry`. */
export function withRequests<Failure>(read: Result<wire.Job, Failure>): Result<wire.Job, Failure> {
  if (!read.ok || read.value.requests !== undefined) return read;
  const { retry, runs, paused } = read.value;
  const requests = (retry === null ? [] : [retry]).map(
    (one): wire.JobRequest => ({
      ...one,
      kind: one.triggered ? "trigger" : "retry",
      attempt: (runs.find(({ tick }) => tick === one.tick)?.attempt ?? 0) + 1,
      dueAt: one.requestedAt,
      waitMs: paused && !one.triggered ? null : 0,
    }),
  );
  return ok({ ...read.value, requests, succeededAt: null });
}
