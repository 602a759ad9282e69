import { useId, useState } from "preact/hooks";
import { ChangeRequestByline } from "../change-requests/byline.tsx";
import { type Change, failureOf, propose } from "../changes/changes.ts";
import { ContentDiff } from "../changes/diff.tsx";
import { LeaseWarnings } from "../changes/lease-warnings.tsx";
import { actionOf, CommentField, useRoute } from "../changes/protection.tsx";
import { KeyClients } from "../clients/lazy-key-clients.ts";
import { client } from "../cluster.ts";
import { Badge } from "../design/labels.tsx";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { moment } from "../words.ts";
import type { Running } from "./running.tsx";
import { NextStep, Steps } from "./steps.tsx";

/**
 * A decision names the revision at which the user was asked, so it never applies to a rollout that
 * they have not seen.
 */
type Question = { readonly action: "Promote" | "Abort"; readonly item: Running };

/** `onEnded` receives a sentence that says what was done. */
export function RolloutCard(props: {
  readonly item: Running;
  readonly showsKey: boolean;
  readonly onEnded: (text: string) => void;
}) {
  const { item, showsKey, onEnded } = props;
  const { key, rollout, author, comment, review } = item;
  const [question, setQuestion] = useState<Question>();
  const [problem, setProblem] = useState<string>();
  const reasonId = useId();
  const denial = useDenial([{ verb: "write", name: key }]);
  const [note, setNote] = useState("");
  // The approval or the override that started a rollout covers its promotion in the last step.
  const isCovered =
    rollout.step === rollout.steps.length - 1 && (review ?? item.override) !== undefined;
  const route = useRoute(isCovered && denial === undefined ? [] : [promotionOf(item)]);
  const promoteDenial = route.overrideField ? undefined : route.denial;
  const isPromoting = question?.action === "Promote";
  const isChangeRequest = isPromoting && route.whyChangeRequest !== undefined;
  const labels = Object.entries(rollout.labels).map((label) => label.join("="));

  const decide = async ({ action, item: shown }: Question) => {
    if (isChangeRequest) {
      const proposed = await propose([promotionOf(shown)], note || "promote the rollout");
      setQuestion(undefined);
      setProblem(proposed.ok ? undefined : proposed.error.text);
      if (proposed.ok)
        onEnded(`Proposed the promotion of ${key}. Another principal must approve it.`);
      return;
    }
    const expect = { revision: shown.modRevision };
    const done = await (action === "Promote"
      ? client.config.rollouts.promote(key, { expect, ...route.override })
      : client.config.rollouts.abort(key, { expect }));
    setQuestion(undefined);
    if (done.ok) {
      setProblem(undefined);
      return onEnded(`${action === "Promote" ? "Promoted" : "Aborted"} the rollout of ${key}.`);
    }
    const isStale = done.error.code === "revision_mismatch";
    setProblem(
      isStale
        ? "Nothing was written: the rollout changed in the meantime. Review it again."
        : route.failed(failureOf(done.error)),
    );
  };

  return (
    <section class="card rollout" aria-label={`Rollout of ${key}`}>
      <h2>
        {showsKey ? <KeyLink name={key} /> : "Rollout in progress"}
        <Badge tone="good">
          step {rollout.step + 1} of {rollout.steps.length}
        </Badge>
      </h2>
      {review !== undefined && (
        <p class="byline">
          <ChangeRequestByline review={review} />
        </p>
      )}
      {review === undefined && (author !== null || comment !== null) && (
        <p class="byline">
          {author !== null && (
            <span class="soft">
              Started by <Person author={author} />
            </span>
          )}
          {comment !== null && <span>{comment}</span>}
        </p>
      )}
      <Steps item={item} />
      <Values item={item} />
      <dl>
        <div>
          <dt>This step</dt>
          <dd>Since {moment(item.updatedAt)}</dd>
        </div>
        <div>
          <dt>Next step</dt>
          <dd>
            <NextStep item={item} />
          </dd>
        </div>
        {labels.length > 0 && (
          <div>
            <dt>Labels</dt>
            <dd>
              Clients with <code>{labels.join(" and ")}</code> use the new value in every step.
            </dd>
          </div>
        )}
        <div>
          <dt>Health key</dt>
          <dd>
            {rollout.healthKey === null ? (
              "None"
            ) : (
              <>
                The rollout aborts as soon as <KeyLink name={rollout.healthKey} /> is not{" "}
                <code>true</code>.
              </>
            )}
          </dd>
        </div>
      </dl>
      {/* A key's own page has this above the value. */}
      {showsKey && <KeyClients name={key} isRollout key={item.modRevision} />}
      <Problem text={problem} />
      <div class="actions">
        <Action
          denial={promoteDenial}
          reasonId={reasonId}
          isPrimary
          onClick={() => setQuestion({ action: "Promote", item })}
        >
          Promote
        </Action>
        <Action
          denial={denial}
          reasonId={reasonId}
          onClick={() => setQuestion({ action: "Abort", item })}
        >
          Abort
        </Action>
        <Denial id={reasonId} text={promoteDenial ?? denial} />
      </div>
      {question !== undefined && (
        <Confirm
          title={`${question.action} the rollout of ${key}?`}
          action={isPromoting ? actionOf(route, "Promote") : "Abort"}
          isDisabled={isPromoting && route.denial !== undefined}
          tone={isPromoting && !route.override ? "primary" : "danger"}
          onConfirm={() => decide(question)}
          onCancel={() => setQuestion(undefined)}
        >
          <p>
            All clients will use the {question.action === "Promote" ? "new" : "old"} value at once,
            and the rollout ends.
          </p>
          {isPromoting && <KeyClients name={key} isRollout key={item.modRevision} />}
          <Values item={question.item} />
          {!isChangeRequest && <LeaseWarnings keys={[question.item]} />}
          {isChangeRequest && (
            <>
              <p class="notice caution">
                {route.denial ?? `${route.whyChangeRequest} The promotion is proposed for review.`}
              </p>
              <CommentField keys={[]} value={note} onInput={setNote} />
            </>
          )}
          {isPromoting && route.overrideField}
        </Confirm>
      )}
    </section>
  );
}

function promotionOf(item: Running): Change {
  const after = { value: item.rollout.value, contentType: "application/json" };
  return { key: item.key, before: item, after };
}

function Values({ item }: { readonly item: Running }) {
  const { value, percent } = item.rollout;
  const labels = [
    `Old value: ${100 - percent}% of clients`,
    `New value: ${percent}% of clients`,
  ] as const;
  return (
    <ContentDiff
      name={item.key}
      before={item}
      after={{ value, contentType: "application/json" }}
      labels={labels}
    />
  );
}
