/** Callers of jobs that fail, vanish and disagree about the time. `checks/job-checks.ts` checks them. */
import { runEndings } from "../../../src/core/machine/jobs/types.ts";
import { make } from "../../src/core/machine/machine-fixture.ts";
import type { RandomStream } from "../world/random.ts";
import type { Scenario } from "./scenario.ts";

const periodMs = 700;
/** Old code runs the first job too. The second is sometimes removed. */
const [shared, removable] = ["j0", "j1"];
const legacyKey = `${shared}/last-run`;
const repeats = [
  { attemptsMax: 1 },
  { attemptsMax: 3 },
  { attemptsMax: 3, graceMs: 100 },
  { retry: { attempts: 3, delayMs: 0, afterFailure: false }, graceMs: 100 },
  { retry: { attempts: 3, delayMs: 20, afterFailure: true }, graceMs: 100 },
];

export function* withJob(random: RandomStream, nowMs: number): Scenario {
  if (random.chance(0.25)) return yield* withTicksOfTheClock(random);
  const name = random.pick([shared, removable]);
  const tick = Math.max(0, Math.floor(nowMs / periodMs) - random.pick([0, 0, 0, 1, 2]));
  const schedule = { cron: "any", timeZone: "UTC", nextTick: tick + 1 };
  if ((yield { kind: "jobPut", name, schedule }) === undefined) return;
  if (name === shared && random.chance(0.3)) yield* asOldCode(random, tick);

  /** A run whose success reaches the cluster only after the next attempt has started. */
  let delayedFence: number | undefined;
  for (let left = random.integer(2, 3); left > 0; left--) {
    const terms = { ttlMs: random.integer(500, 900), ...random.pick(repeats) };
    const run = yield make.startJob(name, tick, terms);
    if (run !== undefined && "fence" in run) {
      if (delayedFence !== undefined) yield make.finishJob(name, delayedFence, "succeeded");
      delayedFence = undefined;
      if (random.chance(0.3)) yield make.breakLock(name);
      if (random.chance(0.2)) yield* asOperator(random, name, tick);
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

/** Stops a job, may run it by hand, and lets it continue. Other callers meanwhile try its ticks. */
function* asOperator(random: RandomStream, name: string, tick: number): Scenario {
  const reason = random.pick([null, "a reason"]);
  const cancel = (tick: number | null) =>
    ({ kind: "jobCancel", name, by: null, reason, tick }) as const;
  const start = (tick: number) => make.startJob(name, tick, { ttlMs: 700, attemptsMax: 3 });
  const pauses = random.chance(0.6);
  if (pauses) yield { kind: "jobPause", name, by: null, reason };
  if (random.chance(0.6)) yield cancel(random.pick([null, null, tick]));
  if (random.chance(0.5)) yield start(tick + random.integer(0, 1));
  if (name === shared && random.chance(0.3)) yield* asOldCode(random, tick + 1);

  const request = random.chance(0.7)
    ? yield { kind: "jobTrigger", name, by: null, reason }
    : undefined;
  if (request !== undefined && "tick" in request && request.tick !== null) {
    if (random.chance(0.3)) yield cancel(request.tick);
    const run = yield start(request.tick);
    if (run !== undefined && "fence" in run)
      yield make.finishJob(name, run.fence, random.pick(runEndings));
    if (random.chance(0.3)) yield { kind: "jobRetry", name, tick: request.tick };
    if (random.chance(0.5)) yield start(request.tick);
  }
  if (name === removable && random.chance(0.2)) yield { kind: "jobDelete", name };
  if (pauses) yield { kind: "jobResume", name, reason };
}

/** Ticks that are times around one or two pauses, whether or not a scheduler has tried them in one. */
function* withTicksOfTheClock(random: RandomStream): Scenario {
  const name = "j2";
  yield { kind: "jobPut", name, schedule: { cron: "any", timeZone: "UTC", nextTick: 0 } };
  const result = yield { kind: "jobPause", name, by: null, reason: null };
  if (result === undefined || !("paused" in result)) return;
  // A triggered tick is odd.
  const tick = 2 * Math.ceil(result.paused.atMs / 2) + random.pick([-2, 0, 0, 200]);
  if (random.chance(0.4)) yield make.startJob(name, tick, { ttlMs: 700 });
  yield { kind: "jobResume", name, reason: null };
  if (random.chance(0.4)) {
    yield { kind: "jobPause", name, by: null, reason: null };
    if (random.chance(0.5)) {
      yield { kind: "jobTrigger", name, by: null, reason: null };
      yield { kind: "jobCancel", name, by: null, reason: null, tick: null };
    }
    yield { kind: "jobResume", name, reason: null };
  }
  const run = yield make.startJob(name, tick, { ttlMs: 700 });
  if (run === undefined || !("fence" in run)) return;
  if (random.chance(0.5)) yield* asOperator(random, name, tick);
  yield make.finishJob(name, run.fence, "succeeded");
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
