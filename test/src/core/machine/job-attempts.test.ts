import { expect, test } from "vitest";
import { hour, hourly, Jobs, minute, t0 } from "./job-fixture.ts";

const retry = { retry: { attempts: 4, delayMs: 1_000, afterFailure: true } };
const rerun = { retry: { attempts: 3, delayMs: 0, afterFailure: false } };

test("each attempt waits twice as long as the one before, and only the last makes the job fail", () => {
  const jobs = new Jobs();
  let run = jobs.begin(1, retry);
  for (const [outcome, delayMs] of [
    ["failed", 1_000],
    ["timedOut", 2_000],
    ["failed", 4_000],
  ]) {
    expect(jobs.finish(run, outcome).value.retryInMs).toBe(delayMs);
    expect(jobs.advance(delayMs - 1).start(1, retry).error.kind).toBe("tickTaken");
    expect(jobs.health()).toBe("ok");
    run = jobs.advance(1).begin(1, retry);
    expect(jobs.health()).toBe("ok");
  }
  expect(jobs.finish(run, "failed").value).toEqual({ tick: 1, attempt: 4 });
  expect([jobs.waiting(), jobs.health()]).toEqual([[], "failing"]);
  jobs.expectCounted();
});

test("the delay stops growing at a day", () => {
  const terms = { retry: { ...retry.retry, delayMs: 20 * hour } };
  const jobs = new Jobs();
  jobs.complete(1, "failed", terms);
  expect(jobs.finish(jobs.advance(20 * hour).begin(1, terms), "failed").value.retryInMs).toBe(
    24 * hour,
  );
});

test("a handover uses up no attempt and has no delay, but a tick ends after 100", () => {
  const jobs = new Jobs();
  for (let attempt = 1; attempt <= 100; attempt++) jobs.complete(1, "interrupted", retry);
  expect([jobs.waiting(), jobs.health()]).toEqual([[], "failing"]);
});

test("a rerun follows three crashes at most, and no failure", () => {
  const jobs = new Jobs();
  for (const waiting of [[1], [1], []]) {
    jobs.begin(1, rerun);
    jobs.crash();
    expect(jobs.waiting()).toEqual(waiting);
  }
  jobs.complete(2, "failed", rerun);
  expect(jobs.waiting()).toEqual([]);
});

test.each(["succeeded", "failed"])(
  "a crashed run that turns out to have %s is not rerun",
  (outcome) => {
    const jobs = new Jobs();
    const run = jobs.begin(1, rerun);
    jobs.crash();
    jobs.pause();
    jobs.finish(run, outcome);
    expect(jobs.waiting()).toEqual([]);
  },
);

test("no attempt follows one whose tick has succeeded meanwhile", () => {
  const jobs = new Jobs();
  const first = jobs.begin(1, retry);
  jobs.crash();
  const second = jobs.begin(1, retry);
  jobs.finish(first);
  jobs.finish(second, "failed");
  expect(jobs.job()).toMatchObject({ requests: [], health: "ok", succeededAtMs: t0 + 10_001 });
});

test("a caller that allows no repeat leaves an automatic attempt to the others", () => {
  const jobs = new Jobs();
  jobs.complete(1, "interrupted", rerun);
  expect(jobs.start(1).error.kind).toBe("tickTaken");
  expect(jobs.begin(1, { attemptsMax: 3 }).attempt).toBe(2);
});

test("a run of a caller with `attemptsMax` is handed over to one with terms", () => {
  const jobs = new Jobs();
  jobs.complete(1, "interrupted", { attemptsMax: 3 });
  expect([jobs.waiting(), jobs.begin(1, rerun).attempt]).toEqual([[1], 2]);
});

test("the next tick ends the attempts of a scheduled run, and the job fails, but not those of a trigger", () => {
  const jobs = new Jobs();
  jobs.complete(1, "succeeded");
  const { tick } = jobs.trigger().value;
  jobs.complete(tick, "failed", retry);
  jobs.complete(2, "failed", retry);
  expect([jobs.waiting(), jobs.health()]).toEqual([[tick, 2], "ok"]);
  const next = jobs.begin(3, retry);
  jobs.finish(next, "failed");
  expect([next.overtaken, jobs.waiting(), jobs.health()]).toEqual([[2], [tick, 3], "failing"]);
});

test("an operator's retry makes a waiting attempt due, with all attempts", () => {
  const jobs = new Jobs();
  jobs.complete(1, "failed", retry);
  jobs.advance(1_000).complete(1, "failed", retry);
  jobs.retry();
  expect(jobs.finish(jobs.begin(1, retry), "failed").value).toEqual({
    tick: 1,
    attempt: 3,
    retryInMs: 1_000,
  });
});

test("a cancellation ends the attempts, and the failure stays", () => {
  const jobs = new Jobs();
  jobs.finish(jobs.begin(1, retry), "failed", "down");
  expect(jobs.cancel().value).toEqual({ run: null, withdrawn: [1] });
  expect(jobs.advance(minute).start(1, retry).error.kind).toBe("tickTaken");
  expect(jobs.job()).toMatchObject({ health: "failing", runs: [{ error: "down" }] });
});

test("a full store records a failure with its next attempt, without growing", () => {
  const jobs = new Jobs();
  const run = jobs.begin(1, retry);
  jobs.fill();
  const before = jobs.tables.get("meta", "state").usedBytes;
  jobs.finish(run, "failed", "x".repeat(512));
  expect(jobs.tables.get("meta", "state").usedBytes).toBeLessThanOrEqual(before);
  expect(jobs.waiting()).toEqual([1]);
});

test("a clock that was set far back does not postpone an attempt", () => {
  const jobs = new Jobs();
  jobs.complete(1, "failed", retry);
  const waitAt = (ms) => jobs.job(t0 + ms).requests[0].waitMs;
  expect([400, -400, -hour].map(waitAt)).toEqual([600, 1_400, 0]);
});

test("a job stays failing through any number of attempts, and through a cancelled retry", () => {
  const terms = { retry: { attempts: 20, delayMs: 0, afterFailure: true } };
  const jobs = new Jobs();
  jobs.complete(1, "failed");
  for (let count = 0; count < 15; count++) jobs.complete(2, "failed", terms);
  expect(jobs.health()).toBe("failing");
  jobs.retry();
  jobs.begin(2);
  jobs.finish(jobs.cancel().value.run, "failed");
  expect(jobs.health()).toBe("failing");
  jobs.complete(3);
  expect(jobs.health()).toBe("ok");
});

test("the run that an attempt follows outlasts the last ten, so its late success counts", () => {
  const jobs = new Jobs();
  jobs.complete(1);
  const { tick } = jobs.trigger().value;
  const run = jobs.begin(tick, retry);
  jobs.crash();
  for (let later = 2; later < 14; later++) jobs.complete(later);
  expect([jobs.waiting(), jobs.finish(run).ok, jobs.waiting()]).toEqual([[tick], true, []]);
  jobs.expectCounted();
});

test("a cancellation ends both a triggered run and the rerun that waits behind it", () => {
  const jobs = new Jobs();
  jobs.begin(1, { attemptsMax: 3 });
  jobs.crash();
  const run = jobs.begin(jobs.trigger().value.tick);
  expect(jobs.cancel().value).toMatchObject({ run: { fence: run.fence }, withdrawn: [1] });
  jobs.finish(run, "failed");
  expect(jobs.start(1, { attemptsMax: 3 }).error.kind).toBe("tickTaken");
});

test.each([
  ["cluster version 14", (jobs) => jobs.begin(1, { attemptsMax: 3 })],
  ["`locks.once`", (jobs) => [jobs.schedule(hourly(1)), jobs.once(1)]],
])("a caller with terms repeats an interrupted run of %s", (_, start) => {
  const jobs = new Jobs(undefined, 14);
  start(jobs);
  jobs.apply({ kind: "clusterVersion", version: 15 });
  // A new replica records its schedule when it starts.
  jobs.schedule(hourly(1));
  jobs.crash();
  expect(jobs.begin(1, rerun).attempt).toBe(2);
});

test("a full store still says that a tick of an unconverted job is taken, and confirms its schedule", () => {
  const jobs = new Jobs(undefined, 14);
  jobs.complete(1, "succeeded", { schedule: hourly(2) });
  jobs.apply({ kind: "clusterVersion", version: 15 });
  jobs.fill();
  expect([jobs.start(1).error.kind, jobs.schedule(hourly(2)).ok]).toEqual(["tickTaken", true]);
});

test("a removal names the requests that it drops", () => {
  const jobs = new Jobs();
  jobs.complete(1, "failed", retry);
  expect(jobs.remove().value.withdrawn).toEqual([1]);
});

test("a success ends a failure that a leader with a fast clock has recorded", () => {
  const jobs = new Jobs();
  jobs.complete(1, "failed");
  const job = jobs.tables.get("jobs", "j");
  jobs.tables.put("jobs", "j", { ...job, failure: { ...job.failure, startedAtMs: t0 + hour } });
  jobs.complete(2);
  expect(jobs.health()).toBe("ok");
});
