import { expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { json, problem } from "./fake-node.ts";
import { delayed, silence, withScript } from "./lock-script.ts";

const arrived = json(202, { passed: false, ticket: "t1" });
const passed = json(200, { passed: true, ticket: "t1" });

function arrive(gate, options = {}) {
  const world = withScript({ gate });
  const result = world.finish(world.client.barriers.arrive("gate", { parties: 2, ...options }));
  return { ...world, result };
}

const left = json(200, { passed: false, ticket: "t2" });

test("a party arrives once, polls with its latest ticket, and leaves when its wait is over", async () => {
  const again = json(202, { passed: false, ticket: "t2" });
  const script = [arrived, delayed(10_000, again), delayed(4_000, again), left];
  const { result, requests } = arrive(script, { waitMs: 14_000 });
  expect((await result).error).toEqual({
    code: "wait_timeout",
    detail: 'Fewer than 2 parties arrived at the barrier "gate" within 14000 ms.',
  });
  expect(
    requests.map(({ query, body, headers }) => [query.holdMs, body, "idempotency-key" in headers]),
  ).toEqual([
    ["0", { parties: 2 }, true],
    ["10000", { parties: 2, ticket: "t1" }, false],
    ["4000", { parties: 2, ticket: "t2" }, false],
    ["0", { parties: 2, ticket: "t2", leave: true }, false],
  ]);
});

test.each([
  ["leaves", [arrived, delayed(1_000, arrived), left], { code: "wait_timeout" }, 1_000],
  ["cannot leave", [arrived, delayed(1_000, arrived), silence], { resumeTicket: "t1" }, 1_400],
  ["gets no response", [arrived, silence], { resumeTicket: "t1" }, 1_200],
])("timeoutMs limits the wait of a party that %s", async (_, script, error, endMs) => {
  const { result, nowMs } = arrive(script, { timeoutMs: 1_000 });
  expect([(await result).error, nowMs()]).toMatchObject([error, endMs]);
});

test("a party passes if the last one arrives before it has left", async () => {
  expect((await unwrap(arrive([arrived, passed], { waitMs: 0 }).result)).passed).toBe(true);
});

test("a party that an older node does not let leave gets its ticket", async () => {
  const { error } = await arrive([arrived, problem(400, "invalid_request")], { waitMs: 0 }).result;
  expect([error.code, error.resumeTicket]).toEqual(["wait_timeout", "t1"]);
});

test.each([
  ["leaves", left, undefined, 100],
  ["gets its ticket from a silent node", silence, "t1", 350],
])("a party that is aborted %s", async (_, last, ticket, endMs) => {
  const { client, finish, abortIn, nowMs } = withScript({ gate: [arrived, silence, last] });
  const { error } = await finish(
    client.barriers.arrive("gate", { parties: 2, signal: abortIn(100) }),
  );
  expect([error.code, error.resumeTicket, nowMs()]).toEqual(["aborted", ticket, endMs]);
});

test("a party backs off after each poll that lasted less than half of its time", async () => {
  const { result, timesOf } = arrive([
    arrived,
    arrived,
    arrived,
    delayed(5_000, arrived),
    delayed(4_999, arrived),
    passed,
  ]);
  expect((await unwrap(result)).passed).toBe(true);
  expect(timesOf("gate")).toEqual([0, 0, 50, 150, 5_150, 10_349]);
});

test.each([
  ["key_not_found", undefined],
  ["invalid_request", undefined],
  ["permission_denied", "t1"],
])("a wait that fails with %s has the resume ticket %s", async (code, ticket) => {
  const { error } = await arrive([arrived, problem(400, code)]).result;
  expect([error.code, error.resumeTicket]).toEqual([code, ticket]);
});

test.each([
  [{}, "outcome_unknown"],
  [{ ticket: "t1" }, "unreachable"],
])(
  "on a silent node, a party with %o gets %s after its wait and the request timeout",
  async (options, code) => {
    const { result, nowMs } = arrive([silence], { waitMs: 2_000, ...options });
    expect([(await result).error.code, nowMs()]).toEqual([code, 12_000]);
  },
);

test.each([-1, 86_400_001])("a waitMs of %i throws", async (waitMs) => {
  await expect(arrive([passed], { waitMs }).result).rejects.toThrow(/waitMs/);
});
