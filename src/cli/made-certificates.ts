/**
 * This file makes the certificates of nodes and clients, and the settings with which they are used.
 */
import { resolve } from "node:path";
import { options } from "../config/options.ts";
import { clientUri, nodeUri } from "../security/tls/certificate-names.ts";
import { type CertificateFiles, certify } from "../security/tls/making/folder.ts";

/** A certificate, and what to set. */
export type MadeCertificate = CertificateFiles & { readonly settings: Readonly<Record<string, string>> };

/** Makes that of a node in `dir`, one for nodes and clients alike, for loopback and `hosts`. Throws when the folder cannot be used. */
export function certifyNode(
  id: string,
  { dir, hosts, days }: { readonly dir: string; readonly hosts: readonly string[]; readonly days: number },
): MadeCertificate {
  const subject = { name: `node-${id}`, uris: [nodeUri(id)], hosts: [...new Set(["localhost", "127.0.0.1", ...hosts])] };
  const files = certify(resolve(dir), subject, days);
  const { ca, cert, key } = files;
  const settings = {
    [options.clusterCaFile.env]: ca,
    [options.peerCertFile.env]: cert,
    [options.peerKeyFile.env]: key,
    [options.apiCertFile.env]: cert,
    [options.apiKeyFile.env]: key,
  };
  return { ...files, settings };
}

/** Makes that of a principal in `dir`. Throws when the folder cannot be used. */
export function certifyClient(
  principal: string,
  { dir, days }: { readonly dir: string; readonly days: number },
): MadeCertificate {
  const files = certify(resolve(dir), { name: `client-${principal}`, uris: [clientUri(principal)], hosts: [] }, days);
  const { ca, cert, key } = files;
  return { ...files, settings: { KEYHOLD_CA_FILE: ca, KEYHOLD_CERT_FILE: cert, KEYHOLD_KEY_FILE: key } };
}
