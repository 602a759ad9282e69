// Every kind of invalid token, for requests and sockets.
import { expect } from "vitest";
import { digestOf, thisNode, tokenText } from "../../../src/core/service/service.ts";
import { newProvider, provider } from "../../src/node/security/jwt/provider.ts";
import { type GuardedApi, sendAs } from "./guarded-api.ts";
import { samples } from "./samples.ts";

const secret = "s".repeat(43);

/** Returns `token`, after checking that a valid JWT for the same subject would be an admin's. */
async function besideValid({ on, admin }: GuardedApi, token: string): Promise<string> {
  await sendAs(on, admin, {
    method: "PUT",
    path: "/v1/identity/principals/jwt:ann",
    body: { roles: ["admin"] },
  });
  expect((await sendAs(on, provider.tokenOf(), samples.getSelf)).body).toMatchObject({
    principal: "jwt:ann",
  });
  return token;
}

/** The tokens by description. Null means no token. */
export const voidTokens: Readonly<Record<string, (api: GuardedApi) => Promise<string | null>>> = {
  none: async () => null,
  "no token at all": async () => "khk",
  "the wrong secret": async () => tokenText("first", "t".repeat(43)),
  "a token of another cluster": async () => tokenText("elsewhere", secret),
  "an expired one": async ({ on }) => {
    const body = {
      kind: "tokenCreate",
      id: "expired",
      principal: "admin",
      digest: digestOf(secret),
      expiresAtMs: 1,
      label: null,
    } as const;
    expect(
      await on.service.execute<"tokenCreate">(body, {
        caller: thisNode,
        requestId: null,
        timeoutMs: 10_000,
      }),
    ).toMatchObject({ ok: true });
    return tokenText("expired", secret);
  },
  "a revoked one": async (api) => {
    const token = await api.principal([], "revoked");
    expect((await sendAs(api.on, token, samples.getSelf)).status).toBe(200);
    expect(
      (await sendAs(api.on, api.admin, { method: "DELETE", path: "/v1/identity/tokens/revoked" }))
        .status,
    ).toBe(200);
    return token;
  },
  "a forged JWT": (api) => besideValid(api, newProvider("one").tokenOf()),
  "an expired JWT": (api) => besideValid(api, provider.tokenOf({ exp: 1 })),
  "a JWT for another service": (api) => besideValid(api, provider.tokenOf({ aud: "billing" })),
  "a JWT whose subject is called like the admin": async () => provider.tokenOf({ sub: "admin" }),
};
