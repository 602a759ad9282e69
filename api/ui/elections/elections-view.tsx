import type { Lock } from "../../../openapi/client/index.ts";
import { client } from "../cluster.ts";
import { Elapsed, usePolled } from "../countdown.tsx";
import { Loading } from "../design/labels.tsx";
import { ownerOf } from "../locks/holders.tsx";
import { LockDetail } from "../locks/lock-detail.tsx";
import { Table } from "../locks/table.tsx";
import { Search } from "../paging.tsx";
import { Empty, Problem } from "../parts.tsx";
import { linkTo, place } from "../place.ts";
import { count } from "../words.ts";
import { Group } from "./group.tsx";
import { likelyElections, likelyGroups } from "./likely.ts";

const limit = 500;
const membersNamed = 5;

/** `#elections/NAME` is an election, unless `as=group` selects the group of that name. */
export function ElectionsView() {
  const { what: name, parameters } = place.value;
  if (name === "") return <Overview prefix={parameters.get("q") ?? ""} />;
  return parameters.get("as") === "group" ? (
    <Group name={name} key={name} />
  ) : (
    <LockDetail name={name} kind="election" key={name} />
  );
}

function Overview({ prefix }: { readonly prefix: string }) {
  const page = usePolled(() => client.locks.list({ prefix, limit }), prefix)?.value;
  return (
    <section>
      <h1>Elections and groups</h1>
      <p class="soft">
        Both are stored as locks, so these lists can include ordinary locks. To open one that is not listed, type its name.
      </p>
      <div class="toolbar">
        <Search label="Name or prefix" />
      </div>
      {prefix !== "" && (
        <p class="notice">
          <a href={linkTo("elections", prefix)}>Open the election {prefix}</a>
          <a href={linkTo("elections", prefix.replace(/(.)\/$/, "$1"), { as: "group" })}>Open the group {prefix}</a>
        </p>
      )}
      {page === undefined && <Loading />}
      {page?.ok === false && <Problem text={`Cannot list the locks: ${page.error.detail}`} />}
      {page?.ok && <Elections locks={page.value.items} prefix={prefix} />}
      {page?.ok && <Groups locks={page.value.items} />}
      {page?.ok && page.value.cursor !== null && (
        <p class="soft note">Only the first {count(page.value.items.length)} locks were examined. Type a prefix to see others.</p>
      )}
    </section>
  );
}

function Elections({ locks, prefix }: { readonly locks: readonly Lock[]; readonly prefix: string }) {
  const elections = likelyElections(locks, prefix);
  return (
    <section class="part">
      <h2>Elections</h2>
      <p class="soft">Exclusive locks whose name has no slash{prefix !== "" && " after the prefix"}.</p>
      {elections.length === 0 ? (
        <Empty command="keyhold elect run scheduler -- node scheduler.js">None found. Run a program as a leader:</Empty>
      ) : (
        <Table
          label="Elections"
          items={elections}
          keyOf={({ name }) => name}
          columns={{
            Election: ({ name }) => <a href={linkTo("elections", name)}>{name}</a>,
            Leader: ({ holders: [leader] }) => leader && ownerOf(leader),
            "Leading for": ({ holders: [leader] }) => leader && <Elapsed sinceMs={Date.parse(leader.grantedAt)} />,
            Candidates: ({ queueLength }) => count(queueLength + 1),
          }}
        />
      )}
    </section>
  );
}

function Groups({ locks }: { readonly locks: readonly Lock[] }) {
  const groups = likelyGroups(locks);
  return (
    <section class="part">
      <h2>Groups</h2>
      <p class="soft">Prefixes with several exclusive locks and no waiters.</p>
      {groups.length === 0 ? (
        <Empty command="keyhold group join workers worker-1 -- node worker.js">None found. Run a program as a member:</Empty>
      ) : (
        <Table
          label="Groups"
          items={groups}
          keyOf={({ name }) => name}
          columns={{
            Group: ({ name }) => <a href={linkTo("elections", name, { as: "group" })}>{name}</a>,
            Size: ({ members }) => count(members.length),
            Members: ({ name, members }) => {
              const named = members.slice(0, membersNamed).map((member) => member.name.slice(name.length + 1));
              return `${named.join(", ")}${members.length > membersNamed ? ", ..." : ""}`;
            },
          }}
        />
      )}
    </section>
  );
}
