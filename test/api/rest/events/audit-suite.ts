import { afterAll, beforeAll, expect, test } from "vitest";
import { type GuardedApi, sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { type Answer, type Method, send } from "../../../kit/api/harness.ts";

export function describeAudit(): void {
  let guarded: GuardedApi | undefined;
  const api = (): GuardedApi => guarded ?? expect.unreachable("not started");
  const admin = (method: Method, path: string, body?: object): Promise<Answer> =>
    sendAs(api().on, api().admin, body === undefined ? { method, path } : { method, path, body });
  const records = async (query = "") =>
    (await admin("GET", `/v1/audit${query}`)).body["items"] as readonly Record<string, unknown>[];
  const newest = async () => (await records("?limit=1"))[0];
  beforeAll(async () => {
    guarded = await startGuardedApi();
  });
  afterAll(() => guarded?.on.stop());

  test("an admin action is recorded with its principal, address, time and request id", async () => {
    const headers = { authorization: `Bearer ${api().admin}`, "keyhold-request-id": "q-1" };
    const put = await send(api().on, "PUT", "/v1/identity/principals/ann", {
      headers,
      body: { roles: ["admin"] },
    });
    expect(put.status).toBe(200);
    expect(await newest()).toEqual({
      number: expect.any(Number),
      at: expect.stringMatching(/^\d{4}-.*Z$/),
      action: "principalPut",
      target: "ann",
      about: ["admin"],
      added: ["admin"],
      removed: [],
      principal: "admin",
      tokenId: "first",
      address: "127.0.0.1",
      requestId: "q-1",
    });
  });

  test("a request without an id is recorded under the id in its response", async () => {
    const made = await admin("POST", "/v1/identity/tokens", { principal: "admin" });
    expect(await newest()).toMatchObject({
      action: "tokenCreated",
      requestId: made.headers["keyhold-request-id"],
    });
    expect(JSON.stringify(await records())).not.toContain(made.body["token"]);
  });

  test("breaking a lock and adding a member are recorded", async () => {
    expect((await admin("POST", "/v1/locks/n/acquire", { ttlMs: 10_000 })).status).toBe(200);
    expect((await admin("DELETE", "/v1/locks/n/holder")).status).toBe(200);
    expect(await newest()).toMatchObject({
      action: "lockBroken",
      target: "n",
      principal: "admin",
      address: "127.0.0.1",
    });
    const learner = { id: "n9", peerUrl: "http://127.0.0.1:9", apiUrl: "http://127.0.0.1:19" };
    expect((await admin("POST", "/v1/cluster/members", learner)).status).toBe(201);
    expect(await newest()).toMatchObject({
      action: "memberAdded",
      target: "n9",
      principal: "admin",
      address: "127.0.0.1",
    });
  });

  test("revoking another principal's lease is recorded, alone and in a batch", async () => {
    const token = await api().principal(
      [{ kind: "lock", verbs: ["acquire"], prefix: "" }],
      "holder",
    );
    const acquire = {
      method: "POST",
      path: "/v1/locks/held/acquire",
      body: { ttlMs: 10_000 },
    } as const;
    for (const revoke of [
      (leaseId: unknown) => admin("DELETE", `/v1/leases/${String(leaseId)}`),
      (leaseId: unknown) =>
        admin("POST", "/v1/batch", { operations: [{ operation: "revokeLease", leaseId }] }),
    ]) {
      const { leaseId } = (await sendAs(api().on, token, acquire)).body;
      const requestId = (await revoke(leaseId)).headers["keyhold-request-id"];
      expect(await newest()).toMatchObject({
        action: "leaseRevoked",
        target: leaseId,
        about: ["holder", "held"],
        principal: "admin",
        tokenId: "first",
        address: "127.0.0.1",
        requestId,
      });
    }
  });

  test("a client that claims to be a forwarding node cannot hide its address", async () => {
    const headers = {
      authorization: `Bearer ${api().admin}`,
      "keyhold-forwarded-by": "n2",
      "keyhold-forwarded-for": "10.0.0.7",
    };
    await send(api().on, "PUT", "/v1/identity/roles/r", { headers, body: { grants: [] } });
    expect(await newest()).toMatchObject({ action: "rolePut", address: "10.0.0.7, 127.0.0.1" });
  });

  test("the audit log can be paginated and filtered", async () => {
    for (const name of ["paged-1", "paged-2"]) {
      await admin("PUT", `/v1/identity/roles/${name}`, { grants: [] });
      await admin("DELETE", `/v1/identity/roles/${name}`);
    }
    const all = await records();
    const first = await admin("GET", "/v1/audit?limit=2");
    const second = await records(`?limit=2&cursor=${String(first.body["cursor"])}`);
    expect([...(first.body["items"] as readonly unknown[]), ...second]).toEqual(all.slice(0, 4));
    expect((await records("?action=roleDeleted")).map(({ target }) => target)).toEqual([
      "paged-2",
      "paged-1",
    ]);
    expect((await records("?principal=nobody")).length).toBe(0);
    expect(await records(`?after=${Number(all[0]?.["number"]) - 1}`)).toEqual(all.slice(0, 1));
    expect((await admin("GET", "/v1/audit?cursor=x")).status).toBe(400);
  });

  test("the audit log streams from any record, oldest first, while the caller has permission", async () => {
    const token = await api().principal(
      [{ kind: "audit", verbs: ["read"], prefix: "" }],
      "collector",
    );
    await Promise.all(Array.from({ length: 50 }, () => api().principal([])));
    const numbersIn = (text: string) =>
      [...text.matchAll(/^id: (\d+)\nevent: audit\n/gm)].map((found) => Number(found[1]));
    const present = await sendAs(api().on, token, {
      method: "GET",
      path: "/v1/watch?kind=audit&from=3&waitMs=0",
    });
    expect(numbersIn(present.text)).toEqual(
      (await records("?after=2&limit=1000")).map(({ number }) => number).reverse(),
    );
    expect((await admin("GET", "/v1/watch?kind=audit&from=9999")).status).toBe(400);

    const live = await fetch(`${api().on.url}/v1/watch?kind=audit`, {
      headers: { authorization: `Bearer ${token}` },
    });
    await admin("PUT", "/v1/identity/roles/watched", { grants: [] });
    let text = "";
    for await (const piece of live.body ?? []) {
      text += Buffer.from(piece).toString();
      if (text.includes("watched"))
        await admin("PUT", "/v1/identity/roles/collector", { grants: [] });
    }
    expect(text).toMatch(
      /^id: \d+\nevent: progress\ndata: \{"number":\d+\}\n\nid: \d+\nevent: audit\ndata: .*"watched".*\n\nevent: end\ndata: .*permission_denied.*\n\n$/,
    );
  });

  test("denials go to the node's log, rate limited, and not to the audit log", async () => {
    const token = await api().principal(
      [{ kind: "config", verbs: ["read"], prefix: "" }],
      "reader",
    );
    const before = await records();
    const tryAll = async () => {
      await sendAs(api().on, token, { method: "PUT", path: "/v1/config/k", body: {} });
      await sendAs(api().on, token, {
        method: "POST",
        path: "/v1/batch",
        body: { operations: [{ operation: "deleteConfig", key: "k" }] },
      });
      await sendAs(api().on, `khk_none_${"x".repeat(43)}`, { method: "GET", path: "/v1/config/k" });
    };
    for (let i = 0; i < 3; i++) await tryAll();
    const logged = api().on.logged.filter(({ message }) => message === "access denied");
    const shown = logged.map(({ level, fields }) => ({ level, ...fields }));
    const common = {
      level: "warn",
      address: "127.0.0.1",
      suppressed: 0,
      requestId: expect.any(String),
    };
    expect(shown).toEqual([
      { ...common, status: 403, principal: "reader", route: "/v1/config/{key}" },
      { ...common, status: 403, principal: "reader", route: "/v1/batch" },
      { ...common, status: 401, principal: null, route: "/v1/config/{key}" },
    ]);
    expect(await records()).toEqual(before);
  });
}
