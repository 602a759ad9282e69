/**
 * Draws which runs have SDK programs, on how many machines, and the faults of their clocks,
 * processes and connections.
 */
import { unreachable } from "../../../src/core/base/assert.ts";
import { type ClockRegime, drawRate } from "../world/clock-model.ts";
import { calmDisk } from "../world/disk-model.ts";
import { calmNetwork } from "../world/network-model.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { Plan } from "./plan.ts";

/** `machine` is the index of an SDK machine. */
export type SdkAct =
  /** The process is paused while its clocks keep running. */
  | { readonly kind: "pause"; readonly machine: number; readonly durationMs: number }
  /** The machine is suspended: its monotonic clock stops while its wall clock keeps running. */
  | { readonly kind: "suspend"; readonly machine: number; readonly durationMs: number }
  | { readonly kind: "crash"; readonly machine: number; readonly downMs: number }
  | { readonly kind: "wallJump"; readonly machine: number; readonly byMs: number }
  | { readonly kind: "clockRate"; readonly machine: number; readonly rate: number }
  /** Partitions the machine from one node, or from all if `node` is -1. */
  | {
      readonly kind: "cut";
      readonly machine: number;
      readonly node: number;
      readonly durationMs: number;
    }
  /** The program closes its client and creates a new one. */
  | { readonly kind: "close"; readonly machine: number };

/** The SDK machines' clocks and network quality. */
export type SdkOptions = {
  /** Local milliseconds per real millisecond, for each machine. */
  readonly clockRates: readonly number[];
  readonly delayMsMean: number;
  /** The probability that a request or response is lost with its connection, noticed or not. */
  readonly loss: number;
  /** The probability that a request or response arrives up to `lateMsMax` late. */
  readonly late: number;
  readonly lateMsMax: number;
  /** The mean lifetime of a watch socket. */
  readonly socketMsMean: number;
  /** On a socket, `loss` applies only to the answers of calls. Default: to every message. */
  readonly losesOnlyAnswers?: boolean;
  /**
   * The probability that a lost response is followed by a time in which the machine's connections are
   * refused. Retries then fail with a definite error, after an attempt that may have been applied.
   * Default: 0.
   */
  readonly refusalAfterLoss?: number;
  /** How each machine reaches the nodes. Default: `direct`, with an endpoint for each. */
  readonly routes?: readonly ("direct" | "balancer" | "gateway")[];
  /** The calls that a node takes on one socket. A client queues the rest. Default: 512. */
  readonly callsInFlightMax?: number;
  /** The concurrent loops of each program, and their mean pause. Default: 2, and 400 ms. */
  readonly threads?: number;
  readonly pauseMsMean?: number;
};

/** The SDK machines and their faults. */
export type SdkPlan = {
  readonly options: SdkOptions;
  readonly acts: readonly { readonly atMs: number; readonly kind: "sdk"; readonly act: SdkAct }[];
};

/** The share of runs with SDK programs, which cost more CPU time than the others. */
const share = 1 / 4;

/** Returns null for a run without SDK programs, which `always` rules out. */
export function drawSdk(
  run: { readonly durationMs: number; readonly nodes: number; readonly clockRegime: ClockRegime },
  random: RandomStream,
  always: boolean,
): SdkPlan | null {
  const isOn = random.chance(share);
  if (!isOn && !always) return null;
  const machines = random.integer(1, 3);
  const options: SdkOptions = {
    clockRates: Array.from({ length: machines }, () => drawRate(run.clockRegime, random)),
    delayMsMean: random.magnitude(0.2, 20),
    loss: random.chance(0.6) ? random.magnitude(0.005, 0.2) : 0,
    late: random.chance(0.5) ? random.magnitude(0.005, 0.2) : 0,
    lateMsMax: random.magnitude(100, 10_000),
    socketMsMean: random.magnitude(1000, 1_000_000),
    refusalAfterLoss: random.pick([0, 0.3]),
    callsInFlightMax: random.pick([1, 2, 4, 512]),
  };
  const acts: SdkPlan["acts"][number][] = [];
  for (let machine = 0; machine < machines; machine++) {
    for (const [kind, on, perMinuteMax] of rates) {
      if (!random.chance(on)) continue;
      const meanMs = 60_000 / random.magnitude(0.5, perMinuteMax);
      for (
        let atMs = random.exponential(meanMs);
        atMs < run.durationMs;
        atMs += random.exponential(meanMs)
      ) {
        const act = drawAct(kind, machine, run, random);
        if (act !== null) acts.push({ atMs, kind: "sdk", act });
      }
    }
  }
  return { options, acts };
}

/**
 * In most runs the cluster is often down, so programs make few calls and their sockets stay cold.
 * Two thirds of the runs with SDK programs therefore spend their time on those: the programs are busy, and
 * their links lose and delay messages, while the cluster has few faults and little other load.
 */
export function withBusySdk(plan: Plan): Plan {
  const { options, tape } = plan;
  const random = randomStreams((options.seed ^ 0x7f4a_7c15) >>> 0).sdk;
  if (options.sdk === undefined || random.chance(1 / 3)) return plan;
  // At least two machines contend for the locks.
  const [firstRate, secondRate = 1, ...otherRates] = options.sdk.clockRates;
  const sdk = {
    ...options.sdk,
    clockRates: [firstRate, secondRate, ...otherRates],
    socketMsMean: 30_000,
    loss: random.magnitude(0.02, 0.08),
    losesOnlyAnswers: true,
    refusalAfterLoss: 0.3,
    late: random.magnitude(0.005, 0.05),
    lateMsMax: random.magnitude(500, 5000),
    callsInFlightMax: random.pick([1, 2, 4]),
    threads: 3,
    pauseMsMean: 100,
  };
  // Slow commits keep the windows of sockets full.
  const disk = { ...calmDisk, latencyMsMean: random.magnitude(3, 30) };
  return {
    options: { ...options, sdk, network: calmNetwork, disk, clientLoss: 0 },
    tape: tape.filter((item) => item.kind === "sdk" || random.chance(0.15)),
  };
}

const routes = ["direct", "direct", "balancer", "gateway"] as const;

/** Puts some machines behind a balancer. The first of several keeps an endpoint for each node. */
export function withBalancers({ options, tape }: Plan): Plan {
  const { sdk } = options;
  if (sdk === undefined) return { options, tape };
  const random = randomStreams((options.seed ^ 0x3c6e_f372) >>> 0).sdk;
  const drawn = sdk.clockRates.map((_, machine, { length }) =>
    machine === 0 && length > 1 ? "direct" : random.pick(routes),
  );
  return { options: { ...options, sdk: { ...sdk, routes: drawn } }, tape };
}

const rates: readonly (readonly [kind: SdkAct["kind"], on: number, perMinuteMax: number])[] = [
  ["pause", 0.5, 10],
  ["suspend", 0.5, 10],
  ["crash", 0.4, 4],
  ["wallJump", 0.5, 10],
  ["clockRate", 0.3, 5],
  ["cut", 0.6, 15],
  ["close", 0.3, 3],
];

/**
 * Whether a machine is ever suspended. The SDK cannot detect a suspend if the wall clock is also
 * set back.
 */
function sleeps(machine: number, regime: ClockRegime): boolean {
  return regime === "unbounded" || machine % 2 === 0;
}

function drawAct(
  kind: SdkAct["kind"],
  machine: number,
  run: { readonly nodes: number; readonly clockRegime: ClockRegime },
  random: RandomStream,
): SdkAct | null {
  const { clockRegime } = run;
  switch (kind) {
    case "pause":
      return { kind, machine, durationMs: random.magnitude(10, 15_000) };
    case "suspend": {
      const durationMs = random.magnitude(100, 20_000);
      return sleeps(machine, clockRegime) ? { kind, machine, durationMs } : null;
    }
    case "crash":
      return { kind, machine, downMs: random.magnitude(10, 10_000) };
    case "wallJump": {
      const byMs = Math.round(random.magnitude(1, 100_000));
      const isBack = random.chance(0.5);
      return {
        kind,
        machine,
        byMs:
          isBack && (clockRegime === "unbounded" || !sleeps(machine, clockRegime)) ? -byMs : byMs,
      };
    }
    case "clockRate":
      return { kind, machine, rate: drawRate(clockRegime, random) };
    case "cut": {
      const node = random.chance(0.4) ? -1 : random.integer(0, run.nodes - 1);
      return { kind, machine, node, durationMs: random.magnitude(10, 15_000) };
    }
    case "close":
      return { kind, machine };
    default:
      return unreachable(kind);
  }
}
