import { InboundBacklog } from "../../../api/watch/inbound.ts";
import type { Channel } from "../../../api/watch/socket-writer.ts";
import type { WatchClient, WatchClients } from "../../../api/watch/watch-clients.ts";
import type { ByteBudget } from "../../../src/flow/limits.ts";
import { anyone } from "../../../src/machine/caller.ts";
import { Lane } from "./lane.ts";

/** Receives one parsed message. */
type Handler = (payload: unknown) => void;

/** The client's end of a connection. */
export interface SimSocket {
  /**
   * Sends a message, unless the connection is closed. `ack` receives the response, if there is one.
   */
  emit(event: string, payload: unknown, ack?: (answer: unknown) => void): void;
  /** Calls `handler` for each later message with this name. */
  on(event: string, handler: Handler): void;
  /** Calls `handler` once when the connection closes for any reason. No message follows. */
  onClose(handler: (reason: string) => void): void;
  /** Disconnects. Notifies the node and the `onClose` handlers. */
  close(): void;
  /** Stops reading until `resume`. The connection stays open. */
  pause(): void;
  resume(): void;
}

/** The delays and buffers of one connection. */
export type SocketOptions = {
  /** The delay of the next message or response. Messages still arrive in order. Default: 0. */
  readonly delayMs?: () => number;
  /** How many unread bytes the kernel buffers of both sides hold. Default: 4000. */
  readonly kernelBytes?: number;
  /** Called in the node for each message or response that it sends, for the checks. */
  readonly onSent?: () => void;
};

type World = {
  readonly after: (delayMs: number, run: () => void) => void;
  /** Runs a callback in the process, if it is still alive. */
  readonly later: (run: () => void) => void;
  readonly nowMs: () => number;
  readonly isAlive: () => boolean;
  readonly onEnd: () => void;
};

/** The inbound byte budget that a node's connections share. */
export type Backlog = {
  readonly budget: ByteBudget<InboundBacklog>;
  readonly soon: (task: () => void) => void;
};
type Entry = { readonly clients: WatchClients; readonly backlog: Backlog };

/**
 * Both ends of a Socket.IO connection, without Socket.IO: ordered named messages with responses,
 * serialized as JSON. Messages that the client has not read fill the kernel's buffers first, then
 * the node's.
 */
export class SocketPair {
  readonly client: SimSocket;
  readonly #world: World;
  readonly #delayMs: () => number;
  readonly #kernelBytes: number;
  readonly #handlers = new Map<string, Handler[]>();
  readonly #closeHandlers: ((reason: string) => void)[] = [];
  readonly #onSent: () => void;
  #session: WatchClient | null = null;
  #backlog: InboundBacklog | null = null;
  readonly #nodeLane: Lane;
  readonly #clientLane: Lane;
  /** Each side learns separately that the connection has closed. */
  #nodeEnded = false;
  #clientEnded = false;
  #clientReads = true;
  #unread: { readonly bytes: number; readonly take: () => void }[] = [];
  #unreadBytes = 0;
  /** A message was written in this event-loop iteration. */
  #writing = false;
  #nodeReads = true;
  #waiting: (() => void)[] = [];

  constructor(world: World, options: SocketOptions) {
    this.#world = world;
    this.#delayMs = options.delayMs ?? (() => 0);
    this.#nodeLane = new Lane(world);
    this.#clientLane = new Lane(world);
    this.#kernelBytes = options.kernelBytes ?? 4000;
    this.#onSent = options.onSent ?? (() => undefined);
    this.client = {
      emit: (event, payload, ack) => this.#emit(event, payload, ack),
      on: (event, handler) =>
        void this.#handlers.set(event, [...(this.#handlers.get(event) ?? []), handler]),
      onClose: (handler) => void this.#closeHandlers.push(handler),
      close: () => this.#leave(),
      pause: () => {
        this.#clientReads = false;
      },
      resume: () => this.#resume(),
    };
  }

  /** Starts the session. `enter` returns null if the node accepts no connections. */
  open(enter: () => Entry | null): void {
    this.#toNode(() => {
      const entry = enter();
      if (entry === null) {
        this.break("transport error");
        return;
      }
      this.#backlog = new InboundBacklog({
        ...entry.backlog,
        unfinishedBytes: () => 0,
        evict: () => this.break("transport close"),
      });
      this.#session = entry.clients.connect(
        {
          caller: anyone,
          channel: this.#channel(),
          backlog: this.#backlog,
          peer: "a client",
          setReading: (reading) => this.#setReading(reading),
          isConnected: () => !this.#nodeEnded,
          disconnect: () => this.closeGracefully(),
          destroy: () => this.break("transport close"),
        },
        () => ({ address: "a client", requestId: "socket" }),
      );
      this.#session.greet();
    });
  }

  /** The node closes the connection after its pending messages. */
  closeGracefully(): void {
    if (this.#nodeEnded) return;
    this.#toClient(0, () => this.#endClient("io server disconnect"));
    this.#endNode();
  }

  /** Breaks the connection and drops the messages in flight. */
  break(reason: string): void {
    this.#endNode();
    this.#unread = [];
    this.#world.after(this.#delayMs(), () => this.#endClient(reason));
  }

  #leave(): void {
    if (this.#clientEnded) return;
    this.#toNode(() => this.#endNode());
    this.#endClient("io client disconnect");
  }

  #emit(event: string, payload: unknown, ack: ((answer: unknown) => void) | undefined): void {
    if (this.#clientEnded) return;
    const json = JSON.stringify(payload);
    this.#toNode(() => {
      this.#backlog?.received(json.length);
      const reply = (answer: string): void =>
        this.#send(answer.length, () => {
          ack?.(JSON.parse(answer));
        });
      this.#session?.receive(event, JSON.parse(json), ack === undefined ? undefined : reply);
    });
  }

  #channel(): Channel {
    const send = (event: string, bytes: number, payload: () => unknown): void =>
      this.#send(bytes, () => {
        for (const handler of this.#handlers.get(event) ?? []) handler(payload());
      });
    return {
      emit: (event, json) => send(event, json.length, () => JSON.parse(json)),
      emitShared: (messages) => {
        for (const { event, head, tail } of messages) {
          // `tail` ends the packet `["event",{...}]`.
          const packet = `["${event}",${head}${tail.toString()}`;
          send(event, packet.length, () => (JSON.parse(packet) as readonly unknown[])[1]);
        }
      },
      idle: () => !this.#writing && this.#unreadBytes <= this.#kernelBytes,
    };
  }

  /**
   * Sends to the client. The kernel accepts the data by the next event-loop iteration, if its
   * buffer has space.
   */
  #send(bytes: number, take: () => void): void {
    if (this.#nodeEnded) return;
    this.#onSent();
    this.#unreadBytes += bytes;
    this.#toClient(bytes, take);
    if (this.#writing) return;
    this.#writing = true;
    this.#world.later(() => {
      this.#writing = false;
      this.#settle();
    });
  }

  /** Notifies the session when the node's buffer has drained. */
  #settle(): void {
    if (!this.#nodeEnded && !this.#writing && this.#unreadBytes <= this.#kernelBytes)
      this.#session?.settled();
  }

  #toClient(bytes: number, take: () => void): void {
    this.#clientLane.send(this.#delayMs(), () => {
      if (this.#clientEnded) return;
      this.#unread.push({ bytes, take });
      if (this.#clientReads) this.#read();
    });
  }

  #resume(): void {
    this.#clientReads = true;
    this.#world.after(0, () => this.#read());
  }

  #read(): void {
    while (this.#clientReads && !this.#clientEnded) {
      const next = this.#unread.shift();
      if (next === undefined) break;
      this.#unreadBytes -= next.bytes;
      next.take();
    }
    this.#world.later(() => this.#settle());
  }

  #toNode(run: () => void): void {
    this.#nodeLane.send(this.#delayMs(), () =>
      this.#world.later(() => {
        if (this.#nodeEnded) return;
        if (this.#nodeReads) run();
        else this.#waiting.push(run);
      }),
    );
  }

  #setReading(reading: boolean): void {
    this.#nodeReads = reading;
    if (!reading) return;
    this.#world.later(() => {
      while (this.#nodeReads && !this.#nodeEnded) {
        const next = this.#waiting.shift();
        if (next === undefined) return;
        next();
      }
    });
  }

  #endNode(): void {
    if (this.#nodeEnded) return;
    this.#nodeEnded = true;
    this.#backlog?.close();
    if (this.#world.isAlive()) this.#session?.gone();
    this.#world.onEnd();
  }

  #endClient(reason: string): void {
    if (this.#clientEnded) return;
    this.#clientEnded = true;
    for (const handler of this.#closeHandlers) handler(reason);
  }
}
