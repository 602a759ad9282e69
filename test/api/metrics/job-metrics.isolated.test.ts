import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { BodyWriter } from "../../../api/limits/body-writer.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";

const odd = 'shop/a"} 1 \\n';
const cluster = { kind: "cluster", verbs: ["read"], prefix: "" };
let api: GuardedApi;

async function run(name: string, tick: number, outcome: string) {
  const post = (action: string, body: object) =>
    sendAs(api.on, api.admin, {
      method: "POST",
      path: `/v1/jobs/-/${action}?name=${encodeURIComponent(name)}`,
      body,
    });
  const { fence } = (await post("start", { tick, ttlMs: 60_000 })).body;
  expect((await post("finish", { fence, outcome })).status).toBe(200);
}

/** The series of single jobs, and the count of the failing ones. */
async function scrape(token: string) {
  const { text } = await sendAs(api.on, token, { method: "GET", path: "/metrics" });
  return text.match(/^keyhold_job(_|s\{health="failing"\}).*/gm);
}

const count = 'keyhold_jobs{health="failing"} 2';
const oddHealth = 'keyhold_job_health{job_name="shop/a\\"} 1 \\\\n",health="failing"} 1';

beforeAll(async () => {
  api = await startGuardedApi();
  await run("billing/send", 1, "succeeded");
  // The success is no longer among the recorded runs.
  for (let tick = 2; tick <= 12; tick++) await run("billing/send", tick, "failed");
  await run(odd, 1, "failed");
});
afterAll(() => api.on.stop());

test("each job has its health, and its last success if it had one", async () => {
  const path = "/v1/jobs/billing/send";
  const { succeededAt } = (await sendAs(api.on, api.admin, { method: "GET", path })).body;
  expect(await scrape(api.admin)).toEqual([
    count,
    'keyhold_job_health{job_name="billing/send",health="failing"} 1',
    oddHealth,
    `keyhold_job_last_success_timestamp_seconds{job_name="billing/send"} ${Date.parse(succeededAt) / 1_000}`,
  ]);
});

test("simultaneous scrapes each name only the jobs that their token may read", async () => {
  const tokens = [
    api.admin,
    await api.principal([cluster, { kind: "lock", verbs: ["read"], prefix: "shop/" }]),
    await api.principal([cluster, { kind: "config", verbs: ["read"], prefix: "" }]),
  ];
  const [all, ...narrow] = await Promise.all(tokens.map(scrape));
  expect(all).toHaveLength(4);
  expect(narrow).toEqual([[count, oddHealth], [count]]);
});

test("a scrape only counts the jobs while the budget of unsent responses is used up", async () => {
  using _ = vi.spyOn(BodyWriter.prototype, "hasRoomForLarge").mockReturnValue(false);
  expect(await scrape(api.admin)).toEqual([count]);
});
