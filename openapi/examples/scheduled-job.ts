/**
 * A scheduled job in a replicated service: every replica has the same schedule, and each tick runs
 * in one of them. If that replica dies, another one runs the tick again.
 *
 * Start a cluster with `make run`, then run this in several terminals:
 *   node openapi/examples/scheduled-job.ts NAME [URL...]
 *   keyhold job show reports/summary
 */
import { setTimeout as delay } from "node:timers/promises";
import { createClient, type Hold, type JobContext, unwrap } from "../client/index.ts";

const [owner = `replica-${process.pid}`, ...urls] = process.argv.slice(2);
const client = createClient({ endpoints: urls.length > 0 ? urls : ["http://127.0.0.1:7001"] });
const say = (line: string) => process.stdout.write(`${owner} ${line}\n`);

client.jobs.schedule(
  "reports/summary",
  {
    cron: "* * * * * *",
    rerun: true,
    timeLimitMs: 30_000,
    ttlMs: 5_000,
    owner,
    onError: ({ code, detail }) => say(`${code}: ${detail}`),
  },
  report,
);
say("is on schedule");

// A run in progress finishes, or another replica takes it over.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void client.shutdown());

/** The job may be repeated, so it overwrites its result. `guard` rejects a stale runner's write. */
async function report(hold: Hold, { tick, attempt, signal }: JobContext): Promise<void> {
  say(`started tick ${tick}, attempt ${attempt}`);
  await delay(300, undefined, { signal });
  await unwrap(client.config.put("reports/summary/result", { tick, by: owner }, { guard: hold }));
}
