import { useId, useRef, useState } from "preact/hooks";
import type { ChangeRecord, RecordedVersion } from "../../../../openapi/client/index.ts";
import { ok } from "../../../core/base/result.ts";
import { principalOf } from "../../../core/machine/caller.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { decidersOf } from "../../shared/changes/deciders.ts";
import { mergeOf } from "../../shared/changes/merge.ts";
import { versionAt } from "../../shared/changes/version-at.ts";
import { amending, draft } from "../changes/draft.ts";
import { client } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { Ago, Badge, Loading } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Action, Denial, self, useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Text } from "../design/text.tsx";
import { Empty, Problem } from "../parts.tsx";
import { goTo, linkTo } from "../routing.ts";
import { counted } from "../words.ts";
import { absenceOf, Contents, changesOf, NewsNotice, Warnings } from "./contents.tsx";
import type { Question } from "./decision.tsx";
import { newsOf, replacedBy } from "./news.ts";
import { StateBadge } from "./state-badge.tsx";

const Decision = lazy(async () => (await import("./decision.tsx")).Decision);

/** Receives a sentence that says what was done. */
type OnDone = (text: string) => void;

/**
 * The requests `ids`. One that another person ends or replaces stays on the page, so that no other
 * request takes its position under the reviewer's pointer.
 */
export function ChangeRequestCards(props: {
  readonly ids: readonly number[];
  readonly onDone: OnDone;
}) {
  const [listed] = useState(() => ({ shown: new Set<number>(), decided: new Set<number>() }));
  for (const id of props.ids) listed.shown.add(id);
  return (
    <>
      {[...listed.shown]
        .filter((id) => !listed.decided.has(id))
        .map((id) => (
          <ChangeRequestCard
            id={id}
            onDone={(text, isDecided) => {
              if (isDecided) listed.decided.add(id);
              props.onDone(text);
            }}
            key={id}
          />
        ))}
    </>
  );
}

type Props = { readonly onDone: (text: string, isDecided: boolean) => void };

/** A change request with its diff, its steps and its decision. */
export function ChangeRequestCard({ id, onDone }: Props & { readonly id: number }) {
  const [writes, setWrites] = useState(0);
  const read = usePolled(() => readRequest(id), `${id} ${writes}`)?.value;
  // A failed read must not close a dialog, or forget what the reviewer has seen.
  const last = useRef<ChangeRecord | undefined>(undefined);
  if (read?.ok) last.current = read.value;
  if (read === undefined) return <Loading />;
  if (!read.ok && read.error.code === "change_request_not_found")
    return (
      <Empty>Change request {id} does not exist, has expired, or is not visible to you.</Empty>
    );
  return (
    <>
      {!read.ok && <Problem text={`Cannot read change request ${id}: ${read.error.detail}`} />}
      {last.current && (
        <Card
          latest={last.current}
          onDone={(...result) => {
            setWrites(writes + 1);
            onDone(...result);
          }}
        />
      )}
    </>
  );
}

/** Also reads the values that did not fit into the response. */
async function readRequest(id: number) {
  const read = await client.config.requests.get(id);
  if (!read.ok) return read;
  const filled = async (key: string, version: RecordedVersion): Promise<RecordedVersion> => {
    const { revision, missing } = version;
    if (missing !== "tooLarge" || revision === null) return version;
    const found = await versionAt(client, key, revision);
    return found.ok && found.value ? { revision, entry: found.value } : version;
  };
  const changes = read.value.changes.map(async ({ proposed, base, movedTo, ...change }) => ({
    ...change,
    proposed: await filled(stagedRoot + change.key, proposed),
    ...(base && { base: await filled(change.key, base) }),
    ...(movedTo && { movedTo: await filled(change.key, movedTo) }),
  }));
  return ok<ChangeRecord>({ ...read.value, changes: await Promise.all(changes) });
}

function Card({ latest, onDone }: Props & { readonly latest: ChangeRecord }) {
  const { id, state, proposer } = latest;
  const isOwn = proposer !== null && principalOf(proposer) === self.value?.principal;
  // The diff changes under a reviewer only when they ask for it.
  const [view] = useState({ shown: latest });
  const [, redraw] = useState({});
  const news = isOwn ? undefined : newsOf(view.shown, latest);
  if (news === undefined) view.shown = latest;
  const { shown } = view;
  const deciders = decidersOf(shown);
  const [question, setQuestion] = useState<Question>();
  const card = useRef<HTMLElement>(null);
  const showLatest = () => {
    view.shown = latest;
    redraw({});
    card.current?.focus();
  };
  return (
    <section class="card request" aria-label={`Change request ${id}`} tabIndex={-1} ref={card}>
      <h2>
        <a href={linkTo("review", "", { id: String(id) })}>Change request {id}</a>
        <StateBadge state={state} />
        <Badge>{counted(shown.size, "key")}</Badge>
        {state === "pending" && !latest.complete && <Badge tone="bad">incomplete</Badge>}
        {shown.outdated && <Badge tone="bad">out of date</Badge>}
      </h2>
      <Steps request={shown} />
      <Contents request={shown} />
      {news !== undefined ? (
        <>
          <NewsNotice news={news} latest={latest} />
          <div class="actions">
            <button type="button" onClick={showLatest}>
              Review the new version
            </button>
          </div>
        </>
      ) : (
        state === "pending" && (
          <>
            <Warnings request={shown} />
            {deciders && (
              <p class="soft note">
                <Text text={deciders} />
              </p>
            )}
            <Actions
              request={shown}
              isOwn={isOwn}
              onChoose={(action) => setQuestion({ action, shown })}
            />
          </>
        )
      )}
      {question !== undefined && (
        <Decision
          {...question}
          latest={latest}
          onDone={(text) => {
            setQuestion(undefined);
            onDone(text, question.action !== "Update");
          }}
          onCancel={() => setQuestion(undefined)}
        />
      )}
    </section>
  );
}

const stepNames = {
  proposed: "Proposed",
  amended: "Amended",
  refreshed: "Brought up to date",
  approved: "Approved",
  rejected: "Rejected",
  withdrawn: "Withdrawn",
  replaced: "Replaced",
} as const;

function Steps({ request }: { readonly request: ChangeRecord }) {
  return (
    <ol class="request-steps" aria-label="Steps">
      {request.steps.map(({ action, revision, by, at, comment }, index) => (
        <li key={index}>
          {stepNames[action]}{" "}
          {action === "replaced" && (
            <>
              with <a href={linkTo("review", "", { id: String(revision) })}>
                request {revision}
              </a>{" "}
            </>
          )}
          {by !== null && (
            <>
              by <Person author={by} />{" "}
            </>
          )}
          <Ago time={at} />
          {comment && (action === request.state || comment !== request.comment) && (
            <>
              :{" "}
              <span class="reason">
                <Text text={comment} />
              </span>
            </>
          )}
        </li>
      ))}
    </ol>
  );
}

function Actions(props: {
  readonly request: ChangeRecord;
  readonly isOwn: boolean;
  readonly onChoose: (action: Question["action"]) => void;
}) {
  const { request, isOwn, onChoose } = props;
  const { size, complete, changes } = request;
  const reasonId = useId();
  const removals = changes.map(({ key }) => ({ verb: "delete", name: stagedRoot + key }) as const);
  const rejectDenial = useDenial(removals);
  const approveDenial = useDenial([
    ...removals,
    ...changes.flatMap(({ key: name, deletes }) => [
      { verb: "read", name } as const,
      { verb: deletes ? "delete" : "write", name } as const,
    ]),
  ]);
  const hidden = complete && changes.length < size;
  const unread = changes.find(
    (change) =>
      change.state === "pending" && (absenceOf(replacedBy(change)) ?? absenceOf(change.proposed)),
  );
  const denial =
    (hidden ? `You may read only ${changes.length} of its ${size} keys.` : undefined) ??
    (isOwn ? "Another principal must approve your request." : approveDenial) ??
    (complete ? undefined : "It has lost a change. Its proposer must amend it.") ??
    (unread && `Cannot read the values of ${unread.key}.`);
  const amend = () => {
    // An amendment moves the base too, so it starts from the merged values.
    const drafted = changesOf(mergeOf(request).request);
    draft.value = new Map(drafted.map((change) => [change.key, change]));
    amending.value = request;
    const key = drafted[0]?.key ?? "";
    goTo("config", key, key.endsWith("/") ? { as: "key" } : {});
  };
  const amendDenial =
    draft.value.size > 0
      ? "Send or discard your draft first."
      : changes.some(({ state, proposed }) => state === "pending" && absenceOf(proposed))
        ? "A proposed value cannot be read."
        : undefined;
  return (
    <div class="actions">
      {!isOwn && (
        <>
          <Action denial={denial} reasonId={reasonId} isPrimary onClick={() => onChoose("Approve")}>
            {size === 1 ? "Approve" : `Approve all ${size}`}
          </Action>
          <Action
            denial={hidden ? denial : rejectDenial}
            reasonId={reasonId}
            onClick={() => onChoose("Reject")}
          >
            Reject
          </Action>
        </>
      )}
      {(isOwn || self.value?.principal === null) && (
        <>
          {complete && changes.some(({ movedTo }) => movedTo !== undefined) && (
            <button type="button" onClick={() => onChoose("Update")}>
              Bring up to date
            </button>
          )}
          <Action denial={amendDenial} onClick={amend}>
            Amend
          </Action>
          <button type="button" onClick={() => onChoose("Withdraw")}>
            Withdraw
          </button>
        </>
      )}
      <Denial id={reasonId} text={denial} />
    </div>
  );
}
