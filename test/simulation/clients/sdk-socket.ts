import { type PacketSocket, Packets } from "../../../openapi/client/connection/packets.ts";
import type { CloseHandler, ConnectFailure } from "../../../openapi/client/connection/socket.ts";
import type { WatchSocket, WatchSocketOptions } from "../../../openapi/client/index.ts";
import { violated } from "../../../src/core/base/assert.ts";
import type { Work } from "../world/client-work.ts";
import { Lane } from "../world/lane.ts";
import { parsePacket, type SimSocket } from "../world/sim-socket.ts";
import type { Connection } from "./sdk-connections.ts";
import type { SdkNetwork } from "./sdk-network.ts";
import type { SdkProcess } from "./sdk-process.ts";

/** Socket.IO closes a connection that is silent for a ping interval plus the ping timeout. */
const silenceMs = 45_000;

/**
 * A simulated WebSocket beneath the SDK's own `Packets`. Its messages are text, and arrive in order
 * in each direction until the connection breaks. Each side then notices at once or after a timeout.
 */
export class SdkSocket {
  readonly #network: SdkNetwork;
  readonly #process: SdkProcess;
  readonly #node: number;
  readonly #connection: Connection;
  readonly #packets: Packets;
  readonly #webSocket: PacketSocket = {
    readyState: 1,
    send: (text) => this.#send(text),
    // In production, socket.io-client gets what `Packets` leaves. A simulated node sends none of it.
    onmessage: ({ data }) => violated(`the SDK cannot read the packet ${data}`),
  };
  #onClose: CloseHandler = () => undefined;
  /** The node's end, once connected. */
  #far: SimSocket | null = null;
  readonly #lanes: { readonly up: Lane; readonly down: Lane };
  /** The names of the events that await an acknowledgement, by its ID. */
  readonly #unacknowledged = new Map<string, string>();
  /** For coverage: the calls without an answer, and when an answer last ended a full window. */
  readonly #calls = { inFlight: 0, inFlightMax: 0, wasFullAtMs: -1 };
  /** The client has closed the socket, or has been notified that it is closed. */
  #over = false;
  #broken = false;
  #farClosed = false;

  constructor(network: SdkNetwork, process: SdkProcess, options: WatchSocketOptions) {
    this.#network = network;
    this.#process = process;
    this.#connection = process.connections.dial(options.endpoint);
    this.#node = this.#connection.node;
    const { scheduler } = network;
    const world = {
      after: (delayMs: number, run: () => void) => void scheduler.after(delayMs, run),
      nowMs: () => scheduler.nowMs,
    };
    this.#lanes = { up: new Lane(world), down: new Lane(world) };
    this.#packets = new Packets(options.json ?? JSON);
    this.#packets.onUnreadable = violated;
    this.#packets.attach(this.#webSocket);
    this.#followAnswers();
    network.counts.sockets++;
    process.sockets.add(this);
    this.#connect();
  }

  /** Whether the connection is broken, even if the client has not noticed. */
  get broken(): boolean {
    return this.#broken;
  }

  /** The SDK's end. */
  get near(): WatchSocket {
    return {
      emit: (name, payload, onAck) => this.#packets.emit(name, payload, onAck),
      on: (name, handler) => this.#packets.on(name, handler),
      onClose: (handler) => {
        this.#onClose = handler;
      },
      close: () => {
        const newest = [...this.#process.sockets].at(-1);
        if (!this.#over && !this.#broken && newest !== this) this.#process.takeovers++;
        this.#packets.close();
        this.#closeNear();
        this.#network.scheduler.after(this.#network.delayMs(), () => this.#closeFar());
      },
    };
  }

  /** Closes the connection after a crash or a break. Both sides notice soon. */
  cut(): void {
    this.#broken = true;
    this.#network.scheduler.after(this.#network.delayMs(), () => this.#closeFar());
    this.#notifyClosed("transport close", this.#network.delayMs());
  }

  #followAnswers(): void {
    const calls = this.#calls;
    this.#packets.on("hello", (hello: { calls?: { inFlightMax: number } }) => {
      calls.inFlightMax = hello.calls?.inFlightMax ?? 0;
    });
    this.#packets.on("answers", ({ answers }: { answers: readonly unknown[] }) => {
      if (calls.inFlight >= calls.inFlightMax) calls.wasFullAtMs = this.#network.scheduler.nowMs;
      calls.inFlight -= answers.length;
    });
  }

  #send(text: string): void {
    const { id, values } = parsePacket(text);
    const [name, payload] = values as [string, string | object];
    const network = this.#network;
    // Each further call of a message costs as much as a plain message.
    const further = name === "calls" ? this.#countCalls(payload as string) - 1 : 0;
    if (name !== "calls" && "leaseIds" in (payload as object)) network.counts.socketRenewals++;
    if (id !== "") this.#unacknowledged.set(id, name);
    network.onSocketMessage({ stage: "sending", name, node: this.#node });

    const usual = name === "calls" || id !== "" ? "socketCall" : "socketMessage";
    const work = name === "ping" ? "ping" : usual;
    const delayMs = this.#passes(false);
    if (delayMs === null) return;
    this.#lanes.up.send(delayMs, () => {
      if (this.#broken || this.#farClosed) return;
      for (let i = 0; i < further; i++) this.#atNode("socketMessage", () => {});
      this.#atNode(work, () => this.#far?.sendText(text));
    });
  }

  /** Returns the number of calls in a message. */
  #countCalls(message: string): number {
    const { counts, scheduler } = this.#network;
    const { calls } = JSON.parse(message);
    this.#calls.inFlight += calls.length;
    for (const { operation } of calls) {
      counts.socketCalls++;
      if (operation.operation === "putConfig") counts.socketPuts++;
      const madeAtMs = this.#process.requestIds.get(operation.idempotencyKey) ?? scheduler.nowMs;
      if (this.#calls.wasFullAtMs === scheduler.nowMs && madeAtMs < scheduler.nowMs)
        counts.callsQueued++;
    }
    return calls.length;
  }

  #receive(text: string): void {
    const delayMs = this.#passes(text.startsWith('42/watch,["answers"'));
    if (delayMs !== null)
      this.#lanes.down.send(delayMs, () => {
        if (!this.#broken)
          this.#process.run(() => {
            if (!this.#over) this.#webSocket.onmessage?.({ data: text });
          });
      });
    if (!text.startsWith("43")) return;
    const { id } = parsePacket(text);
    const name = this.#unacknowledged.get(id) ?? "";
    this.#unacknowledged.delete(id);
    this.#network.onSocketMessage({ stage: "acknowledged", name, node: this.#node });
  }

  #connect(): void {
    const { scheduler, random } = this.#network;
    const way = this.#network.passage(this.#process.machine.number, this.#node);
    if (way.kind === "lost") {
      this.#broken = true;
      this.#notifyClosed(
        "cannot connect: reset",
        way.noticed ? this.#network.delayMs() : silenceMs,
      );
      return;
    }
    scheduler.after(way.delayMs, () => {
      if (this.#over || this.#broken) return;
      const running = this.#network.listenerFor(this.#process.machine.number, this.#node);
      if (running === null) {
        this.#broken = true;
        this.#notifyClosed("cannot connect: refused", this.#network.delayMs(), "down");
        return;
      }
      const gone = (): void => this.#break();
      running.onGone.add(gone);
      this.#process.connections.establish(this.#connection, running, () => {
        if (this.#over || this.#broken) return;
        scheduler.touched();
        const far = running.api.connect({ name: this.#process.name });
        this.#far = far;
        this.#network.sockets.add(this);
        far.onText((text) => this.#receive(text));
        far.onClose(() => {
          running.onGone.delete(gone);
          this.#network.sockets.delete(this);
          if (this.#farClosed) return;
          this.#farClosed = true;
          if (!this.#broken) this.#notifyClosed("transport close", this.#network.delayMs());
        });
      });
      if (!this.#network.calm)
        scheduler.after(
          random.exponential(this.#network.socketMsMean),
          () => this.#network.calm || this.#break(),
        );
    });
  }

  /** Breaks the connection. A side that is not notified detects it by timeout. */
  #break(): void {
    if (this.#broken || this.#over) return;
    const { random, scheduler, calm } = this.#network;
    this.#broken = true;
    this.#network.counts.socketsBroken++;
    this.#network.counts.callsOnBrokenSockets += this.#calls.inFlight;
    const noticed = calm || random.chance(0.7);
    this.#notifyClosed(
      noticed ? "transport close" : "ping timeout",
      noticed ? this.#network.delayMs() : silenceMs,
    );
    scheduler.after(random.chance(0.7) ? this.#network.delayMs() : silenceMs, () =>
      this.#closeFar(),
    );
  }

  /** Notifies the client of the close, once. */
  #notifyClosed(detail: string, afterMs: number, cause?: ConnectFailure): void {
    this.#network.scheduler.after(afterMs, () =>
      this.#process.run(() => {
        if (this.#over) return;
        this.#closeNear();
        this.#onClose(detail, undefined, cause);
      }),
    );
  }

  #closeNear(): void {
    this.#over = true;
    this.#process.sockets.delete(this);
    this.#process.connections.close(this.#connection);
  }

  #closeFar(): void {
    const far = this.#far;
    if (far === null || this.#farClosed) return;
    this.#farClosed = true;
    this.#atNode("close", () => far.close());
  }

  #atNode(work: Work, act: () => void): void {
    this.#connection.peer?.api.work.add(work, () => {
      this.#network.scheduler.touched();
      act();
    });
  }

  /**
   * The next message's delay, or null if it is lost. A stream has no gaps, so a loss breaks the
   * connection.
   */
  #passes(isAnswer: boolean): number | null {
    if (this.#broken || this.#over) return null;
    const machine = this.#process.machine.number;
    const way = this.#network.passage(machine, this.#node, { isSpared: !isAnswer });
    if (way.kind === "arrives") return way.delayMs;
    if (isAnswer) this.#network.responseLost(machine);
    this.#break();
    return null;
  }
}
