/**
 * Executes renewals and releases. A rate limit never rejects those of the caller's own lease or
 * lock. Any other counts as an ordinary request, because otherwise every client with a token could
 * write to the log without limit.
 */
import { err, type Result } from "../../src/core/base/result.ts";
import type {
  CommandResults,
  HolderCommand,
  ServiceError,
  WriteOptions,
} from "../../src/core/service/service.ts";
import type { RateLimited } from "../contract/problem.ts";
import type { RouteContext } from "../http/context.ts";
import type { FlowControl } from "../limits/flow-control.ts";

type Context = Pick<RouteContext, "service"> &
  Pick<FlowControl, "rateLimiter"> & {
    readonly ports: { readonly clock: Pick<RouteContext["ports"]["clock"], "monotonicMs"> };
  };
type Executed<Kind extends HolderCommand["kind"]> = Promise<
  Result<CommandResults[Kind], ServiceError | RateLimited>
>;

/** Like `KeyholdService.execute`, subject to the caller's rate limit. */
export function executeForHolder<Kind extends HolderCommand["kind"]>(
  command: Extract<HolderCommand, { readonly kind: Kind }>,
  options: WriteOptions,
  context: Context,
): Executed<Kind> {
  const { service, rateLimiter } = context;
  return rateLimiter.appliesTo(options.caller)
    ? executeRateLimited<Kind>(command, options, context)
    : service.execute<Kind>(command, options);
}

async function executeRateLimited<Kind extends HolderCommand["kind"]>(
  command: Extract<HolderCommand, { readonly kind: Kind }>,
  options: WriteOptions,
  context: Context,
): Executed<Kind> {
  const { service, rateLimiter, ports } = context;
  const { caller } = options;
  if (!service.isNoOp(command, caller)) return executeUncharged<Kind>(command, options, context);
  const exceeded = rateLimiter.take(caller);
  if (exceeded === undefined) return service.execute<Kind>(command, options);
  // The lease may have been granted a moment ago, through another node.
  const endsAtMs = ports.clock.monotonicMs() + options.timeoutMs;
  const caughtUp = await service.catchUp(options);
  if (!caughtUp.ok) return caughtUp;
  if (service.isNoOp(command, caller)) return err({ kind: "rateLimited", ...exceeded });
  return executeUncharged<Kind>(
    command,
    { ...options, timeoutMs: Math.max(1, endsAtMs - ports.clock.monotonicMs()) },
    context,
  );
}

const notFound: ReadonlySet<ServiceError["kind"]> = new Set([
  "leaseNotFound",
  "notHolder",
  "ticketNotFound",
  "runConflict",
]);

/**
 * Concurrent requests to end the same lease or hold all look valid, so those that find nothing are
 * charged afterwards.
 */
async function executeUncharged<Kind extends HolderCommand["kind"]>(
  command: Extract<HolderCommand, { readonly kind: Kind }>,
  options: WriteOptions,
  { service, rateLimiter }: Context,
): Executed<Kind> {
  const result = await service.execute<Kind>(command, options);
  if (!result.ok && notFound.has(result.error.kind)) rateLimiter.chargeServed(options.caller);
  return result;
}
