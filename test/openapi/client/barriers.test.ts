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

test("a party arrives once, and polls with its ticket until its wait is over", async () => {
  const { result, requests } = arrive([delayed(10_000, arrived), delayed(4_000, arrived)], {
    waitMs: 14_000,
  });
  expect(await unwrap(result)).toEqual({ passed: false, ticket: "t1" });
  expect(
    requests.map(({ query, body, headers }) => [query.holdMs, body, "idempotency-key" in headers]),
  ).toEqual([
    ["10000", { parties: 2 }, true],
    ["4000", { parties: 2, ticket: "t1" }, false],
  ]);
});

test("a party backs off after each poll that lasted less than half of its time", async () => {
  const { result, timesOf } = arrive([
    arrived,
    arrived,
    delayed(5_000, arrived),
    delayed(4_999, arrived),
    passed,
  ]);
  expect((await unwrap(result)).passed).toBe(true);
  expect(timesOf("gate")).toEqual([0, 50, 150, 5_150, 10_349]);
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
