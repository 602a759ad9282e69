import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { KeyholdProvider } from "../../../openapi/openfeature/provider.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";

let api: GuardedApi;
const clients: KeyholdClient[] = [];
beforeAll(async () => {
  api = await startGuardedApi();
});
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});
afterAll(() => api.on.stop());

function clientOf(token?: string): KeyholdClient {
  const client = createClient({ endpoints: [api.on.url], token });
  clients.push(client);
  return client;
}

test("a token authenticates calls, batches and watches", async () => {
  // With a trailing newline, as read from a file.
  const client = clientOf(`${api.admin}\n`);
  const puts = await Promise.all(
    [1, 2, 3].map((value) => client.config.put(`app/${value}`, value)),
  );
  expect(puts.map(({ ok }) => ok)).toEqual([true, true, true]);
  for await (const item of client.watch({ prefix: "app/" })) {
    expect(item).toMatchObject({
      kind: "snapshot",
      config: [{ key: "app/1" }, { key: "app/2" }, { key: "app/3" }],
    });
    break;
  }
});

test("without a token, every call and watch fails at once with the reason", async () => {
  const unknown = `khk_none_${"a".repeat(43)}`;
  for (const client of [clientOf(), clientOf(unknown)]) {
    expect(await client.config.get("app/1")).toMatchObject({
      ok: false,
      error: { code: "unauthenticated" },
    });
    for await (const item of client.watch({ prefix: "app/" }))
      expect(item).toMatchObject({ kind: "failed", error: { code: "unauthenticated" } });
  }
});

test("without a token, a live config times out with the cluster's reason", async () => {
  const live = clientOf().config.live("app/");
  await expect
    .poll(() => live.status.watchFailure?.code, { timeout: 10_000 })
    .toBe("unauthenticated");
  const ready = await live.ready({ timeoutMs: 1 });
  expect(ready).toMatchObject({
    error: { code: "unreachable", detail: expect.stringMatching(/^unauthenticated: .*token/) },
  });
});

describe("a token that may read only a part of the prefix", () => {
  const reading = (prefix: string) => [{ kind: "config", verbs: ["read"], prefix }] as const;
  const denied = { error: { code: "permission_denied" } };

  test("fails a live config and a provider at once, but may follow that part", async () => {
    await clientOf(api.admin).config.put("part/ui/theme", "dark");
    const client = clientOf(await api.principal(reading("part/ui/"), "partial"));
    const live = client.config.live("part/", { defaults: { limit: 1 } });
    expect(await live.ready({ timeoutMs: 600_000 })).toMatchObject(denied);
    expect(live.value).toEqual({ limit: 1 });
    expect(await client.config.live("part/ui/").ready()).toEqual({
      ok: true,
      value: { theme: "dark" },
    });

    const provider = new KeyholdProvider(client, { prefix: "part/" });
    await expect(provider.initialize()).rejects.toThrow("Cannot load the flags");
    expect(await provider.resolveStringEvaluation("ui/theme", "", {})).toMatchObject({
      reason: "ERROR",
    });
  });

  test("after a change of its role fails ready(), and loses no value, until the role is back", async () => {
    const admin = clientOf(api.admin);
    await admin.config.put("shrink/limit", 5);
    const client = clientOf(await api.principal(reading("shrink/"), "shrinking"));
    const live = client.config.live("shrink/", { defaults: { limit: 1 } });
    const provider = new KeyholdProvider(client, { prefix: "shrink/" });
    await Promise.all([live.ready(), provider.initialize()]);

    await admin.identity.putRole("shrinking", reading("shrink/ui/"));
    await expect.poll(() => live.ready(), { timeout: 10_000 }).toMatchObject(denied);
    await expect
      .poll(() => provider.resolveNumberEvaluation("limit", 1, {}), { timeout: 10_000 })
      .toMatchObject({ value: 5, reason: "STALE" });
    await admin.config.put("shrink/limit", 6);
    expect(live.value).toEqual({ limit: 5 });

    await admin.identity.putRole("shrinking", reading("shrink/"));
    await expect
      .poll(() => live.ready(), { timeout: 10_000 })
      .toEqual({ ok: true, value: { limit: 6 } });
  });
});

test("an idle watch ends when its permission is revoked", async () => {
  const admin = clientOf(api.admin);
  const grants = [{ kind: "config", verbs: ["read"], prefix: "cut/" }] as const;
  const reader = clientOf(await api.principal(grants, "reader"));
  const observed: string[] = [];
  for await (const item of reader.watch({ prefix: "" })) {
    observed.push(item.kind === "failed" ? item.error.code : item.kind);
    if (item.kind === "synced") await admin.identity.putRole("reader", []);
  }
  expect(observed).toEqual(["snapshot", "synced", "permission_denied"]);
});

test("roles, principals and tokens are managed, and whoami and can reflect the changes", async () => {
  const admin = clientOf(api.admin);
  const { identity } = admin;
  expect(
    await identity.putRole("audit", [{ kind: "config", verbs: ["read"], prefix: "a/" }]),
  ).toMatchObject({
    value: { created: true },
  });
  await identity.putPrincipal("eve", ["audit"]);
  const made = await identity.createToken({ principal: "eve", label: "laptop" });
  if (!made.ok) return expect.unreachable(made.error.code);
  const eve = clientOf(made.value.token).identity;
  expect(await eve.whoami()).toMatchObject({
    value: { principal: "eve", roles: ["audit"], token: { label: "laptop" } },
  });
  expect(await eve.can({ verb: "read", kind: "config", prefix: "a/b" })).toMatchObject({
    value: { allowed: true },
  });
  expect(await eve.can({ verb: "read", kind: "config" })).toMatchObject({
    value: { allowed: false },
  });
  expect(await eve.roles()).toMatchObject({
    error: { code: "permission_denied", kind: "identity", verb: "read" },
  });
  const names = async (page: ReturnType<typeof identity.roles | typeof identity.principals>) => {
    const read = await page;
    return read.ok ? read.value.items.map(({ name }) => name) : read.error;
  };
  expect(await names(identity.roles())).toContain("audit");
  expect(await names(identity.principals({ limit: 1000 }))).toContain("eve");
  expect(await identity.tokens()).toMatchObject({
    value: { items: expect.arrayContaining([expect.objectContaining({ principal: "eve" })]) },
  });
  const created = await identity.audit({ action: "tokenCreated", limit: 1 });
  expect(created).toMatchObject({
    value: { items: [{ target: made.value.id, about: ["eve"], principal: "admin" }] },
  });
  await identity.revokeToken(made.value.id);
  expect(await eve.whoami()).toMatchObject({ error: { code: "unauthenticated" } });
  expect(await identity.deletePrincipal("eve")).toMatchObject({ ok: true });
  expect(await identity.deleteRole("audit")).toMatchObject({ ok: true });
});

test("a token that is not a valid header value is rejected without being shown", () => {
  expect(() => createClient({ endpoints: [api.on.url], token: "secret\u0000part" })).toThrow(
    expect.objectContaining({ name: "TypeError", message: expect.not.stringContaining("secret") }),
  );
});
