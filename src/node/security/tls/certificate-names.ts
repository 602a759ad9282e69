/**
 * Reads the identity in a certificate, and records it for each verified connection.
 *
 * A certificate identifies a node or a client by a URI among its subject alternative names. The
 * subject is never used, because proxies and tools fill it in as they like. A node's certificate
 * may have host names instead.
 */
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { memberName } from "../../../core/base/member-name.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";

export function nodeUri(nodeId: string): string {
  return nodePrefix + nodeId;
}

const nodePrefix = "keyhold:node/";

export function clientUri(principal: string): string {
  return clientPrefix + principal;
}

const clientPrefix = "keyhold:client/";

/** The principal in a client URI, or undefined for any other URI. */
function clientIn(uri: string): string | undefined {
  return uri.startsWith(clientPrefix) ? uri.slice(clientPrefix.length) : undefined;
}

/**
 * One alternative name and its separator, as Node.js prints them. Node.js quotes a name that
 * contains a comma or a quote.
 */
const alternativeName = /([^:",]+):("(?:[^"\\]|\\.)*"|[^",]*)(?:, |$)/y;

/**
 * The URIs in a certificate's `subjectAltName`. Returns none if any name cannot be parsed, because
 * part of that name may have been crafted to look like another.
 */
export function urisIn(subjectAltName: string | undefined): readonly string[] {
  const text = subjectAltName ?? "";
  const uris: string[] = [];
  alternativeName.lastIndex = 0;
  while (alternativeName.lastIndex < text.length) {
    const [, kind, name = ""] = alternativeName.exec(text) ?? [];
    if (kind === undefined) return [];
    if (kind === "URI") uris.push(name);
  }
  return uris;
}

/** The node id in these URIs, or undefined unless there is exactly one. */
export function nodeIn(uris: readonly string[]): string | undefined {
  const ids = uris
    .filter((uri) => uri.startsWith(nodePrefix))
    .map((uri) => uri.slice(nodePrefix.length));
  return ids.length === 1 ? ids[0] : undefined;
}

/**
 * How a certificate identifies a node: by the id in its URI or, if it has no Keyhold URI, by the
 * host of the node's peer URL.
 */
export type NodeCertificate =
  | { readonly kind: "id"; readonly id: string }
  | { readonly kind: "hosts"; readonly certificate: X509Certificate };

/**
 * Reads a certificate whose chain is verified. The error follows the words "the certificate".
 *
 * Pass `acceptsHosts` only if this node's own certificate has no node URI. In a cluster with URIs,
 * the CA may have signed other certificates for the same hosts, such as those of the API, and they
 * must not authenticate a node.
 */
export function nodeCertificateOf(
  certificate: X509Certificate,
  acceptsHosts: boolean,
): Result<NodeCertificate, string> {
  const names = certificate.subjectAltName ?? "";
  const id = nodeIn(urisIn(names));
  if (id !== undefined) return ok({ kind: "id", id });
  // A client's certificate, or one with several or malformed node URIs, never falls back to its
  // host names.
  if (!acceptsHosts || names.includes("keyhold:"))
    return err("names no node (URI:keyhold:node/ID)");
  if (!/(^|, )(DNS|IP Address):/.test(names))
    return err("names no node: it has no DNS name, IP address or URI:keyhold:node/ID");
  return ok({ kind: "hosts", certificate });
}

/**
 * Returns why the certificate does not identify this node, or undefined if it does. The text
 * follows "the certificate".
 */
export function identityMismatch(
  presented: NodeCertificate,
  { id, peerUrl }: { readonly id: string; readonly peerUrl: string | undefined },
): string | undefined {
  if (presented.kind === "id")
    return [id, memberName(id)].includes(presented.id)
      ? undefined
      : `names ${presented.id} instead of ${id}`;
  if (peerUrl === undefined || !URL.canParse(peerUrl))
    return `has only host names, and the peer URL of ${id} is not known`;
  const { certificate } = presented;
  const host = new URL(peerUrl).hostname.replace(/^\[|[\].]$/g, "");
  if (isValidFor(certificate, host)) return undefined;
  return `is not valid for ${host}, the host in the peer URL of ${id} (it has ${certificate.subjectAltName?.slice(0, 200)})`;
}

function isValidFor(certificate: X509Certificate, host: string): boolean {
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined;
  // OpenSSL reads a leading dot as "any subdomain".
  if (host === "" || host.startsWith(".")) return false;
  return certificate.checkHost(host, { subject: "never", partialWildcards: false }) !== undefined;
}

/**
 * What a connection's client certificate says. `node` is an error if it does not have the names of
 * a node.
 */
export type VerifiedCaller = {
  readonly uris: readonly string[];
  readonly node: Result<NodeCertificate, string>;
  /** Checks the issuer of a node's names on a port that trusts other CAs too. Otherwise null. */
  readonly isFromClusterCa: (() => boolean) | null;
};

const callers = new WeakMap<object, VerifiedCaller>();

/**
 * Only `tls-port.ts` may call this, after it has verified the certificate. Authentication trusts
 * these names.
 */
export function recordCaller(connection: object, caller: VerifiedCaller): void {
  callers.set(connection, caller);
}

/**
 * The URI in the connection's client certificate, such as `keyhold:client/ada`. Null unless there
 * is exactly one.
 */
export function callerUriOf(connection: object): string | null {
  const uris = callers.get(connection)?.uris ?? [];
  return uris.length === 1 ? (uris[0] ?? null) : null;
}

/** The principal that the connection's certificate authenticates, if any. */
export function callerClientOf(connection: object): string | undefined {
  return clientIn(callerUriOf(connection) ?? "");
}

/**
 * The connection's certificate, if the cluster's CA has issued it to a node. `identityMismatch`
 * checks which node it identifies.
 */
export function callerNodeOf(connection: object): NodeCertificate | undefined {
  const caller = callers.get(connection);
  return caller?.node.ok && caller.isFromClusterCa?.() !== false ? caller.node.value : undefined;
}
