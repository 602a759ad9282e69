/** What a job's record says about its pauses. Only the cluster decides whether a tick starts. */
import type * as wire from "../../generated/types.ts";
import { actorTextOf } from "../locks/hold.ts";

/** Whether `tick` is due in a pause. It is then neither late nor blocked. */
export function isInPause(record: wire.Job | undefined, tick: number): boolean {
  const { paused, skipped = [] } = record ?? {};
  if (paused !== undefined && Date.parse(paused.pausedAt) <= tick) return true;
  return skipped.some(({ from, to }) => from <= tick && tick <= to);
}

/** Continues a sentence whose subject is the job. A caller may lack permission to read the pause. */
export function pauseTextOf(paused: wire.JobPause | undefined): string {
  if (paused === undefined) return "is paused";
  return `was paused at ${paused.pausedAt} ${actorTextOf(paused.by, paused.reason)}`;
}
