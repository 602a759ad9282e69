/**
 * This file remembers which certificate each connection came with. Only `tls-port.ts` writes here, after the certificate was verified, so
 * that a name that is found here is true.
 */
import { clientIn, nodeIn } from "./certificate-names.ts";

/** The URIs in the certificate, by connection. */
const callers = new WeakMap<object, readonly string[]>();

/** Notes a caller whose certificate was verified. */
export function recordCaller(connection: object, uris: readonly string[]): void {
  callers.set(connection, uris);
}

/**
 * Who the client of a request is by its certificate: the URI in it, such as `keyhold:client/ada`. Null without TLS, without a certificate, and
 * with one that has no URI or several.
 *
 * @example
 * ```ts
 * const uri = callerUriOf(request.socket);
 * ```
 */
export function callerUriOf(connection: object): string | null {
  const uris = callers.get(connection) ?? [];
  return uris.length === 1 ? (uris[0] ?? null) : null;
}

/** The principal whose certificate the connection came with; undefined when it came without one. */
export function callerClientOf(connection: object): string | undefined {
  return clientIn(callerUriOf(connection) ?? "");
}

/** The id of the node whose certificate the connection came with; undefined when it came without one. */
export function callerNodeOf(connection: object): string | undefined {
  return nodeIn(callers.get(connection) ?? []);
}
