/**
 * The source of all randomness in a run. One seed is split into independent streams, so that
 * removing one kind of fault does not change the others.
 */
import { uniformInt } from "pure-rand/distribution/uniformInt";
import { xoroshiro128plus } from "pure-rand/generator/xoroshiro128plus";
import type { JumpableRandomGenerator } from "pure-rand/types/JumpableRandomGenerator";
import { assert, at } from "../../../src/core/base/assert.ts";

/**
 * One stream of random numbers. The last bits of powers and logarithms differ between Node.js
 * versions, so they are rounded off and a seed gives the same run on each version.
 */
export class RandomStream {
  readonly #generator: JumpableRandomGenerator;

  constructor(generator: JumpableRandomGenerator) {
    this.#generator = generator;
  }

  /** A number in [0, 1) with 32 random bits. */
  fraction(): number {
    return (this.#generator.next() >>> 0) / 0x1_0000_0000;
  }

  /** An integer in [from, to]. */
  integer(from: number, to: number): number {
    assert(from <= to, `no whole number from ${from} to ${to}`);
    return from === to ? from : uniformInt(this.#generator, from, to);
  }

  /** A number in [from, to). */
  between(from: number, to: number): number {
    return from + this.fraction() * (to - from);
  }

  /** Log-uniformly distributed, which suits durations. Requires 0 < from <= to. */
  magnitude(from: number, to: number): number {
    return Math.fround(from * (to / from) ** this.fraction());
  }

  /** Exponentially distributed, like waiting times. */
  exponential(mean: number): number {
    return Math.fround(-Math.log(1 - this.fraction()) * mean);
  }

  /**
   * True with `probability`. Draws nothing at 0, so that a disabled fault does not advance the
   * stream.
   */
  chance(probability: number): boolean {
    return probability > 0 && this.fraction() < probability;
  }

  pick<T>(items: readonly T[]): T {
    return at(items, this.integer(0, items.length - 1));
  }

  /** Returns `count` distinct items in random order. */
  sample<T>(items: readonly T[], count: number): T[] {
    const pool = items.slice();
    const taken: T[] = [];
    while (taken.length < count && pool.length > 0)
      taken.push(...pool.splice(this.integer(0, pool.length - 1), 1));
    return taken;
  }
}

const streamNames = [
  "swarm",
  "net",
  "disk",
  "proc",
  "clock",
  "workload",
  "checks",
  "directories",
  "sdk",
  "wire",
  "threads",
  "halfBroken",
] as const;
export type StreamName = (typeof streamNames)[number];
export type RandomStreams = Readonly<Record<StreamName, RandomStream>>;

/** Creates the streams for `seed`, an unsigned 32-bit integer. */
export function randomStreams(seed: number): RandomStreams {
  assert(
    Number.isInteger(seed) && seed >= 0 && seed <= 0xffff_ffff,
    `seed ${seed} is not an unsigned 32-bit number`,
  );
  // Consecutive seeds would start in similar states, whose first outputs are correlated.
  const generator = xoroshiro128plus(scramble(seed));
  for (let i = 0; i < 64; i++) generator.next();
  const streams: Partial<Record<StreamName, RandomStream>> = {};
  for (const name of streamNames) {
    streams[name] = new RandomStream(generator.clone());
    generator.jump();
  }
  return streams as RandomStreams;
}

function scramble(seed: number): number {
  let mixed = seed + 0x9e3779b9;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

/** The probability that a fault is enabled in a run, and the range of its rate when it is. */
export type SwarmRange = { readonly on: number; readonly from: number; readonly to: number };

/**
 * Swarm testing: draws a log-uniform rate for each fault, or 0 if the fault is disabled in this
 * run. Runs that lack some faults find bugs that a mix of all faults would hide.
 */
export function sampleSwarm<Name extends string>(
  ranges: Readonly<Record<Name, SwarmRange>>,
  random: RandomStream,
): Record<Name, number> {
  const rates: Partial<Record<Name, number>> = {};
  for (const name of Object.keys(ranges) as Name[]) {
    const { on, from, to } = ranges[name];
    const isOn = random.fraction() < on;
    const rate = random.magnitude(from, to);
    rates[name] = isOn ? rate : 0;
  }
  return rates as Record<Name, number>;
}
