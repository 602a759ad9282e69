/**
 * This file says who asks for something, and what can be granted to them. A principal is a person or a program with a name; it proves
 * with a credential that it is the one.
 */
import { assert } from "../base/assert.ts";
import type { LogIndex } from "../raft/types.ts";

/** What a right allows. `break` and `manage` are for operators: the holds of others, and whatever is administered. */
export type Verb = (typeof verbs)[number];
/** All verbs. The place in the list is what is written: append only. */
export const verbs = ["read", "write", "delete", "acquire", "break", "manage"] as const;

/** What a right is about. Only keys and locks have names of their own; a right to anything else is a right to all of it. */
export type ResourceKind = (typeof resourceKinds)[number];
/** All kinds of things that rights are about. The place in the list is what is written: append only. */
export const resourceKinds = ["config", "lock", "lease", "cluster", "identity", "audit"] as const;

/** One name, or all that begin alike. */
export type Scope = { readonly exact: string } | { readonly prefix: string };
/** The name, or what all of them begin with. */
export function nameOfScope(scope: Scope): string {
  return "exact" in scope ? scope.exact : scope.prefix;
}

/** Something that may be done to everything in its scope. There are no grants that forbid. */
export type Grant = { readonly kind: ResourceKind; readonly verbs: readonly Verb[] } & Scope;
/** Something that is about to be done. */
export type Permission = { readonly kind: ResourceKind; readonly verb: Verb } & Scope;

/** How a principal has proven itself. */
export type Credential =
  | { readonly kind: "token"; readonly id: string }
  /** A client certificate, which names the principal. */
  | { readonly kind: "certificate" }
  /** A token that an identity provider has signed. Its end (Unix time) is known to the node that was asked, and is not in the log. */
  | { readonly kind: "jwt"; readonly expiresAtMs?: number };

/** A principal with its credential. Commands carry it, so that both are looked at again when they are applied. */
export type PrincipalCaller = { readonly kind: "principal"; readonly name: string; readonly credential: Credential };

/** A caller that needs no credential. */
export type TrustedCaller =
  /** Identity is off on this node, which then listens on loopback only. */
  | { readonly kind: "anyone" }
  /** The node itself, for its own work. */
  | { readonly kind: "node" };

/** Who asks. */
export type Caller =
  | TrustedCaller
  | PrincipalCaller
  /** A caller without a credential, which is refused everything. */
  | { readonly kind: "nobody" };

/** The caller when identity is off. */
export const anyone: TrustedCaller = { kind: "anyone" };
/** The node, for its own work. */
export const thisNode: TrustedCaller = { kind: "node" };

/** Whether a caller may do everything. */
export function isTrusted(caller: Caller): caller is TrustedCaller {
  return caller.kind === "anyone" || caller.kind === "node";
}

/** The caller as a command carries it. One without a credential is refused before there is a command. */
export function loggedCaller(caller: Caller): PrincipalCaller | null {
  assert(caller.kind !== "nobody", "a command is proposed for nobody");
  return isTrusted(caller) ? null : caller;
}

/** What a caller may do now; `principal` null: everything. */
export type Rights = { readonly principal: string | null; readonly grants: readonly Grant[] };

/** Of callers that are no principals. */
export const allRights: Rights = { principal: null, grants: [] };

/** Why a caller gets no answer. It says nothing about what exists. */
export type AccessRefusal =
  /** Its credential is unknown, wrong, expired or revoked. */
  | { readonly kind: "unauthenticated" }
  /** `name` is the name, or the beginning of names, that was asked for. */
  | { readonly kind: "permissionDenied"; readonly verb: Verb; readonly resource: ResourceKind; readonly name: string };

/** The role that grants everything. It needs no row, and cannot be changed. */
export const adminRole = "admin";

/** A role as it is stored, under its name. */
export type RoleRecord = { readonly grants: readonly Grant[] };
/** A principal as it is stored, under its name. `leases` is absent while nobody limits them. */
export type PrincipalRecord = { readonly roles: readonly string[]; readonly leases?: LeaseAllowance };
/** How many leases a principal may have, those of its waits among them, and how many it has since the entry that set the limit first. */
export type LeaseAllowance = { readonly max: number; readonly count: number; readonly since: LogIndex };
/** A token as it is stored, under its id. The secret in it is known to its owner alone. */
export type TokenRecord = {
  readonly principal: string;
  /** SHA-256 of the secret, as base64url. */
  readonly digest: string;
  /** Unix time, null: never. */
  readonly expiresAtMs: number | null;
  /** For people: where it is used. */
  readonly label: string | null;
  /** Unix time of the leader that created it. */
  readonly createdAtMs: number;
};
