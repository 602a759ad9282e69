/**
 * Secondary indexes of roles, principals and tokens, so that a command on them scans no table. They
 * are derived from each table on first use, and are no part of the replicated state: every result
 * is the one that a scan would give.
 */

import { adminRole, type PrincipalRecord, type TokenRecord } from "../caller.ts";
import { detached } from "../text.ts";
import { keyAfter } from "./keys.ts";
import { OrderedMap } from "./ordered-map.ts";
import {
  type IdentityIndex,
  type IdentityTable,
  seekKey,
  type TableName,
  type TableReader,
} from "./tables.ts";

/** Every change of the tables must be reported to `written`. */
export class Identities implements IdentityIndex {
  readonly #tables: TableReader;
  #roles: Set<string> | undefined;
  #principals: Principals | undefined;
  #tokens: Tokens | undefined;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  count(table: IdentityTable): number {
    if (table === "roles") return this.#loadedRoles().size;
    return (table === "tokens" ? this.#loadedTokens() : this.#loadedPrincipals()).rows.size;
  }

  firstWithRole(role: string): string | undefined {
    return this.#loadedPrincipals().byRole.get(role)?.firstKey("");
  }

  token(id: string): TokenRecord | undefined {
    return this.#loadedTokens().rows.get(id);
  }

  tokensOf(principal: string): readonly string[] {
    return [...(this.#loadedTokens().byPrincipal.get(principal) ?? [])];
  }

  expiredTokens(wallTimeMs: number): readonly string[] {
    const rows = this.#loadedTokens().byExpiry.range({ below: expiryKey(wallTimeMs + 1, "") });
    return rows.map(([, id]) => id);
  }

  *adminTokens(wallTimeMs: number): Iterable<{ readonly id: string; readonly principal: string }> {
    const { rows, byPrincipal } = this.#loadedTokens();
    for (const principal of this.#loadedPrincipals().byRole.get(adminRole)?.values() ?? [])
      for (const id of byPrincipal.get(principal) ?? [])
        if (wallTimeMs < (rows.get(id)?.expiresAtMs ?? Number.POSITIVE_INFINITY))
          yield { id, principal };
  }

  /** An undefined `record` is a deletion. */
  written(table: TableName, key: string, record: unknown): void {
    if (table === "tokens") this.#tokens?.set(detached(key), record as TokenRecord | undefined);
    else if (table === "principals")
      this.#principals?.set(detached(key), (record as PrincipalRecord | undefined)?.roles);
    else if (table === "roles" && record === undefined) this.#roles?.delete(key);
    else if (table === "roles") this.#roles?.add(detached(key));
  }

  /** Call it when another state has replaced the current one. */
  forget(): void {
    this.#roles = undefined;
    this.#principals = undefined;
    this.#tokens = undefined;
  }

  /** Reads only keys, because a role's grants can be large. */
  #loadedRoles(): Set<string> {
    if (this.#roles !== undefined) return this.#roles;
    const names = new Set<string>();
    const next = (from: string) => seekKey(this.#tables, "roles", { from });
    for (let name = next(""); name !== undefined; name = next(keyAfter(name))) names.add(name);
    this.#roles = names;
    return names;
  }

  #loadedPrincipals(): Principals {
    this.#principals ??= new Principals(this.#tables);
    return this.#principals;
  }

  #loadedTokens(): Tokens {
    this.#tokens ??= new Tokens(this.#tables);
    return this.#tokens;
  }
}

class Principals {
  /** The roles of each principal. */
  readonly rows = new Map<string, readonly string[]>();
  readonly byRole = new Map<string, OrderedMap<string>>();

  constructor(tables: TableReader) {
    for (const [name, { roles }] of tables.range("principals", {})) this.set(name, roles);
  }

  set(name: string, roles: readonly string[] | undefined): void {
    const before = this.rows.get(name);
    // Each lease of a principal with a lease limit rewrites its row, with the same roles.
    if (before === roles) return;
    for (const role of before ?? []) removeFrom(this.byRole, role, name);
    if (roles === undefined) this.rows.delete(name);
    else this.rows.set(name, roles);
    for (const role of roles ?? []) {
      this.byRole.getOrInsertComputed(role, () => new OrderedMap()).set(name, name);
    }
  }
}

class Tokens {
  readonly rows = new Map<string, TokenRecord>();
  readonly byPrincipal = new Map<string, Set<string>>();
  readonly byExpiry = new OrderedMap<string>();

  constructor(tables: TableReader) {
    for (const [id, token] of tables.range("tokens", {})) this.set(id, token);
  }

  set(id: string, token: TokenRecord | undefined): void {
    const before = this.rows.get(id);
    if (before !== undefined) {
      this.rows.delete(id);
      removeFrom(this.byPrincipal, before.principal, id);
      if (before.expiresAtMs !== null) this.byExpiry.delete(expiryKey(before.expiresAtMs, id));
    }
    if (token === undefined) return;

    const { principal, expiresAtMs } = token;
    this.rows.set(id, token);
    this.byPrincipal.getOrInsertComputed(principal, () => new Set()).add(id);
    if (expiresAtMs !== null) this.byExpiry.set(expiryKey(expiresAtMs, id), id);
  }
}

function removeFrom(
  groups: Map<string, Set<string> | OrderedMap<string>>,
  group: string,
  member: string,
): void {
  const members = groups.get(group);
  members?.delete(member);
  if (members?.size === 0) groups.delete(group);
}

/** Sorts by time. A safe integer has at most 16 digits. */
function expiryKey(timeMs: number, id: string): string {
  return String(Math.floor(timeMs)).padStart(16, "0") + id;
}
