/**
 * This file writes and reads what commands hold of identity: who asks, and what is granted to whom.
 */

import { type ByteReader, type ByteWriter, putFlag, takeFlag } from "../base/byte-cursor.ts";
import type { Origin } from "../machine/audit.ts";
import { type Credential, type Grant, type PrincipalCaller, resourceKinds, verbs } from "../machine/caller.ts";
import type { CommandBody } from "../machine/command.ts";
import {
  anyCount,
  MalformedCommand,
  nodeId,
  putBounded,
  putBoundedText,
  putKind,
  putName,
  putTextOrNull,
  takeBounded,
  takeBoundedText,
  takeKind,
  takeName,
  takeTextOrNull,
} from "../machine/commands/fields.ts";
import {
  addressBytesMax,
  grantsPerRoleMax,
  identityNameBytesMax,
  labelBytesMax,
  leasesMax,
  nameBytesMax,
  requestIdBytesMax,
  rolesPerPrincipalMax,
} from "../machine/limits.ts";

// The place in a list is what is written: append only.
const credentialKinds = ["token", "certificate", "jwt"] as const satisfies readonly Credential["kind"][];

const label = { min: 0, max: labelBytesMax };
/** A part of a name, which may be empty. */
const prefix = { min: 0, max: nameBytesMax };
/** SHA-256 as base64url. */
const digest = { min: 43, max: 43 };
const grantCount = { min: 0, max: grantsPerRoleMax };
const verbCount = { min: 1, max: verbs.length };
const leaseCount = { min: 0, max: leasesMax };
const roleCount = { min: 0, max: rolesPerPrincipalMax };

type IdentityBody = Extract<
  CommandBody,
  {
    readonly kind:
      | "rolePut"
      | "roleDelete"
      | "principalPut"
      | "principalLimit"
      | "principalDelete"
      | "tokenCreate"
      | "tokenRevoke"
      | "identityBegin"
      | "identityRecover";
  }
>;

/** Writes the name of a role or a principal, or the id of a token. */
export function putIdentityName(writer: ByteWriter, name: string, field: string): void {
  putName(writer, name, field, identityNameBytesMax);
}

/** The inverse of `putIdentityName`. */
export function takeIdentityName(reader: ByteReader, field: string): string {
  return takeName(reader, field, identityNameBytesMax);
}

/** Writes by what a caller has proven who it is. */
export function putCredential(writer: ByteWriter, { credential }: PrincipalCaller): void {
  putKind(writer, credential.kind, "caller.credential.kind", credentialKinds);
  if (credential.kind === "token") putIdentityName(writer, credential.id, "caller.credential.id");
}

/** The inverse of `putCredential`. */
export function takeCredential(reader: ByteReader): Credential {
  const kind = takeKind(reader, "caller.credential.kind", credentialKinds);
  return kind === "token" ? { kind, id: takeIdentityName(reader, "caller.credential.id") } : { kind };
}

/** Writes from where a command was sent. */
export function putOrigin(writer: ByteWriter, { address, requestId }: Origin): void {
  putName(writer, address, "origin.address", addressBytesMax);
  putName(writer, requestId, "origin.requestId", requestIdBytesMax);
}

/** The inverse of `putOrigin`. */
export function takeOrigin(reader: ByteReader): Origin {
  const address = takeName(reader, "origin.address", addressBytesMax);
  return { address, requestId: takeName(reader, "origin.requestId", requestIdBytesMax) };
}

/** Writes the fields of a command that changes identity. */
export function putIdentityBody(writer: ByteWriter, body: IdentityBody): void {
  putIdentityName(writer, "name" in body ? body.name : body.id, "name" in body ? "body.name" : "body.id");
  if (body.kind === "rolePut") {
    putBounded(writer, body.grants.length, "body.grants.length", grantCount);
    for (const grant of body.grants) putGrant(writer, grant);
  } else if (body.kind === "principalPut") {
    putBounded(writer, body.roles.length, "body.roles.length", roleCount);
    for (const role of body.roles) putIdentityName(writer, role, "body.roles");
  } else if (body.kind === "principalLimit") {
    putFlag(writer, body.leasesMax !== null);
    if (body.leasesMax !== null) putBounded(writer, body.leasesMax, "body.leasesMax", leaseCount);
  } else if (body.kind === "tokenCreate") {
    putIdentityName(writer, body.principal, "body.principal");
    putBoundedText(writer, body.digest, "body.digest", digest);
    putFlag(writer, body.expiresAtMs !== null);
    if (body.expiresAtMs !== null) putBounded(writer, body.expiresAtMs, "body.expiresAtMs", anyCount);
    putTextOrNull(writer, body.label, "body.label", label);
  } else if (body.kind === "identityBegin") {
    putBoundedText(writer, body.digest, "body.digest", digest);
    putBoundedText(writer, body.label, "body.label", label);
  } else if (body.kind === "identityRecover") {
    putIdentityName(writer, body.principal, "body.principal");
    putBoundedText(writer, body.digest, "body.digest", digest);
    putName(writer, nodeId(body.member), "body.member", nameBytesMax);
  }
}

/** The fields in the order in which they are written. */
export function takeIdentityBody(reader: ByteReader, kind: IdentityBody["kind"]): IdentityBody {
  const name = takeIdentityName(reader, "body.name");
  switch (kind) {
    case "rolePut": {
      const length = takeBounded(reader, "body.grants.length", grantCount);
      return { kind, name, grants: Array.from({ length }, () => takeGrant(reader)) };
    }
    case "principalPut": {
      const length = takeBounded(reader, "body.roles.length", roleCount);
      return { kind, name, roles: Array.from({ length }, () => takeIdentityName(reader, "body.roles")) };
    }
    case "principalLimit":
      return { kind, name, leasesMax: takeFlag(reader) ? takeBounded(reader, "body.leasesMax", leaseCount) : null };
    case "roleDelete":
    case "principalDelete":
      return { kind, name };
    case "tokenCreate": {
      const principal = takeIdentityName(reader, "body.principal");
      const tokenDigest = takeBoundedText(reader, "body.digest", digest);
      const expiresAtMs = takeFlag(reader) ? takeBounded(reader, "body.expiresAtMs", anyCount) : null;
      return { kind, id: name, principal, digest: tokenDigest, expiresAtMs, label: takeTextOrNull(reader, "body.label", label) };
    }
    case "tokenRevoke":
      return { kind, id: name };
    case "identityBegin": {
      const tokenDigest = takeBoundedText(reader, "body.digest", digest);
      return { kind, id: name, digest: tokenDigest, label: takeBoundedText(reader, "body.label", label) };
    }
    case "identityRecover": {
      const principal = takeIdentityName(reader, "body.principal");
      const tokenDigest = takeBoundedText(reader, "body.digest", digest);
      return { kind, id: name, principal, digest: tokenDigest, member: nodeId(takeName(reader, "body.member", nameBytesMax)) };
    }
  }
}

function putGrant(writer: ByteWriter, grant: Grant): void {
  checkScope(grant);
  putKind(writer, grant.kind, "body.grants.kind", resourceKinds);
  putBounded(writer, grant.verbs.length, "body.grants.verbs.length", verbCount);
  for (const verb of grant.verbs) putKind(writer, verb, "body.grants.verbs", verbs);
  putFlag(writer, "exact" in grant);
  if ("exact" in grant) putName(writer, grant.exact, "body.grants.exact", nameBytesMax);
  else putBoundedText(writer, grant.prefix, "body.grants.prefix", prefix);
}

function takeGrant(reader: ByteReader): Grant {
  const kind = takeKind(reader, "body.grants.kind", resourceKinds);
  const length = takeBounded(reader, "body.grants.verbs.length", verbCount);
  const granted = Array.from({ length }, () => takeKind(reader, "body.grants.verbs", verbs));
  const grant: Grant = takeFlag(reader)
    ? { kind, verbs: granted, exact: takeName(reader, "body.grants.exact", nameBytesMax) }
    : { kind, verbs: granted, prefix: takeBoundedText(reader, "body.grants.prefix", prefix) };
  checkScope(grant);
  return grant;
}

/** Only keys and locks have names that a right could be for. */
function checkScope(grant: Grant): void {
  const isNamed = grant.kind === "config" || grant.kind === "lock";
  if (!isNamed && ("exact" in grant || grant.prefix !== "")) throw new MalformedCommand("body.grants", "for all of its kind");
}
