import { useState } from "preact/hooks";
import { client } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { Ago, Loading } from "../design/labels.tsx";
import { Text } from "../design/text.tsx";
import { Pager } from "../paging.tsx";
import { Empty, Problem } from "../parts.tsx";
import { currentUrl, goTo, linkTo } from "../routing.ts";
import { ChangeRequestByline } from "./byline.tsx";
import { ChangeRequestCard, ChangeRequestCards } from "./card.tsx";
import { StateBadge } from "./state-badge.tsx";

const limit = 25;

export function ChangeRequestsView() {
  const { what: prefix, parameters } = currentUrl.value;
  const id = Number(parameters.get("id")) || undefined;
  const isDecided = id === undefined && parameters.get("state") === "decided";
  const subject = `${id} ${prefix} ${isDecided}`;
  const [done, setDone] = useState({ count: 0, text: "", subject });
  const onDone = (text: string) => {
    setDone(({ count }) => ({ count: count + 1, text, subject }));
    // The focused button is about to be removed.
    document.getElementById("main")?.focus();
  };
  const tab = (title: string, isCurrent: boolean, query = {}) => (
    <a href={linkTo("review", prefix, query)} aria-current={isCurrent ? "page" : undefined}>
      {title}
    </a>
  );
  return (
    <section>
      <h1>Review</h1>
      <p class="soft">A second principal approves or rejects each change request as a whole.</p>
      <nav class="tabs" aria-label="Change requests">
        {tab("Waiting", id === undefined && !isDecided)}
        {tab("Decided", isDecided, { state: "decided" })}
      </nav>
      {id === undefined && (
        <form
          class="toolbar"
          onSubmit={(event) => {
            event.preventDefault();
            const entered = String(new FormData(event.currentTarget).get("prefix"));
            goTo("review", entered, isDecided ? { state: "decided" } : {});
          }}
        >
          <input
            id="search"
            name="prefix"
            aria-label="Prefix"
            placeholder="Prefix, such as prod/"
            defaultValue={prefix}
            key={prefix}
          />
          <button type="submit">Filter</button>
        </form>
      )}
      <div role="status">
        {done.text !== "" && done.subject === subject && <p class="notice">{done.text}</p>}
      </div>
      {id !== undefined ? (
        <ChangeRequestCard id={id} onDone={onDone} key={id} />
      ) : isDecided ? (
        <Decided prefix={prefix} cursor={parameters.get("after")} key={prefix} />
      ) : (
        <Waiting prefix={prefix} writes={done.count} onDone={onDone} key={prefix} />
      )}
    </section>
  );
}

function Waiting(props: {
  readonly prefix: string;
  readonly writes: number;
  readonly onDone: (text: string) => void;
}) {
  const { prefix, writes, onDone } = props;
  const page = usePolled(() => client.config.requests.list({ prefix, limit }), `${writes}`)?.value;
  if (page === undefined) return <Loading />;
  return (
    <>
      {!page.ok && <Problem text={`Cannot list the change requests: ${page.error.detail}`} />}
      <ChangeRequestCards
        ids={page.ok ? page.value.items.map(({ id }) => id) : []}
        onDone={onDone}
      />
      {page.ok && page.value.items.length === 0 && page.value.cursor === null && (
        <Empty>No changes are waiting.</Empty>
      )}
      {page.ok && page.value.cursor !== null && (
        <p class="soft note">
          {page.value.total} requests are waiting. Decide these, or filter by prefix.
        </p>
      )}
    </>
  );
}

function Decided({ prefix, cursor }: { readonly prefix: string; readonly cursor: string | null }) {
  const page = usePolled(
    () =>
      client.config.requests.records({
        state: "decided",
        prefix,
        limit,
        ...(cursor && { cursor }),
      }),
    `${cursor}`,
  )?.value;
  if (page === undefined) return <Loading />;
  if (!page.ok) return <Problem text={`Cannot list the change requests: ${page.error.detail}`} />;
  const { items, cursor: next } = page.value;
  return (
    <>
      {items.length === 0 && next === null && <Empty>No decided requests are kept.</Empty>}
      {items.map(({ id, state, size, keys, proposer, comment, decidedBy, reason, updatedAt }) => (
        <section class="card request" aria-label={`Change request ${id}`} key={id}>
          <h2>
            <a href={linkTo("review", "", { id: String(id) })}>Change request {id}</a>
            <StateBadge state={state} />
          </h2>
          <p>
            <code>
              <Text text={keys[0] ?? ""} />
            </code>
            {size > 1 && ` and ${size - 1} more`}
          </p>
          <p class="byline">
            <ChangeRequestByline review={{ state, proposer, comment, decidedBy, reason }} />
            <span class="soft">
              <Ago time={updatedAt} />
            </span>
          </p>
        </section>
      ))}
      <div class="toolbar">
        <Pager next={next} />
      </div>
    </>
  );
}
