/**
 * This file applies committed entries to the tables: first it ends a bounded share of what is due at the entry's cluster time,
 * then it carries out the entry's own payload, then it forgets a bounded share of old requests and revisions. The same entries give the
 * same state and the same answers on every node.
 */

import { assert, unreachable } from "../base/assert.ts";
import { err } from "../base/result.ts";
import type { Entry, Payload } from "../raft/types.ts";
import { allRights } from "./caller.ts";
import type { ChangeBatch } from "./change.ts";
import type { Command, Outcome } from "./command.ts";
import { expire } from "./commands/expiry.ts";
import { waitOn } from "./commands/lock-commands.ts";
import { changeMembership } from "./commands/members.ts";
import { applyMigrated } from "./commands/migrated.ts";
import { advanceRollouts } from "./commands/rollout-commands.ts";
import { checkSchemas } from "./commands/schema-check.ts";
import { commandPermissions, definitionOf } from "./commands/table.ts";
import { compact } from "./config/compaction.ts";
import { countForPolicies } from "./config/policies.ts";
import { authorize } from "./identity/authorize.ts";
import { type Draft, newDraft } from "./state/draft.ts";
import { metaKey } from "./state/keys.ts";
import { waitingTicket } from "./state/layouts.ts";
import { forgetRequests, ownRequest, recallRequest, rememberRequest } from "./state/requests.ts";
import type { TableWrite, TableWriter } from "./state/tables.ts";

/** A committed entry whose command is decoded (`codec/command-codec.ts`). */
export type AppliedEntry = Omit<Entry, "payload"> & {
  readonly payload:
    | Exclude<Payload, { readonly kind: "command" }>
    | { readonly kind: "command"; readonly command: Command }
    | { readonly kind: "migrated"; readonly writes: readonly TableWrite[] };
};

/** The result of an entry. `outcome` is undefined unless it was a command; `batches` have rising revisions and may be empty. */
export type Applied = { readonly outcome: Outcome | undefined; readonly batches: readonly ChangeBatch[] };

/**
 * Applies entries, the first of which follows the last applied one, and returns a result for each one it applied. It stops
 * once they have written, or walked through, about `workMax` rows. The counters are read and written once, at the end: until then
 * a reader sees the old ones.
 */
export function applyEntries(
  tables: TableWriter,
  entries: Iterable<AppliedEntry>,
  workMax = Number.POSITIVE_INFINITY,
): readonly Applied[] {
  const draft = newDraft(tables);
  const results: Applied[] = [];
  for (const entry of entries) {
    results.push(applyNext(draft, entry));
    if (draft.work + draft.tables.walkedRows >= workMax) break;
  }
  if (results.length > 0) tables.put("meta", metaKey, { ...draft.meta });
  return results;
}

/** The work of an entry that does nothing, in rows written: decoding it, and its share of the counters. */
const workPerEntry = 4;

function applyNext(draft: Draft, entry: AppliedEntry): Applied {
  const { meta } = draft;
  const since = meta.clusterTimeMs;
  assert(entry.index === meta.appliedIndex + 1, `entry ${entry.index} does not follow applied ${meta.appliedIndex}`);
  assert(entry.term >= meta.appliedTerm, `entry ${entry.index} falls from term ${meta.appliedTerm} to ${entry.term}`);
  assert(entry.clusterTimeMs >= since, `entry ${entry.index} falls from time ${since} to ${entry.clusterTimeMs}`);
  const { payload } = entry;
  if (payload.kind === "migrated") return { outcome: undefined, batches: applyMigrated(draft, payload.writes) };
  meta.appliedIndex = entry.index;
  meta.appliedTerm = entry.term;
  meta.clusterTimeMs = entry.clusterTimeMs;
  draft.wallTimeMs = entry.wallTimeMs;
  draft.batches = [];
  draft.work += workPerEntry;
  expire(draft);
  const outcome = carryOut(draft, payload);
  advanceRollouts(draft);
  countForPolicies(draft);
  compact(draft);
  forgetRequests(draft);
  assert(draft.transaction === undefined, `entry ${entry.index} left a transaction open`);
  return { outcome, batches: draft.batches };
}

function carryOut(draft: Draft, payload: Exclude<AppliedEntry["payload"], { readonly kind: "migrated" }>): Outcome | undefined {
  switch (payload.kind) {
    case "command":
      return answerCaller(draft, payload.command);
    case "membership":
      changeMembership(draft, payload.membership);
      return undefined;
    case "clusterVersion":
      draft.meta.clusterVersion = payload.version;
      return undefined;
    case "noop":
    case "clock":
      return undefined;
    default:
      return unreachable(payload);
  }
}

/** Runs a command with the rights that its caller has now: they may have gone since they were looked at where it arrived. */
function answerCaller(draft: Draft, command: Command): Outcome {
  const { caller, body } = command;
  draft.asked = command;
  if (caller === null) return answerOnce(draft, command, undefined);
  const authorized = authorize(draft.tables, { caller, wallTimeMs: draft.wallTimeMs, required: commandPermissions(body) });
  if (!authorized.ok) return answerOnce(draft, command, authorized);
  draft.rights = authorized.value;
  const outcome = answerOnce(draft, command, undefined);
  draft.rights = allRights;
  return outcome;
}

/** The first outcome of a request, a refusal as well. What is refused for want of a right does not learn of an earlier outcome. */
function answerOnce(draft: Draft, command: Command, refused: Outcome | undefined): Outcome {
  const { body } = command;
  if (command.request === null) return refused ?? runChecked(draft, command, null);
  const request = ownRequest(draft, command.request);
  const remembered = recallRequest(draft, request, body.kind);
  if (refused !== undefined) {
    if (remembered === undefined) rememberRequest(draft, request, refused);
    return refused;
  }
  if (remembered !== undefined) return repeated(draft, { request, body }, remembered);
  const outcome = runChecked(draft, command, request.id);
  if (outcome.ok || outcome.error.kind !== "checkOutdated") rememberRequest(draft, request, outcome);
  return outcome;
}

function runChecked(draft: Draft, command: Command, requestId: string | null): Outcome {
  const refusal = checkSchemas(draft, command);
  return refusal === undefined ? definitionOf(command.body).apply(draft, command.body, requestId) : err(refusal);
}

/** The answer to a repeated request. A repeated acquire that is still queued stays queued, and its lease is renewed. */
function repeated(
  draft: Draft,
  command: Pick<Command, "body"> & { readonly request: NonNullable<Command["request"]> },
  remembered: Outcome,
): Outcome {
  const { request, body } = command;
  const ticket = waitingTicket(remembered);
  if (ticket === undefined || body.kind !== "lockAcquire") return remembered;
  waitOn(draft, body.name, ticket);
  return recallRequest(draft, request, body.kind) ?? remembered;
}
