import {
  type ClientOptions,
  createClient,
  type Environment,
  type KeyholdClient,
} from "../../../openapi/client/index.ts";
import type { RandomStream } from "../world/random.ts";
import { SdkConnections } from "./sdk-connections.ts";
import { type SdkMachine, TimerSet } from "./sdk-machine.ts";
import type { Exchange, SdkNetwork } from "./sdk-network.ts";
import { SdkSocket } from "./sdk-socket.ts";

/**
 * One process with one SDK client. It supplies the client's environment, and tracks the timers,
 * requests and sockets that end with it.
 */
export class SdkProcess {
  readonly machine: SdkMachine;
  readonly requests = new Set<Exchange>();
  readonly sockets = new Set<SdkSocket>();
  readonly connections: SdkConnections;
  readonly name: string;
  readonly client: KeyholdClient;
  readonly environment: Environment;
  /** When each request id was generated. */
  readonly requestIds = new Map<string, number>();
  /** How often the program closed a working socket while a newer one was open. */
  takeovers = 0;
  readonly #network: SdkNetwork;
  /** Separate from the program's timers, so that a closed client can be checked for leaks. */
  readonly #clientTimers: TimerSet;
  readonly #programTimers: TimerSet;
  #alive = true;

  constructor(
    machine: SdkMachine,
    world: {
      readonly network: SdkNetwork;
      readonly random: RandomStream;
      readonly name: string;
      readonly endpoints: readonly string[];
      readonly options?: Partial<ClientOptions>;
    },
  ) {
    this.machine = machine;
    this.name = world.name;
    this.connections = new SdkConnections(machine.scheduler, (url) => world.network.route(url));
    this.#network = world.network;
    this.#clientTimers = new TimerSet(machine);
    this.#programTimers = new TimerSet(machine);
    this.environment = {
      clock: this.#clientTimers.clock,
      random: () => world.random.fraction(),
      newRequestId: () => {
        const id = `${world.name}-${this.requestIds.size + 1}`;
        this.requestIds.set(id, machine.scheduler.nowMs);
        return id;
      },
      // The real process ID would make a run depend on more than its seed.
      owner: () => undefined,
      // Nor may the host's variables and files reach it.
      variable: () => undefined,
      readFile: (path) => {
        throw new Error(`a simulated machine has no file ${path}`);
      },
      warn: () => undefined,
      fetch: Object.assign((request: Request) => world.network.fetch(this, request), {
        closeIdle: (baseUrl: string) => this.connections.closeIdle(baseUrl),
      }),
      openSocket: (options) => new SdkSocket(world.network, this, options).near,
    };
    this.client = createClient({
      callsOver: "socket",
      ...world.options,
      endpoints: world.endpoints,
      environment: this.environment,
    });
  }

  get alive(): boolean {
    return this.#alive;
  }

  /** Runs `act` in this process, unless it has exited by then. */
  run(act: () => void): void {
    this.machine.run(() => {
      if (this.#alive) act();
    });
  }

  /** Resolves after `delayMs` on the machine's clock, or never if the process exits first. */
  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#programTimers.clock.setTimer(delayMs, resolve));
  }

  /** Calls `act` after `delayMs` on the machine's clock. */
  after(delayMs: number, act: () => void): void {
    this.#programTimers.clock.setTimer(delayMs, act);
  }

  /** Kills the process without notice. */
  crash(): void {
    this.#alive = false;
    this.machine.afterEvents.clear();
    this.#clientTimers.cancelAll();
    this.#programTimers.cancelAll();
    for (const exchange of this.requests) this.#network.hangUp(exchange);
    for (const socket of this.sockets) socket.cut();
    this.requests.clear();
    this.sockets.clear();
  }

  /** The client's open timers, requests and sockets. Must be empty after `close`. */
  left(): readonly string[] {
    const counts = {
      timers: this.#clientTimers.timers.size,
      requests: this.requests.size,
      sockets: this.sockets.size,
    };
    return Object.entries(counts).flatMap(([what, count]) =>
      count === 0 ? [] : [`${count} ${what}`],
    );
  }
}
