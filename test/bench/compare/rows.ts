/** The comparison's rows. Each is one workload, run on every side that supports it. */
import { type WorkName, workNames } from "../work.ts";
import type { AdapterName } from "./adapters.ts";
import { measureIdle, measureIdleLeases, measureLargeValues } from "./costs.ts";
import type { LoadPool } from "./load-pool.ts";
import type { System, SystemName } from "./systems.ts";
import { type DeliveryOptions, measureDelivery } from "./watch-delivery.ts";
import { measureWriteGaps } from "./write-gap.ts";

/** A measurement's results by name. Each name ends in its unit. */
export type Measured = Readonly<Record<string, number>>;

/** The metric that decides a row, and whether higher is better. */
export type Verdict = { readonly metric: string; readonly better: "more" | "less" };

/** A side is a system, or a system through one of its adapters. */
export const sides = {
  "keyhold-rest": { system: "keyhold", title: "REST", adapter: "keyhold-rest" },
  "keyhold-sdk": { system: "keyhold", title: "SDK", adapter: "keyhold-sdk" },
  keyhold: { system: "keyhold", title: "Keyhold", adapter: "keyhold-rest" },
  "etcd-gateway": { system: "etcd", title: "etcd, JSON gateway", adapter: "etcd-gateway" },
  "etcd-native": { system: "etcd", title: "etcd, gRPC", adapter: "etcd-native" },
  etcd: { system: "etcd", title: "etcd", adapter: "etcd-native" },
  redlock: { system: "redis", title: "Redlock", adapter: "redlock" },
} as const satisfies Record<
  string,
  { readonly system: SystemName; readonly title: string; readonly adapter: AdapterName }
>;
export type Side = keyof typeof sides;

/** Two sides to compare, Keyhold first. */
export type Pair = readonly [Side, Side];

/** How long and how large every measurement is. */
export type Scale = { readonly seconds: number; readonly bytes: number; readonly keys: number };

/** A measurement's context. */
export type Stage = { readonly system: System; readonly pool: LoadPool; readonly scale: Scale };

/** One row of the comparison. */
export type Row = {
  /** The name for `--only`. */
  readonly id: string;
  readonly title: string;
  readonly verdict: Verdict;
  readonly pairs: readonly Pair[];
  /** Measured before any other load. */
  readonly cold?: boolean;
  /** Size of the cluster; default 3. */
  readonly nodes?: number;
  /** Rows share a cluster if they have the same size and the same name here, or none. */
  readonly cluster?: string;
  /** The row restarts nodes, so it does not report their health. */
  readonly restarts?: boolean;
  readonly measure: (stage: Stage, side: Side) => Promise<Measured>;
};

const config: readonly Pair[] = [
  ["keyhold-rest", "etcd-gateway"],
  ["keyhold-sdk", "etcd-native"],
];
const locks: readonly Pair[] = [
  ["keyhold-rest", "etcd-native"],
  ["keyhold-sdk", "etcd-native"],
  ["keyhold-sdk", "redlock"],
];
/** For rows that do not depend on an adapter. */
const systems: readonly Pair[] = [["keyhold", "etcd"]];
const rate: Verdict = { metric: "perSecond", better: "more" };
const latency: Verdict = { metric: "p50Ms", better: "less" };

/** A short warmup with the same load. The system is already warm. */
const warmupSeconds = 0.5;

/** One workload with a number of concurrent callers. */
type Load = {
  /** Default: the workload's name and the client count. */
  readonly id?: string;
  readonly work: WorkName;
  readonly clients: number;
  readonly title: string;
  readonly verdict?: Verdict;
  readonly nodes?: number;
};

const workTitles: Readonly<Record<WorkName, string>> = {
  put: "put",
  cas: "compare-and-set",
  get: "linearizable get",
  "stale-get": "stale get",
  lock: "uncontended locks",
  "contended-lock": "one contended lock",
};

const loads: readonly Load[] = [
  ...workNames.map((work) => ({
    work,
    clients: 64,
    title: `${workTitles[work]}, 64 callers of one client`,
  })),
  { work: "put", clients: 512, title: "put, 512 callers of one client" },
  {
    id: "put-five-nodes",
    work: "put",
    clients: 64,
    title: "put, five nodes, 64 callers of one client",
    nodes: 5,
  },
  { work: "put", clients: 1, title: "put, 1 caller (by median latency)", verdict: latency },
];

function idleRow(settleSeconds: number): Row {
  return {
    id: "idle",
    title: "an idle node with an empty store",
    verdict: { metric: "corePercent", better: "less" },
    pairs: systems,
    cold: true,
    measure: ({ system, scale }) => measureIdle(system, { seconds: scale.seconds, settleSeconds }),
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
      pairs: systems,
      cold: true,
      measure: async ({ system }) => {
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
      pairs: systems,
      // A cluster of its own, in which no leases expire.
      cluster: "values",
      cold: true,
      measure: ({ system, scale }) =>
        measureLargeValues(system, { bytes: kb * 1_000, seconds: scale.seconds }),
    }),
  ),
];

/** The rows of every comparison. */
export const rows: readonly Row[] = [
  idleRow(3),
  ...loads.map(loadRow),
  // In both systems, one program's watches share a connection, and separate programs have one each.
  ...[83, 1].flatMap((each) => [
    watchRow({ watchers: 100, each, rate: 100 }),
    watchRow({ watchers: 1_000, each, rate: 20 }),
  ]),
  {
    id: "write-gap",
    title: "kill -9 of the leader: no acknowledged write for",
    verdict: { metric: "gapMs", better: "less" },
    pairs: systems,
    restarts: true,
    measure: ({ system }) => measureWriteGaps(system),
  },
];

/** A row for one workload, through every adapter that supports it. */
function loadRow(load: Load): Row {
  const { work, clients, title, verdict = rate, nodes = 3 } = load;
  const pairs = work === "lock" || work === "contended-lock" ? locks : config;
  return {
    id: load.id ?? `${work}-${clients}`,
    nodes,
    title,
    verdict,
    pairs,
    measure: async ({ system, pool, scale }, side) => {
      const { adapter } = sides[side];
      const processIds = system.nodes.map((node) => node.processId());
      const job = {
        ...scale,
        adapter,
        work,
        clients,
        warmupSeconds,
        urls: system.urls,
        processIds,
      };
      const { firstError, bySecond: _, ...measured } = await pool.run(job);
      if (firstError !== null)
        process.stderr.write(
          `${side}, ${title}: ${measured.errors} errors, first: ${firstError}\n`,
        );
      return measured;
    },
  };
}

type WatchPlan = Omit<DeliveryOptions, "seconds">;

/** A row for watch delivery to many watchers. */
function watchRow({ watchers, each, rate: changes }: WatchPlan): Row {
  return {
    id: `watch-${watchers}-by-${each}`,
    title: `${watchers.toLocaleString("en-US")} watches, ${each > 1 ? "up to " : ""}${each} to a connection, ${changes} changes a second: put to arrival`,
    verdict: latency,
    pairs: systems,
    measure: ({ system, scale }) =>
      measureDelivery(system, { watchers, each, rate: changes, seconds: scale.seconds }),
  };
}
