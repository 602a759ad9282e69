/**
 * This file is the part of the table of options that is about the JWTs of an identity provider.
 */
import type { ConfigError, OptionSpec } from "./values.ts";

const word = { kind: "text", pattern: /^[\x21-\x7e]{0,1024}$/, bound: "empty, or text without spaces", default: "" } as const;

/** To be spread into the table. */
export const jwtOptions = {
  jwtIssuer: {
    ...word,
    env: "KEYHOLD_JWT_ISSUER",
    flag: "--jwt-issuer",
    reason: "The `iss` of the JWTs that count as tokens. Set issuer, audience and keys together, and alike on all nodes.",
  },
  jwtAudience: {
    ...word,
    env: "KEYHOLD_JWT_AUDIENCE",
    flag: "--jwt-audience",
    reason: "What the `aud` of a JWT must include, so that one that was made for another service does not count here.",
  },
  jwtKeys: {
    kind: "text",
    env: "KEYHOLD_JWT_KEYS",
    flag: "--jwt-keys",
    pattern: /^(https:\/\/[^\s/@]+(\/\S*)?|http:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(\/\S*)?|(?!.*:\/\/)[^\0]*)$/,
    bound: "empty, a path, or an https URL (http on loopback)",
    default: "",
    reason: "The JWK Set with the public keys of the issuer. Changes are followed while the node runs.",
  },
  jwtPrincipalClaim: {
    kind: "text",
    env: "KEYHOLD_JWT_PRINCIPAL_CLAIM",
    flag: "--jwt-principal-claim",
    pattern: /^[\x21-\x7e]{1,256}$/,
    bound: "the name of a claim",
    default: "sub",
    reason: "The claim that names the caller. Take one that users cannot choose themselves.",
  },
  jwtPrincipalPrefix: {
    kind: "text",
    env: "KEYHOLD_JWT_PRINCIPAL_PREFIX",
    flag: "--jwt-principal-prefix",
    pattern: /^([A-Za-z0-9][\w.:@+-]{0,31})?$/,
    bound: "empty, or up to 32 characters that can begin a principal",
    default: "jwt:",
    reason: "Put before that claim to make the principal, so that a user whom the issuer calls `admin` is not the admin here.",
  },
} as const satisfies Record<string, OptionSpec>;

const together = ["jwtIssuer", "jwtAudience", "jwtKeys"] as const;

/** The first setting that is missing beside another one. */
export function missingJwtSetting(settings: Readonly<Record<(typeof together)[number], string>>): ConfigError | undefined {
  const given = together.find((name) => settings[name] !== "");
  const option = together.find((name) => settings[name] === "");
  if (given === undefined || option === undefined) return undefined;
  return { option, exitCode: 2, message: `${option}: is needed as well, because ${given} is set` };
}
