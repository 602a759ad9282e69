// What a raise does to the steps of a rollout. The CLI and the console use it too, to show a raise
// and to propose one, so this file imports nothing that only a node has.

import { at } from "../base/assert.ts";

/** The steps of a rollout, as it is stored or as the API spells it, and the current one's index. */
type Progress<Step> = { readonly steps: readonly Step[]; readonly step: number };

/**
 * The rollout at `percent`, or without one at its next higher step. Undefined if that is no raise.
 *
 * The steps that it passes are dropped, and the others stay. A percentage that no step has becomes
 * a new step, with the duration of the step below it. So a rollout that would have waited for an
 * operator still does. From 5% of `5:10m, 20:30m, 50`, a raise to 30 gives `5:10m, 30:30m, 50`, and
 * a raise to 80 gives `5:10m, 80`. Each added step is higher than the last, which limits their number.
 */
export function raised<Step extends { readonly percent: number }>(
  { steps, step }: Progress<Step>,
  percent: number | undefined,
): Progress<Step> | undefined {
  const current = at(steps, step).percent;
  const target = percent ?? steps.slice(step).find((later) => later.percent > current)?.percent;
  if (target === undefined || target <= current) return undefined;

  const found = steps.findIndex((later, index) => index > step && later.percent >= target);
  const kept = found === -1 ? steps.length : found;
  const added =
    steps[kept]?.percent === target ? [] : [{ ...at(steps, kept - 1), percent: target }];
  return { steps: [...steps.slice(0, step + 1), ...added, ...steps.slice(kept)], step: step + 1 };
}

/** Why a rollout at `current` percent cannot be raised to `wanted`, or to its next step. */
export function notRaisedText(current: number, wanted: number | undefined): string {
  if (current === 100) return "The rollout is already at 100%. Promote it to finish it.";
  return wanted === undefined
    ? `The rollout is at ${current}%, and has no higher step. Give a percentage above ${current}, or promote it.`
    : `The rollout is at ${current}%, so ${wanted}% would not raise it. Give a percentage above ${current}.`;
}
