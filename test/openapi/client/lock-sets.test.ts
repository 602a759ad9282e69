import { describe, expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { json, problem } from "./fake-node.ts";
import {
  afterSuspend,
  delayed,
  grant,
  queued,
  silence,
  success,
  terms,
  waiting,
  withScript,
} from "./lock-script.ts";

const names = ["a", "b", "c"];
const fences = { a: 11, b: 12, c: 13 };
const lockOf = (name: string) => ({ name, fence: fences[name] });
const grantOf = (granted: string[]) =>
  json(200, { storeId: "s1", leaseId: "l7", ...terms, locks: granted.map(lockOf) });

describe("a set of locks", () => {
  test("names each lock once, and without a wait sends nothing that an older node rejects", async () => {
    const { locks, finish, requests } = withScript({ acquire: [grantOf(names)] });
    const hold = await unwrap(finish(locks.acquireAll(["a", "b", "a", "c"], terms)));
    expect([hold.name, hold.fence, Object.fromEntries(hold.fences)]).toEqual(["a", 11, fences]);
    expect(requests.map(({ query, body }) => [query, body])).toEqual([
      [{}, { names, ttlMs: 15_000, owner: "me" }],
    ]);
  });

  test("waits in long polls, and keeps its position if a node lags", async () => {
    const acquire = [queued(), problem(503, "upgrade_in_progress"), grantOf(names)];
    const { locks, finish, requests } = withScript({ acquire });
    await unwrap(finish(locks.acquireAll(names, waiting)));
    expect(requests.map(({ query, body }) => `${query.holdMs} ${body.waitMs}`)).toEqual([
      "0 60000",
      "7500 60000",
      "7500 60000",
    ]);
  });

  test.each([
    ["bad_response", grantOf([]), waiting],
    ["wait_timeout", problem(409, "wait_timeout"), waiting],
    ["invalid_request", problem(400, "invalid_request"), terms],
  ])("fails with %s after one request", async (code, response, options) => {
    const { locks, finish, actions } = withScript({ acquire: [response] });
    const { error } = await finish(locks.acquireAll(names, options));
    expect([error.code, actions()]).toEqual([code, "acquire"]);
  });

  test.each([{ limit: 2 }, { reentryKey: "r" }, { lockDelayMs: 1 }])(
    "cannot be used with %o",
    async (option) => {
      const used = withScript().locks.using(names, { ...terms, ...option }, () => 1);
      await expect(used).rejects.toThrow(`${Object.keys(option)} only with a single name`);
    },
  );

  test.each(names)("is released only after a write that its lock %s guards", async (name) => {
    const { client, finish, timesOf } = withScript({
      acquire: [grantOf(names)],
      k: [delayed(700, success())],
    });
    const write = () => void client.config.put("k", 1, { guard: lockOf(name) });
    await unwrap(finish(client.locks.using(names, terms, write)));
    expect(timesOf("release")).toEqual([700]);
  });
});

describe("in a cluster that cannot queue a set, the client", () => {
  const tooOld = problem(503, "upgrade_in_progress");
  const held = (name?: string) => problem(409, "lock_held", { name });
  const untilB = [tooOld, held("b"), grant(lockOf("b"))];

  test.each(["upgrade_in_progress", "invalid_request"])(
    "takes a free set without a wait after %s",
    async (code) => {
      const { locks, finish, requests } = withScript({
        acquire: [problem(400, code), grantOf(names)],
      });
      await unwrap(finish(locks.acquireAll(names, waiting)));
      expect(requests.map(({ body }) => body.waitMs)).toEqual([60_000, undefined]);
    },
  );

  test.each(names)(
    "waits for the taken lock %s, and adds the others to its lease",
    async (taken) => {
      const others = names.filter((name) => name !== taken);
      const acquire = [tooOld, delayed(400, held(taken)), grant(lockOf(taken)), grantOf(others)];
      const { locks, finish, requests } = withScript({ acquire });
      const hold = await unwrap(finish(locks.acquireAll(names, waiting)));
      expect(Object.fromEntries(hold.fences)).toEqual(fences);
      expect(requests.slice(2).map(({ path, body }) => [path, body])).toEqual([
        [`/v1/locks/${taken}/acquire`, { ttlMs: 15_000, waitMs: 59_600, owner: "me" }],
        ["/v1/acquire", { names: others, leaseId: "l7", owner: "me" }],
      ]);
    },
  );

  test("adds nothing to a set of one lock", async () => {
    const { locks, finish, requests } = withScript({ acquire: untilB });
    const hold = await unwrap(finish(locks.acquireAll(["b"], waiting)));
    expect([[...hold.fences], requests.length]).toEqual([[["b", 12]], 3]);
  });

  test.each([
    ["c", "that one is taken", held("c")],
    ["a", "the taken one is not named", held()],
    ["a", "its lease has ended", problem(404, "lease_not_found")],
  ])("releases its lock, pauses and waits for %s if %s", async (next, _, failure) => {
    const { locks, finish, requests } = withScript({
      acquire: [...untilB, failure, problem(409, "wait_cancelled")],
    });
    expect((await finish(locks.acquireAll(names, waiting))).error.code).toBe("wait_cancelled");
    expect(requests.slice(4).map(({ atMs, path }) => `${atMs} ${path}`)).toEqual([
      "0 /v1/locks/b/release",
      `100 /v1/locks/${next}/acquire`,
    ]);
  });

  test("times out when its wait ends between two rounds", async () => {
    const { locks, finish, nowMs } = withScript({ acquire: [...untilB, held("c")] });
    const { error } = await finish(locks.acquireAll(names, { ...terms, waitMs: 70 }));
    expect(error).toMatchObject({
      type: "urn:keyhold:problem:wait_timeout",
      code: "wait_timeout",
      status: 409,
      detail: expect.stringMatching(/lock_held$/),
    });
    expect(nowMs()).toBe(70);
  });

  test.each([
    ["permission_denied", problem(403, "permission_denied"), 0],
    ["bad_response", queued(), 0],
    ["lock_lost", afterSuspend(14_000, grantOf(["a", "c"])), 0],
    ["outcome_unknown", silence, 10_000],
  ])("releases its lock if adding the others ends in %s", async (code, step, atMs) => {
    const { locks, finish, timesOf } = withScript({ acquire: [...untilB, step] });
    const { error } = await finish(locks.acquireAll(names, waiting));
    expect([error.code, timesOf("release")]).toEqual([code, [atMs]]);
  });

  test("has one deadline for all its requests", async () => {
    const acquire = [tooOld, held("b"), delayed(2_000, grant(lockOf("b"))), silence];
    const { locks, finish, nowMs } = withScript({ acquire, release: [silence] });
    const { error } = await finish(locks.acquireAll(names, { ...terms, waitMs: 1_000 }));
    expect([error.code, nowMs()]).toEqual(["outcome_unknown", 11_000]);
  });

  test.each([
    ["pauses", held("c")],
    ["adds the others", silence],
  ])("can be aborted while it %s", async (_, step) => {
    const { locks, finish, abortIn, nowMs, sent } = withScript({ acquire: [...untilB, step] });
    const { error } = await finish(locks.acquireAll(names, { ...waiting, signal: abortIn(30) }));
    expect([error.code, nowMs(), sent("release").length]).toEqual(["aborted", 30, 1]);
  });
});
