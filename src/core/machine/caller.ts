// Callers and their permissions. A principal is a named person or program that authenticates with a
// credential.
import { assert } from "../base/assert.ts";
import type { LogIndex } from "../raft/types.ts";

/**
 * An action. `break` and `manage` are for operators: they cover the holds of other principals,
 * administration, and purging the history of keys. `override` lets a write skip a required
 * approval.
 */
export type Verb = (typeof verbs)[number];
/** The position in this list is stored on disk: append only. */
export const verbs = ["read", "write", "delete", "acquire", "break", "manage", "override"] as const;

/** Only keys and locks have names. A grant on any other kind of resource covers all of it. */
export type ResourceKind = (typeof resourceKinds)[number];
/** The position in this list is stored on disk: append only. */
export const resourceKinds = ["config", "lock", "lease", "cluster", "identity", "audit"] as const;

/** One name, or all names with a prefix. */
export type Scope = { readonly exact: string } | { readonly prefix: string };
export function nameOfScope(scope: Scope): string {
  return "exact" in scope ? scope.exact : scope.prefix;
}

/** Allows its verbs on everything in its scope. There are no deny rules. */
export type Grant = { readonly kind: ResourceKind; readonly verbs: readonly Verb[] } & Scope;
/** What an operation requires: one verb on one scope. */
export type Permission = { readonly kind: ResourceKind; readonly verb: Verb } & Scope;

/** How a principal has authenticated. */
export type Credential =
  | { readonly kind: "token"; readonly id: string }
  /** A client certificate, which names the principal. */
  | { readonly kind: "certificate" }
  /**
   * A token signed by an identity provider. Its expiry (Unix time) is known to the receiving node,
   * and is not in the log.
   */
  | { readonly kind: "jwt"; readonly expiresAtMs?: number }
  /** A JWT with single sign-on. Its principal need not be stored if one of its groups is. */
  | ({ readonly kind: "signOn"; readonly expiresAtMs?: number } & Person);

/** What an identity provider says about a person. Commands carry it, so that apply needs no JWT. */
export type Person = {
  /** Principals that start with `groupPrefix`. The person has the roles of each. */
  readonly groups: readonly string[];
  /** An email address or a user name. It can change or pass to another person. */
  readonly displayName: string | null;
};

/** The principal `group:ops` holds the roles of the identity provider's group `ops`. */
export const groupPrefix = "group:";

/** Commands carry the principal and its credential, so that apply can check both again. */
export type PrincipalCaller = {
  readonly kind: "principal";
  readonly name: string;
  readonly credential: Credential;
};

/** A caller that needs no credential. */
export type TrustedCaller =
  /** Authentication is off on this node. */
  | { readonly kind: "anyone" }
  /** The node itself, for its own work. */
  | { readonly kind: "node" };

export type Caller =
  | TrustedCaller
  | PrincipalCaller
  /** A caller without a credential. Everything is denied. */
  | { readonly kind: "anonymous" };

/** The caller when authentication is off. */
export const anyone: TrustedCaller = { kind: "anyone" };
export const thisNode: TrustedCaller = { kind: "node" };

export function isTrusted(caller: Caller): caller is TrustedCaller {
  return caller.kind === "anyone" || caller.kind === "node";
}

/**
 * The caller as a command carries it. An unauthenticated caller is rejected before a command
 * exists.
 */
export function loggedCaller(caller: Caller): PrincipalCaller | null {
  assert(caller.kind !== "anonymous", "a command is proposed for an anonymous caller");
  return isTrusted(caller) ? null : caller;
}

/** A caller's current grants. If `principal` is null, everything is allowed. */
export type Permissions = {
  readonly principal: string | null;
  readonly grants: readonly Grant[];
  readonly displayName?: string | null;
};

/**
 * How history and the audit log name a caller: by its principal, or as `ann@example.org (jwt:1207)`
 * if it has a display name. Compare authors only through `principalOf`.
 */
export function authorOf({ principal, displayName }: Omit<Permissions, "grants">): string | null {
  return typeof displayName === "string" ? `${displayName} (${principal})` : principal;
}

/** The principal in an author. Neither a principal nor a display name has a space or a bracket. */
export function principalOf(author: string | null): string | null {
  return / \((\S+)\)$/.exec(author ?? "")?.[1] ?? author;
}

/** The name to show for an author: its display name, if it has one. It is not unique. */
export function nameOf(author: string): string {
  return /^(\S+) \(\S+\)$/.exec(author)?.[1] ?? author;
}

/**
 * Whether a filter's `text` selects `author`: it is the whole author, the principal, the subject
 * after the principal's first colon, or the display name in any case. Never use it for a
 * permission.
 */
export function isNamed(author: string | null, text: string): boolean {
  if (author === null) return false;
  const principal = principalOf(author) ?? author;
  if ([author, principal, principal.slice(principal.indexOf(":") + 1)].includes(text)) return true;
  const name = nameOf(author);
  return name !== author && name.toLowerCase() === text.toLowerCase();
}

/** The permissions of trusted callers. */
export const allPermissions: Permissions = { principal: null, grants: [] };

/** Why a caller is denied. It reveals nothing about what exists. */
export type AccessError =
  /**
   * Its credential is unknown, wrong, expired or revoked. A node adds `expiredAtMs` (Unix time) only
   * for a credential that it has verified.
   */
  | { readonly kind: "unauthenticated"; readonly expiredAtMs?: number }
  /** `name` is the requested name or prefix. */
  | {
      readonly kind: "permissionDenied";
      readonly verb: Verb;
      readonly resource: ResourceKind;
      readonly name: string;
    };

/** The role that grants everything. It needs no row, and cannot be changed. */
export const adminRole = "admin";

/** A role as it is stored, under its name. */
export type RoleRecord = { readonly grants: readonly Grant[] };
/** A principal as it is stored, under its name. `leases` is absent unless they are limited. */
export type PrincipalRecord = {
  readonly roles: readonly string[];
  readonly leases?: LeaseAllowance;
};
/**
 * A principal's lease limit, which includes the leases of its waiters. `count` started at the entry
 * `since`.
 */
export type LeaseAllowance = {
  readonly max: number;
  readonly count: number;
  readonly since: LogIndex;
};
/** A token as it is stored, under its id. Only its owner knows the secret. */
export type TokenRecord = {
  readonly principal: string;
  /** SHA-256 of the secret, as base64url. */
  readonly digest: string;
  /** Unix time, or null if it never expires. */
  readonly expiresAtMs: number | null;
  /** A description of where it is used. */
  readonly label: string | null;
  /** Unix time of the leader that created it. */
  readonly createdAtMs: number;
};
