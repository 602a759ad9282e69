/** Callers of jobs that fail, vanish and disagree about the time. `checks/job-checks.ts` checks them. */
import { runEndings } from "../../../src/machine/jobs/types.ts";
import { make } from "../../src/machine/machine-fixture.ts";
import type { RandomStream } from "../world/random.ts";
import type { Scenario } from "./scenario.ts";

const periodMs = 700;
/** Old code runs the first job too. The second is sometimes removed. */
const [shared, removable] = ["j0", "j1"];
const legacyKey = `${shared}/last-run`;

export function* withJob(random: RandomStream, nowMs: number): Scenario {
  const name = random.pick([shared, removable]);
  const tick = Math.max(0, Math.floor(nowMs / periodMs) - random.pick([0, 0, 0, 1, 2]));
  const schedule = { cron: "any", timeZone: "UTC", nextTick: tick + 1 };
  if ((yield { kind: "jobPut", name, schedule }) === undefined) return;
  if (name === shared && random.chance(0.3)) yield* asOldCode(random, tick);

  /** A run whose success reaches the cluster only after the next attempt has started. */
  let delayedFence: number | undefined;
  for (let left = random.integer(2, 3); left > 0; left--) {
    const terms = { ttlMs: random.integer(500, 900), attemptsMax: random.pick([1, 3, 3]) };
    const run = yield make.startJob(name, tick, terms);
    if (run !== undefined && "fence" in run) {
      if (delayedFence !== undefined) yield make.finishJob(name, delayedFence, "succeeded");
      delayedFence = undefined;
      if (random.chance(0.3)) yield make.breakLock(name);
      if (random.chance(0.3)) yield make.startJob(name, tick + random.integer(0, 1), terms);
      if (random.chance(0.7)) yield make.finishJob(name, run.fence, random.pick(runEndings));
      else delayedFence = run.fence;
    }
    if (random.chance(0.3)) yield { kind: "jobRetry", name, tick: random.pick([null, tick]) };
  }
  if (name === shared && random.chance(0.5)) yield* asOldCode(random, tick);
  if (random.chance(0.25))
    yield name === removable ? { kind: "jobDelete", name } : make.remove(legacyKey);
}

/** Claims a tick like a `locks.once` that has found no key. */
function* asOldCode(random: RandomStream, tick: number): Scenario {
  const hold = yield make.acquire(shared, { ttlMs: 700 });
  if (hold === undefined || !("fence" in hold) || !("leaseId" in hold)) return;
  const { fence, leaseId } = hold;
  const put = (outcome: string) =>
    make.put(legacyKey, JSON.stringify({ tick, attempt: 1, fence, outcome }));
  const claimed = yield { ...put("started"), guard: { name: shared, fence } };
  if (claimed !== undefined && random.chance(0.8)) yield put(random.pick(["succeeded", "failed"]));
  yield make.release(shared, leaseId, fence);
}
