/** Acquires several locks. The cluster queues the set, and grants all of its locks or none. */
import { pause } from "../base/signals.ts";
import { encodeOperation } from "../connection/batches.ts";
import { mutate } from "../connection/calls.ts";
import { aborted } from "../errors.ts";
import { defined } from "../options.ts";
import { err, type Result } from "../result.ts";
import { type AcquireError, type AcquireOptions, acquireHold, type Shared } from "./acquire.ts";
import { promptly } from "./cleanup.ts";
import { type Hold, lockLostOf } from "./hold.ts";
import { withFences } from "./lock-request.ts";

/** Options of `locks.acquireAll`, and of `locks.using` with several names. */
export type AcquireAllOptions = Pick<
  AcquireOptions,
  "ttlMs" | "waitMs" | "owner" | "renewForMs" | "signal"
>;

/**
 * A hold on several locks, which are released together. `fences` maps each lock's name to its
 * fencing token.
 */
export type HoldOfAll = Hold & { readonly fences: ReadonlyMap<string, number> };

type Acquired = Result<HoldOfAll, AcquireError>;

export async function acquireAll(
  shared: Shared,
  given: readonly string[],
  options: AcquireAllOptions,
): Promise<Acquired> {
  const { clock } = shared.transport.settings.environment;
  const waitMs = Number(options.waitMs ?? 0);
  const endsAtMs = clock.monotonicMs() + waitMs;
  const names = [...new Set(Array.from(given, String))];
  // One deadline for all requests of the call.
  const set = { names, deadlineMs: endsAtMs + shared.transport.settings.requestTimeoutMs };
  const request = async (waitMs: number) =>
    (await acquireHold(shared, names[0] ?? "", { ...options, waitMs }, set)) as Acquired;
  const queued = await request(waitMs);
  const code = queued.ok ? undefined : queued.error.code;
  if (waitMs === 0 || (code !== "upgrade_in_progress" && code !== "invalid_request")) return queued;

  // Before cluster version 10, a set cannot queue. This waits for one lock, and never while it holds
  // another. The pause keeps callers from swapping their locks for ever.
  const { backoffMs, closed } = shared.transport;
  const leftMs = () => Math.floor(endsAtMs - clock.monotonicMs());
  let tried = await request(0);
  for (let pauses = 0; !tried.ok && mayStartOver.has(tried.error.code); pauses++) {
    if (pauses > 0)
      await pause(clock, Math.min(backoffMs(pauses), leftMs()), options.signal, closed);
    if (options.signal?.aborted || closed.aborted) return err(aborted());
    if (leftMs() < 1) return err(timedOut(tried.error.detail));
    const taken = (tried.error.code === "lock_held" && tried.error.name) || (names[0] ?? "");
    const first = await acquireHold(shared, taken, { ...options, waitMs: leftMs() });
    if (!first.ok) return first;
    tried = await addOthers(shared, first.value, set, options);
  }
  return tried;
}

/** Adds the other locks to the lease of `hold`, or else releases that. */
async function addOthers(
  { transport }: Shared,
  hold: Hold,
  { names: all, deadlineMs }: { readonly names: readonly string[]; readonly deadlineMs: number },
  { owner, signal }: AcquireAllOptions,
): Promise<Acquired> {
  const { leaseId, storeId } = hold;
  const names = all.filter((name) => name !== hold.name);
  if (names.length === 0) return { ok: true, value: withFences(hold, []) };
  const body = { names, leaseId, ...defined({ owner }) };
  const { environment, requestTimeoutMs } = transport.settings;
  const leftMs = deadlineMs - environment.clock.monotonicMs();
  // It holds the first lock meanwhile, so it does not get the whole wait.
  const timeoutMs = Math.max(1, Math.min(requestTimeoutMs, leftMs));
  const added = await mutate(transport, defined({ signal, timeoutMs }), {
    operation: "acquireLocks",
    footprint: "unordered",
    send: (target) => transport.rest.POST("/v1/acquire", { ...target, body }),
    batched: encodeOperation({ operation: "acquireLocks", ...body }),
    closed: transport.closed,
    storeId,
  });
  const lost = lockLostOf(hold);
  if (added.ok && "locks" in added.value && lost === undefined)
    return { ok: true, value: withFences(hold, added.value.locks) };
  await promptly(transport, hold.release(), signal, deadlineMs);
  if (!added.ok) return added;
  return lost ?? err({ code: "bad_response", detail: "the response granted no lock", status: 202 });
}

/** The errors that end one attempt, but not the wait. */
const mayStartOver: ReadonlySet<string> = new Set(["lock_held", "lease_not_found"]);

/** The cluster has no wait to end, so there is no ticket. */
function timedOut(cause: string): AcquireError {
  const detail = `The locks were not free together within waitMs. ${cause}`;
  return {
    type: "urn:keyhold:problem:wait_timeout",
    title: "Timed out waiting for the lock",
    status: 409,
    code: "wait_timeout",
    detail,
    ticket: 0,
  };
}
