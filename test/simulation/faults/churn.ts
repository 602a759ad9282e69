/**
 * The plan of a `--churn` run, which tests liveness: frequent membership changes, long outages and
 * restarts of any node, and lost `PEERS` files. The client load is light, so that many seeds fit
 * into a minute.
 */
import { randomStreams } from "../world/random.ts";
import type { Fault, Plan, ScheduleItem } from "./plan.ts";

const spares = 4;

/** Adds churn to `plan`, and keeps its other faults. */
export function withChurn({ options, tape }: Plan): Plan {
  const { seed, durationMs, clockRates } = options;
  const random = randomStreams((seed ^ 0x3c6e_f372) >>> 0).proc;
  const machines = options.nodes + spares;
  const items: ScheduleItem[] = tape.filter((item) =>
    item.kind === "fault"
      ? item.fault.kind !== "crowd" && item.fault.kind !== "hoard"
      : !("scenario" in item) && random.chance(0.02),
  );
  const add = (meanGapMs: number, draw: (node: number) => Fault): void => {
    for (
      let atMs = random.exponential(meanGapMs);
      atMs < durationMs;
      atMs += random.exponential(meanGapMs)
    )
      items.push({ atMs, kind: "fault", fault: draw(random.integer(0, machines - 1)) });
  };
  add(random.magnitude(200, 1500), () => ({
    kind: "membership",
    salt: random.integer(0, 0x7fff_ffff),
  }));
  add(random.magnitude(500, 5000), (node) => ({
    kind: "crash",
    node,
    downMs: random.magnitude(1, 500),
  }));
  add(durationMs / 2, (node) => ({
    kind: "stop",
    node,
    downMs: random.between(0.3, 1) * durationMs,
  }));
  add(durationMs / 2, (node) => ({ kind: "forget", node }));
  return {
    options: {
      ...options,
      spares,
      clockRates: Array.from({ length: machines }, (_, node) => clockRates[node] ?? 1),
      watches: 0,
      snapshotWatches: 0,
      remadeForMs: 0,
    },
    tape: items.sort((a, b) => a.atMs - b.atMs),
  };
}
