// What a node tells the console and the CLI about single sign-on, at `GET /sign-on`.
import { err, ok, type Result } from "../../../core/base/result.ts";

export type SignOnSettings = {
  readonly provider: Provider;
  readonly clientId: string;
  /** Separated by spaces. */
  readonly scope: string;
  /** Default: standard. */
  readonly dialect?: Dialect;
  /** The nodes have a client secret, so codes and tokens must go to the provider through them. */
  readonly requiresRelay?: boolean;
};

/** How a provider wants to be asked for a refresh token, and for a new sign-in. */
export type Dialect = "standard" | "entra" | "google";

/** Entra has many host names, but its issuer's path is always the tenant's ID. */
export function dialectOf(issuer: string): Dialect {
  if (issuer === "https://accounts.google.com") return "google";
  const tenant = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
  const entra = `^https?://([^/]+/${tenant}/v2\\.0|sts\\.windows\\.net/${tenant})/?$`;
  return new RegExp(entra, "i").test(issuer) ? "entra" : "standard";
}

/** The part of a provider's metadata (OpenID Connect Discovery 1.0, section 3) that is used. */
type Provider = {
  readonly issuer: string;
  readonly authorization_endpoint: string;
  readonly token_endpoint: string;
  readonly revocation_endpoint?: string;
  readonly id_token_signing_alg_values_supported?: string[];
  readonly authorization_response_iss_parameter_supported?: boolean;
};

const requiredUrls = ["issuer", "authorization_endpoint", "token_endpoint"];
const fields = [
  ...requiredUrls,
  "revocation_endpoint",
  "id_token_signing_alg_values_supported",
  "authorization_response_iss_parameter_supported",
];

/** Checks every URL, because tokens are sent to them and a browser is sent to one. */
export function parseProvider(metadata: unknown): Result<Provider, string> {
  const given: Readonly<Record<string, unknown>> = Object(metadata);
  const urls = [
    ...requiredUrls,
    ...("revocation_endpoint" in given ? ["revocation_endpoint"] : []),
  ];
  const invalid = urls.find((name) => !isSecureUrl(given[name]));
  return invalid === undefined
    ? ok(Object.fromEntries(fields.map((name) => [name, given[name]])) as Provider)
    : err(`the ${invalid} in its metadata is not an https URL`);
}

/** Whether `url` uses https, or http on loopback. */
export function isSecureUrl(url: unknown): boolean {
  return (
    typeof url === "string" &&
    /^(https:\/\/[^\s/@]+|http:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?)(\/\S*)?$/.test(url)
  );
}
