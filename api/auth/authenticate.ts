import type { IncomingMessage } from "node:http";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { anyone, type Caller, type KeyholdService } from "../../src/core/service/service.ts";
import {
  callerClientOf,
  callerNodeOf,
  identityMismatch,
} from "../../src/node/security/tls/certificate-names.ts";
import { type Problem, serviceProblem } from "../contract/problem.ts";
import type { ApiPorts } from "../ports.ts";
import type { JwtConnections } from "./jwt-connections.ts";

/** Whether clients must authenticate. */
export type Authentication = "off" | "required";

export type AuthContext = {
  readonly ports: Pick<ApiPorts, "clock" | "scheduler">;
  readonly service: KeyholdService;
  readonly auth: Authentication;
  /** Undefined if no identity provider is configured. */
  readonly jwts: JwtConnections | undefined;
};

/** Names the client of a forwarded request, if that client authenticated with a certificate. */
const forwardedPrincipal = "keyhold-forwarded-principal";

/**
 * Identifies the caller by its token or JWT. `credentials` has the format of the `Authorization`
 * header. Without credentials, the client certificate of `request` is used. Returns synchronously
 * if authentication is off.
 */
export function authenticateCaller(
  credentials: string | undefined,
  request: Pick<IncomingMessage, "headers" | "socket"> | null,
  { auth, service, jwts, ports }: AuthContext,
  timeoutMs: number,
): Result<Caller, Problem> | Promise<Result<Caller, Problem>> {
  if (auth === "off") return ok(anyone);
  const token = /^bearer +(\S+)$/i.exec(credentials ?? "")?.[1];
  const certified =
    credentials === undefined && request !== null ? certifiedIn(request, service) : undefined;
  const proof = certified === undefined ? (token ?? "") : { certified };
  const identify = async (): Promise<Result<Caller, Problem>> => {
    // A JWT contains dots, and a Keyhold token does not.
    const jwt = token?.includes(".") ? await jwts?.verify(token, request?.socket) : undefined;
    if (jwt?.ok === false) return err(serviceProblem(jwt.error));
    const found = await service.identify(jwt?.value ?? proof, { timeoutMs });
    if (found.ok) return found;
    const isUnknown = jwt !== undefined && found.error.kind === "unauthenticated";
    return err({ ...serviceProblem(found.error), ...(isUnknown && jwts?.explain(jwt.value)) });
  };
  const startedMs = ports.clock.monotonicMs();
  return identify().then((result) => {
    // During a long wait, thousands of requests with the same new token may have gathered. They
    // continue through the scheduler, so that they do not all run in one event-loop iteration.
    return ports.clock.monotonicMs() - startedMs > 4
      ? ports.scheduler.yield("request").then(() => result)
      : result;
  });
}

/** The headers with which another node can authenticate the caller of `request`. */
export function forwardedCredentials(
  request: IncomingMessage,
  { service }: Pick<AuthContext, "service">,
): Readonly<Record<string, string>> {
  const { authorization } = request.headers;
  if (authorization !== undefined) return { authorization };
  const certified = certifiedIn(request, service);
  return certified === undefined ? {} : { [forwardedPrincipal]: certified };
}

/**
 * The principal in the client certificate. Only a member, identified by its own certificate, may
 * name a different principal.
 */
function certifiedIn(
  { headers, socket }: Pick<IncomingMessage, "headers" | "socket">,
  service: KeyholdService,
): string | undefined {
  const forwarded = headers[forwardedPrincipal];
  const node = typeof forwarded === "string" ? callerNodeOf(socket) : undefined;
  const isMember =
    node !== undefined &&
    service
      .status()
      .members.some(
        ({ id, address }) => identityMismatch(node, { id, peerUrl: address.peerUrl }) === undefined,
      );
  return isMember ? String(forwarded) : callerClientOf(socket);
}
