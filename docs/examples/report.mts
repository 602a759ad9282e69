import { setTimeout as sleep } from "node:timers/promises";
import { createClient, unwrap } from "@keyhold/client";

const local = "http://127.0.0.1:7001,http://127.0.0.1:7002,http://127.0.0.1:7003";
const client = createClient({ endpoints: (process.env.KEYHOLD_ENDPOINTS ?? local).split(",") });

// Every ten seconds, one replica runs this. A failure is printed, and recorded in the cluster.
const schedule = { cron: "*/10 * * * * *", rerun: true, ttlMs: 5_000, timeLimitMs: 60_000 };
client.jobs.schedule("reports/summary", schedule, async (hold, { tick, attempt, signal }) => {
  console.log(`report for ${new Date(tick).toISOString()}, attempt ${attempt}`);
  await sleep(3_000, undefined, { signal }); // your work
  // If this process has lost the lock, `guard` rejects the write and `unwrap` throws.
  await unwrap(client.config.put("reports/latest", tick, { guard: hold }));
  console.log("done");
});

// In a deploy, a run finishes or another replica takes it over.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void client.shutdown());
