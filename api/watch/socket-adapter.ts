import type { Socket } from "socket.io";
import { at } from "../../src/base/at.ts";
import type { Caller } from "../../src/service/service.ts";
import type { InboundBacklog } from "./inbound-backlog.ts";
import type { InboundBackpressure } from "./inbound-backpressure.ts";
import { Preencoded } from "./preencoded.ts";
import type { SharedMessage } from "./shared-message.ts";
import type { ClientConnection } from "./watch-clients.ts";

export type SocketData = { caller: Caller };

export type GuardedConnection = {
  readonly backpressure: InboundBackpressure;
  readonly share: InboundBacklog;
  /** Whether Engine.IO holds packets that it has not passed to the WebSocket. */
  readonly isBuffering: () => boolean;
};

/**
 * Adapts a Socket.IO socket for a session. Shared messages are written to the TCP socket as finished frames, which costs a
 * fraction of passing them through Socket.IO, Engine.IO and `ws`. `settled` is called when the kernel has caught up with the
 * output.
 */
export function adaptSocket(
  socket: Socket,
  { backpressure, share, isBuffering }: GuardedConnection,
  settled: () => void,
): ClientConnection {
  const connection = socket.request.socket;
  const idle = (): boolean => connection.writableLength === 0 && !isBuffering();
  const settle = (): void => {
    if (idle()) settled();
  };
  // Emitted when the kernel has taken what went through Engine.IO.
  socket.conn.transport.on("ready", settle);
  let waits = false;
  const taken = (): void => {
    waits = false;
    settle();
  };
  return {
    // Set by `authenticateSocket`, before the connection is accepted.
    caller: (socket.data as SocketData).caller,
    channel: {
      emit: (event, json) => socket.emit(event, new Preencoded(json)),
      emitShared: (messages) => {
        // Writing to the connection now would overtake the packets in Engine.IO's buffer.
        if (isBuffering()) for (const message of messages) socket.conn.write(message.packet);
        else writeFrames(socket, messages);
        if (waits || connection.writableLength === 0) return;
        waits = true;
        // The callback of an empty write runs once the kernel has taken all earlier ones. `drain` follows only large writes.
        connection.write("", taken);
      },
      idle,
    },
    share,
    peer: socket.handshake.address,
    setReading: (reading) => backpressure.setReading(reading),
    isConnected: () => socket.connected,
    disconnect: () => socket.disconnect(true),
    destroy: () => connection.destroy(),
  };
}

/** Must be called when the connection opens, while Engine.IO's buffer is empty. */
export function trackBuffering(conn: Socket["conn"]): GuardedConnection["isBuffering"] {
  let isBuffering = false;
  conn.on("packetCreate", () => {
    isBuffering = true;
  });
  conn.on("drain", () => {
    isBuffering = false;
  });
  return () => isBuffering;
}

/** Server frames are not masked, and compression is off. So `ws` writes synchronously, and all sockets can share the same bytes. */
function writeFrames(socket: Socket, messages: readonly SharedMessage[]): void {
  const connection = socket.request.socket;
  if (socket.conn.readyState !== "open" || !connection.writable) return;
  const only = messages.length === 1 ? messages[0]?.frame : undefined;
  if (only?.length === 1) {
    connection.write(at(only, 0));
    return;
  }
  connection.cork();
  for (const { frame } of messages) for (const part of frame) connection.write(part);
  connection.uncork();
}
