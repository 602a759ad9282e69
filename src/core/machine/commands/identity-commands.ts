// Changes to roles, principals and tokens have no revision, and watches do not report them. None
// may remove the last valid token of a principal with the role `admin`.

import { violated } from "../../base/assert.ts";
import { err, ok } from "../../base/result.ts";
import { putFlag, takeFlag } from "../../bytes/cursor.ts";
import type { AuditEvent } from "../audit.ts";
import { adminRole, type Grant, resourceKinds, verbs } from "../caller.ts";
import type { BodyOf, CommandError, IdentityWritten, OutcomeOf } from "../command.ts";
import { type Difference, grantsDifference, isUnchanged, rolesDifference } from "../grants.ts";
import { audit } from "../identity/audit-trail.ts";
import { noteAccessChange } from "../identity/ended-access.ts";
import { noteAdmin } from "../identity/first-admin.ts";
import { all } from "../identity/permissions.ts";
import {
  auditedListBytesMax,
  grantsPerRoleMax,
  labelBytesMax,
  leasesMax,
  nameBytesMax,
  principalsMax,
  rolesMax,
  rolesPerPrincipalMax,
  tokensMax,
} from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { compareKeys, type IdentityTable } from "../state/tables.ts";
import { rowBytes, textBytes } from "../state/usage.ts";
import { identityComparisonSinceVersion } from "../versions.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";
import { movesNothing } from "./moved-bytes.ts";

const kindField = field.oneOf(resourceKinds, "kind");
const verbsField = field.list(field.oneOf(verbs), 1, verbs.length);
const prefixField = field.text(0, nameBytesMax);
const grantField = field.refined<Grant>(
  {
    write(writer, grant) {
      kindField.write(writer, grant.kind);
      verbsField.write(writer, grant.verbs);
      putFlag(writer, "exact" in grant);
      if ("exact" in grant) field.name.write(writer, grant.exact);
      else prefixField.write(writer, grant.prefix);
    },
    read: (reader) => ({
      kind: kindField.read(reader),
      verbs: verbsField.read(reader),
      ...(takeFlag(reader)
        ? { exact: field.name.read(reader) }
        : { prefix: prefixField.read(reader) }),
    }),
  },
  // Only keys and locks have names to which a grant can be limited.
  (grant) =>
    grant.kind === "config" || grant.kind === "lock" || ("prefix" in grant && grant.prefix === ""),
  "for all of its kind",
);

const common = {
  permissions: () => all("identity", "manage"),
  audited: true,
  movedBytes: movesNothing,
} as const;
const { identityName } = field;
const grantsField = field.list(grantField, 0, grantsPerRoleMax);
const rolesField = field.list(identityName, 0, rolesPerPrincipalMax);

function taggedExpected<Items>(codec: field.Codec<Items>) {
  return { tag: 1, codec: field.nullable(codec) };
}

export const identityCommands = {
  rolePut: {
    ...common,
    tag: 10,
    fields: field.fields({ name: identityName, grants: grantsField }),
    taggedFields: field.taggedFields({ expected: taggedExpected(grantsField) }),
    apply: rolePut,
  },
  roleDelete: {
    ...common,
    tag: 11,
    fields: field.fields({ name: identityName }),
    apply: roleDelete,
  },
  principalPut: {
    ...common,
    tag: 12,
    fields: field.fields({ name: identityName, roles: rolesField }),
    taggedFields: field.taggedFields({ expected: taggedExpected(rolesField) }),
    apply: principalPut,
  },
  principalLimit: {
    ...common,
    tag: 21,
    fields: field.fields({
      name: identityName,
      leasesMax: field.nullable(field.integer(0, leasesMax)),
    }),
    apply: principalLimit,
  },
  principalDelete: {
    ...common,
    tag: 13,
    fields: field.fields({ name: identityName }),
    apply: principalDelete,
  },
  tokenCreate: {
    ...common,
    tag: 14,
    fields: field.fields({
      id: identityName,
      principal: identityName,
      digest: field.digest,
      expiresAtMs: field.nullable(field.integer()),
      label: field.label,
    }),
    taggedFields: field.taggedFields({ expected: taggedExpected(rolesField) }),
    apply: tokenCreate,
  },
  tokenRevoke: {
    ...common,
    tag: 15,
    fields: field.fields({ id: identityName }),
    apply: tokenRevoke,
  },
  identityBegin: {
    ...common,
    tag: 16,
    fields: field.fields({
      id: identityName,
      digest: field.digest,
      label: field.text(0, labelBytesMax),
    }),
    apply: identityBegin,
  },
} satisfies Partial<Definitions>;

type Written = OutcomeOf<"rolePut">;

/** The principal that the first token belongs to. */
const firstAdmin = "admin";

/** New grants take effect at once for every principal with the role. */
function rolePut(draft: Draft, { name, grants, expected }: BodyOf<"rolePut">): Written {
  if (name === adminRole) return err({ kind: "roleFixed", role: name });
  const current = draft.tables.get("roles", name)?.grants;
  const mismatch = checkExpected(name, { current, expected }, grantsDifference);
  if (mismatch !== undefined) return err(mismatch);
  const created = current === undefined;
  const full = created ? checkCount(draft, "roles", rolesMax) : undefined;
  if (full !== undefined) return err(full);
  draft.tables.put("roles", name, { grants });
  const difference = audited(draft, grantsDifference(current ?? [], grants));
  return changed(draft, { created }, { action: "rolePut", target: name, about: [], ...difference });
}

/** Fails while a principal has the role. */
function roleDelete(draft: Draft, { name }: BodyOf<"roleDelete">): Written {
  if (name === adminRole) return err({ kind: "roleFixed", role: name });
  const role = draft.tables.get("roles", name);
  if (role === undefined) return err({ kind: "roleNotFound", role: name });
  const principal = draft.tables.identities.firstWithRole(name);
  if (principal !== undefined) return err({ kind: "roleInUse", role: name, principal });
  draft.tables.delete("roles", name);
  const difference = audited(draft, grantsDifference(role.grants, []));
  return changed(
    draft,
    { created: false },
    { action: "roleDeleted", target: name, about: [], ...difference },
  );
}

function principalPut(draft: Draft, { name, roles, expected }: BodyOf<"principalPut">): Written {
  const { tables } = draft;
  const missing = roles.find(
    (role) => role !== adminRole && tables.get("roles", role) === undefined,
  );
  if (missing !== undefined) return err({ kind: "roleNotFound", role: missing });
  const current = tables.get("principals", name);
  const mismatch = checkExpected(name, { current: current?.roles, expected }, rolesDifference);
  if (mismatch !== undefined) return err(mismatch);
  const created = current === undefined;
  const full = created ? checkCount(draft, "principals", principalsMax) : undefined;
  if (full !== undefined) return err(full);
  if (!roles.includes(adminRole) && removesLastAdmin(draft, { principal: name }))
    return err({ kind: "lastAdmin" });
  tables.put("principals", name, { ...current, roles });
  const difference = audited(draft, rolesDifference(current?.roles ?? [], roles));
  return changed(
    draft,
    { created },
    { action: "principalPut", target: name, about: roles, ...difference },
  );
}

function principalLimit(draft: Draft, { name, leasesMax: max }: BodyOf<"principalLimit">): Written {
  const { tables, meta } = draft;
  const principal = tables.get("principals", name);
  if (principal === undefined) return err({ kind: "principalNotFound", principal: name });
  const { roles, leases = { count: 0, since: meta.appliedIndex } } = principal;
  tables.put("principals", name, max === null ? { roles } : { roles, leases: { ...leases, max } });
  const about = max === null ? [] : [String(max)];
  return changed(draft, { created: false }, { action: "principalLimited", target: name, about });
}

/** Also deletes the principal's tokens, and ends what it has begun (`ended-access.ts`). */
function principalDelete(draft: Draft, { name }: BodyOf<"principalDelete">): Written {
  const { tables } = draft;
  const principal = tables.get("principals", name);
  if (principal === undefined) return err({ kind: "principalNotFound", principal: name });
  if (removesLastAdmin(draft, { principal: name })) return err({ kind: "lastAdmin" });
  tables.delete("principals", name);
  dropTokens(draft, tables.identities.tokensOf(name));
  return changed(
    draft,
    { created: false },
    {
      action: "principalDeleted",
      target: name,
      about: [],
      ...audited(draft, rolesDifference(principal.roles, [])),
    },
  );
}

/** The principal's other tokens stay valid, so a token can be rotated without a gap. */
function tokenCreate(draft: Draft, command: BodyOf<"tokenCreate">): Written {
  const { kind: _, id, expected, ...record } = command;
  const { principal } = record;
  const { tables, wallTimeMs } = draft;
  const current = tables.get("principals", principal)?.roles;
  if (current === undefined) return err({ kind: "principalNotFound", principal });
  const mismatch = checkExpected(principal, { current, expected }, rolesDifference);
  if (mismatch !== undefined) return err(mismatch);
  // The id collides with an existing token, which stays.
  if (tables.get("tokens", id) !== undefined) return ok({ created: false });
  if (checkCount(draft, "tokens", tokensMax) !== undefined)
    dropTokens(draft, tables.identities.expiredTokens(wallTimeMs));
  const full = checkCount(draft, "tokens", tokensMax);
  if (full !== undefined) return err(full);
  tables.put("tokens", id, { ...record, createdAtMs: wallTimeMs });
  return changed(
    draft,
    { created: true },
    { action: "tokenCreated", target: id, about: [principal] },
  );
}

function tokenRevoke(draft: Draft, { id }: BodyOf<"tokenRevoke">): Written {
  const token = draft.tables.get("tokens", id);
  if (token === undefined) return err({ kind: "tokenNotFound", tokenId: id });
  if (removesLastAdmin(draft, { principal: token.principal, id }))
    return err({ kind: "lastAdmin" });
  draft.tables.delete("tokens", id);
  return changed(
    draft,
    { created: false },
    { action: "tokenRevoked", target: id, about: [token.principal] },
  );
}

/**
 * If several nodes propose a first admin, the first wins, and the others learn which token is
 * valid.
 */
function identityBegin(draft: Draft, command: BodyOf<"identityBegin">): OutcomeOf<"identityBegin"> {
  const { id, digest, label } = command;
  const { tables, wallTimeMs } = draft;
  const valid = Array.from(tables.identities.adminTokens(wallTimeMs), (token) => token.id);
  const [first] = valid.sort(compareKeys);
  if (first !== undefined)
    return ok({ id: first, label: tables.get("tokens", first)?.label ?? null });
  if (draft.meta.hadAdmin === true) return ok({ id: null, label: null });
  // A principal with this name may exist without being an admin. Its tokens must not become admin
  // tokens.
  dropTokens(draft, tables.identities.tokensOf(firstAdmin));
  tables.put("principals", firstAdmin, { roles: [adminRole] });
  tables.put("tokens", id, {
    principal: firstAdmin,
    digest,
    expiresAtMs: null,
    label,
    createdAtMs: wallTimeMs,
  });
  changed(draft, { created: true }, { action: "adminCreated", target: firstAdmin, about: [label] });
  return ok({ id, label });
}

/** Compare-and-set. It compares contents, because roles and principals have no revision. */
function checkExpected<Items>(
  name: string,
  {
    current,
    expected,
  }: { readonly current: Items | undefined; readonly expected: Items | null | undefined },
  differenceOf: (before: Items, after: Items) => Difference,
): CommandError | undefined {
  if (expected === undefined) return undefined;
  const exists = current !== undefined;
  const isMet =
    expected === null ? !exists : exists && isUnchanged(differenceOf(current, expected));
  return isMet ? undefined : { kind: "identityMismatch", name, exists };
}

/** The fields of an audit record for a difference. */
function audited({ meta }: Draft, { added, removed }: Difference): Partial<Difference> {
  return meta.clusterVersion < identityComparisonSinceVersion
    ? {}
    : { added: shortened(added), removed: shortened(removed) };
}

/** The widest permissions come first, so that many narrow ones cannot hide them. */
function shortened(all: readonly string[]): readonly string[] {
  const items = all.toSorted((a, b) => narrownessOf(a) - narrownessOf(b));
  let bytes = 0;
  for (const [index, item] of items.entries()) {
    bytes += textBytes(item);
    if (bytes > auditedListBytesMax)
      return [...items.slice(0, index), `and ${items.length - index} more`];
  }
  return items;
}

/** Of a permission as `grantText` writes it: least without a name, and most for an exact one. */
function narrownessOf(text: string): number {
  const name = text.split(":").slice(2).join(":");
  return name === "" || name.endsWith("*") ? name.length : Number.MAX_SAFE_INTEGER;
}

function changed(draft: Draft, written: IdentityWritten, event: AuditEvent): Written {
  audit(draft, event);
  draft.meta.identityIndex = draft.meta.appliedIndex;
  noteAdmin(draft);
  noteAccessChange(draft, event);
  return ok(written);
}

/**
 * Whether a valid admin token exists, and none would remain without the principal's token `id`.
 * Without an `id`, all of its tokens are removed.
 */
function removesLastAdmin(
  { tables, wallTimeMs }: Draft,
  { principal, id }: { readonly principal: string; readonly id?: string },
): boolean {
  if (tables.get("principals", principal)?.roles.includes(adminRole) !== true) return false;
  let exists = false;
  for (const token of tables.identities.adminTokens(wallTimeMs)) {
    if (id === undefined ? token.principal !== principal : token.id !== id) return false;
    exists = true;
  }
  return exists;
}

/** Deletes in key order, in which neighboring rows share a seek. */
export function dropTokens({ tables }: Draft, ids: readonly string[]): void {
  const { identities } = tables;
  for (const id of ids.toSorted(compareKeys)) {
    const token = identities.token(id) ?? violated(`token ${id} is not in its index`);
    tables.replace("tokens", id, { record: undefined, growth: -rowBytes("tokens", id, token) });
  }
  tables.walkedRows += ids.length;
}

function checkCount(
  { tables }: Draft,
  table: IdentityTable,
  max: number,
): CommandError | undefined {
  return tables.identities.count(table) < max
    ? undefined
    : { kind: "limitReached", limit: table, max };
}
