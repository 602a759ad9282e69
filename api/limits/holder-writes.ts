/**
 * Executes renewals and releases. A rate limit never rejects those of the caller's own lease or lock. Any other counts as an
 * ordinary request, because otherwise every client with a token could write to the log without limit.
 */
import { err, type Result } from "../../src/base/result.ts";
import type { Answers, HolderCommand, ServiceError, WriteOptions } from "../../src/service/service.ts";
import type { RouteContext } from "../context.ts";
import type { RateLimited } from "../contract/problem.ts";
import type { FlowControl } from "./flow-control.ts";

type Context = Pick<RouteContext, "service"> &
  Pick<FlowControl, "rateLimiter"> & {
    readonly ports: { readonly clock: Pick<RouteContext["ports"]["clock"], "monotonicMs"> };
  };
type Executed<Kind extends HolderCommand["kind"]> = Promise<Result<Answers[Kind], ServiceError | RateLimited>>;

/** As `KeyholdService.execute`, within the budget of the caller. */
export function executeForHolder<Kind extends HolderCommand["kind"]>(
  command: Extract<HolderCommand, { readonly kind: Kind }>,
  options: WriteOptions,
  context: Context,
): Executed<Kind> {
  const { service, rateLimiter } = context;
  return rateLimiter.appliesTo(options.caller)
    ? withinBudget<Kind>(command, options, context)
    : service.execute<Kind>(command, options);
}

async function withinBudget<Kind extends HolderCommand["kind"]>(
  command: Extract<HolderCommand, { readonly kind: Kind }>,
  options: WriteOptions,
  context: Context,
): Executed<Kind> {
  const { service, rateLimiter, ports } = context;
  const { caller } = options;
  if (!service.isNoOp(command, caller)) return unpaid<Kind>(command, options, context);
  const exceeded = rateLimiter.take(caller, {});
  if (exceeded === undefined) return service.execute<Kind>(command, options);
  // The lease may have been granted a moment ago, through another node.
  const endsAtMs = ports.clock.monotonicMs() + options.timeoutMs;
  const caughtUp = await service.catchUp(options);
  if (!caughtUp.ok) return caughtUp;
  if (service.isNoOp(command, caller)) return err({ kind: "rateLimited", ...exceeded });
  return unpaid<Kind>(command, { ...options, timeoutMs: Math.max(1, endsAtMs - ports.clock.monotonicMs()) }, context);
}

const notFound: ReadonlySet<ServiceError["kind"]> = new Set(["leaseNotFound", "notHolder", "ticketNotFound"]);

/** Many that end the same thing at once all look real, so those that were not are charged afterwards. */
async function unpaid<Kind extends HolderCommand["kind"]>(
  command: Extract<HolderCommand, { readonly kind: Kind }>,
  options: WriteOptions,
  { service, rateLimiter }: Context,
): Executed<Kind> {
  const result = await service.execute<Kind>(command, options);
  if (!result.ok && notFound.has(result.error.kind)) rateLimiter.chargeServed(options.caller);
  return result;
}
