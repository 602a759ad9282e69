/**
 * This file says what settings about other nodes amount to: how long one is promised to lead alone, and whether they could prove that they belong together.
 */
import type { ConfigError } from "./values.ts";

type Values = {
  readonly readLeases: boolean;
  readonly electionTicks: number;
  readonly tickMs: number;
  readonly insecure: boolean;
  readonly peerSecret: string;
  readonly peerCertFile?: string;
};

/** For how many ms a node with these settings promises to elect no other leader; 0 without read leases. */
export function leasePromiseMsOf(values: Pick<Values, "readLeases" | "electionTicks" | "tickMs">): number {
  return values.readLeases ? values.electionTicks * values.tickMs : 0;
}

/** Whether there is neither a secret nor a certificate to prove to peers that this node belongs, nor the word that none is needed. */
export function lacksSecret({
  insecure,
  peerSecret,
  peerCertFile = "",
}: Pick<Values, "insecure" | "peerSecret" | "peerCertFile">): boolean {
  return !insecure && peerSecret === "" && peerCertFile === "";
}

/** With other nodes a secret is needed on loopback, too, because other programs can call there. */
export const noSecret: ConfigError = {
  option: "peerSecret",
  exitCode: 78,
  message:
    "peerSecret: a cluster of several nodes needs peer authentication. Generate a secret (openssl rand -hex 32) and " +
    "set KEYHOLD_PEER_SECRET or KEYHOLD_PEER_SECRET_FILE on every node, or set KEYHOLD_PEER_CERT_FILE, or pass " +
    "--insecure (KEYHOLD_INSECURE=true) on a trusted network",
};
