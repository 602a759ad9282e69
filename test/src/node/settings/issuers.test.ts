import { expect, test } from "vitest";
import { loadSettings } from "../../../../src/node/settings/settings.ts";

const signOn = {
  KEYHOLD_JWT_ISSUER: "https://id.example.org",
  KEYHOLD_JWT_AUDIENCE: "keyhold",
  KEYHOLD_JWT_KEYS: "keys.json",
  KEYHOLD_OIDC_SCOPES: "openid",
};
const ci = { issuer: "ci", audience: "locks", keys: "ci.json", principalPrefix: "ci:" };

function load(env: Record<string, string>, file?: string) {
  const configFile = file === undefined ? undefined : "keyhold.yaml";
  const loaded = loadSettings({
    flags: {},
    env: { KEYHOLD_AUTH: "required", ...env },
    configFile,
    readText: () => file ?? "",
  });
  return loaded.ok ? loaded.value.issuers : loaded.error.message;
}

test("extra issuers are a list in a file, and need no main issuer", () => {
  const file = `jwtExtraIssuers:
  - { issuer: ci, audience: locks, keys: ci.json, principalPrefix: "jwt:" }
  - issuer: k8s
    audience: keyhold
    keys: https://k8s.example.org/keys
    keysTokenFile: token
    principalPrefix: "k8s:"
    groupsClaim: kubernetes.io.namespace
    authorizedParties: [a, b]
`;
  expect(load({}, file)).toMatchObject([
    { issuer: "ci", principalClaim: "sub", principalPrefix: "jwt:", authorizedParties: [] },
    {
      keysTokenFile: "token",
      groups: { claim: "kubernetes.io.namespace", prefix: "group-k8s:" },
      authorizedParties: ["a", "b"],
      isSignOn: false,
    },
  ]);
});

test("the main issuer keeps its prefixes beside extra ones", () => {
  expect(load({ ...signOn, KEYHOLD_JWT_EXTRA_ISSUERS: JSON.stringify([ci]) })).toMatchObject([
    { principalPrefix: "jwt:", groups: { claim: "groups", prefix: "group:" }, isSignOn: true },
    ci,
  ]);
});

test.each([
  ["[{issuer: ci}]", "is not valid JSON"],
  [ci, "must be a JSON list"],
  [["ci"], "entry 1 is not a map"],
  [[ci, { ...ci, audiences: "a" }], "entry 2 has the unknown field audiences"],
  [[{ ...ci, principalPrefix: undefined }], "needs issuer, audience, keys and principalPrefix"],
  [[{ ...ci, audience: 7 }], "has audience 7"],
  [[{ ...ci, keys: "http://ci.example.org/keys" }], "an https URL"],
  [[{ ...ci, keysTokenFile: "token" }], "its keys must be a URL"],
  [[{ ...ci, issuer: signOn.KEYHOLD_JWT_ISSUER }], "is configured twice"],
  [[{ ...ci, principalPrefix: "jwt:" }], "starts with the prefix"],
  [[{ ...ci, principalPrefix: "jwt:ci:" }], '"jwt:ci:" of ci starts with the prefix "jwt:"'],
  [[{ ...ci, principalPrefix: "j" }], 'starts with the prefix "j" of ci'],
  [[{ ...ci, principalPrefix: "group:ci:" }], 'starts with the prefix "group:"'],
  [
    [
      { ...ci, groupsClaim: "groups" },
      { ...ci, issuer: "other", principalPrefix: "group-" },
    ],
    '"group-ci:" of ci starts with',
  ],
  [["a", "b"].map((issuer) => ({ ...ci, issuer, principalPrefix: "" })), 'the prefix "" of b'],
  [Array(17).fill(ci), "the limit is 16"],
])("wrong extra issuers are rejected with the cause (%#)", (list, cause) => {
  const text = typeof list === "string" ? list : JSON.stringify(list);
  expect(load({ ...signOn, KEYHOLD_JWT_EXTRA_ISSUERS: text })).toEqual(
    expect.stringContaining(cause),
  );
});

test.each([
  [{ KEYHOLD_OIDC_CLIENT_SECRET: "hidden" }, "oidcScopes: is required"],
  [{ ...signOn, KEYHOLD_OIDC_CLIENT_SECRET: "hidden\nhidden" }, "the value (from"],
  [
    { ...signOn, KEYHOLD_OIDC_CLIENT_SECRET: "hidden", KEYHOLD_OIDC_CLIENT_SECRET_FILE: "f" },
    "Set only one",
  ],
])("a wrong client secret is rejected without being shown (%#)", (env, cause) => {
  expect(load(env)).toEqual(expect.stringContaining(cause));
  expect(load(env)).not.toContain("hidden");
});

test.each([
  ["single sign-on", signOn],
  ["an issuer", { ...signOn, KEYHOLD_OIDC_SCOPES: "" }],
  ["an extra issuer", { KEYHOLD_JWT_EXTRA_ISSUERS: JSON.stringify([ci]) }],
])("%s needs authentication", (_, env) => {
  expect(load(env)).toHaveLength(1);
  expect(load({ ...env, KEYHOLD_AUTH: "off" })).toContain("Set KEYHOLD_AUTH=required");
});

test("an empty list of extra issuers needs no authentication", () => {
  expect(load({ KEYHOLD_AUTH: "off", KEYHOLD_JWT_EXTRA_ISSUERS: "[]" })).toEqual([]);
});
