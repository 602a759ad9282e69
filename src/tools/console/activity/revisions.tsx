/** Changes by day and revision, for Activity and the first screen. */
import { type ComponentChildren, Fragment } from "preact";
import { useState } from "preact/hooks";
import type { WatchEvent } from "../../../../openapi/client/index.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { nameOf } from "../../../core/machine/caller.ts";
import { ChangeRequestByline } from "../change-requests/byline.tsx";
import { Badge } from "../design/labels.tsx";
import { Person } from "../design/person.tsx";
import { Text } from "../design/text.tsx";
import { clock, count, moment } from "../words.ts";
import { ChangeLine, OverrideNote } from "./change-line.tsx";
import type { Group, KeyChange } from "./filter.ts";

/** The buttons of a change: at the end of its line, and below its diff. */
export type Buttons = {
  readonly action?: ComponentChildren;
  readonly children?: ComponentChildren;
};

type Shared = {
  /** For a section of another view: fewer lines, no revision numbers, and lower headings. */
  readonly isBrief?: boolean;
  /** The URL of an author's changes. */
  readonly linkOf: (author: string) => string;
  readonly buttonsOf?: (change: KeyChange) => Buttons;
};

export function Revisions({ groups, ...shared }: Shared & { readonly groups: readonly Group[] }) {
  const dayOf = (group: Group | undefined) => group && moment(group[0].at).split(",")[0];
  const Heading = shared.isBrief ? "h3" : "h2";
  return (
    <>
      {groups.map((group, index) => (
        <Fragment key={group[0].revision}>
          {dayOf(group) !== dayOf(groups[index - 1]) && (
            <Heading class="day">{dayOf(group)}</Heading>
          )}
          <Revision items={group} {...shared} key="revision" />
        </Fragment>
      ))}
    </>
  );
}

/** The changes that one write made. A single change shares its line with the byline. */
function Revision({ items, isBrief, linkOf, buttonsOf }: Shared & { readonly items: Group }) {
  const [isWhole, setWhole] = useState(false);
  const linesMax = isBrief ? 3 : 6;
  const { revision, at } = items[0];
  const changes = items.filter((item) => item.kind !== "other");
  const isSingle = items.length === 1 && changes.length === 1;
  const author = changes.find((change) => change.author !== null)?.author ?? undefined;
  const comments = new Set(changes.flatMap((change) => commentOf(change) ?? []));
  const decision = changes.find(({ review }) => review?.decidedBy)?.review;
  const byline = (
    <p class="byline">
      {decision !== undefined && (
        <ChangeRequestByline
          review={comments.size > 1 ? { ...decision, comment: null } : decision}
        />
      )}
      {author !== undefined && decision === undefined && (
        <a href={linkOf(nameOf(author))} title="Show only this author's changes">
          <Person author={author} />
        </a>
      )}
      {comments.size === 1 && decision === undefined && (
        <span>
          <Text text={[...comments].join("")} />
        </span>
      )}
      <OverrideNote override={changes.find(({ override }) => override)?.override} />
      {!isBrief && <span class="soft revision-number">revision {count(revision)}</span>}
    </p>
  );
  return (
    <article class="revision-entry" aria-label={`Revision ${revision}`}>
      <time dateTime={at}>{clock(at)}</time>
      <div>
        {!isSingle && byline}
        <ul class="change-lines">
          {items
            .slice(0, isWhole ? undefined : linesMax)
            .map((item) =>
              item.kind === "other" ? (
                <EventLine event={item.event} key={item.index} />
              ) : (
                <ChangeLine
                  change={item}
                  showsKey
                  comment={comments.size > 1 ? commentOf(item) : undefined}
                  byline={isSingle && byline}
                  {...buttonsOf?.(item)}
                  key={item.key}
                />
              ),
            )}
        </ul>
        {items.length > linesMax && (
          <button
            type="button"
            class="plain"
            aria-expanded={isWhole}
            onClick={() => setWhole(!isWhole)}
          >
            {isWhole ? "Show fewer" : `Show ${count(items.length - linesMax)} more`}
          </button>
        )}
      </div>
    </article>
  );
}

function commentOf(change: KeyChange): string | undefined {
  return (change.kind === "configPut" && change.comment) || undefined;
}

type Words = readonly [verb: string, subject: string, rest: string];

/** A lock or membership event in one line. */
function EventLine({ event }: { readonly event: WatchEvent }) {
  const [verb, subject, rest] = wordsOf(event);
  return (
    <li class="change-line">
      <span class="change-verb">
        <Badge>{verb}</Badge>
      </span>
      <div class="change-text">
        <code>{subject}</code> <span class="soft">{rest}</span>
      </div>
    </li>
  );
}

function wordsOf(event: WatchEvent): Words {
  switch (event.kind) {
    case "lockGranted":
      return ["locked", event.name, `by ${event.owner ?? event.leaseId}, fence ${event.fence}`];
    case "lockReleased":
      return [
        event.reason === "broken" ? "broken" : "released",
        event.name,
        event.reason === "leaseEnded" ? "because its lease expired or was revoked" : "",
      ];
    case "lockReleaseAsked":
      return [
        "requested",
        event.name,
        `should be released${event.by === null ? "" : `, says ${nameOf(event.by)}`}`,
      ];
    case "lockUpdated":
      return [
        "updated",
        event.name,
        `held by ${event.owner ?? event.leaseId}, fence ${event.fence}`,
      ];
    case "lockQueued":
      return ["queued", event.name, `${event.owner ?? event.leaseId} is waiting`];
    case "lockDequeued":
      return ["dequeued", event.name, `ticket ${event.ticket}`];
    case "memberAdded":
      return ["added", event.id, event.learner ? "as a learner" : ""];
    case "memberPromoted":
      return ["promoted", event.id, "to a voter"];
    case "memberRemoved":
      return ["removed", event.id, ""];
    default: {
      // A page can stay open across a node upgrade, and then receive unknown kinds.
      const { kind, ...fields } = event;
      return ["event", kind, exactJson.stringify(fields).slice(0, 160)];
    }
  }
}
