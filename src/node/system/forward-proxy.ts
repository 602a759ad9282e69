/** Decides which outgoing requests go through a forward proxy. */
import { BlockList, isIP } from "node:net";
import { isLoopback } from "../../../openapi/client/connection/host-fetch.ts";

export type ProxyVariables = Readonly<Record<string, string | undefined>>;

/**
 * Returns the proxy for a request, or undefined for a direct connection. As in Node.js, a variable
 * in lower case comes first. Throws if the variable is not a URL, without quoting its password.
 */
export function proxyFor(
  { url, isDirect }: { readonly url: URL; readonly isDirect?: boolean | undefined },
  variables: ProxyVariables,
): URL | undefined {
  const read = (name: string) => (variables[name.toLowerCase()] || variables[name] || "").trim();
  const name = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const proxy = read(name);
  if (proxy === "" || isDirect === true || isLoopback(url)) return undefined;
  const exceptions = read("NO_PROXY").toLowerCase();
  if (exceptions.split(",").some((entry) => covers(entry.trim(), url))) return undefined;

  // As in curl, a proxy without a scheme speaks HTTP.
  const address = proxy.includes("://") ? proxy : `http://${proxy}`;
  if (!URL.canParse(address)) throw new Error(`${name} is not a URL such as http://proxy:3128`);
  // Node.js ignores other schemes, such as that of a SOCKS proxy.
  return /^https?:\/\//.test(address) ? new URL(address) : undefined;
}

/** The host without the brackets of an IPv6 address. */
export function hostOf(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, "");
}

export function portOf(url: URL): number {
  return Number(url.port || (url.protocol === "https:" ? 443 : 80));
}

/** Whether an entry of NO_PROXY covers `url`. It takes the forms of both Node.js and curl. */
function covers(entry: string, url: URL): boolean {
  if (entry === "*") return true;
  const [, pattern = entry, port] = /^(\[.*\]|[^:]*)(?::(\d+))?$/.exec(entry) ?? [];
  if (pattern === "" || (port !== undefined && Number(port) !== portOf(url))) return false;
  const host = hostOf(url);
  if (isIP(host) === 0) return `.${host}`.endsWith(`.${pattern.replace(/^\*?\./, "")}`);

  const family = isIP(host) === 6 ? "ipv6" : "ipv4";
  const [first = "", second] = pattern.replace(/^\[|\]$/g, "").split(/\s*[/-]\s*/);
  const addresses = new BlockList();
  try {
    if (pattern.includes("/")) addresses.addSubnet(first, Number(second || Number.NaN), family);
    else addresses.addRange(first, second ?? first, family);
  } catch {
    // The entry is a name, or of the other family.
    return false;
  }
  return addresses.check(host, family);
}
