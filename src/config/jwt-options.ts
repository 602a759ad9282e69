/** Settings for JWTs from an identity provider. */
import type { ConfigError, OptionSpec } from "./values.ts";

const word = { kind: "text", pattern: /^[\x21-\x7e]{0,1024}$/, bound: "empty, or text without spaces", default: "" } as const;

/** To be spread into the table. */
export const jwtOptions = {
  jwtIssuer: {
    ...word,
    env: "KEYHOLD_JWT_ISSUER",
    flag: "--jwt-issuer",
    description: "The required `iss` claim. Set issuer, audience and keys together, identically on all nodes.",
  },
  jwtAudience: {
    ...word,
    env: "KEYHOLD_JWT_AUDIENCE",
    flag: "--jwt-audience",
    description: "A value that the `aud` claim must include, so that JWTs for other services are rejected.",
  },
  jwtKeys: {
    kind: "text",
    env: "KEYHOLD_JWT_KEYS",
    flag: "--jwt-keys",
    pattern: /^(https:\/\/[^\s/@]+(\/\S*)?|http:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(\/\S*)?|(?!.*:\/\/)[^\0]*)$/,
    bound: "empty, a path, or an https URL (http on loopback)",
    default: "",
    description: "The JWK Set with the issuer's public keys. Changes take effect without a restart.",
  },
  jwtPrincipalClaim: {
    kind: "text",
    env: "KEYHOLD_JWT_PRINCIPAL_CLAIM",
    flag: "--jwt-principal-claim",
    pattern: /^[\x21-\x7e]{1,256}$/,
    bound: "the name of a claim",
    default: "sub",
    description: "The claim that names the principal. Use one that users cannot choose.",
  },
  jwtPrincipalPrefix: {
    kind: "text",
    env: "KEYHOLD_JWT_PRINCIPAL_PREFIX",
    flag: "--jwt-principal-prefix",
    pattern: /^([A-Za-z0-9][\w.:@+-]{0,31})?$/,
    bound: "empty, or up to 32 characters that can begin a principal",
    default: "jwt:",
    description: "Prepended to that claim, so that the issuer's user `admin` is not Keyhold's `admin`.",
  },
} as const satisfies Record<string, OptionSpec>;

const together = ["jwtIssuer", "jwtAudience", "jwtKeys"] as const;

/** The first setting that is missing beside another one. */
export function missingJwtSetting(settings: Readonly<Record<(typeof together)[number], string>>): ConfigError | undefined {
  const given = together.find((name) => settings[name] !== "");
  const option = together.find((name) => settings[name] === "");
  if (given === undefined || option === undefined) return undefined;
  return { option, exitCode: 2, message: `${option}: is required because ${given} is set` };
}
