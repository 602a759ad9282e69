/**
 * This file sends requests in the cheapest way that the host has. In Node.js that is its own HTTP client: there `fetch`, with the objects that
 * it takes and gives, costs some four times as much processor time for a small request. Browsers have `fetch` alone.
 */
import type { Agent, IncomingMessage } from "node:http";
import type { JsonForm } from "./value.ts";

/** What is sent: the parts of a Request that are used here, without its streams and copies. */
class PlainRequest {
  readonly url: string;
  readonly method: string;
  readonly headers: Headers;
  readonly body: string | Uint8Array | null;
  readonly signal: AbortSignal | null;

  /** As openapi-fetch calls it: the headers are Headers. This package sends texts and bytes only. */
  constructor(url: string, init: { method: string; headers: Headers; body?: string | Uint8Array; signal?: AbortSignal }) {
    this.url = url;
    this.method = init.method;
    this.headers = init.headers;
    this.body = init.body ?? null;
    this.signal = init.signal ?? null;
  }
}

/** How the requests of a client are made, and sent. */
export type Http = { readonly Request: typeof Request; readonly fetch: (request: Request) => Promise<Response> };

/** Whom a client trusts, and what it shows to nodes that ask for a certificate; all in PEM. */
export type ClientTls = { readonly ca?: string; readonly cert?: string; readonly key?: string };

/** The way of the host, or `own`, which is given whole requests. Throws TypeError for `tls` in a browser, which has certificates of its own. */
export function httpOf(own: ((request: Request) => Promise<Response>) | undefined, tls?: ClientTls): Http {
  if (own !== undefined) return { Request: globalThis.Request, fetch: own };
  if (tls !== undefined && globalThis.process?.getBuiltinModule === undefined) {
    throw new TypeError("ca, cert and key are for Node.js; a browser has certificates of its own");
  }
  // What stands for a request and an answer here has all that openapi-fetch and this package use of them.
  return { Request: PlainRequest, fetch: tls === undefined ? hostFetch : fetchWith(tls) } as unknown as Http;
}

/** `http` whose answers are read by `json`. */
export function httpReading(json: JsonForm, http: Http): Http {
  if (json === JSON) return http;
  const fetch = async (request: Request): Promise<PlainResponse> => {
    const response = await http.fetch(request);
    const { ok, status, headers } = response;
    const text = await response.text();
    // Without a length, openapi-fetch parses the text itself.
    const get = (name: string) => (name.toLowerCase() === "content-length" ? String(text.length) : headers.get(name));
    return { ok, status, headers: { get }, text: async () => text, json: async () => json.parse(text) };
  };
  return { ...http, fetch: fetch as unknown as Http["fetch"] };
}

/** What is read of an answer. */
type PlainResponse = Pick<Response, "ok" | "status" | "text" | "json"> & { readonly headers: Pick<Headers, "get"> };

type Client = ReturnType<typeof clientOf>;

/** Sends a request, and settles with the whole answer. Rejects as `fetch` does; redirects are answers. */
type HostFetch = (request: PlainRequest) => Promise<PlainResponse>;

function fetchWith(tls: ClientTls): HostFetch {
  /** Each is made with the first request that needs it: what TLS brings along takes a while to load. */
  const clients: { http?: Client; https?: Client } = {};
  return (request) => {
    const load = globalThis.process?.getBuiltinModule;
    // A browser. Read at every call, so that a page can wrap it after this package was loaded.
    if (load === undefined) return globalThis.fetch(request.url, request as RequestInit);
    const protocol = request.url.startsWith("https:") ? "https" : "http";
    // Not imported: bundles for browsers must not look for the modules.
    clients[protocol] ??= clientOf(load(`node:${protocol}`), tls);
    const { send, agent } = clients[protocol];
    return sendByNode({ send, agent: proxyAgentFor(request.url, tls) ?? agent }, request);
  };
}

/** Shared, with its connections, by all clients that trust whom their host trusts. */
const hostFetch = fetchWith({});

function clientOf(module: typeof import("node:http") | typeof import("node:https"), tls: ClientTls) {
  // Connections that nobody uses do not keep the process alive.
  return { send: module.request, agent: new module.Agent({ keepAlive: true, ...tls, ...direct }) };
}

/** Agent options that rule out a proxy. */
const direct: object = { proxyEnv: {} };
const noTls: ClientTls = {};
/** By TLS options, then by the global agent whose settings they copy. */
const proxyAgents = new WeakMap<ClientTls, WeakMap<Agent, Agent>>();

/**
 * Returns the agent for `url` if Node.js was told to use a proxy: by `NODE_USE_ENV_PROXY`, `--use-env-proxy` or
 * `http.setGlobalProxyFromEnv`. Node.js then applies `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` itself. Loopback endpoints are
 * always direct, because a proxy would connect to its own host.
 */
export function proxyAgentFor(url: string, tls: ClientTls = noTls): Agent | undefined {
  const module = globalThis.process?.getBuiltinModule?.(url.startsWith("https:") ? "node:https" : "node:http") as
    | typeof import("node:http")
    | undefined;
  const { proxyEnv } = (module?.globalAgent as { readonly options?: { readonly proxyEnv?: object } } | undefined)?.options ?? {};
  if (module === undefined || !proxyEnv) return undefined;
  if (/^((.+\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(new URL(url).hostname)) return undefined;
  const agents = proxyAgents.get(tls) ?? new WeakMap<Agent, Agent>();
  const options = { keepAlive: true, ...tls, proxyEnv };
  const agent = agents.get(module.globalAgent) ?? new module.Agent(options);
  proxyAgents.set(tls, agents.set(module.globalAgent, agent));
  return agent;
}

function sendByNode({ send, agent }: Client, request: PlainRequest): Promise<PlainResponse> {
  const { url, method, headers, body, signal } = request;
  return new Promise((resolve, reject) => {
    const options = { agent, method, headers: Object.fromEntries(headers), ...(signal === null ? {} : { signal }) };
    const sent = send(url, options, (response) => {
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (part: string) => {
        text += part;
      });
      response.on("end", () => resolve(answerOf(response, text)));
      // Also when the connection breaks before the end.
      response.on("error", reject);
    });
    sent.on("error", reject);
    // An answer may also be an upgrade to another protocol, which nobody asked for.
    sent.on("upgrade", (_, socket) => {
      socket.destroy();
      reject(new Error("the server upgraded the connection instead of responding"));
    });
    sent.end(body ?? undefined);
  });
}

function answerOf({ statusCode: status = 0, headers }: IncomingMessage, text: string): PlainResponse {
  return {
    status,
    ok: status >= 200 && status < 300,
    headers: { get: (name) => headers[name.toLowerCase()]?.toString() ?? null },
    text: async () => text,
    json: async () => JSON.parse(text),
  };
}
