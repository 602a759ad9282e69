/**
 * This file is the identity part of the client: who the caller is and what it may do, and roles, principals and tokens for those who manage them.
 */

import type * as wire from "../generated/types.ts";
import type { Answered } from "./calls.ts";
import { type CallOptions, present, type WriteOptions } from "./options.ts";
import { ok } from "./result.ts";
import type { Call, Transport } from "./transport.ts";

type IdentityOperation =
  | "getSelf"
  | "getPermission"
  | "listRoles"
  | "putRole"
  | "deleteRole"
  | "listPrincipals"
  | "putPrincipal"
  | "limitPrincipal"
  | "deletePrincipal"
  | "listTokens"
  | "createToken"
  | "revokeToken"
  | "listAudit";

/** Options of a list, which comes in pages. */
export type IdentityListOptions = CallOptions & { readonly limit?: number; readonly cursor?: string };
/** Which records of the audit trail: of one principal, of one action, and with numbers above `after`. */
export type AuditOptions = IdentityListOptions & {
  readonly principal?: string;
  readonly action?: wire.AuditAction;
  readonly after?: number;
};
/** Something to be done: to one key or lock (`name`), to all that begin alike (`prefix`), or to everything of its kind. */
export type Deed = {
  readonly verb: wire.Grant["verbs"][number];
  readonly kind: wire.Grant["kind"];
  readonly name?: string;
  readonly prefix?: string;
};

/** Who may do what. All but the first two take the right to read or manage identity. */
export type IdentityClient = {
  /**
   * The principal that the client's token belongs to, with its roles and what they grant; `principal` is null on a node that asks for no token.
   *
   * @example
   * ```ts
   * const self = await client.identity.whoami();
   * if (self.ok) console.log(self.value.principal, self.value.roles);
   * ```
   */
  readonly whoami: (options?: CallOptions) => Answered<"getSelf">;
  /**
   * Whether the caller may do something, without doing it.
   *
   * @example
   * ```ts
   * const answer = await client.identity.can({ verb: "write", kind: "config", name: "payments/pool" });
   * if (answer.ok && !answer.value.allowed) console.log("read only");
   * ```
   */
  readonly can: (deed: Deed, options?: CallOptions) => Answered<"getPermission">;
  /**
   * One page of the roles, with what they grant.
   *
   * @example
   * ```ts
   * const page = await client.identity.roles();
   * if (page.ok) for (const role of page.value.items) console.log(role.name, role.grants);
   * ```
   */
  readonly roles: (options?: IdentityListOptions) => Answered<"listRoles">;
  /**
   * Makes a role, or replaces what it grants, at once and for everybody who has it.
   *
   * @example
   * ```ts
   * await client.identity.putRole("billing", [{ kind: "config", verbs: ["read"], prefix: "billing/" }]);
   * ```
   */
  readonly putRole: (name: string, grants: readonly wire.Grant[], options?: WriteOptions) => Answered<"putRole">;
  /**
   * Deletes a role. `role_in_use` names a principal that still has it.
   *
   * @example
   * ```ts
   * await client.identity.deleteRole("billing");
   * ```
   */
  readonly deleteRole: (name: string, options?: WriteOptions) => Answered<"deleteRole">;
  /**
   * One page of the principals, with their roles.
   *
   * @example
   * ```ts
   * const page = await client.identity.principals();
   * if (page.ok) for (const { name, roles } of page.value.items) console.log(name, roles);
   * ```
   */
  readonly principals: (options?: IdentityListOptions) => Answered<"listPrincipals">;
  /**
   * Makes a principal, or replaces its roles.
   *
   * @example
   * ```ts
   * await client.identity.putPrincipal("invoices", ["billing"]);
   * ```
   */
  readonly putPrincipal: (name: string, roles: readonly string[], options?: WriteOptions) => Answered<"putPrincipal">;
  /**
   * Says how many leases a principal may have, those of its locks and waits among them; null: any number. One more is `limit_reached`.
   *
   * @example
   * ```ts
   * await client.identity.limitPrincipal("invoices", { leasesMax: 100 });
   * ```
   */
  readonly limitPrincipal: (
    name: string,
    limits: { readonly leasesMax: number | null },
    options?: WriteOptions,
  ) => Answered<"limitPrincipal">;
  /**
   * Deletes a principal with its tokens. What it holds stays until its leases end.
   *
   * @example
   * ```ts
   * await client.identity.deletePrincipal("invoices");
   * ```
   */
  readonly deletePrincipal: (name: string, options?: WriteOptions) => Answered<"deletePrincipal">;
  /**
   * One page of the tokens: never with their secrets, which nobody keeps.
   *
   * @example
   * ```ts
   * const page = await client.identity.tokens();
   * if (page.ok) for (const token of page.value.items) console.log(token.id, token.principal, token.expiresAt);
   * ```
   */
  readonly tokens: (options?: IdentityListOptions) => Answered<"listTokens">;
  /**
   * A new token for a principal. The answer is the only place where it is ever shown. Its older ones go on to count, until they are revoked.
   * `request_mismatch` when that answer was lost: it names the token, whose secret nobody has. Revoke it, and create another one.
   *
   * @example
   * ```ts
   * const made = await client.identity.createToken({ principal: "invoices", expiresInMs: 30 * 24 * 60 * 60 * 1000 });
   * if (made.ok) console.log(made.value.token);
   * ```
   */
  readonly createToken: (
    token: { readonly principal: string; readonly expiresInMs?: number; readonly label?: string },
    options?: WriteOptions,
  ) => Answered<"createToken">;
  /**
   * Ends a token, by its id. After the answer no node takes a write with it, and its watches end.
   *
   * @example
   * ```ts
   * await client.identity.revokeToken("3f9c2d71a0b54e88");
   * ```
   */
  readonly revokeToken: (id: string, options?: WriteOptions) => Answered<"revokeToken">;
  /**
   * One page of the audit trail, the newest record first: who changed identity and members, and who broke locks. Takes the right `audit:read`.
   *
   * @example
   * ```ts
   * const page = await client.identity.audit({ action: "tokenCreated" });
   * if (page.ok) for (const { at, principal, target } of page.value.items) console.log(at, principal, target);
   * ```
   */
  readonly audit: (options?: AuditOptions) => Answered<"listAudit">;
};

const identity = "/v1/identity";
const pageOf = ({ limit, cursor }: IdentityListOptions = {}) => ({ query: present({ limit, cursor }) });

/** How operations are called: those that change something by a name of their own. */
function createCall(transport: Transport) {
  return async <Operation extends IdentityOperation>(
    operation: Operation,
    send: Call<Operation>["send"],
    options: WriteOptions = {},
  ): Answered<Operation> => {
    const { timeoutMs, signal } = options;
    const mutates = !/^(get|list)/.test(operation);
    const name = mutates ? { name: transport.nameRequest(options) } : {};
    const reply = await transport.call({ operation, send, mutates, ...name, timeoutMs, signal });
    return reply.ok ? ok(reply.value.data) : reply;
  };
}

/** Makes the identity part of a client. */
export function createIdentityClient(transport: Transport): IdentityClient {
  const { rest } = transport;
  const call = createCall(transport);
  return {
    whoami: (options) => call("getSelf", (target) => rest.GET(`${identity}/self`, { ...target }), options),
    can: ({ verb, kind, name, prefix }, options) =>
      call(
        "getPermission",
        (target) =>
          rest.GET(`${identity}/permission`, { ...target, params: { query: { verb, kind, ...present({ name, prefix }) } } }),
        options,
      ),
    roles: (options) =>
      call("listRoles", (target) => rest.GET(`${identity}/roles`, { ...target, params: pageOf(options) }), options),
    putRole: (role, grants, options) =>
      call(
        "putRole",
        (target) =>
          rest.PUT(`${identity}/roles/{role}`, { ...target, params: { path: { role } }, body: { grants: [...grants] } }),
        options,
      ),
    deleteRole: (role, options) =>
      call("deleteRole", (target) => rest.DELETE(`${identity}/roles/{role}`, { ...target, params: { path: { role } } }), options),
    principals: (options) =>
      call("listPrincipals", (target) => rest.GET(`${identity}/principals`, { ...target, params: pageOf(options) }), options),
    putPrincipal: (principal, roles, options) =>
      call(
        "putPrincipal",
        (target) =>
          rest.PUT(`${identity}/principals/{principal}`, {
            ...target,
            params: { path: { principal } },
            body: { roles: [...roles] },
          }),
        options,
      ),
    limitPrincipal: (principal, limits, options) =>
      call(
        "limitPrincipal",
        (target) =>
          rest.PUT(`${identity}/principals/{principal}/limits`, { ...target, params: { path: { principal } }, body: limits }),
        options,
      ),
    deletePrincipal: (principal, options) =>
      call(
        "deletePrincipal",
        (target) => rest.DELETE(`${identity}/principals/{principal}`, { ...target, params: { path: { principal } } }),
        options,
      ),
    tokens: (options) =>
      call("listTokens", (target) => rest.GET(`${identity}/tokens`, { ...target, params: pageOf(options) }), options),
    createToken: ({ principal, expiresInMs, label }, options) =>
      call(
        "createToken",
        (target) => rest.POST(`${identity}/tokens`, { ...target, body: { principal, ...present({ expiresInMs, label }) } }),
        options,
      ),
    revokeToken: (token, options) =>
      call(
        "revokeToken",
        (target) => rest.DELETE(`${identity}/tokens/{token}`, { ...target, params: { path: { token } } }),
        options,
      ),
    audit: ({ limit, cursor, principal, action, after, ...options } = {}) => {
      const query = present({ limit, cursor, principal, action, after });
      return call("listAudit", (target) => rest.GET("/v1/audit", { ...target, params: { query } }), options);
    },
  };
}
