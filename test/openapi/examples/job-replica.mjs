// A replica with a skewed clock and one scheduled job. Usage: OWNER SKEW_MS LOG URL...
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { createClient, unwrap } from "../../../openapi/dist/client/index.js";

const [owner, skewMs, log, ...endpoints] = process.argv.slice(2);
const realNow = Date.now;
Date.now = () => realNow() + Number(skewMs);
const client = createClient({ endpoints });
const note = (event, run) => appendFileSync(log, `${JSON.stringify({ event, owner, ...run })}\n`);

const options = {
  cron: "* * * * * *",
  rerun: true,
  ttlMs: 4_000,
  owner,
  onRun: ({ tick, value }) => note("success", { tick, fence: value }),
  onError: ({ code, tick }) => note(code, { tick }),
};
client.jobs.schedule("shop/report", options, async (hold, { tick, attempt, signal }) => {
  // The test makes runs wait, so that it can stop the runner in the middle of one.
  const waits = existsSync(`${log}.wait`);
  note(waits ? "wait" : "start", { tick, attempt, fence: hold.fence });
  while (waits && existsSync(`${log}.wait`)) await delay(20, undefined, { signal });
  await unwrap(client.config.put("reports/latest", tick, { guard: hold }));
  return hold.fence;
});
process.on("SIGTERM", () => void client.shutdown({ timeoutMs: 6_000 }));
note("ready", {});
