/**
 * The API port trusts the clients' CA and the cluster's CA, and Node.js does not report which of
 * them verified a certificate. Only the cluster's CA makes a node, so this file looks for a chain
 * of signatures from that CA. It adds to the checks of the handshake, and does not replace them.
 */
import { X509Certificate } from "node:crypto";
import {
  type Credentials,
  isSignedBy,
  pemCertificatesIn,
  type ReplaceableCredentials,
} from "./credentials.ts";

/** Each certificate that the client sends can cost a signature check. */
const intermediatesMax = 16;

/**
 * Returns a check of whether the cluster's CA has issued `certificate`, which a handshake has
 * accepted. It uses the current CA file, because a connection stays open if its CA leaves that file
 * and remains among the clients' CAs.
 */
export function clusterChainCheck(
  certificate: X509Certificate,
  cluster: ReplaceableCredentials | undefined,
): () => boolean {
  let checked: { readonly own?: Credentials; readonly isIssued: boolean } = { isIssued: false };
  return () => {
    const own = cluster?.current;
    if (own !== undefined && own !== checked.own)
      checked = { own, isIssued: hasChain(certificate, own) };
    return checked.isIssued;
  };
}

/** Searches downward from the trust anchors, so that only trusted keys are ever used. */
function hasChain(certificate: X509Certificate, { ca = "", cert }: Credentials): boolean {
  const listed = pemCertificatesIn(ca).map(authorityIn);
  const withTrust = (wanted: Trust) =>
    listed.filter(({ trust }) => trust === wanted).map(({ authority }) => authority);
  const rejected = withTrust("rejected");
  // The handshake may have taken an intermediate CA from the clients' CA file. Members usually
  // have the same ones as this node.
  const ownChain = pemCertificatesIn(cert).map((pem) => new X509Certificate(pem));
  const intermediates = [...withTrust("inherited"), ...ownChain, ...sentWith(certificate)].filter(
    (one) => one.ca && isCurrent(one) && !rejected.some(({ raw }) => raw.equals(one.raw)),
  );

  const issuers = new Set(withTrust("anchor").filter(isCurrent));
  // The loop also visits the issuers that it adds.
  for (const issuer of issuers) {
    if (isSignedBy(certificate, issuer) || certificate.raw.equals(issuer.raw)) return true;
    for (const next of intermediates)
      if (!issuers.has(next) && isSignedBy(next, issuer)) issuers.add(next);
  }
  return false;
}

/** `issuerCertificate` is only the next certificate that the client sent, and proves nothing. */
function sentWith(certificate: X509Certificate): readonly X509Certificate[] {
  const sent: X509Certificate[] = [];
  let next = certificate.issuerCertificate;
  for (; next !== undefined && sent.length < intermediatesMax; next = next.issuerCertificate)
    sent.push(next);
  return sent;
}

function isCurrent({ validFrom, validTo }: X509Certificate): boolean {
  return Date.parse(validFrom) <= Date.now() && Date.now() < Date.parse(validTo);
}

/** An `inherited` CA is trusted only if a trusted one has signed it. */
type Trust = "anchor" | "inherited" | "rejected";

/** The object identifiers of `clientAuth` and `anyExtendedKeyUsage`, in DER. */
const clientUses = ["06082b06010505070302", "0604551d2500"];
const trustedUsesTag = 0x30;
const rejectedUsesTag = 0xa0;

/**
 * How OpenSSL trusts an entry of a CA file to certify TLS clients. `openssl x509 -addtrust` and
 * `-addreject` append lists of uses to the certificate, which Node.js does not expose.
 */
function authorityIn(pem: string): { readonly authority: X509Certificate; readonly trust: Trust } {
  const authority = new X509Certificate(pem);
  const [, settings] = elementsIn(Buffer.from(pem.replaceAll(/-----[^-]+-----/g, ""), "base64"));
  const lists = settings === undefined ? [] : elementsIn(settings.content);
  const hasClients = (wanted: number): boolean | undefined => {
    const list = lists.find(({ tag }) => tag === wanted);
    return list && clientUses.some((use) => list.content.includes(use, 0, "hex"));
  };

  const isTrusted = hasClients(trustedUsesTag);
  if (isTrusted === false || hasClients(rejectedUsesTag)) return { authority, trust: "rejected" };
  const isAnchor = isTrusted || authority.subject === authority.issuer;
  return { authority, trust: isAnchor ? "anchor" : "inherited" };
}

type Element = { readonly tag: number; readonly content: Buffer };

/** Splits a series of DER elements (X.690 §8.1). */
function elementsIn(der: Buffer): readonly Element[] {
  const elements: Element[] = [];
  for (let offset = 0; offset + 2 <= der.length;) {
    const first = der.readUInt8(offset + 1);
    const isShort = first < 0x80;
    const start = offset + 2 + (isShort ? 0 : first - 0x80);
    const length = isShort
      ? first
      : der.subarray(offset + 2, start).reduce((sum, byte) => 256 * sum + byte, 0);
    elements.push({ tag: der.readUInt8(offset), content: der.subarray(start, start + length) });
    offset = start + length;
  }
  return elements;
}
