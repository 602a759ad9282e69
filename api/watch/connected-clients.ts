// The open sockets and event streams of one node, and the reporting clients that have just left it.
import type { IncomingMessage } from "node:http";
import {
  type Caller,
  detached,
  labelBytesMax,
  nameTextError,
  type WatchTarget,
} from "../../src/core/service/service.ts";
import { Departures, type Ending, type ListedWatch } from "./departures.ts";

/** What a client says about itself. */
export type Introduction = {
  readonly id: string | null;
  readonly name: string | null;
  readonly release: string | null;
  /** The time since the client first connected to any node. */
  readonly ageMs?: number;
};

export type { ListedWatch };

export type Connection = {
  readonly caller: Caller;
  readonly address: string;
  readonly transport: "socket" | "stream";
  readonly introduction: Introduction;
  watches(): readonly ListedWatch[];
};

export type ListedConnection = {
  readonly connection: Connection;
  /** Unique among the connections that this process has had. */
  readonly number: number;
  readonly connectedAtMs: number;
  /** Set once the connection has ended. */
  readonly departure?: {
    readonly atMs: number;
    readonly closed: boolean;
    readonly retrying?: true;
  };
};

type Listing = {
  readonly unlist: (ending?: Ending) => void;
  /** Lists the client as vanished from these targets, although its connection is open. */
  readonly noteLost: (targets: readonly WatchTarget[]) => void;
};

export type ClientListing = { readonly connected: ConnectedClients };

export const anonymous: Introduction = { id: null, name: null, release: null };

/**
 * Parses `Keyhold-Client`. A field that is invalid counts as absent, because a description must not
 * keep a client from connecting.
 */
export function introductionIn(text: unknown): Introduction {
  if (typeof text !== "string") return anonymous;
  const fields = new URLSearchParams(text);
  const word = (field: string): string | null => {
    const found = fields.get(field) ?? "";
    return /^[\w.+-]{1,64}$/.test(found) ? detached(found) : null;
  };
  const name = fields.get("name") ?? "";
  const age = fields.get("ageMs") ?? "";
  return {
    ...(/^\d{1,13}$/.test(age) && { ageMs: Number(age) }),
    id: word("id"),
    name: nameTextError(name, labelBytesMax) === null ? detached(name) : null,
    release: word("release"),
  };
}

export const clientHeader = "keyhold-client";

/** Several retries of a watch, because a load balancer sends only some of them to this node. */
const retryingMs = 15_000;

type Clock = { wallTimeMs(): number; monotonicMs(): number };

export class ConnectedClients {
  readonly #clock: Clock;
  readonly #departures: Departures<ListedConnection>;
  readonly #open = new Set<ListedConnection>();
  readonly #retriedAtMs = new WeakMap<ListedConnection, number>();
  #lastNumber = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#departures = new Departures(() => clock.monotonicMs());
  }

  get departed(): readonly ListedConnection[] {
    const sinceMs = this.#clock.monotonicMs() - retryingMs;
    return this.#departures.all.map((row) =>
      row.departure && (this.#retriedAtMs.get(row) ?? sinceMs) > sinceMs
        ? { ...row, departure: { ...row.departure, retrying: true } }
        : row,
    );
  }

  /**
   * A client that is denied a reporting watch still runs, so it stays listed as vanished. One that never
   * had access gets no row, or else any principal could hold up the deployments of any prefix.
   */
  noteRetry({ id }: Introduction): void {
    if (id === null) return;
    for (const row of this.#departures.renew(({ connection }) => connection.introduction.id === id))
      this.#retriedAtMs.set(row, this.#clock.monotonicMs());
  }

  get all(): ReadonlySet<ListedConnection> {
    return this.#open;
  }

  /** The number of connections whose program does not use a stored value. */
  get rejecting(): number {
    let count = 0;
    for (const { connection } of this.#open)
      if (connection.watches().some(({ reports }) => reports?.isRejecting)) count += 1;
    return count;
  }

  /** Lists a connection until `unlist` is called, and then as departed if it reported. */
  add(connection: Connection): Listing {
    const connectedAtMs = Math.floor(this.#clock.wallTimeMs());
    const listed = { connection, number: ++this.#lastNumber, connectedAtMs };
    this.#open.add(listed);
    return {
      unlist: (ending) => {
        if (this.#open.delete(listed) && ending !== undefined) this.#depart(listed, ending);
      },
      // As an earlier connection, it gives way to every later row of its client.
      noteLost: (targets) =>
        this.#depart(
          { connection, number: ++this.#lastNumber, connectedAtMs: connectedAtMs - 1 },
          { targets, closed: false },
        ),
    };
  }

  #depart(listed: ListedConnection, { targets, closed }: Ending): void {
    if (targets.length === 0) return;
    // The original `watches` would keep the whole session in memory.
    const connection = { ...listed.connection, watches: constant([{ targets, reports: null }]) };
    const departure = { atMs: Math.floor(this.#clock.wallTimeMs()), closed };
    this.#departures.add({ ...listed, connection, departure }, closed);
  }

  /** As `add`, for a response that streams one watch and cannot report. */
  addStream(request: IncomingMessage, caller: Caller, targets: readonly WatchTarget[]): () => void {
    const { unlist } = this.add({
      caller,
      address: request.socket.remoteAddress ?? "unknown",
      transport: "stream",
      introduction: introductionIn(request.headers[clientHeader]),
      watches: () => [{ targets, reports: null }],
    });
    return () => unlist();
  }
}

function constant<Value>(value: Value): () => Value {
  return () => value;
}
