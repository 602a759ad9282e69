/** Runs trials for `search.ts`, and prints a line before and after each. LMDB may kill it. */
import { mkdirSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { randomStreams } from "../../../../simulation/world/random.ts";
import { pageKinds } from "./pages.ts";
import { createSample, type Sample } from "./sample-store.ts";
import { copiers, copyAfter, copySample, drawDamage, harms, inflict, startOn } from "./trial.ts";

const { parent, seed, when, from, below, hasExited, hasCrashed } = JSON.parse(process.argv[2]);
const print = (line: object) => writeSync(1, `${JSON.stringify(line)}\n`);
const randomFor = (number: number) => randomStreams((Math.imul(seed, 1_000_003) + number) >>> 0);
/** Each sample meets every harm in every kind of page. */
const perSample = pageKinds.length * harms.length;
const directory = join(parent, "trial");

let sample: Sample | undefined;
for (let number = from; number < below; number++) {
  const round = Math.floor(number / perSample);
  if (sample === undefined || number % perSample === 0) {
    const path = join(parent, "sample");
    rmSync(path, { recursive: true, force: true });
    mkdirSync(path, { mode: 0o700 });
    sample = await createSample(path, round % 2 === 1, randomFor(round).workload);
  }
  const random = randomFor(number).disk;
  const kind = pageKinds[number % pageKinds.length];
  const harm = harms[Math.floor(number / pageKinds.length) % harms.length];
  const damage = drawDamage(sample, kind, harm, random);
  const trial = { number, kind, what: damage.what };
  print(trial);
  try {
    print({ ...trial, outcome: await outcomeOf(damage, random, hasExited && number === from) });
  } catch (error) {
    // Only a start reads the headers of pages.
    const isLimit = damage.isStaleLeaf && (when === "running" || !damage.isMoved);
    const outcome = isLimit && error.code === "ERR_ASSERTION" ? "stale" : "failed";
    print({ ...trial, outcome, why: String(error).split("\n")[0] });
  }
}

async function outcomeOf(damage, random, isRestart: boolean): Promise<string> {
  if (!isRestart) {
    copySample(sample, directory);
    if (when === "stopped") {
      inflict(directory, damage);
      return startOn(sample, directory, random);
    }
    const copier = random.pick(Object.values(copiers));
    // A node exits without closing LMDB, which could hang if the damage has corrupted the heap.
    return copyAfter(sample, directory, damage, copier, () => process.exit(70));
  }
  if ((await startOn(sample, directory, random)) !== "quarantined")
    throw new Error("the node stopped, but its next start found no damage");
  return hasCrashed ? "crashed, then quarantined" : "quarantined";
}
