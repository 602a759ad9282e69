/**
 * A closed-loop load generator: each client starts its next operation when the last one completes.
 */
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../src/core/base/assert.ts";

/** One operation by the numbered client. Rejects on failure. */
export type Operation = (client: number) => Promise<void>;

/** The client count, the duration, and what to sample at the start and end of the measurement. */
export type LoopOptions<Use> = {
  readonly clients: number;
  readonly warmupSeconds: number;
  readonly seconds: number;
  readonly use: () => Use;
};

/** The results of the measured interval. */
export type LoopReport<Use> = {
  readonly seconds: number;
  /** The latencies of successful operations, ascending. */
  readonly latenciesMs: Float64Array;
  readonly errors: number;
  readonly firstError: string | null;
  readonly before: Use;
  readonly after: Use;
};

/** Resolves when the last operation completes, which may be after the measured interval. */
export async function closedLoop<Use>(
  operation: Operation,
  options: LoopOptions<Use>,
): Promise<LoopReport<Use>> {
  const latencies: number[] = [];
  let errors = 0;
  let firstError: string | null = null;
  let stopped = false;
  let counting = false;
  const loop = async (client: number): Promise<void> => {
    while (!stopped) {
      const startedMs = performance.now();
      try {
        await operation(client);
        if (counting) latencies.push(performance.now() - startedMs);
      } catch (error) {
        if (counting) errors += 1;
        firstError ??= messageOf(error);
        // An operation that fails immediately must not starve the event loop.
        await delay(1);
      }
    }
  };
  const loops = Array.from({ length: options.clients }, (_, client) => loop(client));
  await delay(options.warmupSeconds * 1000);
  const before = options.use();
  const countingSinceMs = performance.now();
  counting = true;
  await delay(options.seconds * 1000);
  counting = false;
  const seconds = (performance.now() - countingSinceMs) / 1000;
  const after = options.use();
  stopped = true;
  await Promise.all(loops);
  const latenciesMs = Float64Array.from(latencies).sort();
  return { seconds, latenciesMs, errors, firstError, before, after };
}

/** The nearest-rank percentile `share` of the sorted values, or 0 if there are none. */
export function percentile(sorted: Float64Array, share: number): number {
  const value = sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? 0;
  return Math.round(value * 100) / 100;
}
