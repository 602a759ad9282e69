import { expect, test } from "vitest";
import {
  createEndpoints,
  type EndpointFailure,
} from "../../../openapi/client/connection/endpoints.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { json, startFakeNode } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

/** Three endpoints, with the first in use. */
function threeEndpoints(random = () => 0) {
  const clock = new ManualClock();
  const endpoints = createEndpoints(["a", "b", "c"], { clock, random });
  const markFailed = (endpoint: string, how: EndpointFailure) => {
    endpoints.markFailed(endpoint, how);
    return endpoints.current();
  };
  return { clock, endpoints, markFailed };
}

test("a failed endpoint is tried last until it responds again", () => {
  const { clock, endpoints, markFailed } = threeEndpoints();
  expect(markFailed("a", "silent")).toBe("b");
  clock.advance(10_000);
  expect(markFailed("b", "rejected")).toBe("c");
  endpoints.markHealthy("b");
  clock.advance(10_000);
  expect(markFailed("c", "silent")).toBe("b");
});

test("while all reject, as in an election, live endpoints alternate and the silent one is tried every few seconds", () => {
  const { clock, endpoints, markFailed } = threeEndpoints();
  markFailed("a", "silent");
  const received: string[] = [];
  for (let round = 0; round < 14; round++) {
    clock.advance(500);
    const endpoint = endpoints.current();
    received.push(endpoint);
    markFailed(endpoint, endpoint === "a" ? "silent" : "rejected");
  }
  expect(received.join("")).toBe("bcbcbcbcabcbcb");
});

test("the only live endpoint of two is retried instead of the silent one", () => {
  const clock = new ManualClock();
  const endpoints = createEndpoints(["a", "b"], { clock, random: () => 0 });
  endpoints.markFailed("a", "silent");
  clock.advance(100);
  endpoints.markFailed("b", "rejected");
  expect(endpoints.current()).toBe("b");
});

test("after a minute a failure is forgotten", () => {
  const { clock, markFailed } = threeEndpoints();
  markFailed("a", "silent");
  markFailed("b", "silent");
  clock.advance(60_001);
  expect(markFailed("c", "silent")).toBe("a");
});

test("a late failure is recorded, but causes no second failover", () => {
  const { markFailed } = threeEndpoints();
  expect(markFailed("a", "silent")).toBe("b");
  expect(markFailed("a", "silent")).toBe("b");
  expect(markFailed("c", "rejected")).toBe("b");
  expect(markFailed("b", "silent")).toBe("c");
});

test("clients spread over the remaining endpoints, and a single endpoint stays in use", () => {
  expect(
    [0, 0.4, 0.6, 0.99].map((number) => threeEndpoints(() => number).endpoints.current()),
  ).toEqual(["a", "b", "b", "c"]);
  let number = 0;
  const { markFailed } = threeEndpoints(() => number);
  number = 0.9;
  expect(markFailed("a", "silent")).toBe("c");
  const alone = createEndpoints(["a"], { clock: new ManualClock(), random: () => 0.5 });
  alone.markFailed("a", "silent");
  expect(alone.current()).toBe("a");
});

test("writes go to the reported leader, and avoid it for a while after it fails", () => {
  const { clock, endpoints } = threeEndpoints();
  expect(endpoints.forWrites()).toBe("a");
  endpoints.setLeader("c/");
  expect([endpoints.forWrites(), endpoints.current()]).toEqual(["c", "a"]);
  endpoints.markFailed("c", "rejected");
  expect(endpoints.forWrites()).toBe("a");
  endpoints.setLeader("b");
  expect(endpoints.forWrites()).toBe("b");
  endpoints.setLeader("c");
  clock.advance(5_000);
  expect(endpoints.forWrites()).toBe("c");
});

test("a leader that only this client cannot reach delays one write a minute, not one every few seconds", () => {
  const { clock, endpoints } = threeEndpoints();
  const received: string[] = [];
  for (let second = 0; second < 60; second++) {
    endpoints.setLeader("c");
    const endpoint = endpoints.forWrites();
    received.push(endpoint);
    if (endpoint === "c") endpoints.markFailed("c", "silent");
    clock.advance(1_000);
  }
  expect(received.join("")).toBe(`c${"a".repeat(59)}`);
  expect(endpoints.forWrites()).toBe("c");
});

test("a leader that is not among the endpoints is not used", () => {
  const { endpoints } = threeEndpoints();
  endpoints.setLeader("b");
  endpoints.setLeader("http://10.0.0.1:7001");
  expect(endpoints.forWrites()).toBe("a");
});

test("a client writes to the leader named in a response, and keeps reading from its endpoint", async () => {
  const written = json(201, {
    key: "k",
    created: true,
    version: 1,
    createRevision: 7,
    modRevision: 7,
  });
  const leader = await startFakeNode(() => written);
  const follower = await startFakeNode(({ method }) =>
    method === "GET" ? json(200, {}, { "keyhold-leader": leader.url }) : written,
  );
  try {
    const client = createClient({
      endpoints: [follower.url, leader.url],
      environment: { random: () => 0 },
    });
    for (let round = 0; round < 2; round++) {
      expect((await client.config.get("k")).ok).toBe(true);
      expect((await client.config.put("k", 1)).ok).toBe(true);
    }
    expect(follower.received.map(({ method }) => method)).toEqual(["GET", "GET"]);
    expect(leader.received.map(({ method }) => method)).toEqual(["PUT", "PUT"]);
  } finally {
    await Promise.all([leader.close(), follower.close()]);
  }
});
