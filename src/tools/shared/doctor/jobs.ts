/** Describes scheduled jobs to people. The nodes decide a job's health. */
import type {
  Job,
  JobPause,
  JobRequest,
  JobRunRecord,
  KeyholdClient,
} from "../../../../openapi/client/index.ts";
import { tickText } from "../../../core/base/tick-text.ts";
import { jobsMax } from "../../../core/machine/limits.ts";
import type { Finding } from "./finding.ts";
import { nearLimitFindings } from "./limits.ts";

const outcomes: Readonly<Record<JobRunRecord["outcome"], string>> = {
  running: "running",
  succeeded: "succeeded",
  failed: "failed",
  timedOut: "timed out",
  interrupted: "interrupted",
};

/** The cluster records a cancelled run as failed. */
export function outcomeText({ outcome, cancelled }: JobRunRecord): string {
  return cancelled ? "cancelled" : outcomes[outcome];
}

export function runningOf({ runs }: Job): JobRunRecord | undefined {
  return runs.find(({ outcome }) => outcome === "running");
}

/** Continues "paused", as in `by ann at 2027-01-04T09:30:00Z: the database is being moved`. */
export function describePause({ by, pausedAt, reason }: JobPause): string {
  return `by ${by} at ${pausedAt.replace(/\.\d+Z$/, "Z")}${reason ? `: ${reason}` : ""}`;
}

/** How long a run took. Undefined while it runs, and if its runner vanished. */
export function runMs({ startedAt, endedAt }: JobRunRecord): number | undefined {
  return endedAt === null ? undefined : Math.max(0, Date.parse(endedAt) - Date.parse(startedAt));
}

/** Such as `tick 7 failed on web-1 (report.sh exited with code 3)`. */
export function describeRun({ tick, outcome, owner, error }: JobRunRecord): string {
  const verb = { running: "is ", interrupted: "was " }[outcome as string] ?? "";
  const where = owner === null ? "" : ` on ${owner}`;
  return `tick ${tickText(tick)} ${verb}${outcomes[outcome]}${where}${error === null ? "" : ` (${error})`}`;
}

/** Such as `attempt 2 of tick 7 is due at 2027-01-04T09:30:00Z`. */
export function describeRequest(request: JobRequest): string {
  const { kind, tick, attempt, by, reason, requestedAt, dueAt, waitMs } = request;
  const [requested, due] = [requestedAt, dueAt].map((time) => time.replace(/\.\d+Z$/, "Z"));
  const subject = `${kind === "trigger" ? "the triggered" : `attempt ${attempt} of`} tick ${tickText(tick)}`;
  const awaited = waitMs === null ? "the end of the pause" : "a scheduler";
  const state = waitMs ? `is due at ${due}` : `waits for ${awaited}`;
  if (kind === "automatic") return `${subject} ${state}`;
  return `${subject} ${state}, requested at ${requested}${by === null ? "" : ` by ${by}`}${reason ? `: ${reason}` : ""}`;
}

type CommandFor = (subcommand: "show" | "resume", name: string) => string;

/** An outage makes every job overdue, which must not bury the other findings. */
const namedMax = 10;
const urgency: readonly Job["health"][] = ["hung", "ahead", "overdue", "failing"];

/**
 * Checks the jobs that the caller may read. `commandFor` builds a subcommand of `keyhold job` for
 * one. It reports nothing if there are no jobs.
 */
export async function jobFindings(
  { jobs }: Pick<KeyholdClient, "jobs">,
  commandFor: CommandFor,
): Promise<readonly Finding[]> {
  const all: Job[] = [];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const page = await jobs.list({ limit: 1_000, ...(cursor && { cursor }) });
    if (!page.ok) return unlistedFindings(page.error);
    all.push(...page.value.items);
    cursor = page.value.cursor;
  }

  const help = "remove the jobs that no longer run, with `keyhold job rm NAME`";
  return [
    ...nearLimitFindings("jobs", { count: all.length, max: jobsMax, help }),
    ...healthFindings(all, commandFor),
    ...pauseFindings(all, commandFor),
  ];
}

/** A pause is deliberate, so it fails no check. But no alert would remind an operator of it. */
function pauseFindings(all: readonly Job[], commandFor: CommandFor): readonly Finding[] {
  const note = (what: string, help: string): Finding => ({ level: "ok", isNote: true, what, help });
  const notes = all.flatMap(({ name, paused }) =>
    paused
      ? note(
          `the job ${name} was paused ${describePause(paused)}`,
          `when it may run again, use \`${commandFor("resume", name)}\``,
        )
      : [],
  );
  const more = notes.splice(namedMax).length;
  return more === 0 ? notes : [...notes, note(`more paused jobs: ${more}`, "run `keyhold job ls`")];
}

function healthFindings(all: readonly Job[], commandFor: CommandFor): readonly Finding[] {
  const unhealthy = urgency.flatMap((health) => all.filter((job) => job.health === health));
  if (unhealthy.length === 0) {
    const { length } = all.filter(({ paused }) => !paused);
    const what = length === 1 ? "1 job is healthy" : `${length} jobs are healthy`;
    return length === 0 ? [] : [{ level: "ok", what, help: "" }];
  }
  const named = unhealthy.slice(0, namedMax).map(
    ({ name, health, healthDetail }): Finding => ({
      level: "warning",
      what: `the job ${name} is ${health === "ahead" ? "ahead of the clock" : health}`,
      help: `${healthDetail} See \`${commandFor("show", name)}\`.`,
    }),
  );
  const more = unhealthy.length - named.length;
  const what = `more jobs that are not healthy: ${more}`;
  return more === 0 ? named : [...named, { level: "warning", what, help: "run `keyhold job ls`" }];
}

function unlistedFindings(error: {
  readonly code: string;
  readonly detail: string;
}): readonly Finding[] {
  if (error.code === "permission_denied")
    return [{ level: "ok", what: "jobs were not checked: that needs read:lock", help: "" }];
  return [
    {
      level: "warning",
      what: `cannot check the jobs: ${error.detail}`,
      help: "fix the other findings, and try `keyhold job ls`",
    },
  ];
}
