/**
 * This file checks that the settings about certificates go together, and with the addresses of the nodes.
 */
import type { ConfigError, Member } from "./values.ts";

/** The settings that it looks at. */
export type TlsSettings = { readonly [Name in FileName]: string } & { readonly nodeId: string; readonly peerSecret: string };

type FileName = "clusterCaFile" | "peerCertFile" | "peerKeyFile" | "apiCertFile" | "apiKeyFile" | "apiClientCaFile";

/** What is no use without what. */
const needs: readonly (readonly [FileName, FileName])[] = [
  ["peerCertFile", "peerKeyFile"],
  ["peerKeyFile", "peerCertFile"],
  ["peerCertFile", "clusterCaFile"],
  ["apiCertFile", "apiKeyFile"],
  ["apiKeyFile", "apiCertFile"],
  ["apiClientCaFile", "apiCertFile"],
  // A node that passes a request on is a client of the other one.
  ["apiClientCaFile", "peerCertFile"],
];

/** The first file that is missing beside another one. */
export function missingFile(settings: TlsSettings): ConfigError | undefined {
  for (const [given, needed] of needs) {
    if (settings[given] !== "" && settings[needed] === "") {
      return { option: needed, exitCode: 2, message: `${needed}: is required because ${given} is set` };
    }
  }
  return undefined;
}

/** Why the nodes could not call each other at these addresses: the end of a sentence that names the option. */
export function schemeFault(settings: TlsSettings, peerUrls: readonly string[], own?: Member): string | undefined {
  const { nodeId, peerCertFile, apiCertFile, peerSecret } = settings;
  const secured = peerUrls.find((url) => url.startsWith("https:"));
  if (secured !== undefined && peerCertFile === "") {
    return `${secured} needs a peer certificate, but this node has none. Set KEYHOLD_PEER_CERT_FILE, or use http://`;
  }
  const plain = peerUrls.find((url) => url.startsWith("http:"));
  if (plain !== undefined && peerCertFile !== "" && peerSecret === "") {
    return `${plain} does not use TLS, and no peer secret is set. Use https://`;
  }
  if (own !== undefined && apiCertFile !== "" && own.apiUrl.startsWith("http:")) {
    return `${nodeId} serves its API over TLS only, so ${own.apiUrl} is unreachable. Use https://`;
  }
  return undefined;
}

/**
 * A warning if this node has a peer certificate but some of `peerUrls` are http://. The URL decides whether a connection uses TLS,
 * and members keep their URLs, so adding certificates to a running cluster encrypts nothing.
 */
export function plaintextWarning(
  { peerCertFile }: Pick<TlsSettings, "peerCertFile">,
  peerUrls: readonly string[],
): string | undefined {
  const plain = peerUrls.filter((url) => url.startsWith("http:"));
  if (peerCertFile === "" || plain.length === 0) return undefined;
  return (
    `peer traffic is NOT ENCRYPTED although a peer certificate is configured: these peer URLs do not use TLS: ${plain.join(", ")}. ` +
    "Members keep their URLs, so replace each of them with a new member that has an https:// peer URL (keyhold member replace)"
  );
}
