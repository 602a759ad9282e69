/**
 * Measures event-loop delay on the ticks that a node has anyway. `monitorEventLoopDelay` has a
 * timer of its own, which would wake an idle node twice as often.
 */
import { createHistogram } from "node:perf_hooks";
import type { Clock, Timers } from "../core/replica/ports.ts";
import type { NodeGauge } from "./node-gauges.ts";

type Time = { readonly clock: Pick<Clock, "monotonicMs">; readonly timers: Timers };

const percentiles = [
  ["p50", 50],
  ["p90", 90],
  ["p99", 99],
  ["max", 100],
] as const;

/**
 * Returns timers that record how late each periodic call is, and the usual Node.js lag gauges.
 * Reading a gauge resets it.
 */
export function withLoopDelay({ clock, timers }: Time): {
  readonly timers: Timers;
  readonly gauges: readonly NodeGauge[];
} {
  const kinds = percentiles.map(([name, percent]) => ({
    name,
    percent,
    micros: createHistogram({ figures: 2 }),
  }));
  const every: Timers["every"] = (periodMs, run) => {
    let lastMs = clock.monotonicMs();
    return timers.every(periodMs, () => {
      const nowMs = clock.monotonicMs();
      // A histogram rejects values below 1.
      for (const { micros } of kinds)
        micros.record(Math.max(1, Math.round((nowMs - lastMs - periodMs) * 1000)));
      lastMs = nowMs;
      run();
    });
  };
  const gauges = kinds.map(({ name, percent, micros }) => ({
    name: `nodejs_eventloop_lag_${name}_seconds` as const,
    value: () => {
      const seconds = micros.percentile(percent) / 1e6;
      micros.reset();
      return seconds;
    },
  }));
  return { timers: { after: timers.after, every }, gauges };
}
