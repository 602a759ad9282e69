// The CommonJS entry of socket.io-client lacks the transports, so they come from their own package.
// The ES modules do not import that package, so a bundle can leave out socket.io-client alone.
import type { SocketLibrary } from "./socket-library.ts";

export async function loadSocketLibrary(): Promise<SocketLibrary> {
  const { io } = await import("socket.io-client");
  const { NodeWebSocket } = await import("engine.io-client");
  return { io, NodeWebSocket };
}
