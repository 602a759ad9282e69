import { InboundBacklog } from "../../../api/watch/inbound.ts";
import type { Channel } from "../../../api/watch/socket-writer.ts";
import type { WatchClient, WatchClients } from "../../../api/watch/watch-clients.ts";
import { assert } from "../../../src/core/base/assert.ts";
import type { ByteBudget } from "../../../src/core/flow/limits.ts";
import { anyone } from "../../../src/core/machine/caller.ts";
import { Lane } from "./lane.ts";

/** Receives one parsed message. */
type Handler = (payload: unknown) => void;

/** The client's end of a connection. */
export interface SimSocket {
  /**
   * Sends a message, unless the connection is closed. `ack` receives the response, if there is one.
   */
  emit(event: string, payload: unknown, ack?: (answer: unknown) => void): void;
  /** Sends the text of a WebSocket message, for a client that encodes its own packets. */
  sendText(text: string): void;
  /** From now on, `handler` gets the text of each message, and no other handler gets any. */
  onText(handler: (text: string) => void): void;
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

/** `id` is empty for an event that expects no acknowledgement. */
type Packet = { readonly isAck: boolean; readonly id: string; readonly values: readonly unknown[] };

/** Throws on anything but an event or an acknowledgement in the namespace `/watch`. */
export function parsePacket(text: string): Packet {
  const start = /^4([23])\/watch,(\d{0,15})(?=\[)/.exec(text);
  assert(start !== null, "a WebSocket message is not a Socket.IO packet");
  return { isAck: start[1] === "3", id: start[2], values: JSON.parse(text.slice(start[0].length)) };
}

/** The delays and buffers of one connection. */
export type SocketOptions = {
  /** The delay of the next message or response. Messages still arrive in order. Default: 0. */
  readonly delayMs?: () => number;
  /** How many unread bytes the kernel buffers of both sides hold. Default: 4000. */
  readonly kernelBytes?: number;
  /** Called in the node for each message or response that it sends, for the checks. */
  readonly onSent?: () => void;
  /** The client's name and id in the list of clients. Default: none. */
  readonly name?: string;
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
 * Both ends of a Socket.IO connection, without its handshake and heartbeats. It carries the text of
 * event and acknowledgement packets, in order. Messages that the client has not read fill the
 * kernel's buffers first, then the node's.
 */
export class SocketPair {
  readonly client: SimSocket;
  readonly #world: World;
  readonly #delayMs: () => number;
  readonly #kernelBytes: number;
  readonly #handlers = new Map<string, Handler[]>();
  readonly #acks = new Map<string, Handler>();
  #lastAck = 0;
  #onText = (text: string): void => this.#dispatch(text);
  readonly #closeHandlers: ((reason: string) => void)[] = [];
  readonly #onSent: () => void;
  readonly #name: string | null;
  #session: WatchClient | null = null;
  #backlog: InboundBacklog | null = null;
  readonly #nodeLane: Lane;
  readonly #clientLane: Lane;
  /** Each side learns separately that the connection has closed. */
  #nodeEnded = false;
  #clientEnded = false;
  #clientReads = true;
  #unread: { readonly bytes: number; readonly text: string | null }[] = [];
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
    this.#name = options.name ?? null;
    this.client = {
      emit: (event, payload, ack) => this.#emit(event, payload, ack),
      sendText: (text) => this.#sendText(text),
      onText: (handler) => {
        this.#onText = handler;
      },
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
          introduction: { id: this.#name, name: this.#name, release: null },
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
    this.#toClient(0, null);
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

  #emit(event: string, payload: unknown, ack: Handler | undefined): void {
    const id = ack === undefined ? "" : String(++this.#lastAck);
    if (ack !== undefined) this.#acks.set(id, ack);
    this.#sendText(`42/watch,${id}${JSON.stringify([event, payload])}`);
  }

  #dispatch(text: string): void {
    const { isAck, id, values } = parsePacket(text);
    if (isAck) this.#acks.get(id)?.(values[0]);
    else for (const handler of this.#handlers.get(String(values[0])) ?? []) handler(values[1]);
    this.#acks.delete(id);
  }

  #sendText(text: string): void {
    if (this.#clientEnded) return;
    this.#toNode(() => {
      const { id, values } = parsePacket(text);
      const reply = (json: string): void => this.#send(json.length, `43/watch,${id}[${json}]`);
      this.#backlog?.received(text.length);
      this.#session?.receive(String(values[0]), values[1], id === "" ? undefined : reply);
    });
  }

  #channel(): Channel {
    return {
      emit: (event, json) => this.#send(json.length, `42/watch,["${event}",${json}]`),
      emitShared: (messages) => {
        for (const { packet } of messages) this.#send(packet.length, `4${packet}`);
      },
      idle: () => !this.#writing && this.#unreadBytes <= this.#kernelBytes,
    };
  }

  /**
   * Sends to the client. The kernel accepts the data by the next event-loop iteration, if its
   * buffer has space.
   */
  #send(bytes: number, text: string): void {
    if (this.#nodeEnded) return;
    this.#onSent();
    this.#unreadBytes += bytes;
    this.#toClient(bytes, text);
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

  /** A `text` of null disconnects the client. */
  #toClient(bytes: number, text: string | null): void {
    this.#clientLane.send(this.#delayMs(), () => {
      if (this.#clientEnded) return;
      this.#unread.push({ bytes, text });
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
      if (next.text === null) this.#endClient("io server disconnect");
      else this.#onText(next.text);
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
