/**
 * Validates a certificate, its key and its CA before use, so that the node with the wrong file
 * reports it, and not all of its peers.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { duplexPair } from "node:stream";
import { type ConnectionOptions, connect, createServer, type TlsOptions } from "node:tls";
import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import type { WatchedFiles } from "../watched-files.ts";
import { nodeCertificateOf } from "./certificate-names.ts";

/** The contents of the files, in PEM. */
export type CredentialTexts = {
  /** The certificate, optionally followed by intermediate CAs. */
  readonly cert: string;
  readonly key: string;
  /**
   * The CAs that are trusted to sign the other side's certificate. There are several during a CA
   * rotation.
   */
  readonly ca?: string;
};

/** Validated credentials, with their validity period in Unix milliseconds. */
export type Credentials = CredentialTexts & {
  readonly startsAtMs: number;
  /** The earliest expiry in the certificate's chain. */
  readonly endsAtMs: number;
  /**
   * Whether this is a peer certificate without a node URI, which identifies the node by its host
   * names.
   */
  readonly hasOnlyHosts: boolean;
};

/** Credentials that may be replaced while they are in use. */
export type ReplaceableCredentials = Pick<WatchedFiles<Credentials>, "current" | "onChange">;

type Validity = Pick<Credentials, "startsAtMs" | "endsAtMs">;

const timeErrors: ReadonlySet<string> = new Set(["CERT_HAS_EXPIRED", "CERT_NOT_YET_VALID"]);
const notSigned =
  "it is not signed by the cluster's CA, or an intermediate certificate is missing from its file";
const explanations: Readonly<Record<string, string>> = {
  UNABLE_TO_GET_ISSUER_CERT:
    "the CA file has an intermediate CA without its root. Mark it as trusted with `openssl x509 -addtrust serverAuth -addtrust clientAuth`, or append the root",
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: notSigned,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: notSigned,
  SELF_SIGNED_CERT_IN_CHAIN: notSigned,
  DEPTH_ZERO_SELF_SIGNED_CERT: notSigned,
  CERT_SIGNATURE_FAILURE: notSigned,
  INVALID_PURPOSE:
    "it needs the extended key usage serverAuth, a peer certificate also needs clientAuth, and its issuers must be CAs that allow them",
};

/**
 * Resolves with the credentials, or with what is wrong with them. With `nodeId`, the certificate
 * must name this node or a host, and pass the mutual TLS handshake between nodes. Credentials that
 * are expired or not yet valid are returned; `validityError` reports that.
 */
export async function checkCredentials(
  given: CredentialTexts,
  nodeId?: string,
): Promise<Result<Credentials, string>> {
  // OpenSSL silently skips a certificate after a byte order mark, which concatenated files have in
  // the middle.
  const clean = (text: string) => text.replaceAll("\uFEFF", "");
  const texts = {
    cert: clean(given.cert),
    key: clean(given.key),
    ...(given.ca === undefined ? {} : { ca: clean(given.ca) }),
  };
  const found = certificatesIn(texts.cert);
  if (!found.ok) return err(`the certificate cannot be read: ${found.error}`);
  const [own] = found.value;
  if (own === undefined) return err("no PEM certificate found (-----BEGIN CERTIFICATE-----)");
  const authorities = certificatesIn(texts.ca ?? "");
  if (!authorities.ok) return err(`the CA cannot be read: ${authorities.error}`);
  if (texts.ca !== undefined && authorities.value.length === 0)
    return err("no PEM certificate found in the CA file (-----BEGIN CERTIFICATE-----)");
  const hasOnlyHosts = nodeId === undefined ? ok(false) : checkNames(own, nodeId);
  if (!hasOnlyHosts.ok) return hasOnlyHosts;
  let code: string | undefined;
  try {
    if (!own.checkPrivateKey(createPrivateKey(texts.key)))
      return err("the private key does not match the certificate");
    code = await (nodeId === undefined ? serverHandshake(texts) : peerHandshake(texts));
  } catch (error) {
    return err(`certificate and key cannot be used: ${messageOf(error)}`);
  }
  const credentials = {
    ...texts,
    hasOnlyHosts: hasOnlyHosts.value,
    ...validityOf(own, [...found.value, ...authorities.value]),
  };
  if (
    code === undefined ||
    (timeErrors.has(code) && validityError(credentials, Date.now()) !== undefined)
  )
    return ok(credentials);
  const explanation = explanations[code] ?? "run `openssl verify` on it for details";
  return err(`a TLS handshake rejects the certificate (${code}): ${explanation}`);
}

/**
 * Returns whether the peer certificate has only host names, or why it cannot be that of node
 * `nodeId`.
 */
function checkNames(certificate: X509Certificate, nodeId: string): Result<boolean, string> {
  const fix = `its subject alternative names must include URI:keyhold:node/${nodeId}, or the host of this node's peer URL and no Keyhold URI`;
  const named = nodeCertificateOf(certificate, true);
  if (!named.ok) return err(`the certificate names no node: ${fix}`);
  if (named.value.kind === "hosts") return ok(true);
  return named.value.id === nodeId
    ? ok(false)
    : err(
        `the certificate belongs to node ${named.value.id}, but this is node ${nodeId}. Check KEYHOLD_NODE_ID, which defaults to the host name. If that is right, the certificate is wrong: ${fix}`,
      );
}

function peerHandshake(texts: CredentialTexts): Promise<string | undefined> {
  const options = { ...texts, minVersion: "TLSv1.3" } as const;
  return trialHandshake({ ...options, requestCert: true }, options);
}

/**
 * The node does not know which CAs its clients trust, so a missing trust anchor is not an error
 * here.
 */
async function serverHandshake(texts: CredentialTexts): Promise<string | undefined> {
  const code = await trialHandshake(texts, { ca: texts.cert, allowPartialTrustChain: true });
  return code === "INVALID_PURPOSE" || code?.startsWith("ERR_") === true ? code : undefined;
}

/** An error if the credentials are expired or not yet valid at `nowMs`. */
export function validityError(
  { startsAtMs, endsAtMs }: Validity,
  nowMs: number,
): string | undefined {
  if (endsAtMs <= nowMs)
    return `the certificate or one of its issuers expired on ${new Date(endsAtMs).toISOString()}`;
  return startsAtMs > nowMs
    ? `the certificate or one of its issuers is not valid before ${new Date(startsAtMs).toISOString()}`
    : undefined;
}

/**
 * The period in which `own` and its issuers among `known` are all valid. A renewed or cross-signed
 * CA offers several chains. As in OpenSSL, one that is valid now is preferred.
 */
function validityOf(own: X509Certificate, known: readonly X509Certificate[]): Validity {
  const [startsAtMs, endsAtMs] = [Date.parse(own.validFrom), Date.parse(own.validTo)];
  const isIssuer = (other: X509Certificate) => isSignedBy(own, other);
  if (isIssuer(own)) return { startsAtMs, endsAtMs };
  const others = known.filter(
    (other) => other.subject !== own.subject || !other.publicKey.equals(own.publicKey),
  );
  const chains = others.filter(isIssuer).map((issuer) => validityOf(issuer, others));
  const current = chains.filter((chain) => validityError(chain, Date.now()) === undefined);
  const [best] = (current.length > 0 ? current : chains).toSorted(
    (a, b) => b.endsAtMs - a.endsAtMs,
  );
  if (best === undefined) return { startsAtMs, endsAtMs };
  return {
    startsAtMs: Math.max(startsAtMs, best.startsAtMs),
    endsAtMs: Math.min(endsAtMs, best.endsAtMs),
  };
}

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}

/** The text of each PEM certificate. */
export function pemCertificatesIn(text: string): readonly string[] {
  return text.match(/-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]+-----END \1-----/g) ?? [];
}

/** Parses all PEM certificates, ignoring any text between them. */
export function certificatesIn(text: string): Result<readonly X509Certificate[], string> {
  try {
    return ok(pemCertificatesIn(text).map((part) => new X509Certificate(part)));
  } catch (error) {
    return err(messageOf(error));
  }
}

/**
 * Runs a TLS handshake in memory, and resolves with OpenSSL's error code, or with undefined if both
 * sides accept. Only OpenSSL knows all of its rules: key usages, path lengths, name constraints,
 * key sizes and which issuer it picks. Rejects if it cannot load the options.
 */
async function trialHandshake(
  server: TlsOptions,
  client: ConnectionOptions,
): Promise<string | undefined> {
  const [near, far] = duplexPair();
  try {
    return await new Promise((resolve) => {
      const fail = (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message);
      let clientVerdict: string | undefined;
      createServer({ ...server, rejectUnauthorized: false })
        .on("tlsClientError", fail)
        // In TLS 1.3 the server finishes last.
        .on("secureConnection", (socket) => {
          socket.on("error", fail);
          const isRejected = server.requestCert === true && !socket.authorized;
          resolve(clientVerdict ?? (isRejected ? String(socket.authorizationError) : undefined));
        })
        .emit("connection", far);
      const socket = connect({
        ...client,
        socket: near,
        rejectUnauthorized: false,
        checkServerIdentity: () => undefined,
      });
      socket.on("error", fail).on("secureConnect", () => {
        if (!socket.authorized) clientVerdict = String(socket.authorizationError);
      });
    });
  } finally {
    near.destroy();
    far.destroy();
  }
}
