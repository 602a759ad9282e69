/**
 * Acquires several locks. The cluster grants all or none, and does not queue the request. To wait,
 * the client queues for the one lock that was taken, requests the others once it has that one, and
 * releases it if they are not free. It never waits while it holds a lock.
 */
import type * as wire from "../../generated/types.ts";
import { pause } from "../base/signals.ts";
import { mutate } from "../connection/calls.ts";
import type { Transport } from "../connection/transport.ts";
import { checkedOption, defined, timeMsMax } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { type AcquireError, type AcquireOptions, confirmHold } from "./acquire.ts";
import type { Hold } from "./hold.ts";

/** Options of `locks.acquireAll`. */
export type AcquireAllOptions = Pick<
  AcquireOptions,
  "ttlMs" | "waitMs" | "owner" | "renewForMs" | "signal"
>;

/**
 * A hold on several locks, which are released together. `fences` maps each lock's name to its
 * fencing token.
 */
export type HoldOfAll = Hold & { readonly fences: ReadonlyMap<string, number> };

type Parts = {
  readonly transport: Transport;
  readonly acquire: (name: string, options: AcquireOptions) => Promise<Result<Hold, AcquireError>>;
};
type Acquired = Promise<Result<HoldOfAll, AcquireError>>;

export async function acquireAll(
  { transport, acquire }: Parts,
  given: readonly string[],
  options: AcquireAllOptions,
): Acquired {
  const { clock } = transport.settings.environment;
  const { waitMs = 0, signal } = options;
  checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
  if (signal?.aborted === true || transport.closed.aborted)
    return err({ code: "aborted", detail: "aborted" });
  const endsAtMs = clock.monotonicMs() + waitMs;
  const names = [...new Set(given)];
  let tried = await tryAll(transport, names, options);
  for (let round = 0; !tried.ok && tried.error.code === "lock_held" && waitMs > 0; round++) {
    // Without backoff, two callers that want the same locks could livelock.
    if (round > 0)
      await pause(clock, transport.backoffMs(Math.min(round - 1, 2)), signal, transport.closed);
    const leftMs = Math.floor(endsAtMs - clock.monotonicMs());
    if (leftMs < 1 || tried.error.name === undefined) break;
    const first = await acquire(tried.error.name, { ...options, waitMs: leftMs });
    if (!first.ok) return first;
    tried = await addOthers(transport, first.value, { ...options, names });
    if (!tried.ok) await first.value.release();
  }
  return tried;
}

/**
 * Neither the signal nor `close` interrupts the request, because only its response identifies the
 * locks to release.
 */
async function tryAll(
  transport: Transport,
  names: readonly string[],
  { ttlMs, owner, renewForMs, signal }: AcquireAllOptions,
): Acquired {
  const reply = await transport.call({
    operation: "acquireLocks",
    send: (target) =>
      transport.rest.POST("/v1/acquire", {
        ...target,
        body: { names, ttlMs, ...defined({ owner }) },
      }),
    mutates: true,
    idempotencyKey: transport.newIdempotencyKey(),
    isCleanup: true,
  });
  if (!reply.ok) return reply;
  const { data, firstSentAt } = reply.value;
  const [first] = data.locks;
  if (first === undefined)
    return err({ code: "bad_response", detail: "the response granted no lock", status: 200 });
  const deadlineMs = firstSentAt.monotonicMs + transport.settings.requestTimeoutMs;
  const hold = await confirmHold(
    transport,
    { ...data, ...first, ticket: null },
    { notGrantedAt: firstSentAt, deadlineMs, renewForMs, signal },
  );
  return hold.ok ? ok(withFences(hold.value, data.locks)) : hold;
}

async function addOthers(
  transport: Transport,
  hold: Hold,
  options: AcquireAllOptions & { readonly names: readonly string[] },
): Acquired {
  const names = options.names.filter((name) => name !== hold.name);
  if (names.length === 0) return ok(withFences(hold, []));
  const body = { names, leaseId: hold.leaseId, ...defined({ owner: options.owner }) };
  const granted = await mutate(transport, options, {
    endsAtShutdown: true,
    operation: "acquireLocks",
    send: (target) => transport.rest.POST("/v1/acquire", { ...target, body }),
    storeId: hold.storeId,
  });
  return granted.ok ? ok(withFences(hold, granted.value.locks)) : granted;
}

function withFences(hold: Hold, locks: readonly wire.LockFence[]): HoldOfAll {
  return Object.assign(hold, {
    fences: new Map([hold, ...locks].map(({ name, fence }) => [name, fence])),
  });
}
