import type { Driver } from "../../replica/driver.ts";
import { staleMsOf } from "../watches/freshness.ts";

/**
 * Finds out whether a follower can serve a linearizable read, by running one ReadIndex in each
 * period of `staleMsOf`, which is also the time that it may take. The follower's own indexes cannot
 * show that: a heartbeat never carries a commit index beyond the entries that it has acknowledged.
 *
 * Overload must not take every node out of a load balancer. So the leader is never behind, and time
 * is counted in ticks, which a busy or paused process gets fewer of.
 */
export class ReadProbe {
  readonly #driver: Pick<Driver, "raft" | "readIndex">;
  readonly #ticksMax: number;
  /** Since the latest probe started. */
  #ticks = 0;
  #isPending = false;
  /** Whether the last probe that ended was in time. A node that has just started has none. */
  #wasInTime = false;

  constructor(driver: Pick<Driver, "raft" | "readIndex">) {
    const { options } = driver.raft;
    this.#driver = driver;
    this.#ticksMax = staleMsOf(options) / options.tickMs;
  }

  get isBehind(): boolean {
    const isOverdue = this.#isPending && this.#ticks > this.#ticksMax;
    return !this.#isLeader && (isOverdue || !this.#wasInTime);
  }

  /** Call with the number of ticks that have passed. */
  tick(ticks: number): void {
    this.#ticks += ticks;
    const isDue = !this.#isLeader && this.#ticks >= this.#ticksMax;
    if (!this.#isPending && (isDue || !this.#wasInTime)) this.#start();
  }

  get #isLeader(): boolean {
    return this.#driver.raft.status.role === "leader";
  }

  #start(): void {
    this.#ticks = 0;
    this.#isPending = true;
    this.#driver.readIndex({
      // It ends when the node has caught up, however long that takes.
      deadlineMs: Number.POSITIVE_INFINITY,
      isBackground: true,
      settle: ({ kind }) => {
        this.#isPending = false;
        this.#wasInTime = kind === "ready" && this.#ticks <= this.#ticksMax;
        // A late probe shows only that the node has the entries from when that probe started.
        if (kind === "ready" && !this.#wasInTime) this.#start();
      },
    });
  }
}
