import { digestOf, type Grant, thisNode, tokenText } from "../../../src/core/service/service.ts";
import { newVerifier } from "../../src/node/security/jwt/provider.ts";
import { type Answer, type StartOptions, send, startApi, type TestApi } from "./harness.ts";
import type { Sample } from "./samples.ts";

const timeoutMs = 10_000;
const secret = "s".repeat(43);

/** An API that requires authentication, and its admin. */
export type GuardedApi = {
  readonly on: TestApi;
  /** The token of the first admin. */
  readonly admin: string;
  /** Creates a principal with a unique name and exactly these grants, and returns its token. */
  principal(grants: readonly Grant[], name?: string): Promise<string>;
};

/** Stop it with `on.stop()`. */
export async function startGuardedApi(options: StartOptions = {}): Promise<GuardedApi> {
  const verifier = newVerifier();
  const on = await startApi({
    verifyJwt: (token, source) => verifier.verify(token, source),
    ...options,
    auth: "required",
  });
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
      await run({
        kind: "tokenCreate",
        id: name,
        principal: name,
        digest,
        expiresAtMs: null,
        label: null,
      });
      return tokenText(name, secret);
    },
  };
}

/** Sends a request with `token`, or without authentication if it is null. */
export function sendAs(
  api: TestApi,
  token: string | null,
  { method, path, body }: Sample,
): Promise<Answer> {
  const headers = token === null ? {} : { authorization: `Bearer ${token}` };
  return send(api, method, path, body === undefined ? { headers } : { headers, body });
}
