/**
 * This file is the table of what is compared: each row is one kind of work, on every side that offers it.
 */
import type { WorkName } from "../work.ts";
import type { DoorName } from "./doors.ts";
import { measureIdle } from "./idle.ts";
import type { LoadCrew } from "./load-crew.ts";
import type { System, SystemName } from "./systems.ts";
import { type DeliveryOptions, measureDelivery } from "./watch-delivery.ts";
import { measureWriteGaps } from "./write-gap.ts";

/** What one measurement found, by name; the unit is the end of the name. */
export type Measured = Readonly<Record<string, number>>;

/** The number by which a row is judged, and whether more of it is better. */
export type Verdict = { readonly metric: string; readonly better: "more" | "less" };

/** Who can be compared: a system as such, or through one of its doors. */
export const sides = {
  "keyhold-rest": { system: "keyhold", title: "REST", door: "keyhold-rest" },
  "keyhold-sdk": { system: "keyhold", title: "SDK", door: "keyhold-sdk" },
  keyhold: { system: "keyhold", title: "Keyhold", door: "keyhold-rest" },
  "etcd-gateway": { system: "etcd", title: "etcd, JSON gateway", door: "etcd-gateway" },
  "etcd-native": { system: "etcd", title: "etcd", door: "etcd-native" },
  etcd: { system: "etcd", title: "etcd", door: "etcd-native" },
  redlock: { system: "redis", title: "Redlock", door: "redlock" },
} as const satisfies Record<string, { readonly system: SystemName; readonly title: string; readonly door: DoorName }>;
/** The name of one side. */
export type Side = keyof typeof sides;

/** Who is compared with whom: ours first. */
export type Pair = readonly [Side, Side];

/** How long and how large every measurement is. */
export type Scale = { readonly seconds: number; readonly bytes: number; readonly keys: number };

/** What a measurement works with. */
export type Stage = { readonly system: System; readonly crew: LoadCrew; readonly scale: Scale };

/** One row of the comparison. */
export type Row = {
  /** By this it is chosen with `--only`. */
  readonly id: string;
  readonly title: string;
  readonly verdict: Verdict;
  readonly pairs: readonly Pair[];
  /** Measured before anything else was asked of the system. */
  readonly cold?: boolean;
  /** Size of the cluster; default 3. */
  readonly nodes?: number;
  /** Nodes end and start in it, so it says nothing of how they were. */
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
/** Where no door matters. */
export const systems: readonly Pair[] = [["keyhold", "etcd"]];
const rate: Verdict = { metric: "perSecond", better: "more" };
const latency: Verdict = { metric: "p50Ms", better: "less" };

/** Seconds of the same load before a measurement; the system itself was warmed up before. */
const warmupSeconds = 0.5;

/** One work, by so many clients at a time. */
export type Load = {
  /** Default: the work and the clients. */
  readonly id?: string;
  readonly work: WorkName;
  readonly clients: number;
  readonly title: string;
  readonly verdict?: Verdict;
  readonly nodes?: number;
  /** Instead of what is usual. */
  readonly scale?: Partial<Scale>;
  /** Done before the measurement begins. */
  readonly prepare?: (stage: Stage) => Promise<void>;
};

const loads: readonly Load[] = [
  { work: "put", clients: 64, title: "put, 64 clients" },
  { work: "put", clients: 512, title: "put, 512 clients" },
  { work: "put", clients: 1, title: "put, 1 client", verdict: latency },
  { work: "cas", clients: 64, title: "compare-and-set, 64 clients" },
  { work: "get", clients: 64, title: "linearizable get, 64 clients" },
  { work: "stale-get", clients: 64, title: "stale get, 64 clients" },
  { work: "lock", clients: 64, title: "lock and unlock, 64 clients, each its own lock" },
  { work: "contended-lock", clients: 64, title: "one lock, 64 contenders" },
];

/** The rows of every comparison. */
export const rows: readonly Row[] = [
  {
    id: "idle",
    title: "an idle node",
    verdict: { metric: "corePercent", better: "less" },
    pairs: systems,
    cold: true,
    measure: ({ system, scale }) => measureIdle(system, scale.seconds),
  },
  ...loads.map(loadRow),
  // Watches of one program share a connection, in the clients of both systems; a crowd of programs has one each.
  ...[83, 1].flatMap((each) => [watchRow({ watchers: 100, each, rate: 100 }), watchRow({ watchers: 1_000, each, rate: 20 })]),
  {
    id: "write-gap",
    title: "kill -9 of the leader: no acknowledged write for",
    verdict: { metric: "gapMs", better: "less" },
    pairs: systems,
    restarts: true,
    measure: ({ system }) => measureWriteGaps(system),
  },
];

/** A row of one work, through every door that offers it. */
export function loadRow(load: Load): Row {
  const { work, clients, title, verdict = rate, nodes = 3 } = load;
  return {
    id: load.id ?? `${work}-${clients}`,
    nodes,
    title,
    verdict,
    pairs: work === "lock" || work === "contended-lock" ? locks : config,
    measure: async (stage, side) => {
      await load.prepare?.(stage);
      const { system, crew } = stage;
      const scale = { ...stage.scale, ...load.scale };
      const { door } = sides[side];
      const processIds = system.nodes.map((node) => node.processId());
      const job = { ...scale, door, work, clients, warmupSeconds, urls: system.urls, processIds };
      const { firstError, bySecond: _, ...measured } = await crew.run(job);
      if (firstError !== null) process.stderr.write(`${side}, ${title}: ${measured.errors} errors, first: ${firstError}\n`);
      return measured;
    },
  };
}

type WatchPlan = Omit<DeliveryOptions, "seconds"> & { readonly id?: string };

/** A row of changes on their way to many watchers. */
export function watchRow({ id, watchers, each, rate: changes }: WatchPlan): Row {
  return {
    id: id ?? `watch-${watchers}-by-${each}`,
    title: `${watchers.toLocaleString("en-US")} watches, ${each} to a connection, ${changes} changes a second: put to handler`,
    verdict: latency,
    pairs: systems,
    measure: ({ system, scale }) => measureDelivery(system, { watchers, each, rate: changes, seconds: scale.seconds }),
  };
}
