import { describe, expect, test } from "vitest";
import { readLock } from "../../../../src/core/machine/locks/locks.ts";
import { restoreState } from "../../../../src/core/machine/restore.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { hour, hourly, Jobs, minute, t0 } from "./job-fixture.ts";
import { make } from "./machine-fixture.ts";
import { answer } from "./questions.ts";

/** The terms with which a scheduler starts the tick `hours` after `t0`. */
const at = (hours, more = {}) => [
  t0 + hours * hour,
  { schedule: hourly(t0 + (hours + 1) * hour), attemptsMax: 3, ...more },
];

/** An hourly job that has run at `t0`. It is now a minute later. */
function hourlyJob() {
  const jobs = new Jobs();
  jobs.finish(jobs.begin(...at(0)));
  return jobs.advance(minute);
}

function auditOf(jobs) {
  const all = { before: null, after: null, principal: "ops", action: null, limit: 20 };
  const { items } = answer(jobs.tables, { kind: "auditList", ...all }).value;
  return items.map(({ action, about }) => [action, ...about].join(" ")).reverse();
}

describe("a pause", () => {
  test("rejects each tick as taken without a run, and its ticks are neither run nor missed later", () => {
    const jobs = hourlyJob();
    jobs.pause();
    for (const hours of [1, 2]) {
      const { error } = jobs.advance(hour).start(...at(hours));
      expect(error).toEqual({ kind: "tickTaken", tick: t0, run: null, skipped: "paused" });
    }
    expect(jobs.job().schedule.nextTick).toBe(t0 + 3 * hour);
    expect(jobs.resume().value).toEqual({ changed: true });
    for (const hours of [1, 2]) expect(jobs.start(...at(hours)).error.skipped).toBe("wasPaused");
    expect(jobs.health(t0 + 3 * hour)).toBe("ok");
    expect(jobs.begin(...at(3, { missed: { after: t0, count: 2 } })).missed).toBe(0);
    expect(jobs.start(...at(2)).error.skipped).toBe("wasPaused");
    jobs.expectCounted();
  });

  test("skips its ticks although no scheduler tried them, from its first to its last millisecond", () => {
    const jobs = hourlyJob();
    jobs.pause();
    jobs.advance(3 * hour).resume();
    const [from, to] = [t0 + minute, t0 + minute + 3 * hour];
    expect(jobs.job().skipped).toEqual([{ from, to }]);
    expect([jobs.health(to + minute), jobs.health(to + minute + 1)]).toEqual(["ok", "overdue"]);
    for (const tick of [from, to]) expect(jobs.start(tick).error.skipped).toBe("wasPaused");
    jobs.complete(from - 1);
    const terms = { schedule: hourly(to + hour), missed: { after: from - 1, count: 3 } };
    expect(jobs.begin(to + 1, terms).missed).toBe(0);
  });

  test("does not hide the ticks that are missed after it", () => {
    const jobs = hourlyJob();
    jobs.pause();
    jobs.advance(hour).start(...at(1));
    jobs.resume();
    const first = jobs.begin(...at(3, { missed: { after: t0, count: 1 } }));
    jobs.finish(first);
    const second = jobs.begin(...at(7, { missed: { after: t0 + 3 * hour, count: 3 } }));
    expect([first.missed, second.missed]).toEqual([1, 3]);
  });

  test("is remembered through the next pause, and a named tick between the two still starts", () => {
    const jobs = hourlyJob();
    for (let count = 0; count < 2; count++) {
      jobs.pause();
      jobs.advance(hour).resume();
      jobs.advance(hour);
    }
    for (const hours of [1, 3])
      expect(jobs.start(t0 + hours * hour).error.skipped).toBe("wasPaused");
    expect(jobs.start(t0 + 2 * hour).ok).toBe(true);
  });

  test("is forgotten after ten later ones", () => {
    const jobs = hourlyJob();
    for (let count = 0; count < 11; count++) {
      jobs.pause();
      jobs.advance(hour).resume();
    }
    expect(jobs.job().skipped).toHaveLength(10);
    expect(jobs.start(t0 + 2 * hour).error.skipped).toBe("wasPaused");
    expect(jobs.start(t0 + hour).ok).toBe(true);
    jobs.expectCounted();
  });

  test("covers no tick that is yet to come after the leader's clock went back", () => {
    const jobs = hourlyJob();
    jobs.pause();
    jobs.advance(3 * hour).resume();
    const row = jobs.tables.get("jobs", "j");
    jobs.tables.put("jobs", "j", { ...row, skipped: [{ from: t0, to: t0 + 9 * hour }] });
    jobs.pause();
    jobs.resume();
    expect(jobs.start(...at(4)).ok).toBe(true);
  });

  test.each([
    ["a counter", 1, [2, 3]],
    ["the date of a backfill", t0 - 72 * hour, [t0 - 48 * hour, t0 - 24 * hour]],
  ])("only postpones %s", (_, first, ticks) => {
    const jobs = new Jobs();
    jobs.complete(first);
    jobs.pause();
    for (const tick of ticks) expect(jobs.start(tick).error.skipped).toBe("paused");
    jobs.resume();
    for (const tick of ticks) jobs.complete(tick);
  });

  test("ends a tick that was due before it, which counts as missed once", () => {
    const jobs = hourlyJob();
    jobs.advance(hour).pause();
    jobs.advance(minute).resume();
    for (const _ of [1, 2]) expect(jobs.start(...at(1)).error.skipped).toBe("wasPaused");
    expect(jobs.job(t0 + 2 * hour)).toMatchObject({ missed: 1, health: "ok" });
    expect(jobs.begin(...at(2)).missed).toBe(0);
  });

  test("leaves a fixed period due until that period is over", () => {
    const every = (hours) => ({
      schedule: { ...hourly(t0 + (hours + 1) * hour), cron: "@every 1h" },
    });
    const jobs = new Jobs();
    jobs.complete(t0, "succeeded", every(0));
    jobs.advance(2 * hour + minute).pause();
    jobs.advance(minute).resume();
    expect(jobs.start(t0 + hour, every(1)).error.skipped).toBe("wasPaused");
    expect(jobs.start(t0 + 2 * hour, every(2)).ok).toBe(true);
  });

  describe("leaves a tick after it, which a fast clock has tried in it,", () => {
    const resumed = () => {
      const jobs = hourlyJob();
      jobs.pause();
      for (const hours of [1, 2]) jobs.start(...at(hours));
      jobs.advance(minute).resume();
      return jobs;
    };

    test("due", () => {
      const jobs = resumed();
      expect(jobs.job().schedule).toEqual(hourly(t0 + hour));
      expect(jobs.begin(...at(1)).missed).toBe(0);
    });

    test("missed if it does not run", () => {
      expect(resumed().begin(...at(2)).missed).toBe(1);
    });
  });

  test("skips a tick that a fast clock has tried, if the pause lasts until it is due", () => {
    const jobs = hourlyJob();
    jobs.pause();
    jobs.start(...at(1));
    jobs.advance(hour - minute).resume();
    expect(jobs.job().schedule).toEqual(hourly(t0 + 2 * hour));
    expect(jobs.start(...at(1)).error.skipped).toBe("wasPaused");
  });

  test("counts an earlier tick as missed, once, when its own ticks pass over that one", () => {
    const jobs = hourlyJob();
    jobs.advance(hour).pause();
    for (const hours of [2, 2, 3]) jobs.advance(hour / 2).start(...at(hours));
    jobs.advance(hour).resume();
    jobs.begin(...at(4));
    expect(jobs.job().missed).toBe(1);
  });

  test("lets a run finish, and tells the truth about ticks that have run", () => {
    const jobs = hourlyJob();
    const run = jobs.begin(...at(1));
    jobs.start(...at(2));
    jobs.pause();
    expect(jobs.start(...at(1)).error.run.outcome).toBe("running");
    expect(jobs.health(t0 + 9 * hour)).toBe("ok");
    expect(jobs.finish(run).ok).toBe(true);
    expect(jobs.health(t0 + 9 * hour)).toBe("ok");
    jobs.advance(3 * hour).resume();
    expect(jobs.begin(...at(4)).missed).toBe(0);
  });

  test("still reports a run past its time limit, and a failure", () => {
    const jobs = hourlyJob();
    const run = jobs.begin(...at(1, { timeLimitMs: 1 }));
    jobs.pause();
    expect(jobs.health(t0 + hour)).toBe("hung");
    jobs.finish(run, "failed");
    expect(jobs.job(t0 + hour).healthDetail).toMatch(/trigger a run or resume the job/);
  });

  test.each([
    ["the rerun of an interruption", (jobs) => jobs.crash()],
    ["a requested retry", (jobs, run) => [jobs.finish(run, "failed"), jobs.retry()]],
  ])("postpones %s", (_, end) => {
    const jobs = new Jobs();
    const run = jobs.begin(...at(0));
    jobs.pause();
    end(jobs, run);
    expect(jobs.start(...at(0)).error.skipped).toBe("paused");
    expect(jobs.job().requests).toMatchObject([{ tick: t0, attempt: 2, waitMs: null }]);
    jobs.resume();
    expect(jobs.begin(...at(0)).attempt).toBe(2);
  });

  test("outlasts another expression, a removal and a restore", () => {
    const jobs = hourlyJob();
    jobs.as("ops", ["break"]);
    const { paused } = jobs.pause("bad rows").value;
    expect(paused).toEqual({ by: "ops", reason: "bad rows", atMs: t0 + minute });
    expect(jobs.remove().error.kind).toBe("jobPaused");
    jobs.caller = null;
    jobs.schedule({ ...hourly(t0 + 5 * hour), cron: "0 */5 * * *" });
    const schedule = { ...hourly(t0 + 2 * hour), cron: "0 */2 * * *" };
    jobs.start(t0 + hour, { schedule });
    const store = { storeId: "new", membership: {}, instances: {}, revision: 900, wallTimeMs: 5 };
    for (const _ of restoreState(jobs.tables, { ...store, delaysLocks: false }));
    jobs.setMeta({ appliedTerm: 1 });
    expect(jobs.job()).toMatchObject({ paused, schedule });
    expect(jobs.start(...at(2)).error.skipped).toBe("paused");
  });

  test("rejects the claim of `locks.once`", () => {
    const jobs = new Jobs();
    jobs.schedule(hourly(1));
    jobs.pause();
    expect(jobs.once(1).error).toBe("revisionMismatch");
    jobs.resume();
    expect(jobs.once(2).error).toBeUndefined();
  });
});

describe("a cancellation", () => {
  test("breaks the run's hold, and the tick starts again only after a retry", () => {
    const jobs = new Jobs();
    const run = jobs.begin(...at(0));
    jobs.as("ops", ["break"]);
    expect(jobs.cancel({ reason: "bad rows", by: "not ops" }).value).toMatchObject({
      run: { tick: t0, outcome: "failed", cancelled: true },
      withdrawn: [],
    });
    jobs.caller = null;
    const error = "cancelled by ops: bad rows";
    expect(jobs.batches.at(-1).changes[0]).toMatchObject({ reason: "broken", comment: error });
    expect(jobs.job()).toMatchObject({ health: "ok", runs: [{ error }] });
    const guard = { name: "j", fence: run.fence };
    expect(jobs.run({ ...make.put("k", "v"), guard }).error.kind).toBe("notHolder");
    for (const outcome of ["interrupted", "succeeded"])
      expect(jobs.finish(run, outcome).error.run.cancelled).toBe(true);
    expect(jobs.start(...at(0)).error.run.outcome).toBe("failed");
    jobs.retry();
    jobs.finish(jobs.begin(...at(0)), "failed");
    expect(jobs.health()).toBe("failing");
    jobs.expectCounted();
  });

  test("stops a tick between two attempts, and leaves another holder of the lock alone", () => {
    const jobs = new Jobs();
    jobs.begin(...at(0));
    jobs.crash();
    jobs.begin(...at(0));
    jobs.crash();
    const { fence } = jobs.do(make.acquire("j"));
    expect(jobs.cancel().value.run).toMatchObject({ attempt: 2, cancelled: true });
    expect(readLock(jobs.tables, "j").holders).toMatchObject([{ fence }]);
    expect([jobs.start(...at(0)).error.kind, jobs.health()]).toEqual(["tickTaken", "ok"]);
  });

  test("does not hide the failure of an earlier tick", () => {
    const jobs = new Jobs();
    jobs.complete(1, "failed");
    jobs.begin(2);
    jobs.cancel();
    expect(jobs.health()).toBe("failing");
  });

  test("takes the run and every request, or only what has the given tick", () => {
    const prepare = () => {
      const jobs = new Jobs();
      jobs.complete(1, "failed");
      jobs.begin(2);
      jobs.retry(1);
      jobs.trigger();
      return jobs;
    };
    const left = (tick) => {
      const jobs = prepare();
      const { run, withdrawn } = jobs.cancel({ tick }).value;
      return [run?.tick, withdrawn, jobs.outcomes()[0], jobs.waiting()];
    };
    const [none, trigger] = [undefined, t0 + 1];
    expect(left(null)).toEqual([2, [1, trigger], "2.1 failed", []]);
    expect(left(2)).toEqual([2, [], "2.1 failed", [1, trigger]]);
    expect(left(1)).toEqual([none, [1], "2.1 running", [trigger]]);
    expect(left(trigger)).toEqual([none, [trigger], "2.1 running", [1]]);
    expect(prepare().cancel({ tick: 3 }).error.kind).toBe("nothingToCancel");
  });

  test.each([
    ["its runner reports its end", (jobs, run) => jobs.finish(run, "interrupted")],
    ["its lease and its grace are over", (jobs) => jobs.advance(2).tick()],
  ])("keeps the lock from the next run and from other holders until %s", (_, stop) => {
    const jobs = new Jobs();
    const run = jobs.begin(1, { graceMs: 70_000 });
    jobs.cancel();
    jobs.advance(79_999);
    expect(jobs.start(2).error).toMatchObject({ kind: "jobBlocked", run: { cancelled: true } });
    expect(jobs.run(make.acquire("j")).error.kind).toBe("lockHeld");
    stop(jobs, run);
    expect([jobs.start(2).ok, jobs.outcomes()]).toEqual([true, ["2.1 running", "1.1 failed"]]);
    jobs.expectCounted();
  });

  test.each([
    ["allowed no rerun", { attemptsMax: 1 }],
    ["awaited a rerun", { retry: { attempts: 3, delayMs: 0, afterFailure: false } }],
  ])("leaves a crashed run that %s interrupted, and the job failing", (_, terms) => {
    const jobs = new Jobs();
    jobs.begin(1, terms);
    jobs.crash();
    jobs.trigger();
    expect(jobs.cancel().value.run).toBeNull();
    expect([jobs.outcomes(), jobs.waiting(), jobs.health()]).toEqual([
      ["1.1 interrupted"],
      [],
      "failing",
    ]);
    expect(jobs.start(1, terms).error.kind).toBe("tickTaken");
  });

  test("leaves a run that has ended as it is", () => {
    expect(hourlyJob().cancel().error.kind).toBe("nothingToCancel");
  });

  test("stores as much of a long reason as an error may have, in whole characters", () => {
    const jobs = new Jobs();
    jobs.begin(1);
    jobs.cancel({ reason: `x${"é".repeat(500)}` });
    expect(jobs.job().runs[0].error).toBe(`cancelled by an unknown client: x${"é".repeat(239)}`);
  });

  test("ends a run of `locks.once`, which does not claim its tick again", () => {
    const jobs = new Jobs();
    jobs.schedule(hourly(1));
    jobs.once(1);
    jobs.cancel();
    expect(jobs.legacy().outcome).toBe("failed");
    jobs.advance(15_001);
    expect(jobs.once(1, { attempt: 2 }).error).toBe("revisionMismatch");
  });
});

describe("a trigger", () => {
  test.each([
    ["is pending", () => {}, undefined],
    ["was withdrawn", (jobs) => jobs.cancel(), "tickTaken"],
    ["has run", (jobs, start) => jobs.finish(start().value), "tickTaken"],
  ])("that %s is not taken for a recent run of locks.once", (_, prepare, error) => {
    const jobs = new Jobs();
    jobs.schedule(hourly(t0 + hour));
    jobs.once(t0 - minute).end();
    const { tick } = jobs.advance(2000).trigger().value;
    const start = () => jobs.start(tick, { schedule: hourly(t0 + hour) });
    prepare(jobs, start);
    expect(start().error?.kind).toBe(error);
    expect(jobs.job().tick).toBe(t0 - minute);
  });

  test("starts once, and rules out neither the tick of that moment nor an earlier one", () => {
    const jobs = hourlyJob().advance(2 * hour - minute);
    const from = jobs.revision + 1;
    const { tick } = jobs.trigger("why").value;
    expect(tick).toBe(t0 + 2 * hour + 1);
    expect(jobs.told(from)).toEqual([]);
    expect(jobs.job().requests).toMatchObject([{ kind: "trigger", tick, reason: "why" }]);
    const terms = { schedule: hourly(t0 + 3 * hour), missed: { after: t0, count: 2 } };
    const run = jobs.begin(tick, terms);
    expect(run).toMatchObject({ attempt: 1, missed: 0, triggered: true });
    expect(jobs.job()).toMatchObject({ tick: t0, requests: [], schedule: hourly(t0 + hour) });
    jobs.finish(run);
    expect(jobs.start(tick).error.run).toMatchObject({ outcome: "succeeded", triggered: true });
    for (const hours of [1, 2]) {
      const scheduled = jobs.begin(...at(hours));
      expect([scheduled.missed, scheduled.triggered]).toEqual([0, undefined]);
      jobs.finish(scheduled);
    }
    jobs.expectCounted();
  });

  test("waits for a run, starts behind a higher tick, and does not count as a blocked tick", () => {
    const jobs = new Jobs();
    const { fence } = jobs.begin(t0 + hour);
    const { tick } = jobs.trigger().value;
    expect(jobs.start(tick).error.kind).toBe("jobBlocked");
    expect(jobs.tables.get("jobs", "j").blocked).toBeNull();
    jobs.start(t0 + 2 * hour);
    jobs.finish({ fence });
    jobs.complete(tick);
    expect(jobs.begin(t0 + 3 * hour).missed).toBe(1);
  });

  test("that already waits is not doubled, and each new one has a tick of its own", () => {
    const jobs = new Jobs();
    jobs.complete(t0 + 1);
    expect([jobs.trigger().value, jobs.trigger().value]).toEqual([
      { changed: true, tick: t0 + 11 },
      { changed: false, tick: t0 + 11 },
    ]);
    jobs.cancel();
    expect(jobs.advance(9).trigger().value.tick).toBe(t0 + 21);
  });

  test("that was withdrawn does not start for a scheduler that had already read it", () => {
    const jobs = hourlyJob();
    const ticks = Array.from({ length: 11 }, () => {
      const { tick } = jobs.advance(10).trigger().value;
      jobs.cancel();
      return tick;
    });
    const before = jobs.tables.get("jobs", "j");
    expect(before.withdrawn).toHaveLength(10);
    for (const tick of ticks.slice(1)) expect(jobs.start(tick).error.skipped).toBe("withdrawn");
    expect(jobs.tables.get("jobs", "j")).toEqual(before);
  });

  test("starts once, however many runs have followed it", () => {
    const jobs = new Jobs();
    jobs.complete(t0 - hour);
    const ticks = Array.from({ length: 25 }, (_, count) => {
      const { tick } = jobs.trigger().value;
      if (count % 2 === 0) jobs.complete(tick);
      else jobs.cancel();
      return tick;
    });
    for (const tick of ticks.slice(0, 2))
      expect(jobs.start(tick).error.kind).toBe("tickOfOldTrigger");
    expect(jobs.begin(t0 - minute).attempt).toBe(1);
  });

  test("waits in the order of the requests, of which a job takes ten", () => {
    const jobs = new Jobs();
    for (let tick = 1; tick <= 10; tick++) jobs.complete(tick, "failed");
    jobs.retry(7);
    const { tick } = jobs.trigger().value;
    for (const one of [1, 2, 3, 4, 5, 6, 7, 8, 9]) jobs.retry(one);
    expect(jobs.waiting()).toEqual([7, tick, 1, 2, 3, 4, 5, 6, 8, 9]);
    expect(jobs.retry(10).error).toEqual({ kind: "limitReached", limit: "jobRequests", max: 10 });
    jobs.expectCounted();
  });

  test("starts in a pause only if it was requested in that pause", () => {
    const jobs = hourlyJob();
    const { tick } = jobs.trigger().value;
    jobs.pause();
    expect(jobs.start(tick).error.skipped).toBe("paused");
    expect(jobs.trigger().value).toEqual({ changed: true, tick });
    jobs.resume();
    jobs.pause();
    expect(jobs.start(tick).error.skipped).toBe("paused");
    jobs.trigger();
    jobs.complete(tick);
  });

  test("makes its job overdue if no scheduler takes it within a minute", () => {
    const jobs = hourlyJob();
    jobs.trigger();
    expect([2 * minute, 2 * minute + 1].map((ms) => jobs.health(t0 + ms))).toEqual([
      "ok",
      "overdue",
    ]);
    jobs.pause();
    expect(jobs.health(t0 + 3 * minute)).toBe("ok");
  });

  test("is not made up after an interruption, but is the tick that a retry repeats", () => {
    const jobs = hourlyJob();
    const { tick } = jobs.trigger().value;
    jobs.begin(tick);
    jobs.crash();
    expect(jobs.start(tick, { attemptsMax: 3 }).error.kind).toBe("tickTaken");
    expect(jobs.retry().value.tick).toBe(tick);
    expect(jobs.begin(tick)).toMatchObject({ attempt: 2, triggered: true });
  });

  test("decides the health until a later run ends, and never pushes out the highest tick", () => {
    const jobs = new Jobs();
    const run = (outcome) => jobs.complete(jobs.trigger().value.tick, outcome);
    jobs.complete(1, "failed");
    run("succeeded");
    expect(jobs.health()).toBe("ok");
    for (let count = 0; count < 10; count++) run("failed");
    expect([jobs.health(), jobs.start(1).error.kind]).toEqual(["failing", "tickTaken"]);
    jobs.complete(2);
    expect(jobs.health()).toBe("ok");
  });
});

describe("the controls", () => {
  const controls = ["pause", "trigger", "cancel", "resume"];

  test("need `break` and a job, and those that change something are audited", () => {
    const jobs = new Jobs();
    for (const control of controls) expect(jobs[control]().error.kind).toBe("jobNotFound");
    jobs.as("app", ["acquire", "read"]);
    jobs.begin(1);
    for (const control of controls) expect(jobs[control]().error.verb).toBe("break");
    jobs.as("ops", ["break"]);
    jobs.pause("a");
    expect(jobs.pause("again").value).toMatchObject({ changed: false, paused: { reason: "a" } });
    jobs.trigger("b");
    jobs.cancel({ reason: "c" });
    jobs.resume();
    expect(jobs.resume("again").value).toEqual({ changed: false });
    expect(auditOf(jobs)).toEqual([
      "jobPaused a",
      `jobTriggered ${t0 + 1} b`,
      `jobCancelled ${t0 + 1} c`,
      "jobCancelled 1 c",
      "jobResumed",
    ]);
    jobs.expectCounted();
  });

  test("audit a tick once if its interrupted run and its retry are cancelled together", () => {
    const jobs = new Jobs();
    jobs.begin(1, { attemptsMax: 3 });
    jobs.crash();
    jobs.retry();
    jobs.as("ops", ["break"]);
    expect(jobs.cancel().value).toMatchObject({ run: { tick: 1 }, withdrawn: [1] });
    expect(auditOf(jobs)).toEqual(["jobCancelled 1"]);
  });

  test("stop a job in a full store, which takes no trigger", () => {
    const jobs = new Jobs();
    jobs.begin(...at(0));
    jobs.fill();
    expect([jobs.pause("why").ok, jobs.cancel().ok]).toEqual([true, true]);
    expect(jobs.start(...at(1)).error.skipped).toBe("paused");
    expect([jobs.trigger().error.kind, jobs.resume().ok]).toEqual(["quotaExceeded", true]);
    expect(readMeta(jobs.tables).jobCount).toBe(1);
  });
});
