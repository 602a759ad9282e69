import { Cancellation } from "./cancellation.ts";
import type { CloseHandler, WatchSocket } from "./socket.ts";

/**
 * Stands for the socket that `open` returns once `prepare` has succeeded. Until then it is dialling,
 * and if either fails, it closes like one whose node is down.
 */
export function deferredSocket(
  prepare: (cancellation: Cancellation) => Promise<void>,
  open: () => WatchSocket,
): WatchSocket {
  const cancellation = new Cancellation();
  const steps: ((socket: WatchSocket) => void)[] = [];
  let socket: WatchSocket | undefined;
  let failed: CloseHandler<"unauthenticated"> = () => {};
  const whenOpen = (step: (socket: WatchSocket) => void): void => {
    if (socket === undefined) steps.push(step);
    else step(socket);
  };
  prepare(cancellation)
    .then(() => {
      if (cancellation.isCancelled) return;
      socket = open();
      socket.onClose((...failure) => failed(...failure));
      for (const step of steps.splice(0)) step(socket);
    })
    .catch((error: Error) => {
      if (!cancellation.isCancelled) failed(`cannot connect: ${error.message}`, undefined, "down");
    });
  return {
    emit: (name, payload, onAck) => whenOpen((opened) => opened.emit(name, payload, onAck)),
    on: (name, handler) => whenOpen((opened) => opened.on(name, handler)),
    onClose: (handler) => {
      failed = handler;
    },
    isDialing: () => socket === undefined || socket.isDialing?.() === true,
    isUpgraded: () => socket?.isUpgraded?.() === true,
    bytesReceived: () => socket?.bytesReceived?.() ?? 0,
    close: () => (socket === undefined ? cancellation.cancel(undefined) : socket.close()),
  };
}
