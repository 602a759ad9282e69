/**
 * This file says which key a load goes to next, for all systems alike.
 */
import { randomInt } from "node:crypto";

/** A prime, so that every key has its turn before one comes again. */
const stride = 1_618_033;

/**
 * Names from `bench/0` to before `bench/<keys>`, each far from the one before and from a random start. In their order, or from the same
 * start each time, a short load on a large store would meet a few pages of it only, and those in a cache.
 */
export function keyNames(keys: number): () => string {
  let number = randomInt(keys);
  return () => {
    number = (number + stride) % keys;
    return `bench/${number}`;
  };
}
