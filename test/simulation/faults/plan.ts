/**
 * Expands a seed into a plan: the cluster's shape, the fault rates, and a schedule of faults and
 * client operations. Each item has its own random salt, so that removing items does not change the
 * others. Plans are saved as JSON, so their field names and `kind` values must not change.
 */

import type { ApiLimits } from "../../../api/limits/defaults.ts";
import { unreachable } from "../../../src/core/base/assert.ts";
import type { ProtectionSettings } from "../../../src/node/settings/protections.ts";
import type { MassDeletion } from "../clients/mass-deletion.ts";
import { type ClockRegime, drawRate } from "../world/clock-model.ts";
import type { DiskRates } from "../world/disk-model.ts";
import type { NetworkRates } from "../world/network-model.ts";
import {
  type RandomStream,
  type RandomStreams,
  randomStreams,
  sampleSwarm,
} from "../world/random.ts";
import { drawAdminWork, type ScenarioName } from "./admin-work.ts";
import { drawThreadFaults, type ThreadFault } from "./blocked-threads.ts";
import { withChurn } from "./churn.ts";
import { drawDirectoryFaults } from "./directory-plan.ts";
import { type DivergenceFault, withComparisons } from "./divergence.ts";
import {
  type HalfBrokenFault,
  type LargeWrites,
  type WitnessOptions,
  withHalfBroken,
} from "./half-broken.ts";
import { drawOperations } from "./load-phases.ts";
import { type BulkWrite, drawQuotaPressure } from "./quota-pressure.ts";
import { drawSdk, type SdkAct, type SdkOptions, withBalancers, withBusySdk } from "./sdk-faults.ts";
import { type Upgrade, withUpgrades } from "./upgrades.ts";

/** `node: -1` means the current leader. */
export type Fault =
  | { readonly kind: "crash"; readonly node: number; readonly downMs: number }
  /** Crashes before, during or after the next write. */
  | { readonly kind: "crashAtWrite"; readonly node: number; readonly downMs: number }
  | { readonly kind: "stop"; readonly node: number; readonly downMs: number }
  | { readonly kind: "powerLoss"; readonly downMs: number }
  | {
      readonly kind: "pause";
      readonly node: number;
      readonly durationMs: number;
      readonly keepsInbound: boolean;
    }
  | { readonly kind: "partition"; readonly salt: number; readonly durationMs: number }
  | {
      readonly kind: "clog";
      readonly from: number;
      readonly to: number;
      readonly durationMs: number;
    }
  | { readonly kind: "stall"; readonly node: number; readonly durationMs: number }
  | { readonly kind: "clockRate"; readonly node: number; readonly rate: number }
  | { readonly kind: "wallJump"; readonly node: number; readonly byMs: number }
  /** Several crashes and restarts in quick succession. */
  | {
      readonly kind: "crashLoop";
      readonly node: number;
      readonly times: number;
      readonly upMs: number;
      readonly downMs: number;
    }
  /**
   * A targeted fault: hits the next `times` nodes that take the role `on`, each for about
   * `durationMs`.
   */
  | {
      readonly kind: "ambush";
      readonly on: "leader" | "candidate";
      readonly style: TargetedFaultStyle | "mixed";
      readonly times: number;
      readonly delayMs: number;
      readonly durationMs: number;
      readonly salt: number;
    }
  /** Transfers leadership `times` times. `blindMs` delays the old leader's inbound messages. */
  | {
      readonly kind: "transfer";
      readonly times: number;
      readonly gapMs: number;
      readonly blindMs: number;
      readonly salt: number;
    }
  /** A membership change that leaves a majority of live voters. */
  | { readonly kind: "membership"; readonly salt: number }
  /** Corrupts a log entry. */
  | { readonly kind: "rot"; readonly node: number; readonly salt: number }
  /** Crashes the process after `afterMs`, and rolls back its last table transaction. */
  | {
      readonly kind: "takeBack";
      readonly node: number;
      readonly afterMs: number;
      readonly downMs: number;
    }
  /**
   * The disk and the node are permanently lost. A machine with an empty disk starts in their place.
   */
  | { readonly kind: "wipe"; readonly node: number }
  /** The node restarts without its `PEERS` file. */
  | { readonly kind: "forget"; readonly node: number }
  /** Copies the data directory while its node is running. */
  | { readonly kind: "backup"; readonly node: number }
  /** Restores the machine from a backup. */
  | { readonly kind: "restore"; readonly node: number }
  /** Grants many leases within `spreadMs`. They are never renewed, so they expire together. */
  | {
      readonly kind: "crowd";
      readonly leases: number;
      readonly ttlMs: number;
      readonly spreadMs: number;
      readonly salt: number;
    }
  /** Non-members send `times` frames, some with mutated bytes. */
  | { readonly kind: "strangers"; readonly times: number; readonly salt: number }
  /** Faulty members send `times` messages that violate the protocol. */
  | { readonly kind: "lies"; readonly times: number; readonly salt: number }
  /** Starts a second process on a copy of the data directory. */
  | { readonly kind: "clone"; readonly node: number }
  | Upgrade
  | MassDeletion
  | ThreadFault
  | DivergenceFault
  | HalfBrokenFault
  | LargeWrites
  /** Writes ever smaller values until the quota rejects even the smallest. */
  | { readonly kind: "fill" }
  | BulkWrite;

/** What a targeted fault can do to a node. */
export const targetedFaultStyles = [
  "isolate",
  /** Isolated from all nodes but one. */
  "keepOne",
  "mute",
  "deaf",
  "crash",
  "crashAtWrite",
  "crashOther",
  "pause",
  /** Receives all messages late. */
  "blind",
  /** Isolated, but the responses to its last messages arrive late. */
  "echo",
  /** Isolated, then given leadership as soon as it reconnects. */
  "comeback",
  /**
   * The node with the longest election timeout becomes leader and is isolated, while the others can
   * soon elect a new one.
   */
  "lend",
] as const;
export type TargetedFaultStyle = (typeof targetedFaultStyles)[number];
/** One scheduled event, at a virtual time. */
export type ScheduleItem =
  | { readonly atMs: number; readonly kind: "fault"; readonly fault: Fault }
  | { readonly atMs: number; readonly kind: "sdk"; readonly act: SdkAct }
  /** The client runs one operation, drawn from `salt`, if it is idle. */
  | {
      readonly atMs: number;
      readonly kind: "operation";
      readonly client: number;
      readonly salt: number;
      /** Runs this scenario instead. */
      readonly scenario?: ScenarioName;
    };

/** The cluster's shape and the fault rates. */
export type RunOptions = {
  readonly seed: number;
  readonly nodes: number;
  /** The number of nodes that are not initial members. */
  readonly spares: number;
  readonly clients: number;
  readonly keys: number;
  readonly locks: number;
  readonly watches: number;
  /** Watches that start with a snapshot. Some of them stop reading. */
  readonly snapshotWatches: number;
  /** The limit of lock and lease rows kept for snapshots that are read while the rows change. */
  readonly pastRowsMax: number;
  /** The approximate capacity of each member. */
  readonly stateBytesMax: number;
  /** The duration of faults and load. The recovery phase follows. */
  readonly durationMs: number;
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly clockRegime: ClockRegime;
  readonly clockRates: readonly number[];
  readonly network: NetworkRates;
  readonly disk: DiskRates;
  /** The probability that a client's request or response is lost. */
  readonly clientLoss: number;
  /** These limits may be small, so that runs reach them. */
  readonly messageBytesMax: number;
  readonly applyBytesMax: number;
  readonly inFlightMessagesMax: number;
  readonly logEntriesMax: number;
  /** Enables read leases, which depend on timing, on nodes with differing settings. */
  readonly readLeases: boolean;
  /**
   * If above 0, the data directories are wiped after the checks and a re-created cluster runs for
   * this long.
   */
  readonly remadeForMs: number;
  /** Set if the run has programs that use the SDK. */
  readonly sdk?: SdkOptions;
  /** Set if the run has the witness. Schedules from before it existed have none. */
  readonly witness?: WitnessOptions;
  /** The pause between two replica comparisons. Default: there are none. */
  readonly stateCheckIntervalMs?: number;
  /**
   * Set if a new cluster is founded from one node's disk as of `atMs`. `recover` makes that node the
   * only voter, with its whole log. `restore` takes its checkpoint as a backup for three voters.
   */
  readonly quorumLoss?: { readonly atMs: number; readonly procedure: "recover" | "restore" };
  /** The cluster version that each node supports at first. Default: the current one. */
  readonly versions?: readonly number[];
  /** The settings for encryption and authentication on every node. Default: neither. */
  readonly protections?: ProtectionSettings;
  /** The limits of each node's API. Default: `simApiLimits`. */
  readonly apiLimits?: ApiLimits;
  /** The write window of each node. Default: as in production. */
  readonly windowBytesMax?: number;
  /** Clients and watches use the nodes' API instead of calling their services. */
  readonly wire: boolean;
};

/** The share of runs whose clients, watches and operators use the API. */
const wireShare = 0.25;
const quorumLossShare = 0.3;

/** Everything that is drawn from a seed. `tape` is the fault schedule. */
export type Plan = { readonly options: RunOptions; readonly tape: readonly ScheduleItem[] };

/** What a caller may fix. The rest is drawn. */
export type PlanLimits = {
  readonly durationMs: number;
  /** Every run has programs that use the SDK. */
  readonly sdk?: boolean;
  /** No run uses the API or the SDK: all clients call the service. */
  readonly serviceOnly?: boolean;
  /** Membership changes and restarts under a light load (`churn.ts`). Implies `serviceOnly`. */
  readonly churn?: boolean;
};

/** Draws the plan for `seed`. The same seed and limits give the same plan. */
export function drawPlan(seed: number, limits: PlanLimits): Plan {
  if (limits.churn === true)
    return withChurn(drawPlan(seed, { durationMs: limits.durationMs, serviceOnly: true }));
  const plan = drawBasePlan(seed, limits);
  if (limits.serviceOnly === true) return plan;
  return withUpgrades(withComparisons(withBalancers(withBusySdk(withHalfBroken(plan)))));
}

/** The plan without the witness and the half-broken faults. */
export function drawBasePlan(seed: number, limits: PlanLimits): Plan {
  const streams = randomStreams(seed);
  // The `checks` stream has no other user while the plan is drawn.
  const { swarm, checks } = streams;
  const pressure = drawQuotaPressure(limits.durationMs, checks);
  const nodes = swarm.chance(0.3) ? 5 : 3;
  const spares = swarm.chance(0.4) ? swarm.integer(1, 4) : 0;
  const clockRegime = swarm.chance(0.7) ? "bounded" : "unbounded";
  const rates = sampleSwarm(
    {
      loss: { on: 0.5, from: 0.001, to: 0.3 },
      duplicate: { on: 0.5, from: 0.01, to: 0.5 },
      reorder: { on: 0.5, from: 0.01, to: 0.8 },
      stale: { on: 0.3, from: 0.0005, to: 0.01 },
      delayMean: { on: 0.6, from: 1, to: 100 },
      slow: { on: 0.4, from: 0.001, to: 0.1 },
      failure: { on: 0.3, from: 0.00005, to: 0.002 },
      clientLoss: { on: 0.5, from: 0.005, to: 0.2 },
      recode: { on: 0.5, from: 0.01, to: 0.2 },
    },
    swarm,
  );
  let options: RunOptions = {
    seed,
    nodes,
    spares,
    clients: swarm.integer(4, 24),
    keys: swarm.integer(1, 12),
    locks: swarm.integer(1, 4),
    watches: swarm.integer(0, 6),
    snapshotWatches: checks.pick([0, 0, 1, 1, 2, 3]),
    pastRowsMax: checks.pick([10, 100, 50_000]),
    stateBytesMax: pressure.stateBytesMax,
    durationMs: limits.durationMs,
    tickMs: swarm.pick([20, 50, 100]),
    electionTicks: swarm.integer(9, 15),
    heartbeatTicks: swarm.integer(1, 3),
    clockRegime,
    clockRates: Array.from({ length: nodes + spares }, () => drawRate(clockRegime, streams.clock)),
    network: {
      delayMsMin: swarm.between(0, 10),
      delayMsMean: rates.delayMean === 0 ? 0.5 : rates.delayMean,
      loss: rates.loss,
      duplicate: rates.duplicate,
      reorder: rates.reorder,
      stale: rates.stale,
      staleMsMax: swarm.magnitude(100, 60_000),
      queueMax: swarm.pick([2, 20, 200, 10_000]),
      unreachableReport: swarm.pick([0, 0.5, 1]),
      recode: rates.recode,
    },
    disk: {
      latencyMsMin: 0.2,
      latencyMsMean: swarm.magnitude(0.2, 10),
      slow: rates.slow,
      slowMsMax: 5000,
      failure: rates.failure,
    },
    clientLoss: rates.clientLoss,
    messageBytesMax: swarm.pick([100, 1000, 1_000_000]),
    applyBytesMax: swarm.pick([100, 1000, 1_000_000]),
    inFlightMessagesMax: swarm.pick([1, 4, 256]),
    // The log is compacted only up to the second newest checkpoint. A small limit compacts often,
    // so lagging nodes need snapshots.
    logEntriesMax: swarm.pick([12, 80, 1_000_000]),
    readLeases: false,
    remadeForMs: streams.checks.chance(0.1) ? streams.checks.between(2000, 6000) : 0,
    wire: limits.serviceOnly !== true && streams.wire.chance(wireShare),
  };
  if (clockRegime === "bounded" && swarm.chance(0.5)) options = { ...options, readLeases: true };
  const disasters = randomStreams((seed ^ 0x1b87_3593) >>> 0).swarm;
  if (limits.serviceOnly !== true && disasters.chance(quorumLossShare)) {
    const atMs = disasters.between(0.2, 1) * limits.durationMs;
    options = {
      ...options,
      quorumLoss: { atMs, procedure: disasters.pick(["recover", "recover", "restore"] as const) },
    };
  }
  const bulkWrites = pressure.bulkWrites.map(
    (bulkWrite) => ({ kind: "fault", ...bulkWrite }) as const,
  );
  const tape: ScheduleItem[] = [
    ...drawFaults(options, streams),
    ...bulkWrites,
    ...drawOperations(options, streams.workload),
    ...drawAdminWork(options),
  ];
  const sdk =
    limits.serviceOnly === true ? null : drawSdk(options, streams.sdk, limits.sdk === true);
  if (sdk !== null) options = { ...options, sdk: sdk.options };
  tape.push(...(sdk?.acts ?? []), ...drawThreadFaults(options, streams.threads));
  tape.sort((a, b) => a.atMs - b.atMs);
  return { options, tape };
}

function drawFaults(options: RunOptions, streams: RandomStreams): ScheduleItem[] {
  const perMinute = sampleSwarm(
    {
      crash: { on: 0.5, from: 0.2, to: 10 },
      crashAtWrite: { on: 0.5, from: 0.2, to: 20 },
      stop: { on: 0.3, from: 0.2, to: 3 },
      powerLoss: { on: 0.2, from: 0.1, to: 2 },
      pause: { on: 0.4, from: 0.2, to: 10 },
      partition: { on: 0.6, from: 0.5, to: 20 },
      clog: { on: 0.3, from: 0.5, to: 20 },
      stall: { on: 0.3, from: 0.2, to: 5 },
      clockRate: { on: 0.4, from: 0.2, to: 5 },
      wallJump: { on: 0.4, from: 0.2, to: 5 },
      crashLoop: { on: 0.35, from: 0.5, to: 8 },
      ambush: { on: options.readLeases ? 0.9 : 0.5, from: 1, to: 10 },
      transfer: { on: 0.35, from: 0.5, to: 15 },
      membership: { on: options.spares > 0 ? 0.95 : 0.1, from: 3, to: 40 },
      rot: { on: 0.3, from: 1, to: 10 },
      wipe: { on: options.spares > 0 ? 0.4 : 0, from: 0.3, to: 2 },
    },
    streams.swarm,
  );
  const items: ScheduleItem[] = drawDirectoryFaults(options, streams.directories);
  for (const kind of Object.keys(perMinute) as Exclude<Fault["kind"], SeparatelyDrawnKind>[]) {
    const rate = perMinute[kind];
    if (rate === 0) continue;
    const meanMs = 60_000 / rate;
    const random = kind === "clockRate" || kind === "wallJump" ? streams.clock : streams.proc;
    for (
      let atMs = random.exponential(meanMs);
      atMs < options.durationMs;
      atMs += random.exponential(meanMs)
    ) {
      items.push({ atMs, kind: "fault", fault: drawFault(kind, options, random) });
    }
  }
  return items;
}

function drawFault(
  kind: Exclude<Fault["kind"], SeparatelyDrawnKind>,
  options: RunOptions,
  random: RandomStream,
): Fault {
  const node = random.chance(0.4) ? -1 : random.integer(0, options.nodes - 1);
  const downMs = random.magnitude(1, 20_000);
  switch (kind) {
    case "crash":
    case "crashAtWrite":
    case "stop":
      return { kind, node, downMs };
    case "powerLoss":
      return { kind, downMs: random.magnitude(1, 3000) };
    case "pause":
      return {
        kind,
        node,
        durationMs: random.magnitude(1, 30_000),
        keepsInbound: random.chance(0.5),
      };
    case "partition":
      return {
        kind,
        salt: random.integer(0, 0x7fff_ffff),
        durationMs: random.magnitude(100, 30_000),
      };
    case "clog": {
      const from = random.integer(0, options.nodes - 1);
      return {
        kind,
        from,
        to: (from + random.integer(1, options.nodes - 1)) % options.nodes,
        durationMs: random.magnitude(10, 5000),
      };
    }
    case "stall":
      return { kind, node, durationMs: random.magnitude(10, 20_000) };
    case "clockRate":
      return {
        kind,
        node: random.integer(0, options.nodes - 1),
        rate: drawRate(options.clockRegime, random),
      };
    case "wallJump":
      return { kind, node, byMs: random.between(-3_600_000, 3_600_000) };
    case "crashLoop":
    case "ambush":
    case "transfer":
    case "membership":
    case "rot":
    case "wipe":
      return drawTargeted(kind, node, options, random);
    default:
      return unreachable(kind);
  }
}

type SeparatelyDrawnKind =
  | "forget"
  | "backup"
  | "restore"
  | "clone"
  | "strangers"
  | "crowd"
  | "takeBack"
  | "lies"
  | "hoard"
  | "largeWrites"
  | "fill"
  | "massDeletion"
  | "upgrade"
  | HalfBrokenFault["kind"]
  | DivergenceFault["kind"]
  | ThreadFault["kind"];
type TargetedKind = "crashLoop" | "ambush" | "transfer" | "membership" | "rot" | "wipe";

function drawTargeted(
  kind: TargetedKind,
  node: number,
  options: RunOptions,
  random: RandomStream,
): Fault {
  const electionMs = options.tickMs * options.electionTicks;
  const salt = random.integer(0, 0x7fff_ffff);
  switch (kind) {
    case "crashLoop":
      return {
        kind,
        node,
        times: random.integer(2, 8),
        upMs: random.magnitude(1, 2 * electionMs),
        downMs: random.magnitude(1, 100),
      };
    case "ambush":
      return {
        kind,
        on: random.pick(["leader", "leader", "candidate"]),
        style: drawStyle(options, random),
        times: random.integer(1, 10),
        delayMs: random.magnitude(0.1, electionMs),
        durationMs: random.magnitude(0.2, 4) * electionMs,
        salt,
      };
    case "transfer":
      return {
        kind,
        times: random.chance(0.5) ? 1 : random.integer(2, 8),
        gapMs: random.magnitude(10, electionMs),
        blindMs: random.chance(0.5) ? 0 : random.magnitude(10, electionMs),
        salt,
      };
    case "membership":
      return { kind, salt };
    case "rot":
      return { kind, node, salt };
    case "wipe":
      return { kind, node };
    default:
      return unreachable(kind);
  }
}

function drawStyle(options: RunOptions, random: RandomStream): TargetedFaultStyle | "mixed" {
  // Read leases must tolerate late responses.
  if (options.readLeases && random.chance(0.6)) return random.pick(["echo", "lend"]);
  // Cluster time must tolerate a returning leader whose clock has diverged.
  if (random.chance(0.3)) return "comeback";
  return random.chance(0.5) ? "mixed" : random.pick(targetedFaultStyles);
}
