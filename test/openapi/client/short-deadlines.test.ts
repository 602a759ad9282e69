// A signal that ends every call before its attempt's timeout must not hide a silent node.
import { describe, expect, test } from "vitest";
import { startSocketNodes } from "./socket-nodes.ts";

const calls = {
  get: (client, signal) => client.config.get("k", { signal }),
  put: (client, signal) => client.config.put("k", 1, { signal }),
  acquire: (client, signal) => client.locks.acquire("x", { ttlMs: 15_000, signal }),
  wait: (client, signal) => client.locks.acquire("x", { ttlMs: 15_000, waitMs: 9_000, signal }),
  status: (client, signal) => client.cluster.status({ signal }),
};

async function start(earlierCalls: number, callsOver = "socket") {
  const scene = startSocketNodes(undefined, { callsOver });
  const { client, clock, finish, pass } = scene;
  for (let i = 0; i < earlierCalls; i++) await finish(calls.get(client));
  await pass(2_000);
  const within = (ms, call, name = "TimeoutError") => {
    const caller = new AbortController();
    clock.setTimer(ms, () => caller.abort(new DOMException("ended", name)));
    return finish(call(client, caller.signal));
  };
  return { ...scene, within };
}

describe.each([
  ["a new client", 0, "socket"],
  ["a client without a socket", 1, "rest"],
  ["a client with a socket", 20, "socket"],
])("%s", (_, earlierCalls, callsOver) => {
  test.each(Object.keys(calls))(
    "leaves a silent node although each %s ends early",
    async (name) => {
      const { pause, within } = await start(earlierCalls, callsOver);
      pause(1e9, ["a"]);
      const codes = [];
      // A socket that carries no calls is pinged after 25 s.
      const callsMax = name === "status" && earlierCalls > 1 ? 16 : 6;
      while (codes.length < callsMax && codes.at(-1) !== "ok")
        codes.push((await within(2_000, calls[name])).error?.code ?? "ok");
      expect([codes[0], codes.at(-1)]).toEqual(["aborted", "ok"]);
    },
  );
});

test.each([
  ["an abort that is no timeout", calls.get, "AbortError", 1_500],
  ["a read's timeout of under a second", calls.get, "TimeoutError", 999],
  [
    "a timeout during a long poll",
    (client, signal) => client.barriers.arrive("b", { parties: 2, signal }),
    "TimeoutError",
    1_500,
  ],
])("%s says nothing about the node", async (_, call, reason, afterMs) => {
  const { nodes, within } = await start(1, "rest");
  nodes.a.commitMs = 1_800;
  for (const _ of [1, 2]) expect((await within(afterMs, call, reason)).error?.code).toBe("aborted");
});

test("short deadlines on slow nodes open no further socket", async () => {
  const { nodes, within, opened } = await start(20);
  for (const node of Object.values(nodes)) node.commitMs = 1_800;
  for (let i = 0; i < 40; i++) await within(1_500, i % 2 ? calls.get : calls.status);
  expect(opened()).toEqual(["a"]);
});

test("a burst with little more time than one attempt sends no call too late for its response", async () => {
  const { client, finish, nodes } = startSocketNodes({ a: { inFlightMax: 4 } });
  for (let i = 0; i < 100; i++) await finish(calls.get(client));
  nodes.a.commitMs = 500;
  const burst = Array.from({ length: 40 }, (_, i) =>
    client.config.get(`k${i}`, { timeoutMs: 3_200 }),
  );
  const codes = (await finish(Promise.all(burst))).map(({ error }) => error?.code ?? "ok");
  expect(new Set(codes)).toEqual(new Set(["ok", "overloaded"]));
});

test("a queued call outlasts a silent handshake, although the queue had moved before", async () => {
  const { client, finish, nodes, pause, sockets } = startSocketNodes({
    a: { inFlightMax: 4 },
    b: {},
  });
  for (let i = 0; i < 100; i++) await finish(calls.get(client));
  nodes.a.commitMs = 40;
  pause(1e9, ["b"]);
  const burst = Array.from({ length: 12 }, () => client.config.get("k", { timeoutMs: 3_800 }));
  await finish(burst[0]);
  sockets[0].send("close", "transport close");
  expect((await finish(Promise.all(burst))).filter(({ ok }) => !ok)).toEqual([]);
});

test("a write outlasts the attempt at a silent node of the write that it follows", async () => {
  const { client, finish, pause } = await start(1, "rest");
  pause(1e9, ["a"]);
  const burst = [1, 2].map((n) => client.config.patch("k", { n }, { timeoutMs: 3_800 }));
  expect((await finish(Promise.all(burst))).at(-1).ok).toBe(true);
});

test("a call that is sent after its deadline reports no negative timeout", async () => {
  const { client, clock, finish, pause } = await start(1, "rest");
  pause(1e9);
  const late = client.config.get("k", { timeoutMs: 100 });
  clock.advance(300);
  expect((await finish(late)).error.detail).toContain("within 0 ms");
});
