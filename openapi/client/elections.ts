/**
 * This file elects leaders. An election is a lock, its leader is the holder, and what others are to know of the leader is the owner; so all that
 * is promised of locks holds for leaders.
 */
import { type Answered, mutate } from "./calls.ts";
import { pause } from "./environment.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import type { Hold } from "./hold.ts";
import type { AcquireError, AcquireOptions, LockClient } from "./locks.ts";
import { present, type ReadOptions, timeMsMax, type WriteOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import type { Transport } from "./transport.ts";
import { openWatch, type WatchFailure } from "./watch.ts";

/** Options of `elections.lead`. */
export type LeadOptions = {
  /** Milliseconds, 500 to 86,400,000: how long nobody leads after a leader died. Renewed at a third of it. */
  readonly ttlMs: number;
  /** What others are told of this candidate while it leads, such as its URL; at most 256 bytes. */
  readonly candidate?: string;
  /** Ends the candidacy. `work` is not told: it ends as well if it looks at this signal, and the next one leads at once. */
  readonly signal?: AbortSignal;
};

/** Who leads. A later leader has a higher fence. */
export type Leader = { readonly candidate: string | null; readonly fence: number };

/** What `elections.observe` yields; `leader` is null while nobody leads. `failed` is the last one. */
export type ElectionItem =
  | { readonly kind: "leader"; readonly leader: Leader | null; readonly revision: number }
  | { readonly kind: "failed"; readonly error: WatchFailure };

/**
 * Leader election: of many processes one leads, and another one when it dies or stops.
 */
export type ElectionClient = {
  /**
   * Waits until this process leads, and runs `work` then. When the leadership is lost before `work` ends, it stands for election again and
   * runs `work` anew: `work` should end when `hold.signal` is aborted. Settles when `work` has ended while this process led, or when `signal`
   * was aborted (`aborted`), and at once for what waiting does not mend, such as a missing right. An error of `work` is thrown.
   *
   * @example
   * ```ts
   * const stop = new AbortController();
   * const options = { ttlMs: 10_000, candidate: "http://10.0.0.5:8080", signal: stop.signal };
   * await client.elections.lead("scheduler", options, async (hold) => {
   *   while (!hold.signal.aborted && !stop.signal.aborted) await schedule({ fence: hold.fence });
   * });
   *
   * async function schedule(job: { readonly fence: number }): Promise<void> {
   *   console.log("scheduled under fence", job.fence);
   * }
   * ```
   */
  readonly lead: <Value>(
    name: string,
    options: LeadOptions,
    work: (hold: Hold) => Value | Promise<Value>,
  ) => Promise<Result<Value, AcquireError>>;
  /**
   * Waits until this process leads, for up to a day, and returns the hold; `hold.release()` resigns. For one term: `lead` stands again by itself.
   *
   * @example
   * ```ts
   * const won = await client.elections.campaign("scheduler", { ttlMs: 10_000, candidate: "http://10.0.0.5:8080" });
   * if (won.ok) await won.value.release();
   * ```
   */
  readonly campaign: (name: string, options: LeadOptions) => Promise<Result<Hold, AcquireError>>;
  /**
   * Changes what others are told of a leader, or of a member of a group, without an election. `not_holder` when the hold has ended.
   *
   * @example
   * ```ts
   * await client.elections.lead("scheduler", { ttlMs: 10_000, candidate: "starting" }, async (hold) => {
   *   await client.elections.proclaim(hold, "http://10.0.0.5:8080");
   * });
   * ```
   */
  readonly proclaim: (
    hold: Pick<Hold, "name" | "leaseId" | "fence" | "storeId">,
    candidate: string,
    options?: WriteOptions,
  ) => Answered<"proclaim">;
  /**
   * Who leads now; null when nobody does.
   *
   * @example
   * ```ts
   * const leader = await client.elections.leader("scheduler");
   * if (leader.ok) console.log(leader.value?.candidate ?? "nobody leads");
   * ```
   */
  readonly leader: (name: string, options?: ReadOptions) => Promise<Result<Leader | null, ProblemOf<"getLock"> | ClientError>>;
  /**
   * Who leads, now and whenever that changes, until `signal` is aborted. Iterate it once.
   *
   * @example
   * ```ts
   * for await (const item of client.elections.observe("scheduler")) {
   *   if (item.kind === "leader") console.log(item.leader?.candidate ?? "nobody leads");
   * }
   * ```
   */
  readonly observe: (name: string, options?: { readonly signal?: AbortSignal }) => AsyncIterable<ElectionItem>;
};

/** What only the caller can mend. */
const lasting: ReadonlySet<string> = new Set([
  "aborted",
  "bad_response",
  "invalid_request",
  "method_not_allowed",
  "misdirected_request",
  "not_found",
  "origin_not_allowed",
  "permission_denied",
  "unauthenticated",
]);

/** Makes the election part of a client. */
export function createElectionClient(transport: Transport, locks: LockClient): ElectionClient {
  const { environment } = transport.settings;
  return {
    lead: async (name, asked, work) => {
      const options = acquireOptionsOf(asked);
      for (let failures = 0; ; ) {
        const led = await locks.using(name, options, work);
        if (led.ok || lasting.has(led.error.code)) return led;
        // Lost leadership is no failure to reach the cluster; real failures back off.
        failures = led.error.code === "lock_lost" ? 0 : failures + 1;
        await pause(environment.clock, transport.backoffMs(failures), options.signal, transport.closed);
      }
    },
    campaign: (name, options) => locks.acquire(name, acquireOptionsOf(options)),
    proclaim: ({ name, leaseId, fence, storeId }, value, options = {}) =>
      mutate(transport, options, {
        operation: "proclaim",
        send: (target) =>
          transport.rest.POST("/v1/elections/{name}/proclaim", {
            ...target,
            params: { path: { name } },
            body: { leaseId, fence, value },
          }),
        storeId,
      }),
    leader: async (name, options) => {
      const lock = await locks.inspect(name, options);
      return lock.ok ? ok(leaderOf(lock.value.holders[0])) : lock;
    },
    observe: (name, { signal } = {}) => observe(transport, name, signal),
  };
}

function acquireOptionsOf({ ttlMs, candidate, signal }: LeadOptions): AcquireOptions {
  return { ttlMs, waitMs: timeMsMax, ...present({ owner: candidate, signal }) };
}

async function* observe(
  transport: Transport,
  name: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<ElectionItem, void, undefined> {
  const targets = [{ kind: "lock", key: name }] as const;
  for await (const item of openWatch(transport, { targets, resync: true, ...(signal === undefined ? {} : { signal }) })) {
    if (item.kind === "failed") yield item;
    if (item.kind === "snapshot") {
      yield { kind: "leader", leader: leaderOf(item.locks[0]?.holders[0]), revision: item.revision };
    }
    if (item.kind !== "events") continue;
    for (const event of item.events) {
      if (event.kind === "lockGranted" || event.kind === "lockUpdated")
        yield { kind: "leader", leader: leaderOf(event), revision: item.revision };
      if (event.kind === "lockReleased") yield { kind: "leader", leader: null, revision: item.revision };
    }
  }
}

function leaderOf(holder: { readonly owner: string | null; readonly fence: number } | undefined): Leader | null {
  return holder === undefined ? null : { candidate: holder.owner, fence: holder.fence };
}
