import type { ComponentChildren } from "preact";
import { useId, useRef, useState } from "preact/hooks";
import type { Job, JobRunRecord } from "../../../openapi/client/index.ts";
import { tickText } from "../../../src/base/tick-text.ts";
import { runMs } from "../../../src/isomorphic/doctor/jobs.ts";
import { client } from "../cluster.ts";
import { Elapsed, usePolled } from "../countdown.tsx";
import { Ago, Loading, ResultNotice } from "../design/labels.tsx";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Text } from "../design/text.tsx";
import { Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { linkTo } from "../routing.ts";
import { count, quoted, span } from "../words.ts";
import { type Control, type ControlOutcome, JobDialog } from "./job-dialog.tsx";
import { Health, isRetryable, Outcome, Schedule, Tick } from "./labels.tsx";
import { Pause } from "./pause.tsx";

/** A job's health and last runs, with the controls of an operator. */
export function JobDetail({ name }: { readonly name: string }) {
  const [control, setControl] = useState<Control>();
  const [outcome, setOutcome] = useState<ControlOutcome>({});
  const read = usePolled(() => client.jobs.get(name), `${outcome.done}`)?.value;
  // A failed read must not close the dialog in which an operator is typing.
  const lastRead = useRef<Job>();
  const job = read?.ok ? read.value : undefined;
  lastRead.current = job ?? lastRead.current;
  const cancellable = job && cancellableOf(job);
  const denial = useDenial([{ kind: "lock", verb: "break", name }]);
  const reasonId = useId();
  const close = (result: ControlOutcome) => {
    setControl(undefined);
    setOutcome(result);
  };
  const button: Button = (chosen, text, label) => (
    <Action
      denial={denial}
      reasonId={reasonId}
      {...(label !== undefined && { label, isPlain: true })}
      onClick={() => {
        setOutcome({});
        setControl(chosen);
      }}
    >
      {text}
    </Action>
  );

  return (
    <article class="entry jobs">
      <nav class="crumbs" aria-label="Parent view">
        <a href={linkTo("jobs")}>All jobs</a>
      </nav>
      <header>
        <h1 class="key">
          <Text text={name} />
        </h1>
        {job && (
          <div class="actions">
            <Denial id={reasonId} text={denial} />
            {job.paused ? button({ kind: "resume" }, "Resume") : button({ kind: "pause" }, "Pause")}
            {cancellable && button({ kind: "cancel", tick: cancellable.tick }, "Cancel run")}
            {button({ kind: "trigger" }, "Trigger")}
            {!job.paused && button({ kind: "remove" }, "Remove")}
          </div>
        )}
      </header>
      {outcome.done && <ResultNotice result={outcome}>{outcome.done}</ResultNotice>}
      <Problem text={outcome.problem} />
      {read === undefined && <Loading />}
      {read?.ok === false &&
        (read.error.code === "job_not_found" ? (
          <Empty>There is no job with this name.</Empty>
        ) : (
          <Problem text={`Cannot read the job: ${read.error.detail}`} />
        ))}
      {job?.paused && (
        <p class="notice caution">
          <Pause pause={job.paused} />
        </p>
      )}
      {job && <Facts job={job} button={button} />}
      {job && <Runs job={job} button={button} />}
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold job show ${quoted(name)}` },
          { name: "SDK", text: `const job = await client.jobs.get(${JSON.stringify(name)});` },
        ]}
      />
      {lastRead.current && control && (
        <JobDialog job={lastRead.current} control={control} onClose={close} />
      )}
    </article>
  );
}

/** Makes a button that opens the dialog of `control`. */
type Button = (control: Control, text: string, label?: string) => ComponentChildren;

/** The run in progress, or else an interrupted one, which a scheduler may be about to repeat. */
function cancellableOf({ runs, tick }: Job): JobRunRecord | undefined {
  const newest = runs.find((run) => run.tick === tick);
  return (
    runs.find(({ outcome }) => outcome === "running") ??
    (newest?.outcome === "interrupted" ? newest : undefined)
  );
}

function Facts({ job, button }: { readonly job: Job; readonly button: Button }) {
  const { name, healthDetail, schedule, missed, paused, retry, legacyKey } = job;
  const facts = {
    Health: (
      <>
        <Health job={job} /> {healthDetail !== null && <Text text={healthDetail} />}
      </>
    ),
    [retry?.triggered ? "Trigger" : "Retry"]: retry && (
      <>
        Tick <Tick tick={retry.tick} /> has not started{!retry.triggered && " again"}.{" "}
        {retry.by === null ? "A user" : <Person author={retry.by} />} requested that{" "}
        <Ago time={retry.requestedAt} />
        {retry.reason && <Text text={` (${retry.reason})`} />}.{" "}
        {button({ kind: "withdraw", tick: retry.tick }, "Withdraw", "Withdraw the request")}
        <Waiting job={job} request={retry} />
      </>
    ),
    Schedule: <Schedule job={job} />,
    "Next tick": schedule && !paused && <Tick tick={schedule.nextTick} />,
    "Missed ticks": missed > 0 && count(missed),
    Lock: <a href={linkTo("locks", name)}>Holder and timeline</a>,
    "Old record": legacyKey && (
      <>
        <a href={linkTo("config", legacyKey)}>
          <Text text={legacyKey} />
        </a>
        . Delete this key when nothing uses <code>lock run</code> or <code>locks.once</code> for it.
      </>
    ),
  };
  return (
    <dl>
      {Object.entries(facts).map(
        ([label, fact]) =>
          fact && (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{fact}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

/** Why a requested run has not started. */
function Waiting(props: { readonly job: Job; readonly request: NonNullable<Job["retry"]> }) {
  const { job, request } = props;
  if (job.paused && !request.triggered) return <p>It waits for the end of the pause.</p>;
  if (job.runs.some(({ outcome }) => outcome === "running"))
    return <p>It waits for the run in progress.</p>;
  return (
    <>
      <p>
        It waits for a scheduler, or for the next call from crontab or a CronJob. To run it now:
      </p>
      <pre>{`keyhold job once ${quoted(job.name)} --tick ${tickText(request.tick)} -- PROGRAM`}</pre>
    </>
  );
}

function Runs({ job, button }: { readonly job: Job; readonly button: Button }) {
  // Runs come newest first, and only a tick's latest attempt counts.
  const mayRetry = (run: JobRunRecord) =>
    isRetryable(run) &&
    run.tick !== job.retry?.tick &&
    run === job.runs.find(({ tick }) => tick === run.tick);
  return (
    <section class="part">
      <h2>Last runs</h2>
      {job.runs.length === 0 ? (
        <p class="soft">It has not run yet.</p>
      ) : (
        <Table
          label="Last runs"
          items={job.runs}
          keyOf={({ fence }) => fence}
          columns={{
            Tick: ({ tick, attempt, triggered }) => (
              <>
                <Tick tick={tick} />
                {triggered && <Detail>triggered</Detail>}
                {attempt > 1 && <Detail>attempt {attempt}</Detail>}
              </>
            ),
            Outcome: (run) => (
              <>
                <Outcome run={run} />
                {run.error !== null && (
                  <pre>
                    <Text text={run.error} />
                  </pre>
                )}
              </>
            ),
            Started: ({ startedAt }) => <Ago time={startedAt} />,
            Took: (run) => <Took run={run} />,
            Owner: ({ owner }) =>
              owner === null ? <span class="soft">unnamed</span> : <Text text={owner} />,
          }}
          actions={(run) =>
            mayRetry(run) &&
            button({ kind: "retry", tick: run.tick }, "Retry", `Retry tick ${tickText(run.tick)}`)
          }
        />
      )}
    </section>
  );
}

function Took({ run }: { readonly run: JobRunRecord }) {
  if (run.outcome === "running") return <Elapsed sinceMs={Date.parse(run.startedAt)} />;
  const ms = runMs(run);
  return ms === undefined ? <span class="soft">unknown</span> : <span>{span(ms)}</span>;
}
