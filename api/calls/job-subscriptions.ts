import type { Release, Semaphore } from "../../src/core/flow/limits.ts";
import type { RouteContext } from "../http/context.ts";
import type { Outbox } from "./outbox.ts";

/** One `getJob` call. */
export type JobRead = {
  /** Call it at the moment of the read, so that no later change is missed. */
  readonly onRead: () => void;
  /** Call it once, together with the answer. Returns whether a notice will follow a change. */
  finish(isAnswered: boolean): boolean;
};

/** The jobs for which a socket gets one `job:changed`. */
export class JobSubscriptions {
  readonly #outbox: Outbox;
  readonly #slots: Semaphore<{ readonly max: number }>;
  readonly #context: RouteContext;
  readonly #byName = new Map<string, Release>();

  /** `slots` is shared by all sockets of the node. */
  constructor(outbox: Outbox, slots: Semaphore<{ readonly max: number }>, context: RouteContext) {
    this.#outbox = outbox;
    this.#slots = slots;
    this.#context = context;
  }

  begin(name: string): JobRead {
    let state: "reading" | "changed" | "subscribed" = "reading";
    let stop: Release | undefined;
    const onChange = (): void => {
      if (state === "subscribed") this.#notify(name);
      state = "changed";
    };
    return {
      onRead: () => {
        stop ??= this.#context.service.watchJob(name, onChange);
      },
      finish: (isAnswered) => {
        if (stop === undefined) return false;
        if (!isAnswered || !this.#add(name, stop)) {
          stop();
          return false;
        }
        if (state === "changed") this.#notify(name);
        else state = "subscribed";
        return true;
      },
    };
  }

  close(): void {
    for (const name of this.#byName.keys()) this.#remove(name);
  }

  #add(name: string, stop: Release): boolean {
    this.#remove(name);
    if (this.#byName.size >= this.#context.limits.calls.jobsPerSocketMax) return false;
    const slot = this.#slots.tryAcquire({});
    if (!slot.ok) return false;
    this.#byName.set(name, () => {
      stop();
      slot.value();
    });
    return true;
  }

  #remove(name: string): void {
    this.#byName.get(name)?.();
    this.#byName.delete(name);
  }

  #notify(name: string): void {
    this.#remove(name);
    this.#outbox.jobChanged(name);
  }
}
