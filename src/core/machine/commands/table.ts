// Encoding, authorization, validation, admission control, version checks and apply all read this
// table. docs/internals/new-operation.md explains how to add a command.

import { assert } from "../../base/assert.ts";
import type { Permission } from "../caller.ts";
import type { CommandBody, CommandKind } from "../command.ts";
import { isRule, type KeyWrite, policyRoot, schemaRoot } from "../rule-keys.ts";
import type { ValidatedDraft } from "../state/draft.ts";
import type { TableReader } from "../state/tables.ts";
import { identityRecover } from "./admin-recovery.ts";
import { changeRequestCommands } from "./change-request-commands.ts";
import { configCommands } from "./config-commands.ts";
import {
  type Applies,
  type Computed,
  type Definitions,
  itemBytes,
  type Properties,
} from "./definition.ts";
import { historyCommands } from "./history-commands.ts";
import { identityCommands } from "./identity-commands.ts";
import { jobCommands } from "./job-commands.ts";
import { jobControls } from "./job-controls.ts";
import { leaseCommands } from "./lease-commands.ts";
import { lockCommands } from "./lock-commands.ts";
import { memberCommands } from "./members.ts";
import { configDeleteRange } from "./range-delete.ts";
import { rolloutCommands } from "./rollout-commands.ts";
import { stateCheck, stateReport } from "./state-check-commands.ts";
import { transaction } from "./transaction.ts";

const definitions: Definitions = {
  ...configCommands,
  configDeleteRange,
  transaction,
  ...rolloutCommands,
  ...changeRequestCommands,
  ...historyCommands,
  stateCheck,
  stateReport,
  ...leaseCommands,
  ...lockCommands,
  ...jobCommands,
  ...jobControls,
  ...memberCommands,
  ...identityCommands,
  identityRecover,
};

/**
 * A definition for a body of any kind. The compiler cannot tell that a body matches the definition
 * that its `kind` selects.
 */
type AnyDefinition = Omit<Properties<CommandKind>, "sender"> &
  Applies<CommandKind, ValidatedDraft> & { readonly sender?: string };

const byKind = new Map(Object.entries(definitions)) as unknown as ReadonlyMap<
  CommandKind,
  AnyDefinition
>;

/** The kinds, each at the index of its tag. */
export const kindsByTag: readonly CommandKind[] = [...byKind.keys()].sort(
  (a, b) => definitions[a].tag - definitions[b].tag,
);
for (const [tag, kind] of kindsByTag.entries())
  assert(
    definitions[kind].tag === tag,
    `${kind} has tag ${definitions[kind].tag}, but tags must be unique and consecutive`,
  );

export function definitionOf({ kind }: Pick<CommandBody, "kind">): AnyDefinition {
  return byKind.get(kind) as AnyDefinition;
}

/** The first cluster version of each kind of command. */
export const commandSinceVersion = Object.fromEntries(
  kindsByTag.map((kind) => [kind, definitions[kind].sinceVersion ?? 1]),
) as Readonly<Record<CommandKind, number>>;

/**
 * The cluster version that the content of a body requires, in addition to the version of its kind.
 */
export function contentSinceVersion(body: CommandBody): number {
  return definitionOf(body).taggedFields?.sinceVersion(body) ?? 1;
}

export function commandPermissions(body: CommandBody): readonly Permission[] {
  return definitionOf(body).permissions(body);
}

/** The approximate bytes of memory that a command takes while it waits. */
export function commandSize(body: CommandBody): number {
  return definitionOf(body).size?.(body) ?? itemBytes;
}

/** See `CommandDefinition.movedBytes`. */
export function movedBytesOf(tables: TableReader, body: CommandBody, bytesMax: number): number {
  return definitionOf(body).movedBytes(body, tables, bytesMax);
}

/** See `CommandDefinition.writes`. */
export function writesOf(body: CommandBody): readonly (readonly KeyWrite[])[] {
  return definitionOf(body).writes?.(body) ?? [];
}

/** See `CommandDefinition.computed`. */
export function computedOf(body: CommandBody): Computed | undefined {
  return definitionOf(body).computed?.(body);
}

/** The keys to which a command may give a value. */
export function keysPut(body: CommandBody): readonly string[] {
  const computed = computedOf(body);
  const keys = computed === undefined ? [] : [computed.key];
  for (const writes of writesOf(body))
    for (const { key, value } of writes) if (value !== null) keys.push(key);
  return keys;
}

/** Whether a command may set or delete a schema or a policy. */
export function changesRules(body: CommandBody): boolean {
  const { computed, deletedKey, writes } = definitionOf(body);
  for (const list of writes?.(body) ?? []) for (const { key } of list) if (isRule(key)) return true;
  return isRule(computed?.(body).key ?? "") || isRule(deletedKey?.(body) ?? "");
}

/** The body with the reason for an override, if its kind can have one. */
export function withOverrideReason<Body extends CommandBody>(body: Body, override: string): Body {
  return definitionOf(body).taggedFields?.has("override") ? { ...body, override } : body;
}

/** Whether a command carries the client's address and request id for the audit log. */
export function isAudited(body: CommandBody): boolean {
  return definitionOf(body).audited === true || isAuditedWrite(body);
}

/** Whether a command may override an approval or change a rule. */
export function isAuditedWrite(body: CommandBody): boolean {
  if ("override" in body && body.override !== undefined) return true;
  const prefix = definitionOf(body).deletedPrefix?.(body);
  if (prefix === undefined) return changesRules(body);
  return isRule(prefix) || [policyRoot, schemaRoot].some((root) => root.startsWith(prefix));
}
