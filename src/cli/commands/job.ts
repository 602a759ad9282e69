import { setTimeout as delay } from "node:timers/promises";
import { type Command, InvalidArgumentError, Option } from "commander";
import type { Job } from "../../../openapi/client/index.ts";
import { jobDefaults } from "../../../openapi/client/jobs/options.ts";
import { defined } from "../../../openapi/client/options.ts";
import { describeRun, outcomes, runMs, tickText } from "../../isomorphic/doctor/jobs.ts";
import { allItems, onCluster, type Session, withClusterFlags } from "../cluster/session.ts";
import {
  type OnceFlags,
  runOneTick,
  runOnSchedule,
  type ScheduleFlags,
} from "../programs/scheduled.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { duration, timeOption } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { type Block, paragraph } from "../terminal/output.ts";
import { column } from "../terminal/table.ts";
import { commandLine, formatDuration } from "../terminal/text.ts";

const cronHelp = "cron expression with five fields, or six with seconds first";

const runNotes = `
Start it on several hosts: one of them runs each tick. The program finds its tick in KEYHOLD_TICK, in Unix milliseconds.
After SIGTERM, a run in progress has --drain to finish, and is then stopped and handed over. Ctrl-C hands it over at once.`;

const onceNotes = `
For crontab and Kubernetes CronJobs. Give --cron the schedule that starts this command, so that all hosts agree on the
tick. It exits with 0 only if the program succeeded, here or on another host, or if another host is running this tick.
Otherwise: the program's exit code, 124 at the time limit, 75 if it was interrupted, and 11 if it did not run.
It warns if it is called far from any tick, as when --time-zone is not that of the crontab.`;

const retryNotes = `
The cluster runs no program itself. A running \`keyhold job run\` or \`jobs.schedule\` starts the run within ten seconds. If
none does within --wait, this command exits with 11, and the request waits for a scheduler or the next \`keyhold job once\`.
Exit code 0 means that the run has started, not that it has succeeded.`;

const retryPollMs = 250;

export function defineJob(command: Command): void {
  withRunnerFlags(
    command
      .command("run")
      .description("keep running, and start a program at each tick of a schedule on one host")
      .requiredOption("--cron <expression>", cronHelp),
  )
    .addHelpText(
      "after",
      `${runNotes}\n${examples(
        "keyhold job run reports/nightly --cron '0 3 * * *' --time-zone Europe/Berlin -- ./report.sh",
        "keyhold job run cache/warm --cron '*/5 * * * *' --time-limit 4m --no-catch-up -- node warm.js",
      )}`,
    )
    .action(onCluster<ScheduleFlags, [string, readonly string[]]>(runOnSchedule));
  withRunnerFlags(
    command
      .command("once")
      .description("run a program for the current tick, unless another host has it, and exit")
      .option("--cron <expression>", cronHelp)
      .addOption(
        tickOption("instead of --cron: the scheduled time, or a number that rises").conflicts([
          "cron",
          "timeZone",
        ]),
      )
      .option(
        "--wait <time>",
        "how long to wait for another host's run, in order to take over if it is interrupted (default: just over --ttl)",
        duration,
      ),
  )
    .addHelpText(
      "after",
      `${onceNotes}\n${examples(
        "keyhold job once reports/hourly --cron '0 * * * *' --time-limit 50m -- ./report.sh",
        "keyhold job once reports/hourly --tick 2027-01-04T03:00Z -- ./report.sh",
      )}`,
    )
    .action(onCluster<OnceFlags, [string, readonly string[]]>(runOneTick));
  withClusterFlags(command.command("ls"), "table")
    .description("list jobs with their health and their last run")
    .argument("[prefix]", "list only jobs with this prefix", "")
    .addHelpText("after", examples("keyhold job ls", "keyhold job ls reports/ -o json"))
    .action(onCluster<object, [string]>(list));
  withClusterFlags(command.command("show"), "table")
    .description("show a job's schedule, health and last runs with their errors")
    .argument("<name>", "job name")
    .addHelpText("after", examples("keyhold job show reports/nightly"))
    .action(onCluster<object, [string]>(show));
  withClusterFlags(command.command("retry"), "table")
    .description("have a scheduler repeat a run that failed, timed out or was interrupted")
    .argument("<name>", "job name")
    .addOption(tickOption("the tick to repeat, as `job show` prints it (default: the newest)"))
    .addOption(
      timeOption(
        "--wait <time>",
        "how long to wait for the run to start; 0s only requests it",
        "15s",
      ),
    )
    .addHelpText("after", `${retryNotes}\n${examples("keyhold job retry reports/nightly")}`)
    .action(onCluster<RetryFlags, [string]>(retry));
  withClusterFlags(command.command("rm"), "table")
    .description("delete a job's record, so that it forgets its ticks; stop its schedulers first")
    .argument("<name>", "job name")
    .addHelpText("after", examples("keyhold job rm reports/nightly"))
    .action(onCluster<object, [string]>(remove));
}

function withRunnerFlags(command: Command): Command {
  return withClusterFlags(
    command
      .argument("<name>", "job name, which is also the name of its lock")
      .argument("<program...>", "program and its arguments, after --")
      .option("--time-zone <zone>", "time zone of --cron, such as Europe/Berlin (default: UTC)")
      .option(
        "--time-limit <time>",
        "stop the program and every process that it started after this time (default: no limit)",
        duration,
      )
      .option("--no-catch-up", "never start a tick more than a minute after its scheduled time")
      .option("--no-rerun", "never start a tick again after its run was interrupted")
      .addOption(timeOption("--drain <time>", "how long a run may continue after SIGTERM", "20s"))
      .addOption(
        timeOption(
          "--grace <time>",
          "time between SIGTERM and SIGKILL to stop the program",
          `${jobDefaults.graceMs / 1_000}s`,
        ),
      )
      .addOption(
        timeOption(
          "--ttl <time>",
          "lease TTL: a run is interrupted this long after a crash",
          `${jobDefaults.ttlMs / 1_000}s`,
        ),
      )
      .option("--owner <text>", "owner to record for each run (default: host name and process ID)"),
  );
}

function tickOption(description: string): Option {
  return new Option("--tick <tick>", description).argParser((text) => {
    if (/^\d{1,15}$/.test(text)) return Number(text);
    // Without an offset, hosts in different time zones would disagree.
    const [, day] = /^(\d{4}-\d\d-\d\d)(T[\d:.]+(Z|[+-]\d\d:?\d\d))?$/.exec(text) ?? [];
    const timeMs = Date.parse(text);
    // Date.parse turns February 30 into a day in March.
    if (day !== undefined && timeMs >= 0 && new Date(day).toISOString().startsWith(day))
      return timeMs;
    throw new InvalidArgumentError(
      "Expected an integer, a date such as 2027-01-04, or a time with its offset such as 2027-01-04T03:00Z.",
    );
  });
}

async function list({ client, print }: Session<object>, prefix: string): Promise<Exit> {
  const read = await allItems((next) => client.jobs.list({ prefix, limit: 1000, ...next }));
  if (!read.ok) return failWith("listing jobs", read.error);
  const { items } = read.value;
  if (items.length === 0) say("No jobs were found.");
  await print({
    data: items,
    items,
    raw: items.map(({ name }) => name).join("\n"),
    human: {
      headers: [
        "JOB",
        column.state("HEALTH"),
        column.shortened("SCHEDULE", "below"),
        column.age("LAST TICK"),
        column.state("OUTCOME", "omit"),
        column.age("NEXT TICK"),
      ],
      rows: items.map(({ name, health, schedule, runs: [last] }) => [
        name,
        health,
        schedule && `${schedule.cron} (${schedule.timeZone})`,
        last ? tickText(last.tick) : null,
        last ? outcomes[last.outcome] : null,
        schedule && tickText(schedule.nextTick),
      ]),
    },
  });
  return "ok";
}

async function show({ client, print }: Session<object>, name: string): Promise<Exit> {
  const read = await client.jobs.get(name);
  if (!read.ok) return failWith(name, read.error);
  await print({ data: read.value, raw: read.value.health, human: linesOf(read.value) });
  return "ok";
}

function linesOf(job: Job): readonly Block[] {
  const { name, health, healthDetail, schedule, missed, retry, legacyKey, runs } = job;
  const facts = {
    Job: name,
    Health: healthDetail === null ? health : `${health}. ${healthDetail}`,
    Schedule: schedule && `${schedule.cron} (${schedule.timeZone})`,
    "Next tick": schedule && tickText(schedule.nextTick),
    "Missed ticks": missed === 0 ? null : String(missed),
    Retry:
      retry &&
      `tick ${tickText(retry.tick)} waits for a scheduler, requested at ${retry.requestedAt}${retry.by === null ? "" : ` by ${retry.by}`}`,
    "Old record":
      legacyKey && `${legacyKey}; delete this key when nothing uses lock run or locks.once for it`,
  };
  const table = {
    headers: [
      "TICK",
      "ATTEMPT",
      column.state("OUTCOME"),
      "STARTED",
      "TOOK",
      column.whole("OWNER", "below"),
      column.wrapped("ERROR", "below"),
    ],
    rows: runs.map((run) => {
      const tookMs = runMs(run);
      return [
        tickText(run.tick),
        run.attempt,
        outcomes[run.outcome],
        run.startedAt.replace(/\.\d+Z$/, "Z"),
        tookMs === undefined ? null : formatDuration(tookMs),
        run.owner,
        run.error,
      ];
    }),
    cellMax: Number.POSITIVE_INFINITY,
  };
  return [
    ...Object.entries(facts).flatMap(([label, text]) =>
      text === null ? [] : paragraph(text, `${label}:`.padEnd(14)),
    ),
    "",
    runs.length === 0 ? "It has not run yet." : table,
  ];
}

type RetryFlags = { readonly tick?: number; readonly wait: number };

async function retry({ client, flags, print }: Session<RetryFlags>, name: string): Promise<Exit> {
  const requested = await client.jobs.retry(name, defined({ tick: flags.tick }));
  if (!requested.ok) return failWith(name, requested.error);
  const { tick } = requested.value;
  const report = (run: Job["runs"][number] | null, human: string) =>
    print({ data: { name, tick, run }, raw: String(tick), human });
  const pending = `requested a retry of tick ${tickText(tick)} of ${name}`;
  const byHand = `${commandLine("job once", [name], ["--tick", tickText(tick)])} -- PROGRAM`;
  if (flags.wait === 0) {
    await report(null, pending);
    say(
      `It starts when a scheduler or the next one-shot call of this job finds it. To run it now: ${byHand}`,
    );
    return "ok";
  }

  if (process.stderr.isTTY) say("Waiting for a scheduler to start the run.");
  const deadline = performance.now() + flags.wait;
  for (;;) {
    const read = await client.jobs.get(name);
    if (!read.ok) return failWith(`${pending}, but cannot check that it started`, read.error);
    const { retry, runs } = read.value;
    if (retry?.tick !== tick) {
      const run = runs.find((one) => one.tick === tick);
      if (retry !== null || run === undefined)
        return fail("conflict", `${name}: another request or run has replaced this retry`);
      await report(run, startedLine(name, run));
      return "ok";
    }
    if (performance.now() >= deadline) {
      await report(null, pending);
      const running = runs.find(({ outcome }) => outcome === "running");
      const cause = running ? describeRun(running) : "no scheduler has taken it";
      return fail(
        "notRun",
        `the retry has not started after ${formatDuration(flags.wait)}: ${cause}. It stays requested, for a scheduler or the next one-shot call of this job. To run it now: ${byHand}`,
      );
    }
    await delay(retryPollMs);
  }
}

function startedLine(name: string, run: Job["runs"][number]): string {
  const { attempt, tick, owner, outcome, error } = run;
  const where = owner === null ? "" : ` on ${owner}`;
  const state =
    outcome === "running"
      ? `It is still running. For its outcome: ${commandLine("job show", [name])}`
      : `Its outcome: ${outcomes[outcome]}${error === null ? "" : ` (${error})`}`;
  return `started attempt ${attempt} of ${name} for tick ${tickText(tick)}${where}. ${state}`;
}

async function remove({ client, print }: Session<object>, name: string): Promise<Exit> {
  const removed = await client.jobs.remove(name);
  if (!removed.ok) return failWith(name, removed.error);
  const { legacyKey } = removed.value;
  await print({ data: removed.value, raw: name, human: `deleted the job ${name}` });
  say("A scheduler that is still running creates it again at its next tick.");
  if (legacyKey !== null)
    say(
      `The config key ${legacyKey} still holds its last tick. To forget that too: ${commandLine("del", [legacyKey])}`,
    );
  return "ok";
}
