/**
 * Blocked main threads and the liveness worker. Signals travel on a connection of their own, so in
 * this model they cross every partition that cuts the Raft stream. That is the worst case for both
 * safety and progress.
 */
import { stallMsMax } from "../../../src/core/raft/liveness.ts";
import { keepaliveMs } from "../../../src/node/transport/keepalive.ts";
import type { Cluster } from "../world/cluster.ts";
import type { RandomStream } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { RunOptions, ScheduleItem } from "./plan.ts";

export type ThreadFault =
  /** The main thread runs nothing, and the worker signals. */
  | { readonly kind: "block"; readonly node: number; readonly durationMs: number }
  /**
   * Every node signals without a break while it keeps running, as under a series of short blocks.
   */
  | { readonly kind: "stutter"; readonly durationMs: number };

export function drawThreadFaults(
  { durationMs, nodes }: RunOptions,
  random: RandomStream,
): ScheduleItem[] {
  const items: ScheduleItem[] = [];
  if (random.chance(0.3)) {
    const fault = { kind: "stutter", durationMs: random.between(0.3, 1) * durationMs } as const;
    items.push({ atMs: random.between(0, durationMs - fault.durationMs), kind: "fault", fault });
  }
  if (random.chance(0.6)) return items;
  const meanMs = random.magnitude(3000, 60_000);
  for (
    let atMs = random.exponential(meanMs);
    atMs < durationMs;
    atMs += random.exponential(meanMs)
  ) {
    const node = random.chance(0.6) ? -1 : random.integer(0, nodes - 1);
    items.push({
      atMs,
      kind: "fault",
      fault: { kind: "block", node, durationMs: random.magnitude(100, 10_000) },
    });
  }
  return items;
}

export class BlockedThreads {
  readonly counts = { blocks: 0, livenessSignals: 0 };
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  block(node: SimNode | null, durationMs: number): void {
    if (node === null || node.paused) return;
    this.counts.blocks++;
    node.pause({ durationMs, keepsInbound: true });
    const { scheduler, electionMs } = this.#cluster;
    const untilMs = scheduler.nowMs + Math.min(durationMs, stallMsMax);
    // The worker needs up to three intervals to notice.
    scheduler.after(2 * keepaliveMs(electionMs), () =>
      this.signal(node, () => node.paused && scheduler.nowMs <= untilMs),
    );
  }

  stutter(durationMs: number): void {
    const cluster = this.#cluster;
    const untilMs = cluster.scheduler.nowMs + durationMs;
    for (const node of cluster.nodes)
      this.signal(node, () => !cluster.calm && cluster.scheduler.nowMs <= untilMs);
  }

  /** Sends a signal from `from` to each peer in every keepalive interval, while `isActive`. */
  signal(from: SimNode, isActive: () => boolean): void {
    const { scheduler, electionMs, nodes } = this.#cluster;
    scheduler.after(keepaliveMs(electionMs), () => {
      if (!isActive()) return;
      for (const to of nodes) {
        const { process } = to;
        if (from.process === null || process?.links.accepts(from.process.run) !== true || to.deaf)
          continue;
        this.counts.livenessSignals++;
        to.enter(process, () => process.service.stalled(from.id));
      }
      this.signal(from, isActive);
    });
  }
}
