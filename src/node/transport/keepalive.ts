/**
 * Keepalives. After an interval without a frame the sender of a stream sends a ping. The receiver
 * responds to data with one byte in every second interval. A side that receives nothing for 1.25
 * peer timeouts closes the stream, so the other may pause for a whole timeout.
 */
import type { IncomingHttpHeaders } from "node:http";
import { stallMsMax } from "../../core/raft/liveness.ts";

/** Keepalive intervals in one peer timeout. */
export const intervalsPerTimeout = 8;

/** The keepalive interval. */
export function keepaliveMs(peerTimeoutMs: number): number {
  return peerTimeoutMs / intervalsPerTimeout;
}

const timeoutHeader = "keyhold-peer-timeout-ms";

/** The header in which each side of a stream states its peer timeout. */
export function keepaliveHeaders(peerTimeoutMs: number): Record<string, string> {
  return { [timeoutHeader]: String(Math.ceil(peerTimeoutMs)) };
}

/**
 * Detects a silent peer. It counts intervals, not time: after a pause of this node's event loop,
 * the bytes that wait in the socket are read before the next interval ends, so no peer is
 * disconnected for it.
 */
export class SilenceTimer {
  readonly #limit: number;
  readonly #excusedMax: number;
  #silent = 0;
  #excused = 0;

  /**
   * The longer of both peer timeouts applies, because nodes differ while their settings are changed
   * one by one.
   */
  constructor(peerTimeoutMs: number, peerHeaders: IncomingHttpHeaders = {}) {
    const text = peerHeaders[timeoutHeader];
    const statedMs = typeof text === "string" && /^[1-9][0-9]{0,5}$/.test(text) ? Number(text) : 0;
    this.#limit = 1.25 * intervalsPerTimeout * Math.max(1, statedMs / peerTimeoutMs);
    this.#excusedMax = stallMsMax / keepaliveMs(peerTimeoutMs);
  }

  /** Whether nothing has arrived in the current interval. */
  get isSilent(): boolean {
    return this.#silent > 0;
  }

  /** Call when data arrives. */
  reset(): void {
    this.#silent = 0;
    this.#excused = 0;
  }

  /**
   * Call when a liveness signal arrives. It excuses the silence so far up to `stallMsMax`, so a
   * dead stream is still replaced.
   */
  excuse(): void {
    this.#excused = Math.min(this.#silent, this.#excusedMax);
  }

  /** Ends an interval. Returns whether the peer has timed out. */
  tick(): boolean {
    this.#silent += 1;
    return this.#silent - this.#excused > this.#limit;
  }
}
