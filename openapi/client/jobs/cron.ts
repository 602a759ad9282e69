/**
 * The scheduled times of a cron expression. Croner only does the calendar arithmetic: its timers
 * are not used, because they do not run on the client's clock.
 */
import { Cron } from "croner";

/** Scheduled times, in Unix milliseconds. */
export type Ticks = {
  /** The latest tick at or before `timeMs`. */
  readonly latest: (timeMs: number) => number;
  /** The first tick after `timeMs`. */
  readonly after: (timeMs: number) => number;
};

/** Throws TypeError for an unknown time zone, or an expression that is invalid or never due. */
export function cronTicks(expression: string, timeZone: string): Ticks {
  const invalid = (why: string) =>
    new TypeError(`invalid cron expression ${JSON.stringify(expression)}: ${why}`);
  checkTimeZone(timeZone);
  // Croner would take text with a colon as a date.
  if (typeof expression !== "string" || expression.includes(":"))
    throw invalid('it needs five fields, such as "0 3 * * *", or six with seconds first');

  let cron: Cron;
  try {
    cron = new Cron(expression, {
      timezone: timeZone,
      // Without a field for the year, a schedule never ends.
      mode: "5-or-6-parts",
      // By default, "30 2,14 * * *" would run twice when the clocks go back, and not at all at
      // night when they go forward.
      fixedTimeRule: "no-wildcard",
    });
  } catch (error) {
    const why = error instanceof Error ? error.message.replace(/^Cron\w*: /, "") : String(error);
    throw invalid(
      /parts/.test(why)
        ? "it needs five fields, or six with seconds first"
        : why.replace(/\.$/, ""),
    );
  }

  const timeOf = (date: Date | null | undefined): number => {
    if (date === null || date === undefined) throw invalid("no date matches it");
    return date.getTime();
  };
  const secondOf = (timeMs: number) => Math.floor(timeMs / 1_000) * 1_000;
  const ticks: Ticks = {
    latest: (timeMs) => timeOf(cron.previousRuns(1, new Date(secondOf(timeMs) + 1_000))[0]),
    after: (timeMs) => timeOf(cron.nextRun(new Date(secondOf(timeMs)))),
  };
  ticks.after(0);
  return ticks;
}

function checkTimeZone(timeZone: string): void {
  // Croner would take an empty name as the host's time zone.
  if (timeZone === "" || !Cron.validate("* * * * *", { timezone: timeZone }).valid) {
    throw new TypeError(
      `unknown time zone ${JSON.stringify(timeZone)}; use an IANA name, such as "Europe/Berlin"`,
    );
  }
}
