// Tells a holder who broke its lock, and why.
import { err, type Result } from "../../src/core/base/result.ts";
import {
  type Break,
  type Caller,
  describeActor,
  type HoldName,
} from "../../src/core/service/service.ts";
import { isoTime } from "../../src/core/wire/shapes.ts";
import type { Schemas } from "../contract/contract.ts";
import { type CallError, type Problem, serviceProblem } from "../contract/problem.ts";
import type { RouteContext } from "../http/context.ts";
import { fail } from "./handler.ts";

/** Like `fail`, for a request that names a hold. If that hold was broken, the problem says so. */
export function failForHolder(
  error: CallError,
  hold: HoldName,
  caller: Caller,
  context: RouteContext,
): Result<never, Problem> {
  const isLoss = error.kind === "notHolder" || error.kind === "leaseNotFound";
  const found = isLoss ? context.service.breakOf(hold, caller) : null;
  if (found === null) return fail(error, context);

  const broken = breakShape(found);
  const { name, by, reason } = broken;
  const { code, extensions } = serviceProblem(error);
  const why = reason === null ? "." : `: ${reason}`;
  return err({
    code,
    detail: `The lock ${JSON.stringify(name)} was broken by ${by}${why}`,
    extensions: { ...extensions, broken },
  });
}

export function breakShape(found: Break): Schemas["LockBreak"] {
  const { action, target, hold, about, wallTimeMs } = found;
  const broken = {
    name: target,
    fence: hold.fence,
    by: hold.by ?? describeActor(found),
    reason: about[0] ?? null,
    at: isoTime(wallTimeMs),
  };
  if (action !== "jobCancelled") return broken;
  // The SDK aborts the run's signal with this reason.
  const reason = ["the run was cancelled", ...about.slice(1)].join(": ");
  return { ...broken, reason, cancellation: { reason: about[1] ?? null } };
}
