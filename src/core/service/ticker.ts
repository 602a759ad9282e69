/**
 * Drives a node's ticks. An idle node takes several at once, so that it wakes up about once per
 * heartbeat.
 */

import { leaseTtlMsMin } from "../machine/limits.ts";
import { nextDeadline } from "../machine/reads/lookups.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { RaftOptions, RaftView } from "../raft/index.ts";
import { toClusterTimeMs } from "../raft/types.ts";
import type { Clock, Timers } from "../replica/ports.ts";

export type Ticked = {
  readonly raft: Pick<RaftView, "options" | "status" | "clusterTimeMs">;
  readonly tables: TableReader;
  /** Whether a client waits for something that has a deadline. */
  readonly isAwaited: () => boolean;
  /** So many ticks have passed. */
  readonly tick: (ticks: number) => void;
};

/**
 * A client that starts to wait for a lock during an idle period has its lease renewed only after
 * it, so the period is a fraction of any TTL.
 */
const idleMsMax = leaseTtlMsMin / 4;

/**
 * Batched ticks may be counted after a heartbeat that they preceded, so a batch is a fraction of
 * the election timeout.
 */
export function idleTicks(
  timing: Pick<RaftOptions, "tickMs" | "heartbeatTicks" | "electionTicks">,
): number {
  const { tickMs, heartbeatTicks, electionTicks } = timing;
  return Math.max(
    1,
    Math.min(heartbeatTicks, Math.floor(electionTicks / 4), Math.floor(idleMsMax / tickMs)),
  );
}

export type Ticks = {
  /** Ends an idle period at once, so that a lost leader is replaced without waiting for its end. */
  readonly wake: () => void;
  readonly stop: () => void;
};

export function startTicks(
  node: Ticked,
  { timers, clock }: { readonly timers: Timers; readonly clock: Clock },
): Ticks {
  const { options } = node.raft;
  let seenIndex = node.raft.status.lastIndex;
  let ticks = 1;
  let isStopped = false;
  const tick = (): void => {
    node.tick(ticks);
    const { lastIndex } = node.raft.status;
    const next =
      lastIndex === seenIndex && isIdle(node, clock.monotonicMs()) ? idleTicks(options) : 1;
    seenIndex = lastIndex;
    setBatch(next);
  };
  const setBatch = (next: number): void => {
    if (next === ticks || isStopped) return;
    stop();
    ticks = next;
    stop = timers.every(ticks * options.tickMs, tick);
  };
  let stop = timers.every(options.tickMs, tick);
  return {
    wake: () => setBatch(1),
    stop: () => {
      isStopped = true;
      stop();
    },
  };
}

/** Whether nothing needs a tick before the next heartbeat. */
function isIdle({ raft, tables, isAwaited }: Ticked, nowMs: number): boolean {
  const { leaderId, leaderContactMs, appliedIndex, lastIndex, transferTo } = raft.status;
  if (leaderId === null || appliedIndex !== lastIndex || transferTo !== null || isAwaited())
    return false;
  const { heartbeatTicks, tickMs } = raft.options;
  const heartbeatMs = heartbeatTicks * tickMs;
  const clusterTimeMs = raft.clusterTimeMs(nowMs);
  // Followers that miss their leader need single ticks, or their timeouts would expire together.
  if (clusterTimeMs === null)
    return leaderContactMs !== null && nowMs - leaderContactMs < 2 * heartbeatMs;
  return (
    nextDeadline(tables, toClusterTimeMs(Math.ceil(clusterTimeMs + heartbeatMs))) === undefined
  );
}
