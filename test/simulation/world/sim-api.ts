import { type App, createApp, watchShareOfDeadline } from "../../../api/app.ts";
import { type Contract, createContract } from "../../../api/contract/contract.ts";
import type { ApiLimits } from "../../../api/limits/defaults.ts";
import type { Metrics } from "../../../api/metrics/registry.ts";
import type { ApiPorts } from "../../../api/ports.ts";
import { type WatchClients, watchClientsOf } from "../../../api/watch/watch-clients.ts";
import { document } from "../../../openapi/generated/document.ts";
import { ByteBudget } from "../../../src/core/flow/limits.ts";
import type { KeyholdService } from "../../../src/core/service/service.ts";
import { testLimits } from "../../kit/api/limits.ts";
import { ClientWork } from "./client-work.ts";
import { exchange, resetConnection } from "./memory-exchange.ts";
import { silentLog } from "./silent-log.ts";
import { type Backlog, type SimSocket, type SocketOptions, SocketPair } from "./sim-socket.ts";

export type SimApiWorld = {
  readonly service: KeyholdService;
  /** Bound to the process: no callback runs after it exits. */
  readonly ports: ApiPorts;
  /** The node's `name:port`, as clients address it. */
  readonly hostName: string;
  /** Default: `simApiLimits`. */
  readonly limits?: ApiLimits | undefined;
  /** Runs a callback in the process after the current event, unless the process has exited. */
  readonly later: (run: () => void) => void;
  /** Runs a callback after `delayMs`, even if the process has exited. */
  readonly after: (delayMs: number, run: () => void) => void;
  readonly nowMs: () => number;
  readonly isAlive: () => boolean;
  /** Called when the process exits. */
  readonly onGone: Set<() => void>;
  /** Notes that streams or callbacks may have work that must finish before the next event. */
  readonly touched: () => void;
  readonly onInternalError: (error: unknown) => void;
};

/** Every node also accepts these names, which are those of the balancers in front of it. */
export const balancerHosts = ["balancer:2", "gateway:2"] as const;

/** Small enough that a one-minute run reaches every limit. */
export const simApiLimits: ApiLimits = {
  ...testLimits,
  requestTimeoutMs: 2_000,
  longPollMsMax: 20_000,
  watch: {
    ...testLimits.watch,
    windowPackets: 4,
    windowBytes: 4_000,
    packetBytesMax: 1_000,
    batchesPerPacketMax: 5,
    slowConsumerMs: 10_000,
    slowConsumerContendedMs: 2_000,
    progressIntervalMs: 2_000,
    futureWaitMs: 1_000,
  },
};

/** `simApiLimits`, with another limit on the calls in flight on one socket. */
export function limitsWithWindow(inFlightMax = simApiLimits.calls.inFlightMax): ApiLimits {
  return { ...simApiLimits, calls: { ...simApiLimits.calls, inFlightMax } };
}

const nothing = (): void => undefined;
const noMetrics: Metrics = {
  add: nothing,
  observeRequest: nothing,
  render: () => Promise.resolve({ contentType: "text/plain", text: "" }),
};

/** The OpenAPI spec, compiled once for all nodes and runs. */
let compiled: Contract | undefined;

type Opened = { readonly app: App; readonly clients: WatchClients; readonly backlog: Backlog };

/**
 * The real REST and watch API around a simulated process's service, without sockets. Requests and
 * responses have their wire form. The caller simulates latency and loss.
 */
export class SimApi {
  /** A caller queues its input here first, if that is to take CPU time. */
  readonly work: ClientWork;
  readonly #world: SimApiWorld;
  /** Created when the first client connects. */
  #opened: Opened | null = null;
  #exchanges = 0;
  /** Set once the port is closed. Ends the shutdown. */
  #onClosed: (() => void) | null = null;
  #watchesEnded = Promise.resolve();
  readonly #sockets = new Set<SocketPair>();

  constructor(world: SimApiWorld) {
    this.#world = world;
    this.work = new ClientWork(world);
  }

  /** What the API gets in place of `realApiPorts`, and its view of the service. */
  get standIns(): Pick<SimApiWorld, "ports" | "service"> {
    return this.#world;
  }

  /**
   * Whether a request or socket is open, in which case the service's results continue in the API.
   */
  get isBusy(): boolean {
    return this.#exchanges > 0 || this.#sockets.size > 0;
  }

  /**
   * Sends one request and resolves with the complete response. Rejects as `fetch` does: with a
   * TypeError if the process exits first, or with the signal's reason if the request is aborted.
   * The API sees an abort as a client disconnect.
   */
  async fetch(request: Request): Promise<Response> {
    const { touched, later, isAlive, onGone } = this.#world;
    touched();
    const bytes = Buffer.from(await request.arrayBuffer());
    return new Promise((resolve, reject) => {
      if (!isAlive()) return reject(resetConnection());
      let hangUp = nothing;
      const end = (settle: () => void): void => {
        if (!onGone.delete(gone)) return;
        this.#exchanges -= 1;
        this.#checkClosed();
        request.signal.removeEventListener("abort", aborted);
        touched();
        settle();
      };
      const gone = (): void => end(() => reject(resetConnection()));
      const aborted = (): void => {
        end(() => reject(request.signal.reason));
        later(() => {
          touched();
          hangUp();
        });
      };
      this.#exchanges += 1;
      onGone.add(gone);
      if (request.signal.aborted) return aborted();
      request.signal.addEventListener("abort", aborted);
      later(() => {
        touched();
        if (!onGone.has(gone)) return;
        hangUp = exchange(this.#open().app, { request, bytes }, (response) =>
          end(() => (response === null ? reject(resetConnection()) : resolve(response))),
        );
      });
    });
  }

  /** Connects a Socket.IO client. Bind handlers synchronously to receive the first message. */
  connect(options: SocketOptions = {}): SimSocket {
    const { after, later, nowMs, isAlive, onGone, touched } = this.#world;
    const touching = (run: () => void) => (): void => {
      touched();
      run();
    };
    const pair: SocketPair = new SocketPair(
      {
        after: (delayMs, run) => after(delayMs, touching(run)),
        later: (run) => later(touching(run)),
        nowMs,
        isAlive,
        onEnd: () => {
          this.#sockets.delete(pair);
          this.#checkClosed();
          onGone.delete(gone);
        },
      },
      options,
    );
    const gone = (): void => pair.break("transport close");
    if (!isAlive()) pair.break("transport error");
    else {
      this.#sockets.add(pair);
      onGone.add(gone);
      pair.open(() => {
        const { app, clients, backlog } = this.#open();
        return app.context.closing() ? null : { clients, backlog };
      });
    }
    return pair.client;
  }

  get isListening(): boolean {
    return this.#onClosed === null;
  }

  /** See `ApiServer.close`. The connections that outlast the deadline end with the process. */
  close(deadlineMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#onClosed = resolve;
      this.#world.touched();
      this.#world.ports.timers.after(deadlineMs, resolve);
      if (this.#opened !== null) {
        this.#opened.app.beginClosing();
        this.#watchesEnded = this.#opened.clients.shutDown(watchShareOfDeadline * deadlineMs);
      }
      this.#checkClosed();
    });
  }

  watchesEnded(): Promise<void> {
    return this.#watchesEnded;
  }

  #checkClosed(): void {
    if (!this.isBusy && this.#world.isAlive()) this.#onClosed?.();
  }

  #open(): Opened {
    if (this.#opened !== null) return this.#opened;
    const { service, ports, hostName, onInternalError, limits = simApiLimits } = this.#world;
    compiled ??= createContract(document);
    const app = createApp({
      service,
      ports,
      document,
      contract: compiled,
      metrics: noMetrics,
      logger: silentLog,
      limits,
      auth: "off",
      etcdApi: true,
      hostNames: [hostName, ...balancerHosts],
      noLeaderAdvice: () => undefined,
      certificateDaysLeft: () => null,
      hasPeerCertificate: false,
      onInternalError,
    });
    if (!this.isListening) app.beginClosing();
    const { context } = app;
    this.#opened = {
      app,
      clients: watchClientsOf(context),
      backlog: {
        budget: new ByteBudget(context.limits.watch.backlogBytesMax),
        soon: ports.eventLoop.soon,
      },
    };
    return this.#opened;
  }
}
