import type * as wire from "../generated/types.ts";
import { type Environment, onAbort } from "./environment.ts";
import type { ClientTls } from "./host-fetch.ts";
import { wireTimeoutMs } from "./retries.ts";
import type { JsonForm } from "./value.ts";
import { openWatchSocket, type WatchSocket } from "./watch-socket.ts";

/** A message from a session. Nothing follows `disconnected` or `rejected`. */
export type SessionMessage =
  | { readonly kind: "hello"; readonly hello: wire.Hello }
  | { readonly kind: "opened"; readonly startRevision: number }
  | { readonly kind: "snapshot"; readonly part: wire.WatchSnapshot }
  | { readonly kind: "synced"; readonly message: wire.WatchSynced }
  | { readonly kind: "events"; readonly message: wire.WatchEvents }
  | { readonly kind: "progress"; readonly message: wire.WatchProgress }
  /** The node ended the watch, with its reason. */
  | { readonly kind: "rejected"; readonly error: wire.WatchError }
  /** The socket was closed, or received invalid messages. */
  | { readonly kind: "disconnected"; readonly detail: string };

export type SessionOptions = {
  readonly endpoint: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: ClientTls | undefined;
  readonly json: JsonForm;
  /** The timeout for connecting and receiving `hello`, and again for the response to `watch:open`. */
  readonly timeoutMs: number;
  readonly environment: Pick<Environment, "clock" | "openSocket">;
  readonly signal: AbortSignal;
};

const watchId = "w";

/** One watch on one socket to one node. It returns messages in order until the watch or the socket ends. */
export class WatchSession {
  readonly #socket: WatchSocket;
  readonly #options: SessionOptions;
  /** Limited by the node, which sends at most `limits.unackedMax` unacknowledged messages. */
  readonly #queue: SessionMessage[] = [];
  #wake: (() => void) | undefined;
  #cancelTimer = () => {};
  #unlink = () => {};

  /** Starts connecting. The first message is `hello` or `disconnected`. */
  constructor(options: SessionOptions) {
    this.#options = options;
    const { endpoint, headers, tls, json, environment } = options;
    this.#socket = (environment.openSocket ?? openWatchSocket)({ endpoint, headers, tls, json });
    this.#startTimer("no hello message");
    this.#listen();
    this.#unlink = onAbort(options.signal, () => {
      this.#push({ kind: "disconnected", detail: "closed" });
      // Close now: the consumer may never call again, and an open socket keeps the process alive.
      this.close();
    });
  }

  /** Requests the watch. `opened` or `rejected` follows. */
  open(request: Omit<wire.WatchOpen, "watchId">): void {
    this.#startTimer("no response to watch:open");
    this.#socket.emit("watch:open", { watchId, ...request, timeoutMs: wireTimeoutMs(this.#options.timeoutMs) }, (ack) => {
      this.#cancelTimer();
      if (ack.ok) this.#push({ kind: "opened", startRevision: ack.startRevision });
      else this.#push({ kind: "rejected", error: ack.error });
    });
  }

  async next(): Promise<SessionMessage> {
    for (;;) {
      const message = this.#queue.shift();
      if (message !== undefined) return message;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Acknowledges a consumed message, which lets the node send more. */
  acknowledge(): void {
    this.#socket.emit("watch:ack", { watchId });
  }

  /** Closes the connection. Messages that have arrived can still be read. Idempotent. */
  close(): void {
    this.#cancelTimer();
    this.#unlink();
    this.#socket.close();
  }

  #listen(): void {
    const socket = this.#socket;
    socket.onClose((detail, code) => {
      this.#push(code === undefined ? { kind: "disconnected", detail } : { kind: "rejected", error: { watchId, code, detail } });
    });
    socket.on("hello", (hello) => {
      this.#cancelTimer();
      this.#push({ kind: "hello", hello });
    });
    socket.on("watch:snapshot", (part) => {
      if (part.watchId === watchId) this.#push({ kind: "snapshot", part });
    });
    socket.on("watch:events", (message) => {
      if (message.watchId === watchId) this.#push({ kind: "events", message });
    });
    socket.on("watch:synced", (message) => {
      if (message.watchId === watchId) this.#push({ kind: "synced", message });
    });
    socket.on("watch:progress", (message) => {
      if (message.watchId === watchId) this.#push({ kind: "progress", message });
    });
    socket.on("watch:error", (error) => {
      if (error.watchId === watchId) this.#push({ kind: "rejected", error });
    });
  }

  #push(message: SessionMessage): void {
    this.#queue.push(message);
    this.#wake?.();
    this.#wake = undefined;
  }

  #startTimer(what: string): void {
    const { environment, timeoutMs } = this.#options;
    this.#cancelTimer();
    this.#cancelTimer = environment.clock.setTimer(timeoutMs, () =>
      this.#push({ kind: "disconnected", detail: `${what} within ${timeoutMs} ms` }),
    );
  }
}
