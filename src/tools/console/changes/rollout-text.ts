import { timeUnits } from "../../../core/base/units.ts";
import type { Plan } from "../../shared/changes/rollouts.ts";

export const units = {
  seconds: timeUnits.second,
  minutes: timeUnits.minute,
  hours: timeUnits.hour,
  days: timeUnits.day,
} as const;

/** `20 minutes`, in the largest unit that divides it. */
export function durationText(ms: number): string {
  const [unit, unitMs] = Object.entries(units).findLast(([, size]) => ms % size === 0) ?? [
    "seconds",
    1_000,
  ];
  return ms === unitMs ? `1 ${unit.slice(0, -1)}` : `${ms / unitMs} ${unit}`;
}

/** `10% for 30 minutes, then 50% until it is promoted` */
export function scheduleText(steps: Plan["steps"]): string {
  const parts = steps.map(
    ({ percent, forMs }) =>
      `${percent}% ${forMs === undefined ? "until it is promoted" : `for ${durationText(forMs)}`}`,
  );
  const isAutomatic = steps.at(-1)?.forMs !== undefined;
  return [...parts, ...(isAutomatic ? ["all clients"] : [])].join(", then ");
}

/** What approving a proposed rollout does, in sentences. `lead` comes before its steps. */
export function rolloutText(rollout: Plan, lead = "Approving starts a rollout:"): string {
  const { steps, labels = {}, healthKey } = rollout;
  const pairs = Object.entries(labels).map((label) => label.join("="));
  return [
    `${lead} ${scheduleText(steps)}.`,
    pairs.length > 0 && `Clients with ${pairs.join(" and ")} get the new value in every step.`,
    healthKey !== undefined && `It aborts as soon as ${healthKey} is not true.`,
  ]
    .filter(Boolean)
    .join(" ");
}
