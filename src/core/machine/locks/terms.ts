// The list of the fields of `HoldTerms`. The API, the command's bytes, the stored wait, the stored
// hold and the quota know the terms only from here.
import * as field from "../commands/fields.ts";
import { lockDelayMsMax, requestIdBytesMax } from "../limits.ts";
import type { HoldTerms } from "../types.ts";

/** These were released before fields had tags, so their layout cannot change. */
export const positionalTerms = {
  reentryKey: field.absentIfNull(field.textOrNull(1, requestIdBytesMax)),
  lockDelayMs: field.absentIfNull(field.nullable(field.integer(1, lockDelayMsMax))),
};

/** Where a new term goes. Tag 1 belongs to the `others` of an acquire. */
export const taggedTerms: field.TaggedLayout<Omit<HoldTerms, keyof typeof positionalTerms>> = {};

/** In the order in which the terms are stored. */
export const termNames = Object.keys({ ...positionalTerms, ...taggedTerms }) as (keyof HoldTerms)[];

/** The terms that a request, a command or a waiter has, without its other fields. */
export function termsOf(source: HoldTerms): HoldTerms {
  const terms: Record<string, unknown> = {};
  for (const name of termNames) if (source[name] !== undefined) terms[name] = source[name];
  return terms;
}
