import { err, type Result } from "../../base/result.ts";
import { Semaphore } from "../../flow/limits.ts";
import type { Scheduler } from "../../flow/scheduler.ts";
import type { Query, QueryResults } from "../../machine/query.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { Revision } from "../../machine/types.ts";
import type { Clock } from "../../replica/ports.ts";
import type { ReadIndexResult } from "../../replica/read-index.ts";
import { contained } from "../contained.ts";
import { type Overloaded, overloaded, releasing } from "../pending-limits.ts";
import type { Store } from "../store.ts";
import type { ReadOptions, ServiceError } from "../types.ts";
import { ReadQueue, readPriorities } from "./read-queue.ts";
import type { StateReader } from "./state-reader.ts";

type ReaderParts = {
  readonly store: Store;
  readonly state: StateReader;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly pendingReadsMax: number;
};

type QueryOf<Kind> = Extract<Query, { readonly kind: Kind }>;
type ReadResult<Kind extends Query["kind"]> = Result<QueryResults[Kind], ServiceError>;

/** A read that holds a slot. `resolve` and `reject` both free it. */
type WaitingRead<Kind extends Query["kind"]> = {
  readonly query: QueryOf<Kind>;
  readonly options: ReadOptions;
  readonly deadlineMs: number;
  readonly resolve: (result: ReadResult<Kind>) => void;
  readonly reject: (error: unknown) => void;
};

/**
 * Takes the queries of clients to the applied state. A read passes the methods below in their
 * order: it reserves a slot, waits for its revision, for a ReadIndex and for the scheduler, and
 * runs.
 *
 * Each step calls the next, because an `await` would cost every read further promises. So a step
 * may run inside a step of the driver, and must contain its exceptions.
 */
export class Reader {
  readonly #parts: ReaderParts;
  readonly #slots: Semaphore<Overloaded>;
  readonly #queue: ReadQueue;

  constructor(parts: ReaderParts) {
    this.#parts = parts;
    this.#slots = new Semaphore({ count: overloaded("pendingReadsMax", parts.pendingReadsMax) });
    this.#queue = new ReadQueue(parts);
  }

  read<Kind extends Query["kind"]>(
    query: QueryOf<Kind>,
    options: ReadOptions,
  ): Promise<ReadResult<Kind>> {
    // Most stale reads have nothing to wait for, and need no slot.
    const isReady = options.consistency === "stale" && options.minRevision === null;
    if (isReady && this.#queue.admit(readPriorities[query.kind]))
      return new Promise((resolve) => resolve(this.#run<Kind>(query, options)));

    const deadlineMs = this.#parts.clock.monotonicMs() + options.timeoutMs;
    const slot = this.#slots.tryAcquire();
    if (!slot.ok) return Promise.resolve(slot);

    return new Promise((settled, failed) => {
      const resolve = releasing(slot.value, settled);
      const reject = releasing(slot.value, failed);
      this.#waitForRevision<Kind>({ query, options, deadlineMs, resolve, reject });
    });
  }

  /** The client may have seen a later revision on another node. */
  #waitForRevision<Kind extends Query["kind"]>(read: WaitingRead<Kind>): void {
    const { store } = this.#parts;
    const { minRevision: wanted } = read.options;
    const settle = contained((isReached: boolean) => {
      if (isReached || wanted === null) return this.#waitForReadIndex(read);
      const actual = readMeta(store.driver.tables).revision;
      read.resolve(err({ kind: "revisionNotReached", wanted, actual }));
    }, read.reject);

    if (wanted === null) settle(true);
    else store.whenRevision({ revision: wanted, deadlineMs: read.deadlineMs, settle });
  }

  /** A linearizable read needs every write that was acknowledged before it. */
  #waitForReadIndex<Kind extends Query["kind"]>(read: WaitingRead<Kind>): void {
    const settle = (result: ReadIndexResult) =>
      result.kind === "ready" ? this.#waitForScheduler(read) : read.resolve(err(result));

    if (read.options.consistency === "stale") this.#waitForScheduler(read);
    else this.#parts.store.driver.readIndex({ deadlineMs: read.deadlineMs, settle });
  }

  /** Any later state is linearizable too, so the read can be queued. */
  #waitForScheduler<Kind extends Query["kind"]>(read: WaitingRead<Kind>): void {
    const { query, options, deadlineMs, resolve, reject } = read;
    this.#queue.add({
      priority: readPriorities[query.kind],
      deadlineMs,
      timeoutMs: options.timeoutMs,
      isWanted: options.isWanted,
      reject: (error) => resolve(err(error)),
      run: contained(() => resolve(this.#run<Kind>(query, options)), reject),
    });
  }

  #run<Kind extends Query["kind"]>(query: QueryOf<Kind>, options: ReadOptions): ReadResult<Kind> {
    const { store, state } = this.#parts;
    const isUnfit = options.consistency === "stale" ? this.isRecovering : store.driver.isDiverged;
    return isUnfit ? err({ kind: "recovering" }) : state.run<Kind>(query, options);
  }

  /**
   * A node that may have lost applied state serves only linearizable reads. One that has diverged
   * serves none.
   */
  get isRecovering(): boolean {
    const { driver } = this.#parts.store;
    return driver.raft.status.lostLog !== null || driver.isDiverged;
  }

  /** The reads that hold a slot. */
  get pending(): number {
    return this.#slots.count;
  }

  /** See `KeyholdService.whenReached`. */
  whenReached(revision: Revision, timeoutMs: number): Promise<boolean> {
    const { store, clock } = this.#parts;
    const slot = this.#slots.tryAcquire();
    if (!slot.ok) return Promise.resolve(false);

    const deadlineMs = clock.monotonicMs() + timeoutMs;
    return new Promise((settled) =>
      store.whenRevision({ revision, deadlineMs, settle: releasing(slot.value, settled) }),
    );
  }

  /** Call it once per tick. */
  expire(nowMs: number): void {
    this.#queue.expire(nowMs);
  }

  close(): void {
    this.#queue.close();
  }
}
