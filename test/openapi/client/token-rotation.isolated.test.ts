import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type ClientOptions, createClient } from "../../../openapi/client/index.ts";
import { realTime } from "../../../src/server/real-ports.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { provider } from "../../src/node/security/jwt/provider.ts";

let api: GuardedApi;
beforeAll(async () => {
  api = await startGuardedApi();
});
afterAll(() => api.on.stop());

function clientOf(token: ClientOptions["token"]) {
  const client = createClient({ endpoints: [api.on.url], token });
  onTestFinished(() => client.close());
  return client;
}

test("a watch fails when its JWT expires, or resumes without a gap if the client has a new one", async () => {
  const admin = clientOf(api.admin);
  await admin.identity.putPrincipal("jwt:ann", ["admin"]);
  let token = provider.tokenOf({ exp: Math.floor(Date.now() / 1000) + 3600 });
  const watchOf = async (given: ClientOptions["token"]) => {
    const items = clientOf(given).watch({ prefix: "w/" })[Symbol.asyncIterator]();
    while ((await items.next()).value?.kind === "progress");
    return async () => {
      for (;;) {
        const { value } = await items.next();
        if (value === undefined || value.kind === "events" || value.kind === "failed") return value;
      }
    };
  };
  const [fixed, following] = [await watchOf(token), await watchOf(() => token)];
  token = provider.tokenOf();
  const later = vi
    .spyOn(realTime.clock, "wallTimeMs")
    .mockImplementation(() => Date.now() + 3_600_000);
  onTestFinished(() => later.mockRestore());
  await admin.config.put("w/a", 1);
  expect(await fixed()).toMatchObject({ kind: "failed", error: { code: "unauthenticated" } });
  expect(await following()).toMatchObject({ kind: "events", events: [{ key: "w/a" }] });
});

test("each request sends the current token, or the previous one while none is available", async () => {
  let read = () => api.admin;
  const client = clientOf(() => read());
  expect(await client.identity.whoami()).toMatchObject({ value: { principal: "admin" } });
  const other = await api.principal([], "other");
  for (const next of [() => `${other}\n`, () => "", () => expect.unreachable()]) {
    read = next;
    expect(await client.identity.whoami()).toMatchObject({ value: { principal: "other" } });
  }
});
