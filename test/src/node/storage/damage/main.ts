/** Prints the outcomes of many trials by kind of page. Usage: main.ts CASES [SEED] [stopped|running] */
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { memoryParent } from "../../../../kit/memory-parent.ts";
import { searchDamage } from "./search.ts";

const [cases, seed = "1", when = "stopped"] = process.argv.slice(2);
if (!(Number(cases) > 0) || !/^\d+$/.test(seed) || !["stopped", "running"].includes(when))
  throw new Error("Usage: main.ts CASES [SEED] [stopped|running]");
const parent = mkdtempSync(join(memoryParent(), "keyhold-damage-"));
process.on("exit", () => rmSync(parent, { recursive: true, force: true }));

const counts = {};
for (const trial of await searchDamage({
  parent,
  seed: Number(seed),
  when,
  cases: Number(cases),
})) {
  const { number, kind, what, outcome, why } = trial;
  counts[kind] ??= {};
  counts[kind][outcome] = (counts[kind][outcome] ?? 0) + 1;
  if (why !== undefined) process.stdout.write(`${outcome}: case ${number}, ${what}: ${why}\n`);
  if (outcome === "failed") process.exitCode = 1;
}
for (const [kind, outcomes] of Object.entries(counts))
  process.stdout.write(`${kind.padEnd(9)}${JSON.stringify(outcomes)}\n`);
