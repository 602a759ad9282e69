import type { Logger } from "../../src/core/base/logger.ts";
import { ok, type Result } from "../../src/core/base/result.ts";
import { type Release, Semaphore } from "../../src/core/flow/limits.ts";
import type { Caller, KeyholdService } from "../../src/core/service/service.ts";
import { Newcomers } from "../../src/node/net/newcomers.ts";
import type { ConcurrencyLimit } from "../contract/problem.ts";
import type { BodyStream } from "../contract/reply.ts";
import type { ApiPorts } from "../ports.ts";
import { BodyBudget } from "./body-budget.ts";
import { BodyWriter } from "./body-writer.ts";
import type { ApiLimits } from "./defaults.ts";
import { LoadShedding } from "./load-shedding.ts";
import { RateLimiter } from "./rate-limiter.ts";
import { TargetSets } from "./target-sets.ts";
import {
  type BulkQueue,
  createBulkQueue,
  createHeavyRequestLimiter,
  type HeavyRequestLimiter,
} from "./work-queues.ts";

/** The limiters that all clients of a node share. */
export type FlowControl = {
  readonly bodyWriter: BodyWriter;
  readonly bodies: BodyBudget;
  readonly bulkQueue: BulkQueue;
  /** Transactions on many keys, through `/v1` and `/v3`. */
  readonly wideTransactions: HeavyRequestLimiter;
  /** The targets of all watches, on sockets and on streams. */
  readonly targetSets: TargetSets;
  readonly rateLimiter: RateLimiter;
  readonly shedding: LoadShedding;
  readonly newcomers: Newcomers;
  /** Open watches, on any transport. */
  readonly watches: ConcurrencyLimiter;
  /** Acquires that wait for a lock. */
  readonly waiters: ConcurrencyLimiter;
};

/** Interval at which the bytes sent to each principal are metered. */
const meterMs = 1_000;

/** Creates the limiters. Their timers run until `close`. */
export function createFlowControl(options: {
  readonly service: KeyholdService;
  readonly ports: ApiPorts;
  readonly limits: ApiLimits;
  readonly logger: Logger;
  /** The number of requests that have arrived and are not read yet. */
  readonly unread?: () => number;
}): { readonly flow: FlowControl; readonly close: () => void } {
  const { service, ports, limits, logger } = options;
  const bodyWriter = new BodyWriter(limits.responses, logger, ports);
  const { principals } = limits;
  const rateLimiter = new RateLimiter(principals, ports.clock.monotonicMs);
  const stopMetering = rateLimiter.isEnabled
    ? ports.timers.every(meterMs, () => rateLimiter.tick())
    : () => undefined;
  const flow: FlowControl = {
    bodyWriter,
    bodies: new BodyBudget(limits.bodies, ports.clock.monotonicMs),
    targetSets: new TargetSets(limits.watch.targetCharactersMax),
    wideTransactions: createHeavyRequestLimiter(ports),
    bulkQueue: createBulkQueue(ports, () => service.status().pendingProposals),
    rateLimiter,
    newcomers: new Newcomers(ports),
    shedding: new LoadShedding(limits.shedding, { ...ports, unread: options.unread ?? (() => 0) }),
    watches: new ConcurrencyLimiter(
      { limit: "watchesPerNode", max: limits.watch.watchesMax },
      { limit: "watchesPerPrincipal", max: principals.watchesMax },
    ),
    waiters: new ConcurrencyLimiter(
      { limit: "waitersPerNode", max: limits.waitersMax },
      { limit: "waitersPerPrincipal", max: principals.waitersMax },
    ),
  };
  return {
    flow,
    close() {
      bodyWriter.close();
      stopMetering();
    },
  };
}

/**
 * Limits concurrent watches or lock waits, per node and per principal. A per-principal limit of 0
 * means unlimited.
 */
class ConcurrencyLimiter {
  readonly #slots: Semaphore<ConcurrencyLimit>;

  constructor(perNode: ConcurrencyLimit, perPrincipal: ConcurrencyLimit) {
    this.#slots = new Semaphore({
      count: perNode,
      countPerKey: perPrincipal.max > 0 ? perPrincipal : undefined,
    });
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
    return ok({
      next: () => stream.next(),
      whenReady: (resume) => stream.whenReady(resume),
      close,
    });
  }
}
