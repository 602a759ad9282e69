/** Settings for TLS. All are PEM files, which the node reloads when they change. */
import type { OptionSpec } from "./values.ts";

const file = { kind: "text", pattern: /^[^\0]*$/, bound: "empty, or a path", default: "" } as const;

/** To be spread into the table. */
export const tlsOptions = {
  clusterCaFile: {
    ...file,
    env: "KEYHOLD_CLUSTER_CA_FILE",
    flag: "--cluster-ca-file",
    description: "The CA that signs peer certificates. Nodes also trust it when they call each other's API.",
  },
  peerCertFile: {
    ...file,
    env: "KEYHOLD_PEER_CERT_FILE",
    flag: "--peer-cert-file",
    description:
      "This node's peer certificate, with the alternative name `URI:keyhold:node/ID`. Members with `https://` peer URLs" +
      " use mutual TLS and need no secret.",
  },
  peerKeyFile: {
    ...file,
    env: "KEYHOLD_PEER_KEY_FILE",
    flag: "--peer-key-file",
    description: "The private key of the peer certificate.",
  },
  apiCertFile: {
    ...file,
    env: "KEYHOLD_API_CERT_FILE",
    flag: "--api-cert-file",
    description: "The API's certificate, which may be the peer certificate. With it the API serves only HTTPS.",
  },
  apiKeyFile: {
    ...file,
    env: "KEYHOLD_API_KEY_FILE",
    flag: "--api-key-file",
    description: "The private key of the API certificate.",
  },
  apiClientCaFile: {
    ...file,
    env: "KEYHOLD_API_CLIENT_CA_FILE",
    flag: "--api-client-ca-file",
    description: "The CA that signs client certificates. With it every client must present one.",
  },
} as const satisfies Record<string, OptionSpec>;
