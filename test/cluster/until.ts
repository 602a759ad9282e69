/**
 * This file waits for conditions of the outside world, which cannot call us when they come true.
 */
import { setTimeout as delay } from "node:timers/promises";

/** A look costs both sides a request, so what has not come soon is looked for less often: after a tenth of the time so far. */
const pollMs = { min: 10, max: 100, share: 0.1 };

/** The first result of `attempt` that is not undefined; throws after `withinMs` and names what was waited for. */
export async function until<T>(
  what: string,
  withinMs: number,
  attempt: () => Promise<T | undefined> | T | undefined,
): Promise<T> {
  const beganMs = performance.now();
  for (;;) {
    const result = await attempt();
    if (result !== undefined) return result;
    const waitedMs = performance.now() - beganMs;
    if (waitedMs > withinMs) throw new Error(`${what}: not within ${withinMs} ms`);
    await delay(Math.min(pollMs.max, Math.max(pollMs.min, waitedMs * pollMs.share)));
  }
}
