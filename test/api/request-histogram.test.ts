import { Histogram, Registry } from "prom-client";
import { expect, test } from "vitest";
import { requestDuration } from "../../api/metrics/definitions.ts";
import { RequestHistogram } from "../../api/metrics/request-histogram.ts";

test("the request histogram renders the same text as prom-client's Histogram", async () => {
  const [actual, expected] = [new Registry(), new Registry()];
  const histogram = new RequestHistogram();
  actual.registerMetric(histogram);
  const reference = new Histogram({
    ...requestDuration,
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
      histogram.observe(labels, seconds);
      reference.observe(labels, seconds);
    }
  }
  expect(await actual.metrics()).toBe(await expected.metrics());
});
