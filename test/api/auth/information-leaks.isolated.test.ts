import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { viewOf } from "../../../src/tools/shared/doctor/view.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { send } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";
import { callEtcd } from "../etcd/etcd-calls.ts";

let api: GuardedApi;
beforeEach(async () => {
  api = await startGuardedApi({ etcdApi: true });
});
afterEach(() => api.on.stop());

test("a learner's address is not sent the tokens of clients that list the nodes", async () => {
  const heard: unknown[] = [];
  const trap = createServer((request, response) =>
    response.end(void heard.push(request.headers.authorization)),
  );
  await once(trap.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void trap.close());
  const operator = await api.principal([{ kind: "cluster", verbs: ["manage"], prefix: "" }]);
  const body = {
    id: "x",
    peerUrl: "http://127.0.0.1:9",
    apiUrl: `http://127.0.0.1:${(trap.address() as AddressInfo).port}`,
  };
  expect(
    (await sendAs(api.on, operator, { method: "POST", path: "/v1/cluster/members", body })).status,
  ).toBe(201);

  const shown = await sendAs(api.on, api.admin, { method: "GET", path: "/v1/cluster/nodes" });
  expect(shown.body["nodes"]).toMatchObject([{ id: "n1" }, { id: "x", status: null }]);
  const { members } = api.on.service.status();
  api.on.service.show({ members: members.filter(({ id }) => id === "x") });
  const client = createClient({ endpoints: [api.on.url], token: api.admin });
  onTestFinished(() => client.close());
  expect(await viewOf(client)).toMatchObject({ value: { members: [{ id: "x", own: undefined }] } });
  expect(heard).toEqual([]);
});

test("diffs that wait for a revision do not block other diffs", async () => {
  await sendAs(api.on, api.admin, { method: "PUT", path: "/v1/config/k", body: {} });
  const diff = (query: string) =>
    sendAs(api.on, api.admin, { method: "GET", path: `/v1/diff/k?from=1${query}` });
  const waiting = [diff("&minRevision=2"), diff("&minRevision=2")];
  await until(() => api.on.service.status().pendingReads === 2);
  expect((await diff("")).status).toBe(200);
  await sendAs(api.on, api.admin, { method: "PUT", path: "/v1/config/k", body: { a: 1 } });
  expect(await Promise.all(waiting)).toMatchObject([{ body: { to: 2 } }, { body: { to: 2 } }]);
});

const refusals = () =>
  api.on.logged.filter(({ message }) => message === "access denied").map(({ fields }) => fields);

test("a client that forges a new address for each request is logged once", async () => {
  for (const claimed of ["a", "b, c"])
    await send(api.on, "GET", "/v1/config/k", {
      headers: { "keyhold-forwarded-by": "n2", "keyhold-forwarded-for": claimed },
    });
  expect(refusals()).toMatchObject([{ address: "a, 127.0.0.1" }]);
});

test("a wrong password at /v3 is logged, and a large one is not read", async () => {
  const signIn = (password: string) =>
    callEtcd(api.on, "/auth/authenticate", { name: "admin", password });
  await signIn("guess");
  expect(refusals()).toMatchObject([{ status: 401, route: "/v3/auth/authenticate" }]);
  expect(await signIn("x".repeat(100_000))).toMatchObject({
    body: { message: expect.stringContaining("16384") },
  });
});

test("only authenticated callers get the addresses of the leader and the members", async () => {
  const urls = { leaderUrl: "http://10.0.0.7:7001", memberUrls: "http://10.0.0.7:7001 http://b" };
  const position = { ...api.on.service.position(), ...urls };
  vi.spyOn(api.on.service, "position").mockReturnValue(position);
  for (const path of ["/livez", "/readyz", "/version"])
    expect([...(await fetch(api.on.url + path)).headers].join(), path).not.toContain("10.0.0.7");
  const self = await sendAs(api.on, api.admin, { method: "GET", path: "/v1/identity/self" });
  expect(self.headers).toMatchObject({
    "keyhold-leader": urls.leaderUrl,
    "keyhold-members": urls.memberUrls,
  });
});
