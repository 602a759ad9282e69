/**
 * An identity provider for tests. It signs with `node:crypto`, independently of the library that
 * verifies.
 */
import { generateKeyPairSync, sign } from "node:crypto";
import { assert } from "../../../../../src/core/base/assert.ts";
import type { JwtRules } from "../../../../../src/node/security/jwt/claims.ts";
import {
  type KeySet,
  type KeySource,
  parseKeySet,
} from "../../../../../src/node/security/jwt/key-set.ts";
import { type JwtPorts, JwtVerifier } from "../../../../../src/node/security/jwt/verifier.ts";

/** The rules that test tokens satisfy by default. */
export const rules: JwtRules = {
  issuer: "https://id.example.org",
  audience: "keyhold",
  principalClaim: "sub",
  principalPrefix: "jwt:",
  authorizedParties: [],
  isSignOn: false,
};
export const signOnRules: JwtRules = {
  ...rules,
  groups: { claim: "groups", prefix: "group:" },
  isSignOn: true,
};

/** Encodes a JWT's header or payload. */
export const encoded = (part: object): string =>
  Buffer.from(JSON.stringify(part)).toString("base64url");

/** A provider with one new key. By default its tokens have the subject `ann` and expire in 2100. */
export function newProvider(kid: string, alg: "ES256" | "RS256" | "EdDSA" = "ES256") {
  const pairs = {
    ES256: () => generateKeyPairSync("ec", { namedCurve: "P-256" }),
    RS256: () => generateKeyPairSync("rsa", { modulusLength: 2048 }),
    EdDSA: () => generateKeyPairSync("ed25519"),
  };
  const { publicKey, privateKey: key } = pairs[alg]();
  const jwk = { ...publicKey.export({ format: "jwk" }), kid };
  const jwks = JSON.stringify({ keys: [jwk] });
  const tokenOf = (claims: object = {}, header: object = {}): string => {
    const said = `${encoded({ alg, kid, ...header })}.${encoded({ iss: rules.issuer, aud: rules.audience, sub: "ann", exp: 4_102_444_800, ...claims })}`;
    return `${said}.${sign(alg === "EdDSA" ? null : "sha256", Buffer.from(said), { key, dsaEncoding: "ieee-p1363" }).toString("base64url")}`;
  };
  return { jwk, jwks, keys: keysIn(jwks), tokenOf };
}

/** The provider that test APIs trust. */
export const provider = newProvider("one");

/** A verifier that trusts `provider` and uses the real clock. */
export function newVerifier(
  { keys = { current: provider.keys }, ...ports }: Partial<JwtPorts> & { keys?: KeySource } = {},
  other: Partial<JwtRules> = {},
): JwtVerifier {
  return new JwtVerifier([{ rules: { ...rules, ...other }, keys }], {
    wallTimeMs: Date.now,
    onRejected: () => undefined,
    ...ports,
  });
}

function keysIn(jwks: string): KeySet {
  const keys = parseKeySet(jwks);
  assert(keys.ok, "the keys of a test are refused");
  return keys.value;
}
