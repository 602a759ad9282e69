import { useRef } from "preact/hooks";
import type { ConnectedClient } from "../../../../openapi/client/index.ts";
import {
  type ClientList,
  type ClientState,
  clientName,
  distinctClients,
  fallbackText,
  listClients,
  missingText,
} from "../../shared/doctor/client-list.ts";
import { client } from "../cluster.ts";
import { useCurrent } from "../countdown.tsx";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";
import { count, counted } from "../words.ts";
import { isApplication } from "./applications.ts";

type Props = {
  readonly name: string;
  /** Only some clients get a rollout's new value, and Keyhold does not know which. */
  readonly isRollout: boolean;
  /** The key has no value. It may never have had one, so only rejections are shown. */
  readonly isDeleted?: boolean;
};

const periodMs = 2_000;
const namedMax = 5;

/**
 * Says how many clients have received a key's value, and which have rejected it. Give it the key's revision
 * as its `key`, so that it never shows the previous value's result beside a new one.
 */
export function KeyClients(props: Props) {
  const { name } = props;
  const element = useRef<HTMLDivElement>(null);
  // Each list queries every member, and a page can have many rollouts.
  const read = async () =>
    isInView(element.current) ? listClients(client, { key: name }) : undefined;
  const list = useCurrent(read, name, periodMs)?.value;
  return (
    <div class="key-clients" data-testid="key-clients" aria-live="polite" ref={element}>
      {list?.ok ? (
        <Summary list={list.value} {...props} />
      ) : (
        (list || !props.isDeleted) && (
          <p class="soft">
            {list ? `Cannot check the clients: ${list.error.detail}` : "Checking the clients ..."}
          </p>
        )
      )}
    </div>
  );
}

function isInView(element: Element | null): boolean {
  const box = element?.getBoundingClientRect();
  return box !== undefined && box.bottom > -innerHeight && box.top < 2 * innerHeight;
}

function Summary({ list, name, isRollout, isDeleted }: Props & { readonly list: ClientList }) {
  const clients = distinctClients(list).filter(isApplication);
  const inState = (wanted: ClientState) => clients.filter(({ state }) => state === wanted);
  const subject = isRollout ? "this step of the rollout" : "this value";
  // A live config names the version that is invalid. `env` and `render` name every key that they
  // hold back because of one invalid value, and no version.
  const blames = ({ rejected }: ConnectedClient) =>
    rejected.some((one) => one.key === name && (isDeleted || one.modRevision !== undefined));
  const rejecting = inState("rejected").filter(blames);
  const rejections = (
    <Troubled clients={rejecting} name={name} tone="problem">
      {sentence(
        rejecting,
        "has",
        "have",
        `rejected ${isDeleted ? "this key's deletion" : subject}`,
      )}
    </Troubled>
  );
  if (isDeleted) return rejections;

  const affected = inState("rejected").filter((one) => !blames(one));
  const current = inState("current");
  const sentences = [
    clients.length === 0 &&
      `No ${list.missing.length > 0 ? "listed " : ""}client watches this key.`,
    sentence(current, "has", "have", `received ${subject}`),
    sentence(inState("behind"), "is", "are", "behind"),
    sentence(inState("unknown"), "does", "do", "not report"),
    isRollout && clients.length > 0 && "Only the clients that get the new value check it.",
    ...list.missing.map((member) => `${missingText(member)}.`),
    current.length > 0 && "A client's schema may drop the key, or a later layer may override it.",
  ];
  return (
    <>
      {rejections}
      <Troubled clients={affected} name={name} tone="notice caution">
        {sentence(affected, "may", "may", `lack ${subject}. The cause may be in another key`)}
      </Troubled>
      <p class="soft note">
        {sentences.filter(Boolean).join(" ")}{" "}
        {clients.length > 0 && <a href={linkTo("clients", name)}>See the clients</a>}
      </p>
    </>
  );
}

function sentence({ length }: readonly unknown[], one: string, many: string, rest: string): string {
  return length > 0 ? `${counted(length, "client")} ${length === 1 ? one : many} ${rest}.` : "";
}

/** Names the first clients. Each links to all its rejections, also those of other keys. */
function Troubled(props: {
  readonly clients: readonly ConnectedClient[];
  readonly name: string;
  readonly tone: string;
  readonly children: string;
}) {
  const { clients, name, tone, children } = props;
  if (clients.length === 0) return null;
  const stateOf = ({ rejected }: ConnectedClient) => {
    const own = rejected.find(({ key }) => key === name);
    if (own !== undefined) return fallbackText(own);
    const [other] = rejected;
    return other ? `rejects ${other.key}, which refers to this key` : "lacks some of its config";
  };
  return (
    <div class={tone}>
      <strong>{children}</strong>
      <ul>
        {clients.slice(0, namedMax).map((one) => (
          <li key={one.id}>
            <a href={linkTo("clients", "", { name: one.name ?? "" })}>
              <Text text={clientName(one)} />
            </a>{" "}
            <Text text={stateOf(one)} />
          </li>
        ))}
        {clients.length > namedMax && <li>and {count(clients.length - namedMax)} more</li>}
      </ul>
    </div>
  );
}
