import type { Scheduler, Task } from "../../flow/scheduler.ts";
import type { Query } from "../../machine/query.ts";
import type { Clock } from "../../replica/ports.ts";
import type { Unavailable } from "../types.ts";

/**
 * A read whose consistency requirement is met. The queue calls either `run` or `reject`, once.
 * Neither may throw.
 */
export type ReadyRead = {
  readonly priority: "lookup" | "list";
  readonly run: () => void;
  readonly reject: (error: Unavailable) => void;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  /** Whether the client is still connected. */
  readonly isWanted: (() => boolean) | undefined;
};

/** A list may cost as much as a hundred lookups, so the two wait apart. */
export const readPriorities: Readonly<Record<Query["kind"], ReadyRead["priority"]>> = {
  config: "lookup",
  configVersion: "lookup",
  lease: "lookup",
  lock: "lookup",
  fence: "lookup",
  job: "lookup",
  policies: "lookup",
  self: "lookup",
  adminToken: "lookup",
  permission: "lookup",
  configList: "list",
  configChanges: "list",
  rollbackPlan: "list",
  restorableKeys: "list",
  purgePlan: "list",
  rangeDeletePlan: "list",
  deletePartEnd: "list",
  oldestChanges: "list",
  configHistory: "list",
  leaseList: "list",
  lockList: "list",
  jobList: "list",
  changeRequestList: "list",
  roleList: "list",
  principalList: "list",
  tokenList: "list",
  auditList: "list",
};

/**
 * Runs reads through the scheduler, because one message from the leader can make thousands of them
 * ready at once.
 */
export class ReadQueue {
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #queued = new Map<Task, ReadyRead>();
  #isClosed = false;

  constructor({ clock, scheduler }: { readonly clock: Clock; readonly scheduler: Scheduler }) {
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** Whether the caller may run one read inline. */
  admit(priority: ReadyRead["priority"]): boolean {
    return !this.#isClosed && this.#scheduler.admit(priority);
  }

  add(read: ReadyRead): void {
    const task = (): void => {
      this.#queued.delete(task);
      const error = this.#errorOf(read, this.#clock.monotonicMs());
      if (error === undefined) read.run();
      else read.reject(error);
    };
    if (this.#isClosed || this.admit(read.priority)) task();
    else {
      this.#queued.set(task, read);
      this.#scheduler.schedule(read.priority, task);
    }
  }

  /** Rejects the reads that have timed out or lost their client. Called once per tick. */
  expire(nowMs: number): void {
    for (const [task, read] of this.#queued) {
      if (this.#errorOf(read, nowMs) === undefined) continue;
      this.#scheduler.cancel(read.priority, task);
      task();
    }
  }

  /** Rejects all queued and future reads. */
  close(): void {
    this.#isClosed = true;
    this.expire(this.#clock.monotonicMs());
  }

  #errorOf({ deadlineMs, timeoutMs, isWanted }: ReadyRead, nowMs: number): Unavailable | undefined {
    if (this.#isClosed) return { kind: "shuttingDown" };
    const isOver = nowMs >= deadlineMs || isWanted?.() === false;
    return isOver ? { kind: "overloaded", limit: "requestTimeoutMs", max: timeoutMs } : undefined;
  }
}
