import { isLoopback, type NodeSettings, type SettingsError } from "./settings.ts";

type Settings = Pick<NodeSettings, "peerHost" | "peerCertFile" | "apiHost" | "apiClientCaFile">;

/**
 * The error for a node whose memory other machines can use up. Some versions of Node.js never free
 * the chain of a client's certificate, even of a rejected one (nodejs/node#65579).
 */
export function tlsLeakOf(
  { peerHost, peerCertFile, apiHost, apiClientCaFile }: Settings,
  nodejsVersion = process.versions.node,
): SettingsError | undefined {
  const [major = 0, minor = 0] = nodejsVersion.split(".").map(Number);
  if (major > 26 || (major === 26 && minor >= 10) || (major === 24 && minor >= 22))
    return undefined;

  const isPeerPortOpen = peerCertFile !== "" && !isLoopback(peerHost);
  const isApiPortOpen = apiClientCaFile !== "" && !isLoopback(apiHost);
  if (!isPeerPortOpen && !isApiPortOpen) return undefined;
  return {
    option: isPeerPortOpen ? "peerCertFile" : "apiClientCaFile",
    message:
      `Node.js ${nodejsVersion} leaks memory for each TLS connection with a client certificate, even a rejected one, ` +
      "and this node accepts such connections beyond loopback. Use Node.js 24.22 or a later 24.x, or 26.10 or later",
    exitCode: 78,
  };
}
