/** The measurements that need a system alone. `clients` has the rates of operations. */
import { measureIdle, measureIdleLeases, measureLargeValues } from "./costs.ts";
import type { System } from "./systems.ts";
import { type DeliveryOptions, measureDelivery } from "./watch-delivery.ts";
import { measureWriteGaps } from "./write-gap.ts";

/** A measurement's results by name. Each name ends in its unit. */
export type Measured = Readonly<Record<string, number>>;

/** The metric that decides a row, and whether higher is better. */
export type Verdict = { readonly metric: string; readonly better: "more" | "less" };

export const sides = ["keyhold", "etcd"] as const;
export type Side = (typeof sides)[number];

/** One row of the comparison. */
export type Row = {
  /** The name for `--only`. */
  readonly id: string;
  readonly title: string;
  readonly verdict: Verdict;
  /** Measured before the warm-up. Such rows come first. */
  readonly cold?: boolean;
  /** Rows share a cluster if they have the same name here, or none. */
  readonly cluster?: string;
  /** The row restarts nodes, so it does not report their health. */
  readonly restarts?: boolean;
  readonly measure: (system: System, seconds: number) => Promise<Measured>;
};

function idleRow(settleSeconds: number): Row {
  return {
    id: "idle",
    title: "an idle node with an empty store",
    verdict: { metric: "corePercent", better: "less" },
    cold: true,
    measure: (system, seconds) => measureIdle(system, { seconds, settleSeconds }),
  };
}

/** Two rows report on the same measurement of a system's leases. */
const idleLeases = new WeakMap<System, Measured>();

/** The rows of `--costs`, which warm up by themselves. Costs are those of the average node. */
export const costRows: readonly Row[] = [
  // V8 shrinks its heap in the first 25 seconds of an idle process, and again after two minutes.
  idleRow(25),
  ...[
    { id: "leases-disk", title: "disk writes", metric: "diskMbPerSecond" },
    { id: "leases-cpu", title: "CPU", metric: "corePercent" },
  ].map(
    ({ id, title, metric }): Row => ({
      id,
      title: `${title} of a node for 10,000 idle leases with a TTL of 10 s`,
      verdict: { metric, better: "less" },
      cold: true,
      measure: async (system) => {
        const all = idleLeases.get(system) ?? (await measureIdleLeases(system));
        idleLeases.set(system, all);
        return { [metric]: all[metric] ?? Number.NaN, errors: all["errors"] ?? 0 };
      },
    }),
  ),
  ...[100, 1_000].map(
    (kb): Row => ({
      id: `values-${kb}kb`,
      title: `put, values of ${kb.toLocaleString("en-US")} KB, 8 separate clients`,
      verdict: { metric: "valueMbPerSecond", better: "more" },
      // A cluster of its own, in which no leases expire.
      cluster: "values",
      cold: true,
      measure: (system, seconds) => measureLargeValues(system, { bytes: kb * 1_000, seconds }),
    }),
  ),
];

/** The rows of every comparison. */
export const rows: readonly Row[] = [
  idleRow(3),
  // In both systems, one program's watches share a connection, and separate programs have one each.
  ...[83, 1].flatMap((each) => [
    watchRow({ watchers: 100, each, rate: 100 }),
    watchRow({ watchers: 1_000, each, rate: 20 }),
  ]),
  {
    id: "write-gap",
    title: "kill -9 of the leader: no acknowledged write for",
    verdict: { metric: "gapMs", better: "less" },
    restarts: true,
    measure: (system) => measureWriteGaps(system),
  },
];

type WatchPlan = Omit<DeliveryOptions, "seconds">;

/** A row for watch delivery to many watchers. */
function watchRow({ watchers, each, rate: changes }: WatchPlan): Row {
  return {
    id: `watch-${watchers}-by-${each}`,
    title: `${watchers.toLocaleString("en-US")} watches, ${each > 1 ? "up to " : ""}${each} to a connection, ${changes} changes a second: put to arrival`,
    verdict: { metric: "p50Ms", better: "less" },
    measure: (system, seconds) =>
      measureDelivery(system, { watchers, each, rate: changes, seconds }),
  };
}
