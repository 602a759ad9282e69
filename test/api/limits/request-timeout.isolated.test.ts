import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { requestTimeoutOf, respondWithinMs } from "../../../api/limits/request-timeout.ts";
import { ok } from "../../../src/core/base/result.ts";
import { anyone } from "../../../src/core/service/service.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";

let single: TestApi;
beforeAll(async () => {
  single = await startApi();
});
afterAll(() => single.stop());

test("an invalid timeout is rejected", async () => {
  for (const text of ["0", "-1", "1.5", "soon", "86400001"]) {
    const answer = await send(single, "GET", "/v1/config/k", {
      headers: { "keyhold-timeout-ms": text },
    });
    expect([answer.status, answer.body["code"]], text).toEqual([400, "invalid_request"]);
  }
});

describe("the node", () => {
  const cases = [
    { waitedMs: undefined, limitMs: 5_000, afterMs: 5_000 },
    { waitedMs: 60_000, limitMs: 5_000, afterMs: 5_000 },
    { waitedMs: 3_000, limitMs: 5_000, afterMs: 2_500 },
    { waitedMs: 400, limitMs: 5_000, afterMs: 300 },
    { waitedMs: 400, limitMs: 200, afterMs: 200 },
    { waitedMs: 1, limitMs: 5_000, afterMs: 1 },
  ];
  for (const { waitedMs, limitMs, afterMs } of cases) {
    test(`with a limit of ${limitMs} ms responds after ${afterMs} ms to a client that waits ${waitedMs} ms`, () => {
      expect(respondWithinMs(waitedMs, limitMs)).toBe(afterMs);
      const headers = waitedMs === undefined ? {} : { "keyhold-timeout-ms": String(waitedMs) };
      expect(requestTimeoutOf({ headers }, { requestTimeoutMs: limitMs })).toBe(afterMs);
    });
  }
});

test("authentication time counts toward the request timeout", async () => {
  const api = await startApi({ auth: "required", limits: { requestTimeoutMs: 5_000 } });
  onTestFinished(() => api.stop());
  api.service.identify = () => delay(110, ok(anyone));
  const execute = vi.spyOn(api.service, "execute");
  await send(api, "PUT", "/v1/config/k", { headers: { authorization: "Bearer new" }, body: "1" });
  expect(execute.mock.lastCall?.[1].timeoutMs).toBeLessThanOrEqual(4_900);
});

test("the remaining time is whole milliseconds, because errors report it as their limit", async () => {
  let nowMs = 0;
  const api = await startApi({ monotonicMs: () => (nowMs += 0.001) });
  onTestFinished(() => api.stop());
  await send(api, "PUT", "/v1/config/k", { body: {} });
  const execute = vi.spyOn(api.service, "execute");
  await send(api, "PATCH", "/v1/config/k", { body: { a: 1 } });
  expect(execute.mock.lastCall?.[1].timeoutMs).toSatisfy(Number.isInteger);
});
