import { useRef } from "preact/hooks";
import {
  type ClientList,
  type ClientState,
  clientName,
  distinctClients,
  fallbackText,
  incompleteText,
  listClients,
  missingText,
} from "../../../src/isomorphic/doctor/client-list.ts";
import { client, consoleName } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";
import { count, counted } from "../words.ts";

type Props = {
  readonly name: string;
  /** Only some clients get a rollout's new value, and Keyhold does not know which. */
  readonly isRollout: boolean;
};

const periodMs = 2_000;
const namedMax = 5;

/**
 * Says how many clients have a key's value, and which have rejected it. Give it the key's revision
 * as its `key`, so that it never shows the previous value's result beside a new one.
 */
export function KeyClients(props: Props) {
  const { name } = props;
  const element = useRef<HTMLDivElement>(null);
  // Each list queries every member, and a page can have many rollouts.
  const read = async () =>
    isInView(element.current) ? listClients(client, { key: name }) : undefined;
  const list = usePolled(read, name, periodMs)?.value;
  return (
    <div class="key-clients" data-testid="key-clients" aria-live="polite" ref={element}>
      {list?.ok ? (
        <Summary list={list.value} {...props} />
      ) : (
        <p class="soft">
          {list ? `Cannot check the clients: ${list.error.detail}` : "Checking the clients ..."}
        </p>
      )}
    </div>
  );
}

function isInView(element: Element | null): boolean {
  const box = element?.getBoundingClientRect();
  return box !== undefined && box.bottom > -innerHeight && box.top < 2 * innerHeight;
}

function Summary({ list, name, isRollout }: Props & { readonly list: ClientList }) {
  // Open consoles, such as this one, watch keys but do not use them.
  const clients = distinctClients(list).filter(
    (one) => one.name !== consoleName || one.state !== "unknown",
  );
  const inState = (wanted: ClientState) => clients.filter(({ state }) => state === wanted);
  const rejecting = inState("rejected");
  const subject = isRollout ? "this step of the rollout" : "this value";
  const sentence = (state: ClientState, one: string, many: string, rest: string) => {
    const { length } = inState(state);
    return length > 0 && `${counted(length, "client")} ${length === 1 ? one : many} ${rest}.`;
  };
  const sentences = [
    clients.length === 0 && "No client watches this key.",
    sentence("current", "has", "have", subject),
    sentence("behind", "is", "are", "behind"),
    sentence("unknown", "does", "do", "not report"),
    isRollout && clients.length > 0 && "Only the clients that get the new value check it.",
    ...list.missing.map((member) => `${missingText(member)}.`),
  ];
  return (
    <>
      {rejecting.length > 0 && (
        <div class="problem">
          <strong>{sentence("rejected", "has", "have", `rejected ${subject}`)}</strong>
          <ul>
            {rejecting.slice(0, namedMax).map((one) => {
              const own = one.rejected.find(({ key }) => key === name) ?? one.rejected[0];
              const through = own && own.key !== name ? ` for ${own.key}, which refers to it` : "";
              const what = own ? fallbackText(own) + through : incompleteText;
              return (
                <li key={one.id}>
                  <Text text={`${clientName(one)} ${what}`} />
                </li>
              );
            })}
            {rejecting.length > namedMax && <li>and {count(rejecting.length - namedMax)} more</li>}
          </ul>
        </div>
      )}
      <p class="soft note">
        {sentences.filter(Boolean).join(" ")}{" "}
        {clients.length > 0 && <a href={linkTo("clients", name)}>See the clients</a>}
      </p>
    </>
  );
}
