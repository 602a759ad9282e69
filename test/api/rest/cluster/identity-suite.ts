import { afterAll, beforeAll, expect, test } from "vitest";
import { type GuardedApi, sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { type Answer, type Method, send, type TestApi } from "../../../kit/api/harness.ts";

export function describeIdentity(unguarded: () => TestApi): void {
  let guarded: GuardedApi | undefined;
  const api = (): GuardedApi => guarded ?? expect.unreachable("not started");
  const as = (token: string, method: Method, path: string, body?: object): Promise<Answer> =>
    sendAs(api().on, token, body === undefined ? { method, path } : { method, path, body });
  const admin = (method: Method, path: string, body?: object): Promise<Answer> =>
    as(api().admin, method, path, body);
  const outcome = (answer: Answer) => [answer.status, answer.body["code"] ?? answer.body];
  beforeAll(async () => {
    guarded = await startGuardedApi();
  });
  afterAll(async () => {
    await guarded?.on.stop();
    expectNoTokenInLog();
  });

  function expectNoTokenInLog(): void {
    const logged = JSON.stringify(api().on.logged);
    expect(logged.match(/khk_[0-9a-z]+_[\w-]{43}/g)).toBe(null);
    expect(logged).not.toContain("s".repeat(43));
  }

  test("without authentication, the caller is anonymous and has every permission", async () => {
    const self = await send(unguarded(), "GET", "/v1/identity/self");
    expect(self.body).toEqual({ principal: null, roles: [], grants: [], token: null });
    const asked = await send(
      unguarded(),
      "GET",
      "/v1/identity/permission?verb=manage&kind=cluster",
    );
    expect(asked.body).toEqual({ allowed: true });
  });

  test("a role, a principal and a token are created, listed, used and deleted", async () => {
    const grants = [{ kind: "config", verbs: ["read", "write"], prefix: "billing/" }];
    expect(outcome(await admin("PUT", "/v1/identity/roles/billing", { grants }))).toEqual([
      200,
      { created: true },
    ]);
    expect(outcome(await admin("PUT", "/v1/identity/roles/billing", { grants }))).toEqual([
      200,
      { created: false },
    ]);
    expect((await admin("PUT", "/v1/identity/principals/ci", { roles: ["billing"] })).body).toEqual(
      { created: true },
    );
    const made = await admin("POST", "/v1/identity/tokens", {
      principal: "ci",
      label: "build",
      expiresInMs: 60_000,
    });
    expect(made.status).toBe(201);
    const { id, token } = made.body as { id: string; token: string };
    expect(token.startsWith(`khk_${id}_`)).toBe(true);

    const self = await as(token, "GET", "/v1/identity/self");
    expect(self.body).toMatchObject({
      principal: "ci",
      roles: ["billing"],
      grants,
      token: { id, label: "build" },
    });
    const listed = await admin("GET", "/v1/identity/tokens");
    expect(listed.body["items"]).toContainEqual(
      expect.objectContaining({ id, principal: "ci", label: "build" }),
    );
    expect(listed.text).not.toContain("digest");

    const inUse = await admin("DELETE", "/v1/identity/roles/billing");
    expect([...outcome(inUse), inUse.body["principal"]]).toEqual([409, "role_in_use", "ci"]);
    expect((await admin("DELETE", "/v1/identity/principals/ci")).body).toEqual({ deleted: true });
    expect((await as(token, "GET", "/v1/identity/self")).status, "its token went with it").toBe(
      401,
    );
    expect((await admin("DELETE", "/v1/identity/roles/billing")).body).toEqual({ deleted: true });
  });

  test("a role, a principal and a token are not written if the stored one is not as expected", async () => {
    const grants = [{ kind: "config", verbs: ["read"], prefix: "compared/" }];
    await admin("PUT", "/v1/identity/roles/compared", { grants });
    await admin("PUT", "/v1/identity/principals/compared", { roles: ["compared"] });
    const [none, roles] = [{ grants: [] }, { roles: [] }];
    const responses = [
      await admin("PUT", "/v1/identity/roles/compared", { ...none, expect: none }),
      await admin("PUT", "/v1/identity/principals/compared", { ...roles, expect: roles }),
      await admin("POST", "/v1/identity/tokens", { principal: "compared", expect: roles }),
    ];
    expect(responses.map(outcome)).toEqual(Array(3).fill([412, "revision_mismatch"]));
  });

  test("a principal cannot exceed its lease limit, and the list reports its lease count", async () => {
    const token = await api().principal(
      [{ kind: "lease", verbs: ["write"], prefix: "" }],
      "lessee",
    );
    const limits = "/v1/identity/principals/lessee/limits";
    expect(outcome(await admin("PUT", limits, { leasesMax: 1 }))).toEqual([
      200,
      { created: false },
    ]);
    const grant = () => as(token, "POST", "/v1/leases", { ttlMs: 60_000 });
    expect((await grant()).status).toBe(201);
    expect((await grant()).body).toMatchObject({
      code: "limit_reached",
      limit: "leasesPerPrincipal",
      max: 1,
    });
    const listed = await admin("GET", "/v1/identity/principals");
    expect(listed.body["items"]).toContainEqual({
      name: "lessee",
      roles: ["lessee"],
      leases: { max: 1, count: 1 },
    });
    expect((await admin("PUT", limits, { leasesMax: null })).status).toBe(200);
    expect((await grant()).status).toBe(201);
    expect(outcome(await admin("PUT", limits.replace("lessee", "none"), { leasesMax: 1 }))).toEqual(
      [404, "principal_not_found"],
    );
  });

  test("errors name the missing resource, or the reason why it cannot be changed", async () => {
    expect(outcome(await admin("DELETE", "/v1/identity/roles/none"))).toEqual([
      404,
      "role_not_found",
    ]);
    expect(outcome(await admin("PUT", "/v1/identity/principals/p", { roles: ["none"] }))).toEqual([
      404,
      "role_not_found",
    ]);
    expect(outcome(await admin("DELETE", "/v1/identity/principals/none"))).toEqual([
      404,
      "principal_not_found",
    ]);
    expect(outcome(await admin("POST", "/v1/identity/tokens", { principal: "none" }))).toEqual([
      404,
      "principal_not_found",
    ]);
    expect(outcome(await admin("DELETE", "/v1/identity/tokens/none"))).toEqual([
      404,
      "token_not_found",
    ]);
    expect(outcome(await admin("PUT", "/v1/identity/roles/admin", { grants: [] }))).toEqual([
      409,
      "role_fixed",
    ]);
    expect(outcome(await admin("DELETE", "/v1/identity/roles/admin"))).toEqual([409, "role_fixed"]);
  });

  test("the last admin credential cannot be removed until there is another", async () => {
    expect(outcome(await admin("DELETE", "/v1/identity/tokens/first"))).toEqual([
      409,
      "last_admin",
    ]);
    expect(outcome(await admin("DELETE", "/v1/identity/principals/admin"))).toEqual([
      409,
      "last_admin",
    ]);
    expect(outcome(await admin("PUT", "/v1/identity/principals/admin", { roles: [] }))).toEqual([
      409,
      "last_admin",
    ]);
    const other = await admin("POST", "/v1/identity/tokens", { principal: "admin" });
    expect(
      (await as(String(other.body["token"]), "DELETE", "/v1/identity/tokens/first")).body,
    ).toEqual({ deleted: true });
    expect((await admin("GET", "/v1/identity/self")).status, "revoked").toBe(401);
    guarded = { ...api(), admin: String(other.body["token"]) };
  });

  test("a grant has one scope, and only keys and locks can be named", async () => {
    const put = (grant: object) => admin("PUT", "/v1/identity/roles/odd", { grants: [grant] });
    expect(
      outcome(await put({ kind: "config", verbs: ["read"], exact: "a", prefix: "b" })),
    ).toEqual([400, "invalid_request"]);
    expect(outcome(await put({ kind: "cluster", verbs: ["read"], prefix: "b" }))).toEqual([
      400,
      "invalid_request",
    ]);
  });

  test("a forbidden name gets the same response whether or not it exists", async () => {
    const token = await api().principal([{ kind: "config", verbs: ["read"], prefix: "mine/" }]);
    await admin("PUT", "/v1/config/theirs/there", {});
    const there = await as(token, "GET", "/v1/config/theirs/there");
    const missing = await as(token, "GET", "/v1/config/theirs/gone?");
    expect(there.status).toBe(403);
    expect(there.text.replaceAll("there", "gone")).toBe(missing.text.replaceAll("there", "gone"));
    expect((await as(token, "GET", "/v1/config/mine/missing")).status).toBe(404);
  });

  test("a list contains only readable items, and batch operations are authorized one by one", async () => {
    const token = await api().principal([
      { kind: "config", verbs: ["read"], prefix: "seen/" },
      { kind: "config", verbs: ["read"], exact: "single" },
    ]);
    for (const key of ["a", "seen/1", "seen/2", "single", "single/not", "z"])
      await admin("PUT", `/v1/config/${key}`, {});
    const keysOf = (answer: Answer) =>
      (answer.body["items"] as { key: string }[]).map(({ key }) => key);
    expect(keysOf(await as(token, "GET", "/v1/config"))).toEqual(["seen/1", "seen/2", "single"]);
    expect(keysOf(await as(token, "GET", "/v1/config?prefix=seen/2"))).toEqual(["seen/2"]);
    expect((await as(token, "GET", "/v1/config?prefix=z")).status).toBe(403);
    const operations = [
      { operation: "getConfig", key: "seen/1" },
      { operation: "getConfig", key: "a" },
      { operation: "putConfig", key: "seen/1", value: 1 },
    ];
    const batch = await as(token, "POST", "/v1/batch", { operations });
    expect((batch.body["answers"] as { status: number }[]).map(({ status }) => status)).toEqual([
      200, 403, 403,
    ]);
  });

  test("only the owner may end a lease or hold, unless the caller may manage leases or break locks", async () => {
    const grants = [
      { kind: "lock", verbs: ["read", "acquire"], prefix: "" },
      { kind: "lease", verbs: ["write"], prefix: "" },
    ] as const;
    const [one, other] = [await api().principal(grants), await api().principal(grants)];
    const held = await as(one, "POST", "/v1/locks/owned/acquire", { ttlMs: 30_000 });
    const { leaseId, fence } = held.body as { leaseId: string; fence: number };
    expect(outcome(await as(other, "POST", "/v1/locks/owned/release", { leaseId, fence }))).toEqual(
      [409, "not_holder"],
    );
    for (const [method, path] of [
      ["GET", `/v1/leases/${leaseId}`],
      ["DELETE", `/v1/leases/${leaseId}`],
      ["POST", `/v1/leases/${leaseId}/keepalive`],
    ] as const)
      expect(outcome(await as(other, method, path)), `${method} ${path}`).toEqual([
        404,
        "lease_not_found",
      ]);
    expect(outcome(await as(other, "DELETE", "/v1/locks/owned/holder"))).toEqual([
      403,
      "permission_denied",
    ]);
    expect((await as(one, "POST", "/v1/locks/owned/release", { leaseId, fence })).status).toBe(200);
  });

  test("a writer may update a key on another principal's lease, but only the owner may attach more keys", async () => {
    const config = { kind: "config", verbs: ["read", "write"], prefix: "tied/" } as const;
    const [one, other] = [
      await api().principal([config, { kind: "lease", verbs: ["write"], prefix: "" }]),
      await api().principal([config]),
    ];
    const { leaseId } = (await as(one, "POST", "/v1/leases", { ttlMs: 60_000 })).body as {
      leaseId: string;
    };
    await as(one, "PUT", `/v1/config/tied/a?lease=${leaseId}`, { size: 1 });
    const write = { key: "tied/a", value: { size: 4 }, leaseId };
    for (const [size, change] of [
      [2, () => as(other, "PATCH", "/v1/config/tied/a", { size: 2 })],
      [3, () => as(other, "PUT", `/v1/config/tied/a?lease=${leaseId}`, { size: 3 })],
      [4, () => as(other, "POST", "/v1/txn", { writes: [write] })],
    ] as const) {
      expect((await change()).status, String(size)).toBe(200);
      expect((await as(other, "GET", "/v1/config/tied/a")).body).toMatchObject({
        value: { size },
        leaseId,
      });
    }
    const more = [
      await as(other, "PUT", `/v1/config/tied/b?lease=${leaseId}`, {}),
      await as(other, "POST", "/v1/txn", { writes: [{ ...write, key: "tied/b" }] }),
    ];
    expect(more.map(outcome)).toEqual(Array(2).fill([404, "lease_not_found"]));
    await as(one, "DELETE", `/v1/leases/${leaseId}`);
    expect((await as(other, "GET", "/v1/config/tied/a")).status).toBe(404);
  });

  test("an Idempotency-Key is scoped to its principal", async () => {
    const grants = [{ kind: "config", verbs: ["write"], prefix: "" }] as const;
    const [one, other] = [await api().principal(grants), await api().principal(grants)];
    const put = (token: string) =>
      send(api().on, "PUT", "/v1/config/named", {
        headers: { authorization: `Bearer ${token}`, "idempotency-key": "guessed" },
        body: {},
      });
    const first = await put(one);
    expect((await put(one)).body).toEqual(first.body);
    expect([
      first.body["version"],
      (await put(other)).body["version"],
      (await put(other)).body["version"],
    ]).toEqual([1, 2, 2]);
  });

  test("the author of a version is the principal", async () => {
    const token = await api().principal(
      [{ kind: "config", verbs: ["read", "write"], prefix: "" }],
      "writer",
    );
    await as(token, "PUT", "/v1/config/authored", {});
    expect((await as(token, "GET", "/v1/config/authored")).body).toMatchObject({
      author: "writer",
    });
  });

  test("the log names who changed what, and contains no token", async () => {
    await admin("PUT", "/v1/identity/principals/logged", { roles: [] });
    const made = await admin("POST", "/v1/identity/tokens", { principal: "logged" });
    expect(made.status).toBe(201);
    await admin("DELETE", "/v1/identity/principals/logged");
    expect(JSON.stringify(api().on.logged)).toContain('"change":"tokenCreate"');
    expectNoTokenInLog();
  });
}
