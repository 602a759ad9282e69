/**
 * HTTP agents for connections to peers. An https:// URL means mutual TLS, and the server's
 * certificate must identify the expected node.
 */

import { Agent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { createSecureContext, type SecureContext } from "node:tls";
import type { NodeId } from "../../core/raft/types.ts";
import { identityMismatch, nodeCertificateOf } from "../security/tls/certificate-names.ts";
import type { Credentials, ReplaceableCredentials } from "../security/tls/credentials.ts";
import { certificateFromDer } from "../security/tls/der.ts";
import { lookup } from "../system/lookup.ts";
import type { PeerAccess } from "./authentication.ts";

export type ConnectionOptions = {
  readonly peerUrl: string;
  /**
   * The node that must respond. Null accepts any node of the cluster, at any address, such as that
   * of a load balancer.
   */
  readonly expected: NodeId | null;
  /** Undefined if this node has no certificate. */
  readonly credentials: PeerCredentials | undefined;
};

/** This node's certificate and the cluster CA. */
export type PeerCredentials = ReplaceableCredentials;

/** How to authenticate to `peerUrl`: by certificate for TLS, and otherwise by `plain`. */
export function accessTo(peerUrl: string, plain: PeerAccess): PeerAccess {
  return peerUrl.startsWith("https:") ? { kind: "certificate" } : plain;
}

/**
 * Returns an agent with one keep-alive connection. Use it for one node only, because a reused
 * connection is not verified again. Throws if the URL requires a certificate and there is none.
 */
export function agentTo({ peerUrl, expected, credentials }: ConnectionOptions): Agent {
  const kept = { keepAlive: true, maxSockets: 1, maxFreeSockets: 1, lookup };
  if (!peerUrl.startsWith("https:")) return new Agent(kept);
  if (credentials === undefined) {
    throw new Error(
      "the peer URL uses TLS, but this node has no peer certificate (KEYHOLD_PEER_CERT_FILE)",
    );
  }
  return new TlsAgent({
    ...kept,
    secureContext: contextOf(credentials.current),
    // Called after the chain is verified and before anything is sent.
    checkServerIdentity: (_host, { raw }) => {
      const why = serverCertificateError(raw, { peerUrl, expected, credentials });
      return why === undefined ? undefined : new Error(why);
    },
  });
}

/**
 * Returns why a server's certificate, in DER and with a verified chain, is not that of the expected
 * node.
 */
export function serverCertificateError(
  der: Uint8Array,
  { peerUrl, expected, credentials }: ConnectionOptions,
): string | undefined {
  const presented = nodeCertificateOf(
    certificateFromDer(der),
    credentials?.current.hasOnlyHosts === true,
  );
  if (!presented.ok) return `the peer's certificate ${presented.error}`;
  const mismatch =
    expected === null ? undefined : identityMismatch(presented.value, { id: expected, peerUrl });
  return mismatch === undefined ? undefined : `the peer's certificate ${mismatch}`;
}

/**
 * Cached, because a context takes longer to create than a connection, and a node that is down is
 * retried many times a second.
 */
const contexts = new WeakMap<Credentials, SecureContext>();

function contextOf(credentials: Credentials): SecureContext {
  const { cert, key, ca } = credentials;
  const context =
    contexts.get(credentials) ?? createSecureContext({ cert, key, ca, minVersion: "TLSv1.3" });
  contexts.set(credentials, context);
  return context;
}

/**
 * Keeps one connection to each node, because a TLS handshake costs more than most requests. A new
 * certificate replaces the connection.
 */
export class PeerAgents {
  readonly #credentials: PeerCredentials | undefined;
  readonly #agents = new Map<string, { readonly agent: Agent; readonly shown: unknown }>();

  constructor(credentials: PeerCredentials | undefined) {
    this.#credentials = credentials;
  }

  /** Throws as `agentTo` does. */
  to(peerUrl: string, expected: NodeId | null): Agent {
    const name = `${expected} ${peerUrl}`;
    const shown = this.#credentials?.current;
    const kept = this.#agents.get(name);
    if (kept !== undefined && kept.shown === shown) return kept.agent;
    const agent = agentTo({ peerUrl, expected, credentials: this.#credentials });
    kept?.agent.destroy();
    this.#agents.set(name, { agent, shown });
    return agent;
  }

  close(): void {
    for (const { agent } of this.#agents.values()) agent.destroy();
  }
}
