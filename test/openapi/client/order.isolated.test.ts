import { once } from "node:events";
import { createServer } from "node:http";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { NameTree } from "../../../openapi/client/connection/name-tree.ts";
import { WriteOrder } from "../../../openapi/client/connection/order.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { sized } from "../../kit/size.ts";
import { startSocketNodes } from "./socket-nodes.ts";

const runs = { numRuns: sized(100, 300) };
/** Some are prefixes of others, and some share only a part of their names. */
const allKeys = ["a/1", "a/12", "a/2", "ab", "b/1"];
const key = fc.constantFrom(...allKeys);
const holds = fc.subarray(["one", "two"]);
const footprint = fc.oneof(
  fc.record({ keys: fc.array(key, { minLength: 1, maxLength: 2 }), needs: holds }),
  fc.record({ counter: key, needs: holds }),
  fc.record({ prefix: fc.constantFrom("", "a", "a/", "a/1", "b/"), needs: holds }),
  fc.record({ ends: holds }),
);

/** The guarantee, written down for one pair of calls. */
function mustFollow(later, earlier): boolean {
  const changes = ({ keys = [], counter, prefix }) =>
    allKeys.filter(
      (one) =>
        keys.includes(one) || one === counter || (prefix !== undefined && one.startsWith(prefix)),
    );
  const areAdditions = later.counter !== undefined && earlier.counter !== undefined;
  const sharesKey = !areAdditions && changes(later).some((one) => changes(earlier).includes(one));
  return sharesKey || (later.ends ?? []).some((hold) => earlier.needs?.includes(hold));
}

/** Any number picks a call, so that no step is wasted on one that has left or does not exist. */
function unfinished(calls, choice: number) {
  const open = calls.filter(({ hasLeft }) => !hasLeft);
  return open[choice % open.length];
}

test("a call waits for exactly the unfinished calls that it must follow, and for what they wait for", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(footprint, footprint, fc.nat(20)), { maxLength: 60 }),
      (steps) => {
        const order = new WriteOrder();
        const calls = [];
        const isGone = (call) => call.isGone;
        for (const step of steps) {
          if (typeof step !== "number") {
            const ahead = calls.filter((other) => !isGone(other) && mustFollow(step, other.step));
            const call = { step, ahead, turn: order.enter(step), hasLeft: false };
            call.isTold = false;
            call.turn.whenReady(() => Object.assign(call, { isTold: true }));
            calls.push(call);
          } else {
            const call = unfinished(calls, step);
            if (call === undefined) continue;
            call.hasLeft = true;
            call.turn.leave();
          }
          for (const call of calls) call.isGone = call.hasLeft && call.ahead.every(isGone);
          const isWrong = (call) => !call.hasLeft && call.isTold !== call.ahead.every(isGone);
          expect(calls.findIndex(isWrong)).toBe(-1);
        }
      },
    ),
    runs,
  );
});

test("the requests that a call names cannot be executed before any call that it must follow", async () => {
  const event = fc.tuple(fc.constantFrom("send", "send", "fail", "leave"), fc.nat(8));
  await fc.assert(
    fc.property(fc.array(fc.oneof(footprint, event, event), { minLength: 40 }), (steps) => {
      const order = new WriteOrder();
      const calls = [];
      for (const step of steps) {
        const [kind, choice] = Array.isArray(step) ? step : [];
        if (kind === undefined) calls.push({ step, turn: order.enter(step) });
        const call = kind && unfinished(calls, choice);
        if (call === undefined) continue;
        const index = calls.indexOf(call);
        call.hasLeft = kind === "leave";
        if (kind === "leave") call.turn.leave();
        if (kind === "fail") call.turn.failed();
        if (kind !== "send" || call.turn.follows === undefined) continue;

        call.after = new Set(call.turn.follows.flatMap((id) => [calls[id], ...calls[id].after]));
        const passed = calls.slice(0, index).filter((one) => !one.hasLeft && !call.after.has(one));
        expect(passed.filter((one) => mustFollow(call.step, one.step))).toEqual([]);
        call.turn.sent([String(index)]);
      }
    }),
    runs,
  );
});

test("a prefix delete follows the one before it, and not again the writes that this one follows", () => {
  const order = new WriteOrder();
  for (const key of ["a/1", "a/2", "b/1"]) order.enter({ keys: [key] }).sent([key]);
  const first = order.enter({ prefix: "a/" });
  expect(first.follows).toEqual(["a/1", "a/2"]);
  first.sent(["first"]);
  expect(order.enter({ prefix: "a/" }).follows).toEqual(["first"]);
});

test.each([
  [{ keys: ["a/1"] }, { keys: ["a/1"] }, { keys: ["a/2"] }],
  [{ prefix: "a/" }, { keys: ["a/1"] }, { keys: ["b/1"] }],
  [{ counter: "n" }, { keys: ["n"] }, { counter: "n" }],
  [{ needs: ["one"] }, { ends: ["one"] }, { ends: ["two"] }],
])(
  "the only call %j is followed by %j, but not by %j, and not once it has left",
  (lone, behind, free) => {
    const order = new WriteOrder();
    const followsOf = (footprint, hasLeft = false) => {
      const first = order.enter(lone);
      first.sent(["first"]);
      if (hasLeft) first.leave();
      const second = order.enter(footprint);
      const { follows } = second;
      second.leave();
      first.leave();
      return follows;
    };
    expect([
      followsOf(behind),
      followsOf(free),
      followsOf(behind, true),
      followsOf(behind),
    ]).toEqual([["first"], [], [], ["first"]]);
  },
);

test("`after` waits for the only call, and for nothing once that has left", () => {
  const [order, told] = [new WriteOrder(), []];
  const turn = order.enter({ needs: ["hold"] });
  order.after({ ends: ["hold"] }, () => told.push("behind"));
  expect(told).toEqual([]);
  turn.leave();
  order.after({ ends: ["hold"] }, () => told.push("alone"));
  expect(told).toEqual(["behind", "alone"]);
});

/** Three writes to different keys, and a prefix delete behind them. */
function threeAhead() {
  const order = new WriteOrder();
  const ahead = ["a", "b", "c"].map((key) => order.enter({ keys: [key] }));
  return { order, ahead, turn: order.enter({ prefix: "" }) };
}

test.each([0, 1, 2])("a call waits while write %i of the three ahead is not in flight", (index) => {
  const { order, ahead, turn } = threeAhead();
  for (const [at, other] of ahead.entries()) if (at !== index) other.sent([`r${at}`]);
  expect(turn.follows).toBeUndefined();

  const told = [];
  turn.onChange = () => told.push(turn.follows);
  ahead[index].sent([`r${index}`]);
  expect(told).toEqual([["r0", "r1", "r2"]]);

  turn.sent(["delete"]);
  const last = order.enter({ keys: ["z"] });
  expect(last.follows).toEqual(["delete"]);
  ahead[index].failed();
  expect([turn.follows, last.follows]).toEqual([undefined, undefined]);
});

test.each(["before", "after"])(
  "a call that gives up %s those ahead are sent passes on their requests",
  (when) => {
    const { order, ahead, turn } = threeAhead();
    const [last, told] = [order.enter({ keys: ["z"] }), []];
    last.onChange = () => told.push(last.follows);
    if (when === "before") turn.leave();
    for (const [at, other] of ahead.entries()) other.sent([`r${at}`]);
    turn.leave();
    expect(told.at(-1)).toEqual(["r0", "r1", "r2"]);
  },
);

test("a call that has ended before those ahead is still followed by its own request", () => {
  const { order, ahead, turn } = threeAhead();
  for (const other of ahead) other.sent(["batch"]);
  turn.sent(["delete"]);
  turn.leave();
  expect(order.enter({ keys: ["z"] }).follows).toEqual(["delete"]);
});

test.each([
  [16, 1, 16],
  [17, 1, undefined],
  [1, 16, 16],
  [1, 17, undefined],
])("behind %i calls that stand for %i requests each, a request names %s", (calls, each, named) => {
  const order = new WriteOrder();
  for (let call = 0; call < calls; call++)
    order.enter({ counter: "n" }).sent(Array.from({ length: each }, (_, at) => `${call}.${at}`));
  expect(order.enter({ keys: ["n"] }).follows?.length).toBe(named);
});

test("a write follows the put before it, and not again the additions that this one follows", () => {
  const order = new WriteOrder();
  order.enter({ counter: "n" }).sent(["add"]);
  order.enter({ keys: ["n"] }).sent(["put"]);
  expect(order.enter({ keys: ["n"] }).follows).toEqual(["put"]);
});

test.each([
  ["hold", true],
  ["lease", true],
  ["other", false],
])(
  "an update whose function ends %j stops delaying the end of its hold: %s",
  async (ended, isReady) => {
    const order = new WriteOrder();
    const needs = ["hold", "lease"];
    await order.updates.run({ needs, turn: order.enter({ needs }) }, () =>
      order.enter({ ends: [ended] }),
    );
    expect(order.enter({ ends: ["hold"] }).isReady).toBe(isReady);
  },
);

test("a tree of names finds the prefixes and extensions of each, and keeps no needless node", async () => {
  const name = fc.string({ unit: fc.constantFrom("a", "b"), maxLength: 4 });
  const step = fc.tuple(fc.constantFrom("add", "add", "add", "clear", "clear", "take"), name);
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const root = new NameTree<string>();
      const nodes = new Map<string, NameTree<string>>();
      const under = (prefix) => [...nodes.keys()].filter((one) => one.startsWith(prefix)).sort();
      for (const [kind, text] of steps) {
        const node = Object.assign(root.nodeOf(text), { value: text });
        nodes.set(text, node);
        const removed = { add: [], clear: [text], take: under(text).slice(1) }[kind];
        if (kind === "take") expect(node.takeBelow().sort()).toEqual(removed);
        for (const one of removed) {
          nodes.get(one).clear();
          nodes.delete(one);
        }
      }

      const pathTo = (node) => (node === undefined ? [] : [...pathTo(node.parent), node.value]);
      const isFork = (text) => under(`${text}a`).length > 0 && under(`${text}b`).length > 0;
      for (const [text, node] of nodes) {
        const prefixes = Array.from({ length: text.length + 1 }, (_, end) => text.slice(0, end));
        const needed = prefixes.filter((one) => one === "" || nodes.has(one) || isFork(one));
        expect(pathTo(node)).toEqual(needed.map((one) => (nodes.has(one) ? one : undefined)));
      }
    }),
    runs,
  );
});

test("a long chain of calls that have given up ends without deep recursion", () => {
  const order = new WriteOrder();
  const [first, ...others] = Array.from({ length: 50_000 }, () => order.enter({ keys: ["k"] }));
  for (const turn of others) turn.leave();
  first.leave();
  expect(order.enter({ keys: ["k"] }).isReady).toBe(true);
});

test("a write waits for the retries of an earlier one, and other keys and additions do not", async () => {
  const { client, nodes, pass, finish, calls } = startSocketNodes({ a: { rejects: "no_leader" } });
  const results = Promise.all([client.config.put("k", 1), client.config.delete("k")]);
  await pass(500);
  expect(calls[0]).toMatchObject({ operation: "/v1/batch", size: 2 });
  expect(new Set(calls.slice(1).map(({ method }) => method))).toEqual(new Set(["PUT"]));
  Object.assign(nodes.a, { rejects: undefined, commitMs: 1_000 });
  await finish(results);

  calls.length = 0;
  for (const name of ["n", "n", "n"]) void client.config.add(name);
  void client.config.put("other", 1);
  await pass(100);
  expect(calls).toMatchObject([{ operation: "/v1/batch", size: 4 }]);
});

test("a write that waits too long for an earlier one is not sent, and says why", async () => {
  const { client, pass, finish, calls, chance } = startSocketNodes({ a: { rejects: "no_leader" } });
  chance.value = 0.9;
  void client.config.put("k", 1, { timeoutMs: 60_000 });
  await pass(500);
  expect((await finish(client.config.delete("k"))).error).toMatchObject({
    code: "unreachable",
    detail: expect.stringMatching(/was not sent.*earlier writes.*last error: no_leader/),
  });
  expect(calls.map(({ method }) => method)).not.toContain("DELETE");
});

test.each(["put", "add"])(
  "an update that waits too long for an earlier %s does not run, and says why",
  async (write) => {
    const { client, finish, calls, chance } = startSocketNodes({ a: { rejects: "no_leader" } });
    chance.value = 0.9;
    void client.config[write]("k", 1, { timeoutMs: 60_000 });
    expect((await finish(client.config.update("k", () => 2))).error).toMatchObject({
      code: "unreachable",
      detail: expect.stringMatching(/was not sent.*earlier writes.*no_leader/),
    });
    expect(calls.map(({ method }) => method)).not.toContain("GET");
  },
);

test("a write that was aborted at a silent node holds a later one back until its attempt times out", async () => {
  const { client, pause, pass, finish, calls } = startSocketNodes(undefined, { callsOver: "rest" });
  await finish(client.config.put("k", 0));
  pause(60_000, ["a"]);
  const task = new AbortController();
  const first = client.config.put("k", 1, { signal: task.signal });
  await pass(50);
  task.abort();
  expect((await first).error).toMatchObject({
    code: "aborted",
    detail: expect.stringContaining("may or may not"),
  });

  const later = client.config.purge("k", "all");
  await pass(2_900);
  expect(calls).toHaveLength(2);
  // The aborted write is not retried, and the later one avoids its node.
  expect((await finish(later)).ok).toBe(true);
  expect(calls.map(({ method }) => method)).toEqual(["PUT", "PUT", "POST"]);
});

test.each([1, 2])(
  "aborted writes, %i in each request, delay no release and no other key",
  async (size) => {
    const { client, nodes, pass, finish, calls } = startSocketNodes(
      { a: {} },
      { callsOver: "rest" },
    );
    const guard = (await finish(client.locks.acquire("x", { ttlMs: 15_000 }))).value;
    nodes.a.commitMs = 60_000;
    for (const key of ["a", "b"]) {
      for (let i = 0; i < size; i++)
        void client.config.put(key, i, { guard, signal: guard.signal });
      await pass(50);
    }
    void guard.release();
    void client.config.put("other", 1);
    await pass(50);
    const later = calls.slice(3).map(({ operation }) => operation);
    expect(later.sort()).toEqual(["/v1/config/other", "/v1/locks/x/release"]);
  },
);

test("a write does not follow one that was aborted before its upload had ended", async () => {
  const task = new AbortController();
  const urls = [];
  const node = createServer(({ method, url }, response) => {
    if (method === "PUT" && urls.push(url) === 1) task.abort();
    else response.writeHead(200, { "keyhold-position": "s.1" }).end("{}");
  });
  await once(node.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => node.close().closeAllConnections());
  const { config, close } = createClient(`http://127.0.0.1:${node.address().port}`);
  onTestFinished(close);
  await config.put("k", Buffer.alloc(2 ** 25), { signal: task.signal });
  await config.put("k", 1);
  expect(urls).toEqual(["/v1/config/k", "/v1/config/k"]);
});

test("aborted writes are not sent again when their batch is rejected", async () => {
  const { client, nodes, pass, finish, calls } = startSocketNodes({ a: { commitMs: 200 } });
  await finish(client.config.put("k", 0));
  nodes.a.isUnrouted = true;
  const task = new AbortController();
  for (const key of ["a", "b"]) void client.config.put(key, 1, { signal: task.signal });
  await pass(50);
  task.abort();
  await pass(5_000);
  expect(calls.slice(1)).toMatchObject([{ operation: "/v1/batch" }]);
});

/** Puts 40 values that need a request each. `reject` may return the problem for a request. */
async function putMany(reject) {
  const seen = { requests: 0, written: [] };
  const fetch = async (request: Request) => {
    const headers = { "keyhold-position": "s.1" };
    if (request.method === "GET") return Response.json({}, { headers });
    const problem = reject(request.url.includes("follows="));
    seen.requests += 1;
    const [value] = new Uint8Array(await request.arrayBuffer());
    if (!problem) return Response.json({ version: seen.written.push(value) }, { headers });
    const body = { type: `urn:keyhold:problem:${problem.code}`, ...problem };
    return Response.json(body, { status: problem.status, headers });
  };
  const client = createClient({ endpoints: ["http://a"], environment: { fetch } });
  onTestFinished(() => client.close());
  const values = Array.from({ length: 40 }, (_, i) => i);
  await Promise.all(values.map((value) => client.config.put("k", Uint8Array.of(value))));
  expect(seen.written).toEqual(values);
  return seen.requests;
}

test("under a limit on bytes, a write is rejected at most once for following another", async () => {
  const limited = { code: "rate_limited", status: 429, limit: "bytesPerSecond", retryAfterMs: 1 };
  expect(await putMany((follows) => follows && limited)).toBeLessThanOrEqual(80);
});
