import { useId } from "preact/hooks";
import { ChangeRequestByline } from "../change-requests/byline.tsx";
import { ContentDiff } from "../changes/diff.tsx";
import type { Route } from "../changes/protection.tsx";
import { KeyClients } from "../clients/lazy-key-clients.ts";
import { Badge } from "../design/labels.tsx";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { moment } from "../words.ts";
import { isCovered, useRolloutRoute } from "./routes.ts";
import type { Question, Running } from "./running.tsx";
import { NextStep, Steps } from "./steps.tsx";

export function RolloutCard(props: {
  readonly item: Running;
  readonly showsKey: boolean;
  readonly onAsk: (question: Question) => void;
}) {
  const { item, showsKey, onAsk } = props;
  const { key, rollout, author, comment, review } = item;
  const reasonId = useId();
  const abortDenial = useDenial([{ verb: "write", name: key }]);
  const raiseDenial = denialOf(useRolloutRoute(item, { isFree: false }));
  const promoteDenial = denialOf(useRolloutRoute(item, { isFree: isCovered(item) }));
  const canRise = rollout.percent < 100;
  const hasHigherStep = rollout.steps
    .slice(rollout.step)
    .some(({ percent }) => percent > rollout.percent);
  const labels = Object.entries(rollout.labels).map((label) => label.join("="));
  const button = (action: Question["action"], denial: string | undefined, isPrimary = false) => (
    <Action
      denial={denial}
      reasonId={reasonId}
      isPrimary={isPrimary}
      onClick={() => onAsk({ action, item })}
    >
      {action}
    </Action>
  );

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
              {rollout.step === 0 ? "Started by" : "Started or last raised by"}{" "}
              <Person author={author} />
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
      <div class="actions">
        {canRise && button("Raise", raiseDenial, hasHigherStep)}
        {button("Promote", promoteDenial, !hasHigherStep)}
        {button("Abort", abortDenial)}
        <Denial
          id={reasonId}
          text={promoteDenial ?? (canRise ? raiseDenial : undefined) ?? abortDenial}
        />
      </div>
    </section>
  );
}

/** The dialog offers the override. */
function denialOf({ overrideField, denial }: Route): string | undefined {
  return overrideField ? undefined : denial;
}

export function Values({ item }: { readonly item: Running }) {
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
