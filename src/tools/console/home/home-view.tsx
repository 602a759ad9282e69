/** The first screen: what needs the caller, what changed, and a way into the keys. */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { ConnectedClient, Job } from "../../../../openapi/client/index.ts";
import type { ChangeRecordSummary } from "../../../../openapi/generated/types.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { isReserved } from "../../../core/machine/rule-keys.ts";
import {
  clientName,
  distinctClients,
  listClients,
  missingText,
  rejectionsByKey,
  someOf,
} from "../../shared/doctor/client-list.ts";
import { type Feed, followFeed } from "../activity/feed.ts";
import { byRevision, defaultFilter } from "../activity/filter.ts";
import { Revisions } from "../activity/revisions.tsx";
import { client } from "../cluster.ts";
import { useCurrent } from "../countdown.tsx";
import { useFollowed } from "../design/hooks.ts";
import { Ago, Badge, Loading } from "../design/labels.tsx";
import { granted, homeFolder, mayRead, useDenial, viewDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Text } from "../design/text.tsx";
import { HealthDetail } from "../jobs/labels.tsx";
import { PausedJobRow } from "../jobs/pause.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { Empty, Problem } from "../parts.tsx";
import { goTo, linkTo } from "../routing.ts";
import { count, counted } from "../words.ts";
import { changeRequestsToReview, ownChangeRequests } from "./attention.ts";

const periodMs = 5_000;
/** Each list of clients queries every member. */
const clientsPeriodMs = 10_000;
const rowsMax = 4;
const pagesMax = 5;
const keysMax = 12;
const revisionsMax = 10;

type Read<Value> = Result<Value, { readonly detail: string }>;
/** `isPartial`: more pages follow, which were not read. */
type Listed<Item> = { readonly items: readonly Item[]; readonly isPartial: boolean };

export function HomeView() {
  const hasKeys = mayRead("config");
  return (
    <div class="home">
      <h1>Overview</h1>
      <div class="home-top">
        <Attention />
        {hasKeys && <Keys />}
      </div>
      {hasKeys && <RecentChanges />}
    </div>
  );
}

/** Polls up to `pagesMax` pages of a list. The list is empty for a caller that may not read it. */
function useListed<Item>(
  isAllowed: boolean,
  read: (next: {
    readonly cursor?: string;
  }) => Promise<Read<{ readonly items: readonly Item[]; readonly cursor: string | null }>>,
): Read<Listed<Item>> | undefined {
  const list = async (): Promise<Read<Listed<Item>>> => {
    const items: Item[] = [];
    let cursor: string | null = null;
    for (let pages = 0; isAllowed && pages < pagesMax; pages++) {
      const page = await read(cursor === null ? {} : { cursor });
      if (!page.ok) return page;
      items.push(...page.value.items);
      cursor = page.value.cursor;
      if (cursor === null) break;
    }
    return ok({ items, isPartial: cursor !== null });
  };
  return useCurrent(list, `${isAllowed} ${granted().principal}`, periodMs)?.value;
}

function itemsOf<Item>(read: Read<Listed<Item>> | undefined): readonly Item[] {
  return read?.ok ? read.value.items : [];
}

function Attention() {
  const caller = granted();
  const { principal } = caller;
  const [hasReview, hasKeys, hasJobs] = [!viewDenial("review"), mayRead("config"), mayRead("lock")];
  const { requests } = client.config;
  const pending = useListed(hasReview, (next) =>
    requests.records({ state: "pending", limit: 100, ...next }),
  );
  const decided = useListed(hasReview && principal !== null, async () => {
    const page = await requests.records({ state: "decided", proposer: principal ?? "", limit: 20 });
    return page.ok ? ok({ items: page.value.items, cursor: null }) : page;
  });
  const rollouts = useListed(hasKeys, (next) =>
    client.config.list({ rolloutsOnly: true, ...next }),
  );
  const jobs = useListed(hasJobs, (next) => client.jobs.list({ limit: 100, ...next }));
  const clients = useCurrent(
    async () => (hasKeys ? listClients(client, { prefix: "" }) : undefined),
    `${hasKeys} ${principal}`,
    clientsPeriodMs,
  )?.value;
  const rejections = clients?.ok ? [...rejectionsByKey(distinctClients(clients.value))] : [];
  const missing = clients?.ok ? clients.value.missing : [];
  const isNarrowed = useDenial([
    ...(hasKeys ? [{ verb: "read" } as const] : []),
    ...(hasJobs ? [{ kind: "lock", verb: "read" } as const] : []),
  ]);
  const reads = Object.entries({ "change requests": pending, decisions: decided, rollouts, jobs });

  const toReview = changeRequestsToReview(itemsOf(pending), caller);
  const own = ownChangeRequests([...itemsOf(pending), ...itemsOf(decided)], caller, Date.now());
  const failing = itemsOf(jobs).filter(({ health }) => health !== "ok");
  const isClear = (read: Read<Listed<unknown>> | undefined, found: readonly unknown[]) =>
    read?.ok && !read.value.isPartial && found.length === 0;
  const allClear = [
    hasReview && isClear(pending, toReview) && "No request waits for your review.",
    hasKeys && isClear(rollouts, itemsOf(rollouts)) && "No rollout is running.",
    hasJobs && isClear(jobs, failing) && "No job is failing.",
    clients?.ok && missing.length + rejections.length === 0 && "No client rejects a value.",
  ].filter(Boolean);
  return (
    <div class="home-attention">
      {reads.map(([name, read]) => (
        <Problem
          text={read?.ok === false ? `Cannot list the ${name}: ${read.error.detail}` : undefined}
          key={name}
        />
      ))}
      {clients?.ok === false && (
        <Problem text={`Cannot list the clients: ${clients.error.detail}`} />
      )}
      <Panel title="Rejected values" more={linkTo("clients")}>
        {rejections.map(([key, by]) => (
          <RejectionRow name={key} by={by} key={key ?? ""} />
        ))}
      </Panel>
      <Panel title="To review" more={linkTo("review")}>
        {toReview.map((request) => (
          <RequestRow request={request} isOwn={false} key={request.id} />
        ))}
      </Panel>
      <Panel title="Failing jobs" more={linkTo("jobs")}>
        {failing.map((job) => (
          <JobRow job={job} key={job.name} />
        ))}
      </Panel>
      <Panel title="Paused jobs" more={linkTo("jobs")}>
        {itemsOf(jobs).flatMap((job) =>
          job.paused ? <PausedJobRow name={job.name} pause={job.paused} key={job.name} /> : [],
        )}
      </Panel>
      <Panel title="Your requests" more={linkTo("review")}>
        {own.map((request) => (
          <RequestRow request={request} isOwn key={request.id} />
        ))}
      </Panel>
      <Panel title="Running rollouts" more={linkTo("rollouts")}>
        {itemsOf(rollouts).map(({ key, rollout, updatedAt }) => (
          <li key={key}>
            <KeyLink name={key} />
            <span class="soft">
              {rollout?.percent}% of clients. Step {(rollout?.step ?? 0) + 1} of{" "}
              {rollout?.steps.length} began <Ago time={updatedAt} />
            </span>
          </li>
        ))}
      </Panel>
      {(reads.some(([, read]) => read === undefined) || (hasKeys && !clients)) && <Loading />}
      {missing.map((member) => (
        <p class="soft" key={member.node}>
          {missingText(member)}.
        </p>
      ))}
      {reads.map(
        ([name, read]) =>
          read?.ok &&
          read.value.isPartial && (
            <p class="soft" key={name}>
              Only {count(read.value.items.length)} of the {name} were checked.
            </p>
          ),
      )}
      {allClear.length > 0 && (
        <p class="all-clear">
          {allClear.join(" ")}
          {isNarrowed && " This covers only what you may read."}
        </p>
      )}
    </div>
  );
}

/** The first rows of a list, or nothing if it is empty. `more` is the URL of the whole list. */
function Panel(props: {
  readonly title: string;
  readonly more: string;
  readonly children: readonly ComponentChildren[];
}) {
  const { title, more, children: rows } = props;
  const [isWhole, setWhole] = useState(false);
  if (rows.length === 0) return null;
  return (
    <section class="panel" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <a href={more}>See all</a>
      </header>
      <ul>{isWhole ? rows : rows.slice(0, rowsMax)}</ul>
      {rows.length > rowsMax && (
        <button
          type="button"
          class="plain"
          aria-expanded={isWhole}
          onClick={() => setWhole(!isWhole)}
        >
          {isWhole ? "Show fewer" : `Show ${count(rows.length - rowsMax)} more`}
        </button>
      )}
    </section>
  );
}

const tones = { pending: "warn", approved: "good" } as const;

function RequestRow(props: { readonly request: ChangeRecordSummary; readonly isOwn: boolean }) {
  const { id, state, keys, size, proposer, comment, decidedBy, reason, updatedAt } = props.request;
  const [by, text] =
    state === "pending" ? [!props.isOwn && proposer, comment] : [decidedBy, reason];
  return (
    <li>
      <span>
        <a class="key-link" href={linkTo("review", "", { id: String(id) })}>
          <Text text={keys[0] ?? `Request ${id}`} />
          {size > 1 && ` and ${counted(size - 1, "more key")}`}
        </a>
        {props.isOwn && (
          <Badge tone={state === "pending" || state === "approved" ? tones[state] : "bad"}>
            {state}
          </Badge>
        )}
        {props.request.outdated && <Badge tone="bad">out of date</Badge>}
      </span>
      {text && (
        <span class="remark">
          <Text text={text} />
        </span>
      )}
      <span class="soft">
        {by && (
          <>
            by <Person author={by} />,{" "}
          </>
        )}
        <Ago time={updatedAt} />
      </span>
    </li>
  );
}

/** Without `name`, the clients that could name no key. */
function RejectionRow(props: {
  readonly name: string | undefined;
  readonly by: readonly ConnectedClient[];
}) {
  const { name, by } = props;
  return (
    <li>
      {name === undefined ? <span>The config as a whole</span> : <KeyLink name={name} />}
      <span class="remark">
        Rejected by {counted(by.length, "client")}: <Text text={someOf(by.map(clientName))} />
      </span>
    </li>
  );
}

function JobRow({ job }: { readonly job: Job }) {
  const { name, health, runs } = job;
  // A cancelled run does not make a job fail.
  const error = health === "failing" && !runs[0]?.cancelled && runs[0]?.error;
  return (
    <li>
      <span>
        <a class="key-link" href={linkTo("jobs", name)}>
          <Text text={name} />
        </a>
        <Badge tone="bad">{health}</Badge>
      </span>
      <span class="remark">{error ? <Text text={error} /> : <HealthDetail job={job} />}</span>
    </li>
  );
}

/** The top of the caller's own folder. It polls, so that the page holds only one watch. */
function Keys() {
  const prefix = homeFolder();
  const page = useCurrent(
    () => client.config.list({ prefix, delimiter: "/", keysOnly: true, limit: 2 * keysMax }),
    prefix,
    periodMs,
  )?.value;
  const { prefixes = [], items = [] } = page?.ok ? page.value : {};
  const rows = [
    ...prefixes.map((path) => ({ path, as: {} })),
    ...items.map(({ key }) => ({ path: key, as: key.endsWith("/") ? { as: "key" } : {} })),
  ].filter(({ path }) => !isReserved(path));
  const readsAll = useDenial([{ verb: "read" }]) === undefined;
  const hasMore = rows.length > keysMax || (page?.ok && page.value.cursor !== null);
  return (
    <section class="panel home-keys" aria-label="Keys">
      <header>
        <h2>Keys</h2>
        <a href={linkTo("config", prefix)}>{hasMore ? "More" : "Browse"}</a>
      </header>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          goTo("config", prefix, { q: String(new FormData(event.currentTarget).get("q")) });
        }}
      >
        <input
          type="search"
          id="search"
          name="q"
          placeholder="Search names and values"
          aria-label="Search names and values"
          maxLength={256}
        />
      </form>
      {page === undefined && <Loading />}
      {page?.ok === false && <Problem text={`Cannot list the keys: ${page.error.detail}`} />}
      {page?.ok && rows.length === 0 && !hasMore && (
        <Empty>
          {readsAll ? "There are no keys yet." : "There are no keys that you may read."}{" "}
          <a href={linkTo("config", prefix)}>Create or import some.</a>
        </Empty>
      )}
      <ul>
        {rows.slice(0, keysMax).map(({ path, as }) => (
          <li key={path}>
            <a class="key-link" href={linkTo("config", path, as)} data-testid={`key-${path}`}>
              <Text text={path} />
            </a>
          </li>
        ))}
      </ul>
    </section>
  );
}

function RecentChanges() {
  const { state, problem } = useFollowed<Feed>(
    (show, signal) =>
      followFeed({ filter: defaultFilter(), itemsMax: 150, sample: true }, show, signal),
    "",
  );
  const groups = byRevision(state?.items ?? []).slice(0, revisionsMax);
  return (
    <section class="home-changes" aria-label="Recent changes">
      <header>
        <h2>Recent changes</h2>
        <a href={linkTo("activity")}>All activity</a>
      </header>
      <Problem text={problem} />
      {!state?.isLive && problem === undefined && <Loading />}
      {state?.isLive && groups.length === 0 && (
        <p class="soft">
          {state.hasMore ? "Activity lists the earlier changes." : "No changes in the last 7 days."}
        </p>
      )}
      <Revisions groups={groups} isBrief linkOf={(author) => linkTo("activity", "", { author })} />
    </section>
  );
}
