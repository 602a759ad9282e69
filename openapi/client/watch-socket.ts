/**
 * This file is the connection of a watch to one node: what the package needs of a Socket.IO socket, and the real implementation.
 * watch.ts continues after it was closed, so it never reconnects by itself.
 */
import type { Socket } from "socket.io-client";
import type * as wire from "../generated/types.ts";
import { type ClientTls, proxyAgentFor } from "./host-fetch.ts";
import type { JsonForm } from "./value.ts";

/** What a node sends on the socket of a watch. */
export type NodeEvents = {
  readonly hello: wire.Hello;
  readonly "watch:snapshot": wire.WatchSnapshot;
  readonly "watch:events": wire.WatchEvents;
  readonly "watch:synced": wire.WatchSynced;
  readonly "watch:progress": wire.WatchProgress;
  readonly "watch:error": wire.WatchError;
};

/** What the client sends on it. */
export type ClientEvents = { readonly "watch:open": wire.WatchOpen; readonly "watch:ack": wire.WatchAck };

/** One connection, from its first attempt on. Handlers are set in the turn in which it was opened, before anything can arrive. */
export type WatchSocket = {
  /** Sends an event, or keeps it until the socket is connected. `answered` is called with the answer, if one comes. */
  readonly emit: <Name extends keyof ClientEvents>(
    name: Name,
    payload: ClientEvents[Name],
    answered?: (answer: wire.WatchOpenAck) => void,
  ) => void;
  /** Calls `handler` for each event of this name, in the order in which the node sent them. */
  readonly on: <Name extends keyof NodeEvents>(name: Name, handler: (payload: NodeEvents[Name]) => void) => void;
  /** Calls `handler` once, when the connection could not be made or was lost, with the reason; `refused` when the node wants another token. */
  readonly onClose: (handler: (detail: string, refused?: "unauthenticated") => void) => void;
  /** Ends the connection; no handler is called any more, `onClose` included. */
  readonly close: () => void;
};

/** Where to connect, and with which headers. */
export type WatchSocketOptions = {
  /** Base URL of the node; a path in it is kept. */
  readonly endpoint: string;
  /** Sent with the request that opens the connection. Browsers cannot send any; a token goes along in the first message as well. */
  readonly headers: Readonly<Record<string, string>>;
  /** Whom to trust, and what to show, where it is not what the host does. */
  readonly tls?: ClientTls | undefined;
  /** Reads what the node sends, where `JSON` would lose something of it. */
  readonly json?: JsonForm;
};

/**
 * Begins to connect over a WebSocket. The first event, or `onClose`, shows whether that succeeded. The library is loaded with the first
 * watch: programs that only read and write start in half the time without it.
 */
export function openWatchSocket(options: WatchSocketOptions): WatchSocket {
  /** What was asked of the socket before there was one, in that order. */
  let asked: ((socket: Socket) => void)[] = [];
  let socket: Socket | undefined;
  let connection: Connection | undefined;
  let isClosed = false;
  let failed: (detail: string, refused?: "unauthenticated") => void = () => {};
  const withSocket = (ask: (socket: Socket) => void) => {
    if (socket === undefined) asked.push(ask);
    else ask(socket);
  };
  import("socket.io-client").then(
    ({ io }) => {
      if (isClosed) return;
      socket = connect(io, options);
      connection = connectionOf(socket);
      for (const ask of asked) ask(socket);
      asked = [];
    },
    (error: unknown) => {
      if (!isClosed) failed(`cannot load socket.io-client: ${String(error)}`);
    },
  );
  return {
    emit: (name, payload, answered) =>
      withSocket((it) => (answered === undefined ? it.emit<string>(name, payload) : it.emit<string>(name, payload, answered))),
    on: (name, handler) => withSocket((it) => it.on<string>(name, handler)),
    onClose: (handler) => {
      failed = handler;
      withSocket((it) => {
        it.on("connect_error", (error: Error & { readonly data?: Partial<wire.Problem> }) => {
          const { code, detail = "" } = error.data ?? {};
          if (code === "unauthenticated") handler(detail, code);
          else handler(`cannot connect: ${error.message}${handshakeHint(error)}`);
        });
        it.on("disconnect", (reason: string) => handler(reason));
      });
    },
    close: () => {
      isClosed = true;
      socket?.removeAllListeners();
      socket?.disconnect();
      if (connection?.terminate === undefined) connection?.close();
      else connection.terminate();
    },
  };
}

/** On Node.js, the library keeps the status of a rejected handshake in the error's `description`. */
function handshakeHint(error: Error & { readonly description?: { readonly message?: unknown } }): string {
  const status = /^Unexpected server response: (\d+)$/.exec(String(error.description?.message))?.[1];
  if (status === undefined) return "";
  return ` (HTTP ${status}${status === "400" ? "; a proxy must pass the Upgrade and Connection headers" : ""})`;
}

/** A WebSocket. `terminate` exists in Node.js only. */
type Connection = { readonly close: () => void; readonly terminate?: () => void };

/**
 * The WebSocket beneath a socket that has just been opened. We close it ourselves, because `disconnect()` depends on the node: it waits
 * forever for an unfinished handshake (engine.io-client 6.6.9), and 30 seconds for the reply to a close frame. Meanwhile the connection
 * keeps the process alive.
 */
function connectionOf({ io: manager }: Socket): Connection | undefined {
  return (manager.engine.transport as unknown as { readonly ws?: Connection } | undefined)?.ws;
}

function connect(io: typeof import("socket.io-client").io, options: WatchSocketOptions): Socket {
  const { endpoint, headers, tls = {}, json = JSON } = options;
  const { origin, pathname } = new URL(endpoint);
  const socket = io(`${origin}/watch`, {
    path: `${pathname.replace(/\/+$/, "")}/v1/socket.io`,
    transports: ["websocket"],
    // Resume is by revision and may go to another node, so the library must not reconnect by itself.
    reconnection: false,
    forceNew: true,
    extraHeaders: { ...headers },
    ...tls,
    auth: { token: /^Bearer (.*)/.exec(headers["authorization"] ?? "")?.[1] },
    // The library's types allow only a string or a boolean, but it passes the agent on to `ws`.
    agent: (proxyAgentFor(endpoint, tls) ?? false) as boolean,
  });
  if (json !== JSON) readBy(json, socket);
  return socket;
}

/** The library takes a reviver, which sees numbers when they are rounded already; so its one call of `JSON.parse` is replaced. */
function readBy(json: JsonForm, { io: manager }: Socket): void {
  const { decoder } = manager as unknown as { readonly decoder: { tryParse: (text: string) => unknown } };
  decoder.tryParse = (text) => {
    try {
      return json.parse(text);
    } catch {
      return false;
    }
  };
}
