// The sign-on routes, with a stand-in for the relay. test/src/tools/console has the flows against a real
// provider.
import { expect, onTestFinished, test } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import { send, startApi, type TestApi } from "../../../kit/api/harness.ts";

const settings = {
  provider: {
    issuer: "https://id.example.org",
    authorization_endpoint: "https://id.example.org/a",
    token_endpoint: "https://id.example.org/t",
  },
  clientId: "keyhold",
  scope: "openid",
};
const code = "grant_type=authorization_code&code=c&redirect_uri=r&code_verifier=v";
const renewal = "grant_type=refresh_token&refresh_token=r";

const post = (api: TestApi, endpoint: string, body: string, headers = {}) =>
  send(api, "POST", `/sign-on/${endpoint}`, {
    headers: { "content-type": "application/x-www-form-urlencoded", ...headers },
    body,
  });

async function start({ isDown = false } = {}) {
  const relayed: string[] = [];
  const api = await startApi({
    auth: "required",
    signOn: {
      settings: async () => (isDown ? err("it is down") : ok(settings)),
      async relay(endpoint, form) {
        relayed.push(`${endpoint} ${form}`);
        return isDown ? err("it is down") : ok({ status: 200, body: "{}" });
      },
    },
  });
  onTestFinished(() => api.stop());
  return { api, relayed };
}

export function describeSignOn(plain: () => TestApi): void {
  test("a node without single sign-on has none of its routes", async () => {
    for (const { body } of [
      await send(plain(), "GET", "/sign-on"),
      await post(plain(), "token", code),
      await post(plain(), "revocation", "token=t"),
    ])
      expect(body).toMatchObject({ status: 404, detail: expect.stringContaining("OIDC_SCOPES") });
  });

  test("the routes need no token, and pass on only the fields of a sign-in", async () => {
    const { api, relayed } = await start();
    expect((await send(api, "GET", "/sign-on")).body).toEqual(settings);
    const more = "&scope=admin&resource=mail&client_id=other&grant_type=client_credentials";
    for (const form of [code, renewal])
      expect((await post(api, "token", form + more)).status).toBe(200);
    expect((await post(api, "revocation", `token=t${more}`)).status).toBe(200);

    for (const [endpoint, form, error] of [
      ["token", "grant_type=client_credentials", "unsupported_grant_type"],
      ["token", "code=c", "unsupported_grant_type"],
      ["token", code.replace("verifier=v", "verifier="), "invalid_request"],
      ["revocation", "a=b", "invalid_request"],
    ])
      expect((await post(api, endpoint, form)).body["error"], form).toBe(error);
    for (const endpoint of ["token", "revocation"]) {
      expect((await post(api, endpoint, "a".repeat(20_000))).status).toBe(413);
      expect((await post(api, endpoint, code, { "if-match": "*" })).status).toBe(400);
      expect((await post(api, endpoint, code, { "content-encoding": "gzip" })).status).toBe(415);
    }
    expect(relayed).toEqual([`token ${code}`, `token ${renewal}`, "revocation token=t"]);
  });

  test("a provider that is down is reported to the client, and once to the log", async () => {
    const { api } = await start({ isDown: true });
    for (const { status, text } of [
      await send(api, "GET", "/sign-on"),
      await post(api, "token", code),
      await post(api, "revocation", "token=t"),
    ])
      expect([status, text]).toEqual([503, expect.stringContaining("it is down")]);
    expect(api.logged.filter(({ message }) => message.includes("sign-on"))).toHaveLength(1);
  });
}
