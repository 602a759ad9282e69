import { InvalidArgumentError, Option } from "commander";
import { maskedUrl } from "../../../../openapi/client/base/masked-url.ts";
import { dayMs, hourMs, minuteMs } from "../../../core/base/units.ts";

const msOfUnit: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: minuteMs, h: hourMs };

/**
 * Parses `500ms`, `15s`, `2m` or `1h` to milliseconds. A bare number is rejected, because its unit
 * would be ambiguous.
 */
export function duration(text: string): number {
  return msWithinDay(text, "such as 500ms, 15s or 2m, of at most 24h");
}

function msWithinDay(text: string, forms: string): number {
  const [, amount = "", unit = ""] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text) ?? [];
  const ms = Math.round(Number(amount) * (msOfUnit[unit] ?? Number.NaN));
  if (amount === "" || !(ms <= dayMs))
    throw new InvalidArgumentError(`Expected a duration with a unit, ${forms}.`);
  return ms;
}

/** Like `duration`, but also accepts days, such as `365d`. */
export function lifetime(text: string): number {
  const [, days] = /^(\d{1,4})d$/.exec(text) ?? [];
  if (days === undefined || Number(days) === 0)
    return msWithinDay(text, "such as 15m, 12h or 90d. Write more than one day in whole days");
  if (Number(days) > 3650) throw new InvalidArgumentError("The maximum is 3650d.");
  return Number(days) * dayMs;
}

/** An option that takes a duration. Its help shows the default with its unit. */
export function timeOption(flags: string, description: string, defaultTime: string): Option {
  return new Option(flags, description)
    .argParser(duration)
    .default(duration(defaultTime), defaultTime);
}

/** Returns a parser for integers from `min` to `max`. */
export function integer(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (text.trim() === "" || !Number.isSafeInteger(value) || value < min || value > max) {
      throw new InvalidArgumentError(`${maskedUrl(text)} is not an integer from ${min} to ${max}.`);
    }
    return value;
  };
}

/** Parses a revision, a fencing token or a ticket. */
export const revision = integer(0, Number.MAX_SAFE_INTEGER);

export function principalName(text: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9._:@+-]{0,127}$/.test(text)) return text;
  throw new InvalidArgumentError(
    "A principal name starts with a letter or digit, and has at most 128 letters, digits or ._:@+- characters.",
  );
}

/** Parses a comma-separated list of HTTP(S) URLs. */
export function urls(text: string): readonly string[] {
  const found = text.split(",").map((part) => part.trim().replace(/\/+$/, ""));
  for (const url of found) {
    if (!/^https?:\/\/./.test(url) || !URL.canParse(url)) {
      // A password may have a comma, so any part may be a piece of one.
      const name = text.includes("@") ? "An endpoint" : url;
      throw new InvalidArgumentError(
        `${url === "" ? "An empty endpoint" : name} is not an HTTP or HTTPS URL, such as http://10.0.0.1:7001.`,
      );
    }
  }
  return found;
}

/**
 * Validates a `redis://` or `rediss://` URL. The error does not include it, because it may contain
 * a password.
 */
export function redisUrl(text: string): string {
  if (URL.canParse(text) && /^rediss?:$/.test(new URL(text).protocol)) return text;
  throw new InvalidArgumentError("Expected a Redis URL, such as redis://127.0.0.1:6379.");
}

/** Parses a lock name and fencing token, as in `reports/nightly@44`. */
export function guard(text: string): { readonly name: string; readonly fence: number } {
  const [, name, fence] = /^(.+)@([0-9]+)$/.exec(text) ?? [];
  if (name === undefined || fence === undefined)
    throw new InvalidArgumentError("Expected LOCK@FENCE, such as reports/nightly@44.");
  return { name, fence: revision(fence) };
}

export type Moment = { readonly revision: number } | { readonly timeMs: number };

/** Parses a point in the past: a revision, an age, a date and time, or a time of today. */
export function moment(text: string): Moment {
  if (/^[\d.]+(ms|s|m|h|d)$/.test(text))
    return { timeMs: Math.max(0, Math.floor(Date.now() - lifetime(text))) };
  if (!/^\d{4}-/.test(text) && !Number.isNaN(Number(text))) return { revision: revision(text) };
  const [, hours, minutes, seconds = 0] =
    /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/.exec(text) ?? [];
  if (hours !== undefined)
    return past(new Date().setHours(Number(hours), Number(minutes), Number(seconds), 0));
  const [, day, time = "00:00"] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?))?$/.exec(text) ??
    [];
  const timeMs = day === undefined ? undefined : timeOn(day, `T${time}`);
  if (timeMs === undefined)
    throw new InvalidArgumentError(
      "Expected a revision, an age such as 15m or 2d, a time of today such as 9:00 or 9:00:30, or a date and time such as 2026-11-21T08:00Z.",
    );
  return past(timeMs);
}

/**
 * Returns the Unix milliseconds of an ISO date and the time after it, or undefined if either does not
 * exist. Without an offset, a time is local, and one in a gap of daylight saving time moves forward.
 *
 * Temporal checks the date, because Date turns February 30 into a day in March. Date finds the instant,
 * because Temporal has no local time zone if TZ is empty, and rejects 24:00.
 */
export function timeOn(day: string, time: string): number | undefined {
  try {
    const timeMs = Date.parse(Temporal.PlainDate.from(day).toString() + time);
    return Number.isNaN(timeMs) ? undefined : timeMs;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function past(timeMs: number): Moment {
  if (timeMs > Date.now())
    throw new InvalidArgumentError(`${new Date(timeMs).toISOString()} is in the future.`);
  return { timeMs: Math.max(0, timeMs) };
}
