// The open routes that the console and `keyhold login` use before they have a token. They follow
// OAuth (RFC 6749) in their requests and errors.
import { err, ok } from "../../../src/core/base/result.ts";
import { LogThrottle } from "../../../src/core/flow/log-throttle.ts";
import type { Problem } from "../../contract/problem.ts";
import type { Reply } from "../../contract/reply.ts";
import type { Diagnostics, RouteContext } from "../../http/context.ts";
import { jsonHeaders } from "../../http/responder.ts";
import type { Router } from "../router.ts";

type Context = Pick<Diagnostics, "logger"> & Pick<RouteContext, "ports">;

const rawBody = { bytesMax: 16 * 1024, what: "The form", hint: "Send one code or token." };
/**
 * The fields of each grant. The node adds the client secret, so it passes on nothing else: other
 * grants would let anyone act as the client or try passwords, and other fields could ask for tokens
 * of other services. The verifier binds a code to the client that started the sign-in.
 */
const grants: ReadonlyMap<string | null, readonly string[]> = new Map([
  ["authorization_code", ["grant_type", "code", "redirect_uri", "code_verifier"]],
  ["refresh_token", ["grant_type", "refresh_token"]],
]);
const isOff: Problem = {
  code: "not_found",
  detail: "This node has no single sign-on. KEYHOLD_OIDC_SCOPES turns it on.",
};

export function bindSignOnRoutes(router: Router, { logger, ports }: Context): void {
  const { signOn, clock } = ports;
  const logThrottle = new LogThrottle({ quietMs: 10_000, keysMax: 32 });
  const unavailable = (why: string): Reply => {
    const suppressed = logThrottle.note(why, clock.monotonicMs());
    if (suppressed !== undefined)
      logger.warn({ why, suppressed }, "cannot use the identity provider for sign-on");
    const description = `the node cannot use the identity provider: ${why}`;
    return reply(503, { error: "temporarily_unavailable", error_description: description });
  };

  router.bind(
    "getSignOn",
    async () => {
      if (signOn === undefined) return err(isOff);
      const found = await signOn.settings();
      return ok(found.ok ? reply(200, found.value) : unavailable(found.error));
    },
    { backpressure: "none" },
  );

  for (const [id, endpoint] of [
    ["getSignOnTokens", "token"],
    ["revokeSignOnToken", "revocation"],
  ] as const)
    router.bind(
      id,
      async ({ bytes, request }) => {
        if (signOn === undefined) return err(isOff);
        const given = new URLSearchParams(bytes.toString());
        const fields = endpoint === "token" ? grants.get(given.get("grant_type")) : ["token"];
        if (fields === undefined) return ok(reply(400, { error: "unsupported_grant_type" }));
        const form = new URLSearchParams();
        for (const name of fields) {
          const value = given.get(name);
          if (!value)
            return ok(
              reply(400, { error: "invalid_request", error_description: `${name} is missing` }),
            );
          form.set(name, value);
        }

        const relayed = await signOn.relay(endpoint, form, request.socket.remoteAddress ?? "");
        return ok(
          relayed.ok ? { ...relayed.value, headers: jsonHeaders } : unavailable(relayed.error),
        );
      },
      { rawBody },
    );
}

function reply(status: number, body: object): Reply {
  return { status, headers: jsonHeaders, body: JSON.stringify(body) };
}
