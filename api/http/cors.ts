// CORS for the origins that head-check.ts allows. Credentials are never allowed: a page
// authenticates with a token that it sends itself, so the browser adds nothing on its behalf.
import type { Reply } from "../contract/reply.ts";
import type { AppRequest } from "./native-classes.ts";

const exposedHeaders = [
  "Allow",
  "ETag",
  "Location",
  "Retry-After",
  "WWW-Authenticate",
  "Keyhold-Consistency",
  "Keyhold-Leader",
  "Keyhold-Members",
  "Keyhold-Position",
  "Keyhold-Request-Id",
  "Keyhold-Revision",
  "Keyhold-Served-By",
  "Keyhold-Staleness-Ms",
  "Keyhold-Store",
  "Keyhold-Term",
].join(", ");

/** The headers that let a page of an allowed origin read the response. */
export function corsHeaders(origin: string): readonly string[] {
  return [
    "Access-Control-Allow-Origin",
    origin,
    "Access-Control-Expose-Headers",
    exposedHeaders,
    "Vary",
    "Origin",
  ];
}

/**
 * The response to an OPTIONS request that is a preflight from an allowed origin, or else undefined.
 * A preflight carries no token.
 */
export function preflightReply({ headers, allowedOrigin }: AppRequest): Reply | undefined {
  if (allowedOrigin === undefined || headers["access-control-request-method"] === undefined)
    return undefined;
  const requested = headers["access-control-request-headers"] ?? "";
  return {
    status: 204,
    headers: [
      ...[
        "Access-Control-Allow-Methods",
        "GET, HEAD, PUT, POST, PATCH, DELETE",
        "Access-Control-Max-Age",
        "600",
      ],
      ...(/^[\w, .-]+$/.test(requested) ? ["Access-Control-Allow-Headers", requested] : []),
    ],
    body: "",
  };
}
