/** Random histories of one job, checked by the simulator's model, which forgets nothing. */
import { expect, test } from "vitest";
import { runEndings } from "../../../../src/core/machine/jobs/types.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { JobAudit } from "../../../simulation/checks/job-checks.ts";
import { randomStreams } from "../../../simulation/world/random.ts";
import { Jobs, t0 } from "./job-fixture.ts";
import { make } from "./machine-fixture.ts";

const terms = [
  {},
  { attemptsMax: 3 },
  { retry: { attempts: 3, delayMs: 0, afterFailure: false } },
  { retry: { attempts: 4, delayMs: 700, afterFailure: true }, graceMs: 300 },
];

/** Schedulers that crash and report late, and an operator who uses every control. */
function history(seed, clusterVersion) {
  const random = randomStreams(seed).workload;
  const jobs = new Jobs(undefined, clusterVersion);
  const audit = new JobAudit(jobs.tables);
  const now = () => t0 + readMeta(jobs.tables).clusterTimeMs;
  const run = (body) => {
    const from = jobs.batches.length;
    const outcome = jobs.advance(random.integer(0, 200)).run(body);
    const changes = jobs.batches.slice(from).flatMap((batch) => batch.changes);
    audit.applied({ nowMs: 0, body, outcome, changes }, now());
    return outcome;
  };
  const control = (kind, more = {}) => run({ kind, name: "j", by: null, reason: null, ...more });
  const [ticks, fences] = [[0], []];
  const start = (tick, more) => {
    const started = run(make.startJob("j", tick, { ttlMs: 1_000, ...more }));
    if (started.ok) fences.push(started.value.fence);
    return started.ok;
  };
  const finish = (fence) => run(make.finishJob("j", fence, random.pick(runEndings)));
  const recent = (list) => random.pick(list.slice(-4));
  const requests = () => jobs.job(now()).requests;
  start(0);

  const step = () => {
    const own = random.pick(readMeta(jobs.tables).clusterVersion < 15 ? terms.slice(0, 2) : terms);
    random.pick([
      () => start(ticks[ticks.push(2 * ticks.length) - 1], own),
      () => start(ticks[ticks.push(2 * ticks.length) - 1], own),
      () => start(requests()[0]?.tick ?? recent(ticks), own),
      () => start(random.pick([...requests(), { tick: 0 }]).tick, own),
      // A replica that was frozen, or an operator with an old command line.
      () => start(random.pick(ticks), own),
      () => finish(fences.at(-1)),
      () => finish(fences.at(-1)),
      () => finish(fences.at(-1)),
      () => finish(recent(fences)),
      () => jobs.advance(1_001),
      () => run({ kind: "jobRetry", name: "j", tick: random.pick([null, recent(ticks)]) }),
      () => ticks.push(control("jobTrigger").value?.tick ?? 0),
      () =>
        random.chance(0.3) && control("jobCancel", { tick: random.pick([null, recent(ticks)]) }),
      () => random.chance(0.2) && control("jobPause"),
      () => run({ kind: "jobResume", name: "j", reason: null }),
    ])();
  };
  /** Resumes the job, and runs what it requests. Returns how many runs that took. */
  const drain = () => {
    run({ kind: "jobResume", name: "j", reason: null });
    for (let count = 0; ; count++) {
      jobs.advance(10_000).tick();
      const [next] = requests();
      if (next === undefined) return count;
      expect(start(next.tick, terms[3])).toBe(true);
      run(make.finishJob("j", fences.at(-1), "succeeded"));
    }
  };
  return { jobs, audit, fences, run, step, drain };
}

test.each([1, 2, 3, 4])(
  "a job obeys the model for 300 runs, and starts all that waits: seed %i",
  (seed) => {
    const { jobs, audit, fences, step, drain } = history(seed, 15);
    while (fences.length < 300) step();
    expect(drain()).toBeLessThanOrEqual(12);
    expect(audit.findings).toEqual([]);
    const unseen = Object.keys(audit.counts).filter((name) => audit.counts[name] === 0);
    expect(unseen).toEqual(["job.oldClaimsRejected"]);
    jobs.expectCounted();
  },
);

test("only the numbers between two triggers that end in 1 are reserved, also in the model", () => {
  const { jobs, audit, run } = history(1, 15);
  jobs.advance(1_001);
  const [first, last] = [0, 1].map(() => {
    const control = { name: "j", by: null, reason: null };
    const { tick } = run({ kind: "jobTrigger", ...control }).value;
    run({ kind: "jobCancel", ...control, tick });
    jobs.advance(100);
    return tick;
  });
  const results = [first - 10, first + 10, first + 12, last + 10].map((tick) => {
    const started = run(make.startJob("j", tick));
    if (started.ok) run(make.finishJob("j", started.value.fence, "succeeded"));
    return started.error?.kind ?? "started";
  });
  expect(results).toEqual(["started", "tickOfOldTrigger", "started", "started"]);
  expect(audit.findings).toEqual([]);
});

test("a job keeps its runs and its requests when the cluster version rises", () => {
  for (let seed = 1; seed <= 40; seed++) {
    const { jobs, audit, fences, step, drain } = history(seed, 14);
    while (fences.length < 5) step();
    const before = jobs.job();
    jobs.apply({ kind: "clusterVersion", version: 15 });
    jobs.schedule({ cron: "any", timeZone: "UTC", nextTick: 2 * t0 });
    expect(jobs.tables.get("jobs", "j")).toHaveProperty("requests");
    expect(jobs.job()).toMatchObject({ tick: before.tick, runs: before.runs });
    expect(jobs.job().requests.map(({ tick }) => tick)).toEqual(
      before.requests.map(({ tick }) => tick),
    );
    while (fences.length < 25) step();
    drain();
    expect({ seed, findings: audit.findings }).toEqual({ seed, findings: [] });
    jobs.expectCounted();
  }
});
