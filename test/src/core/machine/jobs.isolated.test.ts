import { describe, expect, test, vi } from "vitest";
import { readLock } from "../../../../src/core/machine/locks/locks.ts";
import { hasUsableTarget } from "../../../../src/core/machine/reads/lookups.ts";
import { restoreState } from "../../../../src/core/machine/restore.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { hour, hourly, Jobs, key, minute, t0 } from "./job-fixture.ts";
import { bytes, MachineFixture, make } from "./machine-fixture.ts";
import { answer } from "./questions.ts";

// Small enough for a test to reach.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  jobsMax: 3,
}));

describe("a start", () => {
  test("takes the lock, and its finish frees it", () => {
    const jobs = new Jobs();
    const run = jobs.begin(1, { owner: "a" });
    expect(jobs.run(make.acquire("j")).error.holder).toMatchObject({ fence: 1, owner: "a" });
    expect(jobs.advance(40).finish(run, "failed", "boom").value).toEqual({ tick: 1, attempt: 1 });
    expect(jobs.told()).toEqual([
      "1 leaseGranted",
      "1 lockGranted",
      "2 lockReleased",
      "2 leaseEnded",
    ]);
    expect(jobs.job().runs).toEqual([
      {
        tick: 1,
        attempt: 1,
        fence: 1,
        owner: "a",
        startedAtMs: t0,
        endedAtMs: t0 + 40,
        timeLimitMs: null,
        outcome: "failed",
        error: "boom",
      },
    ]);
    expect([...jobs.tables.range("config", {})]).toEqual([]);
    jobs.expectCounted();
  });

  test("distinguishes a tick that is taken, one that is blocked and one that is behind", () => {
    const jobs = new Jobs();
    jobs.complete(10);
    jobs.begin(20);
    const errorOf = (tick) => {
      const { kind, tick: highest, run } = jobs.start(tick).error;
      return [kind, highest, run.tick, run.outcome];
    };
    expect([10, 15, 20, 30].map(errorOf)).toEqual([
      ["tickTaken", 20, 10, "succeeded"],
      ["tickBehind", 20, 20, "running"],
      ["tickTaken", 20, 20, "running"],
      ["jobBlocked", 20, 20, "running"],
    ]);
  });

  test("is blocked by another holder and by a lock-delay, and leaves its tick free", () => {
    const jobs = new Jobs();
    jobs.do(make.acquire("j", { limit: 2 }));
    expect(jobs.start(1, { attemptsMax: 3 }).error).toEqual({
      kind: "jobBlocked",
      tick: null,
      run: null,
    });
    jobs.crash();
    expect(jobs.begin(1, { lockDelayMs: 500 })).toMatchObject({ attempt: 1, missed: 0 });
    jobs.crash();
    expect(jobs.start(2).error).toEqual({ kind: "jobBlocked", tick: 1, run: null });
    expect(jobs.advance(501).start(2).ok).toBe(true);
  });

  test("repeats an interrupted tick only as often as its caller allows", () => {
    const jobs = new Jobs();
    jobs.begin(1);
    expect(jobs.start(1, { attemptsMax: 3 }).error.run.outcome).toBe("running");
    jobs.crash();
    expect(jobs.start(1).error).toMatchObject({
      kind: "tickTaken",
      run: { outcome: "interrupted" },
    });
    jobs.complete(1, "interrupted", { attemptsMax: 3 });
    jobs.begin(1, { attemptsMax: 3 });
    jobs.do(make.breakLock("j"));
    expect(jobs.start(1, { attemptsMax: 3 }).error.kind).toBe("tickTaken");
    expect(jobs.outcomes()).toEqual(["1.3 interrupted", "1.2 interrupted", "1.1 interrupted"]);
    jobs.complete(2);
    expect(jobs.start(1, { attemptsMax: 9 }).error.kind).toBe("tickTaken");

    // Only the highest tick repeats, even if another ran last. Only its own attempts count.
    jobs.complete(3, "interrupted");
    jobs.retry(1);
    jobs.complete(1, "interrupted");
    expect(jobs.start(1, { attemptsMax: 9 }).error?.kind).toBe("tickTaken");
    expect(jobs.begin(3, { attemptsMax: 2 }).attempt).toBe(2);
  });

  test.each(["succeeded", "failed", "timedOut"])("does not make up a tick that %s", (outcome) => {
    const jobs = new Jobs();
    jobs.complete(1, outcome);
    expect(jobs.start(1, { attemptsMax: 3 }).error.kind).toBe("tickTaken");
  });

  test("counts the ticks that were blocked, that its caller reports, or that were due", () => {
    const jobs = new Jobs();
    const run = jobs.begin(1);
    for (const tick of [2, 2, 3, 4, 3]) jobs.start(tick);
    jobs.finish(run);
    const missedBy = (tick, more) => {
      const started = jobs.begin(tick, more);
      jobs.finish(started);
      return started.missed;
    };
    expect([
      missedBy(4),
      missedBy(10, { missed: { after: 4, count: 5 } }),
      missedBy(11, { missed: { after: 4, count: 6 }, schedule: hourly(12) }),
      missedBy(12, { schedule: hourly(13) }),
      missedBy(20, { schedule: hourly(21) }),
    ]).toEqual([2, 5, 0, 0, 1]);
    expect(jobs.job().missed).toBe(8);
  });
});

describe("a success that is recorded after the next attempt has started", () => {
  const again = { attemptsMax: 3 };
  function lateSuccess(jobs = new Jobs()) {
    const first = jobs.begin(1);
    jobs.crash();
    const second = jobs.begin(1, again);
    jobs.finish(first);
    return { jobs, second };
  }

  test.each(["expires", "interrupted", "failed"])("settles its tick: that one %s", (end) => {
    const { jobs, second } = lateSuccess();
    if (end === "expires") jobs.crash();
    else jobs.finish(second, end);
    expect(jobs.health()).toBe("ok");
    expect(jobs.start(1, again).error?.run).toMatchObject({ attempt: 1, outcome: "succeeded" });
    expect(jobs.retry().error.kind).toBe("runConflict");
    expect(jobs.once(1, { attempt: 3 }).error).toBe("revisionMismatch");
    jobs.expectCounted();
  });

  test("stays in the record for as long as that attempt", () => {
    const { jobs } = lateSuccess();
    jobs.crash();
    for (let tick = 2; tick <= 11; tick++) {
      jobs.complete(tick);
      expect(jobs.retry(1).error?.kind).toBe(tick < 11 ? "runConflict" : "runNotFound");
    }
  });

  test("counts from cluster version 9 on, even against a retry from before", () => {
    const { jobs } = lateSuccess(new Jobs(undefined, 8));
    jobs.crash();
    expect(jobs.retry().ok).toBe(true);
    jobs.apply({ kind: "clusterVersion", version: 9 });
    expect(jobs.start(1, again).error?.kind).toBe("tickTaken");
    expect(jobs.waiting()).toEqual([]);
  });
});

describe("a finish", () => {
  test.each([
    [8, [undefined, undefined]],
    [9, [false, true]],
  ])("at cluster version %i marks a lost lock and a handover as %j", (version, expected) => {
    const jobs = new Jobs(undefined, version);
    jobs.complete(1, "interrupted");
    const lost = jobs.begin(2);
    jobs.crash();
    jobs.finish(lost, "interrupted");
    expect(jobs.job().runs.map((run) => run.handedOver)).toEqual(expected);
  });

  test("is recorded after the lease has expired, and leaves the next holder alone", () => {
    const jobs = new Jobs();
    const first = jobs.begin(1);
    jobs.crash();
    jobs.begin(2);
    expect(jobs.outcomes()).toEqual(["2.1 running", "1.1 interrupted"]);
    expect(jobs.finish(first).ok).toBe(true);
    expect(jobs.outcomes()).toEqual(["2.1 running", "1.1 succeeded"]);
  });

  test("can be repeated but not changed, and needs a known run", () => {
    const jobs = new Jobs();
    expect(jobs.finish({ fence: 1 }).error.kind).toBe("jobNotFound");
    const run = jobs.begin(1);
    jobs.finish(run, "failed", "a secret");
    expect(jobs.finish(run, "failed").ok).toBe(true);
    expect(jobs.finish(run).error).toMatchObject({
      kind: "runConflict",
      run: { outcome: "failed", error: null },
    });
    expect(jobs.finish({ fence: 99 }).error.kind).toBe("runNotFound");
  });

  test("is for the principal that started the run", () => {
    const jobs = new Jobs();
    jobs.as("ann", ["acquire"]);
    const run = jobs.begin(1);
    jobs.as("bob", ["acquire", "break"]);
    expect(jobs.finish(run).error.kind).toBe("runNotFound");
    jobs.as("ann", ["acquire"]);
    expect(jobs.finish(run).ok).toBe(true);
  });
});

describe("a retry", () => {
  test("lets an earlier tick start exactly once more, and rules out no less than before", () => {
    const jobs = new Jobs();
    jobs.complete(1, "failed");
    jobs.complete(3);
    for (let attempt = 2; attempt <= 15; attempt++) {
      expect(jobs.retry(1).value).toEqual({ tick: 1 });
      expect(jobs.start(3).error?.kind).toBe("tickTaken");
      jobs.complete(1, "timedOut");
      expect(jobs.start(1).error.run.attempt).toBe(attempt);
    }
    expect(jobs.job()).toMatchObject({ tick: 3, requests: [], runs: { length: 10 } });
    expect([2, 3].map((tick) => jobs.start(tick).error.kind)).toEqual(["tickBehind", "tickTaken"]);
    jobs.expectCounted();
  });

  test("is rejected for a run that is in progress, succeeded or is unknown", () => {
    const jobs = new Jobs();
    expect(jobs.retry().error.kind).toBe("jobNotFound");
    const run = jobs.begin(1);
    expect(jobs.retry().error.kind).toBe("runConflict");
    jobs.finish(run);
    expect([jobs.retry().error.kind, jobs.retry(2).error.kind]).toEqual([
      "runConflict",
      "runNotFound",
    ]);
  });

  test("takes no lock, and does not disturb a run", () => {
    const jobs = new Jobs();
    jobs.complete(1, "failed");
    jobs.retry();
    expect(jobs.told(3)).toEqual([]);
    jobs.begin(2);
    jobs.retry(1);
    expect([jobs.revision, jobs.start(1).error.kind]).toEqual([3, "jobBlocked"]);
    expect(jobs.job().requests).toMatchObject([{ kind: "retry", tick: 1, by: null, atMs: t0 }]);
  });

  test("outlasts the success of another tick", () => {
    const jobs = new Jobs();
    jobs.complete(1, "failed");
    jobs.retry();
    jobs.complete(2);
    expect(jobs.start(1).ok).toBe(true);
  });

  test("lapses when the run turns out to have succeeded, but not when it leaves the last runs", () => {
    const jobs = new Jobs();
    const run = jobs.begin(1);
    jobs.crash();
    jobs.retry();
    jobs.finish(run);
    expect(jobs.start(1).error.kind).toBe("tickTaken");
    jobs.complete(2, "failed");
    jobs.retry();
    for (let tick = 3; tick <= 12; tick++) jobs.complete(tick);
    expect([jobs.waiting(), jobs.begin(2).attempt]).toEqual([[2], 2]);
  });
});

describe("a record", () => {
  test("is removed only between runs, and removals and retries need `break` and are audited", () => {
    const jobs = new Jobs();
    jobs.as("app", ["acquire"]);
    jobs.begin(1);
    expect([jobs.remove().error.verb, jobs.retry().error.verb]).toEqual(["break", "break"]);
    jobs.as("ops", ["break"]);
    expect(jobs.remove().error.kind).toBe("jobBlocked");
    jobs.crash();
    jobs.retry();
    expect([jobs.remove().ok, jobs.job(), jobs.remove().error.kind]).toEqual([
      true,
      null,
      "jobNotFound",
    ]);
    const all = { before: null, after: null, principal: "ops", action: null, limit: 9 };
    expect(answer(jobs.tables, { kind: "auditList", ...all }).value.items).toMatchObject([
      { action: "jobDeleted", target: "j" },
      { action: "jobRetried", target: "j", about: ["1"] },
    ]);
    jobs.expectCounted();
  });

  test("is listed only for callers that may read its lock", () => {
    const jobs = new Jobs();
    for (const name of ["i", "j", "k"]) jobs.schedule(hourly(1), name);
    const caller = jobs.as("ann", ["read"]);
    const list = { kind: "jobList", prefix: "", after: null, limit: 9 };
    expect(answer(jobs.tables, list, { caller }).value.items).toMatchObject([{ name: "j" }]);
    expect(answer(jobs.tables, { kind: "job", name: "k" }, { caller }).error.verb).toBe("read");
  });

  test("counts toward a limit, which stops no existing job", () => {
    const jobs = new Jobs();
    for (const name of ["a", "b", "c"]) jobs.schedule(hourly(1), name);
    const full = { kind: "limitReached", limit: "jobs", max: 3 };
    expect([jobs.schedule(hourly(1)).error, jobs.start(1).error]).toEqual([full, full]);
    expect(jobs.revision).toBe(0);
    jobs.do(make.startJob("a", 1));
    jobs.remove("b");
    expect(jobs.start(1).ok).toBe(true);
  });

  test("does not grow in a full store, where a run can still end with a long error", () => {
    const jobs = new Jobs();
    const run = jobs.begin(1, { schedule: hourly(2) });
    jobs.fill();
    const present = () => readMeta(jobs.tables).usedBytes - readMeta(jobs.tables).pastBytes;
    const before = present();
    expect(jobs.finish(run, "failed", "x".repeat(512)).ok).toBe(true);
    expect(present()).toBeLessThan(before);
    expect(jobs.start(2).error.kind).toBe("quotaExceeded");
    expect(jobs.schedule(hourly(1), "other").error.kind).toBe("quotaExceeded");
    expect([jobs.schedule(hourly(3)).ok, jobs.start(1).error.kind]).toEqual([true, "tickTaken"]);
    expect(jobs.remove().ok).toBe(true);
  });

  test("survives a restore, which interrupts its run", () => {
    const jobs = new Jobs();
    jobs.complete(1);
    jobs.begin(2);
    const store = { storeId: "new", membership: {}, instances: {}, revision: 900, wallTimeMs: 5 };
    for (const _ of restoreState(jobs.tables, { ...store, delaysLocks: false }));
    jobs.tables.put("meta", "state", { ...readMeta(jobs.tables), appliedTerm: 1 });
    expect(jobs.outcomes()).toEqual(["2.1 interrupted", "1.1 succeeded"]);
    expect([jobs.start(2).error.kind, jobs.begin(3).fence]).toEqual(["tickTaken", 901]);
  });
});

describe("a job's health", () => {
  test("is overdue a minute after its due time, which a restarted scheduler does not postpone", () => {
    const jobs = new Jobs();
    expect(jobs.schedule(hourly(t0 + hour)).value.created).toBe(true);
    expect(jobs.schedule(hourly(t0 + 2 * hour)).value).toMatchObject({
      created: false,
      nextTick: t0 + hour,
    });
    expect([jobs.health(t0 + hour + minute), jobs.health(t0 + hour + minute + 1)]).toEqual([
      "ok",
      "overdue",
    ]);
    jobs.schedule({ ...hourly(t0 + 2 * hour), timeZone: "Asia/Tokyo" });
    expect(jobs.health(t0 + 2 * hour)).toBe("ok");
  });

  test.each([
    ["its time limit", { timeLimitMs: 5 * hour, schedule: hourly(t0 + hour) }, 5 * hour],
    ["the next tick", { schedule: hourly(t0 + hour) }, hour],
  ])("is hung a minute after %s", (_, terms, afterMs) => {
    const jobs = new Jobs();
    jobs.begin(t0, terms);
    const endMs = t0 + afterMs + minute;
    expect([jobs.health(endMs), jobs.health(endMs + 1)]).toEqual(["ok", "hung"]);
  });

  test("shows a blocked tick without a schedule, until a later one starts", () => {
    const jobs = new Jobs();
    const run = jobs.begin(1);
    const healths = [jobs.health(t0 + hour)];
    jobs.start(2);
    healths.push(jobs.health(t0 + hour));
    jobs.finish(run);
    healths.push(jobs.health(t0 + hour));
    jobs.complete(3);
    expect([...healths, jobs.health(t0 + hour)]).toEqual(["ok", "hung", "overdue", "ok"]);
  });

  test.each(["failed", "timedOut", "interrupted"])(
    "is failing from a run that %s to a success",
    (outcome) => {
      const jobs = new Jobs();
      jobs.complete(1, outcome);
      const run = jobs.begin(2);
      expect(jobs.health(t0)).toBe("failing");
      jobs.finish(run);
      expect(jobs.job()).toMatchObject({ health: "ok", healthDetail: null });
    },
  );

  test("advises a retry only while no attempt is running", () => {
    const jobs = new Jobs();
    jobs.complete(t0, "failed");
    expect(jobs.job().healthDetail).toContain("retry it");
    jobs.retry();
    jobs.begin(t0);
    expect(jobs.job().healthDetail).toMatch(
      / failed\. Attempt 2 of tick \d{4}-\S+Z is running now\.$/,
    );
  });

  test("is ahead after a tick from a wrong clock, and removing the job lets it run again", () => {
    const jobs = new Jobs();
    jobs.complete(t0 + 999 * hour, "succeeded", { schedule: hourly(t0 + 1000 * hour) });
    const now = { schedule: hourly(t0 + hour) };
    expect([jobs.start(t0, now).error.kind, jobs.health(t0)]).toEqual(["tickBehind", "ahead"]);
    jobs.remove();
    expect([jobs.start(t0, now).ok, jobs.health(t0)]).toEqual([true, "ok"]);
  });
});

describe("beside `locks.once`", () => {
  test("a job honours and updates the key with the lock's permission alone", () => {
    const jobs = new Jobs();
    jobs.once(1).end();
    jobs.as("app", ["acquire"]);
    expect(jobs.start(1).error).toMatchObject({
      kind: "tickTaken",
      run: { outcome: "succeeded", owner: null },
    });
    const run = jobs.begin(2, { owner: "text of the caller" });
    expect([run.legacyKey, jobs.legacy().outcome]).toEqual([key, "started"]);
    jobs.advance(7).finish(run, "timedOut", "more text");
    expect(jobs.legacy()).toEqual({
      tick: 2,
      attempt: 1,
      owner: null,
      fence: run.fence,
      startedAt: "2023-11-14T22:13:20.000Z",
      endedAt: "2023-11-14T22:13:20.007Z",
      outcome: "failed",
    });
    jobs.expectCounted();
  });

  test("old code cannot claim a tick of the job, although it finds no key", () => {
    const jobs = new Jobs();
    jobs.complete(2);
    const errors = [jobs.once(1), jobs.once(2), jobs.once(2, { attempt: 2 })].map(
      ({ error }) => error,
    );
    expect(errors).toEqual(["revisionMismatch", "revisionMismatch", "revisionMismatch"]);
    expect(jobs.once(3).error).toBeUndefined();
    expect(jobs.outcomes()).toEqual(["3.1 running", "2.1 succeeded"]);
  });

  test("old code can rerun an interrupted tick, and its outcome reaches the job", () => {
    const jobs = new Jobs();
    jobs.begin(1);
    jobs.crash();
    jobs.once(1, { attempt: 2 }).end("failed");
    expect(jobs.outcomes()).toEqual(["1.2 failed", "1.1 interrupted"]);
  });

  test("neither form repeats a tick after the key is pruned or rolled back", () => {
    const jobs = new Jobs();
    jobs.once(1).end();
    const old = make.put(key, JSON.stringify(jobs.legacy()));
    jobs.schedule(hourly(t0));
    jobs.once(2).end();
    for (const change of [make.remove(key), old]) {
      jobs.do(change);
      expect([jobs.start(2).error.kind, jobs.once(2).error]).toEqual([
        "tickTaken",
        "revisionMismatch",
      ]);
    }
  });

  test("a run of old code counts for the scheduled time at which it started", () => {
    const jobs = new Jobs();
    jobs.once(t0 - hour / 2).end();
    const tick = t0 + 1000;
    expect(jobs.start(tick, { schedule: hourly(tick + hour) }).error.kind).toBe("tickTaken");
    expect(jobs.job()).toMatchObject({ tick, schedule: { nextTick: tick + hour } });
    expect(jobs.start(tick + hour, { schedule: hourly(tick + 2 * hour) }).ok).toBe(true);
  });

  test("a late run of old code for one scheduled time does not count for the next", () => {
    const jobs = new Jobs();
    const tick = t0 + 1000;
    jobs.once(tick - hour).end();
    expect(jobs.start(tick, { schedule: hourly(tick + hour) }).ok).toBe(true);
  });

  test("the job's rerun of a run of old code counts for the same scheduled time", () => {
    const jobs = new Jobs();
    const oldTick = t0 - hour / 2;
    jobs.once(oldTick);
    jobs.crash();
    jobs.complete(oldTick, "succeeded", { attemptsMax: 3, schedule: hourly(t0) });
    expect(jobs.start(t0, { schedule: hourly(t0 + hour) }).error).toMatchObject({
      kind: "tickTaken",
      run: { attempt: 2, outcome: "succeeded" },
    });
  });

  test("old code's late rerun of a tick does not count for the next", () => {
    const jobs = new Jobs();
    jobs.begin(t0 - hour / 2);
    jobs.crash();
    jobs.once(t0 - hour / 2, { attempt: 2 }).end();
    expect(jobs.start(t0, { schedule: hourly(t0 + hour) }).ok).toBe(true);
  });

  test("a start time from a wrong clock claims no later tick", () => {
    const jobs = new Jobs();
    jobs.once(1, { startedAt: "2999-01-01T00:00:00.000Z" }).end();
    expect(jobs.start(t0 + hour, { schedule: hourly(t0 + 2 * hour) }).ok).toBe(true);
  });

  test.each([
    '{"tick":9,"password":"x"}',
    '{"tick":9,"attempt":1,"fence":1,"outcome":"other"}',
    '{"tick":"9","attempt":1,"fence":1,"outcome":"started"}',
    "null",
    "text",
  ])("the value %s is neither read nor replaced", (text) => {
    const jobs = new Jobs();
    jobs.do(make.put(key, text));
    jobs.complete(1);
    expect([jobs.job().legacyKey, jobs.tables.get("config", key).value]).toEqual([
      null,
      bytes(text),
    ]);
  });

  test.each([
    ["approval", "_policies/j/", '{"approvalRequired":true}'],
    ["a schema", "_schemas/j/", "{}"],
    ["a schema for all keys", "_schemas/", "{}"],
  ])("a key under %s is honoured but not written", (_, rule, text) => {
    const jobs = new Jobs();
    jobs.once(1).end();
    jobs.do(make.put(rule, text));
    expect(jobs.start(1).error.kind).toBe("tickTaken");
    jobs.complete(2);
    expect(jobs.legacy().tick).toBe(1);
  });

  test("a config write cannot forge the outcome of the job's own run", () => {
    const jobs = new Jobs();
    const { fence } = jobs.begin(1);
    jobs.do(make.put(key, JSON.stringify({ tick: 1, attempt: 1, fence, outcome: "succeeded" })));
    expect(jobs.outcomes()).toEqual(["1.1 running"]);
  });
});

test.each([
  [{ tick: 6 }, true],
  [{ attempt: 2 }, true],
  [{}, false],
  [{ tick: 4, attempt: 2 }, false],
  [{ tick: 6, attempt: 0 }, false],
  [{ tick: 6, attempt: 2 ** 32 + 1 }, false],
  [{ tick: 6, fence: 0 }, false],
  [{ tick: 6, owner: "x".repeat(4_096) }, false],
])(
  "after tick 5, a run in the legacy key is adopted only if it is valid and later (%#)",
  (fields, isAdopted) => {
    const jobs = new Jobs();
    jobs.complete(5, "failed");
    jobs.do(
      make.put(
        key,
        JSON.stringify({ tick: 5, attempt: 1, fence: 99, outcome: "failed", ...fields }),
      ),
    );
    expect(jobs.outcomes()).toHaveLength(isAdopted ? 2 : 1);
  },
);

test("a full store records no retry", () => {
  const jobs = new Jobs();
  jobs.complete(1, "failed");
  jobs.fill();
  expect([jobs.retry().error?.kind, jobs.waiting()]).toEqual(["quotaExceeded", []]);
});

test("only the finish of one's own open run counts as a holder's write", () => {
  const jobs = new Jobs();
  jobs.as("ann", ["acquire"]);
  const run = jobs.begin(1);
  const isUsable = (principal, name = "j", fence = run.fence) =>
    hasUsableTarget(jobs.tables, make.finishJob(name, fence, "failed"), { principal, grants: [] });
  expect([
    isUsable("ann"),
    isUsable("bob"),
    isUsable("ann", "other"),
    isUsable("ann", "j", 99),
  ]).toEqual([true, false, false, false]);
  jobs.finish(run);
  expect(isUsable("ann")).toBe(false);
});

test.each([
  [5, 2, undefined],
  [5, 1, "revisionMismatch"],
  [4, 2, "revisionMismatch"],
])(
  "after tick 5 is interrupted, a claim of tick %i, attempt %i fails with %s",
  (tick, attempt, error) => {
    const jobs = new Jobs();
    jobs.begin(5);
    jobs.crash();
    expect(jobs.once(tick, { attempt }).error).toBe(error);
  },
);

test("a run that asks for no lock-delay holds its lock without one", () => {
  const machine = new MachineFixture();
  machine.do(make.startJob("j", 1, { lockDelayMs: 0 }));
  expect(readLock(machine.tables, "j").holders.map((hold) => hold.lockDelayMs)).toEqual([
    undefined,
  ]);
});
