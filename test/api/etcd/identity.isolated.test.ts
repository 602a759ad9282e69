import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { atEachPosition } from "../../kit/api/positions.ts";
import { callEtcd } from "./etcd-calls.ts";

describe("with authentication", () => {
  let guarded: GuardedApi;
  let token: string;
  beforeAll(async () => {
    guarded = await startGuardedApi({ etcdApi: true });
    token = await guarded.principal(
      [{ kind: "config", verbs: ["read", "write"], prefix: "mine/" }],
      "worker",
    );
  });
  afterAll(() => guarded.on.stop());
  const ask = (path: string, request: object, by: string | undefined = token) =>
    callEtcd(guarded.on, path, request, by);

  test("a client logs in with its principal and a token, and sends that token afterwards", async () => {
    expect(await ask("/auth/authenticate", { name: "worker", password: token }, "")).toMatchObject({
      status: 200,
      body: { token },
    });
    for (const name of ["worker", "first"]) {
      const refused = await ask(
        "/auth/authenticate",
        { name, password: name === "worker" ? "x" : token },
        "",
      );
      expect(refused).toMatchObject({
        status: 400,
        body: { code: 3, error: "etcdserver: authentication failed, invalid user ID or password" },
      });
    }
  });

  test("every call without a token is rejected", async () => {
    const calls = {
      kv: [
        "range",
        "put",
        "deleterange",
        "txn",
        "compaction",
        "lease/revoke",
        "lease/timetolive",
        "lease/leases",
      ],
      lease: ["grant", "keepalive", "revoke", "timetolive", "leases"],
      lock: ["lock", "unlock"],
      election: ["campaign", "leader", "observe", "proclaim", "resign"],
      maintenance: ["status"],
      cluster: ["member/list"],
      watch: [""],
    };
    const paths = Object.entries(calls).flatMap(([service, names]) =>
      names.map((name) => `/${service}${name && "/"}${name}`),
    );
    expect(paths).toHaveLength(23);
    const refused = { status: 401, body: { code: 16, error: "etcdserver: invalid auth token" } };
    for (const path of paths)
      expect(await ask(path, { key: "<mine/a>" }, ""), path).toMatchObject(refused);
  });

  test("reads, comparisons, writes and deletes each need their permission", async () => {
    const [mine, other] = ["<mine/a>", "<other/a>"];
    const put = (key: string) => ({ request_put: { key } });
    const denied: readonly (readonly [string, object])[] = [
      ["/kv/range", { key: other }],
      ["/kv/range", { key: other, range_end: "<other/b>" }],
      ["/kv/put", { key: other }],
      ["/kv/deleterange", { key: mine }],
      ["/kv/txn", { compare: [{ key: other }] }],
      [
        "/kv/txn",
        {
          success: [put(mine), { request_range: { key: other } }],
          compare: [{ key: mine, version: 9 }],
          failure: [{ request_range: { key: other } }],
        },
      ],
      ["/kv/txn", { compare: [{ key: mine }], success: [put(mine)], failure: [put(other)] }],
      ...atEachPosition(other, [mine, "<mine/b>"]).flatMap((keys) =>
        [
          { compare: keys.map((key) => ({ key })) },
          { success: keys.map(put) },
          { failure: keys.map(put) },
        ].map((request) => ["/kv/txn", request] as const),
      ),
      ["/maintenance/status", {}],
    ];
    for (const [path, request] of denied)
      expect(await ask(path, request), JSON.stringify(request)).toMatchObject({
        status: 403,
        body: { code: 7, error: "etcdserver: permission denied" },
      });
    expect((await ask("/kv/put", { key: mine })).status).toBe(200);
    await ask("/kv/put", { key: other }, guarded.admin);
    expect((await ask("/kv/range", { key: "AA==", range_end: "AA==" })).body).toMatchObject({
      count: "1",
    });
  });

  test("an editor cannot remove a policy's approval", async () => {
    const verbs = ["read", "write", "delete"] as const;
    const editor = await guarded.principal([{ kind: "config", verbs, prefix: "" }]);
    const [key, value] = ["<_policies/prod/>", btoa('{"approvalRequired":true}')];
    expect((await ask("/kv/put", { key, value }, editor)).status).toBe(200);
    const removals = [
      ["/kv/put", { key, value: btoa("{}") }],
      ["/kv/txn", { success: [{ request_put: { key, value: btoa("{}") } }] }],
      ["/kv/deleterange", { key }],
      ["/kv/deleterange", { key: "<_policies/>", range_end: "<_policies0>" }],
    ] as const;
    for (const [path, request] of removals)
      expect((await ask(path, request, editor)).body, path).toMatchObject({ code: 7 });
    expect((await ask("/kv/deleterange", { key }, guarded.admin)).status).toBe(200);
  });

  test("an administrator removes a rule only with a comparison of the policy's revision", async () => {
    const send = (path: string, request: object) => ask(path, request, guarded.admin);
    const key = "<_policies/guarded/>";
    const { header } = (await send("/kv/put", { key, value: btoa('{"sensitive":true}') })).body;
    const put = { key, value: btoa("{}") };
    const putIf = (comparison: object) =>
      send("/kv/txn", { compare: [{ key, ...comparison }], success: [{ request_put: put }] });
    for (const { body } of [
      await send("/kv/put", put),
      await send("/kv/put", { ...put, prev_kv: true }),
      await putIf({ target: "MOD", result: "GREATER", mod_revision: 0 }),
    ])
      expect(body.message).toContain("would lose sensitive");
    const replaced = await putIf({ target: "MOD", mod_revision: header.revision });
    expect(replaced.body.succeeded).toBe(true);
  });
});
