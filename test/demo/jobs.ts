import { setTimeout as delay } from "node:timers/promises";
import type { KeyholdClient } from "../../openapi/client/index.ts";

const hourMs = 3_600_000;
const thisHourMs = Math.floor(Date.now() / hourMs) * hourMs;
const exportedAtMs = thisHourMs - 6 * hourMs;

const reminders = { name: "billing/send-reminders", cron: "0 * * * *" };
const ledger = {
  name: "billing/export-ledger",
  cron: `0 ${new Date(exportedAtMs).getUTCHours()} * * *`,
};

export type PastRun = {
  readonly atMs: number;
  readonly run: (client: KeyholdClient) => Promise<void>;
};

function pastRun(name: string, tick: number, owner: string, error?: string): PastRun {
  const run = async ({ jobs }: KeyholdClient) => {
    const result = await jobs.run(name, { tick, owner, rerun: false }, () => {
      if (error !== undefined) throw new Error(error);
    });
    if (!result.ok && result.error.code !== "job_failed") throw new Error(result.error.detail);
  };
  return { atMs: tick, run };
}

/** An hourly job that has recovered from one failure, and a daily one whose last run failed. */
export const pastRuns: readonly PastRun[] = [
  ...[4, 3, 2, 1, 0].map((hours) =>
    pastRun(
      reminders.name,
      thisHourMs - hours * hourMs,
      `billing-${1 + (hours % 3)}`,
      hours === 3 ? "smtp.example.com: 421 too many connections" : undefined,
    ),
  ),
  pastRun(
    ledger.name,
    exportedAtMs,
    "billing-2",
    "cannot upload ledger.csv: sftp.bank.example timed out after 30 s",
  ),
];

/** Starts the jobs' schedulers, so that a retry succeeds. Resolves when both schedules are stored. */
export async function scheduleJobs({ jobs }: KeyholdClient, signal: AbortSignal): Promise<void> {
  for (const { name, cron } of [reminders, ledger]) {
    const options = { cron, rerun: false, owner: "billing-1", signal, onError: () => {} };
    jobs.schedule(name, options, () => delay(2_000));
    for (;;) {
      const job = await jobs.get(name);
      if (job.ok && job.value.schedule !== null) break;
      await delay(50, undefined, { signal });
    }
  }
}
