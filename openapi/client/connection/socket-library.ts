import type { io, NodeWebSocket } from "socket.io-client";

export type SocketLibrary = {
  readonly io: typeof io;
  readonly NodeWebSocket: typeof NodeWebSocket;
};

/** The CommonJS build replaces this module with socket-library-commonjs.ts. */
export function loadSocketLibrary(): Promise<SocketLibrary> {
  return import("socket.io-client").then(({ io, NodeWebSocket }) => ({ io, NodeWebSocket }));
}
