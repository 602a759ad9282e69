import { InvalidArgumentError } from "commander";
import { lifetime, revision } from "./flag-values.ts";

export type Moment = { readonly revision: number } | { readonly timeMs: number };

/** Parses a point in the past: a revision, an age, a date and time, or a time of today. */
export function moment(text: string): Moment {
  if (/^[\d.]+(ms|s|m|h|d)$/.test(text)) return { timeMs: Math.max(0, Math.floor(Date.now() - lifetime(text))) };
  if (!/^\d{4}-/.test(text) && !Number.isNaN(Number(text))) return { revision: revision(text) };
  const [, hours, minutes, seconds = 0] = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours !== undefined) return past(new Date().setHours(Number(hours), Number(minutes), Number(seconds), 0));
  const [, day, time = "00:00"] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?))?$/.exec(text) ?? [];
  const timeMs = Date.parse(`${day}T${time}`);
  // Date.parse turns February 30 into a day in March.
  if (day === undefined || Number.isNaN(timeMs) || !new Date(day).toISOString().startsWith(day))
    throw new InvalidArgumentError(
      "Expected a revision, an age such as 15m or 2d, a time of today such as 9:00 or 9:00:30, or a date and time such as 2026-11-21T08:00Z.",
    );
  return past(timeMs);
}

function past(timeMs: number): Moment {
  if (timeMs > Date.now()) throw new InvalidArgumentError(`${new Date(timeMs).toISOString()} is in the future.`);
  return { timeMs: Math.max(0, timeMs) };
}
