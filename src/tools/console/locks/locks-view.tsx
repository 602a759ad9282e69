import type { ComponentChildren } from "preact";
import type { Lock } from "../../../../openapi/client/index.ts";
import { base, client } from "../cluster.ts";
import { useCurrent } from "../countdown.tsx";
import { Badge, Loading } from "../design/labels.tsx";
import { useDenial } from "../design/permitted.tsx";
import { Table } from "../design/table.tsx";
import { fullPage, Pager, Search } from "../paging.tsx";
import { Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { currentUrl, linkTo } from "../routing.ts";
import { count, quoted } from "../words.ts";
import {
  cellsOf,
  type Holder,
  hasPrincipals,
  ownerOf,
  type Principals,
  PrincipalsNote,
  principalsOf,
} from "./holders.tsx";
import { LockDetail } from "./lock-detail.tsx";
import { Timeline } from "./timeline.tsx";
import { useHistory } from "./use-history.ts";

const limit = 50;
/** Holders listed for each lock. The rest are only counted. */
const holdersShown = 3;

export function LocksView() {
  const name = currentUrl.value.what;
  return name === "" ? <LockList /> : <LockDetail name={name} key={name} />;
}

function LockList() {
  const { q: prefix = "", after: cursor } = Object.fromEntries(currentUrl.value.parameters);
  const received = useCurrent(async () => {
    const page = await fullPage((next) => client.locks.list({ prefix, ...next }), limit, cursor);
    const shown = page.ok
      ? page.value.items.flatMap(({ holders }) => holders.slice(0, holdersShown))
      : [];
    return { page, principals: await principalsOf(shown) };
  }, `${cursor} ${prefix}`);
  const page = received?.value.page;
  const isPartial = useDenial([{ kind: "lock", verb: "read", prefix }]) !== undefined;
  return (
    <section>
      <h1>Locks</h1>
      <p class="soft">
        Locks that are held now. An election is a lock that its leader holds, and a group is a
        prefix with a lock for each member.
        {isPartial && " You see only the locks that you may read."}
      </p>
      <div class="toolbar">
        <Search label="Filter by prefix" />
      </div>
      {page === undefined && <Loading />}
      {page?.ok === false && <Problem text={`Cannot list the locks: ${page.error.detail}`} />}
      {page?.ok && page.value.items.length === 0 && (
        <NoLocks prefix={prefix} isPartial={isPartial} isFirstPage={!cursor} />
      )}
      {received && page?.ok && page.value.items.length > 0 && (
        <LockTable
          locks={page.value.items}
          principals={received.value.principals}
          atMs={received.atMs}
        />
      )}
      <div class="toolbar">
        <Pager next={page?.ok ? page.value.cursor : null} />
      </div>
      {page?.ok && prefix.endsWith("/") && (
        <PrefixTimeline prefix={prefix} locks={page.value.items} key={prefix} />
      )}
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold lock ls ${quoted(prefix)}`.replace(/ ''$/, "") },
          {
            name: "curl",
            text: `curl ${quoted(`${base}/v1/locks?prefix=${encodeURIComponent(prefix)}`)}`,
          },
          {
            name: "SDK",
            text: `const page = await client.locks.list({ prefix: ${JSON.stringify(prefix)} });`,
          },
        ]}
      />
    </section>
  );
}

function PrefixTimeline(props: { readonly prefix: string; readonly locks: readonly Lock[] }) {
  const { prefix, locks } = props;
  const history = useHistory({ prefix });
  return (
    <Timeline
      history={history}
      locks={locks}
      head="Lock"
      hasFigures={false}
      labelOf={({ name }) => name.slice(prefix.length) || prefix}
    />
  );
}

function NoLocks(props: {
  readonly prefix: string;
  readonly isPartial: boolean;
  readonly isFirstPage: boolean;
}) {
  const { prefix, isPartial, isFirstPage } = props;
  if (!isFirstPage) return <Empty>No locks are on this page.</Empty>;
  if (isPartial)
    return <Empty>No lock that you may read is held{prefix && " under this prefix"}.</Empty>;
  return prefix === "" ? (
    <Empty command="keyhold lock run reports/nightly -- node report.js">
      No locks are held. Run a command under a lock:
    </Empty>
  ) : (
    <Empty>
      No held lock has this prefix.{" "}
      <a href={linkTo("locks", prefix)}>Show the recent holders of {prefix}</a>
    </Empty>
  );
}

function LockTable(props: {
  readonly locks: readonly Lock[];
  readonly principals: Principals;
  readonly atMs: number;
}) {
  const cells = cellsOf(props.principals, props.atMs);
  const each = (cellOf: (holder: Holder) => ComponentChildren) => (lock: Lock) =>
    lock.holders.slice(0, holdersShown).map((holder) => (
      <div class="line" key={holder.fence}>
        {cellOf(holder)}
      </div>
    ));
  return (
    <>
      <Table
        label="Locks"
        items={props.locks}
        keyOf={({ name }) => name}
        columns={{
          Lock: ({ name, holders, delayMs }) => (
            <>
              <a href={linkTo("locks", name)}>{name}</a>
              {holders.some((holder) => holder.limit > 1) && <Badge>shared</Badge>}
              {holders.some(({ releaseAsked }) => releaseAsked) && (
                <Badge tone="warn">release requested</Badge>
              )}
              {delayMs !== undefined && <Badge tone="warn">lock-delay</Badge>}
            </>
          ),
          Holder: (lock) => (
            <>
              {each((holder) => <span title={ownerOf(holder)}>{ownerOf(holder)}</span>)(lock)}
              {lock.holders.length === 0 && <span class="soft">none</span>}
              {lock.holders.length > holdersShown && (
                <span class="soft">and {lock.holders.length - holdersShown} more</span>
              )}
            </>
          ),
          Principal: hasPrincipals() && each(cells.principal),
          "Held for": each(cells.held),
          "Expires in": each(cells.left),
          Waiters: ({ queueLength }) =>
            queueLength === 0 ? (
              <span class="soft">none</span>
            ) : (
              <Badge tone="warn">{count(queueLength)} waiting</Badge>
            ),
        }}
      />
      <PrincipalsNote />
    </>
  );
}
