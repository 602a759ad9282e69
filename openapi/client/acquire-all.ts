/**
 * This file acquires several locks. The cluster grants all or none, and does not wait. To wait, this queues for the one lock that was taken, asks
 * for the others once it has that, and gives it back if they are not free: it never waits while it holds anything.
 */
import type * as wire from "../generated/types.ts";
import { confirmHold } from "./acquire.ts";
import { mutate } from "./calls.ts";
import { pause } from "./environment.ts";
import type { Hold } from "./hold.ts";
import type { AcquireError, AcquireOptions, LockClient } from "./locks.ts";
import { checkedOption, present, timeMsMax } from "./options.ts";
import { err, ok, type Result } from "./result.ts";
import type { Transport } from "./transport.ts";

/** Options of `locks.acquireAll`. */
export type AcquireAllOptions = Omit<AcquireOptions, "limit" | "reentryKey" | "lockDelayMs">;

/** A hold on several locks, which are released together. `fences` maps each lock's name to its fencing token. */
export type HoldOfAll = Hold & { readonly fences: ReadonlyMap<string, number> };

type Parts = { readonly transport: Transport; readonly acquire: LockClient["acquire"] };
type Acquired = Promise<Result<HoldOfAll, AcquireError>>;

/** As `locks.acquireAll`. */
export async function acquireAll({ transport, acquire }: Parts, given: readonly string[], options: AcquireAllOptions): Acquired {
  const { clock } = transport.settings.environment;
  const { waitMs = 0, signal } = options;
  checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
  if (signal?.aborted === true) return err({ code: "aborted", detail: "aborted" });
  const endsAtMs = clock.monotonicMs() + waitMs;
  const names = [...new Set(given)];
  let tried = await tryAll(transport, names, options);
  for (let round = 0; !tried.ok && tried.error.code === "lock_held" && waitMs > 0; round++) {
    // Two callers that want the same locks could otherwise take and release them in turns for ever.
    if (round > 0) await pause(clock, transport.backoffMs(Math.min(round - 1, 2)), signal, transport.closed);
    const leftMs = Math.floor(endsAtMs - clock.monotonicMs());
    if (leftMs < 1 || tried.error.name === undefined) break;
    const first = await acquire(tried.error.name, { ...options, waitMs: leftMs });
    if (!first.ok) return first;
    tried = await addOthers(transport, first.value, { ...options, names });
    if (!tried.ok) await first.value.release();
  }
  return tried;
}

/** Not ended by the signal: only its answer says what there is to give back. */
async function tryAll(
  transport: Transport,
  names: readonly string[],
  { ttlMs, owner, renewForMs, signal }: AcquireAllOptions,
): Acquired {
  const reply = await transport.call({
    operation: "acquireLocks",
    send: (target) => transport.rest.POST("/v1/acquire", { ...target, body: { names, ttlMs, ...present({ owner }) } }),
    mutates: true,
    name: transport.nameRequest(),
  });
  if (!reply.ok) return reply;
  const { data, firstSentAt } = reply.value;
  const [first] = data.locks;
  if (first === undefined) return err({ code: "bad_response", detail: "the response granted no lock", status: 200 });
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
  asked: AcquireAllOptions & { readonly names: readonly string[] },
): Acquired {
  const names = asked.names.filter((name) => name !== hold.name);
  if (names.length === 0) return ok(withFences(hold, []));
  const body = { names, leaseId: hold.leaseId, ...present({ owner: asked.owner }) };
  const granted = await mutate(transport, asked, {
    operation: "acquireLocks",
    send: (target) => transport.rest.POST("/v1/acquire", { ...target, body }),
    storeId: hold.storeId,
  });
  return granted.ok ? ok(withFences(hold, granted.value.locks)) : granted;
}

function withFences(hold: Hold, locks: readonly wire.LockFence[]): HoldOfAll {
  return Object.assign(hold, { fences: new Map([hold, ...locks].map(({ name, fence }) => [name, fence])) });
}
