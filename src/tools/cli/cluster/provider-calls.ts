/** How the CLI reaches the identity provider: directly, or through a node that adds the secret. */

import { messageOf } from "../../../core/base/assert.ts";
import type { Result } from "../../../core/base/result.ts";
import {
  type Login,
  providerTimeoutMs,
  reasonIn,
  renewLogin,
  type Send,
  throughNode,
} from "../../../node/security/jwt/sign-on.ts";
import { parseProvider, type SignOnSettings } from "../../../node/security/jwt/sign-on-settings.ts";
import { fetchOutgoing, requestText } from "../../../node/system/http-client.ts";
import { timeLimitSignal } from "../../../node/system/time-limit.ts";
import { fail, valid } from "../terminal/command-error.ts";
import { type Connection, tlsOf } from "./connection.ts";

/** `send` takes a path of the node that has these settings. */
type SignOnNode = { readonly settings: SignOnSettings; readonly send: Send };

/** Asks all nodes at once, so that a silent one costs no time, and returns the first that works. */
export async function findSignOn(
  connection: Connection,
  signal: AbortSignal = timeLimitSignal(providerTimeoutMs),
): Promise<SignOnNode> {
  const tls = valid(tlsOf(connection));
  const found = new AbortController();
  let isOff = false;
  const query = async (endpoint: string): Promise<SignOnNode> => {
    const send: Send = async (path, init) => {
      const { status, text } = await requestText({
        url: endpoint.replace(/\/$/, "") + path,
        method: init.method ?? "GET",
        headers: Object.fromEntries(new Headers(init.headers)),
        ...(init.body && { body: String(init.body) }),
        ...(init.signal && { signal: init.signal }),
        tls,
        timeoutMs: providerTimeoutMs,
        bytesMax: 512 * 1024,
      });
      return new Response(text || null, {
        status,
        headers: { "content-type": "application/json" },
      });
    };
    const response = await send("/sign-on", { signal: AbortSignal.any([signal, found.signal]) });
    isOff ||= response.status === 404;
    if (response.status !== 200) throw new Error(await reasonIn(response));
    const settings = (await response.json()) as SignOnSettings;
    const provider = parseProvider(settings.provider);
    if (!provider.ok) throw new Error(provider.error);
    return { settings, send };
  };

  try {
    return await Promise.any((connection.privateEndpoints ?? connection.endpoints).map(query));
  } catch (error) {
    if (isOff) {
      const message =
        "the cluster has no single sign-on. If it requires authentication, pass a token or @FILE with --token, KEYHOLD_TOKEN or `keyhold context set --token`; `keyhold whoami` shows whether you need one. To set up sign-on, see KEYHOLD_OIDC_SCOPES";
      fail("usage", message);
    }
    const failures = (error as AggregateError).errors.map(
      (each, i) => `${connection.endpoints[i]}: ${messageOf(each)}`,
    );
    fail("unavailable", `no node offers sign-on: ${failures.join("; ")}`);
  } finally {
    found.abort();
  }
}

/** A request goes to one node only, because a provider ends a login whose token is used twice. */
export function senderFor(
  connection: Connection,
  { requiresRelay }: SignOnSettings,
  endpoint: "token" | "revocation",
): Send {
  if (requiresRelay !== true) return fetchOutgoing;
  return throughNode(endpoint, async (path, init) => {
    const node = await findSignOn(connection, init.signal ?? undefined);
    return node.send(path, init);
  });
}

export function renew(connection: Connection, login: Login): Promise<Result<Login, string>> {
  return renewLogin(login, senderFor(connection, login.settings, "token"));
}
