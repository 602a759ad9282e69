import { resolve } from "node:path";
import { type CertificateFiles, certify } from "../../node/security/ca/directory.ts";
import { clientUri, nodeUri } from "../../node/security/tls/certificate-names.ts";
import { options } from "../../node/settings/options.ts";

/** A certificate's files, and the environment variables that configure their use. */
export type CertificateSettings = CertificateFiles & {
  readonly settings: Readonly<Record<string, string>>;
};

/** Issues one certificate for both the peer port and the API, valid for loopback and `hosts`. */
export async function certifyNode(
  id: string,
  {
    dir,
    hosts,
    days,
  }: { readonly dir: string; readonly hosts: readonly string[]; readonly days: number },
): Promise<CertificateSettings> {
  const subject = {
    name: `node-${id}`,
    uris: [nodeUri(id)],
    hosts: [...new Set(["localhost", "127.0.0.1", ...hosts])],
  };
  const files = await certify(resolve(dir), subject, days);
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

export async function certifyClient(
  principal: string,
  { dir, days }: { readonly dir: string; readonly days: number },
): Promise<CertificateSettings> {
  const files = await certify(
    resolve(dir),
    { name: `client-${principal}`, uris: [clientUri(principal)], hosts: [] },
    days,
  );
  const { ca, cert, key } = files;
  return {
    ...files,
    settings: { KEYHOLD_CA_FILE: ca, KEYHOLD_CERT_FILE: cert, KEYHOLD_KEY_FILE: key },
  };
}
