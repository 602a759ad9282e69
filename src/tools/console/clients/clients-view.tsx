import type { ConnectedClient } from "../../../../openapi/client/index.ts";
import {
  type ClientList,
  clientName,
  clientStates,
  distinctClients,
  fallbackText,
  incompleteText,
  listClients,
  missingText,
} from "../../shared/doctor/client-list.ts";
import { base, client } from "../cluster.ts";
import { useCurrent } from "../countdown.tsx";
import { Ago, Badge, Loading } from "../design/labels.tsx";
import { useDenial } from "../design/permitted.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Text } from "../design/text.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { Pager, Search } from "../paging.tsx";
import { Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { currentUrl, linkTo } from "../routing.ts";
import { count, counted, quoted } from "../words.ts";
import { isApplication } from "./applications.ts";

const periodMs = 3_000;
const rowsMax = 50;
const keysMax = 5;
const tones = { rejected: "bad", behind: "warn", current: "good" } as const;

/** `#clients?q=PREFIX` filters by a prefix, `#clients/KEY` by a key, and `name=` searches. */
export function ClientsView() {
  const { what: key, parameters } = currentUrl.value;
  const prefix = parameters.get("q") ?? "";
  const filter = key === "" ? (prefix === "" ? {} : { prefix }) : { key };
  const query = new URLSearchParams(Object.entries(filter)).toString();
  // The whole list, because the pages of the API are not ordered by urgency.
  const list = useCurrent(() => listClients(client, filter), query, periodMs)?.value;
  const readsKeys =
    useDenial([{ verb: "read", ...(key === "" ? { prefix } : { name: key }) }]) === undefined;
  return (
    <section class="clients">
      <h1>Clients</h1>
      <p class="soft">
        The open connections of all nodes. A live config reports whether it has the latest values.
        Other watchers are unknown, and programs that only poll REST are not listed. Neither are
        open consoles.
        {!readsKeys && " You see only what concerns the keys that you may read."}
      </p>
      <div class="toolbar">
        <Search label="Search by name, address or principal" parameter="name" />
        {key === "" ? (
          <Search label="Filter by watched prefix" />
        ) : (
          <p class="note">
            Only the clients that watch <KeyLink name={key} />.{" "}
            <a href={linkTo("clients")}>Show all</a>
          </p>
        )}
      </div>
      {list === undefined && <Loading />}
      {list?.ok === false && <Problem text={`Cannot list the clients: ${list.error.detail}`} />}
      {list?.ok && <Listed list={list.value} />}
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold clients ${quoted(key || prefix)}`.replace(/ ''$/, "") },
          { name: "curl", text: `curl ${quoted(`${base}/v1/clients${query && `?${query}`}`)}` },
          {
            name: "SDK",
            text: `const page = await client.cluster.clients(${JSON.stringify(filter)});`,
          },
        ]}
      />
    </section>
  );
}

function Listed({ list }: { readonly list: ClientList }) {
  const { missing } = list;
  const search = (currentUrl.value.parameters.get("name") ?? "").trim().toLowerCase();
  const isFound = ({ name, address, principal }: ConnectedClient) =>
    [name ?? "", address, principal].some((text) => text?.toLowerCase().includes(search));
  const items = list.items.filter(isApplication).filter(isFound);
  const start = Math.max(0, Number(currentUrl.value.parameters.get("after")) || 0);
  const end = start + rowsMax;
  const shown = items.slice(start, end);
  const clients = distinctClients({ ...list, items });
  const counts = clientStates.flatMap((state) => {
    const { length } = clients.filter((one) => one.state === state);
    return length === 0 ? [] : [`${count(length)} ${state}`];
  });
  return (
    <>
      {missing.map((member) => (
        <p class="notice caution" key={member.node}>
          {missingText(member)}.
        </p>
      ))}
      {items.length > 0 && (
        <p class="note">
          {counted(clients.length, "client")}: {counts.join(", ")}
        </p>
      )}
      {shown.length === 0 ? <Empty>No clients to show.</Empty> : <ClientTable clients={shown} />}
      <div class="toolbar">
        <Pager next={end < items.length ? String(end) : null} />
      </div>
    </>
  );
}

function ClientTable({ clients }: { readonly clients: readonly ConnectedClient[] }) {
  return (
    <Table
      label="Clients"
      items={clients}
      keyOf={({ connection }) => connection}
      columns={{
        Client: (one) => (
          <>
            <Text text={clientName(one)} />
            {one.release !== null && (
              <Detail>
                release <Text text={one.release} />
              </Detail>
            )}
          </>
        ),
        State: (one) => <State client={one} />,
        Watches: ({ prefixes, keys, truncated }) => {
          const all = [...prefixes.map((prefix) => `${prefix}*`), ...keys];
          return (
            <>
              <Text text={all.slice(0, keysMax).join(", ") || "–"} />
              {(truncated || all.length > keysMax) && <Detail>and more</Detail>}
            </>
          );
        },
        Connected: ({ node, connectedAtMs, address }) => (
          <>
            to {node}, <Ago time={new Date(connectedAtMs).toISOString()} />
            {address && <Detail>from {address}</Detail>}
          </>
        ),
        Principal:
          clients.some(({ principal }) => principal) &&
          (({ principal, tokenId }) => (
            <>
              <Text text={principal ?? "–"} />
              {tokenId && <Detail>token {tokenId}</Detail>}
            </>
          )),
      }}
    />
  );
}

function State({ client: { state, rejected, incomplete } }: { readonly client: ConnectedClient }) {
  return (
    <>
      <Badge {...(state !== "unknown" && { tone: tones[state] })}>{state}</Badge>
      {rejected.slice(0, keysMax).map((one) => (
        <Detail key={one.key}>
          <KeyLink name={one.key} />: {fallbackText(one)}
        </Detail>
      ))}
      {rejected.length > keysMax && <Detail>and {count(rejected.length - keysMax)} more</Detail>}
      {incomplete && <Detail>{incompleteText}</Detail>}
    </>
  );
}
