/**
 * This file times work for tests that bound how long it may take. A busy machine can hold a process still for any time, so such a bound is
 * never put on the wall clock.
 */

const stepMs = 5;
/** A step that takes longer was a pause, and counts as this much. */
const stepMsMax = 20;

/** Counts milliseconds without the pauses of this process, and tells `onStep` of them; `stop` returns them. */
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

/** Milliseconds until `waiting` ends, without the pauses of this process: for work that waits for timers and sockets. */
export async function awakeMsOf(waiting: () => Promise<unknown>): Promise<number> {
  const count = countAwake();
  await waiting().catch((error: unknown) => {
    count.stop();
    throw error;
  });
  return count.stop();
}

/** A timer for which the pauses of this process do not count, for the side of a race that must lose it. Returns what cancels it. */
export function setAwakeTimer(delayMs: number, callback: () => void): () => void {
  const count = countAwake((awakeMs) => {
    if (awakeMs < delayMs) return;
    count.stop();
    callback();
  });
  return () => void count.stop();
}
