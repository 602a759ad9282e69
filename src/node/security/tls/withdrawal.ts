/**
 * TLS verifies a certificate only in the handshake, so a connection would outlive the removal of its
 * CA from the CA file. OpenSSL cannot verify an open connection again. A connection is therefore
 * closed unless the removal clearly does not concern it, and its next handshake decides.
 */
import { X509Certificate } from "node:crypto";
import { isSignedBy, pemCertificatesIn, type ReplaceableCredentials } from "./credentials.ts";

/** Whether a certificate that was accepted before the change certainly still is. */
export type IsUnaffected = (certificate: X509Certificate) => boolean;

/** Calls `listener` whenever a reload has removed a CA, or changed its trust settings. */
export function onCaWithdrawn(
  credentials: ReplaceableCredentials,
  listener: (isUnaffected: IsUnaffected) => void,
): void {
  let trusted = pemCertificatesIn(credentials.current.ca ?? "");
  credentials.onChange(({ ca = "" }) => {
    const before = trusted;
    trusted = pemCertificatesIn(ca);
    const parse = (pem: string) => new X509Certificate(pem);
    const withdrawn = before.filter((pem) => !trusted.includes(pem)).map(parse);
    if (withdrawn.length === 0) return;

    // An intermediate CA may have been trusted only through a root that is gone.
    const roots = before
      .filter((pem) => trusted.includes(pem))
      .map(parse)
      .filter((authority) => isSignedBy(authority, authority));
    listener(
      (certificate) =>
        roots.some((root) => isSignedBy(certificate, root)) &&
        !withdrawn.some((authority) => isSignedBy(certificate, authority)),
    );
  });
}
