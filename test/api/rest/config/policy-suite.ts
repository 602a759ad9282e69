import { expect, test } from "vitest";
import { sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { send, type TestApi } from "../../../kit/api/harness.ts";

export function describePolicies(api: () => TestApi): void {
  const put = (key: string, body: object, headers = {}) =>
    send(api(), "PUT", `/v1/config/${key}`, { body, headers });
  const store = async (key: string, body: object, status = 201) => {
    const response = await put(key, body);
    expect(response.status, key).toBe(status);
    return response;
  };

  test("a write is rejected if it lacks what its prefix's policy requires", async () => {
    const policy = { preconditionRequired: true, commentRequired: true, keysMax: 1 };
    expect((await put("_policies/flags/", policy)).status).toBe(201);
    const isNew = { "if-none-match": "*" };
    const withComment = { ...isNew, "keyhold-comment": "why" };
    expect((await put("flags/a", {})).body).toMatchObject({
      status: 428,
      code: "precondition_required",
    });
    expect((await put("flags/a", {}, isNew)).body).toMatchObject({
      status: 400,
      errors: [{ path: "header/Keyhold-Comment" }],
    });
    expect((await put("flags/a", {}, withComment)).status).toBe(201);
    const full = await put("flags/b", {}, withComment);
    expect(full.body).toMatchObject({
      status: 507,
      code: "prefix_full",
      prefix: "flags/",
      unit: "keys",
      used: 1,
      limit: 1,
    });
    const writes = [{ key: "flags/b", value: 1, comment: "why" }];
    const run = (conditions: readonly object[]) =>
      send(api(), "POST", "/v1/txn", { body: { conditions, writes } });
    expect((await run([])).status).toBe(428);
    expect((await run([{ key: "flags/b", expect: "absent" }])).body["code"]).toBe("prefix_full");
    expect((await send(api(), "DELETE", "/v1/config/flags/a")).status).toBe(428);
    expect(
      (await send(api(), "DELETE", "/v1/config/flags/a", { headers: { "if-match": "*" } })).status,
    ).toBe(200);
  });

  test("the condition that a node adds to a patch or rollback does not satisfy a policy", async () => {
    const toRevision = (await store("strict/a", { a: 1 })).body["modRevision"];
    const etag = String((await store("strict/a", { a: 2 }, 200)).headers["etag"]);
    await store("_policies/strict/", { preconditionRequired: true });
    const patch = (headers = {}) =>
      send(api(), "PATCH", "/v1/config/strict/a", { headers, body: { a: 3 } });
    const rollBack = (more = {}) =>
      send(api(), "POST", "/v1/rollback", { body: { prefix: "strict/", toRevision, ...more } });
    expect([(await patch()).status, (await rollBack()).status]).toEqual([428, 428]);
    expect((await patch({ "if-match": etag })).status).toBe(200);
    const { fromRevision } = (await rollBack({ dryRun: true })).body;
    expect((await rollBack({ fromRevision })).body["restored"]).toEqual(["strict/a"]);
  });

  test("policies are listed with their usage, for callers that may read the whole prefix", async () => {
    await store("shown/a", { a: 1 });
    await store("_policies/shown/", { keysMax: 7, keptVersionsMax: 5, keptMsMax: 1_000 });
    await store("shown/b", {});
    const { body } = await send(api(), "GET", "/v1/policies");
    const policy = { keysMax: 7, keptVersionsMax: 5, keptMsMax: 1_000 };
    expect(body["items"]).toContainEqual({
      prefix: "shown/",
      policy,
      keys: 2,
      bytes: 9,
      counting: false,
    });
    const { on, admin, principal } = await startGuardedApi();
    for (const prefix of ["a/", "b/"]) {
      const { status } = await sendAs(on, admin, {
        method: "PUT",
        path: `/v1/config/_policies/${prefix}`,
        body: { keysMax: 1, sensitive: true },
      });
      expect(status).toBe(201);
    }
    const seenBy = async (prefix: string) => {
      const token = await principal([{ kind: "config", verbs: ["read"], prefix }]);
      return (await sendAs(on, token, { method: "GET", path: "/v1/policies" })).body;
    };
    expect(await seenBy("a")).toMatchObject({ items: [{ prefix: "a/" }] });
    // Part of a prefix is enough to learn that it is sensitive.
    expect(await seenBy("a/b")).toEqual({
      items: [],
      sensitivePrefixes: ["a/"],
      protectedPrefixes: [],
    });
    expect(await seenBy("_staged/b/")).toEqual({
      items: [],
      sensitivePrefixes: ["b/"],
      protectedPrefixes: [],
    });
    expect(await seenBy("c/")).toEqual({ items: [], sensitivePrefixes: [], protectedPrefixes: [] });
    await on.stop();
  });

  test("a patch can exceed the quota of its prefix", async () => {
    await store("notes/a", { text: "" });
    await store("_policies/notes/", { bytesMax: 20 });
    const headers = { "content-type": "application/merge-patch+json" };
    const patched = await send(api(), "PATCH", "/v1/config/notes/a", {
      headers,
      body: { text: "x".repeat(30) },
    });
    expect(patched.body).toMatchObject({
      status: 507,
      code: "prefix_full",
      unit: "bytes",
      limit: 20,
    });
  });

  test("an invalid policy is rejected", async () => {
    const refused = await put("_policies/typos/", { keyMax: 7 });
    const violation = {
      key: "_policies/typos/",
      prefix: "_policies/",
      path: "/keyMax",
      message: "is not a known property",
    };
    expect(refused.body).toMatchObject({ status: 422, violations: [violation] });
    expect(
      (await put("_policies/typos/", { keysMax: 7, bytesMax: 1, x: "y".repeat(1_024) })).status,
    ).toBe(422);
  });
}
