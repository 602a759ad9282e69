/** Judges a run from its samples, which are one second apart. */
import { at } from "../../../src/core/base/assert.ts";

/** What the load generator prints ten times a second, as a line of JSON. All count from its start. */
export type Counters = {
  /** Applications that have started, and were granted their long-held lock. */
  started: number;
  lost: number;
  sent: number;
  /** Requests that were sent more than 100 ms after they were due. */
  sentLate: number;
  /** Requests that succeeded within a second of being due. */
  quick: number;
  failed: number;
  /** TCP connections that the applications have established. */
  connections: number;
};

export type Sample = Readonly<Counters> & {
  readonly seconds: number;
  readonly generatorCpuSeconds: number;
  /** TCP connections that any process of the machine has accepted, also from a peer. */
  readonly accepted: number;
};

export const windowSeconds = 5;
const quickShareMin = 0.9;
const saturatedCoreShare = 0.9;

/**
 * The first second from which every window served nearly all of `rate` quickly. Undefined if the
 * latest window did not. The offered rate counts, so a generator that sends less is not normal.
 */
export function normalFrom(samples: readonly Sample[], rate: number): number | undefined {
  let first: number | undefined;
  for (let second = samples.length - 1 - windowSeconds; second >= 0; second--) {
    const [from, to] = [at(samples, second), at(samples, second + windowSeconds)];
    if (to.quick - from.quick < quickShareMin * rate * (to.seconds - from.seconds)) break;
    first = second;
  }
  return first;
}

/** The number of seconds in which the load generator used nearly all of its core. */
export function saturatedSeconds(samples: readonly Sample[]): number {
  return samples.slice(1).filter((to, index) => {
    const from = at(samples, index);
    const used = to.generatorCpuSeconds - from.generatorCpuSeconds;
    return used >= saturatedCoreShare * (to.seconds - from.seconds);
  }).length;
}

/** How much a counter grew between the first and the last sample. */
export function growth(samples: readonly Sample[], counter: keyof Sample): number {
  return at(samples, samples.length - 1)[counter] - at(samples, 0)[counter];
}
