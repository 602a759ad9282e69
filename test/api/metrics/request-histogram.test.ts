import { Histogram, Registry } from "@prometheus-io/client";
import { expect, test } from "vitest";
import { metricSpecs } from "../../../api/metrics/definitions.ts";
import { createMetrics } from "../../../api/metrics/registry.ts";

test("the request histogram renders the same text as the library's Histogram", async () => {
  const name = "keyhold_http_request_duration_seconds";
  const status = new Proxy(
    { members: [], snapshotsSending: [] },
    { get: (known, field) => known[field] ?? 0 },
  );
  const [actual, expected] = [createMetrics({ status: () => status }), new Registry()];
  const reference = new Histogram({
    name,
    help: metricSpecs[name].help,
    labelNames: ["method", "route", "status"],
    buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 61],
    registers: [expected],
  });
  for (const labels of [
    { method: "GET", route: "/v1/config/{key}", status: 200 },
    { method: "PUT", route: "/v1/config/{key}", status: 200 },
    { method: "GET", route: "/v1/config/{key}", status: 404 },
    { method: "GET", route: "none", status: 404 },
  ]) {
    for (const seconds of [0, 0.001, 0.0011, 0.3, 61, 100]) {
      actual.observeRequest({ ...labels, seconds });
      reference.observe(labels, seconds);
    }
  }
  expect((await actual.render()).text).toContain(await expected.metrics());
});
