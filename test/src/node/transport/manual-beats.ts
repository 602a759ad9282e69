/**
 * Lets a test control the keepalive timer, so that a stream is silent for exactly as long as the
 * test intends.
 */
import { onTestFinished, vi } from "vitest";

/** The peer timeout to open transports with, and how to let a number of such timeouts pass. */
export type ManualBeats = { readonly peerTimeoutMs: number; pass(timeouts: number): void };

/**
 * Transports that are opened from now on, in this test, beat only within `pass`. The stopwatch
 * stands still as well.
 */
export function manualBeats(): ManualBeats {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  // Long, because it also bounds the wait for a caller's headers, and that by the real clock.
  const peerTimeoutMs = 60_000;
  return {
    peerTimeoutMs,
    pass: (timeouts) => void vi.advanceTimersByTime(timeouts * peerTimeoutMs),
  };
}
