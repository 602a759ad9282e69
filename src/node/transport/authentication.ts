/**
 * Mutual authentication by the peer secret, which is never sent. The server issues a single-use
 * challenge. The client signs its request and the challenge with an HMAC, and the server signs its
 * response and the client's nonce. A captured request cannot be replayed, a response cannot be
 * forged, and only the server's own clock is read.
 */
import { createHash, createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";

/** How peers authenticate. */
export type PeerAccess =
  /**
   * By a signature with the shared secret. During a rotation, a caller may have signed with one of
   * `alsoAccepted`.
   */
  | { readonly kind: "secret"; readonly secret: string; readonly alsoAccepted?: readonly string[] }
  /** By certificates, which the TLS handshake has verified. */
  | { readonly kind: "certificate" }
  /** Not at all: the operator ensures that only peers reach the port. */
  | { readonly kind: "open" }
  /** No peer is accepted: a single node without a secret. */
  | { readonly kind: "closed" };

/** The configured authentication for connections without TLS. */
export function accessOf({ peerSecret, insecure, peerCertFile = "" }: AccessSettings): PeerAccess {
  const [secret = "", ...alsoAccepted] = peerSecret.split(/\s+/);
  if (secret !== "")
    return { kind: "secret", secret, ...(alsoAccepted.length === 0 ? {} : { alsoAccepted }) };
  // If a peer certificate is configured, `insecure` can only be meant for the API.
  return insecure && peerCertFile === "" ? { kind: "open" } : { kind: "closed" };
}

type AccessSettings = {
  readonly peerSecret: string;
  readonly insecure: boolean;
  readonly peerCertFile?: string;
};

/** `path` is as in the request line. */
export type UnsignedRequest = {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
};
/** `body` is empty for a stream. */
export type UnsignedResponse = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
};

const header = {
  challenge: "keyhold-challenge",
  nonce: "keyhold-nonce",
  proof: "keyhold-proof",
} as const;
const nonceForm = /^[A-Za-z0-9_-]{22}$/;

/** Returns the headers to send, and the nonce that the response must be signed for. */
export function signRequest(
  access: PeerAccess,
  call: Omit<UnsignedRequest, "headers"> & { readonly headers: Readonly<Record<string, string>> },
  challenge: string,
): { readonly headers: Record<string, string>; readonly nonce: string } {
  if (access.kind !== "secret") return { headers: { ...call.headers }, nonce: "" };
  const nonce = randomBytes(16).toString("base64url");
  const headers = { ...call.headers, [header.challenge]: challenge, [header.nonce]: nonce };
  return {
    headers: { ...headers, [header.proof]: requestMac(access.secret, { ...call, headers }) },
    nonce,
  };
}

/**
 * The access with the secret that signed `call`, if that is an accepted one. The caller expects the
 * same on the response.
 */
export function accessUsedBy(access: PeerAccess, call: UnsignedRequest): PeerAccess {
  const proof = call.headers[header.proof];
  if (access.kind !== "secret" || typeof proof !== "string") return access;
  const secret = access.alsoAccepted?.find((other) => equal(proof, requestMac(other, call)));
  return secret === undefined ? access : { kind: "secret", secret };
}

/** Returns the nonce to sign the response for, or undefined if authentication fails. */
export function authenticateRequest(
  access: PeerAccess,
  call: UnsignedRequest,
  challenges: Challenges,
): string | undefined {
  if (access.kind === "open" || access.kind === "certificate") return "";
  if (access.kind === "closed") return undefined;
  const {
    [header.challenge]: challenge,
    [header.nonce]: nonce,
    [header.proof]: proof,
  } = call.headers;
  if (typeof challenge !== "string" || typeof nonce !== "string" || typeof proof !== "string")
    return undefined;
  if (!nonceForm.test(nonce) || !equal(proof, requestMac(access.secret, call))) return undefined;
  // Last, because a redeemed challenge takes memory, which only authenticated clients may cause.
  return challenges.redeem(challenge) ? nonce : undefined;
}

/** Returns the headers of the response to the request that carried `nonce`. */
export function signResponse(
  access: PeerAccess,
  response: Omit<UnsignedResponse, "headers"> & {
    readonly headers: Readonly<Record<string, string>>;
  },
  nonce: string,
): Record<string, string> {
  if (access.kind !== "secret") return { ...response.headers };
  return { ...response.headers, [header.proof]: responseMac(access.secret, response, nonce) };
}

/** Whether the response was signed with the secret, for the request that carried `nonce`. */
export function isAuthenticResponse(
  access: PeerAccess,
  response: UnsignedResponse,
  nonce: string,
): boolean {
  if (access.kind !== "secret") return true;
  const proof = response.headers[header.proof];
  return typeof proof === "string" && equal(proof, responseMac(access.secret, response, nonce));
}

export function challengeHeaders(challenge: string): Record<string, string> {
  return { [header.challenge]: challenge };
}

export function challengeIn(headers: IncomingHttpHeaders): string | undefined {
  const challenge = headers[header.challenge];
  return typeof challenge === "string" && challenge.length <= 128 ? challenge : undefined;
}

/** Longer than any round trip between two requests of one client. */
export const challengeMsMax = 30_000;

/**
 * Issues and redeems challenges. Each carries its own MAC, so issuing one to an unauthenticated
 * client takes no memory. Redeemed ones are remembered until they expire.
 */
export class Challenges {
  readonly #key = randomBytes(32);
  readonly #nowMs: () => number;
  /** The issue time of each redeemed challenge, in order of redemption. */
  readonly #redeemed = new Map<string, number>();

  /** `nowMs` must be monotonic. */
  constructor(nowMs: () => number = () => performance.now()) {
    this.#nowMs = nowMs;
  }

  issue(): string {
    const text = `${Math.floor(this.#nowMs())}.${randomBytes(12).toString("base64url")}`;
    return `${text}.${this.#mac(text)}`;
  }

  /** Succeeds once for a challenge that this process issued within the last 30 s. */
  redeem(challenge: string): boolean {
    const end = challenge.lastIndexOf(".");
    const text = challenge.slice(0, Math.max(0, end));
    if (!equal(challenge.slice(end + 1), this.#mac(text))) return false;
    const nowMs = this.#nowMs();
    for (const [old, issuedMs] of this.#redeemed) {
      if (nowMs - issuedMs <= challengeMsMax) break;
      this.#redeemed.delete(old);
    }
    const issuedMs = Number(text.slice(0, text.indexOf(".")));
    if (nowMs - issuedMs > challengeMsMax || this.#redeemed.has(challenge)) return false;
    this.#redeemed.set(challenge, nowMs);
    return true;
  }

  #mac(text: string): string {
    return createHmac("sha256", this.#key).update(text).digest("base64url").slice(0, 22);
  }
}

function requestMac(secret: string, { method, path, headers }: UnsignedRequest): string {
  return mac(secret, ["keyhold peer call", method, path, ...signedLines(headers)]);
}

function responseMac(
  secret: string,
  { status, headers, body }: UnsignedResponse,
  nonce: string,
): string {
  const digest = createHash("sha256").update(body).digest("base64url");
  return mac(secret, [
    "keyhold peer answer",
    nonce,
    String(status),
    digest,
    ...signedLines(headers),
  ]);
}

/**
 * All `keyhold-` headers except the signature. A value cannot contain a newline, so the encoding is
 * unambiguous.
 */
function signedLines(headers: IncomingHttpHeaders): string[] {
  const names = Object.keys(headers).filter(
    (name) => name.startsWith("keyhold-") && name !== header.proof,
  );
  return names.sort().map((name) => `${name}:${String(headers[name])}`);
}

function mac(secret: string, lines: readonly string[]): string {
  return createHmac("sha256", secret).update(lines.join("\n")).digest("base64url");
}

function equal(given: string, expected: string): boolean {
  // `timingSafeEqual` requires equal lengths.
  return timingSafeEqual(digestOf(given), digestOf(expected));
}

function digestOf(text: string): Uint8Array {
  return createHash("sha256").update(text).digest();
}
