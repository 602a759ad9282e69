/** A real OpenID Connect provider on loopback. Its sign-in page asks only for the subject. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import Provider from "oidc-provider";

type Account = { email: string; groups: readonly string[] };

const form = `<!doctype html><title>Provider</title>
  <form method="post"><label>Subject <input name="subject"></label></form>`;

/**
 * It has the clients `keyhold` and `other`, which are public unless there is a `secret`. A test may
 * change `accounts` at any time.
 */
export async function startOpenIdProvider(consoleUrls: readonly string[], secret?: string) {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const accounts = new Map<string, Account>();
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const provider = new Provider(issuer, {
    clients: ["keyhold", "other"].map((id) => ({
      client_id: id,
      application_type: "native",
      token_endpoint_auth_method: secret === undefined ? "none" : "client_secret_basic",
      client_secret: secret,
      grant_types: ["authorization_code", "refresh_token"],
      redirect_uris: [...consoleUrls, "http://127.0.0.1/callback"],
    })),
    jwks: { keys: [privateKey.export({ format: "jwk" })] },
    cookies: { keys: ["test"] },
    claims: { email: ["email", "email_verified"], groups: ["groups"] },
    conformIdTokenClaims: false,
    // The built-in pages load a font from another host.
    features: { devInteractions: { enabled: false }, revocation: { enabled: true } },
    renderError: (context, { error }) => {
      context.body = error;
    },
    findAccount: (_context, sub: string) =>
      accounts.has(sub)
        ? { accountId: sub, claims: () => ({ sub, email_verified: true, ...accounts.get(sub) }) }
        : undefined,
  });
  const handle = provider.callback();
  server.on("request", async (request, response) => {
    if (!request.url?.startsWith("/interaction/")) return handle(request, response);
    const { prompt, params, session } = await provider.interactionDetails(request, response);
    if (prompt.name === "login" && request.method === "GET")
      return response.setHeader("content-type", "text/html").end(form);
    const subject = new URLSearchParams(await text(request)).get("subject");
    if (subject === "")
      return provider.interactionFinished(request, response, { error: "access_denied" });
    if (subject !== null)
      return provider.interactionFinished(request, response, { login: { accountId: subject } });
    const grant = new provider.Grant({ accountId: session.accountId, clientId: params.client_id });
    grant.addOIDCScope(params.scope);
    await provider.interactionFinished(request, response, {
      consent: { grantId: await grant.save() },
    });
  });
  return {
    issuer,
    accounts,
    /** Whether the provider has a refresh token. Unlike a request, it does not use the token up. */
    knows: async (token: string) => (await provider.RefreshToken.find(token)) !== undefined,
    stop: () => server.close().closeAllConnections(),
  };
}
