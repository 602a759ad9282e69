/**
 * The relative share of CPU time that each priority gets while several have work. The shares are
 * weights, not ranks, so a flood at one priority slows the others down but never starves them.
 */
const shares = {
  /** Small requests, which include every renewal and release. */
  request: 8,
  /** Peer connections that have not authenticated yet. */
  peer: 4,
  lookup: 4,
  stream: 4,
  /** The first messages of new connections, while many clients connect at once, and snapshots. */
  newcomer: 4,
  list: 2,
  /** Large request bodies and batches. */
  bulk: 2,
  handshake: 2,
} as const;

export type Priority = keyof typeof shares;

/**
 * A bounded piece of work that must not throw. It returns `true` to be queued again behind the
 * others of its priority.
 */
export type Task = () => unknown;

export type SchedulerPorts = {
  /** Monotonic. */
  readonly nowMs: () => number;
  /**
   * `setImmediate`: runs the callback after pending I/O, and runs its promise continuations before
   * the next callback.
   */
  readonly soon: (callback: () => void) => void;
};

const sliceMs = 8;
/**
 * A slice runs at most this many inline tasks, and as many queued ones. The deadline is not enough,
 * because the clock cannot see what inline tasks leave to their continuations.
 */
const tasksPerSliceMax = 256;
/**
 * Callbacks that stay booked after a slice of slow tasks, so that cheap tasks that follow do not
 * start slowly.
 */
const bookedMin = 16;
/** The least that a task is charged, so that the shares also hold on a clock that stands still. */
const taskMsMin = 0.01;

/**
 * `virtualMs` is the CPU time used, divided by the share. The queue with the lowest value runs
 * next.
 */
type Queue = { readonly tasks: Set<Task>; readonly share: number; virtualMs: number };
type Slice = { deadlineMs: number; inline: number; dequeued: number };

/**
 * Shares the event loop among clients by weighted fair queueing. All their work in one event-loop
 * iteration has one deadline, after which Raft, timers and I/O run first. A node has one scheduler.
 *
 * Callers try `admit` and work inline. If that fails they use `schedule` or `yield`.
 */
export class Scheduler {
  readonly #ports: SchedulerPorts;
  readonly #queues = Object.fromEntries(
    Object.entries(shares).map(([priority, share]) => [
      priority,
      { tasks: new Set(), share, virtualMs: 0 },
    ]),
  ) as Record<Priority, Queue>;
  readonly #allQueues = Object.values(this.#queues);
  #queued = 0;
  /** Calls of `#run` that are pending. */
  #booked = 0;
  /** Lowered to what a slice can use, because a call that comes after the deadline is wasted. */
  #bookedMax = tasksPerSliceMax;
  #virtualMs = 0;
  #slice: Slice | undefined;
  /**
   * The latest task. It is charged when the next one starts, so that its continuations count too.
   */
  #running: { readonly queue: Queue; readonly startedMs: number } | undefined;

  constructor(ports: SchedulerPorts) {
    this.#ports = ports;
  }

  /** Whether the deadline of this event-loop iteration is still ahead. */
  hasTime(): boolean {
    const { deadlineMs } = this.#currentSlice();
    return this.#ports.nowMs() < deadlineMs;
  }

  /**
   * Whether the caller may do one task inline: there is time left, and it would not overtake a task
   * of the same priority.
   */
  admit(priority: Priority): boolean {
    return (
      this.#queues[priority].tasks.size === 0 &&
      this.hasTime() &&
      this.#currentSlice().inline++ < tasksPerSliceMax
    );
  }

  /**
   * Shortens the current time slice by the estimated cost of work that the clock cannot see, such
   * as the continuations of an inline task.
   */
  charge(ms: number): void {
    this.#currentSlice().deadlineMs -= ms;
  }

  /** Queues `task`, unless it is already queued at this priority. */
  schedule(priority: Priority, task: Task): void {
    this.#enqueue(this.#queues[priority], task);
    this.#book();
  }

  cancel(priority: Priority, task: Task): void {
    if (this.#queues[priority].tasks.delete(task)) this.#queued -= 1;
  }

  /** Resolves as a queued task. The caller's code up to its next real wait counts as that task. */
  yield(priority: Priority): Promise<void> {
    return new Promise((resolve) => this.schedule(priority, resolve));
  }

  #enqueue(queue: Queue, task: Task): void {
    if (queue.tasks.has(task)) return;
    // An idle priority saves up no credit.
    queue.virtualMs = Math.max(queue.virtualMs, this.#virtualMs);
    queue.tasks.add(task);
    this.#queued += 1;
  }

  /**
   * Books one callback per task, because Node.js runs promise continuations only between callbacks.
   */
  #book(): void {
    for (; this.#booked < Math.min(this.#queued, this.#bookedMax); this.#booked++)
      this.#ports.soon(this.#run);
  }

  readonly #run = (): void => {
    this.#booked -= 1;
    try {
      while (this.#runNext());
    } finally {
      this.#book();
    }
  };

  /** Returns whether a task ran and has more to do. */
  #runNext(): boolean {
    const nowMs = this.#chargeRunning();
    let queue: Queue | undefined;
    for (const other of this.#allQueues)
      if (other.tasks.size > 0 && other.virtualMs < (queue?.virtualMs ?? Number.POSITIVE_INFINITY))
        queue = other;
    const task = queue?.tasks.values().next().value;
    if (queue === undefined || task === undefined) return false;
    const slice = this.#currentSlice();
    // One task runs in every slice, however much of it other work has used.
    if (slice.dequeued > 0 && (nowMs >= slice.deadlineMs || slice.dequeued >= tasksPerSliceMax)) {
      this.#bookedMax = Math.max(bookedMin, slice.dequeued);
      return false;
    }
    slice.dequeued += 1;
    this.#bookedMax = Math.max(this.#bookedMax, Math.min(2 * slice.dequeued, tasksPerSliceMax));
    queue.tasks.delete(task);
    this.#queued -= 1;
    this.#virtualMs = queue.virtualMs;
    this.#running = { queue, startedMs: nowMs };
    const hasMore = task() === true;
    if (hasMore) this.#enqueue(queue, task);
    return hasMore;
  }

  /** Returns the current time. */
  #chargeRunning(): number {
    const nowMs = this.#ports.nowMs();
    if (this.#running === undefined) return nowMs;
    const { queue, startedMs } = this.#running;
    queue.virtualMs += Math.max(taskMsMin, nowMs - startedMs) / queue.share;
    this.#running = undefined;
    return nowMs;
  }

  #currentSlice(): Slice {
    if (this.#slice !== undefined) return this.#slice;
    this.#slice = { deadlineMs: this.#ports.nowMs() + sliceMs, inline: 0, dequeued: 0 };
    this.#ports.soon(() => {
      this.#chargeRunning();
      this.#slice = undefined;
    });
    return this.#slice;
  }
}
