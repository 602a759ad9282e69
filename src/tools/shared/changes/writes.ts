/**
 * Turns changes into transactions and change requests, for the CLI and the console. Every write
 * requires its key to be as it was when the change was planned.
 */
import type {
  ConfigItem,
  Expectation,
  ProposedChange,
  Transaction,
  TransactionWrite,
} from "../../../../openapi/client/index.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { nestsBeyond } from "../../../core/base/nesting.ts";
import { type PartLimits, splitIntoParts } from "../../../core/base/parts.ts";
import { transactionWritesMax } from "../../../core/machine/limits.ts";

/** A value as `config.put` takes it. */
export type Content = { readonly value: unknown; readonly contentType?: string };

/** One write. An undefined side means that the key is not set. */
export type Change = {
  readonly key: string;
  readonly before: Pick<ConfigItem, "modRevision" | "leaseId"> | undefined;
  readonly after: Partial<Content> | undefined;
  /** Unless it is empty, it replaces the comment of the transaction or change request. */
  readonly comment?: string;
};

/** The number of keys in one transaction or change request. */
export const changesMax = transactionWritesMax;

/** The precondition that a key is still as in `before`. */
export function expectationOf(before: Change["before"]): Expectation {
  return before === undefined ? "absent" : { revision: before.modRevision };
}

/** The transaction that makes all changes or none. `unmet` in its result indexes `changes`. */
export function transactionOf(
  changes: readonly Change[],
  comment: string | undefined,
): Transaction {
  return {
    conditions: changes.map(({ key, before }) => ({ key, expect: expectationOf(before) })),
    writes: changes.map((change) => writeOf(change, comment)),
  };
}

/** A new value keeps the key's lease. */
export function writeOf(change: Change, sharedComment: string | undefined): TransactionWrite {
  const { key, before, after } = change;
  if (after === undefined) return { key, delete: true };
  const comment = change.comment || sharedComment;
  return {
    key,
    ...contentOf(after),
    ...(comment !== undefined && { comment }),
    ...(before?.leaseId && { leaseId: before.leaseId }),
  };
}

/** A precondition needs read permission, so a proposer who lacks that passes `isBlind`. */
export function proposedChangeOf(
  { key, before, after, comment }: Change,
  { isBlind = false } = {},
): ProposedChange {
  return {
    key,
    ...(!isBlind && { expect: expectationOf(before) }),
    ...(after === undefined ? { delete: true as const } : contentOf(after)),
    ...(comment && { comment }),
  };
}

/** A transaction or a change request takes deeper JSON only as bytes. */
const inlineDepthMax = 100;

/** The content to send, without the other fields of a stored version. */
export function contentOf({ value, contentType }: Partial<Content>): Content {
  if (nestsBeyond(value, inlineDepthMax))
    return {
      value: new TextEncoder().encode(exactJson.stringify(value)),
      contentType: contentType ?? "application/json",
    };
  return contentType === undefined ? { value } : { value, contentType };
}

/**
 * Splits changes into transactions. Changes that fit one transaction stay atomic. Otherwise each
 * part also limits the values that it deletes or replaces, because every node copies those to
 * history while other writes wait.
 */
export function partsOf<Item>(
  items: readonly Item[],
  limits: PartLimits<Item> & { readonly replacedBytesOf?: (item: Item) => number },
): readonly (readonly Item[])[] {
  const parts = splitIntoParts(items, limits);
  const { replacedBytesOf } = limits;
  if (parts.length === 1 || replacedBytesOf === undefined) return parts;
  return parts.flatMap((part) => splitIntoParts(part, { ...limits, bytesOf: replacedBytesOf }));
}
