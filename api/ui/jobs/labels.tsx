import type { Job, JobRunRecord } from "../../../openapi/client/index.ts";
import { isTime, tickText } from "../../../src/base/tick-text.ts";
import { outcomeText } from "../../../src/isomorphic/doctor/jobs.ts";
import { Badge } from "../design/labels.tsx";
import { Detail } from "../design/table.tsx";
import { Text } from "../design/text.tsx";
import { moment } from "../words.ts";

export function Health({ job: { health, paused, retry } }: { readonly job: Job }) {
  return (
    <>
      {health !== "ok" && <Badge tone="bad">{health}</Badge>}
      {paused ? (
        <Badge tone="warn">paused</Badge>
      ) : (
        health === "ok" && <Badge tone="good">healthy</Badge>
      )}
      {retry !== null && <Badge tone="warn">{retry.triggered ? "run" : "retry"} requested</Badge>}
    </>
  );
}

export function Outcome({ run }: { readonly run: JobRunRecord }) {
  return <span class={isRetryable(run) && !run.cancelled ? "failed" : ""}>{outcomeText(run)}</span>;
}

export function isRetryable({ outcome }: JobRunRecord): boolean {
  return outcome !== "running" && outcome !== "succeeded";
}

export function Schedule({ job: { schedule } }: { readonly job: Job }) {
  if (schedule === null) return <span class="soft">set by the caller</span>;
  return (
    <>
      <code>
        <Text text={schedule.cron} />
      </code>{" "}
      <Detail>
        <Text text={schedule.timeZone} />
      </Detail>
    </>
  );
}

export function Tick({ tick }: { readonly tick: number }) {
  if (!isTime(tick)) return <>{tick}</>;
  return (
    <time dateTime={tickText(tick)} title={tickText(tick)}>
      {moment(tick)}
    </time>
  );
}
