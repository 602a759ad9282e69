import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { BodyWriter } from "../../../api/limits/body-writer.ts";
import { ok } from "../../../src/core/base/result.ts";
import { anyone } from "../../../src/core/service/service.ts";
import { realTime } from "../../../src/server/real-ports.ts";
import { send, startApi } from "../../kit/api/harness.ts";
import { testLimits } from "../../kit/api/limits.ts";
import { encoded, startEtcdApi } from "../etcd/etcd-calls.ts";

test("a request yields after a slow authentication only, and not behind etcd watches", async () => {
  let nowMs = 0;
  const api = await startEtcdApi({ auth: "required", monotonicMs: () => nowMs });
  onTestFinished(() => api.stop());
  const headers = { authorization: "Bearer new" };
  using yields = vi.spyOn(realTime.scheduler, "yield");
  for (const [takenMs, priorities] of [
    [4, []],
    [5, ["request"]],
  ] as const) {
    api.service.identify = async () => {
      await Promise.resolve();
      nowMs += takenMs;
      return ok(anyone);
    };
    await send(api, "GET", "/v1/config/k", { headers });
    expect(yields.mock.calls.flat()).toEqual(priorities);
  }
  const watching = await fetch(`${api.url}/v3/watch`, {
    method: "POST",
    headers,
    body: encoded('{"create_request":{"key":"<k>"}}'),
  });
  await expect.poll(() => yields.mock.lastCall).toEqual(["stream"]);
  await watching.body?.cancel();
});

test("scrapes that come together share one text, and a later one has its own", async () => {
  const { api, stop } = await startApi();
  onTestFinished(stop);
  let looks = 0;
  api.metrics.add({ name: "keyhold_certificate_days_left", value: () => ++looks });
  await Promise.all([api.metrics.render(), api.metrics.render()]);
  expect((await api.metrics.render()).text).toContain("\nkeyhold_certificate_days_left 2\n");
});

test("a part of a stream reaches the kernel within its task", async () => {
  const bodyWriter = new BodyWriter(testLimits.responses, { warn: () => undefined }, realTime);
  const server = createServer();
  onTestFinished(() => {
    bodyWriter.close();
    server.close().closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  get({ host: "127.0.0.1", port: (server.address() as AddressInfo).port }).on(
    "error",
    () => undefined,
  );
  const [, response] = await once(server, "request");
  bodyWriter.writeStream(response, {
    next: () => Buffer.from("part"),
    whenReady: () => undefined,
    close: () => undefined,
  });
  expect(response.writableLength).toBe(0);
});
