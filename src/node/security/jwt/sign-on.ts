/**
 * OpenID Connect for the console and the CLI: the authorization code flow with PKCE. A client
 * secret is added by a node, never here. The ID token is the bearer token, and the nodes verify its
 * signature.
 */

import * as oauth from "oauth4webapi";
import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { timeLimitSignal } from "../../system/time-limit.ts";
import type { SignOnSettings } from "./sign-on-settings.ts";

/** The secrets of one attempt, kept from the redirect to the provider until its response. */
export type Attempt = {
  readonly settings: SignOnSettings;
  readonly redirectUri: string;
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
};

export type Login = {
  readonly settings: SignOnSettings;
  readonly subject: string;
  readonly idToken: string;
  /** Null if the login cannot be renewed. */
  readonly refreshToken: string | null;
  /** Unix time on this machine, so that a wrong clock neither delays nor repeats a renewal. */
  readonly renewAtMs: number;
};

/** Sends a request to the provider. */
export type Send = (url: string, request: RequestInit) => Promise<Response>;

/** Sends a request through a node. `post` sends to a path of the node. */
export function throughNode(endpoint: "token" | "revocation", post: Send): Send {
  return async (_url, request) => {
    const response = await post(`/sign-on/${endpoint}`, request);
    if (response.status === 503) throw new Error(await reasonIn(response));
    return response;
  };
}

/** Why a node's response is an error. */
export async function reasonIn(response: Response): Promise<string> {
  const body = Object(await response.json().catch(() => undefined));
  return body.error_description ?? body.detail ?? `the response has status ${response.status}`;
}

/** How long a node waits for the provider. */
export const nodeProviderTimeoutMs = 20_000;
/** Longer than a node waits for the provider, so that its reason arrives. */
export const providerTimeoutMs = nodeProviderTimeoutMs + 5_000;

/** Returns the URL to open. With `mustAuthenticate`, the provider ignores its own session. */
export async function beginSignOn(
  settings: SignOnSettings,
  { redirectUri = "", statePrefix = "", mustAuthenticate = false },
): Promise<{ readonly attempt: Attempt; readonly url: string }> {
  const state = statePrefix + oauth.generateRandomState();
  const nonce = oauth.generateRandomNonce();
  const verifier = oauth.generateRandomCodeVerifier();
  const url = new URL(settings.provider.authorization_endpoint);
  for (const [name, value] of Object.entries({
    response_type: "code",
    client_id: settings.clientId,
    redirect_uri: redirectUri,
    state,
    nonce,
    code_challenge: await oauth.calculatePKCECodeChallenge(verifier),
    code_challenge_method: "S256",
    ...parametersOf(settings, mustAuthenticate),
  }))
    url.searchParams.set(name, value);
  return { attempt: { settings, redirectUri, state, nonce, verifier }, url: url.href };
}

/** The parameters in which providers differ. */
function parametersOf(
  { scope, dialect }: SignOnSettings,
  mustAuthenticate: boolean,
): Readonly<Record<string, string>> {
  const scopes = scope.split(" ");
  const isOffline = scopes.includes("offline_access");
  const prompt = (...values: readonly (string | false)[]) =>
    values.some(Boolean) ? { prompt: values.filter(Boolean).join(" ") } : {};
  switch (dialect) {
    // It takes one value. With `consent`, it blocks everyone who may not consent, even after an
    // administrator has.
    case "entra":
      return { scope, ...prompt(mustAuthenticate && "login") };
    // It has neither `offline_access` nor `login`, and issues a refresh token only upon a consent.
    case "google":
      return {
        scope: scopes.filter((each) => each !== "offline_access").join(" "),
        ...(isOffline && { access_type: "offline" }),
        ...prompt(mustAuthenticate && "select_account", isOffline && "consent"),
      };
    // Without `consent`, it must ignore `offline_access` (OpenID Connect Core 1.0, section 11).
    default:
      return { scope, ...prompt(mustAuthenticate && "login", isOffline && "consent") };
  }
}

/** Checks the query with which the provider redirected back, and redeems its code. */
export async function finishSignOn(
  { settings, redirectUri, state, nonce, verifier }: Attempt,
  query: URLSearchParams,
  send: Send,
): Promise<Result<Login, string>> {
  const [provider, client] = partiesOf(settings);
  try {
    const response = await oauth.authorizationCodeGrantRequest(
      provider,
      client,
      oauth.None(),
      oauth.validateAuthResponse(provider, client, query, state),
      redirectUri,
      verifier,
      optionsOf(send),
    );
    const tokens = await oauth.processAuthorizationCodeResponse(provider, client, response, {
      expectedNonce: nonce,
    });
    const login = loginOf(settings, tokens);
    return login === undefined ? err("the provider sent no ID token") : ok(login);
  } catch (error) {
    return err(reasonOf(error));
  }
}

export function isRenewalDue({ refreshToken, renewAtMs }: Login): boolean {
  return refreshToken !== null && renewAtMs <= Date.now();
}

/**
 * Gets a new ID token, with the person's current groups. If the provider has ended the login, it is
 * returned without its refresh token. An error means that a retry may succeed.
 */
export async function renewLogin(login: Login, send: Send): Promise<Result<Login, string>> {
  const { settings, refreshToken } = login;
  if (refreshToken === null) return ok(login);
  const [provider, client] = partiesOf(settings);
  const ended = ok({ ...login, refreshToken: null });
  try {
    const response = await oauth.refreshTokenGrantRequest(
      provider,
      client,
      oauth.None(),
      refreshToken,
      optionsOf(send),
    );
    const next = loginOf(
      settings,
      await oauth.processRefreshTokenResponse(provider, client, response),
    );
    return next?.subject === login.subject
      ? ok({ ...next, refreshToken: next.refreshToken ?? refreshToken })
      : ended;
  } catch (error) {
    return error instanceof oauth.ResponseBodyError && invalidatesRefreshToken(error)
      ? ended
      : err(reasonOf(error));
  }
}

/**
 * Whether a refresh token is of no use after this error. Auth0 sends `invalid_grant` with status
 * 403. Dex reports a replaced or expired token as `invalid_request`, and Entra requires interaction
 * when an access policy needs a new sign-in.
 */
function invalidatesRefreshToken({ error, status }: oauth.ResponseBodyError): boolean {
  if (error === "invalid_grant") return true;
  return status === 400 && (error === "invalid_request" || error === "interaction_required");
}

/** Revokes the refresh token, if there is one. An ID token cannot be revoked. */
export async function revokeLogin(
  { settings, refreshToken }: Login,
  send: Send,
): Promise<Result<null, string>> {
  if (refreshToken === null) return ok(null);
  if (settings.provider.revocation_endpoint === undefined)
    return err("the provider has no revocation endpoint");
  try {
    await oauth.processRevocationResponse(
      await oauth.revocationRequest(
        ...partiesOf(settings),
        oauth.None(),
        refreshToken,
        optionsOf(send),
      ),
    );
    return ok(null);
  } catch (error) {
    return err(reasonOf(error));
  }
}

function partiesOf(settings: SignOnSettings): readonly [oauth.AuthorizationServer, oauth.Client] {
  return [settings.provider, { client_id: settings.clientId }];
}

function optionsOf(send: Send): oauth.TokenEndpointRequestOptions {
  return {
    signal: timeLimitSignal(providerTimeoutMs),
    // `parseProvider` allows http only on loopback.
    [oauth.allowInsecureRequests]: true,
    [oauth.customFetch]: (url, request) => send(url, request as RequestInit),
  };
}

function loginOf(settings: SignOnSettings, tokens: oauth.TokenEndpointResponse): Login | undefined {
  const claims = oauth.getValidatedIdTokenClaims(tokens);
  if (claims === undefined || tokens.id_token === undefined) return undefined;
  const lifetimeMs = (claims.exp - claims.iat) * 1000;
  return {
    settings,
    subject: claims.sub,
    idToken: tokens.id_token,
    refreshToken: tokens.refresh_token ?? null,
    renewAtMs: Date.now() + lifetimeMs / 2,
  };
}

function reasonOf(error: unknown): string {
  if (error instanceof oauth.AuthorizationResponseError || error instanceof oauth.ResponseBodyError)
    return `the provider reported ${[error.error, error.error_description].filter(Boolean).join(": ")}`;
  // `fetch` keeps the reason in the cause.
  return messageOf(
    error instanceof TypeError && error.cause instanceof Error ? error.cause : error,
  );
}
