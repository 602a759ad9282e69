import type { IncomingMessage } from "node:http";
import type { KeyholdService } from "../../src/core/service/service.ts";
import {
  invalidRequest,
  misdirectedRequest,
  originNotAllowed,
  type Problem,
  storeChanged,
} from "../contract/problem.ts";
import type { AppRequest } from "./native-classes.ts";

/** As in a URL: lower case, with IPv6 addresses in brackets. `port` is empty if none is given. */
type Authority = { readonly host: string; readonly port: string };

/** Creates the first check of every request. It returns null if the request may proceed. */
export function createHeadCheck(options: {
  readonly service: Pick<KeyholdService, "position" | "status">;
  readonly headersMax: number;
  /**
   * Allowed host names besides the node's own, as `name` or `name:port`. As an origin, `name` means
   * the default port.
   */
  readonly hostNames: readonly string[];
}): (request: AppRequest) => Problem | null {
  const { service, headersMax } = options;
  /**
   * The last accepted `Host` of each connection, if it will stay valid for as long as the
   * connection is open. Further requests with that `Host` skip the check.
   */
  const acceptedHosts = new WeakMap<object, string | undefined>();
  const checkHostAndOrigin = createHostCheck(options.hostNames, service, acceptedHosts);
  return (request) => {
    const { headers, rawHeaders, socket } = request;
    if (rawHeaders.length > 2 * headersMax)
      return {
        code: "header_too_large",
        detail: `The request exceeds the limit of ${headersMax} headers.`,
      };

    let hosts = 0;
    for (let i = 0; i < rawHeaders.length; i += 2)
      if (rawHeaders[i]?.length === 4 && rawHeaders[i]?.toLowerCase() === "host") hosts += 1;
    if (hosts > 1) return invalidHost;
    const isAccepted = hosts === 1 && headers.host === acceptedHosts.get(socket);
    const problem = isAccepted && headers.origin === undefined ? null : checkHostAndOrigin(request);
    if (problem !== null) return problem;

    // One check is enough: a node's store id never changes, and it forwards requests only within
    // its cluster.
    const wanted = headers["keyhold-store"];
    if (wanted === undefined) return null;
    const { storeId } = service.position();
    return wanted === storeId ? null : storeChanged(String(wanted), storeId);
  };
}

const invalidHost = invalidRequest(
  "The request must have exactly one Host header, with a host and an optional port.",
  "header/Host",
);

/**
 * Checks `Host` and `Origin`. In a DNS rebinding attack the browser sends the attacker's name in
 * `Host`, so the name must be one of this node's. The port proves nothing there, and proxies drop
 * or change it. In `Origin` the port counts, because another port is another site.
 *
 * The check sets `request.allowedOrigin`, and adds to `acceptedHosts`.
 */
function createHostCheck(
  hostNames: readonly string[],
  service: Pick<KeyholdService, "status">,
  acceptedHosts: WeakMap<object, string | undefined>,
): (request: AppRequest) => Problem | null {
  const names = hostNames.map(parseAuthority).filter((name) => name !== undefined);
  // Parsed on demand: most requests name the address on which they arrived.
  const own = () => parseOrigin(ownApiUrl(service) ?? "");
  return (request) => {
    const text = request.headers.host;
    // HTTP/1.0, which old health checks use, does not require `Host`. Browsers always send it.
    if (text === undefined && request.httpVersion === "1.0") return null;
    const host = parseAuthority(text ?? "");
    if (host === undefined) return invalidHost;
    // With TLS, the browser has verified the name against the certificate, so DNS rebinding is
    // impossible.
    const isTls = "encrypted" in request.socket;
    if (isTls || isLocalAddress(host, request) || names.some((name) => name.host === host.host))
      acceptedHosts.set(request.socket, text);
    // The address in the membership can change, so it is checked every time.
    else if (host.host !== own()?.host) return misdirectedRequest(String(text));
    const { origin } = request.headers;
    if (origin === undefined) return null;
    const page = parseOrigin(origin);
    // A man in the middle can forge a page that was served without TLS.
    if (page === undefined || (isTls && !origin.startsWith("https:") && !isProgram(request)))
      return originNotAllowed(origin);
    const isListed =
      names.some((name) => isSame(name, page)) ||
      isLocalEndpoint(page, request) ||
      isSame(page, own());
    // Matching `Host` is not enough in general: behind a proxy that drops the port, a page on port
    // 80 would match too.
    const isOwnPage =
      isSame(page, host) &&
      (isTls || names.some((name) => name.host === host.host && name.port === ""));
    if (!isListed && !isOwnPage) return originNotAllowed(origin);
    request.allowedOrigin = origin;
    return null;
  };
}

/**
 * Whether a request is a WebSocket handshake that no browser has sent. A page cannot remove the
 * `User-Agent` from its handshake. Python's websocket-client sends none, and its version 1.2
 * writes `http://` in its `Origin` for every URL.
 */
function isProgram({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === "websocket" && headers["user-agent"] === undefined;
}

/** This node's URL in the membership, or undefined while it is not a member. */
function ownApiUrl(service: Pick<KeyholdService, "status">): string | undefined {
  const { nodeId, members } = service.status();
  return members.find((member) => member.id === nodeId)?.address.apiUrl;
}

/** Whether the host and port are those on which the connection arrived. */
function isLocalEndpoint(authority: Authority, request: IncomingMessage): boolean {
  const usualPort = "encrypted" in request.socket ? "443" : "80";
  return (
    (authority.port || usualPort) === String(request.socket.localPort) &&
    isLocalAddress(authority, request)
  );
}

/** Whether the host is the local address of the connection. */
function isLocalAddress({ host }: Authority, { socket }: IncomingMessage): boolean {
  const { localAddress = "" } = socket;
  const address = localAddress.startsWith("::ffff:")
    ? localAddress.slice("::ffff:".length)
    : localAddress;
  // No DNS server can redirect this name (RFC 6761 §6.3).
  if (host === "localhost") return isLoopback(address);
  return (
    host === (address.includes(":") ? `[${address}]` : address) ||
    (isLoopback(address) && isLoopbackHost(host))
  );
}

function isSame(a: Authority, b: Authority | undefined): boolean {
  return b !== undefined && a.host === b.host && a.port === b.port;
}

function isLoopback(address: string): boolean {
  return address === "::1" || /^127\.\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(address);
}

function isLoopbackHost(host: string): boolean {
  return host === "[::1]" || isLoopback(host);
}

const authorityGrammar = /^(\[[0-9a-f:.]{2,45}\]|[a-z0-9_.-]{1,253})(?::([0-9]{1,5}))?$/;

/** Parses `host` or `host:port`. Returns undefined if the text is malformed. */
function parseAuthority(text: string): Authority | undefined {
  const match = authorityGrammar.exec(text.toLowerCase());
  return match === null ? undefined : { host: match[1] ?? "", port: match[2] ?? "" };
}

function parseOrigin(text: string): Authority | undefined {
  const match = /^https?:\/\/(.+)$/i.exec(text);
  return match === null ? undefined : parseAuthority(match[1] ?? "");
}
