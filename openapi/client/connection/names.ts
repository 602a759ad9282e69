/**
 * Sends keys and lock names so that a proxy cannot change them. Proxies normalize paths: nginx
 * decodes `%2F`, merges slashes and resolves dot segments, and others decode twice, cut at `;` or
 * turn `\` into `/`. They leave the query string alone, so any name at risk goes there, with `-` in
 * its place in the path.
 */

import { invalidRequest } from "../errors.ts";
import type { Fetched, Target } from "./call-types.ts";

export type Method = "GET" | "PUT" | "POST" | "PATCH" | "DELETE";

type Fields = Readonly<Record<string, unknown>>;

/** The options of one request, under the names that openapi-fetch gives them. */
export type Init = Omit<Target, "headers"> & {
  readonly headers?: Fields | undefined;
  readonly params?: { readonly path?: Fields; readonly query?: Fields; readonly header?: Fields };
  readonly body?: unknown;
  readonly bodySerializer?: (body: unknown) => string | Uint8Array;
  readonly parseAs?: "text";
};

type Send = (method: Method, template: string, init: Init) => Promise<Fetched>;

/** Some servers strip a trailing dot from a segment. */
const plainSegment = /^[\w.~:@-]*[\w~:@-]$/;
/**
 * Lease, node and token ids, tickets, and the names of roles and principals. No valid one contains
 * anything that a proxy rewrites.
 */
const plainId = /^[A-Za-z0-9][\w.:@+-]*$/;

/** Whether `name` survives path normalization unchanged. */
export function isSafeInPath(name: string): boolean {
  return name.split("/").every((segment) => plainSegment.test(segment));
}

type Named = { readonly parameter: string; readonly name: string };

/**
 * Sends a request so that it acts on exactly the name that it was given, or fails. Throws
 * TypeError, before anything is sent, for a path parameter that can never be valid.
 */
export function sendExactly(
  send: Send,
  method: Method,
  template: string,
  init: Init,
): Promise<Fetched> {
  let atRisk: Named | undefined;
  for (const [parameter, value] of Object.entries(init.params?.path ?? {})) {
    const name = String(value);
    const isName = parameter === "key" || parameter === "name";
    const isInvalid = isName ? name === "" || name === "." || name === ".." : !plainId.test(name);
    if (isInvalid) throw new TypeError(`the ${parameter} cannot be ${JSON.stringify(name)}`);
    if (isName && !isSafeInPath(name)) atRisk = { parameter, name };
  }
  return atRisk === undefined
    ? send(method, template, init)
    : sendInQuery(send, { method, template, init }, atRisk);
}

async function sendInQuery(
  send: Send,
  request: { readonly method: Method; readonly template: string; readonly init: Init },
  { parameter, name }: Named,
): Promise<Fetched> {
  const { method, template, init } = request;
  const { path, query } = init.params ?? {};
  const params = {
    ...init.params,
    path: { ...path, [parameter]: "-" },
    query: { ...query, [parameter]: name },
  };
  const sent = await send(method, template, { ...init, params });
  const { errors } = (sent.error ?? {}) as {
    readonly errors?: readonly { readonly path?: string }[];
  };
  if (errors?.[0]?.path !== `query/${parameter}`) return sent;

  // A node older than 0.2.0 has rejected the query parameter, and done nothing. The path is the
  // only way to reach it, so find out whether the name arrives intact: reading a lock echoes its
  // name, and so does the error when the caller may not read it.
  const probed = template.endsWith(`{${parameter}}`) ? name : `${name}/x`;
  const { baseUrl, cancellation } = init;
  const probe = await send("GET", "/v1/locks/{name}", {
    baseUrl,
    cancellation,
    params: { path: { name: probed }, query: { consistency: "stale" } },
  });
  const echoed = ((probe.data ?? probe.error ?? {}) as { readonly name?: unknown }).name;
  if (echoed === probed) return send(method, template, init);
  if (probe.data === undefined && ![400, 403, 404].includes(probe.response.status)) return probe;
  const detail = `The name ${JSON.stringify(name)} is invalid, or a proxy rewrites it on the way to a node older than 0.2.0. Nothing was done. Upgrade the node, or connect to it directly.`;
  return { error: invalidRequest(detail), response: { status: 400 } };
}
