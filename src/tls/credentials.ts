/**
 * This file checks a certificate, its key and a CA before a node uses them, so that a wrong file is reported by the one who has it, and not by all
 * who are called or call.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { err, ok, type Result } from "../base/result.ts";
import { nodeIn, urisIn } from "./certificate-names.ts";
import type { WatchedFiles } from "./watched-files.ts";

/** The contents of the files, in PEM. */
export type CredentialTexts = {
  /** The certificate, perhaps followed by those between it and the CA. */
  readonly cert: string;
  readonly key: string;
  /** Who signs the certificates that others show here; several may follow each other while one takes the place of another. */
  readonly ca?: string;
};

/** What was checked and can be used, from one moment to the other: milliseconds since 1970. */
export type Credentials = CredentialTexts & {
  readonly startsAtMs: number;
  /** When the certificate, or one that vouches for it, expires first. */
  readonly endsAtMs: number;
};

/** Credentials that may be replaced while they are in use. */
export type ReplaceableCredentials = Pick<WatchedFiles<Credentials>, "current" | "onChange">;

/** Certificates between one and its root: more than any issuer has. */
const chainLengthMax = 8;

/**
 * The credentials, or a sentence about what is wrong with them. With `nodeId` the certificate must name this node, and be of the CA, because the
 * other nodes ask for the same. Whether they are valid now is another question: `timeFault`.
 */
export function checkCredentials(texts: CredentialTexts, nodeId?: string): Result<Credentials, string> {
  const found = certificatesIn(texts.cert);
  if (!found.ok) return err(`the certificate cannot be read: ${found.error}`);
  const [own] = found.value;
  if (own === undefined) return err("no PEM certificate found (-----BEGIN CERTIFICATE-----)");
  const authorities = certificatesIn(texts.ca ?? "");
  if (!authorities.ok) return err(`the CA cannot be read: ${authorities.error}`);
  if (texts.ca !== undefined && authorities.value.length === 0)
    return err("no PEM certificate found in the CA file (-----BEGIN CERTIFICATE-----)");
  try {
    if (!own.checkPrivateKey(createPrivateKey(texts.key))) return err("the private key does not match the certificate");
    // What OpenSSL refuses, such as a digest that is too weak, shows here.
    createSecureContext(texts);
  } catch (error) {
    return err(`certificate and key cannot be used: ${error instanceof Error ? error.message : String(error)}`);
  }
  const chain = chainOf(own, [...found.value, ...authorities.value]);
  const endsAtMs = Math.min(...chain.map(({ validTo }) => Date.parse(validTo)));
  const fault = nodeId === undefined ? undefined : faultOfNode(own, { nodeId, chain, authorities: authorities.value });
  return fault === undefined ? ok({ ...texts, startsAtMs: Date.parse(own.validFrom), endsAtMs }) : err(fault);
}

/** Why others refuse the credentials at this moment; undefined when they do not. */
export function timeFault({ startsAtMs, endsAtMs }: Credentials, nowMs: number): string | undefined {
  if (endsAtMs <= nowMs) return `the certificate or one of its issuers expired on ${new Date(endsAtMs).toISOString()}`;
  return startsAtMs > nowMs ? `the certificate is not valid before ${new Date(startsAtMs).toISOString()}` : undefined;
}

/** Why other nodes would refuse `own`; undefined when they would not. */
function faultOfNode(
  own: X509Certificate,
  {
    nodeId,
    chain,
    authorities,
  }: { readonly nodeId: string; readonly chain: readonly X509Certificate[]; readonly authorities: readonly X509Certificate[] },
): string | undefined {
  const named = nodeIn(urisIn(own.subjectAltName));
  if (named !== nodeId) {
    const whose = named === undefined ? "names no node" : `belongs to node ${named}`;
    return `the certificate ${whose}: its subject alternative names must include URI:keyhold:node/${nodeId}`;
  }
  const isKnown = chain.some((one) => authorities.some(({ fingerprint256 }) => fingerprint256 === one.fingerprint256));
  return isKnown ? undefined : "the certificate is not signed by the cluster's CA";
}

/** `own`, its issuer, the issuer of that one, and so on as far as they are among `known`. */
function chainOf(own: X509Certificate, known: readonly X509Certificate[]): readonly X509Certificate[] {
  const chain = [own];
  for (let one = own; chain.length < chainLengthMax; ) {
    const issuer = known.find((other) => !chain.includes(other) && one.checkIssued(other) && one.verify(other.publicKey));
    if (issuer === undefined) break;
    chain.push(issuer);
    one = issuer;
  }
  return chain;
}

/** All certificates of a text in PEM; other text between them is left out. */
export function certificatesIn(text: string): Result<readonly X509Certificate[], string> {
  try {
    const parts = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
    return ok(parts.map((part) => new X509Certificate(part)));
  } catch (error) {
    return err(error instanceof Error ? error.message : String(error));
  }
}
