/** Change requests that act on a rollout in progress. */
import type { ChangeRecord, Rollout } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { notRaisedText, raised } from "../../../core/machine/rollout-steps.ts";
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

type ApprovalEffect = {
  readonly effect: ReturnType<typeof effectOn> | "restarts" | "fails";
  readonly text: string;
};

/**
 * What approving `request` does to the rollout that its key `key` has, or has just lost. A proposed
 * raise can outlast its rollout's step, or the rollout itself, so this depends on the key as it is now.
 */
export function approvalEffect(request: ChangeRecord, key: string): ApprovalEffect | undefined {
  const change = request.changes.find((one) => one.key === key);
  const current = (change?.movedTo ?? change?.base)?.entry;
  if (change === undefined) return undefined;
  if (current === undefined) {
    const isDeleted = change.movedTo !== undefined && change.movedTo.missing === undefined;
    if (!isDeleted || request.rollout === undefined) return undefined;
    const text = `${key} was deleted, and a rollout needs a key that exists. Approving will fail.`;
    return { effect: "fails", text };
  }
  const running = current.rollout;
  const percent = request.rollout?.steps[0]?.percent;
  if (running === undefined) {
    // The cluster writes this comment for every abort.
    if (percent === undefined || !current.comment?.startsWith("rollout aborted")) return undefined;
    const text = `The last change to ${key} was: ${current.comment}. Approving starts a rollout again, at ${percent}% of clients.`;
    return { effect: "restarts", text };
  }

  const version = change.deletes ? undefined : change.proposed.entry;
  const effect = effectOn(running, version, request.rollout);
  const lead = `Approving ${effect} the rollout of ${key}`;
  if (effect === "raises") {
    const isLast = request.rollout?.steps.length === 1;
    const then = isLast
      ? " That is its last step, in which any writer of the key can promote it."
      : "";
    return { effect, text: `${lead} from ${running.percent}% to ${percent}% of clients.${then}` };
  }
  const rest =
    effect === "promotes"
      ? ": all of them get its value at once."
      : percent !== undefined && percent < running.percent
        ? `. The new one starts at ${percent}%, so the others go back to the old value.`
        : ".";
  return { effect, text: `${lead}, which is at ${running.percent}% of clients${rest}` };
}
