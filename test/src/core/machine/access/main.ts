/**
 * `make access`: checks any number of pairs of a role and a request, and fails at the first wrong
 * one.
 */
import { seededRandom } from "../../../../chaos/fuzz/frames.ts";
import { tryAccess } from "./oracle.ts";

const [pairs = "10000000", seed = "1"] = process.argv.slice(2);
const startedMs = performance.now();
const denied = tryAccess(Number(pairs), seededRandom(Number(seed)));
const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
process.stdout.write(
  `${pairs} pairs from seed ${seed} in ${seconds} s, ${denied} of them refused: every answer was within its role\n`,
);
