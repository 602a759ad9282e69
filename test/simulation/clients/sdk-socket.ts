import type { WatchSocket, WatchSocketOptions } from "../../../openapi/client/index.ts";
import type { Work } from "../world/client-work.ts";
import { Lane } from "../world/lane.ts";
import type { SimSocket } from "../world/sim-socket.ts";
import type { Connection } from "./sdk-connections.ts";
import { nodeOf, type SdkNetwork } from "./sdk-network.ts";
import type { SdkProcess } from "./sdk-process.ts";

/** Socket.IO closes a connection that is silent for a ping interval plus the ping timeout. */
const silenceMs = 45_000;

/**
 * A simulated Socket.IO connection, for messages of any name. They arrive in order in each
 * direction until the connection breaks. Each side then notices at once or after a timeout.
 */
export class SdkSocket {
  readonly #network: SdkNetwork;
  readonly #process: SdkProcess;
  readonly #node: number;
  readonly #connection: Connection;
  readonly #handlers = new Map<string, (payload: never) => void>();
  #onClose: (detail: string) => void = () => undefined;
  /** The node's end, once connected. */
  #far: SimSocket | null = null;
  readonly #unsent: (() => void)[] = [];
  readonly #lanes: { readonly up: Lane; readonly down: Lane };
  /** The client has closed the socket, or has been notified that it is closed. */
  #over = false;
  #broken = false;
  #farClosed = false;

  constructor(network: SdkNetwork, process: SdkProcess, options: WatchSocketOptions) {
    this.#network = network;
    this.#process = process;
    this.#node = nodeOf(options.endpoint);
    this.#connection = process.connections.dial(this.#node);
    const { scheduler } = network;
    const world = {
      after: (delayMs: number, run: () => void) => void scheduler.after(delayMs, run),
      nowMs: () => scheduler.nowMs,
    };
    this.#lanes = { up: new Lane(world), down: new Lane(world) };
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
      emit: (name, payload, answered) => this.#emit(name, payload, answered),
      on: (name, handler) => {
        if (!this.#handlers.has(name)) this.#subscribe(name);
        this.#handlers.set(name, handler);
      },
      onClose: (handler) => {
        this.#onClose = handler;
      },
      close: () => {
        const newest = [...this.#process.sockets].at(-1);
        if (!this.#over && !this.#broken && newest !== this) this.#process.takeovers++;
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

  #emit(
    name: string,
    payload: object | string,
    answered: ((answer: never) => void) | undefined,
  ): void {
    const network = this.#network;
    const node = this.#node;
    if (name === "calls") network.counts.socketCalls++;
    else if ("leaseIds" in payload) network.counts.socketRenewals++;
    network.onSocketMessage({ stage: "sending", name, node });
    // Each further call of a message costs as much as a plain message.
    const further = name === "calls" ? JSON.parse(payload).calls.length - 1 : 0;
    if (answered === undefined)
      this.#up(
        name === "calls" ? "socketCall" : "socketMessage",
        () => this.#far?.emit(name, payload),
        further,
      );
    else
      this.#up("socketCall", () =>
        this.#far?.emit(name, payload, (answer) => {
          this.#down(() => answered(answer as never));
          network.onSocketMessage({ stage: "acknowledged", name, node });
        }),
      );
  }

  #subscribe(name: string): void {
    this.#far?.on(name, (payload) =>
      this.#down(() => this.#handlers.get(name)?.(payload as never)),
    );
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
      const node = this.#network.nodeAt(this.#node);
      const running = node?.listener ?? null;
      if (node === undefined || running === null) {
        this.#broken = true;
        this.#notifyClosed("cannot connect: refused", this.#network.delayMs());
        return;
      }
      const gone = (): void => this.#break();
      running.onGone.add(gone);
      this.#process.connections.establish(this.#connection, running, () => {
        if (this.#over || this.#broken) return;
        scheduler.touched();
        const far = running.api.connect();
        this.#far = far;
        this.#network.sockets.add(this);
        for (const name of this.#handlers.keys()) this.#subscribe(name);
        far.onClose(() => {
          running.onGone.delete(gone);
          this.#network.sockets.delete(this);
          if (this.#farClosed) return;
          this.#farClosed = true;
          if (!this.#broken) this.#notifyClosed("transport close", this.#network.delayMs());
        });
        for (const send of this.#unsent.splice(0)) send();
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
  #notifyClosed(detail: string, afterMs: number): void {
    this.#network.scheduler.after(afterMs, () =>
      this.#process.run(() => {
        if (this.#over) return;
        this.#closeNear();
        this.#onClose(detail);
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

  #up(work: Work, act: () => void, further = 0): void {
    if (this.#far === null) {
      this.#unsent.push(() => this.#up(work, act, further));
      return;
    }
    const delayMs = this.#passes();
    if (delayMs === null) return;
    this.#lanes.up.send(delayMs, () => {
      if (this.#broken || this.#farClosed) return;
      for (let i = 0; i < further; i++) this.#atNode("socketMessage", () => {});
      this.#atNode(work, act);
    });
  }

  #down(act: () => void): void {
    const delayMs = this.#passes();
    if (delayMs === null) return;
    this.#lanes.down.send(delayMs, () => {
      if (!this.#broken)
        this.#process.run(() => {
          if (!this.#over) act();
        });
    });
  }

  /**
   * The next message's delay, or null if it is lost. A stream has no gaps, so a loss breaks the
   * connection.
   */
  #passes(): number | null {
    if (this.#broken || this.#over) return null;
    const way = this.#network.passage(this.#process.machine.number, this.#node);
    if (way.kind === "arrives") return way.delayMs;
    this.#break();
    return null;
  }
}
