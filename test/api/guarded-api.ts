/**
 * This file starts an API that asks its callers who they are, and makes principals with tokens there.
 */

import { digestOf, type Grant, thisNode, tokenText } from "../../src/service/service.ts";
import { newVerifier } from "../security/jwt/provider.ts";
import { type Answer, type StartOptions, send, startApi, type TestApi } from "./harness.ts";
import type { Sample } from "./samples.ts";

const timeoutMs = 10_000;
const secret = "s".repeat(43);

/** An API with `auth: required`, and an admin. */
export type GuardedApi = {
  readonly on: TestApi;
  /** The token of the first admin. */
  readonly admin: string;
  /** A new principal that is granted just this, under a name of its own; the answer is its token. */
  principal(grants: readonly Grant[], name?: string): Promise<string>;
};

/** Starts it. It is stopped by `on.stop()`. */
export async function startGuardedApi(options: StartOptions = {}): Promise<GuardedApi> {
  const verifier = newVerifier();
  const on = await startApi({ verifyJwt: (token, source) => verifier.verify(token, source), ...options, auth: "required" });
  const run = async (body: Parameters<typeof on.service.execute>[0]): Promise<void> => {
    const done = await on.service.execute(body, { caller: thisNode, requestId: null, timeoutMs });
    if (!done.ok) throw new Error(`${body.kind}: ${done.error.kind}`);
  };
  const digest = digestOf(secret);
  await run({ kind: "identityBegin", id: "first", digest, label: "test" });
  let count = 0;
  return {
    on,
    admin: tokenText("first", secret),
    async principal(grants, name = `p${++count}`) {
      await run({ kind: "rolePut", name, grants });
      await run({ kind: "principalPut", name, roles: [name] });
      await run({ kind: "tokenCreate", id: name, principal: name, digest, expiresAtMs: null, label: null });
      return tokenText(name, secret);
    },
  };
}

/** Sends a request as the owner of `token`; null sends none. */
export function sendAs(api: TestApi, token: string | null, { method, path, body }: Sample): Promise<Answer> {
  const headers = token === null ? {} : { authorization: `Bearer ${token}` };
  return send(api, method, path, body === undefined ? { headers } : { headers, body });
}
