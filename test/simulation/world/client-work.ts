/**
 * The CPU time that a client's input costs. Requests and messages cost about what a cluster of
 * three nodes was measured to spend on one, and the node that receives it pays for all three. The
 * handshake is an estimate: nodes on one core accepted 350 TLS connections a second beside their
 * other work.
 */
const costsMs = {
  handshake: 2,
  httpRead: 0.46,
  httpWrite: 0.65,
  /** A socket message with an acknowledgement, priced as a write. */
  socketCall: 0.5,
  /** Any other socket message, priced as a read. */
  socketMessage: 0.22,
  /** An estimate. It involves no other node, and does not wait behind other messages. */
  ping: 0.1,
  close: 0,
} as const;

export type Work = keyof typeof costsMs;

type World = {
  /** Runs a callback in the process: not while it is paused, and never after it has exited. */
  readonly later: (run: () => void) => void;
  readonly after: (delayMs: number, run: () => void) => void;
};

type Queue = {
  readonly tasks: { readonly work: Work; readonly run: () => void }[];
  readonly share: number;
  /** The CPU time used, divided by the share. The queue with the lowest value runs next. */
  virtualMs: number;
};

/**
 * The virtual time that a process spends on its clients. It handles one input at a time, and the
 * others wait, even if their clients have given up. As under the production scheduler
 * (`src/core/flow/scheduler.ts`), handshakes get a fifth of a busy CPU, and Raft does not wait.
 */
export class ClientWork {
  /** Multiplies every cost, so that a few clients load the node as a fleet would. */
  costFactor = 1;
  readonly #world: World;
  readonly #handshakes: Queue = { tasks: [], share: 2, virtualMs: 0 };
  readonly #requests: Queue = { tasks: [], share: 8, virtualMs: 0 };
  #virtualMs = 0;
  #isBusy = false;

  constructor(world: World) {
    this.#world = world;
  }

  /** Calls `run` in the process once the CPU has done `work`. */
  add(work: Work, run: () => void): void {
    const queue = work === "handshake" ? this.#handshakes : this.#requests;
    // An idle queue saves up no credit.
    queue.virtualMs = Math.max(queue.virtualMs, this.#virtualMs);
    if (work === "ping") queue.tasks.unshift({ work, run });
    else queue.tasks.push({ work, run });
    if (!this.#isBusy) this.#startNext();
  }

  #startNext(): void {
    const [queue] = [this.#requests, this.#handshakes]
      .filter(({ tasks }) => tasks.length > 0)
      .sort((a, b) => a.virtualMs - b.virtualMs);
    const task = queue?.tasks.shift();
    this.#isBusy = task !== undefined;
    if (queue === undefined || task === undefined) return;

    const costMs = costsMs[task.work] * this.costFactor;
    this.#virtualMs = queue.virtualMs;
    queue.virtualMs += costMs / queue.share;
    this.#world.after(costMs, () =>
      this.#world.later(() => {
        task.run();
        this.#startNext();
      }),
    );
  }
}
