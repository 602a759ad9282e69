// The operations that are one command: how a request becomes that command, and its result a reply.
// REST routes, batches and sockets share them.
import { at } from "../../src/core/base/assert.ts";
import { ok, type Result } from "../../src/core/base/result.ts";
import {
  type CommandBody,
  type CommandResults,
  type ConfigWritten,
  type Guard,
  type Precondition,
  toFence,
  toTicket,
  type WriteOptions,
} from "../../src/core/service/service.ts";
import type { BodyOf, Schemas } from "../contract/contract.ts";
import { commentOf, leaseIdOf, optionalLeaseIdOf, ownerOf } from "../contract/fields.ts";
import type { CallError, Problem } from "../contract/problem.ts";
import type { RouteContext } from "../http/context.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { failForHolder } from "./broken-holds.ts";
import { fail, json, jsonText, type RouteResult } from "./handler.ts";
import { executeForHolder, isRateLimited } from "./holder-writes.ts";
import { acquiredJson } from "./locks.ts";

export type WriteContext = RouteContext & Pick<FlowControl, "rateLimiter">;

type Command<Kind> = Extract<CommandBody, { readonly kind: Kind }>;
export type SingleCommand = Command<keyof typeof replies>;
/** The command of a request, or why it has none. */
export type Requested = Result<SingleCommand, Problem>;

/** Executes a request, for a route that awaits its reply. */
export async function write(
  requested: Requested,
  options: WriteOptions,
  context: WriteContext,
): Promise<RouteResult> {
  if (!requested.ok) return requested;
  const command = requested.value;
  const result = await (isRateLimited(command, options.caller, context)
    ? executeForHolder(command, options, context)
    : context.service.execute(command, options));
  return replyOf(command, result, options, context);
}

export function replyOf(
  command: SingleCommand,
  result: Result<unknown, CallError>,
  options: WriteOptions,
  context: RouteContext,
): RouteResult {
  // The service returns the result that belongs to the command's kind.
  if (result.ok)
    return replies[command.kind](command as never, result.value as never, context, options);
  if (command.kind !== "lockRelease") return fail(result.error, context);
  const { name, fence, leaseId } = command;
  return failForHolder(result.error, { name, fence, leaseId }, options.caller, context);
}

type Reply<Kind extends CommandBody["kind"]> = (
  command: Command<Kind>,
  done: CommandResults[Kind],
  context: RouteContext,
  options: WriteOptions,
) => RouteResult;

const replies = {
  configPut: ({ key }, written) => writtenJson(key, written),
  configDelete: ({ key }, { revision }): RouteResult<"deleteConfig"> => json({ key, revision }),
  configAdd({ key }, added): RouteResult<"addConfig"> {
    const { value, created, version, createRevision, modRevision } = added;
    return json(
      { key, value, created, version, createRevision, modRevision },
      { status: created ? 201 : 200, headers: ["ETag", `"${modRevision}"`] },
    );
  },
  lockAcquire: (command, acquired, context, { requestId }) =>
    acquiredJson(command, acquired, String(requestId), context),
  lockRelease: ({ name, fence }, { revision, count }): RouteResult<"releaseLock"> =>
    json({ name, fence, revision, count }),
  lockCancel: ({ name, ticket }, { revision }): RouteResult<"cancelWait"> =>
    json({ name, ticket, revision }),
  leaseGrant(_, { leaseId, ttlMs, revision }, { service }): RouteResult<"grantLease"> {
    const remainingMs = service.remainingMs(leaseId);
    return json({ leaseId, ttlMs, remainingMs, revision }, { status: 201 });
  },
  leaseRenew(_, { renewals }, context, { caller }): RouteResult<"keepAliveLease"> {
    const renewal = at(renewals, 0);
    const { leaseId, ttlMs } = renewal;
    return ttlMs === null
      ? failForHolder({ kind: "leaseNotFound", leaseId }, { leaseId }, caller, context)
      : json({ ...renewal, ttlMs }, { leaseId });
  },
  leaseRevoke: ({ leaseId }, { revision }): RouteResult<"revokeLease"> =>
    json({ leaseId, revision }),
} satisfies { readonly [Kind in CommandBody["kind"]]?: Reply<Kind> };

/** The response to a write of a key. It is formatted by hand, because this is the hot path. */
export function writtenJson(
  key: string,
  { created, version, createRevision, modRevision }: ConfigWritten,
): RouteResult {
  return jsonText(
    `{"key":${JSON.stringify(key)},"created":${created},"version":${version},"createRevision":${createRevision},"modRevision":${modRevision}}`,
    { status: created ? 201 : 200, headers: ["ETag", `"${modRevision}"`] },
  );
}

export function additionOf(
  request: Omit<Schemas["AddRequest"], "expect">,
  target: { readonly key: string; readonly precondition: Precondition; readonly guard?: Guard },
): Requested {
  const { by = 1, min = Number.MIN_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = request;
  const comment = commentOf(request.comment);
  if (!comment.ok) return comment;
  const leaseId = optionalLeaseIdOf(request.leaseId);
  if (!leaseId.ok) return leaseId;
  const terms = { by, min, max, leaseId: leaseId.value, comment: comment.value };
  return ok({ kind: "configAdd", ...target, ...terms });
}

export function releaseOf(name: string, hold: BodyOf<"releaseLock">): Requested {
  const leaseId = leaseIdOf(hold.leaseId);
  if (!leaseId.ok) return leaseId;
  return ok({ kind: "lockRelease", name, leaseId: leaseId.value, fence: toFence(hold.fence) });
}

export function cancellationOf(wait: {
  readonly name: string;
  readonly ticket: number;
}): Requested {
  return ok({ kind: "lockCancel", name: wait.name, ticket: toTicket(wait.ticket) });
}

export function leaseGrantOf(lease: BodyOf<"grantLease">): Requested {
  const owner = ownerOf(lease.owner);
  return owner.ok ? ok({ kind: "leaseGrant", ttlMs: lease.ttlMs, owner: owner.value }) : owner;
}

export function renewalOf(id: string): Requested {
  const leaseId = leaseIdOf(id);
  return leaseId.ok ? ok({ kind: "leaseRenew", leaseIds: [leaseId.value] }) : leaseId;
}

export function revocationOf(id: string): Requested {
  const leaseId = leaseIdOf(id);
  return leaseId.ok ? ok({ kind: "leaseRevoke", leaseId: leaseId.value }) : leaseId;
}
