/** Change requests that act on a rollout in progress. */
import type { ChangeRecord, Rollout } from "../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { notRaisedText, raised } from "../../machine/rollout-steps.ts";
import { isEqual } from "./three-way.ts";

export type Plan = NonNullable<ChangeRecord["rollout"]>;

/**
 * What is left of a rollout after a raise, or why it cannot be raised. To propose the raise, propose
 * the rollout's value with this plan: a client's bucket does not depend on the rollout, so those
 * that have the value keep it.
 */
export function planAfterRaise(
  rollout: Rollout,
  percent: number | undefined,
): Result<Plan, string> {
  const progress = raised(rollout, percent);
  if (progress === undefined) return err(notRaisedText(rollout.percent, percent));
  const { labels, healthKey } = rollout;
  const steps = progress.steps.slice(progress.step);
  return ok({ steps, labels, ...(healthKey === null ? {} : { healthKey }) });
}

/** What a write does to `running`. It has no `version` if it deletes the key. */
export function effectOn(
  running: Rollout,
  version: { readonly value: unknown; readonly contentType: string } | undefined,
  plan: (Omit<Plan, "healthKey"> & { readonly healthKey?: string | null | undefined }) | undefined,
): "promotes" | "raises" | "replaces" | "cancels" {
  const hasItsValue =
    version?.contentType === "application/json" && isEqual(version.value, running.value);
  if (plan === undefined) return hasItsValue ? "promotes" : "cancels";
  const isRaise =
    hasItsValue &&
    (plan.steps[0]?.percent ?? 0) > running.percent &&
    isEqual(plan.labels ?? {}, running.labels) &&
    (plan.healthKey ?? null) === running.healthKey;
  return isRaise ? "raises" : "replaces";
}

/** What approving `request` does to the rollout that its key `key` has, if it has one. */
export function approvalEffect(
  request: ChangeRecord,
  key: string,
): { readonly effect: ReturnType<typeof effectOn>; readonly text: string } | undefined {
  const change = request.changes.find((one) => one.key === key);
  const running = (change?.movedTo ?? change?.base)?.entry?.rollout;
  if (change === undefined || running === undefined) return undefined;
  const effect = effectOn(
    running,
    change.deletes ? undefined : change.proposed.entry,
    request.rollout,
  );
  const rest =
    effect === "raises"
      ? ` from ${running.percent}% to ${request.rollout?.steps[0]?.percent}% of clients.`
      : `, which is at ${running.percent}% of clients${effect === "promotes" ? ": all of them get its value at once." : "."}`;
  return { effect, text: `Approving ${effect} the rollout of ${key}${rest}` };
}
