import { client } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { Loading } from "../design/labels.tsx";
import { cellsOf, hasPrincipals, LeaseLink, PrincipalsNote, principalsOf } from "../locks/holders.tsx";
import { Table } from "../locks/table.tsx";
import { Timeline } from "../locks/timeline.tsx";
import { useHistory } from "../locks/use-history.ts";
import { Pager } from "../paging.tsx";
import { Problem, Ways } from "../parts.tsx";
import { linkTo, place } from "../place.ts";
import { quoted } from "../words.ts";

const limit = 50;

/** A group's members, each of which holds a lock under the group's name. */
export function Group({ name }: { readonly name: string }) {
  const prefix = `${name}/`;
  const cursor = place.value.parameters.get("after");
  const received = usePolled(async () => {
    const page = await client.locks.list({ prefix, limit, ...(cursor && { cursor }) });
    const members = page.ok
      ? page.value.items.flatMap(({ name: lock, holders: [first] }) => (first ? [{ ...first, lock }] : []))
      : [];
    return { page, members, principals: await principalsOf(members) };
  }, `${cursor}`);
  const history = useHistory({ prefix });
  const { page, members = [], principals } = received?.value ?? {};
  const cells = received && principals && cellsOf(principals, received.atMs);
  return (
    <article class="entry">
      <nav class="crumbs" aria-label="Parent view">
        <a href={linkTo("elections")}>All groups</a>
      </nav>
      <h1 class="key">{name}</h1>
      <section class="part">
        <h2>Members</h2>
        {page === undefined && <Loading />}
        {page?.ok === false && <Problem text={`Cannot list the members: ${page.error.detail}`} />}
        {page?.ok && members.length === 0 && <p class="soft">The group has no members.</p>}
        {cells && members.length > 0 && (
          <>
            <Table
              label="Members"
              items={members}
              keyOf={({ lock }) => lock}
              columns={{
                Member: ({ lock }) => <a href={linkTo("locks", lock)}>{lock.slice(prefix.length) || lock}</a>,
                About: ({ owner }) => owner ?? <span class="soft">–</span>,
                Principal: hasPrincipals() && cells.principal,
                Lease: ({ leaseId }) => <LeaseLink leaseId={leaseId} />,
                "Member for": cells.held,
                "Expires in": cells.left,
              }}
            />
            <PrincipalsNote />
          </>
        )}
        <div class="toolbar">
          <Pager next={page?.ok ? page.value.cursor : null} />
        </div>
      </section>
      {page?.ok && (
        <Timeline
          history={history}
          locks={page.value.items}
          head="Member"
          hasFigures={false}
          labelOf={(attempt) => attempt.name.slice(prefix.length) || prefix}
        />
      )}
      <Ways
        title="Do the same with"
        ways={[
          { name: "keyhold", text: `keyhold group ls ${quoted(name)}` },
          { name: "SDK", text: `const members = await client.groups.members(${JSON.stringify(name)});` },
        ]}
      />
    </article>
  );
}
