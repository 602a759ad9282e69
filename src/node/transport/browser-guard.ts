/**
 * Rejects requests that only a browser would send, before any other check. A web page must not be
 * able to reach a peer port on its visitor's machine or network, whatever the page knows.
 */
import type { IncomingMessage } from "node:http";
import { isIP } from "node:net";
import type { PeerAccess } from "./authentication.ts";
import type { Rejection } from "./rejection.ts";

/** `ownUrl` is null while the node does not know its peer URL. */
export type OwnNames = { readonly listenHost: string; readonly ownUrl: string | null };

/** A page can send these content types anywhere without a preflight request. */
const formTypes = ["application/x-www-form-urlencoded", "multipart/form-data", "text/plain"];
/** Headers that browsers set, and that scripts cannot change. */
const browserHeaders = ["origin", "referer", "cookie"];
/** The usual cause is a client with the wrong port, because `fetch` sends browser headers. */
const forNodes = "this is the peer port, and clients must use the API port; peers";

/** Returns null if the request may come from a node. */
export function checkNotBrowser(
  request: IncomingMessage,
  access: PeerAccess,
  names: OwnNames,
): Rejection | null {
  for (const name of Object.keys(request.headers)) {
    if (browserHeaders.includes(name) || name.startsWith("sec-")) {
      return {
        status: 403,
        code: "browser_refused",
        detail: `${forNodes} do not send the header ${name}`,
      };
    }
  }
  const type = request.headers["content-type"]?.split(";")[0]?.trim().toLowerCase();
  if (type !== undefined && formTypes.includes(type)) {
    return {
      status: 403,
      code: "browser_refused",
      detail: `${forNodes} do not send the content type ${type}`,
    };
  }
  return checkHost(request, access, names);
}

function checkHost(
  request: IncomingMessage,
  access: PeerAccess,
  { listenHost, ownUrl }: OwnNames,
): Rejection | null {
  const name = hostNameIn(request);
  if (name === undefined)
    return {
      status: 400,
      code: "host_invalid",
      detail: "the Host header is missing, duplicated or invalid",
    };
  // An authenticated client may use any host name, such as an alias given to `join`. A joining node
  // does not know its own name yet, and must be reachable under it.
  if (access.kind !== "open" || ownUrl === null) return null;
  // A name that an attacker points at this address (DNS rebinding) is none of these.
  if (isIP(name) !== 0 || name === "localhost" || name === listenHost || name === hostOf(ownUrl))
    return null;
  return { status: 421, code: "host_foreign", detail: "the Host header does not name this node" };
}

/** The host without port and brackets. Undefined unless there is exactly one valid Host header. */
function hostNameIn({ headers, rawHeaders }: IncomingMessage): string | undefined {
  const { host } = headers;
  const count = rawHeaders.filter(
    (text, position) => position % 2 === 0 && text.toLowerCase() === "host",
  ).length;
  if (host === undefined || count !== 1 || !/^[A-Za-z0-9._:[\]-]{1,255}$/.test(host))
    return undefined;
  return hostOf(`http://${host}`);
}

function hostOf(url: string): string | undefined {
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, "") || undefined : undefined;
}
