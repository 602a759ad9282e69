// @peculiar/x509 needs this polyfill, which changes the global Reflect. Load this module only to
// issue a certificate.
import "reflect-metadata";
import { createHash, createPrivateKey, generateKeyPairSync, subtle } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";

/** A certificate and its private key, in PEM. */
export type Issued = { readonly cert: string; readonly key: string };

export type Subject = {
  /** The common name. It is for display only, and authenticates nothing. */
  readonly name: string;
  /** The identity of a client or a node; see `tls/certificate-names.ts`. */
  readonly uris: readonly string[];
  /** The server's DNS names and IP addresses. */
  readonly hosts: readonly string[];
};

/** In Unix milliseconds. */
export type Validity = { readonly fromMs: number; readonly untilMs: number };

/** Creates a self-signed CA that can sign certificates, but not intermediate CAs. */
export function createAuthority(name: string, validity: Validity): Promise<Issued> {
  return create(name, validity, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ]);
}

/** Issues a certificate that is valid for both server and client authentication. */
export async function issue(
  authority: Issued,
  { name, uris, hosts }: Subject,
  validity: Validity,
): Promise<Issued> {
  const certificate = new x509.X509Certificate(authority.cert);
  // OpenSSL finds the issuer by this identifier, so it must be the CA's own, however that was
  // computed.
  const keyId = certificate.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const extensions = [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([
      x509.ExtendedKeyUsage.serverAuth,
      x509.ExtendedKeyUsage.clientAuth,
    ]),
    new x509.SubjectAlternativeNameExtension([
      ...uris.map((value) => ({ type: "url" as const, value })),
      ...hosts.map(hostName),
    ]),
    ...(keyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(keyId)]),
  ];
  return create(name, validity, extensions, { certificate, key: authority.key });
}

/** Creates a P-256 key and its certificate, which is self-signed if there is no `issuer`. */
async function create(
  name: string,
  { fromMs, untilMs }: Validity,
  extensions: readonly x509.Extension[],
  issuer?: { readonly certificate: x509.X509Certificate; readonly key: string },
): Promise<Issued> {
  const { publicKey, privateKey } = generateKeyPairSync("ec", {
    namedCurve: "P-256",
    publicKeyEncoding: { type: "spki", format: "der" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
  const subject = new x509.Name([{ CN: [{ utf8String: name }] }]);
  // Earlier releases assume this formula when they issue from a CA. The library's default is SHA-1.
  const keyId = createHash("sha256").update(publicKey).digest("hex").slice(0, 40);
  const { algorithm } = issuer?.certificate.publicKey ?? new x509.PublicKey(publicKey);
  const pkcs8 = createPrivateKey(issuer?.key ?? privateKey).export({
    type: "pkcs8",
    format: "der",
  });
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer?.certificate.subjectName ?? subject,
    notBefore: new Date(fromMs),
    notAfter: new Date(untilMs),
    publicKey,
    signingKey: await subtle.importKey("pkcs8", pkcs8, { ...algorithm, hash: "SHA-256" }, false, [
      "sign",
    ]),
    extensions: [...extensions, new x509.SubjectKeyIdentifierExtension(keyId)],
  });
  return { cert: `${certificate.toString("pem")}\n`, key: privateKey };
}

function hostName(host: string): x509.JsonGeneralName {
  if (isIP(host) === 0) return { type: "dns", value: host };
  // URL rewrites forms such as ::ffff:10.0.0.1 in plain hexadecimal groups.
  return {
    type: "ip",
    value: isIP(host) === 4 ? host : new URL(`http://[${host}]`).hostname.slice(1, -1),
  };
}
