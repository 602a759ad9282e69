import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { recordedTimetable, timetableOf } from "../../../openapi/client/jobs/timetable.ts";

/** The ticks after `from`, as UTC days and times. */
function ticksOf(cron: string, timeZone: string, from: string, count: number): string[] {
  const { after } = timetableOf(cron, timeZone);
  let at = Date.parse(from);
  return Array.from({ length: count }, () => {
    at = after(at);
    return new Date(at).toISOString().slice(8, 16);
  });
}

// In Berlin, 02:00 becomes 03:00 at 01:00 UTC on 28 March 2027, and back on 31 October.
test.each([
  ["30 2 * * *", "2027-03-27T00:00Z", ["27T01:30", "28T01:00", "29T00:30"]],
  ["30 2 * * *", "2027-10-30T00:00Z", ["30T00:30", "31T00:30", "01T01:30"]],
  ["30 2,14 * * *", "2027-03-28T00:00Z", ["28T01:00", "28T12:30", "29T00:30"]],
  ["30 2,14 * * *", "2027-10-31T00:00Z", ["31T00:30", "31T13:30", "01T01:30"]],
  ["0 * * * *", "2027-03-27T23:30Z", ["28T00:00", "28T01:00", "28T02:00"]],
  ["0 * * * *", "2027-10-30T23:30Z", ["31T00:00", "31T01:00", "31T02:00"]],
  ["0 12 */40 * *", "2027-01-01T00:00Z", ["01T11:00", "01T11:00", "01T11:00"]],
  ["0 */2 * * *", "2027-03-27T22:30Z", ["27T23:00", "28T02:00", "28T04:00"]],
])("%s in Berlin from %s is due at %j", (cron, from, expected) => {
  expect(ticksOf(cron, "Europe/Berlin", from, 3)).toEqual(expected);
});

test("a time in a gap that ends at midnight does not run that day", () => {
  expect(ticksOf("30 23 * * *", "America/Nuuk", "2024-03-29T12:00Z", 2)).toEqual([
    "30T01:30",
    "01T00:30",
  ]);
});

// Replicas that ask at different moments must name the same ticks.
test.each([
  ["Europe/Berlin", "2027-03-28T01:00Z"],
  ["Europe/Berlin", "2027-10-31T01:00Z"],
  ["America/Santiago", "2024-09-08T04:00Z"],
  ["America/Santiago", "2024-04-07T03:00Z"],
  ["Australia/Lord_Howe", "2024-10-05T15:30Z"],
  ["Australia/Lord_Howe", "2024-04-06T15:00Z"],
])("around the change in %s at %s, every moment lies between the same ticks", (zone, change) => {
  const crons = ["30 2 * * *", "0,45 0-2,23 * * *", "15 2,3 * * *", "@daily", "*/20 * * * *"];
  const changeMs = Date.parse(change);
  for (const cron of crons) {
    const { latest, after } = timetableOf(cron, zone);
    const ticks = [after(changeMs - 3 * 86_400_000)];
    while (Number(ticks.at(-1)) < changeMs + 86_400_000) ticks.push(after(Number(ticks.at(-1))));
    for (let quarter = -8; quarter <= 8; quarter++) {
      for (const at of [-1, 0, 1_500].map((ms) => changeMs + quarter * 900_000 + ms))
        expect([latest(at), after(at)], `${cron} at ${new Date(at).toISOString()}`).toEqual([
          ticks.findLast((tick) => tick <= at),
          ticks.find((tick) => tick > at),
        ]);
    }
  }
});

test.each([
  ["0 3 * *", "UTC", /"0 3 \* \*": it needs five fields/],
  ["0 0 3 * * * 2030", "UTC", /it needs five fields/],
  ["2030-01-01T03:00:00", "UTC", /it needs five fields/],
  ["0 24 * * *", "UTC", /Invalid value for hour: 24/],
  ["0 0 30 2 *", "UTC", /no date matches it/],
  ["60/5 * * * *", "UTC", /"60\/5 /],
  ["*/0 * * * *", "UTC", /illegal stepping/],
  [", * * * *", "UTC", /is empty/],
  ["0 9 * * 1, 3", "UTC", /remove the space beside the comma/],
  ["0 9 ,17 * * *", "UTC", /remove the space beside the comma/],
  ["0~30 3 * * *", "UTC", /all hosts must agree/],
  ["CRON_TZ=UTC 0 3 * * *", "UTC", /time zone as an option/],
  ["@every 1d", "UTC", /a duration such as/],
  ["@reboot", "UTC", /not supported/],
  ["0 3 * * *", "Berlin", /^unknown time zone "Berlin"/],
  ["0 3 * * *", "", /^unknown time zone ""/],
  ["0 3 * * *", "BST", /^unknown time zone "BST"; use an IANA name, such as "Europe\/London"/],
  ["0 3 * * *", "ast", /^unknown time zone "ast"/],
  ["0 3 * * *", "+01:00", /^unknown time zone "\+01:00".* no abbreviation or offset$/],
  ["0 3 * * *", "-05", /^unknown time zone/],
  ["0 3 * * *", "\u221201:00", /^unknown time zone/],
  ["0 3 * * *", "UTC+1", /^unknown time zone/],
  ["0 3 * * *", "SystemV/AST4", /^unknown time zone/],
  ["0 3 * * *", "US/Pacific-New", /^unknown time zone/],
  ["0 3 * * *", "Canada/East-Saskatchewan", /^unknown time zone/],
])("%j in %j is a TypeError that names the cause", (cron, zone, message) => {
  expect(() => timetableOf(cron, zone)).toThrow(TypeError);
  expect(() => timetableOf(cron, zone)).toThrow(message);
});

// 1 March 2027 is a Monday.
test.each([
  ["0/5 * * * *", ["01T00:05", "01T00:10", "01T00:15"]],
  ["50/5,1 1/12 * * *", ["01T01:01", "01T01:50", "01T01:55", "01T13:01"]],
  ["0 9 2/14 MAR/3 ?", ["02T09:00", "16T09:00", "30T09:00"]],
  ["0 9 * * mon/2", ["01T09:00", "03T09:00", "05T09:00", "08T09:00"]],
  ["0 9 * * 1-7/2", ["01T09:00", "03T09:00", "05T09:00", "07T09:00"]],
  ["*/90 * * * *", ["01T01:00", "01T02:00"]],
  ["1,,2, 0 * * *", ["01T00:01", "01T00:02", "02T00:01"]],
  ["0 0/30 0 * * *", ["01T00:30", "02T00:00"]],
  ["@every 1h30m", ["01T01:30", "01T03:00"]],
  ["@every 0.5h999ms", ["01T00:30", "01T01:00"]],
  ["0 9 2 * 3", ["02T09:00", "03T09:00", "10T09:00"]],
  ["0 9 */2 * *", ["01T09:00", "03T09:00"]],
  ["0 9 */1 * */1", ["01T09:00", "02T09:00"]],
  ["0 9 */2 * +1", ["01T09:00", "15T09:00"]],
])("%s is due at %j", (cron, expected) => {
  expect(ticksOf(cron, "UTC", "2027-03-01", expected.length)).toEqual(expected);
});

test.each([
  ["0 9 */1 * 1-5", "crontab and Kubernetes", "0 9 * * 1-5", "0 9 * * *"],
  ["0 9 15 * */1", "crontab and Kubernetes", "0 9 15 * *", "0 9 * * *"],
  ["0 9 */2 * 1", "crontab", "0 9 */2 * +1", "0 9 1-31/2 * 1"],
  ["0 9 1 * */2", "crontab", "0 9 1 * +*/2", "0 9 1 * 0-6/2"],
  ["0 9 1,* * 1", "Kubernetes", "0 9 * * 1", "0 9 * * *"],
])("%s is rejected, because %s would read it differently", (cron, readers, both, either) => {
  expect(() => timetableOf(cron)).toThrow(
    new TypeError(
      `invalid cron expression "${cron}": ${readers} would require both day fields to match, and other schedulers only one. Write "${both}" to require both, or "${either}" for either`,
    ),
  );
  const days = ticksOf(either, "UTC", "2027-03-01", 40);
  expect(ticksOf(both, "UTC", "2027-03-01", 40)).not.toEqual(days);

  // A record that has the expression keeps the ticks that its scheduler computed.
  const recorded = recordedTimetable({ cron, timeZone: "UTC", nextTick: 0 });
  for (let day = 0; day < 40; day++) {
    const at = Date.parse("2027-03-01") + day * 86_400_000;
    expect(recorded.latest(at)).toBe(timetableOf(either).latest(at));
  }
});

test("a recorded abbreviation keeps its ticks, and a recorded zone that does not exist has none", () => {
  const recorded = (timeZone) => recordedTimetable({ cron: "0 9 * * *", timeZone, nextTick: 0 });
  expect(recorded("BST").after(Date.parse("2027-07-01"))).toBe(Date.parse("2027-07-01T03:00Z"));
  expect(recorded("Berlin")).toBe(undefined);
});

test.each([
  ["UTC", "01T09:00"],
  ["utc", "01T09:00"],
  ["Europe/Kyiv", "01T06:00"],
  ["Europe/Kiev", "01T06:00"],
  ["Asia/Kolkata", "01T03:30"],
  ["US/Eastern", "01T13:00"],
  ["CET", "01T07:00"],
  ["Etc/GMT-1", "01T08:00"],
])("09:00 in %s is %s in UTC", (zone, tick) => {
  expect(ticksOf("0 9 * * *", zone, "2027-07-01", 1)).toEqual([tick]);
});

const tzdata = "/usr/share/zoneinfo/tzdata.zi";

test.skipIf(!existsSync(tzdata))("a time zone is accepted only if the tz database has it", () => {
  const names = [...readFileSync(tzdata, "utf8").matchAll(/^(?:Z|L \S+) (\S+)/gm)].map(
    ([, name]) => name,
  );
  const succeeds = (call: () => unknown) => {
    try {
      call();
      return true;
    } catch {
      return false;
    }
  };
  const letters = [..."ABCDEFGHIJKLMNOPQRSTUVWXYZ"];
  // All of Java's abbreviations end in T.
  const abbreviations = letters.flatMap((first) => letters.map((second) => `${first}${second}T`));
  // The host's database may be newer than that of Node.js.
  const known = [...new Set([...names, ...abbreviations])].filter((timeZone) =>
    succeeds(() => new Intl.DateTimeFormat("en", { timeZone })),
  );
  expect(known).toEqual(expect.arrayContaining(["BST", "Europe/Kyiv", "ROK"]));
  expect(known.filter((zone) => succeeds(() => timetableOf("0 9 * * *", zone)))).toEqual(
    known.filter((zone) => names.includes(zone)),
  );
});
