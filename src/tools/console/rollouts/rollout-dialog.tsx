import { useState } from "preact/hooks";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { type Plan, planAfterRaise } from "../../shared/changes/rollouts.ts";
import { failureOf } from "../changes/changes.ts";
import { LeaseWarnings } from "../changes/lease-warnings.tsx";
import { actionOf, CommentField, type Route } from "../changes/protection.tsx";
import { scheduleText } from "../changes/rollout-text.ts";
import { KeyClients } from "../clients/lazy-key-clients.ts";
import { client } from "../cluster.ts";
import { Confirm, Problem } from "../parts.tsx";
import { Values } from "./rollout-card.tsx";
import { isCovered, useRolloutRoute } from "./routes.ts";
import type { Question, Running } from "./running.tsx";

type Refusal = { readonly code: string; readonly detail: string };

/** An abort needs no approval, and cannot be proposed. */
const direct: Route = {
  whyChangeRequest: undefined,
  denial: undefined,
  failed: ({ text }) => text,
  overrideField: null,
  override: undefined,
};

/**
 * Raises, promotes or aborts the rollout as it was when the user was asked. Render it outside the
 * rollout's card, which goes when the rollout ends. `onDone` receives a sentence that says what was
 * done.
 */
export function RolloutDialog(props: {
  readonly question: Question;
  /** The key's rollout now, if it still has one. */
  readonly latest: Running | undefined;
  readonly onDone: (text: string) => void;
  readonly onCancel: () => void;
}) {
  const { question, latest, onDone, onCancel } = props;
  const { action } = question;
  const [item, setItem] = useState(question.item);
  const { key, rollout } = item;
  const [typedPercent, setPercent] = useState<string>();
  const [comment, setComment] = useState("");
  const [refusal, setRefusal] = useState<Refusal & { readonly text: string }>();
  // An override stops covering its rollout when its author loses the permission.
  const [isUncovered, setUncovered] = useState(false);
  const isFree = action === "Promote" && isCovered(item) && !isUncovered;
  const guarded = useRolloutRoute(item, { isFree });
  const route = action === "Abort" ? direct : guarded;
  const isProposal = route.whyChangeRequest !== undefined;

  const next = planAfterRaise(rollout, undefined);
  const percent = typedPercent ?? (next.ok ? String(next.value.steps[0]?.percent) : "");
  const isPercentage = /^(100|\d\d?)$/.test(percent);
  const raise =
    action === "Raise" && isPercentage ? planAfterRaise(rollout, Number(percent)) : undefined;
  const isStale = refusal?.code === "revision_mismatch" && latest?.modRevision !== item.modRevision;

  const decide = async () => {
    setRefusal(undefined);
    const plan = raise?.ok ? raise.value : undefined;
    const done = await send({ action, item }, { route, plan, comment });
    if (done.ok) return onDone(done.value);
    const failure = failureOf(done.error);
    if (failure.needsApproval) setUncovered(true);
    const hasChanged = done.error.code === "revision_mismatch" && !isProposal;
    const text = hasChanged
      ? "Nothing was written: the rollout changed in the meantime."
      : route.failed(failure);
    setRefusal({ ...done.error, text });
  };

  return (
    <Confirm
      title={`${action} the rollout of ${key}?`}
      action={actionOf(route, action)}
      isDisabled={route.denial !== undefined || isStale || (action === "Raise" && !raise?.ok)}
      isEdited={comment !== "" || Boolean(route.override?.override)}
      tone={action === "Abort" || route.override ? "danger" : "primary"}
      onConfirm={decide}
      onCancel={onCancel}
      notes={
        <>
          <Problem text={refusal?.text} />
          {isStale && latest === undefined && <p class="rollout-stale">The rollout has ended.</p>}
          {isStale && latest !== undefined && (
            <button
              type="button"
              class="rollout-stale"
              onClick={(event) => {
                // This button goes with the refusal.
                event.currentTarget.closest("dialog")?.querySelector("h2")?.focus();
                setItem(latest);
                setRefusal(undefined);
              }}
            >
              Review the current rollout
            </button>
          )}
        </>
      }
    >
      {action === "Raise" ? (
        <>
          <label class="field rollout-percent">
            Percent of clients (now {rollout.percent}%)
            <input
              type="number"
              required
              min={rollout.percent + 1}
              max={100}
              value={percent}
              onInput={(event) => setPercent(event.currentTarget.value)}
            />
          </label>
          <p role="status">{raiseText(item, raise)}</p>
        </>
      ) : (
        <p>
          All clients will use the {action === "Promote" ? "new" : "old"} value at once, and the
          rollout ends.
        </p>
      )}
      {action !== "Abort" && <KeyClients name={key} isRollout key={item.modRevision} />}
      <Values item={item} />
      {(!isProposal || action === "Raise") && <LeaseWarnings keys={[item]} />}
      {(isProposal || route.denial !== undefined) && (
        <p class="notice caution">
          {route.denial ??
            `${route.whyChangeRequest} The ${action === "Raise" ? "raise" : "promotion"} is proposed for review.`}
        </p>
      )}
      {(isProposal || action === "Raise") && (
        <CommentField
          keys={isProposal || item.comment ? [] : [key]}
          value={comment}
          onInput={setComment}
        />
      )}
      {route.overrideField}
    </Confirm>
  );
}

function raiseText({ rollout }: Running, raise: Result<Plan, string> | undefined): string {
  if (raise === undefined) return `Enter a whole number from ${rollout.percent + 1} to 100.`;
  return raise.ok
    ? `New schedule: ${scheduleText(raise.value.steps)}. The value, the labels and the health key stay.`
    : raise.error;
}

/** `plan` is what remains after a raise. */
async function send(
  { action, item }: Question,
  input: { readonly route: Route; readonly plan: Plan | undefined; readonly comment: string },
): Promise<Result<string, Refusal>> {
  const { route, plan, comment } = input;
  const { key, rollout } = item;
  const { rollouts, requests } = client.config;
  const expect = { revision: item.modRevision };
  const saying = (text: string, done: Result<unknown, Refusal>) =>
    done.ok ? ok(text) : err({ code: done.error.code, detail: done.error.detail });

  if (route.whyChangeRequest !== undefined)
    return saying(
      `Proposed ${plan ? "to raise the rollout" : "the promotion"} of ${key}. Another principal must approve it.`,
      await requests.propose([{ key, value: rollout.value, expect }], {
        comment: comment || `${action.toLowerCase()} the rollout`,
        ...(plan && { rollout: plan }),
      }),
    );
  const options = { expect, ...route.override };
  switch (action) {
    case "Raise": {
      const percent = plan?.steps[0]?.percent ?? rollout.percent;
      const raised = await rollouts.raise(key, {
        ...options,
        percent,
        ...(comment && { comment }),
      });
      return saying(`Raised the rollout of ${key} to ${percent}%.`, raised);
    }
    case "Promote":
      return saying(`Promoted the rollout of ${key}.`, await rollouts.promote(key, options));
    default:
      return saying(`Aborted the rollout of ${key}.`, await rollouts.abort(key, { expect }));
  }
}
