/** Views of roles, principals and tokens. Token digests are never shown. */

import { adminRole, type Caller, type Permissions, type TokenRecord } from "../caller.ts";
import { adminGrants, rolesOf } from "../identity/authorize.ts";
import type { PrincipalView, RoleView, SelfView, TokenView } from "../query.ts";
import { keyAfter } from "../state/keys.ts";
import { isPassed, scan } from "../state/scans.ts";
import { compareKeys, type TableName, type TableReader, type Tables } from "../state/tables.ts";
import type { Candidate } from "./pages.ts";

/** Yields the roles after `after` in name order, including the built-in role. */
export function* roleViews(
  tables: TableReader,
  after: string | null,
): Generator<Candidate<RoleView>, void> {
  const builtIn = {
    cursor: adminRole,
    rowsAhead: 0,
    read: () => ({ name: adminRole, grants: adminGrants }),
  };
  let isShown = isPassed(adminRole, after);
  for (const candidate of views(tables, { table: "roles", after }, (name, record) => ({
    name,
    ...record,
  }))) {
    if (!isShown && compareKeys(candidate.cursor, adminRole) > 0) {
      isShown = true;
      yield builtIn;
    }
    yield candidate;
  }
  if (!isShown) yield builtIn;
}

/** The principals after the one named `after`. */
export function principalViews(
  tables: TableReader,
  after: string | null,
): Generator<Candidate<PrincipalView>, void> {
  return views(tables, { table: "principals", after }, (name, { roles, leases }) =>
    leases === undefined
      ? { name, roles }
      : { name, roles, leases: { max: leases.max, count: leases.count } },
  );
}

/** The tokens after the one with the id `after`. */
export function tokenViews(
  tables: TableReader,
  after: string | null,
): Generator<Candidate<TokenView>, void> {
  return views(tables, { table: "tokens", after }, viewToken);
}

/** The caller's own principal, permissions, roles and token. */
export function viewSelf(
  tables: TableReader,
  caller: Caller,
  { principal, grants }: Permissions,
): SelfView {
  if (caller.kind !== "principal") return { principal, grants, roles: [], token: null };
  const { credential } = caller;
  const token = credential.kind === "token" ? tables.get("tokens", credential.id) : undefined;
  const view =
    credential.kind !== "token" || token === undefined ? null : viewToken(credential.id, token);
  const self = { principal, grants, roles: rolesOf(tables, caller) ?? [], token: view };
  return credential.kind === "signOn" && credential.displayName !== null
    ? { ...self, displayName: credential.displayName }
    : self;
}

function viewToken(id: string, { digest: _, ...shown }: TokenRecord): TokenView {
  return { id, ...shown };
}

function* views<Name extends TableName, Item>(
  tables: TableReader,
  walk: { readonly table: Name; readonly after: string | null },
  view: (name: string, record: Tables[Name]) => Item,
): Generator<Candidate<Item>, void> {
  const from = walk.after === null ? "" : keyAfter(walk.after);
  for (const [name, record] of scan(tables, walk.table, from))
    yield { cursor: name, rowsAhead: 0, read: () => view(name, record) };
}
