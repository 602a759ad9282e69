import { at, unreachable } from "../../../src/core/base/assert.ts";
import { entryBytes, type Message } from "../../../src/core/raft/types.ts";
import type { RandomStream } from "./random.ts";
import type { Scheduler } from "./scheduler.ts";
import { Slowdown, type Slowness } from "./slowdown.ts";

/** Rates are probabilities per message. */
export type NetworkRates = {
  readonly delayMsMin: number;
  readonly delayMsMean: number;
  readonly loss: number;
  readonly duplicate: number;
  /** The message ignores the link's order. */
  readonly reorder: number;
  /** The message arrives up to `staleMsMax` late, out of order. */
  readonly stale: number;
  readonly staleMsMax: number;
  /** The limit of messages in flight on one link. Further messages are dropped. */
  readonly queueMax: number;
  /** A dropped message is reported to its sender as `peerUnreachable`. */
  readonly unreachableReport: number;
  /** The message is encoded and decoded with the wire codec. */
  readonly recode: number;
};

/** A fault-free network, for the phase of a run that must make progress. */
export const calmNetwork: NetworkRates = {
  delayMsMin: 0.2,
  delayMsMean: 1,
  loss: 0,
  duplicate: 0,
  reorder: 0,
  stale: 0,
  staleMsMax: 1,
  queueMax: 10_000,
  unreachableReport: 1,
  recode: 0,
};

/** `blocked(from, to)` blocks that direction. Nodes are identified by index. */
export type Partition = {
  readonly name: string;
  readonly blocked: (from: number, to: number) => boolean;
};

export const noPartition: Partition = { name: "none", blocked: () => false };

/** `From` describes the sender to the receiver. */
export type NetworkWorld<From extends { readonly index: number }> = {
  readonly scheduler: Scheduler;
  readonly random: RandomStream;
  /** The index of the machine that listens at a node's address. */
  readonly numberOf: (nodeId: string) => number;
  /** Delivers a message, if the receiver is up. */
  readonly deliver: (to: number, message: Message, from: From) => void;
  /** Notifies `reporter` that a message for `message.to` was dropped. */
  readonly unreachable: (reporter: number, message: Message) => void;
  /** Called when a node sends TimeoutNow. */
  readonly handsOver: (from: number) => void;
  /** A round trip through the production codec, which must not change the message. */
  readonly recode: (message: Message) => Message;
};

/** Message statistics of a run. */
export type NetworkCounts = {
  sent: number;
  lost: number;
  duplicated: number;
  cut: number;
  overflowed: number;
  stale: number;
};

type Link = {
  inFlight: number;
  lastArrivalMs: number;
  cloggedUntilMs: number;
  cutUntilMs: number;
  stragglesUntilMs: number;
  lateMs: number;
  readonly slowdown: Slowdown;
};

/**
 * The network between nodes. Each directed link independently delays, loses, duplicates, reorders
 * and clogs, and partitions block links in one or both directions. A healthy link preserves order,
 * as real streams do, but Raft must not depend on that.
 */
export class NetworkModel<From extends { readonly index: number }> {
  readonly counts: NetworkCounts = {
    sent: 0,
    lost: 0,
    duplicated: 0,
    cut: 0,
    overflowed: 0,
    stale: 0,
  };
  readonly #world: NetworkWorld<From>;
  readonly #links: Link[][] = [];
  #rates: NetworkRates;
  #partition: Partition = noPartition;
  /**
   * The one-way delay that distance adds between two machines, also to handshakes, queries and
   * snapshot chunks. It is no fault, so it does not end with the faults.
   */
  distanceMs: (from: number, to: number) => number = () => 0;

  constructor(
    world: NetworkWorld<From>,
    options: { readonly rates: NetworkRates; readonly nodesMax: number },
  ) {
    this.#world = world;
    this.#rates = options.rates;
    for (let from = 0; from < options.nodesMax; from++) {
      this.#links.push(
        Array.from({ length: options.nodesMax }, () => ({
          inFlight: 0,
          lastArrivalMs: 0,
          cloggedUntilMs: 0,
          cutUntilMs: 0,
          stragglesUntilMs: 0,
          lateMs: 0,
          slowdown: new Slowdown(world.scheduler),
        })),
      );
    }
  }

  setRates(rates: NetworkRates): void {
    this.#rates = rates;
  }

  setPartition(partition: Partition): void {
    this.#partition = partition;
  }

  /** What distance adds to a request on a new connection: TCP, TLS or a challenge, and one way. */
  firstRequestMs(from: number, to: number): number {
    return 3 * this.distanceMs(from, to) + 2 * this.distanceMs(to, from);
  }

  isBlocked(from: number, to: number): boolean {
    return (
      this.#partition.blocked(from, to) ||
      this.#link(from, to).cutUntilMs > this.#world.scheduler.nowMs
    );
  }

  /** Blocks a link for `durationMs`, in addition to any partition. */
  cut(link: { readonly from: number; readonly to: number; readonly durationMs: number }): void {
    this.#link(link.from, link.to).cutUntilMs = this.#world.scheduler.nowMs + link.durationMs;
  }

  /** Delays all messages on a link until `durationMs` from now, then delivers them in order. */
  clog(link: { readonly from: number; readonly to: number; readonly durationMs: number }): void {
    this.#link(link.from, link.to).cloggedUntilMs = this.#world.scheduler.nowMs + link.durationMs;
  }

  /**
   * For `durationMs`, delivers some of a link's messages, and most ReadIndex responses, about
   * `lateMs` late and out of order.
   */
  straggle(link: {
    readonly from: number;
    readonly to: number;
    readonly durationMs: number;
    readonly lateMs: number;
  }): void {
    const straggling = this.#link(link.from, link.to);
    straggling.stragglesUntilMs = this.#world.scheduler.nowMs + link.durationMs;
    straggling.lateMs = link.lateMs;
  }

  slowDown(link: { readonly from: number; readonly to: number }, slowness: Slowness): void {
    this.#link(link.from, link.to).slowdown.begin(slowness);
  }

  unclogAll(): void {
    for (const links of this.#links) {
      for (const link of links) {
        link.cloggedUntilMs = 0;
        link.cutUntilMs = 0;
        link.stragglesUntilMs = 0;
        link.slowdown.end();
      }
    }
  }

  send(message: Message, sender: From): void {
    const { numberOf, random } = this.#world;
    const from = sender.index;
    const to = numberOf(message.to);
    const rates = this.#rates;
    const link = this.#link(from, to);
    this.counts.sent++;
    if (message.kind === "timeoutNow") this.#world.handsOver(from);
    if (this.isBlocked(from, to)) {
      this.counts.cut++;
      this.#drop(from, message);
    } else if (link.inFlight >= rates.queueMax) {
      this.counts.overflowed++;
      this.#drop(from, message);
    } else if (random.chance(rates.loss)) {
      this.counts.lost++;
      this.#drop(from, message);
    } else {
      const sent = random.chance(rates.recode) ? this.#world.recode(message) : message;
      this.#carry(link, { sender, to, message: sent });
      // Real peer streams never duplicate a message. Raft tolerates duplicates, but a duplicated
      // forwarded proposal would be appended twice, and only a request id would keep it from
      // executing twice.
      if (message.kind !== "proposeRequest" && random.chance(rates.duplicate)) {
        this.counts.duplicated++;
        this.#carry(link, { sender, to, message: sent });
      }
    }
  }

  #carry(
    link: Link,
    parcel: { readonly sender: From; readonly to: number; readonly message: Message },
  ): void {
    const { scheduler, random, deliver } = this.#world;
    const rates = this.#rates;
    const now = scheduler.nowMs;
    let arrivalMs =
      Math.max(now, link.cloggedUntilMs) + rates.delayMsMin + random.exponential(rates.delayMsMean);
    arrivalMs += link.slowdown.addedMs(() => messageBytes(parcel.message));
    arrivalMs += this.distanceMs(parcel.sender.index, parcel.to);
    if (random.chance(rates.stale)) {
      arrivalMs += random.between(0, rates.staleMsMax);
      this.counts.stale++;
    } else if (
      link.stragglesUntilMs > now &&
      random.chance(parcel.message.kind === "readIndexResponse" ? 0.7 : 0.1)
    ) {
      arrivalMs += random.between(0, 2 * link.lateMs);
    } else if (!random.chance(rates.reorder)) {
      arrivalMs = Math.max(arrivalMs, link.lastArrivalMs);
      link.lastArrivalMs = arrivalMs;
    }
    link.inFlight++;
    scheduler.after(arrivalMs - now, () => {
      link.inFlight--;
      // A partition that began after the send breaks the stream and drops its messages.
      if (this.isBlocked(parcel.sender.index, parcel.to)) {
        this.counts.cut++;
        this.#drop(parcel.sender.index, parcel.message);
      } else deliver(parcel.to, parcel.message, parcel.sender);
    });
  }

  #drop(from: number, message: Message): void {
    const { random, scheduler, unreachable } = this.#world;
    if (!random.chance(this.#rates.unreachableReport)) return;
    scheduler.after(random.exponential(20), () => unreachable(from, message));
  }

  #link(from: number, to: number): Link {
    return at(at(this.#links, from), to);
  }
}

/** About the size of a message on the wire. */
function messageBytes(message: Message): number {
  const headBytes = 40;
  if (message.kind === "appendEntries")
    return message.entries.reduce((sum, entry) => sum + entryBytes(entry), headBytes);
  if (message.kind === "proposeRequest")
    return message.proposals.reduce((sum, { command }) => sum + command.length, headBytes);
  return headBytes;
}

/**
 * Draws a partition: one isolated node, two groups, two groups with a bridge node, or links blocked
 * in one direction.
 */
export function drawPartition(nodes: readonly number[], random: RandomStream): Partition {
  const kind = random.pick(["isolate", "split", "bridge", "deaf", "mute", "oneWay"] as const);
  switch (kind) {
    case "isolate": {
      const alone = random.pick(nodes);
      return { name: `isolate ${alone}`, blocked: (from, to) => from === alone || to === alone };
    }
    case "deaf": {
      const deaf = random.pick(nodes);
      return { name: `deaf ${deaf}`, blocked: (_from, to) => to === deaf };
    }
    case "mute": {
      const mute = random.pick(nodes);
      return { name: `mute ${mute}`, blocked: (from) => from === mute };
    }
    case "split": {
      const side = new Set(random.sample(nodes, random.integer(1, Math.max(1, nodes.length - 1))));
      return {
        name: `split ${[...side].join(",")}`,
        blocked: (from, to) => side.has(from) !== side.has(to),
      };
    }
    case "bridge": {
      const bridge = random.pick(nodes);
      const rest = nodes.filter((node) => node !== bridge);
      const side = new Set(random.sample(rest, Math.ceil(rest.length / 2)));
      const blocked = (from: number, to: number): boolean =>
        from !== bridge && to !== bridge && side.has(from) !== side.has(to);
      return { name: `bridge ${bridge} between ${[...side].join(",")} and the rest`, blocked };
    }
    case "oneWay": {
      const cuts = new Set<number>();
      for (const from of nodes)
        for (const to of nodes) if (from !== to && random.chance(0.3)) cuts.add(from * 1000 + to);
      return {
        name: `one-way cuts ${[...cuts].join(",")}`,
        blocked: (from, to) => cuts.has(from * 1000 + to),
      };
    }
    default:
      return unreachable(kind);
  }
}
