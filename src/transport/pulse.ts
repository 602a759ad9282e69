/**
 * This file defines how a dead stream is detected. After a beat without a frame the caller sends a ping, and the receiver answers whatever
 * it got in the last beat with one byte; a side that receives nothing for `silentBeatsMax` beats gives up.
 * Beats are counted, not time: after a pause of this node's event loop, the bytes that wait in the socket are read before
 * the next beat, so no peer is cut off for it.
 */
import type { IncomingHttpHeaders } from "node:http";

/** Five beats of a quarter: a dead peer is known after 1 to 1.25 peer timeouts. */
export const silentBeatsMax = 5;
/** Beats in one peer timeout. */
export const beatsPerTimeout = 4;

/** Milliseconds between two beats. */
export function beatMs(peerTimeoutMs: number): number {
  return peerTimeoutMs / beatsPerTimeout;
}

const timeoutHeader = "keyhold-peer-timeout-ms";

/** The header in which each side of a stream says how slowly it beats. */
export function pulseHeaders(peerTimeoutMs: number): Record<string, string> {
  return { [timeoutHeader]: String(Math.ceil(peerTimeoutMs)) };
}

/**
 * How many beats of this node one beat of the other side takes, 1 at least: nodes differ while their settings are changed one by one.
 * Software that does not say it is taken to beat like this node.
 */
export function slownessIn(headers: IncomingHttpHeaders, peerTimeoutMs: number): number {
  const text = headers[timeoutHeader];
  const isPlain = typeof text === "string" && /^[1-9][0-9]{0,5}$/.test(text);
  return isPlain ? Math.max(1, Number(text) / peerTimeoutMs) : 1;
}

/** After a stream that lasted this many beats, the next reconnect begins with the shortest backoff. */
export const provenBeats = 4;
