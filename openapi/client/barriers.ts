/**
 * This file waits at barriers: it arrives once, and asks with its ticket until all have come.
 */
import type { Answered } from "./calls.ts";
import { pause } from "./environment.ts";
import { checkedOption, present, timeMsMax, type WriteOptions } from "./options.ts";
import { ok } from "./result.ts";
import type { Transport } from "./transport.ts";

/** Options of `barriers.arrive`. */
export type ArriveOptions = Omit<WriteOptions, "timeoutMs"> & {
  /** How many pass together, 1 to 1,000; all of them name the same number. */
  readonly parties: number;
  /** Milliseconds; default a day. */
  readonly waitMs?: number;
  /** Of an earlier call whose time was up: goes on waiting, and does not arrive again. */
  readonly ticket?: string;
};

/** Barriers: processes wait for each other, and go on together. */
export type BarrierClient = {
  /**
   * Arrives, and settles when `parties` have. The barrier is a counter under `key`, and can be used again at once. `passed` is false when `waitMs`
   * is over first: the arrival counts all the same, and a call with its `ticket` goes on waiting. `key_not_found` when the key
   * was deleted, which resets the barrier.
   *
   * @example
   * ```ts
   * const arrived = await client.barriers.arrive("imports/17/ready", { parties: 3, waitMs: 60_000 });
   * if (arrived.ok && arrived.value.passed) console.log("begin with part", arrived.value.position);
   * ```
   */
  readonly arrive: (key: string, options: ArriveOptions) => Answered<"arriveAtBarrier">;
};

/** Milliseconds that one request is held: less than proxies wait, and a node that hangs is left after it. */
const holdMsMax = 10_000;

/** Makes the barrier part of a client. */
export function createBarrierClient(transport: Transport): BarrierClient {
  const { requestTimeoutMs, environment } = transport.settings;
  const { clock } = environment;
  return {
    arrive: async (key, { parties, waitMs = timeMsMax, ticket: given, ...options }) => {
      checkedOption("waitMs", waitMs, { min: 0, max: timeMsMax });
      const endsAtMs = clock.monotonicMs() + waitMs;
      const leftMs = () => Math.max(0, Math.floor(endsAtMs - clock.monotonicMs()));
      const name = transport.nameRequest(options);
      for (let [early, ticket] = [0, given]; ; ) {
        const holdMs = Math.min(holdMsMax, leftMs());
        const params = { path: { key }, query: { holdMs } };
        const reply = await transport.call({
          operation: "arriveAtBarrier",
          send: (target) =>
            transport.rest.POST("/v1/barriers/{key}", { ...target, params, body: { parties, ...present({ ticket }) } }),
          ...(ticket === undefined ? { mutates: true, name } : { mutates: false }),
          ...{ heldMs: holdMs, signal: options.signal },
          timeoutMs: Math.min(timeMsMax, leftMs() + requestTimeoutMs),
        });
        if (!reply.ok) return reply;
        const { data, sentAt } = reply.value;
        if (data.passed || leftMs() === 0) return ok(data);
        ticket = data.ticket;
        // A node that has no room to hold the request answers at once.
        if (clock.monotonicMs() - sentAt.monotonicMs < holdMs / 2)
          await pause(clock, transport.backoffMs(early++), options.signal, transport.closed);
      }
    },
  };
}
