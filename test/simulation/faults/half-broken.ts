/**
 * Faults that leave a part half alive: reachable from one side only, silent, slow, or busy with
 * large writes.
 */
import { at, unreachable } from "../../../src/core/base/assert.ts";
import type { Cluster } from "../world/cluster.ts";
import { calmDisk } from "../world/disk-model.ts";
import { calmNetwork } from "../world/network-model.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";
import { Slowdown, type Slowness } from "../world/slowdown.ts";
import type { Plan, RunOptions } from "./plan.ts";
import { ampleBytes } from "./quota-pressure.ts";

/** `node` is -1 for the current leader, and null for every node. */
export type HalfBrokenFault =
  /** The node is cut off from its peers, and clients still reach it. */
  | { readonly kind: "isolate"; readonly node: number; readonly durationMs: number }
  /**
   * Nothing passes between the node and SDK clients, and no connection is closed. Its peers still
   * reach it.
   */
  | { readonly kind: "silence"; readonly node: number; readonly durationMs: number }
  | ({
      readonly kind: "slowClients" | "slowPeers" | "slowDisk";
      readonly node: number | null;
    } & Slowness)
  /** The streams to the node break, and each lookup of its name takes `lookupMs` and may fail. */
  | {
      readonly kind: "slowLookup";
      readonly node: number;
      readonly durationMs: number;
      readonly lookupMs: number;
      readonly fails: boolean;
    };

/** Clients that each write one large value after another. */
export type LargeWrites = {
  readonly kind: "largeWrites";
  readonly writers: number;
  readonly valueBytes: number;
  readonly durationMs: number;
};

export type WitnessOptions = {
  readonly ttlMs: number;
  /** The plan has no fault that could excuse the loss of the lock. */
  readonly mustKeepLock: boolean;
};

/** The kinds of run in which nothing fails, each with the cumulative share of runs. */
const singleFaults = [
  { below: 0.06, draw: onlyLargeWrites },
  { below: 0.09, draw: onlyFullStore },
  { below: 0.14, draw: onlySlowClients },
];
/**
 * The write window in runs with large writes. Sizes and bandwidths are about a thirtieth of real
 * ones, to save CPU time.
 */
const windowBytesMax = 32 * 1024;

/** Adds the witness (`clients/witness.ts`) and the half-broken faults to `plan`. */
export function withHalfBroken(plan: Plan): Plan {
  const random = randomStreams(plan.options.seed).halfBroken;
  // A node responds within its request timeout, so half of the TTL must be less than that.
  // From 6 s on, the watch renews the lease too.
  const ttlMs = random.pick([2000, 3000, 3600, 6000, 7500]);
  const share = random.fraction();
  // Chosen by number, so that every 30 consecutive seeds have one.
  const draw =
    plan.options.seed % 30 === 17
      ? onlyMassDeletion
      : (singleFaults.find(({ below }) => share < below)?.draw ?? mixed);
  const { options, tape } = draw(plan, ttlMs, random);
  return { options, tape: tape.toSorted((a, b) => a.atMs - b.atMs) };
}

function mixed({ options, tape }: Plan, ttlMs: number, random: RandomStream): Plan {
  const items = [...tape];
  for (const kind of [
    "isolate",
    "silence",
    "slowClients",
    "slowPeers",
    "slowDisk",
    "slowLookup",
  ] as const) {
    if (!random.chance(0.25)) continue;
    const meanMs = random.magnitude(8000, 30_000);
    for (
      let atMs = random.exponential(meanMs);
      atMs < options.durationMs;
      atMs += random.exponential(meanMs)
    )
      items.push({
        atMs,
        kind: "fault",
        fault: drawFault(kind, { nodes: options.nodes, ttlMs }, random),
      });
  }
  return { options: { ...options, witness: { ttlMs, mustKeepLock: false } }, tape: items };
}

function drawFault(
  kind: HalfBrokenFault["kind"],
  { nodes, ttlMs }: { readonly nodes: number; readonly ttlMs: number },
  random: RandomStream,
): HalfBrokenFault {
  const node = random.chance(0.4) ? -1 : random.integer(0, nodes - 1);
  const durationMs = random.magnitude(2000, 20_000);
  if (kind === "isolate" || kind === "silence") return { kind, node, durationMs };
  if (kind === "slowLookup")
    return {
      kind,
      node,
      durationMs,
      lookupMs: random.magnitude(100, 10_000),
      fails: random.chance(0.5),
    };
  // A renewal crosses a link twice and a disk once. It takes up to a little more than half of the
  // TTL.
  const delayMs = (random.between(0.05, 0.55) * ttlMs) / (kind === "slowDisk" ? 1 : 2);
  return {
    kind,
    node: random.chance(0.5) ? null : node,
    durationMs,
    delayMs,
    bytesPerMs: random.magnitude(100, 10_000),
  };
}

/**
 * The bandwidth carries the write windows of all nodes in a sixth of the TTL, however many bytes
 * the writers offer.
 */
function onlyLargeWrites({ options, tape }: Plan, ttlMs: number, random: RandomStream): Plan {
  const bytesPerMs = (options.nodes * windowBytesMax) / (ttlMs / 6);
  const kind = random.pick(["slowPeers", "slowDisk"] as const);
  const durationMs = Math.min(options.durationMs / 2, 2 * ttlMs);
  const atMs = random.between(0.2, 0.5) * options.durationMs;
  const writes = {
    writers: random.pick([4, 16, 48]),
    valueBytes: random.integer(windowBytesMax / 2, windowBytesMax),
    durationMs,
  };
  return {
    options: {
      ...withoutFailures(options, ttlMs),
      messageBytesMax: windowBytesMax,
      windowBytesMax,
    },
    tape: [
      ...tape.filter((item) => item.kind === "operation"),
      {
        atMs,
        kind: "fault",
        fault: { kind, node: null, durationMs: options.durationMs, delayMs: 1, bytesPerMs },
      },
      { atMs, kind: "fault", fault: { kind: "largeWrites", ...writes } },
    ],
  };
}

/**
 * No other client writes, so the store stays full to the last byte, and its history holds the
 * witness's few changes.
 */
function onlyFullStore({ options }: Plan, ttlMs: number, random: RandomStream): Plan {
  return {
    options: {
      ...withoutFailures(options, ttlMs),
      stateBytesMax: random.integer(200_000, 400_000),
    },
    tape: [
      {
        atMs: random.between(0.3, 0.5) * options.durationMs,
        kind: "fault",
        fault: { kind: "fill" },
      },
    ],
  };
}

/**
 * Every renewal takes up to almost half of the TTL. A node may also be silent, which uses up a
 * sixth.
 */
function onlySlowClients({ options, tape }: Plan, ttlMs: number, random: RandomStream): Plan {
  const { durationMs, nodes } = options;
  const hasSilentNode = random.chance(0.5);
  const delayMs = (random.between(0.2, hasSilentNode ? 0.3 : 0.47) * ttlMs) / 2;
  const faults: HalfBrokenFault[] = [
    { kind: "slowClients", node: null, durationMs, delayMs, bytesPerMs: 10_000 },
  ];
  if (hasSilentNode)
    faults.push({ kind: "silence", node: random.integer(-1, nodes - 1), durationMs });
  return {
    options: withoutFailures(options, ttlMs),
    tape: [
      ...tape.filter((item) => item.kind === "operation"),
      ...faults.map(
        (fault) => ({ atMs: random.between(0.2, 0.5) * durationMs, kind: "fault", fault }) as const,
      ),
    ],
  };
}

/** Reads take virtual time, so the witness loses its lock if the compaction stalls the nodes. */
function onlyMassDeletion({ options }: Plan, ttlMs: number, random: RandomStream): Plan {
  const fault = { kind: "massDeletion", keys: random.integer(1000, 1500) } as const;
  return {
    // The recovery phase excuses delays, so the compaction must end before it.
    options: {
      ...withoutFailures(options, ttlMs),
      clientLoss: 0,
      durationMs: Math.max(options.durationMs, 12_000),
    },
    tape: [{ atMs: 3000, kind: "fault", fault }],
  };
}

function withoutFailures({ sdk: _sdk, ...options }: RunOptions, ttlMs: number): RunOptions {
  return {
    ...options,
    stateBytesMax: ampleBytes,
    tickMs: 100,
    electionTicks: 10,
    clockRegime: "bounded",
    clockRates: options.clockRates.map(() => 1),
    network: calmNetwork,
    disk: calmDisk,
    inFlightMessagesMax: 256,
    logEntriesMax: 1_000_000,
    witness: { ttlMs, mustKeepLock: true },
  };
}

/**
 * Injects the half-broken faults, and holds the state of the links between SDK clients and nodes.
 */
export class HalfBroken {
  readonly counts = {
    isolate: 0,
    silence: 0,
    slowClients: 0,
    slowPeers: 0,
    slowDisk: 0,
    slowLookup: 0,
  };
  readonly #cluster: Cluster;
  readonly #clientLinks: readonly { readonly slowdown: Slowdown; silentUntilMs: number }[];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#clientLinks = cluster.nodes.map(() => ({
      slowdown: new Slowdown(cluster.scheduler),
      silentUntilMs: 0,
    }));
  }

  inflict(fault: HalfBrokenFault): void {
    const { nodes } = this.#cluster;
    const targets =
      fault.node === null
        ? nodes
        : [nodes[fault.node] ?? this.#cluster.leader()].filter((node) => node !== null);
    if (targets.length > 0) this.counts[fault.kind]++;
    for (const node of targets) this.#inflictOn(node, fault);
  }

  /** Ends the faults of the client links. The network, the disks and the dialer end their own. */
  end(): void {
    for (const link of this.#clientLinks) {
      link.slowdown.end();
      link.silentUntilMs = 0;
    }
  }

  /**
   * The time that a message between a node and an SDK client takes in addition. A silent link
   * delivers when it heals, as TCP does.
   */
  clientDelayMs(node: number, bytes: number): number {
    const { slowdown, silentUntilMs } = at(this.#clientLinks, node);
    return (
      Math.max(0, silentUntilMs - this.#cluster.scheduler.nowMs) + slowdown.addedMs(() => bytes)
    );
  }

  isSilent(node: number): boolean {
    return at(this.#clientLinks, node).silentUntilMs > this.#cluster.scheduler.nowMs;
  }

  #inflictOn(node: SimNode, fault: HalfBrokenFault): void {
    const { network, nodes, scheduler, calls } = this.#cluster;
    const links = nodes.flatMap(({ index }) =>
      index === node.index
        ? []
        : [
            { from: node.index, to: index },
            { from: index, to: node.index },
          ],
    );
    switch (fault.kind) {
      case "isolate":
        for (const link of links) network.cut({ ...link, durationMs: fault.durationMs });
        return;
      case "silence": {
        // Messages that an earlier silence holds arrive only at its end, so it cannot be shortened.
        const link = at(this.#clientLinks, node.index);
        link.silentUntilMs = Math.max(link.silentUntilMs, scheduler.nowMs + fault.durationMs);
        return;
      }
      case "slowClients":
        at(this.#clientLinks, node.index).slowdown.begin(fault);
        return;
      case "slowPeers":
        for (const link of links) network.slowDown(link, fault);
        return;
      case "slowDisk":
        node.disk.slowdown.begin(fault);
        return;
      case "slowLookup":
        calls.streams.slowLookups(node, fault);
        return;
      default:
        unreachable(fault);
    }
  }
}
