import { X509Certificate } from "node:crypto";

/** `X509Certificate` looks for PEM first, and would find another certificate inside a field. */
export function certificateFromDer(der: Uint8Array): X509Certificate {
  const lines = Buffer.from(der)
    .toString("base64")
    .replaceAll(/.{1,64}/g, "$&\n");
  return new X509Certificate(`-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`);
}
