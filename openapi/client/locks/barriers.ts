import { pause } from "../base/signals.ts";
import type { ResponseOf } from "../connection/call-types.ts";
import type { Transport } from "../connection/transport.ts";
import type { ClientError, ProblemOf } from "../errors.ts";
import { checkedOption, defined, timeMsMax, type WriteOptions } from "../options.ts";
import { err, ok, type Result } from "../result.ts";

/**
 * Options of `barriers.arrive`.
 *
 * @category Optional
 */
export type ArriveOptions = Omit<WriteOptions, "timeoutMs"> & {
  /**
   * The number of parties that pass together, from 1 to 1,000. Every party must give the same
   * number.
   */
  readonly parties: number;
  /** The maximum wait in milliseconds. Default: one day. */
  readonly waitMs?: number;
  /**
   * The ticket from an earlier call that timed out. The call then resumes waiting instead of
   * arriving again.
   */
  readonly ticket?: string;
};

/**
 * Barriers, at which processes wait for each other and then continue together.
 *
 * @category Optional
 */
export type BarrierClient = {
  /**
   * Arrives at the barrier and waits until all `parties` have arrived. The barrier is a counter
   * stored at `key`, and is reusable immediately.
   *
   * If `waitMs` passes first, `passed` is false. The arrival still counts; call again with its
   * `ticket` to keep waiting. An error that ends the wait after the arrival has that ticket as
   * `resumeTicket`. Fails with `key_not_found` if the key is deleted, which resets the barrier.
   *
   * @example
   * ```ts
   * const arrived = await unwrap(client.barriers.arrive("imports/17/ready", { parties: 3, waitMs: 60_000 }));
   * console.log(arrived.passed ? `begin with part ${arrived.position}` : "the others have not arrived");
   * ```
   */
  readonly arrive: (
    key: string,
    options: ArriveOptions,
  ) => Promise<
    Result<
      ResponseOf<"arriveAtBarrier">,
      (ProblemOf<"arriveAtBarrier"> | ClientError) & { readonly resumeTicket?: string }
    >
  >;
};

/**
 * The duration of one long poll. It is below proxy timeouts, and limits the time lost on a hanging
 * node.
 */
const longPollMsMax = 10_000;

export function createBarrierClient(transport: Transport): BarrierClient {
  const { requestTimeoutMs, environment } = transport.settings;
  const { clock } = environment;
  return {
    arrive: async (key, { parties, waitMs = timeMsMax, ticket: given, ...options }) => {
      const checkedMs = checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
      const { closed } = transport.lifecycle.scope();
      const endsAtMs = clock.monotonicMs() + checkedMs;
      const leftMs = () => Math.max(0, Math.floor(endsAtMs - clock.monotonicMs()));
      const idempotencyKey = transport.newIdempotencyKey(options);
      for (let [early, ticket] = [0, given]; ; ) {
        const holdMs = Math.min(longPollMsMax, leftMs());
        const reply = await transport.call({
          operation: "arriveAtBarrier",
          footprint: "unordered",
          name: key,
          send: (target, pollMs) =>
            transport.rest.POST("/v1/barriers/{key}", {
              ...target,
              params: { path: { key }, query: { holdMs: pollMs } },
              body: { parties, ...defined({ ticket }) },
            }),
          ...(ticket === undefined ? { mutates: true, idempotencyKey } : { mutates: false }),
          longPollMs: holdMs,
          signal: options.signal,
          closed,
          timeoutMs: Math.min(timeMsMax, leftMs() + requestTimeoutMs),
        });
        if (!reply.ok) {
          // Without its ticket, the caller could only arrive a second time.
          const isVoid = ["key_not_found", "invalid_request"].includes(reply.error.code);
          return isVoid ? reply : err({ ...reply.error, ...defined({ resumeTicket: ticket }) });
        }
        const { data, sentAt } = reply.value;
        if (data.passed || leftMs() === 0) return ok(data);
        ticket = data.ticket;
        // A node that has no capacity for the long poll responds at once.
        if (clock.monotonicMs() - sentAt.monotonicMs < holdMs / 2)
          await pause(clock, transport.backoffMs(early++), options.signal, closed);
      }
    },
  };
}
