/**
 * Sends requests to a webhook, signed as https://www.standardwebhooks.com specifies. The URL is a
 * credential too, so no message here contains a part of it, of the secret or of a response body.
 */

import { createHmac } from "node:crypto";
import { isLoopback, proxyVariablesFor } from "../../../../openapi/client/connection/host-fetch.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { HttpFailure, type HttpResponse, send } from "../../../node/system/http-client.ts";
import { readTextSync } from "../../../node/system/text-file.ts";
import type { FailedAttempt } from "./retry.ts";

export type Webhook = {
  readonly url: URL;
  /** Requests are unsigned without it. */
  readonly secret: Buffer | undefined;
  readonly timeoutMs: number;
};

type Environment = Readonly<Record<string, string | undefined>>;

const secretBytesMin = 24;
/** Later messages wait too, so a wrong `Retry-After` must not silence a channel for long. */
const retryAfterMsMax = 60_000;

/** Reads the URL and the secret. They have no flags, because other users can list those. */
export function readWebhook(
  env: Environment,
  { needsSecret, timeoutMs }: { readonly needsSecret: boolean; readonly timeoutMs: number },
): Result<Webhook, string> {
  const address = readVariable(env, "KEYHOLD_WEBHOOK_URL");
  if (!address.ok) return address;
  if (!/^https?:\/\//.test(address.value) || !URL.canParse(address.value))
    return err("set KEYHOLD_WEBHOOK_URL to the webhook's HTTP or HTTPS URL, or to @FILE");
  const url = new URL(address.value);

  const text = readVariable(env, "KEYHOLD_WEBHOOK_SECRET");
  if (!text.ok) return text;
  if (text.value === "" && !needsSecret) return ok({ url, secret: undefined, timeoutMs });
  const [, base64 = ""] = /^(?:whsec_)?([A-Za-z0-9+/]+={0,2})$/.exec(text.value) ?? [];
  const secret = Buffer.from(base64, "base64");
  if (secret.length >= secretBytesMin) return ok({ url, secret, timeoutMs });
  return err(
    `set KEYHOLD_WEBHOOK_SECRET to whsec_ and at least ${secretBytesMin} bytes in base64, or to @FILE. To make one: echo whsec_$(openssl rand -base64 32)`,
  );
}

/** Most programs need only the proxy's variable, so users expect that here too. */
export function unusedProxyWarning(url: URL, env: Environment): string | undefined {
  const name = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const isSet = Boolean(env[name] || env[name.toLowerCase()]);
  if (!isSet || isLoopback(url) || proxyVariablesFor(url.href) !== undefined) return undefined;
  return `Warning: ${name} is not used. That needs NODE_USE_ENV_PROXY=1.`;
}

function readVariable(env: Environment, name: string): Result<string, string> {
  const given = env[name] ?? "";
  try {
    return ok((given.startsWith("@") ? readTextSync(given.slice(1)) : given).trim());
  } catch (error) {
    return err(`cannot read the file that ${name} names (${codeOf(error)})`);
  }
}

/** Makes one attempt. Only a 2xx status is a success, and a redirect is not followed. */
export async function post(
  { url, secret, timeoutMs }: Webhook,
  { id, body }: { readonly id: string; readonly body: string },
  stop: AbortSignal,
): Promise<Result<void, FailedAttempt & { readonly status?: number }>> {
  const timestamp = Math.floor(Date.now() / 1000);
  const signature =
    secret && createHmac("sha256", secret).update(`${id}.${timestamp}.${body}`).digest("base64");
  const headers = {
    "content-type": "application/json",
    "webhook-id": id,
    "webhook-timestamp": String(timestamp),
    ...(signature && { "webhook-signature": `v1,${signature}` }),
  };

  let response: HttpResponse;
  try {
    response = await send({ url, method: "POST", headers, body, timeoutMs, signal: stop });
  } catch (error) {
    if (!(error instanceof HttpFailure)) throw error;
    return err({ detail: error.reason });
  }

  // The status decides, so a body that never ends delays nothing.
  response.close();
  const { status } = response;
  if (status >= 200 && status < 300) return ok(undefined);
  const hint = status >= 300 && status < 400 ? ", and redirects are not followed" : "";
  return err({
    detail: `the receiver responded with status ${status}${hint}`,
    status,
    retryAfterMs: retryAfterMsOf(response.headers, Date.now()),
  });
}

/**
 * Discord sends `Retry-After` in milliseconds if the URL names no API version, as its webhook URLs
 * do not. Its own header is in seconds in every version.
 */
export function retryAfterMsOf(headers: HttpResponse["headers"], nowMs: number): number {
  const after = String(headers["x-ratelimit-reset-after"] ?? headers["retry-after"] ?? "");
  const ms = /^\d+(\.\d+)?$/.test(after) ? Number(after) * 1000 : Date.parse(after) - nowMs;
  return Math.min(retryAfterMsMax, Math.max(0, ms || 0));
}

/** An error's message may name the host or the path, but its code does not. */
function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return "unknown error";
  return "code" in error ? String(error.code) : error.name;
}
