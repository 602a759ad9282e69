import { ok, type Result } from "../../src/base/result.ts";
import { type Release, Semaphore } from "../../src/flow/semaphore.ts";
import type { Caller } from "../../src/service/service.ts";
import type { ConcurrencyLimit } from "../contract/problem.ts";
import type { BodyStream } from "../http/reply.ts";

/** Limits concurrent watches or lock waits, per node and per principal. A per-principal limit of 0 means unlimited. */
export class ConcurrencyLimiter {
  readonly #slots: Semaphore<ConcurrencyLimit>;

  constructor(perNode: ConcurrencyLimit, perPrincipal: ConcurrencyLimit) {
    this.#slots = new Semaphore({ count: perNode, countPerKey: perPrincipal.max > 0 ? perPrincipal : undefined });
  }

  tryAcquire(caller: Caller): Result<Release, ConcurrencyLimit> {
    return this.#slots.tryAcquire({ key: caller.kind === "principal" ? caller.name : undefined });
  }

  /** Holds a slot from before `open` until the stream is closed. */
  async openStream<Failure>(
    caller: Caller,
    open: () => Promise<Result<BodyStream, Failure>>,
  ): Promise<Result<BodyStream, Failure | ConcurrencyLimit>> {
    const slot = this.tryAcquire(caller);
    if (!slot.ok) return slot;
    let opened: Result<BodyStream, Failure> | undefined;
    try {
      opened = await open();
    } finally {
      if (!opened?.ok) slot.value();
    }
    if (!opened.ok) return opened;
    const stream = opened.value;
    const close = (): void => {
      slot.value();
      stream.close();
    };
    return ok({ next: () => stream.next(), whenReady: (resume) => stream.whenReady(resume), close });
  }
}
