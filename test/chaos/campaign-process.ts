/**
 * The campaign, as the first process of its namespaces. It finishes early when its standard input
 * closes.
 */
import { setTimeout as delay } from "node:timers/promises";
import { messageOf } from "../../src/core/base/assert.ts";
import { randomStreams } from "../simulation/world/random.ts";
import { Backups } from "./backups.ts";
import { Cluster, stuckMs } from "./cluster.ts";
import { type FaultContext, faults, rollingUpgrade } from "./faults.ts";
import { now, Recorder } from "./history.ts";
import { createNetwork } from "./network.ts";
import { recordStalls } from "./stalls.ts";
import { Workloads, workloadNames } from "./workloads.ts";

export type Plan = {
  readonly directory: string;
  readonly releaseMain: string;
  readonly minutes: number;
  readonly seed: number;
  readonly faults: readonly string[];
};

const plan: Plan = JSON.parse(process.argv[2] ?? "");
const { directory, releaseMain } = plan;
const recorder = new Recorder(directory);
const { proc: random, workload: workloadRandom } = randomStreams(plan.seed);
// A long campaign takes about twenty backups.
const backups = new Backups(directory, recorder, Math.max(20_000, Math.round(plan.minutes * 3000)));
const cluster = new Cluster({ directory, recorder, releaseMain, settings: backups.settings });
const workloads = new Workloads(cluster, recorder, workloadRandom);
const upgrade = "rolling upgrade";
let isInterrupted = false;
let faultsDone = 0;

process.stdin.resume().once("end", () => {
  isInterrupted = true;
  setTimeout(() => process.exit(1), 2 * stuckMs);
});
// Standard output may close before an interrupted campaign has finished.
process.stdout.on("error", () => undefined);
process.on("uncaughtException", (error) => recorder.fail(`the harness threw: ${error.stack}`));

/** Runs one fault and heals the cluster. Throws only if the cluster stays unhealthy. */
async function inject(name: string, fault: () => Promise<void> | undefined): Promise<void> {
  recorder.record({ kind: "fault", name, phase: "begun" });
  try {
    await fault();
    await cluster.heal();
    recorder.record({ kind: "fault", name, phase: "recovered" });
    faultsDone++;
  } catch (error) {
    recorder.fail(`${name}: ${messageOf(error)}`);
    await cluster.heal();
  }
  await delay(random.between(2000, 5000));
  // A restart would erase a mismatch, so the nodes are asked before each fault.
  await cluster.recordStateHashes();
}

/**
 * Each round has every fault once, in random order. The first round is completed however short the
 * campaign is.
 */
async function injectFaults(context: FaultContext): Promise<void> {
  for (let round = 0; ; round++) {
    for (const name of random.sample(plan.faults, plan.faults.length)) {
      if (isInterrupted || (round > 0 && now() > plan.minutes * 60_000)) return;
      await inject(name, () => faults[name]?.(context));
    }
  }
}

function printProgress(): void {
  const counts = [
    `${faultsDone} faults`,
    `${recorder.count("put")} writes`,
    `${recorder.count("hold")} holds`,
    `${recorder.count("backup")} backups`,
    `${recorder.count("stall")} stalls`,
    `${recorder.count("failure")} failures`,
  ];
  process.stdout.write(`Minute ${Math.round(now() / 60_000)}: ${counts.join(", ")}\n`);
}

try {
  recorder.record({
    kind: "start",
    seed: plan.seed,
    workloads: workloadNames,
    faults: [upgrade, ...plan.faults],
  });
  await createNetwork();
  void recordStalls(recorder, directory);
  setInterval(printProgress, 60_000);
  await cluster.found();
  const context = { cluster, admin: cluster.client(), random, workloads };
  await workloads.start(context.admin);
  await delay(3000);
  await inject(upgrade, () => rollingUpgrade(context));
  workloads.startObservers();
  backups.start(context.admin, cluster.adminToken);
  await injectFaults(context);
  await workloads.finish();
  await backups.finish();
  await cluster.recordStateHashes();
  recorder.record({ kind: "end" });
} catch (error) {
  recorder.fail(`the campaign stopped: ${messageOf(error)}`);
}
await recorder.close();
cluster.system[Symbol.dispose]();
// The kernel now kills the nodes and removes the namespaces.
process.exit(0);
