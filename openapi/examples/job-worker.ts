/**
 * Workers that share jobs. Each job is a key, and the worker that acquires its lock runs it. A
 * compare-and-set marks the job as done, so only one worker can complete it.
 *
 * Start a cluster with `make run`, then run this in several terminals:
 *   node openapi/examples/job-worker.ts NAME [URL...]
 */
import { createClient, KeyholdError, pagesOf, unwrap } from "../client/index.ts";

const [owner = `worker-${process.pid}`, ...urls] = process.argv.slice(2);
const client = createClient({ endpoints: urls.length > 0 ? urls : ["http://127.0.0.1:7001"] });
const say = (line: string) => void process.stdout.write(`${owner} ${line}\n`);

// The first worker creates the jobs. For the others, these puts fail and change nothing.
for (let number = 0; number < 6; number++) {
  const put = await client.config.put(`jobs/${number}`, { state: "open" }, { expect: "absent" });
  if (!put.ok && put.error.code !== "revision_mismatch") throw new KeyholdError(put.error);
}
for (const key of await openJobs()) await work(key);
say("found no more jobs");
client.close();

/** Lists the keys of the open jobs. */
async function openJobs(): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const page of pagesOf((next) => client.config.list({ prefix: "jobs/", ...next }))) {
    for (const { key, value } of unwrap(page).items) if (isOpen(value)) keys.push(key);
  }
  return keys;
}

/** Runs the job, unless another worker holds its lock. */
async function work(key: string): Promise<void> {
  await using hold = await unwrap(client.locks.tryAcquire(key, { ttlMs: 5_000, owner }));
  if (hold === null) return;

  // Read the job again: another worker may have finished it before we acquired the lock.
  const job = await unwrap(client.config.get(key));
  if (!isOpen(job.value)) return;

  const done = { state: "done", by: owner, fence: hold.fence };
  const options = { expect: { revision: job.modRevision }, signal: hold.signal };
  await unwrap(client.config.put(key, done, options));
  say(`finished ${key}`);
}

function isOpen(value: unknown): boolean {
  return typeof value === "object" && value !== null && "state" in value && value.state === "open";
}
