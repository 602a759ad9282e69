/**
 * This file runs transactions: conditions on keys and locks, and writes that happen together or not at all. A write under the condition that a
 * fence has its lock counts only while its author still holds that lock.
 */

import { unreachable } from "../../base/assert.ts";
import { err, ok } from "../../base/result.ts";
import type { CommandBody, Condition, OutcomeOf, Refusal, Write } from "../command.ts";
import { isSameBytes } from "../config/key-change.ts";
import { policyRefusal } from "../config/policies.ts";
import { liveLease } from "../leases/due.ts";
import { readLock } from "../locks/locks.ts";
import { begin, commit, type Draft, valueBytesPerRow } from "../state/draft.ts";
import type { ConfigRecord, LeaseId } from "../types.ts";
import { checkGrowth, checkTie, currentVersion, growthOf, holds, type Put, writeDelete, writePut } from "./config-commands.ts";

/** Carries out one of the two lists of writes, in one revision; a write that is refused refuses them all. */
export function transact(
  draft: Draft,
  { conditions, writes, otherwise }: Extract<CommandBody, { readonly kind: "transaction" }>,
): OutcomeOf<"transaction"> {
  const first = conditions.findIndex((condition) => !isMet(draft, condition));
  const unmet = first === -1 ? null : first;
  const changes = (unmet === null ? writes : otherwise).flatMap((write) => changeOf(draft, write) ?? []);
  const puts = changes.filter((change) => "version" in change);
  // What is written because a condition did not hold is not guarded by any.
  const isConditional = (key: string) => unmet === null && conditions.some((one) => one.kind === "fence" || one.key === key);
  const refusal =
    policyRefusal(draft, changes, isConditional) ?? checkTies(draft, puts) ?? checkGrowth(draft, sum(puts.map(growthOf)));
  if (refusal !== undefined) return err(refusal);
  if (changes.length === 0) return ok({ unmet, revision: draft.meta.revision });
  const transaction = begin(draft);
  for (const change of changes) {
    if ("version" in change) writePut(draft, transaction, change);
    else writeDelete(draft, transaction, change);
  }
  commit(draft, transaction);
  return ok({ unmet, revision: transaction.revision });
}

/** What is due counts as ended, and stays where it is. */
function isMet(draft: Draft, condition: Condition): boolean {
  const { tables, meta } = draft;
  const lives = (leaseId: LeaseId) => liveLease(tables, leaseId, meta.clusterTimeMs) !== undefined;
  const present = (key: string) => {
    const record = tables.get("config", key);
    draft.work += (record?.value.byteLength ?? 0) / valueBytesPerRow;
    const isThere = record !== undefined && (record.leaseId === null || lives(record.leaseId));
    return isThere ? record : undefined;
  };
  switch (condition.kind) {
    case "key":
      return holds(condition.precondition, present(condition.key));
    case "version":
      return (present(condition.key)?.version ?? 0) === condition.version;
    case "value": {
      const record = present(condition.key);
      return record !== undefined && isSameBytes(record.value, condition.value);
    }
    case "fence":
      return readLock(tables, condition.name).holders.some(({ fence, leaseId }) => fence === condition.fence && lives(leaseId));
    default:
      return unreachable(condition);
  }
}

type Change = Put | { readonly key: string; readonly previous: ConfigRecord };

/** Undefined for a deletion of what is not there. */
function changeOf(draft: Draft, write: Write): Change | undefined {
  const { key } = write;
  const previous = currentVersion(draft, key);
  if (write.kind === "delete") return previous && { key, previous };
  return { key, previous, version: { ...write, author: draft.rights.principal } };
}

function checkTies(draft: Draft, puts: readonly Put[]): Refusal | undefined {
  const counts = new Map<LeaseId, number>();
  for (const put of puts) {
    const { leaseId } = put.version;
    if (leaseId === null) continue;
    const others = counts.get(leaseId) ?? 0;
    const refusal = checkTie(draft, put, others);
    if (refusal !== undefined) return refusal;
    // One that is on it already takes no more room.
    if (leaseId !== put.previous?.leaseId) counts.set(leaseId, others + 1);
  }
  return undefined;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
