import type { Clock } from "../environment.ts";
import { pause } from "./signals.ts";

/**
 * Calls `onTimeout` when something outside the process has had `limitMs` to respond, or at
 * `deadlineMs` on the monotonic clock if that is sooner. Returns a function that cancels it.
 *
 * A plain timer would blame the other side when this process is busy or paused. So the limit passes
 * in two halves, of which a pause uses up only one. The process then reads its sockets once more,
 * because the event loop runs timers before it looks for results that have already arrived.
 */
export function setTimeLimit(
  clock: Clock,
  limitMs: number,
  onTimeout: () => void,
  deadlineMs = Number.POSITIVE_INFINITY,
  onHalfway?: () => void,
): () => void {
  let cancel: () => void;
  const wait = (halves: number): void => {
    const leftMs = deadlineMs - clock.monotonicMs();
    cancel =
      halves === 0 || leftMs <= 0
        ? clock.setTimer(0, onTimeout)
        : clock.setTimer(Math.min(limitMs / 2, leftMs), () => wait(halves - 1));
    if (halves === 1 && leftMs > 0) onHalfway?.();
  };
  wait(2);
  return () => cancel();
}

/** Resolves when one of `signals` aborts, or after `limitMs` as `setTimeLimit` counts it. */
export function waitAtMost(
  clock: Clock,
  limitMs: number,
  ...signals: readonly (AbortSignal | undefined)[]
): Promise<void> {
  const setTimer = (ms: number, onTimeout: () => void) => setTimeLimit(clock, ms, onTimeout);
  return pause({ ...clock, setTimer }, limitMs, ...signals);
}
