// What the work, a fenced store and the cluster see when a hold ends.
import { describe, expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { fencingOf } from "../../../openapi/client/locks/fences.ts";
import { problem } from "./fake-node.ts";
import { delayed, silence, success, terms, token, withScript } from "./lock-script.ts";

const broken = { name: "x", by: "ann", reason: null };
const noLeader = problem(503, "no_leader");

describe("a fenced store", () => {
  test.each([
    [{}, undefined],
    [{ limit: 1 }, undefined],
    [{ limit: 2 }, expect.stringContaining("cannot fence x: it is a shared lock")],
  ])("objects to a hold with %o only if it is shared", async (options, objection) => {
    expect(fencingOf(await withScript().acquire(options)).objection).toEqual(objection);
  });

  test("gets every fencing token of a hold from another process, unless JSON has dropped some", () => {
    const { storeId, fences, loss } = fencingOf({ ...token, fences: new Map([["y", 8]]) });
    expect([storeId, Object.fromEntries(fences), loss()]).toEqual([
      "s1",
      { x: 7, y: 8 },
      undefined,
    ]);
    expect([...fencingOf(token).fences]).toEqual([["x", 7]]);
    expect(() => fencingOf({ ...token, fences: {} })).toThrow("must be a Map");
  });

  const causes = {
    nothing: () => {},
    "a release": (hold) => void hold.release(),
    "a handover": (hold) => hold.handOver(),
    "a break": (hold) => hold.verify(),
    "a shutdown": (_, client) => void client.shutdown(),
    "a close": (_, client) => client.close(),
  };

  test.each([
    [["nothing"], 13_499, undefined],
    [["nothing"], 13_500, "expired"],
    [["a release"], 20_000, undefined],
    [["a handover"], 20_000, undefined],
    [["a break"], 0, "notHolder"],
    [["a break", "a release"], 0, "notHolder"],
    [["a shutdown"], 13_499, undefined],
    [["a shutdown", "a release"], 20_000, undefined],
    [["a close"], 14_999, undefined],
    [["a close"], 15_000, "closed"],
  ])("after %j and a pause of %i ms finds the loss %s", async (events, pauseMs, reason) => {
    const { client, clock, acquire } = withScript({ verify: [problem(409, "not_holder")] });
    const hold = await acquire();
    for (const event of events) await causes[event](hold, client);
    clock.skip(pauseMs);
    expect(fencingOf(hold).loss()?.reason).toBe(reason);
  });
});

describe("work under a lock", () => {
  test.each([
    ["its fence", undefined, (hold) => hold.fence],
    ["its signal", "closed", (hold) => hold.signal],
    ["its state", "closed", (hold) => hold.state],
    ["its remaining time", "closed", (hold) => hold.remainingMs()],
    ["its changes", "closed", (hold) => hold.onState(() => {})],
  ])("that has looked at %s ends in a shutdown with the loss %s", async (_, reason, look) => {
    const { client, finish } = withScript();
    const used = client.locks.using("x", terms, (hold) => {
      look(hold);
      void client.shutdown();
    });
    expect((await finish(used)).error?.reason).toBe(reason);
  });

  test("has no time left in a shutdown, and gets no further events", async () => {
    const releaseAsked = { name: "x", fence: 7, revision: 9 };
    const { client, run, actions } = withScript({ keepalive: [success({ releaseAsked })] });
    const seen = [];
    await client.locks.using("x", terms, async (hold) => {
      hold.onState((state) => seen.push(state));
      hold.onReleaseAsked((asked) => seen.push(asked));
      void client.shutdown();
      await run(6_000);
      seen.push(hold.remainingMs(), hold.whyNotRenewed());
    });
    expect([seen, actions()]).toEqual([
      ["lost", 0, "the client was closed"],
      "acquire keepalive release",
    ]);
  });

  test("fails if its process was paused past the deadline, although no timer has run", async () => {
    const { locks, clock, finish } = withScript();
    const { error } = await finish(locks.using("x", terms, () => clock.skip(13_500)));
    expect(error).toMatchObject({
      reason: "expired",
      detail: expect.stringMatching(/busy or paused$/),
    });
  });

  test("may release the lock itself", async () => {
    const { locks, finish, actions } = withScript();
    const used = locks.using("x", terms, async (hold) => (await hold.release()).ok);
    expect([await unwrap(finish(used)), actions()]).toEqual([true, "acquire release"]);
  });

  test("keeps its own exception although the lock is lost", async () => {
    const { locks, clock, finish } = withScript();
    const used = locks.using("x", terms, () => {
      clock.skip(13_500);
      throw new RangeError("its own");
    });
    await expect(finish(used)).rejects.toThrow("its own");
  });

  test("fails if only its release reveals a break", async () => {
    const { locks, finish } = withScript({ release: [problem(409, "not_holder", { broken })] });
    expect((await finish(locks.using("x", terms, () => "paid"))).error).toMatchObject({
      code: "lock_lost",
      reason: "notHolder",
      detail: "the lock x was broken by ann",
      fence: 7,
      broken,
      result: "paid",
    });
  });

  test("whose signal aborts waits for its release for only 250 ms, and a shutdown to the end", async () => {
    const { client, finish, abortIn, nowMs } = withScript({ release: [delayed(900, success())] });
    const used = client.locks.using("x", { ...terms, signal: abortIn(100) }, () => "paid");
    expect([await unwrap(finish(used)), nowMs()]).toEqual(["paid", 350]);
    await finish(client.shutdown());
    expect(nowMs()).toBe(900);
  });
});

describe("a release", () => {
  test.each([
    ["its hold", (hold) => ({ guard: hold }), [6_000], [5_000]],
    ["its lease", ({ leaseId }) => ({ leaseId }), [6_000], [5_000]],
    ["another hold of the lock", () => ({ guard: { name: "x", fence: 6 } }), [4_000], []],
    ["another lease", () => ({ leaseId: "l6" }), [4_000], []],
    ["nothing", () => ({}), [4_000], []],
  ])(
    "waits and renews only for a write that needs it (%s)",
    async (_, optionsOf, releases, renewals) => {
      const { client, acquire, run, timesOf } = withScript({ k: [delayed(2_000, success())] });
      const hold = await acquire();
      await run(4_000);
      void client.config.put("k", 1, optionsOf(hold));
      await run(0);
      void hold.release();
      await run(10_000);
      expect([timesOf("release"), timesOf("keepalive")]).toEqual([releases, renewals]);
    },
  );

  test("that has failed twice is continued in the background only once", async () => {
    const release = [noLeader, noLeader, noLeader, success()];
    const { acquire, finish, run, timesOf } = withScript(
      { release },
      { retry: { attemptsMax: 1 } },
    );
    const hold = await acquire();
    for (let call = 0; call < 2; call++) await finish(hold.release());
    await run(5_000);
    expect(timesOf("release")).toEqual([0, 0, 0, 1_000]);
  });

  test("is not sent again after store_changed", async () => {
    const { acquire, finish, actions } = withScript({ release: [problem(412, "store_changed")] });
    const hold = await acquire();
    for (let call = 0; call < 2; call++) await finish(hold.release());
    expect(actions()).toBe("acquire release");
  });
});

test.each(["verify", "release"])(
  "hold.%s rejects an unknown option, and keeps the hold",
  async (method) => {
    const { acquire, finish } = withScript();
    const hold = await acquire();
    await expect(hold[method]({ ttlMs: 1 })).rejects.toThrow(
      `hold.${method} does not support the option "ttlMs"`,
    );
    expect(hold.state).toBe("held");
    expect(await finish(hold[method]({ timeoutMs: 100 }))).toMatchObject({ ok: true });
  },
);

test("a verify that fails for another cause leaves the hold alone", async () => {
  const { acquire, finish } = withScript({ verify: [silence] });
  const hold = await acquire();
  const { error } = await finish(hold.verify({ timeoutMs: 100 }));
  expect([error.code, hold.state]).toEqual(["unreachable", "held"]);
});

test.each([
  ["verify", { detail: "the lock x was broken by ann", broken }],
  ["release", { detail: "the hold was released" }],
])("a hold that %s has ended cannot be handed over, and says why", async (method, why) => {
  const { acquire, finish } = withScript({ verify: [problem(409, "not_holder", { broken })] });
  const hold = await acquire();
  await finish(hold[method]());
  expect(hold.handOver().error).toEqual({
    code: "lock_lost",
    reason: "notHolder",
    fence: 7,
    ...why,
  });
});
