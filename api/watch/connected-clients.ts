// The open sockets and event streams of one node. Nothing here outlives a connection.
import type { IncomingMessage } from "node:http";
import {
  type Caller,
  detached,
  labelBytesMax,
  nameTextError,
  type WatchTarget,
} from "../../src/service/service.ts";
import type { WatchReports } from "./watch-reports.ts";

/** What a client says about itself. */
export type Introduction = {
  readonly id: string | null;
  readonly name: string | null;
  readonly release: string | null;
};

/** `reports` is null unless the watch was opened with `reports`. */
export type ListedWatch = {
  readonly targets: readonly WatchTarget[];
  readonly reports: WatchReports | null;
};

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
  return {
    id: word("id"),
    name: nameTextError(name, labelBytesMax) === null ? detached(name) : null,
    release: word("release"),
  };
}

export const clientHeader = "keyhold-client";

export class ConnectedClients {
  readonly #wallTimeMs: () => number;
  readonly #open = new Set<ListedConnection>();
  #lastNumber = 0;

  constructor(wallTimeMs: () => number) {
    this.#wallTimeMs = wallTimeMs;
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

  /** Lists a connection until the returned function is called. */
  add(connection: Connection): () => void {
    const connectedAtMs = Math.floor(this.#wallTimeMs());
    const listed = { connection, number: ++this.#lastNumber, connectedAtMs };
    this.#open.add(listed);
    return () => void this.#open.delete(listed);
  }

  /** As `add`, for a response that streams one watch and cannot report. */
  addStream(request: IncomingMessage, caller: Caller, targets: readonly WatchTarget[]): () => void {
    return this.add({
      caller,
      address: request.socket.remoteAddress ?? "unknown",
      transport: "stream",
      introduction: introductionIn(request.headers[clientHeader]),
      watches: () => [{ targets, reports: null }],
    });
  }
}
