import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import type { Lock } from "../../../../openapi/client/index.ts";
import { client } from "../cluster.ts";
import { Elapsed, Remaining, useCurrent } from "../countdown.tsx";
import { Badge, Loading } from "../design/labels.tsx";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { Table } from "../design/table.tsx";
import { EquivalentCommands, Problem } from "../parts.tsx";
import { linkTo } from "../routing.ts";
import { count, quoted } from "../words.ts";
import {
  cellsOf,
  type Holder,
  hasPrincipals,
  LeaseLink,
  ownerOf,
  type Principals,
  PrincipalsNote,
  principalsOf,
} from "./holders.tsx";
import { Done } from "./interruptions.tsx";
import { AskDialog, BreakDialog } from "./lock-dialogs.tsx";
import { Timeline } from "./timeline.tsx";
import { type History, useHistory } from "./use-history.ts";

type Shown = {
  readonly lock: Lock;
  readonly principals: Principals;
  readonly atMs: number;
};

/** A lock's holders, waiters and history. */
export function LockDetail({ name }: { readonly name: string }) {
  const received = useCurrent(async () => {
    const lock = await client.locks.inspect(name);
    return {
      lock,
      principals: await principalsOf(lock.ok ? [...lock.value.holders, ...lock.value.queue] : []),
    };
  }, name);
  const history = useHistory({ key: name });
  const read = received?.value.lock;
  const shown =
    received && read?.ok ? { ...received.value, lock: read.value, atMs: received.atMs } : undefined;
  const holders = shown?.lock.holders ?? [];
  const denial = useDenial([{ kind: "lock", verb: "break", name }]);
  const reasonId = useId();
  const [dialog, setDialog] = useState<"ask" | Holder>();
  const [done, setDone] = useState<readonly string[]>();
  const close = (lines?: readonly string[]) => {
    setDialog(undefined);
    setDone(lines);
  };
  const button = (opens: "ask" | Holder, text: string, label?: string) => (
    <Action
      denial={denial}
      reasonId={reasonId}
      {...(label !== undefined && { label, isPlain: true })}
      onClick={() => {
        setDone(undefined);
        setDialog(opens);
      }}
    >
      {text}
    </Action>
  );
  const breakInRow = (holder: Holder) =>
    button(holder, "Break", `Break the hold with fence ${holder.fence}`);
  return (
    <article class="entry">
      <nav class="crumbs" aria-label="Parent view">
        <a href={linkTo("locks")}>All locks</a>
      </nav>
      <header>
        <h1 class="key">{name}</h1>
        {holders[0] !== undefined && (
          <div class="actions">
            <Denial id={reasonId} text={denial} />
            {button("ask", "Request release")}
            {holders.length === 1 && button(holders[0], "Break")}
          </div>
        )}
      </header>
      <Done lines={done} />
      {read === undefined && <Loading />}
      {read?.ok === false && <Problem text={`Cannot read the lock: ${read.error.detail}`} />}
      {shown && (
        <>
          <Holders {...shown} actions={breakInRow} />
          {shown.lock.queue.length > 0 && <Waiters {...shown} history={history} />}
          {shown.lock.holders.length > 0 && <PrincipalsNote />}
          <Timeline
            history={history}
            locks={[shown.lock]}
            head="Owner"
            labelOf={(attempt) => attempt.owner}
          />
        </>
      )}
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold lock show ${quoted(name)}` },
          {
            name: "SDK",
            text: `const lock = await client.locks.inspect(${JSON.stringify(name)});`,
          },
        ]}
      />
      {dialog === "ask" && <AskDialog name={name} onClose={close} />}
      {typeof dialog === "object" && <BreakDialog name={name} holder={dialog} onClose={close} />}
    </article>
  );
}

/** `actions` is used only for several holders. A single one has its button in the header. */
function Holders(props: Shown & { readonly actions: (holder: Holder) => ComponentChildren }) {
  const { lock, principals, atMs, actions } = props;
  const { holders, delayMs } = lock;
  const cells = cellsOf(principals, atMs);
  const limit = Math.min(...holders.map((holder) => holder.limit));
  return (
    <section class="part queue">
      <h2>
        Holders
        {holders.length > 0 && limit > 1 && (
          <Badge>
            {holders.length} of {limit}
          </Badge>
        )}
      </h2>
      {delayMs !== undefined && (
        <p class="notice">
          A hold was lost. Its lock-delay ends in{" "}
          <Remaining remainingMs={delayMs} requestedAtMs={atMs} />
        </p>
      )}
      {holders.length === 0 && delayMs === undefined && <p class="soft">The lock is free.</p>}
      {holders.length > 0 && (
        <Table
          label="Holders"
          items={holders}
          keyOf={({ fence }) => fence}
          columns={{
            Owner: (holder) => (
              <>
                {ownerOf(holder)}
                {holder.releaseAsked && <Badge tone="warn">release requested</Badge>}
              </>
            ),
            Principal: hasPrincipals() && cells.principal,
            Lease: ({ leaseId }) => <LeaseLink leaseId={leaseId} />,
            Fence: ({ fence }) => fence,
            "Held for": cells.held,
            "Expires in": cells.left,
          }}
          {...(holders.length > 1 && { actions })}
        />
      )}
    </section>
  );
}

function Waiters({
  lock: { queue, queueLength },
  principals,
  atMs,
  history,
}: Shown & { readonly history: History }) {
  const queuedAt = new Map(history.attempts?.map(({ ticket, queuedAtMs }) => [ticket, queuedAtMs]));
  return (
    <section class="part queue">
      <h2>
        Waiters
        <Badge>{count(queueLength)}</Badge>
      </h2>
      <Table
        label="Waiters"
        items={queue}
        keyOf={({ ticket }) => ticket}
        columns={{
          Owner: ownerOf,
          Principal: hasPrincipals() && cellsOf(principals, atMs).principal,
          Lease: ({ leaseId }) => <LeaseLink leaseId={leaseId} />,
          Position: ({ position }) => position,
          Waited: ({ ticket }) => {
            const sinceMs = queuedAt.get(ticket);
            if (sinceMs !== undefined) return <Elapsed sinceMs={sinceMs} />;
            return <span class="soft">{ticket < (history.from ?? 0) ? "unknown" : "–"}</span>;
          },
          "Times out in": ({ remainingMs }) => (
            <Remaining remainingMs={remainingMs} requestedAtMs={atMs} />
          ),
        }}
      />
      {queueLength > queue.length && <p class="soft note">Showing the first {queue.length}.</p>}
    </section>
  );
}
