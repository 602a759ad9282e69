/** The histories of the model tests and the simulator's scenarios, as workloads to record. */
import * as fc from "fast-check";
import { isReserved } from "../../../src/core/machine/rule-keys.ts";
import "../../kit/seed.ts";
import * as admin from "../../simulation/clients/admin-scenarios.ts";
import { withJob } from "../../simulation/clients/job-scenario.ts";
import type { Scenario } from "../../simulation/clients/scenario.ts";
import { randomStreams } from "../../simulation/world/random.ts";
import * as histories from "../../src/core/machine/histories.ts";
import { NaiveModel } from "../../src/core/machine/naive-model.ts";
import { setQuota, type Workload } from "./edge-cases.ts";
import type { Recorder, Request } from "./recorder.ts";

/** The model's durations start at 1 ms, and the shortest TTL that a command can have is 500 ms. */
const timeScale = 500;

function scaled(value) {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(scaled);
  const isDuration = (name, field) => /^(ttl|wait|lockDelay|for)Ms$/.test(name) && field !== null;
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [
      name,
      isDuration(name, field) ? field * timeScale : scaled(field),
    ]),
  );
}

function runHistory(log: Recorder, plans: readonly histories.Plan[]): void {
  // The model knows which leases, holds and keys the next step can name.
  const model = new NaiveModel();
  let together: Request[] = [];
  for (const [index, plan] of plans.entries()) {
    const body = histories.bodyOf(plan, model);
    const id = plan.requestId && `r${index}`;
    const request = { body, caller: histories.callerOf(plan.who, model), id };
    if (body?.kind === "rolloutStart" && isReserved(body.key)) continue;
    histories.stepModel(model, { ...plan, requestId: id }, index + 1);
    if (plan.elapsedMs > 0 || together.length >= 3) {
      log.runTogether(together);
      together = [];
    }
    log.wait(plan.elapsedMs * timeScale);
    if (body === undefined) log.tick();
    else together.push({ ...request, body: scaled(body) });
    // A retry.
    if (body !== undefined && id !== null && index % 8 === 0) together.push(together.at(-1));
  }
  log.runTogether(together);
}

function runScenario(log: Recorder, scenario: Scenario): void {
  for (let step = scenario.next(); !step.done;) {
    const { body, caller } = "body" in step.value ? step.value : { body: step.value };
    step = scenario.next(log.run(body, { caller }));
  }
}

async function history(steps, seed: number, quotaBytes?: number): Promise<Workload> {
  // A sample's length is random.
  const samples = await fc.sample(steps(200), { seed, numRuns: 4 });
  const [longest] = samples.toSorted((a, b) => b.length - a.length);
  return (log) => {
    if (quotaBytes !== undefined) setQuota(log, quotaBytes);
    runHistory(log, longest);
  };
}

function administration(seed: number, quotaBytes: number): Workload {
  return (log) => {
    const random = randomStreams(seed).workload;
    setQuota(log, quotaBytes);
    for (let round = 0; round < 10; round++) {
      runScenario(log, admin.withIdentity(random));
      runScenario(log, admin.withChangeRequest(random));
      runScenario(log, admin.withOvertakenRequest(random));
      runScenario(log, admin.withRangeDelete(random, false));
      runScenario(log, admin.withIncident(random));
      runScenario(log, admin.withPurge("leaked", `secret ${round}`, Boolean));
      log.wait(random.pick([1_000, 10 * 86_400_000]));
    }
  };
}

function jobs(log: Recorder): void {
  const random = randomStreams(1).workload;
  for (let nowMs = 0; nowMs < 30_000; nowMs += 300) {
    runScenario(log, withJob(random, nowMs));
    log.wait(300);
  }
}

export const randomWorkloads: Record<string, Workload> = {
  "random commands 1": await history(histories.steps, 1),
  "random commands 2": await history(histories.steps, 2),
  "random commands in a full store": await history(histories.steps, 3, 9_000),
  "random locks 1": await history(histories.lockSteps, 1),
  "random locks 2": await history(histories.lockSteps, 2),
  "random locks 3": await history(histories.lockSteps, 3),
  "random policies 1": await history(histories.ruledSteps, 1),
  "random policies 2": await history(histories.ruledSteps, 2),
  "random policies in a full store": await history(histories.ruledSteps, 3, 14_000),
  administration: administration(1, 1e9),
  "administration in a full store": administration(2, 25_000),
  jobs,
};
