import type { RandomStream } from "../world/random.ts";
import type { RunOptions, ScheduleItem } from "./plan.ts";

/**
 * Draws the times of client operations, in idle, steady and burst phases. Each operation has its
 * own salt, from which the client draws what to do.
 */
export function drawOperations(options: RunOptions, random: RandomStream): ScheduleItem[] {
  const items: ScheduleItem[] = [];
  for (let phaseMs = 0; phaseMs < options.durationMs;) {
    const lengthMs = random.magnitude(500, 15_000);
    const perSecond = random.pick([0, 2, 10, 10, 40, 150]);
    const endMs = Math.min(
      phaseMs + (perSecond === 150 ? Math.min(lengthMs, 2000) : lengthMs),
      options.durationMs,
    );
    if (perSecond > 0) {
      for (
        let atMs = phaseMs + random.exponential(1000 / perSecond);
        atMs < endMs;
        atMs += random.exponential(1000 / perSecond)
      ) {
        items.push({
          atMs,
          kind: "operation",
          client: random.integer(0, options.clients - 1),
          salt: random.integer(0, 0x7fff_ffff),
        });
      }
    }
    phaseMs = endMs;
  }
  return items;
}
