/**
 * This file gives a node its ticks. One that is at rest takes several at a time, so that it wakes about as often as heartbeats are due.
 */
import { leaseTtlMsMin } from "../machine/limits.ts";
import { nextDeadline } from "../machine/reads/lookups.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { RaftOptions, RaftView } from "../raft/index.ts";
import { toClusterTimeMs } from "../raft/types.ts";
import type { Clock, Timers } from "../replica/ports.ts";

/** The node that gets the ticks. */
export type Ticked = {
  readonly raft: Pick<RaftView, "options" | "status" | "clusterTimeMs">;
  readonly tables: TableReader;
  /** Whether a client waits for something that has a deadline. */
  readonly isAwaited: () => boolean;
  /** So many ticks have passed. */
  readonly tick: (ticks: number) => void;
};

/** A client that begins to wait for a lock during a rest has its lease renewed only after it, so a rest is a small part of any TTL. */
const restMsMax = leaseTtlMsMin / 4;

/** Ticks that come together may be counted after a heartbeat that they came before, so they are a small part of an election timeout. */
export function restingTicks(timing: Pick<RaftOptions, "tickMs" | "heartbeatTicks" | "electionTicks">): number {
  const { tickMs, heartbeatTicks, electionTicks } = timing;
  return Math.max(1, Math.min(heartbeatTicks, Math.floor(electionTicks / 4), Math.floor(restMsMax / tickMs)));
}

/** Gives ticks until the function that it returns is called. */
export function startTicks(node: Ticked, { timers, clock }: { readonly timers: Timers; readonly clock: Clock }): () => void {
  const { options } = node.raft;
  let seenIndex = node.raft.status.lastIndex;
  let ticks = 1;
  let isStopped = false;
  const tick = (): void => {
    node.tick(ticks);
    const { lastIndex } = node.raft.status;
    const next = lastIndex === seenIndex && isAtRest(node, clock.monotonicMs()) ? restingTicks(options) : 1;
    seenIndex = lastIndex;
    if (next === ticks || isStopped) return;
    stop();
    ticks = next;
    stop = timers.every(ticks * options.tickMs, tick);
  };
  let stop = timers.every(options.tickMs, tick);
  return () => {
    isStopped = true;
    stop();
  };
}

/** Whether nothing is known that needs a tick before the next heartbeat. */
function isAtRest({ raft, tables, isAwaited }: Ticked, nowMs: number): boolean {
  const { leaderId, leaderHeardMs, appliedIndex, lastIndex, transferTo } = raft.status;
  if (leaderId === null || appliedIndex !== lastIndex || transferTo !== null || isAwaited()) return false;
  const { heartbeatTicks, tickMs } = raft.options;
  const heartbeatMs = heartbeatTicks * tickMs;
  const clusterTimeMs = raft.clusterTimeMs(nowMs);
  // Followers that miss their leader need single ticks, or their timeouts would end together.
  if (clusterTimeMs === null) return leaderHeardMs !== null && nowMs - leaderHeardMs < 2 * heartbeatMs;
  return nextDeadline(tables, toClusterTimeMs(Math.ceil(clusterTimeMs + heartbeatMs))) === undefined;
}
