import type { Socket } from "node:net";
import { type Release, Semaphore } from "../../core/flow/limits.ts";

export type UnauthenticatedLimits = { readonly perAddressMax: number; readonly allMax: number };

/**
 * Limits the connections of a port that have not authenticated or finished their TLS handshake. A
 * legitimate caller does so within milliseconds, so at the limit the oldest connection is closed
 * rather than the new one.
 */
export class UnauthenticatedConnections {
  /** Oldest first. */
  readonly #sockets = new Map<Socket, { readonly address: string; readonly release: Release }>();
  readonly #slots: Semaphore;
  readonly #allMax: number;
  #closed = 0;

  constructor({ perAddressMax, allMax }: UnauthenticatedLimits) {
    this.#slots = new Semaphore({ countPerKey: { max: perAddressMax } });
    this.#allMax = allMax;
  }

  /** The number of connections that were closed at the limit. */
  get closed(): number {
    return this.#closed;
  }

  get size(): number {
    return this.#sockets.size;
  }

  /** Adding a socket again does nothing. */
  add(socket: Socket): void {
    if (this.#sockets.has(socket)) return;
    const address = socket.remoteAddress ?? "";
    socket.once("close", () => this.remove(socket));
    // At the limit per address, closing the oldest connection from there grants the slot at once.
    this.#slots.enqueue({ key: address }, (release) =>
      this.#sockets.set(socket, { address, release }),
    );
    if (this.#slots.isContended) this.#closeOldest(address);
    else if (this.#sockets.size > this.#allMax) this.#closeOldest();
  }

  /** The connection has authenticated or closed. */
  remove(socket: Socket): void {
    this.#sockets.get(socket)?.release();
    this.#sockets.delete(socket);
  }

  closeAll(): void {
    for (const socket of [...this.#sockets.keys()]) socket.destroy();
  }

  #closeOldest(from?: string): void {
    for (const [socket, { address }] of this.#sockets) {
      if (from !== undefined && address !== from) continue;
      this.remove(socket);
      this.#closed += 1;
      socket.destroy();
      return;
    }
  }
}
