// Vitest starts a process for each run, and loading the sources takes longer than most mutants'
// tests do. This pool keeps its process from one run to the next.
import { EventEmitter } from "node:events";
import { ForksPoolWorker } from "vitest/node";

export class WarmPool {
  name = "warm";
  #process;
  /** The worker of the run in progress. */
  #worker;

  /** Makes the next run start a new process. */
  discard() {
    void this.#process?.stop();
    this.#process = undefined;
  }

  /** Ends the run in progress. */
  abort() {
    this.discard();
    this.#worker?.emit("exit");
  }

  createPoolWorker(options) {
    const isWarm = this.#process !== undefined;
    const worker = new EventEmitter();
    const respond = (type) => worker.emit("message", { __vitest_worker_response__: true, type });
    this.#worker = worker;
    return Object.assign(worker, {
      name: this.name,
      cacheFs: true,
      deserialize: (message) => message,
      start: async () => isWarm || this.#start(options),
      stop: async () => undefined,
      send: (message) => {
        if (message.type === "start" && isWarm) return respond("started");
        if (message.type === "stop") {
          this.#worker = undefined;
          return respond("stopped");
        }
        // The configuration names the tests to run, and Vitest sends it only with `start`.
        if (message.type === "run") message.context.config = options.project.serializedConfig;
        this.#process?.send(message);
      },
    });
  }

  async #start(options) {
    const started = new ForksPoolWorker(options);
    this.#process = started;
    await started.start();
    for (const event of ["message", "error", "exit"])
      started.on(event, (value) => {
        if (this.#process !== started) return;
        // A message between two runs comes from work that a test has left running.
        if (event !== "message" || this.#worker === undefined) this.discard();
        this.#worker?.emit(event, value);
      });
  }
}
