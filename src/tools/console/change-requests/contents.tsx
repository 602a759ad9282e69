/** The parts of a change request that its card and its dialogs share. */
import type {
  ChangeRecord,
  ConfigEntry,
  RecordedChange,
  RecordedVersion,
} from "../../../../openapi/client/index.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { approvalEffect } from "../../shared/changes/rollouts.ts";
import type { Change } from "../changes/changes.ts";
import { KeyDiff } from "../changes/diff.tsx";
import { rolloutText } from "../changes/rollout-text.ts";
import { Badge } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Text } from "../design/text.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { counted } from "../words.ts";
import { moveText, type News, ownComment, replacedBy } from "./news.ts";

const ChangeWarnings = lazy(async () => (await import("../changes/warnings.tsx")).ChangeWarnings);

const absences = {
  purged: "was purged",
  expired: "is no longer in the history",
  tooLarge: "cannot be read",
} as const;

/** Why a version cannot be shown. Undefined if it can, or if the key was not set. */
export function absenceOf(version: RecordedVersion | undefined): string | undefined {
  return version === undefined ? "cannot be read" : version.missing && absences[version.missing];
}

/** It carries its staged key, by which it is masked. */
function proposedBy(change: RecordedChange | undefined): ConfigEntry | undefined {
  const entry = change?.deletes ? undefined : change?.proposed.entry;
  return entry && { ...entry, key: stagedRoot + entry.key };
}

/** The writes that an approval would make. */
export function changesOf(request: ChangeRecord): readonly Change[] {
  return request.changes
    .filter(({ state }) => state === "pending")
    .map((change) => ({
      key: change.key,
      before: replacedBy(change)?.entry,
      after: proposedBy(change),
      comment: ownComment(request, change) ?? "",
    }));
}

/** What the request does about a rollout, unless that deserves a warning. */
function planText(request: ChangeRecord): string | undefined {
  const { state, rollout, changes } = request;
  if (state !== "pending") return rollout && rolloutText(rollout, "Proposed rollout:");
  const effects = changes.flatMap(({ key }) => approvalEffect(request, key) ?? []);
  const intended = effects.filter(isIntended).map(({ text }) => text);
  if (rollout === undefined) return intended.join(" ") || undefined;
  return rolloutText(rollout, intended[0] && `${intended[0]} New schedule:`);
}

function isIntended({ effect }: { readonly effect: string }): boolean {
  return effect === "raises" || effect === "promotes";
}

/** The comment, the rollout and the diff. */
export function Contents({ request }: { readonly request: ChangeRecord }) {
  const { state, comment, changes } = request;
  const plan = planText(request);
  return (
    <>
      {comment && (
        <p>
          <Text text={comment} />
        </p>
      )}
      {plan !== undefined && (
        <p class="notice">
          <Text text={plan} />
        </p>
      )}
      <div class="changes">
        {changes.map((change) => {
          const { key, deletes, proposed, base, movedTo } = change;
          const replaced = replacedBy(change);
          const label = state === "pending" ? "Current" : "Before";
          const note = ownComment(request, change);
          return (
            <KeyDiff
              name={key}
              title={<KeyLink name={key} />}
              before={replaced?.entry}
              after={proposedBy(change)}
              labels={[label, "Proposed"]}
              absences={[absenceOf(replaced), deletes ? undefined : absenceOf(proposed)]}
              key={key}
            >
              {deletes && <Badge tone="bad">deletion</Badge>}
              {change.state !== state && <Badge tone="warn">{change.state}</Badge>}
              {note && (
                <span class="soft">
                  Comment: <Text text={note} />
                </span>
              )}
              {movedTo !== undefined && (
                <div class="conflict">
                  <Move name={key} title={moveText(movedTo)} from={base} to={movedTo} />
                </div>
              )}
            </KeyDiff>
          );
        })}
      </div>
    </>
  );
}

function Move(props: {
  readonly name: string;
  readonly title?: string;
  readonly from: RecordedVersion | undefined;
  readonly to: RecordedVersion | undefined;
}) {
  const { name, title, from, to } = props;
  const [before, after] = [from, to].map((version) => {
    const rollout = version?.entry?.rollout;
    return rollout === undefined ? "none" : `${rollout.percent}%`;
  });
  return (
    <KeyDiff
      name={name}
      title={title && <Text text={title} />}
      before={from?.entry}
      after={to?.entry}
      labels={["Before", "After"]}
      absences={[absenceOf(from), absenceOf(to)]}
    >
      {before !== after && (
        <p>
          Rollout: {before} → {after}
        </p>
      )}
    </KeyDiff>
  );
}

/** What an approval does besides its diff. */
export function Warnings(props: { readonly request: ChangeRecord; readonly isMerging?: boolean }) {
  const { request, isMerging } = props;
  const moved = request.changes.filter(({ movedTo }) => movedTo !== undefined && !isMerging);
  const changes = changesOf(request);
  const effects = changes.flatMap(({ key }) => approvalEffect(request, key) ?? []);
  return (
    <ChangeWarnings
      changes={changes.map(withoutRollout)}
      keepsLeases={request.rollout !== undefined}
      verb="Approving"
      others={[
        ...effects.filter((effect) => !isIntended(effect)).map(({ text }) => text),
        ...moved.map(
          ({ key }) => `${key} changed after this was proposed. Approving overwrites that change.`,
        ),
        ...request.warnings,
      ]}
    />
  );
}

/** `ChangeWarnings` would say that the change cancels it, but a request can also continue it. */
function withoutRollout(change: Change): Change {
  if (change.before === undefined) return change;
  const { rollout: _, ...before } = change.before;
  return { ...change, before };
}

/** How `latest` differs from what the reviewer was shown. */
export function NewsNotice({
  news,
  latest,
}: {
  readonly news: News;
  readonly latest: ChangeRecord;
}) {
  const { amended, moved, hasOtherRollout, hasOtherComment, isAmended } = news;
  return (
    <section class="conflict news" role="alert">
      {isAmended && (
        <p>
          <strong>The request was amended after you opened it.</strong> What changed:
        </p>
      )}
      {amended.map(({ key, shown, latest }) => (
        <KeyDiff
          name={key}
          before={shown ? proposedBy(shown) : latest && replacedBy(latest)?.entry}
          after={latest ? proposedBy(latest) : shown && replacedBy(shown)?.entry}
          labels={[shown ? "You saw" : "Current", latest ? "Now proposed" : "Stays"]}
          key={key}
        >
          {shown === undefined && <Badge tone="warn">added to the request</Badge>}
          {latest === undefined && <Badge tone="warn">removed from the request</Badge>}
          {latest?.deletes && <Badge tone="bad">deletion</Badge>}
        </KeyDiff>
      ))}
      {hasOtherRollout && (
        <p>
          <Text
            text={
              latest.rollout === undefined
                ? "The rollout was removed. All clients would get the value at once."
                : (planText(latest) ?? "")
            }
          />
        </p>
      )}
      {hasOtherComment && (
        <p>
          <Text text={latest.comment ? `Comment: ${latest.comment}` : "The comment was removed."} />
        </p>
      )}
      {moved.length > 0 && (
        <p>
          <strong>{counted(moved.length, "key")} changed after you opened the request.</strong>
        </p>
      )}
      {moved.map(({ key, shown, latest }) => (
        <Move name={key} from={shown} to={latest} key={key} />
      ))}
    </section>
  );
}
