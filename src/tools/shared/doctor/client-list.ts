/** Reads the list of connected clients, and sums it up for people. */
import {
  type ClientPage,
  type ClientRejection,
  type ConnectedClient,
  type KeyholdClient,
  pagesOf,
} from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";

export type ClientList = Pick<
  ClientPage,
  "storeId" | "revision" | "items" | "missing" | "departed" | "replicating"
>;
export type ClientState = ConnectedClient["state"];
export type MissingMember = ClientPage["missing"][number];
export type ListFailure = { readonly code: string; readonly detail: string };

export type ClientFilter = {
  readonly prefix?: string;
  readonly key?: string;
  readonly revision?: number;
  readonly signal?: AbortSignal;
};

/** The most urgent first. */
export const clientStates: readonly ClientState[] = ["rejected", "behind", "current", "unknown"];

/** Reads every page. The connections are ordered by urgency, and then by name. */
export async function listClients(
  { cluster }: Pick<KeyholdClient, "cluster">,
  filter: ClientFilter,
): Promise<Result<ClientList, ListFailure>> {
  const items: ConnectedClient[] = [];
  const departed: ConnectedClient[] = [];
  const missing = new Map<string, MissingMember>();
  const replicating = new Set<string>();
  let position = { storeId: "", revision: 0 };
  for await (const page of pagesOf((next) =>
    cluster.clients({ ...filter, limit: 1_000, ...next }),
  )) {
    if (!page.ok) return page;
    position = { storeId: page.value.storeId, revision: page.value.revision };
    items.push(...page.value.items);
    departed.push(...page.value.departed);
    for (const member of page.value.missing) missing.set(member.node, member);
    for (const node of page.value.replicating ?? []) replicating.add(node);
  }
  return ok({
    ...position,
    items: items.sort(byUrgency),
    departed,
    missing: [...missing.values()],
    replicating: [...replicating],
  });
}

const names = new Intl.Collator("en", { numeric: true });

export function byUrgency(a: ConnectedClient, b: ConnectedClient): number {
  const rank = ({ state }: ConnectedClient) => clientStates.indexOf(state);
  return rank(a) - rank(b) || names.compare(clientName(a), clientName(b));
}

/** A client has two connections while it moves to another node. This keeps the more urgent one. */
export function distinctClients({ items }: Pick<ClientList, "items">): readonly ConnectedClient[] {
  const seen = new Set<string>();
  return items.filter(({ id }) => !seen.has(id) && seen.add(id));
}

export function clientName({ name }: ConnectedClient): string {
  return name ?? "(no name)";
}

const namedMax = 10;

/** Such as `web-1, web-2 and 30 more`. */
export function someOf(texts: readonly string[]): string {
  const more = texts.length - namedMax;
  return texts.slice(0, namedMax).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** The clients that reject each key. A client that could name no key is listed under undefined. */
export function rejectionsByKey(
  clients: readonly ConnectedClient[],
): ReadonlyMap<string | undefined, readonly ConnectedClient[]> {
  const byKey = new Map<string | undefined, ConnectedClient[]>();
  for (const client of clients.filter(({ state }) => state === "rejected")) {
    const keys = new Set(client.rejected.map(({ key }) => key));
    for (const key of keys.size > 0 ? keys : [undefined]) {
      const others = byKey.get(key) ?? [];
      others.push(client);
      byKey.set(key, others);
    }
  }
  return byKey;
}

/** Such as `2 clients reject shop/maxItems: web-1, web-2`. */
export function rejectionText(key: string | undefined, by: readonly ConnectedClient[]): string {
  const subject = by.length === 1 ? "1 client rejects" : `${by.length} clients reject`;
  return `${subject} ${key ?? "the config as a whole"}: ${someOf(by.map(clientName))}`;
}

/**
 * What the program sees in place of a rejected value. Without a last valid one, a report does not
 * say whether the program has a default, has an earlier layer's value, or has failed to start.
 */
export function fallbackText({ fallback }: ClientRejection): string {
  return fallback === "last_valid"
    ? "keeps its last valid value"
    : "lacks the value, and may have failed to start";
}

export const incompleteText = "rejects the config as a whole, or more keys than it lists";

export function missingText({ node, reason }: MissingMember): string {
  const cause = reason === "unreachable" ? "did not respond" : "responded with an error";
  return `${node} ${cause}, so its clients are not listed`;
}
