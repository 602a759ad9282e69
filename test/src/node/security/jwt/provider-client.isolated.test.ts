import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { SignOnRelay } from "../../../../../src/node/security/jwt/provider-client.ts";
import { until } from "../../../../kit/until.ts";

/** A provider that answers only requests for its metadata, and those only until `isSilent`. */
async function start(changed: object = {}, secret?: string) {
  const state = { nowMs: 0, isSilent: false, unanswered: [] as ServerResponse[] };
  const server = createServer((request, response) => {
    if (state.isSilent || request.method === "POST") return state.unanswered.push(response);
    const endpoints = { authorization_endpoint: `${issuer}/a`, token_endpoint: `${issuer}/t` };
    response.end(JSON.stringify({ issuer, ...endpoints, ...changed }));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const relay = new SignOnRelay({
    issuer,
    clientId: "keyhold",
    scope: "openid",
    dialect: "standard",
    secret: secret === undefined ? undefined : async () => secret,
    nowMs: () => state.nowMs,
  });
  /** Relays one request, and lets `respond` answer it. */
  const exchange = async (respond: (sent: string) => [number, string]) => {
    const relayed = relay.relay("token", new URLSearchParams({ code: "c" }), "a");
    const response = await until(() => state.unanswered.pop());
    const sent = [response.req.headers.authorization, await text(response.req)];
    const [status, body] = respond(sent.join(" "));
    response.writeHead(status).end(body);
    return { sent, relayed: await relayed };
  };
  return { state, relay, exchange };
}

test.each([
  [{ issuer: "https://other.example.org" }, "is not KEYHOLD_JWT_ISSUER"],
  [{ authorization_endpoint: "javascript:alert(1)" }, "authorization_endpoint"],
  [{ token_endpoint: "http://id.example.org/t" }, "token_endpoint"],
  [{ revocation_endpoint: "http://id.example.org/r" }, "revocation_endpoint"],
])("metadata with %j is rejected", async (changed, reason) => {
  const { relay } = await start(changed);
  expect(await relay.settings()).toEqual({ ok: false, error: expect.stringContaining(reason) });
});

test("a node recovers from a failed discovery, and keeps the metadata of a silent provider", async () => {
  const { relay, state } = await start();
  state.isSilent = true;
  const first = relay.settings();
  (await until(() => state.unanswered.pop())).writeHead(502).end();
  expect(await first).toEqual({ ok: false, error: "the response has status 502" });

  Object.assign(state, { isSilent: false, nowMs: 1_999 });
  expect(await relay.relay("token", new URLSearchParams(), "a")).toEqual(await first);

  state.nowMs = 2_000;
  const loaded = await relay.settings();
  expect(loaded).toMatchObject({ value: { requiresRelay: false } });
  expect(await relay.relay("revocation", new URLSearchParams(), "a")).toMatchObject({
    error: "it has no revocation endpoint",
  });
  Object.assign(state, { isSilent: true, nowMs: 400_000 });
  expect(await relay.settings()).toEqual(loaded);
  await until(() => state.unanswered.length === 1);
});

test("one address cannot use up the requests to a slow provider", async () => {
  const { relay, state } = await start();
  const post = (source: string) => relay.relay("token", new URLSearchParams(), source);
  const waiting = Array.from({ length: 16 }, () => post("a"));
  expect(await post("a")).toEqual({ ok: false, error: "16 requests to it are already in flight" });
  waiting.push(post("b"));
  await until(() => state.unanswered.length === 17);
  for (const response of state.unanswered) response.end("{}");
  expect((await Promise.all(waiting)).every(({ ok }) => ok)).toBe(true);

  const next = post("a");
  const arrival = until(() => state.unanswered[17]).then((response) => response.end("{}"));
  expect(await next).toMatchObject({ ok: true });
  await arrival;
});

const secret = "s3 cr/et~";
const inHeader = [`Basic ${btoa("keyhold:s3%20cr%2Fet~")}`, "code=c"];

test.each([
  [undefined, inHeader],
  [["client_secret_post", "client_secret_basic"], inHeader],
  [["client_secret_post"], [undefined, "code=c&client_id=keyhold&client_secret=s3+cr%2Fet%7E"]],
])(
  "with the methods %j, the secret is sent in one way, and never passed back",
  async (methods, sent) => {
    const { relay, exchange } = await start(
      { token_endpoint_auth_methods_supported: methods },
      secret,
    );
    const echoed = await exchange((request) => [
      401,
      JSON.stringify({
        error: "invalid_request",
        error_description: `${request} ${secret}`,
        secret,
      }),
    ]);
    expect(echoed.sent).toEqual(sent);
    expect(echoed.relayed).toMatchObject({
      value: { status: 400, body: expect.stringContaining("***") },
    });
    const settings = await relay.settings();
    expect(settings).toMatchObject({ value: { requiresRelay: true } });
    expect(JSON.stringify([echoed.relayed, settings])).not.toMatch(/s3|Basic \w/);
  },
);

test("a public client names itself in the form", async () => {
  const { exchange } = await start();
  expect(await exchange(() => [200, ""])).toEqual({
    sent: [undefined, "code=c&client_id=keyhold"],
    relayed: { ok: true, value: { status: 200, body: "{}" } },
  });
  const body = '{"error":"invalid_grant","error_description":"the code is undefined"}';
  expect((await exchange(() => [400, body])).relayed.value).toEqual({ status: 400, body });
});

test.each([
  [401, '{"error":"invalid_client"}', "does not accept the client ID or the client secret"],
  [429, '{"error":"invalid_request"}', "status 429"],
  [500, '{"error":"invalid_request"}', "status 500"],
  [403, "<html>", "status 403"],
])("status %i with %s is the provider's failure, not the person's", async (status, body, why) => {
  const { exchange } = await start({}, secret);
  const { relayed } = await exchange(() => [status, body]);
  expect(relayed).toEqual({ ok: false, error: expect.stringContaining(why) });
});
