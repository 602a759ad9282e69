import type { Job } from "../../../../openapi/client/index.ts";
import { base, client } from "../cluster.ts";
import { useCurrent } from "../countdown.tsx";
import { Ago, Loading } from "../design/labels.tsx";
import { useDenial } from "../design/permitted.tsx";
import { Detail, Table } from "../design/table.tsx";
import { Text } from "../design/text.tsx";
import { fullPage, Pager, Search } from "../paging.tsx";
import { Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { currentUrl, linkTo } from "../routing.ts";
import { quoted } from "../words.ts";
import { JobDetail } from "./job-detail.tsx";
import { Health, Outcome, Schedule, Tick } from "./labels.tsx";
import { Pause } from "./pause.tsx";

const limit = 50;

export function JobsView() {
  const name = currentUrl.value.what;
  return name === "" ? <JobList /> : <JobDetail name={name} key={name} />;
}

function JobList() {
  const { q: prefix = "", after: cursor } = Object.fromEntries(currentUrl.value.parameters);
  const page = useCurrent(
    () => fullPage((next) => client.jobs.list({ prefix, ...next }), limit, cursor),
    `${cursor} ${prefix}`,
  )?.value;
  const isPartial = useDenial([{ kind: "lock", verb: "read", prefix }]) !== undefined;
  return (
    <section class="jobs">
      <h1>Jobs</h1>
      <p class="soft">
        Scheduled jobs. Your hosts run them, and the cluster gives each tick to one host.
        {isPartial && " You see only the jobs whose locks you may read."}
      </p>
      <div class="toolbar">
        <Search label="Filter by prefix" />
      </div>
      {page === undefined && <Loading />}
      {page?.ok === false && <Problem text={`Cannot list the jobs: ${page.error.detail}`} />}
      {page?.ok && page.value.items.length === 0 && (
        <NoJobs isAll={prefix === "" && !cursor} isPartial={isPartial} />
      )}
      {page?.ok && page.value.items.length > 0 && <JobTable jobs={page.value.items} />}
      <div class="toolbar">
        <Pager next={page?.ok ? page.value.cursor : null} />
      </div>
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold job ls ${quoted(prefix)}`.replace(/ ''$/, "") },
          {
            name: "curl",
            text: `curl ${quoted(`${base}/v1/jobs?prefix=${encodeURIComponent(prefix)}`)}`,
          },
          {
            name: "SDK",
            text: `const page = await client.jobs.list({ prefix: ${JSON.stringify(prefix)} });`,
          },
        ]}
      />
    </section>
  );
}

function NoJobs({ isAll, isPartial }: { readonly isAll: boolean; readonly isPartial: boolean }) {
  if (isPartial) return <Empty>No jobs that you may read are on this page.</Empty>;
  return isAll ? (
    <Empty command="keyhold job run reports/nightly --cron '0 3 * * *' --retry-attempts 3 -- node report.js">
      No jobs. Schedule a command:
    </Empty>
  ) : (
    <Empty>No jobs on this page match.</Empty>
  );
}

function JobTable({ jobs }: { readonly jobs: readonly Job[] }) {
  return (
    <Table
      label="Jobs"
      items={jobs}
      keyOf={({ name }) => name}
      columns={{
        Job: ({ name }) => (
          <a href={linkTo("jobs", name)}>
            <Text text={name} />
          </a>
        ),
        Health: (job) => (
          <>
            <Health job={job} />
            {job.paused && (
              <Detail>
                <Pause pause={job.paused} />
              </Detail>
            )}
          </>
        ),
        Schedule: (job) => <Schedule job={job} />,
        "Last run": ({ runs: [last] }) =>
          last === undefined ? (
            <span class="soft">none yet</span>
          ) : (
            <>
              <Outcome run={last} />
              <Detail>
                tick <Tick tick={last.tick} />
              </Detail>
            </>
          ),
        "Last success": ({ succeededAt }) =>
          succeededAt ? <Ago time={succeededAt} /> : <span class="soft">–</span>,
        "Next tick": ({ schedule, paused }) =>
          schedule === null || paused ? (
            <span class="soft">–</span>
          ) : (
            <Tick tick={schedule.nextTick} />
          ),
      }}
    />
  );
}
