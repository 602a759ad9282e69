import { err } from "../../base/result.ts";
import { type Release, Semaphore } from "../../flow/limits.ts";
import type { Scheduler } from "../../flow/scheduler.ts";
import type { Query } from "../../machine/query.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { Revision } from "../../machine/types.ts";
import type { Clock } from "../../replica/ports.ts";
import type { ReadIndexResult } from "../../replica/read-index.ts";
import { type Overloaded, overloaded, releasing } from "../pending-limits.ts";
import type { Store } from "../store.ts";
import type { ReadOptions, Receiver, ServiceError } from "../types.ts";
import { ReadQueue, type ReadyRead, readPriorities } from "./read-queue.ts";
import type { StateReader } from "./state-reader.ts";

type ReaderParts = {
  readonly store: Store;
  readonly state: StateReader;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly pendingReadsMax: number;
};

/** Takes the queries of clients to the applied state. */
export class Reader {
  readonly parts: ReaderParts;
  readonly slots: Semaphore<Overloaded>;
  readonly queue: ReadQueue;

  constructor(parts: ReaderParts) {
    this.parts = parts;
    this.slots = new Semaphore({ count: overloaded("pendingReadsMax", parts.pendingReadsMax) });
    this.queue = new ReadQueue(parts);
  }

  read(query: Query, options: ReadOptions, receiver: Receiver<never>): void {
    new Read(this, query, options, receiver).start();
  }

  /**
   * A node that may have lost applied state serves only linearizable reads. One that has diverged
   * serves none.
   */
  get isRecovering(): boolean {
    const { driver } = this.parts.store;
    return driver.raft.status.lostLog !== null || driver.isDiverged;
  }

  /** The reads that hold a slot. */
  get pending(): number {
    return this.slots.count;
  }

  /** See `KeyholdService.whenReached`. */
  whenReached(revision: Revision, timeoutMs: number): Promise<boolean> {
    const { store, clock } = this.parts;
    const slot = this.slots.tryAcquire();
    if (!slot.ok) return Promise.resolve(false);

    const deadlineMs = clock.monotonicMs() + timeoutMs;
    return new Promise((settled) =>
      store.whenRevision({ revision, deadlineMs, settle: releasing(slot.value, settled) }),
    );
  }

  /** Call it once per tick. */
  expire(nowMs: number): void {
    this.queue.expire(nowMs);
  }

  close(): void {
    this.queue.close();
  }
}

/**
 * One read. It takes a slot, waits for its revision, for a ReadIndex and for the scheduler, and
 * runs. Any of that may happen inside a step of the driver, so no method throws.
 */
class Read implements ReadyRead {
  readonly priority: ReadyRead["priority"];
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly isWanted: ReadyRead["isWanted"];
  readonly #reader: Reader;
  readonly #query: Query;
  readonly #options: ReadOptions;
  readonly #receiver: Receiver<never>;
  #releaseSlot: Release | undefined;

  constructor(reader: Reader, query: Query, options: ReadOptions, receiver: Receiver<never>) {
    this.priority = readPriorities[query.kind];
    this.deadlineMs = reader.parts.clock.monotonicMs() + options.timeoutMs;
    this.timeoutMs = options.timeoutMs;
    this.isWanted = options.isWanted;
    this.#reader = reader;
    this.#query = query;
    this.#options = options;
    this.#receiver = receiver;
  }

  start(): void {
    const { consistency, minRevision } = this.#options;
    const { slots, queue } = this.#reader;
    // Most stale reads have nothing to wait for, and need no slot.
    if (consistency === "stale" && minRevision === null && queue.admit(this.priority))
      return void this.run();
    const slot = slots.tryAcquire();
    if (!slot.ok) return void this.reject(slot.error);
    this.#releaseSlot = slot.value;
    if (minRevision === null) this.#waitForReadIndex();
    else this.#waitForRevision(minRevision);
  }

  /** The client may have seen a later revision on another node. */
  #waitForRevision(wanted: Revision): void {
    const { store } = this.#reader.parts;
    const settle = (isReached: boolean): void => {
      const actual = readMeta(store.driver.tables).revision;
      if (isReached) this.#waitForReadIndex();
      else this.reject({ kind: "revisionNotReached", wanted, actual });
    };
    store.whenRevision({ revision: wanted, deadlineMs: this.deadlineMs, settle });
  }

  /** A linearizable read needs every write that was acknowledged before it. */
  #waitForReadIndex(): void {
    if (this.#options.consistency === "stale") this.#reader.queue.add(this);
    else this.#reader.parts.store.driver.readIndex(this);
  }

  /** Any later state is linearizable too, so the read can wait for the scheduler. */
  settle(result: ReadIndexResult): void {
    if (result.kind === "ready") this.#reader.queue.add(this);
    else this.reject(result);
  }

  run(): void {
    const { store, state } = this.#reader.parts;
    const isStale = this.#options.consistency === "stale";
    if (isStale ? this.#reader.isRecovering : store.driver.isDiverged)
      return void this.reject({ kind: "recovering" });
    this.#releaseSlot?.();
    try {
      this.#receiver.receive(state.run(this.#query, this.#options) as never);
    } catch (error) {
      this.#receiver.fail(error);
    }
  }

  reject(error: ServiceError): void {
    this.#releaseSlot?.();
    try {
      this.#receiver.receive(err(error));
    } catch (thrown) {
      this.#receiver.fail(thrown);
    }
  }
}
