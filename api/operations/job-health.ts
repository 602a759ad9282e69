import { type JobView, jobHealths, thisNode } from "../../src/service/service.ts";
import type { RouteContext } from "../http/context.ts";
import type { MetricSource } from "../metrics/registry.ts";
import { timeLeft } from "./handler.ts";

/** An overloaded node leaves the metrics out, instead of delaying the whole scrape. */
const timeoutMs = 2_000;

type Summary = { readonly health: JobView["health"]; readonly isPaused: boolean };

/** A pause is no value of `health`, because the alerts fire for every value but `ok`. */
export function jobMetrics(context: RouteContext): readonly MetricSource[] {
  // A scrape starts all its readings at once, so both metrics come from one pass.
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
  return [
    { name: "keyhold_jobs", value: byHealth },
    { name: "keyhold_jobs_paused", value: paused },
  ];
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
    for (const { health, paused } of page.value.items)
      jobs.push({ health, isPaused: paused !== undefined });
    after = page.value.next;
  } while (after !== null);
  return jobs;
}
