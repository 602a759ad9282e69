// A replica with a skewed clock that runs two scheduled jobs. Usage: OWNER SKEW_MS LOG URL...
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { createClient } from "../../../openapi/dist/client/index.js";

const [owner, skewMs, log, ...endpoints] = process.argv.slice(2);
const realNow = Date.now;
Date.now = () => realNow() + Number(skewMs);
const client = createClient({ endpoints });
const note = (event, name, run) =>
  appendFileSync(log, `${JSON.stringify({ ...run, event, name })}\n`);

async function call(name, options) {
  const result = await client.locks.once(
    name,
    { ttlMs: 4_000, owner, ...options },
    async (_, run) => {
      note("start", name, run);
      // The test makes one run hang, so that it can kill the runner in the middle of it.
      while (existsSync(`${log}.${name}.${run.tick}.${run.attempt}`)) await delay(20);
      await delay(50);
    },
  );
  if (result.ok && result.value.ran) note("end", name, result.value.last);
}

async function repeat(name, optionsOf) {
  for (;;) {
    await call(name, optionsOf());
    await delay(250);
  }
}

void repeat("periodic", () => ({ everyMs: 500 }));
void repeat("named", () => {
  let tick = 0;
  while (existsSync(`${log}.due.${tick + 1}`)) tick++;
  return { tick, rerun: true };
});
