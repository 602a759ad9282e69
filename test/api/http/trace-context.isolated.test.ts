import { expect, test } from "vitest";
import { traceIdOf } from "../../../api/http/request-headers.ts";
import { createTroubleLog } from "../../../api/http/request-log.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";

const trace = "1a2b3c4d5e6f708192a3b4c5d6e7f809";
const parent = "0123456789abcdef";
const valid = `00-${trace}-${parent}-01`;

test.each([
  valid,
  `00-${trace}-${parent}-00`,
  `00-${trace}-${parent}-ff`,
  `01-${trace}-${parent}-01`,
  `fe-${trace}-${parent}-01-more`,
])("the traceparent %s is accepted", (traceparent) =>
  expect(traceIdOf({ headers: { traceparent } })).toBe(trace),
);

test.each([
  undefined,
  "",
  valid.toUpperCase(),
  valid.slice(0, -1),
  `${valid}-more`,
  `${valid}, ${valid}`,
  `01-${trace}-${parent}-01-more, ${valid}`,
  `01-${trace}-${parent}-01more`,
  `ff-${trace}-${parent}-01`,
  `00-${"0".repeat(32)}-${parent}-01`,
  `00-${trace}-${"0".repeat(16)}-01`,
  `00-${trace}0-${parent}-01`,
])("the traceparent %s is ignored", (traceparent) =>
  expect(traceIdOf({ headers: { traceparent } })).toBeUndefined(),
);

test("a node logs the trace ID of a failed request as a warning, and serves a request with an invalid header", async () => {
  const lines: object[] = [];
  await using cluster = await createTestCluster({ log: (line) => lines.push(JSON.parse(line)) });
  const get = (path: string, traceparent: string) =>
    fetch(`${cluster.endpoints[0]}${path}`, {
      headers: { traceparent, "keyhold-timeout-ms": "200" },
    });
  expect((await get("/v1/config", "not a trace")).status).toBe(200);
  expect(JSON.stringify(lines)).not.toMatch(/traceId|not a trace/);
  const failed = await get("/v1/config/secret-name?minRevision=999", valid);
  const { code } = await failed.json();
  expect(failed.status).toBeGreaterThanOrEqual(500);
  const fields = {
    traceId: trace,
    route: "/v1/config/{key}",
    requestId: failed.headers.get("keyhold-request-id"),
  };
  expect(lines.slice(-2)).toMatchObject([
    { ...fields, level: "debug" },
    { ...fields, level: "warn", message: "request not served", code },
  ]);
  expect(JSON.stringify(lines)).not.toContain("secret-name");
});

function troubleLog() {
  const lines: object[] = [];
  const clock = { nowMs: 0 };
  const log = createTroubleLog({
    logger: { warn: (fields, message) => lines.push({ ...fields, message }) },
    nowMs: () => clock.nowMs,
  });
  const add = ({ url = "/", ...entry }) =>
    log(
      { method: "GET", route: "/v1/config/{key}", status: 200, ms: 1, ...entry },
      { body: "" },
      url,
    );
  return { lines, clock, add };
}

test("a slow request is logged, but a long poll, a client error and a failed probe are not", () => {
  const { lines, add } = troubleLog();
  for (const route of [
    "/v1/locks/{name}/acquire",
    "/v1/elections/{name}/campaign",
    "/v3/lock/lock",
    "/v1/watch",
    "/v1/barriers/{name}",
  ])
    add({ route, ms: 5_000 });
  add({ ms: 5_000, url: "/v1/config/a?waitMs=5000" });
  add({ ms: 999, status: 404 });
  add({ route: "/readyz", status: 503 });
  add({ ms: 1_000, traceId: trace });
  expect(lines).toMatchObject([{ message: "slow request", traceId: trace, ms: 1_000 }]);
});

test("an outage logs a limited number of traces, and counts the untraced requests that it omits", () => {
  const { lines, clock, add } = troubleLog();
  for (let i = 0; i < 1_000; i++) add({ status: 503, traceId: `${i}` });
  for (let i = 0; i < 1_000; i++) add({ status: 503 });
  expect(lines).toHaveLength(101);
  clock.nowMs = 10_000;
  add({ status: 503 });
  expect(lines.at(-1)).toMatchObject({ message: "request not served", suppressed: 999 });
});
