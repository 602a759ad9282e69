/**
 * The scheduled times of a cron expression. Croner only does the calendar arithmetic: its timers
 * are not used, because they do not run on the client's clock.
 */
import { Cron, CronPattern } from "croner";

/** Scheduled times, in Unix milliseconds. */
export type Ticks = {
  /** The latest tick at or before `timeMs`. */
  readonly latest: (timeMs: number) => number;
  /** The first tick after `timeMs`. */
  readonly after: (timeMs: number) => number;
};

/** The lowest and highest value of each field, from the seconds to the day of the week. */
const fieldRanges = [
  [0, 59],
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 6],
] as const;

/**
 * Throws TypeError for an unknown time zone, or an expression that is invalid or never due. It also
 * throws for an ambiguous zone or expression, unless `isRecorded`: the ticks that another scheduler
 * has left behind are those of Croner's reading.
 */
export function cronTicks(expression: string, timeZone: string, isRecorded: boolean): Ticks {
  const invalid = (why: string) =>
    new TypeError(`invalid cron expression ${JSON.stringify(expression)}: ${why}`);
  if (!isRecorded) checkTimeZone(timeZone);
  // Croner would take text with a colon as a date.
  if (typeof expression !== "string" || expression.includes(":"))
    throw invalid('it needs five fields, such as "0 3 * * *", or six with seconds first');
  if (expression.includes("TZ=")) throw invalid("give the time zone as an option of its own");
  if (expression.includes("~"))
    throw invalid('all hosts must agree on the ticks, so replace the range with "~" by one value');

  const fields = expression.trim().split(/\s+/).map(inCronerSyntax);
  // "0 9 * * 1, 3" would otherwise count as six fields, each with its neighbour's meaning.
  if (fields.length > 5 && /,\s|\s,/.test(expression))
    throw invalid("a space starts a new field, so remove the space beside the comma");
  let cron: Cron;
  try {
    cron = new Cron(fields.join(" "), {
      timezone: timeZone,
      // Without a field for the year, a schedule never ends.
      mode: "5-or-6-parts",
      // By default, "30 2,14 * * *" would run twice when the clocks go back, and not at all at
      // night when they go forward.
      fixedTimeRule: "no-wildcard",
    });
  } catch (error) {
    const why = (error as Error).message.replace(/^Cron\w*: /, "");
    throw invalid(
      /parts/.test(why)
        ? "it needs five fields, or six with seconds first"
        : why.replace(/\.$/, ""),
    );
  }

  const ambiguity = isRecorded ? undefined : ambiguityOfDays(fields);
  if (ambiguity !== undefined) throw invalid(ambiguity);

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

/**
 * Rewrites the forms that Croner rejects. Kubernetes reads `5/15` as `5-59/15`, and skips empty list
 * items. Both it and crontab accept a step beyond the field's range, which leaves the first value.
 */
function inCronerSyntax(field: string, index: number, fields: readonly string[]): string {
  const range = fieldRanges.at(index - fields.length);
  const items = field.split(",").filter((item) => item !== "");
  if (range === undefined || items.length === 0) return field;
  const [min, max] = range;
  return items
    .map((item) => {
      const [, values, step] = /^(.+)\/(\d+)$/.exec(item) ?? [];
      if (values === undefined) return item;
      const span = /^\+?\w+$/.test(values) ? `${values}-${max}` : values;
      return `${span}/${Math.min(Number(step), max - min + 1)}`;
    })
    .join(",");
}

// A day must match both day fields if one of them is a wildcard, and otherwise either. The three
// parsers disagree on what a wildcard is:
// - Croner: a list whose first item is `*`.
// - Vixie cron and cronie (`load_entry`): any field that starts with `*`, such as `*/2`.
// - robfig/cron, which Kubernetes uses (`getRange`): a list with the item `*` or `*/1`.
function ambiguityOfDays(fields: readonly string[]): string | undefined {
  const [days = "", month, weekdays = ""] = fields.slice(-3);
  const readers = Object.entries({ crontab: /^\*/, Kubernetes: /(^|,)[*?](\/1)?(,|$)/ })
    .filter(([, wildcard]) => wildcard.test(days) || wildcard.test(weekdays))
    .map(([reader]) => reader);
  const { starDOM, starDOW, useAndLogic, day, dayOfWeek } = new CronPattern(fields.join(" "));
  if (readers.length === 0 || starDOM || starDOW || useAndLogic) return undefined;
  const [isEveryDay, isEveryWeekday] = [day.every(Boolean), dayOfWeek.every(Boolean)];
  if (isEveryDay && isEveryWeekday) return undefined;

  const form = (ofMonth: string, ofWeek: string) =>
    JSON.stringify([...fields.slice(0, -3), ofMonth, month, ofWeek].join(" "));
  const [both, either] =
    isEveryDay || isEveryWeekday
      ? [isEveryDay ? form("*", weekdays) : form(days, "*"), form("*", "*")]
      : [
          form(days, `+${weekdays}`),
          form(days.replaceAll(/[*?]/g, "1-31"), weekdays.replaceAll(/[*?]/g, "0-6")),
        ];
  return `${readers.join(" and ")} would require both day fields to match, and other schedulers only one. Write ${both} to require both, or ${either} for either`;
}

/**
 * What `Intl` accepts beyond the IANA database: UTC offsets, names that the database has dropped, and
 * Java's abbreviations, in which `BST` is Dhaka. The three-letter names of the database are exempt.
 * `Intl.supportedValuesOf` is no alternative, because it omits `UTC` and links such as `Europe/Kyiv`.
 */
const notIana =
  /^(?![a-z])|^(?!CET|EET|EST|GMT|HST|MET|MST|PRC|ROC|ROK|UCT|UTC|WET)[a-z]{3}$|^SystemV\/|^US\/Pacific-New$|^Canada\/East-Saskatchewan$/i;

function checkTimeZone(timeZone: string): void {
  if (notIana.test(timeZone) || !Cron.validate("* * * * *", { timezone: timeZone }).valid) {
    throw new TypeError(
      `unknown time zone ${JSON.stringify(timeZone)}; use an IANA name, such as "Europe/London", "America/New_York" or "UTC", and no abbreviation or offset`,
    );
  }
}
