/**
 * This file tests what is told, and to whom, beside the answer that was asked for.
 */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { viewOf } from "../../src/cli/cluster/view.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "./guarded-api.ts";
import { until } from "./harness.ts";

let api: GuardedApi;
beforeEach(async () => {
  api = await startGuardedApi({ etcdFace: true });
});
afterEach(() => api.on.stop());

test("who may add a learner is not sent the tokens of those who look at the cluster", async () => {
  const heard: unknown[] = [];
  const trap = createServer((request, response) => response.end(void heard.push(request.headers.authorization)));
  await once(trap.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void trap.close());
  const operator = await api.principal([{ kind: "cluster", verbs: ["manage"], prefix: "" }]);
  const body = { id: "x", peerUrl: "http://127.0.0.1:9", apiUrl: `http://127.0.0.1:${(trap.address() as AddressInfo).port}` };
  expect((await sendAs(api.on, operator, { method: "POST", path: "/v1/cluster/members", body })).status).toBe(201);

  const shown = await sendAs(api.on, api.admin, { method: "GET", path: "/v1/cluster/nodes" });
  expect(shown.body["nodes"]).toMatchObject([{ id: "n1" }, { id: "x", status: null }]);
  const { members } = api.on.service.status();
  api.on.service.show({ members: members.filter(({ id }) => id === "x") });
  const client = createClient({ endpoints: [api.on.url], token: api.admin });
  onTestFinished(() => client.close());
  expect(await viewOf(client)).toMatchObject({ value: { members: [{ id: "x", own: undefined }] } });
  expect(heard).toEqual([]);
});

test("diffs that wait for a revision keep no other diff waiting", async () => {
  await sendAs(api.on, api.admin, { method: "PUT", path: "/v1/config/k", body: {} });
  const diff = (query: string) => sendAs(api.on, api.admin, { method: "GET", path: `/v1/diff/k?from=1${query}` });
  const waiting = [diff("&minRevision=2"), diff("&minRevision=2")];
  await until(() => api.on.service.status().pendingReads === 2);
  expect((await diff("")).status).toBe(200);
  await sendAs(api.on, api.admin, { method: "PUT", path: "/v1/config/k", body: { a: 1 } });
  expect(await Promise.all(waiting)).toMatchObject([{ body: { to: 2 } }, { body: { to: 2 } }]);
});
