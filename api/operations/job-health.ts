import { type JobView, jobHealths, thisNode } from "../../src/core/service/service.ts";
import type { RouteContext } from "../http/context.ts";
import type { Metrics, NameFilter } from "../metrics/registry.ts";
import { timeLeft } from "./handler.ts";

/** An overloaded node leaves the metrics out, instead of delaying the whole scrape. */
const timeoutMs = 2_000;

type Summary = Pick<JobView, "name" | "health" | "succeededAtMs"> & { readonly isPaused: boolean };

/** A pause is no value of `health`, because the alerts fire for every value but `ok`. */
export function addJobMetrics(metrics: Metrics, context: RouteContext): void {
  // A scrape starts all its readings at once, so all these metrics come from one pass.
  let reading: Promise<readonly Summary[] | undefined> | undefined;
  const read = () => (reading ??= summarize(context).finally(() => (reading = undefined)));
  const byHealth = async () => {
    const jobs = await read();
    if (jobs === undefined) return [];
    return jobHealths.map((health) => ({
      labels: { health },
      value: jobs.filter((job) => job.health === health).length,
    }));
  };
  const paused = async () => (await read())?.filter(({ isPaused }) => isPaused).length ?? [];
  metrics.add({ name: "keyhold_jobs", value: byHealth });
  metrics.add({ name: "keyhold_jobs_paused", value: paused });

  // The label is not `job`, which Prometheus sets to the name of the scrape.
  const shown = async (isShown: NameFilter) =>
    (await read())?.filter(({ name }) => isShown(name)) ?? [];
  metrics.addNamed({
    name: "keyhold_job_health",
    value: async (isShown) =>
      (await shown(isShown)).map(({ name, health }) => ({
        labels: { job_name: name, health },
        value: 1,
      })),
  });
  metrics.addNamed({
    name: "keyhold_job_last_success_timestamp_seconds",
    value: async (isShown) =>
      (await shown(isShown)).flatMap(({ name, succeededAtMs }) =>
        succeededAtMs === null
          ? []
          : [{ labels: { job_name: name }, value: succeededAtMs / 1_000 }],
      ),
  });
}

/** Only the leader reports jobs. To a follower that is cut off, every job soon looks overdue. */
async function summarize(context: RouteContext): Promise<readonly Summary[] | undefined> {
  const { service } = context;
  if (service.status().role !== "leader") return undefined;
  const remainingMs = timeLeft(timeoutMs, context);
  const pageAfter = (after: string | null) =>
    service.read(
      { kind: "jobList", prefix: "", after, limit: Number.POSITIVE_INFINITY },
      { caller: thisNode, consistency: "stale", minRevision: null, timeoutMs: remainingMs() },
    );
  const jobs: Summary[] = [];
  let after: string | null = null;
  do {
    const page = await pageAfter(after);
    if (!page.ok) return undefined;
    for (const { name, health, succeededAtMs, paused } of page.value.items)
      jobs.push({ name, health, succeededAtMs, isPaused: paused !== undefined });
    after = page.value.next;
  } while (after !== null);
  return jobs;
}
