import type { Role } from "../../../src/core/raft/types.ts";
import type { ClusterView } from "../world/cluster-view.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";
import { type Fault, type TargetedFaultStyle, targetedFaultStyles } from "./plan.ts";

type TargetedFault = {
  readonly fault: Extract<Fault, { readonly kind: "ambush" }>;
  readonly random: RandomStream;
  left: number;
};

/**
 * Whether the fault's duration follows the election timeout. A deposed leader must return before
 * its successor has made up for the leaderless time. A late response must arrive while its receiver
 * still leads and another node may lead too.
 */
function lastsElections(style: TargetedFaultStyle): boolean {
  return style === "comeback" || style === "echo";
}

/**
 * Faults that are triggered when a node becomes leader or candidate: shortly afterwards it is
 * partitioned, crashed, paused or receives messages late. Faults at random times rarely hit these
 * few decisive milliseconds.
 */
export class TargetedFaults {
  readonly counts = { ambushes: 0 };
  readonly #cluster: ClusterView;
  #armed: TargetedFault[] = [];

  constructor(cluster: ClusterView) {
    this.#cluster = cluster;
  }

  add(fault: TargetedFault["fault"]): void {
    this.#armed.push({ fault, random: randomStreams(fault.salt).proc, left: fault.times });
  }

  end(): void {
    this.#armed = [];
  }

  onRole(node: SimNode, role: Role): void {
    for (const targeted of this.#armed)
      if (targeted.fault.on === role && targeted.left > 0) this.#injectSoon(targeted, node);
    this.#armed = this.#armed.filter((targeted) => targeted.left > 0);
  }

  #injectSoon(targeted: TargetedFault, node: SimNode): void {
    targeted.left--;
    const { fault, random } = targeted;
    const style = fault.style === "mixed" ? random.pick(targetedFaultStyles) : fault.style;
    const delayMs = random.between(0, 2 * fault.delayMs);
    const durationMs =
      random.between(0.2, 1.8) *
      (lastsElections(style) ? 2 * this.#cluster.electionMs : fault.durationMs);
    const other = random.pick(
      this.#cluster.living.filter((candidate) => candidate !== node).concat(node),
    );
    this.#cluster.scheduler.after(delayMs, () => {
      if (this.#cluster.calm) return;
      this.counts.ambushes++;
      if (style !== "echo" && style !== "lend") this.#cluster.probeNode(node, durationMs);
      this.#inject(style, { node, other, durationMs });
    });
  }

  #inject(
    style: TargetedFaultStyle,
    target: { readonly node: SimNode; readonly other: SimNode; readonly durationMs: number },
  ): void {
    const { node, other, durationMs } = target;
    switch (style) {
      case "crash":
        node.crash({ downMs: durationMs });
        return;
      case "crashAtWrite":
        node.crashAtWrite({ downMs: durationMs });
        return;
      case "crashOther":
        other.crash({ downMs: durationMs / 20 });
        return;
      case "pause":
        node.pause({ durationMs, keepsInbound: false });
        return;
      case "echo":
        this.#echo(node, durationMs);
        return;
      case "lend":
        this.#lend();
        return;
      default:
        this.#cut(style, target);
    }
  }

  #cut(
    style: Exclude<
      TargetedFaultStyle,
      "crash" | "crashAtWrite" | "crashOther" | "pause" | "echo" | "lend"
    >,
    target: { readonly node: SimNode; readonly other: SimNode; readonly durationMs: number },
  ): void {
    const { node, other, durationMs } = target;
    const { network, living } = this.#cluster;
    for (const peer of living) {
      if (peer === node || (style === "keepOne" && peer === other)) continue;
      const out = { from: node.index, to: peer.index, durationMs };
      const back = { from: peer.index, to: node.index, durationMs };
      if (style === "blind") network.clog(back);
      if (style !== "deaf" && style !== "blind") network.cut(out);
      if (style !== "mute" && style !== "blind") network.cut(back);
    }
    if (style === "comeback")
      this.#cluster.scheduler.after(durationMs + 1, () => this.#cluster.handOver(node));
  }

  /**
   * Delays the responses to the node's last messages by about an election timeout, then isolates
   * the node. A leader that trusts those responses for too long does so from then on, and earlier
   * reads may still be pending.
   */
  #echo(node: SimNode, cutMs: number): void {
    const { network, electionMs, living } = this.#cluster;
    const lateMs = 0.3 * electionMs + 0.25 * cutMs;
    const durationMs = cutMs + 2 * electionMs;
    for (const { index: peer } of living) {
      if (peer === node.index) continue;
      network.clog({ from: peer, to: node.index, durationMs: lateMs });
      this.#later(0.1 * lateMs, () => network.cut({ from: node.index, to: peer, durationMs }));
      this.#later(1.1 * lateMs, () => network.cut({ from: peer, to: node.index, durationMs }));
    }
    this.#later(lateMs, () => this.#cluster.probeNode(node, electionMs / 2));
  }

  /**
   * Isolates the node with the longest read lease promise while it leads. A leader that used its
   * own timeout would outlast its followers' shorter promises.
   */
  #lend(): void {
    const { electionMs, living, network } = this.#cluster;
    const promiseMs = (node: SimNode): number =>
      node.process?.service.inside.raft.options.leasePromiseMs ?? 0;
    const [lender] = living
      .filter((node) => node.alive)
      .sort((a, b) => promiseMs(b) - promiseMs(a));
    if (lender === undefined || promiseMs(lender) <= electionMs) return;
    if (lender.role !== "leader") this.#cluster.handOver(lender);
    this.#later(electionMs / 2, () => {
      if (!lender.alive || lender.role !== "leader") return;
      for (const { index: peer } of living) {
        if (peer === lender.index) continue;
        network.cut({ from: lender.index, to: peer, durationMs: 3 * electionMs });
        network.cut({ from: peer, to: lender.index, durationMs: 3 * electionMs });
      }
      this.#later(electionMs, () => this.#cluster.probeNode(lender, electionMs));
    });
  }

  #later(delayMs: number, act: () => void): void {
    this.#cluster.scheduler.after(delayMs, () => {
      if (!this.#cluster.calm) act();
    });
  }
}
