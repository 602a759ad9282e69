// The runs of a job. No rule of locks or leases knows about jobs: whether a run without a recorded
// end is still in progress is derived from its hold, whose fence never returns once it has ended.

import type { ClusterTimeMs } from "../../raft/types.ts";
import { liveLease } from "../leases/due.ts";
import { jobErrorBytesMax } from "../limits.ts";
import { readLock } from "../locks/locks.ts";
import type { TableReader } from "../state/tables.ts";
import type { Failure, RunRecord, RunView } from "./types.ts";

/** The tables, and the time that decides which leases have expired. */
export type JobState = {
  readonly tables: TableReader;
  readonly meta: { readonly clusterTimeMs: ClusterTimeMs };
};

/** The run that decides the state of a tick: its success, or else its latest attempt. */
export function runOf(runs: readonly RunRecord[], tick: number): RunRecord | undefined {
  return runs.find((run) => run.tick === tick);
}

type Ticked = Pick<RunRecord, "tick" | "triggered">;

/**
 * The run that decides the state of the highest tick. A triggered run does not count, or it would
 * rule out a tick that is due, or that a replica with a slow clock has yet to start.
 */
export function highestOf<Run extends Ticked>(runs: readonly Run[]): Run | undefined {
  const ordered = runs.filter(({ triggered }) => triggered === undefined);
  const tick = Math.max(...ordered.map((run) => run.tick));
  return ordered.find((run) => run.tick === tick);
}

/** As `highestOf`, unless a triggered run has started since. */
export function newestOf<Run extends Ticked>(runs: readonly Run[]): Run | undefined {
  const highest = highestOf(runs);
  return runs.find((run) => run === highest || run.triggered === true);
}

/**
 * Moves each success ahead of the later attempts of its tick. Suppose that attempt 1 expires, 2
 * starts, 1 records its success, and 2 expires: the tick is done, and must not start a third time.
 * Clients also take a tick's first run for its state, and runs are dropped from the end, so a
 * success outlasts the attempts that it overrules.
 */
export function successesFirst(runs: readonly RunRecord[]): readonly RunRecord[] {
  let ordered = runs;
  for (const run of runs.filter(hasSucceeded)) {
    const first = ordered.findIndex(({ tick }) => tick === run.tick);
    if (!hasSucceeded(ordered[first]))
      ordered = ordered.filter((one) => one !== run).toSpliced(first, 0, run);
  }
  return ordered;
}

export function hasSucceeded(run: RunRecord | undefined): boolean {
  return run?.end?.outcome === "succeeded";
}

export function failureOf({ tick, startedAtMs, end }: RunRecord): Failure {
  return { tick, startedAtMs, outcome: end?.outcome ?? "interrupted" };
}

export function outcomeOf(state: JobState, name: string, run: RunRecord): RunView["outcome"] {
  if (run.end !== null) return run.end.outcome;
  const { tables, meta } = state;
  const hold = readLock(tables, name).holders.find(({ fence }) => fence === run.fence);
  const lease = hold && liveLease(tables, hold.leaseId, meta.clusterTimeMs);
  return lease === undefined ? "interrupted" : "running";
}

export function viewRun(state: JobState, name: string, run: RunRecord): RunView {
  const { tick, attempt, fence, owner, startedAtMs, timeLimitMs, end } = run;
  return {
    tick,
    attempt,
    fence,
    owner,
    startedAtMs,
    timeLimitMs,
    outcome: outcomeOf(state, name, run),
    endedAtMs: end?.atMs ?? null,
    error: end?.error ?? null,
    ...(end?.handedOver !== undefined && { handedOver: end.handedOver }),
    ...(end?.cancelled && { cancelled: true }),
    ...(run.triggered && { triggered: true }),
  };
}

/** The part of `text` that a run can store. A long message must not keep it from being recorded. */
export function jobErrorOf(text: string): string {
  const bytes = new Uint8Array(jobErrorBytesMax);
  const { written } = new TextEncoder().encodeInto(text, bytes);
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes.subarray(0, written));
}
