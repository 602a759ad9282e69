// A node's requests to identity providers.

import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { Semaphore } from "../../../core/flow/limits.ts";
import { readText } from "../../system/files.ts";
import { type HttpRequest, requestText } from "../../system/http-client.ts";
import { nodeProviderTimeoutMs } from "./sign-on.ts";
import { type Dialect, parseProvider, type SignOnSettings } from "./sign-on-settings.ts";

/** The body is JSON. */
type Relayed = { readonly status: 200 | 400; readonly body: string };

const limits = { timeoutMs: nodeProviderTimeoutMs, bytesMax: 256 * 1024 };
const accept = "application/json, */*";
/** How long the provider's metadata is used, and how long a failure to get it is remembered. */
const metadataMs = { loaded: 300_000, failed: 2_000 };
/** Unauthenticated clients cause these requests. */
const relaysMax = { count: { max: 64 }, countPerKey: { max: 16 } };

type RelayOptions = {
  readonly issuer: string;
  readonly clientId: string;
  readonly scope: string;
  readonly dialect: Dialect;
  /** Returns the client secret. Undefined for a public client. */
  readonly secret?: (() => Promise<string>) | undefined;
  /** A monotonic clock. */
  readonly nowMs: () => number;
};

/**
 * Calls the provider for the console, whose Content-Security-Policy lets it connect only to its
 * node, and for every client if there is a client secret. It keeps no session. Its methods never
 * reject.
 */
export class SignOnRelay {
  readonly #options: RelayOptions;
  readonly #relays = new Semaphore(relaysMax);
  #settings: SignOnSettings | undefined;
  /** Whether the provider takes the secret only in the form, and not in a header. */
  #postsSecret = false;
  #discovery: Promise<Result<SignOnSettings, string>> | undefined;
  #staleAtMs = 0;

  constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Only the first call waits for the provider. While it is down, the last metadata is used. */
  async settings(): Promise<Result<SignOnSettings, string>> {
    if (this.#discovery === undefined || this.#options.nowMs() >= this.#staleAtMs)
      this.#discovery = this.#discover();
    return this.#settings === undefined ? this.#discovery : ok(this.#settings);
  }

  /** Posts `form`, which names no client, to one of the provider's endpoints as our client. */
  async relay(
    endpoint: "token" | "revocation",
    form: URLSearchParams,
    source: string,
  ): Promise<Result<Relayed, string>> {
    const settings = await this.settings();
    if (!settings.ok) return settings;
    const url = settings.value.provider[`${endpoint}_endpoint`];
    if (url === undefined) return err(`it has no ${endpoint} endpoint`);
    const permit = this.#relays.tryAcquire({ key: source });
    if (!permit.ok) return err(`${permit.error.max} requests to it are already in flight`);
    return this.#post(url, form)
      .catch((error: unknown) => err(messageOf(error)))
      .finally(permit.value);
  }

  async #post(url: string, given: URLSearchParams): Promise<Result<Relayed, string>> {
    const { clientId } = this.#options;
    const secret = await this.#options.secret?.();
    const form = new URLSearchParams(given);
    const headers: Record<string, string> = {
      accept,
      "content-type": "application/x-www-form-urlencoded",
    };
    const basic = btoa([clientId, secret ?? ""].map(encodeURIComponent).join(":"));
    // A request may authenticate in only one way (RFC 6749, section 2.3).
    if (secret !== undefined && !this.#postsSecret) headers["authorization"] = `Basic ${basic}`;
    else {
      form.set("client_id", clientId);
      if (secret !== undefined) form.set("client_secret", secret);
    }
    const request = { ...limits, url, method: "POST", headers, body: form.toString() };
    const { status, text } = await requestText(request);

    const body = objectIn(text);
    if (status === 200) return ok({ status, body: JSON.stringify(body) });
    const { error, error_description: description } = body;
    if (status < 400 || status >= 500 || status === 429 || typeof error !== "string")
      return err(`the response has status ${status}`);
    // An error may quote the request.
    const hidden = secret === undefined ? [] : [basic, ...spellingsOf(secret)];
    const safe = (said: string) => hidden.reduce((rest, one) => rest.replaceAll(one, "***"), said);
    const described = typeof description === "string" ? safe(description) : undefined;
    // Only an operator can fix this, so it must reach the log, and must not end anyone's login.
    if (error === "invalid_client")
      return err("it does not accept the client ID or the client secret (invalid_client)");
    return ok({
      status: 400,
      body: JSON.stringify({ error: safe(error), error_description: described }),
    });
  }

  async #discover(): Promise<Result<SignOnSettings, string>> {
    const { issuer, clientId, scope, dialect, secret, nowMs } = this.#options;
    this.#staleAtMs = Number.POSITIVE_INFINITY;
    const metadata = await download(`${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`)
      .then((text) => ok(Object(JSON.parse(text))))
      .catch((error: unknown) =>
        err(error instanceof SyntaxError ? "its metadata is not JSON" : messageOf(error)),
      );
    this.#staleAtMs = nowMs() + metadataMs.failed;
    if (!metadata.ok) return metadata;
    const found = parseProvider(metadata.value);
    if (!found.ok) return found;
    if (found.value.issuer !== issuer)
      return err("the issuer in its metadata is not KEYHOLD_JWT_ISSUER");

    this.#staleAtMs = nowMs() + metadataMs.loaded;
    const methods: readonly unknown[] = [
      metadata.value.token_endpoint_auth_methods_supported,
    ].flat();
    this.#postsSecret =
      methods.includes("client_secret_post") && !methods.includes("client_secret_basic");
    const requiresRelay = secret !== undefined;
    this.#settings = { provider: found.value, clientId, scope, dialect, requiresRelay };
    return ok(this.#settings);
  }
}

/** A secret as it is, as it is in a header before base64, and as it is in a form. */
function spellingsOf(secret: string): readonly string[] {
  const inForm = new URLSearchParams({ "": secret }).toString().slice(1);
  return [inForm, encodeURIComponent(secret), secret];
}

/** Empty unless `text` is a JSON object. A revocation has no body. */
function objectIn(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(text) };
  } catch {
    return {};
  }
}

/** Rejects unless the status is 200. */
export async function download(
  url: string,
  access: Pick<HttpRequest, "headers" | "tls"> = {},
): Promise<string> {
  const headers = { accept, ...access.headers };
  const { status, text } = await requestText({ ...limits, ...access, url, headers });
  if (status !== 200) throw new Error(`the response has status ${status}`);
  return text;
}

/** Reads a file with one token or secret. The error never quotes the content. */
export async function readSecret(path: string): Promise<string> {
  const secret = (await readText(path)).trim();
  if (!/^[ -~]+$/.test(secret)) throw new Error(`${path} must contain one line of printable ASCII`);
  return secret;
}
