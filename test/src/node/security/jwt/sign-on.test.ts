import { expect, test } from "vitest";
import {
  beginSignOn,
  type Login,
  renewLogin,
} from "../../../../../src/node/security/jwt/sign-on.ts";
import { dialectOf } from "../../../../../src/node/security/jwt/sign-on-settings.ts";

const tenant = "99999999-0000-4000-8000-00000000000a";
const provider = {
  issuer: "https://id.example.org",
  authorization_endpoint: "https://id.example.org/a",
  token_endpoint: "https://id.example.org/t",
};
const offline = "openid offline_access";

test.each([
  [`https://login.microsoftonline.com/${tenant}/v2.0`, "entra"],
  [`https://login.microsoftonline.us/${tenant}/v2.0`, "entra"],
  [`https://sts.windows.net/${tenant}/`, "entra"],
  ["https://accounts.google.com", "google"],
  [`https://id.example.org/realms/${tenant}`, "standard"],
  [`https://id.example.org/${tenant}`, "standard"],
])("the issuer %s has the dialect %s", (issuer, dialect) => {
  expect(dialectOf(issuer)).toBe(dialect);
});

test.each([
  [undefined, offline, false, [offline, "consent", null]],
  ["standard", offline, true, [offline, "login consent", null]],
  ["standard", "openid", false, ["openid", null, null]],
  ["entra", offline, false, [offline, null, null]],
  ["entra", offline, true, [offline, "login", null]],
  ["google", offline, false, ["openid", "consent", "offline"]],
  ["google", offline, true, ["openid", "select_account consent", "offline"]],
  ["google", "openid", false, ["openid", null, null]],
] as const)(
  "the dialect %s with %j, after a sign-out: %s, sends %j",
  async (dialect, scope, mustAuthenticate, expected) => {
    const settings = { provider, clientId: "keyhold", scope, dialect };
    const { searchParams } = new URL((await beginSignOn(settings, { mustAuthenticate })).url);
    const sent = ["scope", "prompt", "access_type"].map((name) => searchParams.get(name));
    expect(sent).toEqual(expected);
  },
);

test.each([
  [400, "invalid_grant", "ended"],
  [401, "invalid_grant", "ended"],
  [403, "invalid_grant", "ended"],
  [400, "invalid_request", "ended"],
  [400, "interaction_required", "ended"],
  [400, "temporarily_unavailable", "retried"],
  [401, "invalid_client", "retried"],
  [429, "invalid_request", "retried"],
  [500, "invalid_request", "retried"],
])("a renewal that gets %i %s is %s", async (status, error, outcome) => {
  const settings = { provider, clientId: "keyhold", scope: offline };
  const login: Login = { settings, subject: "1", idToken: "i", refreshToken: "r", renewAtMs: 0 };
  expect(await renewLogin(login, async () => Response.json({ error }, { status }))).toMatchObject(
    outcome === "ended" ? { ok: true, value: { idToken: "i", refreshToken: null } } : { ok: false },
  );
});
