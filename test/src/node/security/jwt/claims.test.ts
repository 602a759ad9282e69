import { expect, test } from "vitest";
import { identityIn, type JwtRules } from "../../../../../src/node/security/jwt/claims.ts";
import { JwtVerifier } from "../../../../../src/node/security/jwt/verifier.ts";
import { newProvider, provider, rules, signOnRules } from "./provider.ts";

function map(claims: object, changed: Partial<JwtRules>) {
  const found = identityIn({ sub: "ann", ...claims }, { ...signOnRules, ...changed }, []);
  return found.ok
    ? { groups: found.value.person?.groups, note: found.value.groupsNote }
    : found.error;
}

test.each([
  ["realm_access.roles", { realm_access: { roles: ["ops"] } }],
  [
    "resource_access.key.hold.roles",
    { resource_access: { key: {}, "key.hold": { roles: ["ops"] } } },
  ],
  ["kubernetes.io.namespace", { "kubernetes.io": { namespace: "ops" } }],
  ["https://example.org/groups", { "https://example.org/groups": ["ops"] }],
  ["a.b", { a: { b: ["nested"] }, "a.b": ["ops"] }],
  ["hd", { hd: "ops" }],
])("the groups claim %s is found in %j", (claim, claims) => {
  expect(map(claims, { groups: { claim, prefix: "group:" } })).toEqual({ groups: ["group:ops"] });
});

test.each([
  ["groups", { _claim_names: { groups: "src1" } }, "above 200"],
  ["groups", { hasgroups: true }, "above 200"],
  ["groups", { groups: ["g".repeat(123)] }, "longer than 128"],
  ["groups", { "ro\nles": [] }, "It has: sub, ro+0Ales."],
  ["constructor.name", {}, "no groups"],
  ["realm.roles", { realm: null }, "no groups"],
])("the claim %s of %j gives no group, and a reason", (claim, claims, note) => {
  expect(map(claims, { groups: { claim, prefix: "group:" } })).toEqual({
    groups: [],
    note: expect.stringContaining(note),
  });
});

const withGroups = { groups: ["group:ops"] };
const rejected = 'its claim "azp" is not an authorized party';

test.each([
  [undefined, {}, withGroups],
  ["keyhold", {}, withGroups],
  ["wiki", {}, { groups: [], note: expect.stringContaining("KEYHOLD_JWT_AUTHORIZED_PARTIES") }],
  ["wiki", { isSignOn: false }, withGroups],
  [["keyhold"], { authorizedParties: ["keyhold"] }, rejected],
  ["wiki", { authorizedParties: ["wiki"] }, withGroups],
  [undefined, { authorizedParties: ["ci"] }, withGroups],
  ["keyhold", { authorizedParties: ["ci"] }, withGroups],
  ["wiki", { authorizedParties: ["ci"] }, rejected],
  ["wiki", { authorizedParties: ["ci"], isSignOn: false }, rejected],
])("the azp %j with the rules %j gives %j", (azp, changed, expected) => {
  expect(map({ azp, groups: ["ops"] }, changed)).toEqual(expected);
});

test.each(["client_id", "cid", "appid"])("the claim %s names the client too", (claim) => {
  const groupsOf = (client: string, changed = {}) =>
    map({ [claim]: client, groups: ["ops"] }, changed).groups;
  expect(groupsOf("wiki")).toEqual([]);
  expect(groupsOf("wiki", { authorizedParties: ["ci"] })).toEqual([]);
  expect(groupsOf("wiki", { authorizedParties: ["wiki"] })).toEqual(["group:ops"]);
  expect(groupsOf("keyhold")).toEqual(["group:ops"]);
});

const [other, bare] = [newProvider("one"), newProvider("one")];
const ofOther = { iss: "https://other.example.org", aud: "locks" };
const ofBare = { iss: "https://bare.example.org" };

test.each([
  ["the first issuer", provider.tokenOf(), "jwt:ann"],
  ["the second issuer", other.tokenOf(ofOther), "other:ann"],
  ["the second issuer's key and the first one's name", other.tokenOf(), undefined],
  ["the first issuer's key and the second one's name", provider.tokenOf(ofOther), undefined],
  ["another issuer's audience", other.tokenOf({ ...ofOther, aud: "keyhold" }), undefined],
  ["another issuer's prefix", other.tokenOf({ ...ofOther, sub: "jwt:ann" }), "other:jwt:ann"],
  ["an issuer without a prefix", bare.tokenOf(ofBare), "ann"],
  ["no prefix and another's subject", bare.tokenOf({ ...ofBare, sub: "jwt:ann" }), undefined],
  ["no prefix and another's group", bare.tokenOf({ ...ofBare, sub: "group:ops" }), undefined],
  ["an issuer whose keys never arrived", provider.tokenOf({ iss: "down" }), undefined],
])("among several issuers, a token of %s is checked by its own rules", async (_, token, name) => {
  const verifier = new JwtVerifier(
    [
      { rules: { ...rules, issuer: "down", principalPrefix: "d:" }, keys: { current: undefined } },
      { rules: signOnRules, keys: { current: provider.keys } },
      {
        rules: { ...rules, issuer: ofOther.iss, audience: "locks", principalPrefix: "other:" },
        keys: { current: other.keys },
      },
      {
        rules: { ...rules, issuer: ofBare.iss, principalPrefix: "" },
        keys: { current: bare.keys },
      },
    ],
    { wallTimeMs: Date.now, onRejected: () => undefined },
  );
  // The second time, a valid token is cached.
  for (const verdict of [await verifier.verify(token), await verifier.verify(token)])
    expect(verdict.ok ? verdict.value.jwtPrincipal : undefined).toBe(name);
});
