/** The key sequence for a load, identical for all systems. */
import { randomInt } from "node:crypto";

/** A prime, so that every key is used once before any repeats. */
const stride = 1_618_033;

/**
 * Yields `bench/0` to `bench/<keys - 1>` with a large stride from a random start. With sequential
 * keys or a fixed start, a short load on a large store would touch only a few cached pages.
 */
export function keyNames(keys: number): () => string {
  let number = randomInt(keys);
  return () => {
    number = (number + stride) % keys;
    return `bench/${number}`;
  };
}
