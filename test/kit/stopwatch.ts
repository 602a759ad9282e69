/**
 * Timing for tests with a time limit. A busy machine can pause a process for any duration, so these
 * limits exclude pauses instead of using wall time.
 */

const stepMs = 5;
/** A longer step is a pause, and counts as only this long. */
const stepMsMax = 20;

/** Counts unpaused milliseconds and reports them to `onStep`. `stop` returns the total. */
function countAwake(onStep: (awakeMs: number) => void = () => undefined): { stop(): number } {
  let awakeMs = 0;
  let lookedAtMs = performance.now();
  const look = () => {
    const nowMs = performance.now();
    awakeMs += Math.min(nowMs - lookedAtMs, stepMsMax);
    lookedAtMs = nowMs;
    return awakeMs;
  };
  const timer = setInterval(() => onStep(look()), stepMs);
  return {
    stop: () => {
      clearInterval(timer);
      return look();
    },
  };
}

/**
 * The unpaused milliseconds until `waiting` resolves, for work that waits on timers and sockets.
 */
export async function awakeMsOf(waiting: () => Promise<unknown>): Promise<number> {
  const count = countAwake();
  await waiting().catch((error: unknown) => {
    count.stop();
    throw error;
  });
  return count.stop();
}

/** A timer that excludes pauses, for the side that must lose a race. Returns a cancel function. */
export function setAwakeTimer(delayMs: number, callback: () => void): () => void {
  const count = countAwake((awakeMs) => {
    if (awakeMs < delayMs) return;
    count.stop();
    callback();
  });
  return () => void count.stop();
}
