import type { IncomingMessage } from "node:http";
import type { Caller } from "../../src/core/service/service.ts";
import type { AuthContext } from "../auth/authenticate.ts";
import type { Contract, Schemas } from "../contract/contract.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../http/context.ts";
import type { CallSource } from "../http/responder.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import type { ClientListing } from "./connected-clients.ts";
import type { LockNotices } from "./lock-notices.ts";
import type { SocketWriter } from "./socket-writer.ts";

/** The dependencies of the Socket.IO gateway. */
export type WatchContext = RouteContext &
  AuthContext &
  Diagnostics &
  Shutdown &
  ClientListing &
  FlowControl & { readonly contract: Contract; readonly calls: CallServer };

/** Serves the `calls` of all sockets. `api/calls` implements it, on top of the REST operations. */
export type CallServer = {
  open(socket: CallSocket): CallSession;
  /**
   * The client of this connection, to any node, has reached the batch route. An unknown ID is
   * ignored.
   */
  allowWrites(connectionId: string, batch: BatchRequest): Promise<void>;
};

export type BatchRequest = {
  readonly request: IncomingMessage;
  readonly caller: Caller;
  readonly timeoutMs: number;
};

export type CallSocket = {
  readonly caller: Caller;
  readonly handshake: () => CallSource;
  readonly writer: SocketWriter;
  readonly notices: LockNotices;
  disconnect(): void;
  /** Reports an unexpected error and closes the connection. */
  readonly failed: (error: unknown) => void;
};

/** The calls of one socket. */
export type CallSession = {
  /** From the last valid token that the client sent. */
  readonly caller: Caller;
  greeting(): NonNullable<Schemas["Hello"]["calls"]>;
  /** Notes the arrival of a message. Returns the task that handles it, which never throws. */
  receive(message: unknown): () => void;
  /** The kernel has taken all output. */
  onWriterIdle(): void;
  /** Ends long polls and rejects later calls. Calls `onDrained` when every call has its answer. */
  drain(onDrained: () => void): void;
  /** The connection has closed. */
  close(): void;
};
