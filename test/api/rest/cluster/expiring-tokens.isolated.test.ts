import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../../openapi/client/index.ts";
import { digestOf, thisNode, tokenText } from "../../../../src/core/service/service.ts";
import { sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { provider } from "../../../src/node/security/jwt/provider.ts";

const secret = "e".repeat(43);

async function start() {
  const api = await startGuardedApi();
  onTestFinished(() => api.on.stop());
  await api.principal([{ kind: "config", verbs: ["read", "write"], prefix: "" }], "web");
  const run = (body) =>
    api.on.service.execute(body, { caller: thisNode, requestId: null, timeoutMs: 10_000 });
  const create = async (id: string, expiresAtMs: number | null) => {
    const digest = digestOf(secret);
    await run({ kind: "tokenCreate", id, principal: "web", digest, expiresAtMs, label: null });
    return tokenText(id, secret);
  };
  const get = async (token: string, path = "/v1/identity/self") =>
    (await sendAs(api.on, token, { method: "GET", path })).body;
  return { ...api, run, create, get };
}

test("the status lists a token from its use until its revocation, without a log entry", async () => {
  const { on, admin, principal, run, create, get } = await start();
  const monitor = await principal([{ kind: "cluster", verbs: ["read"], prefix: "" }]);
  const expiresAtMs = Date.now() + 3_600_000;
  const expiresAt = new Date(expiresAtMs).toISOString();
  const used = await create("used", expiresAtMs);
  await create("unused", expiresAtMs);
  const distant = await create("distant", expiresAtMs + 15 * 86_400_000);
  const { lastIndex } = on.service.status();
  for (const token of [used, distant]) await get(token);
  expect(on.service.status().lastIndex).toBe(lastIndex);

  const listed = async (token: string) => (await get(token, "/v1/cluster")).expiringTokens;
  expect(await listed(admin)).toEqual([{ id: "used", principal: "web", expiresAt }]);
  expect(await listed(monitor)).toEqual([{ expiresAt }]);
  const { nodes } = await get(admin, "/v1/cluster/nodes");
  expect(nodes[0].status.expiringTokens).toEqual([{ expiresAt }]);
  await run({ kind: "tokenRevoke", id: "used" });
  expect(await listed(admin)).toBeUndefined();
});

test("only the holder of an expired token or JWT learns that it has expired", async () => {
  const { create, get } = await start();
  const jwt = provider.tokenOf({ exp: 1 });
  for (const token of [await create("old", 1_000), jwt])
    expect(await get(token)).toMatchObject({
      code: "unauthenticated",
      detail: "The token expired at 1970-01-01T00:00:01.000Z. Send a new one.",
    });
  const unsigned = jwt.replace(/[^.]+$/, provider.tokenOf().split(".")[2]);
  for (const token of [tokenText("old", "x".repeat(43)), unsigned])
    expect((await get(token)).detail).toMatch(/^Send a valid token/);
});

test("the list of clients shows a rotated token on the same connection", async () => {
  const { on, admin, create, get } = await start();
  let token = await create("old", null);
  const client = createClient({ endpoints: [on.url], token: () => token });
  onTestFinished(() => client.close());
  await unwrap(client.config.live("web/").ready());
  const rows = async () => (await get(admin, "/v1/clients")).items;
  const [before] = await rows();
  expect(before.tokenId).toBe("old");
  token = await create("new", null);
  await client.config.get("k");
  expect(await rows()).toMatchObject([{ tokenId: "new", connectedAtMs: before.connectedAtMs }]);
});
