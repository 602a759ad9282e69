/** The two kinds of schedule: cron expressions, and periods of a fixed length. */
import type * as wire from "../../generated/types.ts";
import { cronTicks, type Ticks } from "./cron.ts";

/** A job's schedule as the cluster records it, with its ticks. */
export type Timetable = Ticks & {
  readonly cron: string;
  readonly timeZone: string;
  /** A tick stands for its whole period, so a call may come at any time in it. */
  readonly isPeriodic?: true;
};

/** How late a tick may start without `catchUp`, and how early a one-shot call may come. */
export const punctualMs = 60_000;

const unitsMs: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
const durationPart = /(\d+(?:\.\d*)?|\.\d+)(ms|h|m|s)/g;

/** Throws TypeError for an invalid or ambiguous expression or time zone. */
export function timetableOf(expression: string, timeZone = "UTC"): Timetable {
  return parse(expression, timeZone, false);
}

function parse(expression: string, timeZone: string, isRecorded: boolean): Timetable {
  const cron = String(expression).trim().replaceAll(/\s+/g, " ");
  const [, duration] = /^@every (.+)$/.exec(cron) ?? [];
  if (duration === undefined)
    return { ...cronTicks(expression, timeZone, isRecorded), cron, timeZone };

  let everyMs = 0;
  for (const [, count, unit = ""] of duration.matchAll(durationPart))
    everyMs += Math.round(Number(count) * Number(unitsMs[unit]));
  if (duration.replaceAll(durationPart, "") !== "" || !Number.isSafeInteger(everyMs))
    throw new TypeError(
      `invalid cron expression ${JSON.stringify(expression)}: @every needs a duration such as 1h30m`,
    );
  // Kubernetes also drops a fraction of a second.
  return { ...periodsOf(Math.max(1_000, everyMs - (everyMs % 1_000))), cron };
}

/** Periods count from 1970, so that all hosts agree on them. */
export function periodsOf(everyMs: number): Timetable {
  if (!Number.isSafeInteger(everyMs) || everyMs < 1)
    throw new TypeError("everyMs must be a positive integer");
  const latest = (timeMs: number) => Math.floor(timeMs / everyMs) * everyMs;
  const after = (timeMs: number) => latest(timeMs) + everyMs;
  return { cron: `@every ${everyMs}ms`, timeZone: "UTC", latest, after, isPeriodic: true };
}

/** Undefined if the schedule cannot be parsed: a REST client may record any text. */
export function recordedTimetable({ cron, timeZone }: wire.JobSchedule): Timetable | undefined {
  try {
    return parse(cron, timeZone, true);
  } catch {
    return undefined;
  }
}

export function isSameSchedule(recorded: wire.JobSchedule, own: Timetable): boolean {
  return recorded.cron === own.cron && recorded.timeZone === own.timeZone;
}
