/** Divides changes into transactions, for the CLI and the console. */
import { transactionWritesMax, valueBytesMax } from "../../../core/machine/limits.ts";
import type { Step } from "./plan.ts";
import { type KeyChange, storedValue } from "./reserved-keys.ts";
import { type Content, partsOf } from "./writes.ts";

/** The changes of each transaction, in writing order. */
export type Groups<One = Step> = readonly (readonly One[])[];

/** The size of a value in the store. It is 0 for a key that is not set, or a value not yet known. */
export function storedBytes(content: Partial<Content> | undefined): number {
  return content?.value === undefined ? 0 : storedValue(content).length;
}

/** Splits the changes, in order, into groups that each fit a transaction. */
export function transactionsOf<One extends KeyChange>(changes: readonly One[]): Groups<One> {
  return partsOf(changes, {
    countMax: transactionWritesMax,
    bytesMax: valueBytesMax,
    bytesOf: ({ after }) => storedBytes(after),
    replacedBytesOf: ({ before }) => storedBytes(before),
  });
}

/** Whether the changes write `key` in the same transaction as `other`, or in an earlier one. */
export type IsWrittenBy = (key: string, other: string) => boolean;

export function writingOrderOf(groups: Groups<KeyChange>): IsWrittenBy {
  const indexes = new Map(
    groups.flatMap((group, index) => group.map(({ key }) => [key, index] as const)),
  );
  return (key, other) =>
    (indexes.get(key) ?? Number.POSITIVE_INFINITY) <= (indexes.get(other) ?? 0);
}
