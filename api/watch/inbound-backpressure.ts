import type { Duplex } from "node:stream";
import type { ByteBudget } from "../../src/flow/byte-budget.ts";

/** Limits what is read from WebSockets whose own output the kernel has not taken. */
export type InboundLimits = {
  /** Above this, a connection is paused. */
  readonly connectionBytesMax: number;
  /** Above this total, a connection is closed instead of paused. */
  readonly allBytesMax: number;
};

type Options = Pick<InboundLimits, "connectionBytesMax"> & {
  readonly socket: Duplex;
  readonly budget: ByteBudget<InboundBackpressure>;
  readonly setReading: (reading: boolean) => void;
  /** Called once, before the connection is destroyed. */
  readonly onEvict: () => void;
};

/**
 * Applies backpressure to a WebSocket that sends without reading. The protocols below the session reply by themselves (a pong, or an
 * error for an unknown namespace), and those replies would pile up in memory. The socket is read only while the session allows it too.
 */
export class InboundBackpressure {
  readonly #options: Options;
  #isPaused = false;
  #sessionReads = true;

  constructor(options: Options) {
    this.#options = options;
    options.socket.on("data", (chunk: Buffer) => this.#received(chunk.length));
    options.socket.once("close", () => this.#reset());
  }

  /** Called by the session. */
  setReading(reading: boolean): void {
    this.#sessionReads = reading;
    this.#options.setReading(reading && !this.#isPaused);
  }

  #received(bytes: number): void {
    const { socket, budget, connectionBytesMax, setReading, onEvict } = this.#options;
    if (socket.destroyed || socket.writableLength === 0) return;
    // The callback of an empty write runs once the kernel has taken all earlier ones. `drain` follows only large writes.
    if (budget.bytesOf(this) === 0) socket.write("", () => this.#reset());
    budget.add(this, bytes);
    if (budget.bytesOf(this) <= connectionBytesMax) return;
    if (!budget.hasRoom) {
      onEvict();
      socket.destroy();
    } else if (!this.#isPaused) {
      this.#isPaused = true;
      setReading(false);
    }
  }

  #reset(): void {
    const { socket, budget, setReading } = this.#options;
    budget.set(this, 0);
    if (this.#isPaused && !socket.destroyed) setReading(this.#sessionReads);
    this.#isPaused = false;
  }
}
