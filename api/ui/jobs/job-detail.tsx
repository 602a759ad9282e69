import { useId, useState } from "preact/hooks";
import type { Job, JobRunRecord } from "../../../openapi/client/index.ts";
import { runMs, tickText } from "../../../src/isomorphic/doctor/jobs.ts";
import { client } from "../cluster.ts";
import { Elapsed, usePolled } from "../countdown.tsx";
import { Ago, Loading, ResultNotice } from "../design/labels.tsx";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Text } from "../design/text.tsx";
import { Confirm, Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { linkTo } from "../routing.ts";
import { count, failedWrite, quoted, span } from "../words.ts";
import { Health, isRetryable, Outcome, Schedule, Tick } from "./labels.tsx";

/** A job's health and last runs. */
export function JobDetail({ name }: { readonly name: string }) {
  const [dialog, setDialog] = useState<"remove" | JobRunRecord>();
  const [outcome, setOutcome] = useState<{ readonly done?: string; readonly problem?: string }>({});
  const read = usePolled(() => client.jobs.get(name), `${outcome.done}`)?.value;
  const job = read?.ok ? read.value : undefined;
  const denial = useDenial([{ kind: "lock", verb: "break", name }]);
  const reasonId = useId();
  const open = (next: typeof dialog) => {
    setOutcome({});
    setDialog(next);
  };
  const confirm = async (write: Promise<Written>, done: string) => {
    const result = await write;
    setDialog(undefined);
    setOutcome(result.ok ? { done } : { problem: failedWrite(result.error) });
  };
  const onCancel = () => setDialog(undefined);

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
            <Action denial={denial} reasonId={reasonId} onClick={() => open("remove")}>
              Remove
            </Action>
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
      {job && <Facts job={job} />}
      {job && <Runs job={job} denial={denial} reasonId={reasonId} onRetry={open} />}
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold job show ${quoted(name)}` },
          { name: "SDK", text: `const job = await client.jobs.get(${JSON.stringify(name)});` },
        ]}
      />
      {typeof dialog === "object" && (
        <Confirm
          title="Retry this run?"
          action="Request retry"
          tone="primary"
          onConfirm={() =>
            confirm(client.jobs.retry(name, { tick: dialog.tick }), "Requested the retry.")
          }
          onCancel={onCancel}
        >
          <p>
            A scheduler of this job runs tick <Tick tick={dialog.tick} /> again, from its beginning.
            If none is running, the request waits for one, or for the next call from crontab or a
            CronJob.
          </p>
        </Confirm>
      )}
      {dialog === "remove" && (
        <Confirm
          title="Remove this job?"
          action="Remove job"
          name={name}
          onConfirm={() => confirm(client.jobs.remove(name), "Removed the job.")}
          onCancel={onCancel}
        >
          <p>
            This deletes its record, so a host that asks for a finished tick runs it again. It stops
            no scheduler: one that is still running creates the job again at its next tick.
          </p>
        </Confirm>
      )}
    </article>
  );
}

type Written =
  | { readonly ok: true }
  | { readonly ok: false; readonly error: { readonly code: string; readonly detail: string } };

function Facts({ job }: { readonly job: Job }) {
  const { name, healthDetail, schedule, missed, retry, legacyKey } = job;
  const facts = {
    Health: (
      <>
        <Health job={job} /> {healthDetail !== null && <Text text={healthDetail} />}
      </>
    ),
    Retry: retry && (
      <>
        Tick <Tick tick={retry.tick} /> has not started again.{" "}
        {retry.by === null ? "A user" : <Person author={retry.by} />} requested that{" "}
        <Ago time={retry.requestedAt} />. It waits for a scheduler, or for the next call from
        crontab or a CronJob. To run it now:
        <pre>{`keyhold job once ${quoted(name)} --tick ${tickText(retry.tick)} -- PROGRAM`}</pre>
      </>
    ),
    Schedule: <Schedule job={job} />,
    "Next tick": schedule && <Tick tick={schedule.nextTick} />,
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

function Runs(props: {
  readonly job: Job;
  readonly denial: string | undefined;
  readonly reasonId: string;
  readonly onRetry: (run: JobRunRecord) => void;
}) {
  const { job, denial, reasonId, onRetry } = props;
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
            Tick: ({ tick, attempt }) => (
              <>
                <Tick tick={tick} />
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
            mayRetry(run) && (
              <Action
                denial={denial}
                isPlain
                label={`Retry tick ${tickText(run.tick)}`}
                reasonId={reasonId}
                onClick={() => onRetry(run)}
              >
                Retry
              </Action>
            )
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
