import { nextTick } from "node:process";
import type { Writable } from "node:stream";
import type { Socket } from "socket.io";
import { at } from "../../src/core/base/assert.ts";
import type { Caller } from "../../src/core/service/service.ts";
import { clientHeader, introductionIn } from "./connected-clients.ts";
import { eventFrame, type SharedMessage, textFrame, watchNamespace } from "./frames.ts";
import type { InboundBacklog, InboundBackpressure } from "./inbound.ts";
import type { ClientConnection, Reply } from "./watch-clients.ts";

export type SocketData = { caller: Caller };

export type GuardedConnection = {
  readonly backpressure: InboundBackpressure;
  readonly backlog: InboundBacklog;
  /** Whether Engine.IO holds packets that it has not passed to the WebSocket. */
  readonly isBuffering: () => boolean;
};

/**
 * Adapts a Socket.IO socket for a session. Events are written to the TCP socket as
 * finished frames, which costs a fraction of passing them through Socket.IO, Engine.IO and `ws`.
 * `settled` is called when the kernel has caught up with the output.
 */
export function adaptSocket(
  socket: Socket,
  { backpressure, backlog, isBuffering }: GuardedConnection,
  settled: () => void,
): ClientConnection & { readonly replyTo: (id: string) => Reply } {
  const connection = socket.request.socket;
  const isEncrypted = "encrypted" in connection;
  const idle = (): boolean => connection.writableLength === 0 && !isBuffering();
  const settle = (): void => {
    if (idle()) settled();
    // More was written in the meantime.
    else awaitKernel();
  };
  // Emitted when the kernel has taken what went through Engine.IO.
  socket.conn.transport.on("ready", settle);
  let isAwaitingKernel = false;
  const onTaken = (): void => {
    isAwaitingKernel = false;
    settle();
  };
  const awaitKernel = (): void => {
    if (isAwaitingKernel || connection.writableLength === 0 || !connection.writable) return;
    isAwaitingKernel = true;
    // The callback of an empty write runs once the kernel has taken all earlier ones. `drain`
    // follows only large writes.
    connection.write("", onTaken);
  };
  const write = (frame: Buffer): void => {
    if (!isWritable(socket)) return;
    // TLS always reports a write later, so waiting for it would take a second, empty one.
    const awaits = isEncrypted && !isAwaitingKernel;
    isAwaitingKernel ||= awaits;
    connection.write(frame, awaits ? onTaken : undefined);
  };
  return {
    replyTo: (id) => (json) => {
      const packet = `3${watchNamespace},${id}[${json}]`;
      if (isBuffering()) socket.conn.write(packet);
      else write(textFrame(`4${packet}`));
      awaitKernel();
    },
    // Set by `authenticateSocket`, before the connection is accepted.
    caller: (socket.data as SocketData).caller,
    channel: {
      // A write to the connection must not overtake the packets in Engine.IO's buffer.
      emit: (event, json) => {
        if (isBuffering()) socket.conn.write(`2${watchNamespace},["${event}",${json}]`);
        else write(eventFrame(event, json));
        awaitKernel();
      },
      emitShared: (messages) => {
        if (isBuffering()) for (const message of messages) socket.conn.write(message.packet);
        else writeFrames(socket, messages);
        awaitKernel();
      },
      idle,
      cork: () => corkForTick(connection),
    },
    backlog,
    peer: socket.handshake.address,
    introduction: introductionIn(
      socket.handshake.auth["client"] ?? socket.handshake.headers[clientHeader],
    ),
    setReading: (reading) => backpressure.setReading(reading),
    isConnected: () => socket.connected,
    disconnect: () => socket.disconnect(true),
    destroy: () => connection.destroy(),
  };
}

/** Holds back output until the callbacks that are queued for the next tick have run. */
export function corkForTick(connection: Writable): void {
  connection.cork();
  nextTick(() => connection.uncork());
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

function isWritable({ conn, request }: Socket): boolean {
  return conn.readyState === "open" && request.socket.writable;
}

/**
 * Server frames are not masked, and compression is off. So `ws` writes synchronously, and all
 * sockets can share the same bytes.
 */
function writeFrames(socket: Socket, messages: readonly SharedMessage[]): void {
  const connection = socket.request.socket;
  if (!isWritable(socket)) return;
  const only = messages.length === 1 ? messages[0]?.frame : undefined;
  if (only?.length === 1) {
    connection.write(at(only, 0));
    return;
  }
  connection.cork();
  for (const { frame } of messages) for (const part of frame) connection.write(part);
  connection.uncork();
}
