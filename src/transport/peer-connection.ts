/**
 * This file is how connections to other nodes are made: plain, or with TLS where the URL says so. Then both sides show a certificate, and this one
 * goes on only if it is that of the node that was meant.
 */
import { Agent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { createSecureContext, type SecureContext } from "node:tls";
import type { NodeId } from "../raft/types.ts";
import { nodeIn, urisIn } from "../security/tls/certificate-names.ts";
import type { Credentials, ReplaceableCredentials } from "../security/tls/credentials.ts";
import type { PeerAccess } from "./proof.ts";

/** Where to connect, and how. */
export type ConnectionOptions = {
  readonly peerUrl: string;
  /** Who must be there; null takes any node of the cluster. */
  readonly expected: NodeId | null;
  /** What this node shows, and whom it trusts; undefined when it has no certificate. */
  readonly credentials: PeerCredentials | undefined;
};

/** The certificate that this node shows to others, and the CA of the cluster. */
export type PeerCredentials = ReplaceableCredentials;

/** How a node at `peerUrl` knows this one: by its certificate where there is TLS, else by what `plain` says. */
export function accessTo(peerUrl: string, plain: PeerAccess): PeerAccess {
  return peerUrl.startsWith("https:") ? { kind: "certificate" } : plain;
}

/**
 * An agent that keeps one connection, for this node and no other: one that was opened for another node would not be checked again. Throws when the
 * URL wants a certificate and there is none.
 */
export function agentTo({ peerUrl, expected, credentials }: ConnectionOptions): Agent {
  const kept = { keepAlive: true, maxSockets: 1, maxFreeSockets: 1 };
  if (!peerUrl.startsWith("https:")) return new Agent(kept);
  if (credentials === undefined) {
    throw new Error("the peer URL uses TLS, but this node has no peer certificate (KEYHOLD_PEER_CERT_FILE)");
  }
  return new TlsAgent({
    ...kept,
    secureContext: contextOf(credentials.current),
    // Called when the certificate was found to be of the CA, and before anything is sent. The host does not matter: the id is checked.
    checkServerIdentity: (_host, { subjectaltname }) => {
      const found = nodeIn(urisIn(subjectaltname));
      if (found !== undefined && (expected === null || found === expected)) return undefined;
      return new Error(`the peer's certificate names ${found ?? "no node"} instead of ${expected ?? "a node"}`);
    },
  });
}

/** Made once: it takes longer than a connection, and nodes that start or are down are called many times a second. */
const contexts = new WeakMap<Credentials, SecureContext>();

function contextOf(credentials: Credentials): SecureContext {
  const { cert, key, ca } = credentials;
  const context = contexts.get(credentials) ?? createSecureContext({ cert, key, ca, minVersion: "TLSv1.3" });
  contexts.set(credentials, context);
  return context;
}

/**
 * One kept connection to each node that is called again and again: a handshake of TLS costs both sides more than most answers. There is a new one
 * when this node shows another certificate.
 */
export class PeerAgents {
  readonly #credentials: PeerCredentials | undefined;
  readonly #agents = new Map<string, { readonly agent: Agent; readonly shown: unknown }>();

  constructor(credentials: PeerCredentials | undefined) {
    this.#credentials = credentials;
  }

  /** The agent for `expected` at `peerUrl`. Throws as `agentTo` does. */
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

  /** Ends all connections. */
  close(): void {
    for (const { agent } of this.#agents.values()) agent.destroy();
  }
}
