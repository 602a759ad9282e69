// A barrier is a counter of arrivals that opens at each multiple of its number of parties.

import type { CommandBody } from "../command.ts";
import type { ConfigRecord, Revision } from "../types.ts";
import { sumOf } from "./counters.ts";

const max = Number.MAX_SAFE_INTEGER;

/** The command by which one party arrives. Its comment records `parties`, if that is given. */
export function arrivalAt(
  key: string,
  parties?: number,
): Extract<CommandBody, { readonly kind: "configAdd" }> {
  return {
    kind: "configAdd",
    key,
    by: 1,
    min: 1,
    max,
    precondition: { kind: "none" },
    leaseId: null,
    comment: `arrived at the barrier${parties === undefined ? "" : ` of ${parties}`}`,
  };
}

/**
 * For the arrival that raised the counter to `count`: its round, its position in the round (both
 * from 1), and the count at which it passes.
 */
export function roundOf({ count, parties }: { readonly count: number; readonly parties: number }) {
  const round = Math.ceil(count / parties);
  return { round, position: count - (round - 1) * parties, goal: round * parties };
}

/** The command by which a party leaves. It lowers the counter, unless that has changed. */
export function departureFrom(
  key: string,
  {
    by,
    revision,
    parties,
  }: { readonly by: number; readonly revision: Revision; readonly parties: number },
): Extract<CommandBody, { readonly kind: "configAdd" }> {
  const precondition = { kind: "modRevision", revision } as const;
  return { ...arrivalAt(key), by, min: 0, precondition, comment: `left the barrier of ${parties}` };
}

/**
 * Says what a version of the counter has counted, unless that is nothing or rounds of `parties`. A
 * version that was stored before 2.0.0 lacks the number.
 */
export function foreignCountIn(record: ConfigRecord, parties: number): string | undefined {
  if ((countOf(record) ?? 0) <= 0) return undefined;
  const found = /^(?:arrived at|left) the barrier(?: of (\d+))?$/.exec(record.comment ?? "");
  if (found === null) return "a number that no barrier has written";
  return Number(found[1] ?? parties) === parties ? undefined : `rounds of ${found[1]} parties`;
}

/** The number in a version of the counter, or undefined if it has another value. */
export function countOf({ value }: ConfigRecord): number | undefined {
  const count = sumOf(value, { by: 0, min: -max, max });
  return count.ok ? count.value : undefined;
}
