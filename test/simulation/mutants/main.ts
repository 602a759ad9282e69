/**
 * Proves that the simulator can fail: applies each mutant and checks that the simulator catches it.
 *
 *   --only NAME[,NAME]   only these mutants
 *   --check              only check that the mutants still apply to the source
 *   --workers N          mutants at a time (default: one for each core)
 *
 * Exits with 1 if a mutant survives or no longer applies.
 */

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { messageOf } from "../../../src/core/base/assert.ts";
import { configMutants } from "./config.ts";
import { exhaustiveMutants } from "./exhaustive.ts";
import { followerReadMutants } from "./follower-reads.ts";
import { halfBrokenMutants } from "./half-broken.ts";
import { livenessMutants } from "./liveness.ts";
import { lockMutants } from "./locks.ts";
import { membershipMutants } from "./membership.ts";
import { edited, type Mutant } from "./mutant.ts";
import { progressMutants } from "./progress.ts";
import { protectionMutants } from "./protections.ts";
import { raftMutants } from "./raft.ts";
import { recoveryMutants } from "./recovery.ts";
import { ScratchCopy } from "./scratch-copy.ts";
import { sdkMutants } from "./sdk.ts";
import { catchInSimulator } from "./simulator.ts";
import { stallMutants } from "./stalls.ts";
import { storageMutants } from "./storage.ts";
import { versionMutants } from "./versions.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    check: { type: "boolean", default: false },
    workers: { type: "string", default: String(availableParallelism()) },
  },
});
const mutants = [
  ...raftMutants,
  ...exhaustiveMutants,
  ...followerReadMutants,
  ...livenessMutants,
  ...halfBrokenMutants,
  ...membershipMutants,
  ...storageMutants,
  ...stallMutants,
  ...versionMutants,
  ...protectionMutants,
  ...recoveryMutants,
  ...lockMutants,
  ...sdkMutants,
  ...progressMutants,
  ...configMutants,
];
const chosen = values.only?.split(",").map(mutantNamed) ?? mutants;
const waiting = [...chosen];
let passed = 0;

await Promise.all(Array.from({ length: Number(values.workers) }, work));
process.stdout.write(
  `${passed} of ${chosen.length} mutants ${values.check ? "apply" : "caught"}\n`,
);
process.exitCode = passed === chosen.length ? 0 : 1;

function mutantNamed(name: string): Mutant {
  const mutant = mutants.find((candidate) => candidate.name === name);
  if (mutant === undefined)
    throw new Error(
      `There is no mutant named "${name}". They are listed in test/simulation/mutants.`,
    );
  return mutant;
}

async function work(): Promise<void> {
  const copy = new ScratchCopy();
  for (let mutant = waiting.shift(); mutant !== undefined; mutant = waiting.shift()) {
    const startedMs = performance.now();
    let outcome: string;
    try {
      outcome = await run(mutant, copy);
      passed += 1;
    } catch (error) {
      outcome = `FAILED: ${messageOf(error)}`;
    }
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
    process.stdout.write(`${mutant.name.padEnd(38)} ${seconds.padStart(3)} s  ${outcome}\n`);
  }
  copy.remove();
}

async function run({ edits, caughtBy, needsSdk, why }: Mutant, copy: ScratchCopy): Promise<string> {
  const mutated = edited(edits);
  if (values.check) return "applies";
  const caught = await (caughtBy === undefined
    ? catchInSimulator(mutated, needsSdk ? ["--sdk"] : [])
    : copy.catchInTests(mutated, caughtBy));
  if (caught === null) throw new Error(`it survived ${caughtBy ?? "the simulator"}. ${why}`);
  return caught;
}
