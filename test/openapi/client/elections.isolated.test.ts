import { describe, expect, test } from "vitest";
import {
  type ElectionItem,
  KeyholdError,
  LockLostError,
  unwrap,
} from "../../../openapi/client/index.ts";
import { problem } from "./fake-node.ts";
import { observeLocks } from "./fake-watch-node.ts";
import {
  delayed,
  grant,
  queued,
  silence,
  success,
  terms,
  token,
  withScript,
} from "./lock-script.ts";
import { waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

const soon = { timeout: 10_000 };
const untilAborted = (signal: AbortSignal) =>
  new Promise<void>((resolve) =>
    signal.aborted ? resolve() : signal.addEventListener("abort", () => resolve()),
  );

test("one candidate leads at a time, and observers see each", async () => {
  const seen: string[] = [];
  const observing = new AbortController();
  const observer = (async () => {
    for await (const item of connect().elections.observe("e/one", { signal: observing.signal })) {
      seen.push(item.kind === "leader" ? (item.leader?.candidate ?? "nobody") : item.kind);
    }
  })();
  await expect.poll(() => seen, soon).toEqual(["nobody"]);
  const fences: number[] = [];
  const resign = new AbortController();
  const candidates = ["ada", "bob"].map((candidate) =>
    connect().elections.lead("e/one", { ttlMs: 5_000, candidate }, async (hold) => {
      fences.push(hold.fence);
      expect(await connect().elections.leader("e/one")).toEqual({
        ok: true,
        value: { candidate, fence: hold.fence },
      });
      if (fences.length === 1) await untilAborted(resign.signal);
      return candidate;
    }),
  );
  await expect.poll(() => fences.length, soon).toBe(1);
  resign.abort();
  const led = (await Promise.all(candidates)).map((result) =>
    result.ok ? result.value : result.error.code,
  );
  expect(led).toEqual(["ada", "bob"]);
  expect(fences[1]).toBeGreaterThan(fences[0] ?? Number.NaN);
  expect(await connect().elections.leader("e/one")).toEqual({ ok: true, value: null });
  // The observer may lag, and there is no leader before the first one or between the two.
  const leaders = () => seen.filter((name) => name !== "nobody").toSorted();
  await expect.poll(() => [leaders(), seen.at(-1)], soon).toEqual([["ada", "bob"], "nobody"]);
  observing.abort();
  await observer;
});

test("a leader whose lock is broken campaigns again", async () => {
  const client = connect();
  const stop = new AbortController();
  const fences: number[] = [];
  const leading = client.elections.lead(
    "e/broken",
    { ttlMs: 3_000, signal: stop.signal },
    async (hold) => {
      fences.push(hold.fence);
      await Promise.race([untilAborted(hold.signal), untilAborted(stop.signal)]);
      // Throws the way `fetch` does when its signal aborts.
      if (hold.signal.aborted) throw new Error("aborted", { cause: hold.signal.reason });
    },
  );
  await expect.poll(() => fences.length, soon).toBe(1);
  await connect.cluster().breakLock("e/broken");
  await expect.poll(() => fences.length, soon).toBe(2);
  stop.abort();
  expect((await leading).ok).toBe(true);
});

test("a cancelled candidacy is aborted, and a permanent error fails at once", async () => {
  const client = connect();
  await client.locks.acquire("e/taken", { ttlMs: 60_000 });
  const stop = new AbortController();
  const waiting = client.elections.lead("e/taken", { ttlMs: 5_000, signal: stop.signal }, () =>
    expect.unreachable("leads"),
  );
  await expect.poll(() => waitersOf(client, "e/taken"), soon).toBe(1);
  stop.abort();
  expect(await waiting).toMatchObject({ error: { code: "aborted" } });
  const refused = await client.elections.lead("a/../b", { ttlMs: 5_000 }, () =>
    expect.unreachable("leads"),
  );
  expect(refused).toMatchObject({ error: { code: "invalid_request" } });
});

test("an observer receives the error that ends its watch", async () => {
  const items: ElectionItem[] = [];
  for await (const item of connect().elections.observe("x".repeat(500))) items.push(item);
  expect(items).toMatchObject([{ kind: "failed", error: { code: "invalid_request" } }]);
});

test("an observer sees each change of the leader and no other event, also after a compaction", async () => {
  const lock = { name: "e", owner: "bob", fence: 3 };
  const items = await observeLocks(
    ({ elections }) => elections.observe("e"),
    [[{ name: "e", holders: [{ owner: "ada", fence: 1 }] }], []],
    [
      [{ kind: "lockQueued", ...lock }],
      [
        { kind: "lockReleased", name: "e" },
        { kind: "lockGranted", ...lock },
      ],
    ],
  );
  expect(items).toMatchObject([
    { kind: "leader", revision: 1, leader: { candidate: "ada", fence: 1 } },
    { kind: "leader", revision: 3, leader: null },
    { kind: "leader", revision: 3, leader: { candidate: "bob", fence: 3 } },
    { kind: "leader", revision: 50, leader: null },
    { kind: "failed", error: { code: "permission_denied" } },
  ]);
});

test.each([
  "bad_response",
  "invalid_request",
  "method_not_allowed",
  "misdirected_request",
  "not_found",
  "origin_not_allowed",
  "permission_denied",
  "unauthenticated",
])("a candidate that was never accepted does not retry %s", async (code) => {
  const { client, finish } = withScript({ acquire: [problem(400, code), grant()] });
  const { error } = await finish(client.elections.lead("x", terms, () => "led"));
  expect([error.code, "result" in error]).toEqual([code, false]);
});

const denied = problem(403, "permission_denied");

test.each([
  ["a standby", "lead", [queued(), denied, denied, denied, denied, grant()]],
  ["a member", "join", [queued(), denied, denied, denied, denied, grant()]],
  ["a deposed leader", "lead", [grant(), denied, denied, denied, grant()]],
])("%s reports a missing permission once, and outlasts it", async (who, method, acquire) => {
  const { client, finish, warnings } = withScript({
    acquire,
    verify: [...(who === "a deposed leader" ? [problem(409, "not_holder")] : []), success()],
  });
  const work = (hold) => hold.verify().then(() => "led");
  const options = method === "join" ? { member: "m" } : {};
  const led = await finish({ ...client.elections, ...client.groups }[method]("x", options, work));
  expect(led).toEqual({ ok: true, value: "led" });
  expect(warnings.filter((text) => text.includes("tries again (permission_denied)"))).toHaveLength(
    1,
  );
});

test("a standby fails once its fixed token is rejected", async () => {
  const acquire = [queued(), problem(401, "unauthenticated"), queued(), grant()];
  const { client, finish } = withScript({ acquire }, { token: "khk_a" });
  const { error } = await finish(client.elections.lead("x", terms, () => "led"));
  expect(error.code).toBe("unauthenticated");
});

describe.each([
  ["using", ({ locks }, work) => locks.using("x", terms, work)],
  ["using with several locks", ({ locks }, work) => locks.using(["x", "y"], terms, work)],
  ["lead", ({ elections }, work) => elections.lead("x", terms, work)],
  ["join", ({ groups }, work) => groups.join("g", { ...terms, member: "m" }, work)],
])("the function of %s", (_, call) => {
  const busy = { code: "wait_timeout", detail: "another lock is busy" };
  const unmet = { succeeded: false, unmet: 0, revision: 3 };
  const response = new Response(null, { status: 500 });

  test.each([
    ["a failed Result", { ok: false, error: busy }, busy],
    ["one among several", [{ ok: true }, { ok: false, error: busy }], busy],
    ["a nested failure", { ok: false, error: { code: "work_failed", cause: busy } }, busy],
    ["a transaction that wrote nothing", { ok: true, value: unmet }, unmet],
    ["that transaction, unwrapped", unmet, unmet],
    ["a failed response", response, response],
  ])("fails the call by returning %s, and the lock is released", async (_, result, cause) => {
    const { client, finish, actions } = withScript();
    const { error } = await finish(call(client, () => result));
    expect(error).toMatchObject({ code: "work_failed", cause, result });
    expect(actions()).toBe("acquire release");
  });

  test.each([
    [false],
    [null],
    [{ ok: true, value: { succeeded: true, unmet: null } }],
    [{ succeeded: false, reason: "the program's own report" }],
    [[{ host: "a", ok: false }]],
  ])("succeeds by returning %j", async (value) => {
    const { client, finish } = withScript();
    expect(await finish(call(client, () => value))).toEqual({ ok: true, value });
  });
});

test("a leader that returns a rejected write campaigns again if it has lost the lock", async () => {
  const { client, finish } = withScript({ release: [problem(409, "not_holder"), success()] });
  const results = [{ ok: false, error: { code: "not_holder" } }, "again"];
  const led = await finish(client.elections.lead("x", terms, () => results.shift()));
  expect(led).toEqual({ ok: true, value: "again" });
});

const full = problem(429, "limit_reached");

test.each([
  ["a timeout", problem(409, "wait_timeout"), ["cannot acquire", "cannot acquire"]],
  ["a lost lock", grant(), ["cannot acquire", "has lost", "cannot acquire"]],
])("a candidate's backoff and warnings start again after %s", async (_, step, expected) => {
  const { client, finish, timesOf, warnings } = withScript({
    acquire: [full, full, step, full, problem(401, "unauthenticated")],
    verify: [problem(409, "not_holder")],
  });
  const work = (hold) => hold.verify().then(() => "paid");
  const { error } = await finish(client.elections.lead("x", terms, work));
  expect(timesOf("acquire")).toEqual([0, 100, 300, 350, 450]);
  expect(warnings.map((text) => /^The client (.*?) the lock/.exec(text)[1])).toEqual(expected);
  expect(error.result).toBe(expected.includes("has lost") ? "paid" : undefined);
});

test.each([
  ["limit_reached", "aborted; last error: limit_reached"],
  ["wait_timeout", "the client was shut down or closed, or the call's signal aborted"],
])("a candidate that is stopped in its pause after %s says %j", async (code, detail) => {
  const { client, finish, abortIn, nowMs } = withScript({ acquire: [problem(409, code)] });
  const led = client.elections.lead("x", { ...terms, signal: abortIn(20) }, () => "led");
  expect([(await finish(led)).error, nowMs()]).toEqual([{ code: "aborted", detail }, 20]);
});

test("a failed read of the leader is an error, not a vacancy", async () => {
  const { client, finish } = withScript({ x: [problem(403, "permission_denied")] });
  expect((await finish(client.elections.leader("x"))).error.code).toBe("permission_denied");
});

test("a proclamation follows the earlier one of its election, and the resignation follows both", async () => {
  const { client, acquire, finish, sent, timesOf } = withScript({
    proclaim: [delayed(700, success())],
  });
  const hold = await acquire();
  for (const leader of [hold, hold, { ...token, name: "y" }])
    void client.elections.proclaim(leader, "v");
  await finish(hold.release());
  const following = sent("proclaim").filter(({ query }) => "follows" in query);
  expect([following.map(({ path }) => path), timesOf("release")]).toEqual([
    ["/v1/elections/x/proclaim"],
    [700],
  ]);
});

test.each([
  ["a leader", (client, work) => client.elections.lead("e/writer", { ttlMs: 60_000 }, work)],
  [
    "a member",
    (client, work) => client.groups.join("e", { ttlMs: 60_000, member: "writer" }, work),
  ],
])("%s outlasts its rejected write, whether or not it knew of the loss", async (_, start) => {
  const warnings: string[] = [];
  const client = connect({
    callsOver: "rest",
    environment: { warn: (text) => warnings.push(text) },
  });
  let term = 0;
  const led = await start(client, async (hold) => {
    if (++term < 3) await unwrap(client.locks.break("e/writer", { reason: `term ${term}` }));
    if (term === 2) await hold.verify();
    await unwrap(client.config.put("e/cursor", term, { guard: hold }));
    return term;
  });
  expect(led).toEqual({ ok: true, value: 3 });
  expect(warnings).toEqual([1, 2].map((n) => expect.stringMatching(`has lost.*broken.*term ${n}`)));
});

const sdkError = (code: string) => new KeyholdError({ code });
const gone = { release: [problem(409, "not_holder"), success()] };
const down = { release: [problem(503, "no_leader")] };
const named = (name: string) => Object.assign(new Error("cancelled"), { name });
class APIUserAbortError extends Error {}
const nothing = () => {};
const expire = ({ clock }) => clock.moveWall(20_000);

test.each([
  ["a timeout after the lease ran out", sdkError("unreachable"), down, expire, true],
  ["the loss that a fenced store saw", new LockLostError("expired", ""), {}, expire, true],
  ["an error before a rejected release", sdkError("revision_mismatch"), gone, nothing, true],
  ["a rejected guard before an outage", sdkError("not_holder"), down, nothing, true],
  ["a stale fence before an outage", sdkError("stale_fence"), down, nothing, true],
  ["another store before an outage", sdkError("store_changed"), down, nothing, true],
  ["the abort error of axios after the loss", named("CanceledError"), {}, expire, true],
  ["the abort error of got after the loss", named("AbortError"), {}, expire, true],
  ["the abort error of openai after the loss", new APIUserAbortError(), {}, expire, true],
  ["a wrapped abort error", new Error("", { cause: named("AbortError") }), {}, expire, true],
  ["the abort error of another signal", named("AbortError"), gone, nothing, false],
  ["a timeout while it leads", sdkError("unreachable"), down, nothing, false],
  ["the rejected guard of another lock", sdkError("not_holder"), {}, nothing, false],
  ["the loss of another lock", new LockLostError("expired", ""), down, nothing, false],
  ["its own error after the loss", new Error("a bug"), gone, expire, false],
  ["undefined after the loss", undefined, gone, expire, false],
  ["an error after a handover", sdkError("not_holder"), {}, (_, hold) => hold.handOver(), false],
  ["an error in a shutdown", sdkError("frozen"), {}, ({ client }) => client.shutdown(), false],
])("only a loss restarts a leader that throws %s", async (_, error, script, before, isLoss) => {
  const world = withScript(script);
  let term = 0;
  const leading = world.client.elections.lead("x", terms, (hold) => {
    if (++term > 1) return "again";
    void before(world, hold);
    throw error;
  });
  const outcome = await world.finish(leading).catch((thrown) => ({ thrown }));
  expect(outcome).toStrictEqual(isLoss ? { ok: true, value: "again" } : { thrown: error });
});

test("locks.using rethrows a rejected write, unlike a leader", async () => {
  const { locks, finish } = withScript(gone);
  const error = sdkError("not_holder");
  await expect(finish(locks.using("x", terms, () => Promise.reject(error)))).rejects.toBe(error);
});

test("a leader with a rejected write is aborted while its release gets no response", async () => {
  const { client, finish, abortIn } = withScript({ release: [silence] });
  const options = { ...terms, signal: abortIn(500) };
  const leading = client.elections.lead("x", options, () => Promise.reject(sdkError("not_holder")));
  expect((await finish(leading)).error.code).toBe("aborted");
});

/** The errors have the fields of axios 1.23, got 14.6, node-fetch 3.3 and Node.js. */
const axios = (signal) => Object.assign(named("CanceledError"), { config: { signal } });
const got = (signal) => Object.assign(named("AbortError"), { options: { signal } });
const node = (signal) => Object.assign(named("AbortError"), { cause: signal.reason });
const wrapped = (cause) => new Error("the checkpoint was not saved", { cause });
const timedOut = AbortSignal.abort(new DOMException("", "TimeoutError"));

describe.each([
  ["a shutdown", ({ client }) => client.shutdown(), "aborted"],
  ["a loss", expire, "again"],
])("after %s", (_, end, usual) => {
  test.each([
    ["hides", "the reason of its signal", (own) => own.reason],
    ["hides", "axios with its signal", axios],
    ["hides", "got with its signal", got],
    ["hides", "axios with a signal that follows its own", (own) => axios(AbortSignal.any([own]))],
    ["hides", "a wrapped error of Node.js with its signal", (own) => wrapped(node(own))],
    ["warns of", "node-fetch", () => named("AbortError")],
    ["warns of", "a wrapped error of openai", () => wrapped(new APIUserAbortError())],
    ["warns of", "axios with a signal without a reason", () => axios(AbortSignal.abort())],
    ["warns of", "Node.js with a signal without a reason", () => node(AbortSignal.abort())],
    ["warns of", "got with another reason", () => got(AbortSignal.abort("stop"))],
    ["warns of", "Node.js with another reason", () => node(AbortSignal.abort(new Error("lost")))],
    ["rethrows", "an object without a class", () => Object.create(null)],
    ["rethrows", "a timeout of axios", () => axios(timedOut)],
    ["rethrows", "a timeout of Node.js", () => node(timedOut)],
    ["rethrows", "a wrapped timeout of Node.js", () => wrapped(node(timedOut))],
  ])("a leader %s %s", async (expected, _, errorOf) => {
    const world = withScript({});
    let error: unknown;
    const leading = world.client.elections.lead("x", terms, (hold) => {
      if (error !== undefined) return "again";
      void end(world);
      error = errorOf(hold.signal);
      throw error;
    });
    const outcome = await world.finish(leading).then(
      (led) => led.value ?? led.error.code,
      (thrown) => thrown,
    );
    expect(outcome).toBe(expected === "rethrows" ? error : usual);
    expect(world.warnings.filter((text) => text.includes("threw"))).toEqual(
      expected === "warns of"
        ? [expect.stringMatching(/threw \w+ after an abort that may not/)]
        : [],
    );
  });
});

test("a shutdown that cancels a request ends a leader quietly, but locks.using rethrows", async () => {
  const error = named("CanceledError");
  const outcomes = [];
  for (const pick of [(client) => client.elections.lead, (client) => client.locks.using]) {
    const { client, finish, warnings } = withScript({});
    const ended = pick(client)("x", terms, ({ signal }) => {
      void client.shutdown();
      throw Object.assign(error, { config: { signal } });
    });
    outcomes.push(
      await finish(ended).then(
        (led) => led.error.code,
        (thrown) => thrown,
      ),
      ...warnings,
    );
  }
  expect(outcomes).toEqual(["aborted", error]);
});

test("a leader's warning names the error that it swallows, also in its last term", async () => {
  const world = withScript({});
  const stop = new AbortController();
  const invalid = new KeyholdError({ code: "invalid_value", detail: "secret" });
  const errors = [() => invalid, axios, () => sdkError("frozen")];
  const leading = world.client.elections.lead("x", { ...terms, signal: stop.signal }, (hold) => {
    expire(world);
    if (errors.length === 1) stop.abort();
    throw errors.shift()(hold.signal);
  });
  await world.finish(leading);
  expect(world.warnings.map((text) => [/tries again/.test(text), text.split("threw ")[1]])).toEqual(
    [
      [true, "KeyholdError invalid_value"],
      [true, undefined],
      [false, "KeyholdError frozen"],
    ],
  );
});
