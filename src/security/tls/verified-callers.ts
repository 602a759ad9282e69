import { clientIn, nodeIn } from "./certificate-names.ts";

/** The URIs in each connection's client certificate. */
const callers = new WeakMap<object, readonly string[]>();

/** Only `tls-port.ts` may call this, after it has verified the certificate. Authentication trusts these URIs. */
export function recordCaller(connection: object, uris: readonly string[]): void {
  callers.set(connection, uris);
}

/** The URI in the connection's client certificate, such as `keyhold:client/ada`. Null unless there is exactly one. */
export function callerUriOf(connection: object): string | null {
  const uris = callers.get(connection) ?? [];
  return uris.length === 1 ? (uris[0] ?? null) : null;
}

/** The principal that the connection's certificate authenticates, if any. */
export function callerClientOf(connection: object): string | undefined {
  return clientIn(callerUriOf(connection) ?? "");
}

/** The node that the connection's certificate authenticates, if any. */
export function callerNodeOf(connection: object): string | undefined {
  return nodeIn(callers.get(connection) ?? []);
}
