import { assert } from "../../../src/core/base/assert.ts";
import type { Disk } from "../../../src/core/replica/ports.ts";
import type { DiskModel } from "./disk-model.ts";
import { GuardedDisk } from "./guarded-disk.ts";
import type { NodeWorld, Process } from "./node-world.ts";

type Machine = {
  readonly id: string;
  readonly disk: DiskModel;
  readonly counts: { crashesAtWrite: number };
};

/** Gives each process its view of the disk, and can crash the process during a write. */
export class WriteCrashes {
  readonly #machine: Machine;
  readonly #world: Pick<NodeWorld<unknown>, "scheduler" | "streams" | "options">;
  #armed: (() => void) | null = null;

  constructor(
    machine: Machine,
    world: Pick<NodeWorld<unknown>, "scheduler" | "streams" | "options">,
  ) {
    this.#machine = machine;
    this.#world = world;
  }

  /** Calls `crash` once, at a random moment during the next write. */
  arm(crash: () => void): void {
    this.#armed = crash;
  }

  disarm(): void {
    this.#armed = null;
  }

  /**
   * The disk for the process that `current` returns at each write. Completion callbacks go through
   * `run`.
   */
  diskFor(
    tables: Disk["tables"],
    current: () => Process | null,
    run: (process: Process, act: () => void) => void,
  ): Disk {
    const guarded = (begin: (done: () => void) => void, done: () => void): void => {
      const process = current();
      assert(process !== null, `${this.#machine.id} writes, but is down`);
      begin(() => {
        if (process.alive) run(process, done);
      });
      this.#crashIfArmed(process);
    };
    return new GuardedDisk(this.#machine.disk, guarded, tables);
  }

  #crashIfArmed(process: Process): void {
    const crash = this.#armed;
    if (crash === null) return;
    this.#armed = null;
    const { scheduler, streams, options } = this.#world;
    scheduler.after(streams.proc.between(0, 2 * options.disk.latencyMsMean), () => {
      if (!process.alive) return;
      this.#machine.counts.crashesAtWrite++;
      crash();
    });
  }
}
