import type { KeyholdService } from "../../src/service/service.ts";
import type { ApiPorts, Logger } from "../ports.ts";
import { Answers } from "../rest/answers.ts";
import { BodyBudget } from "../rest/body-budget.ts";
import { type BulkTurns, createBulkTurns } from "../rest/bulk-turns.ts";
import { type FewAtOnce, fewAtOnce } from "../rest/few-at-once.ts";
import { TargetSets } from "../watch/target-sets.ts";
import type { ApiLimits } from "./defaults.ts";
import { LoadShedding } from "./load-shedding.ts";
import { Places } from "./places.ts";
import { PrincipalBudgets } from "./principal-budgets.ts";

/** The limiters that all clients of a node share. */
export type FlowControl = {
  readonly answers: Answers;
  readonly bodies: BodyBudget;
  readonly bulkTurns: BulkTurns;
  /** Transactions on many keys, through `/v1` and `/v3`. */
  readonly wideTransactions: FewAtOnce;
  /** The targets of all watches, on sockets and on streams. */
  readonly targetSets: TargetSets;
  readonly budgets: PrincipalBudgets;
  readonly shedding: LoadShedding;
  /** Open watches, on any transport. */
  readonly watches: Places;
  /** Acquires that wait for a lock. */
  readonly waiters: Places;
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
  const answers = new Answers(limits.answers, logger, ports);
  const { principals } = limits;
  const budgets = new PrincipalBudgets(principals, ports.clock.monotonicMs);
  const stopMetering = principals.bytesPerSecond > 0 ? ports.timers.every(meterMs, () => budgets.tick()) : () => undefined;
  const flow: FlowControl = {
    answers,
    bodies: new BodyBudget(limits.bodies, ports.clock.monotonicMs),
    targetSets: new TargetSets(limits.watch.targetCharactersMax),
    wideTransactions: fewAtOnce(ports),
    bulkTurns: createBulkTurns(ports, () => service.status().pendingProposals),
    budgets,
    shedding: new LoadShedding(limits.shedding, { ...ports, unread: options.unread ?? (() => 0) }),
    watches: new Places(
      { limit: "watchesPerNode", max: limits.watch.watchesMax },
      { limit: "watchesPerPrincipal", max: principals.watchesMax },
    ),
    waiters: new Places(
      { limit: "waitersPerNode", max: limits.waitersMax },
      { limit: "waitersPerPrincipal", max: principals.waitersMax },
    ),
  };
  return {
    flow,
    close() {
      answers.close();
      stopMetering();
    },
  };
}
