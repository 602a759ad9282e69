/** Polls the list of clients until all have handled the changes up to one revision. */
import { setTimeout as delay } from "node:timers/promises";
import type { ConnectedClient, KeyholdClient } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { timeLimitSignal } from "../../../node/system/time-limit.ts";
import {
  byUrgency,
  type ClientList,
  distinctClients,
  type ListFailure,
  listClients,
} from "../../shared/doctor/client-list.ts";
import { exitOf } from "../terminal/exit-codes.ts";
import { unreplaced } from "./replacements.ts";

/** `disconnected`: it has vanished without closing, and has not reported again on any node. */
export type AwaitedClient = ConnectedClient & { readonly disconnected?: true };

export type Progress = Omit<ClientList, "items" | "departed" | "replicating"> & {
  /** One for each client, the most urgent first. */
  readonly items: readonly AwaitedClient[];
  /**
   * `unlisted`: the listed clients are current, but a member has not listed its own. It still
   * replicates, or its clients have not had the time to appear on another node.
   */
  readonly result: "current" | "rejected" | "behind" | "no_reports" | "unlisted";
};

/**
 * The SDK leaves a silent node within 6 s, and then has to connect to another one. Until then, its
 * program lacks the change and is in no list, so there is no state that could be awaited instead.
 */
export const moveMs = 8_000;
const periodMs = 250;

/** Remembers each client from one list to the next, because a client that moves is in neither. */
export class ClientTracker {
  /** The last row of each client that has reported. With `departure`, it is not connected. */
  readonly #reporting = new Map<string, ConnectedClient>();
  /** The earliest start of each client. One that does not send its age seems new when it reconnects. */
  readonly #startsMs = new Map<string, number>();
  /** The members that were missing from every list. */
  #unlisted: readonly string[] | undefined;
  /** When their clients have had the time to move. */
  #movedAtMs = 0;

  /** `elapsedMs` is the time from the first list to the request for this one. */
  update({ departed, replicating = [], ...list }: ClientList, elapsedMs: number): Progress {
    const isFirst = this.#unlisted === undefined;
    const missing = list.missing.map(({ node }) => node);
    this.#unlisted = missing.filter((node) => this.#unlisted?.includes(node) ?? true);
    // The clients of a member that replicates have no reason to leave it.
    if (this.#unlisted.some((node) => isFirst || replicating.includes(node)))
      this.#movedAtMs = elapsedMs + moveMs;

    for (const client of [...list.items, ...departed])
      this.#startsMs.set(client.id, this.#startOf(client));

    // A node that has stopped cannot say how its clients left.
    const departure = { atMs: Date.now(), closed: false };
    for (const [id, client] of this.#reporting)
      if (isUnconfirmed(client)) this.#reporting.set(id, { departure, ...client });

    // A node may notice the end of a connection only after its client has used a later one.
    for (const client of departed)
      if (client.connectedAtMs >= (this.#reporting.get(client.id)?.connectedAtMs ?? 0))
        this.#reporting.set(client.id, client);
    // Each retry of a client that may read only a part of its prefix ends as a closed connection.
    for (const one of departed) if (one.departure?.retrying) this.#reporting.set(one.id, one);

    const listed = distinctClients(list);
    for (const client of listed) {
      // An unknown client with a revision has reported that it cannot tell.
      const isReporting = client.state !== "unknown" || client.revision !== null;
      if (isReporting && !this.#lacksWatches(client)) this.#reporting.set(client.id, client);
    }

    const known = [...this.#reporting.values()].map((one) => ({
      ...one,
      startedAtMs: this.#startOf(one),
    }));
    const present = known.filter((one) => one.departure === undefined);
    const lost = unreplaced(known);
    const awaited = new Set([...present, ...lost].map(({ id }) => id));
    const items = [
      ...present.map(
        (one): AwaitedClient => (isUnconfirmed(one) ? { ...one, state: "behind" } : one),
      ),
      ...lost.map(
        (one): AwaitedClient => ({
          ...one,
          state: "behind",
          ...(!one.departure?.retrying && { disconnected: true }),
        }),
      ),
      ...listed.filter(({ id, state }) => state === "unknown" && !awaited.has(id)),
    ].sort(byUrgency);
    return { ...list, items, result: this.#resultOf(items[0], elapsedMs) };
  }

  #startOf(client: ConnectedClient): number {
    return Math.min(client.startedAtMs, this.#startsMs.get(client.id) ?? Number.POSITIVE_INFINITY);
  }

  /** After a move, one live config can be current before another has reopened its watch. */
  #lacksWatches({ id, state, prefixes }: ConnectedClient): boolean {
    const before = this.#reporting.get(id);
    if (state === "rejected" || before?.state !== "behind") return false;
    return before.prefixes.some((prefix) => !prefixes.includes(prefix));
  }

  #resultOf(mostUrgent: ConnectedClient | undefined, elapsedMs: number): Progress["result"] {
    const state = mostUrgent?.state ?? "unknown";
    if (state === "unknown") return "no_reports";
    return state === "current" && elapsedMs < this.#movedAtMs ? "unlisted" : state;
  }
}

/** For a client that reports. */
function isUnconfirmed({ state }: ConnectedClient): boolean {
  return state === "behind" || state === "unknown";
}

type WaitOptions = {
  readonly prefix: string;
  readonly waitMs: number;
  /** Called after each list that does not end the wait. */
  readonly onWaiting: (progress: Progress, elapsedMs: number) => void;
};

/**
 * Waits for the changes up to the revision of the first list. Resolves as soon as the result is
 * `current` or `rejected`, and otherwise after `waitMs`. `failure` is set if the last list failed.
 */
export async function awaitClients(
  client: Pick<KeyholdClient, "cluster">,
  { prefix, waitMs, onWaiting }: WaitOptions,
): Promise<Result<Progress & { readonly failure?: ListFailure }, ListFailure>> {
  const signal = timeLimitSignal(waitMs);
  const rest = () => delay(periodMs, undefined, { signal }).catch(() => {});
  // The first list may take the whole request timeout, so that a short wait checks at least once.
  let first = await listClients(client, { prefix });
  while (!first.ok && isPassing(first.error) && !signal.aborted) {
    await rest();
    const again = await listClients(client, { prefix, signal });
    if (again.ok || again.error.code !== "aborted") first = again;
  }
  if (!first.ok) return first;

  const { storeId, revision } = first.value;
  const beganMs = performance.now();
  const tracker = new ClientTracker();
  let progress = tracker.update(first.value, 0);
  let failure: ListFailure | undefined;
  while (progress.result !== "current" && progress.result !== "rejected" && !signal.aborted) {
    onWaiting(progress, performance.now() - beganMs);
    await rest();
    const elapsedMs = performance.now() - beganMs;
    const list = await listClients(client, { prefix, revision, signal });
    if (list.ok) {
      if (list.value.storeId !== storeId) return err(storeChanged);
      progress = tracker.update(list.value, elapsedMs);
      failure = undefined;
    } else if (list.error.code !== "aborted") {
      if (!isPassing(list.error)) return list;
      failure = list.error;
    }
  }
  return ok({ ...progress, ...(failure && { failure }) });
}

const storeChanged = {
  code: "store_changed",
  detail: "the cluster's store was replaced, so the changes may be lost",
};

function isPassing({ code }: ListFailure): boolean {
  return exitOf(code) === "unavailable";
}
